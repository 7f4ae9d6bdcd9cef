"""The baseline in ``status.failure``, with which later symptoms are compared. Pure."""

from dataclasses import replace

from incident_commander._core.ports import Object
from incident_commander._facts.intake.revision import revision_digest
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects
from incident_commander._fixes.guards.past_attempts import may_have_written
from incident_commander._processes.coordinator.failure.identity import (
    MIN_RECOVERY_TIME,
    has_outage_ended,
    has_verdict_of_recovery,
    identify_baseline,
    is_held,
    list_firing,
    merge_identities,
    observe_symptoms,
)
from incident_commander._processes.coordinator.failure.restart import has_deferred_failure
from incident_commander._processes.coordinator.phases.execution import find_running_job
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.causes import Cause
from incident_commander.api.failure import CurrentFailure, OutageMode
from incident_commander.api.incident import Incident, IncidentStatus, Outcome, Phase
from incident_commander.api.names import LABEL_ARCHIVED
from incident_commander.api.paging import Problem

_POLL_SECONDS, _SLOW_POLL_SECONDS, _SLOW_POLL_AFTER_SECONDS = 30.0, 120.0, 3600
_WAITING_PHASES = (Phase.PLANNING, Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE, Phase.VERIFYING, Phase.ESCALATED)
"""A diagnosis, vote or write is not interrupted: each is brief, and is followed by one of these phases."""
_UNFIXED_OUTCOMES = (Outcome.RECOMMENDED, Outcome.REJECTED, Outcome.ROLLED_BACK)
_WRITING_PHASES = (Phase.EXECUTING, Phase.ROLLING_BACK)


class _PodsUnreadError(Exception):
    """The baseline depends on pods that the view lacks."""


def is_failure_followed(incident: Incident) -> bool:
    """Return True if the Incident waits or has ended while an alert fires, so that it could hide another failure."""
    status = incident.status
    if status.failure is None or LABEL_ARCHIVED in incident.metadata.labels:
        return False
    if status.cause == Cause.EXHAUSTION_PREDICTED:
        return False  # The gateway opens another Incident for an outage.
    is_waiting = (
        status.phase in _WAITING_PHASES or status.outcome in _UNFIXED_OUTCOMES or bool(find_running_job(incident))
    )
    may_hide = is_waiting or is_held(incident) or has_verdict_of_recovery(incident)
    return may_hide and bool(list_firing(incident)) and (status.problem or Problem()).recovered_at is None


def add_baseline(view: View, step: Transition) -> Transition:
    """Return the step with the failure's baseline, and with a poll while the failure is followed."""
    try:
        status = step.status.model_copy(update={"failure": _update_baseline(view, step.status)})
    except _PodsUnreadError:
        return replace(step, lacks=step.lacks or Read.PODS)
    step = replace(step, status=status)
    if not is_failure_followed(view.incident.model_copy(update={"status": status})):
        return step
    is_old = (view.now - (status.finished_at or view.now)).total_seconds() > _SLOW_POLL_AFTER_SECONDS
    return step.requeue_within(_SLOW_POLL_SECONDS if is_old else _POLL_SECONDS)


def _require_pods(view: View) -> Objects:
    if view.target_pods is None:
        raise _PodsUnreadError
    return view.target_pods


def _update_baseline(view: View, status: IncidentStatus) -> CurrentFailure | None:
    """Record the symptoms that a starting diagnosis or a finished verification covers, and the operator's revisions.

    An open Incident without a record adopts the present failure, so an upgrade voids no approval and sends no page.
    """
    incident, target, failure = view.incident, view.target_object, status.failure
    before, after = incident.status.phase, status.phase
    if failure is not None and failure.suspected and (view.symptoms is None or before is not after):
        failure = failure.model_copy(update={"suspected": None})
    if target is None or incident.spec.storm or after is Phase.PENDING:
        return failure
    if (failure is None and not before.terminal) or before is Phase.PENDING:
        identity = identify_baseline(incident, target, _require_pods(view), view.now)
        return failure.model_copy(update={"identity": identity}) if failure else CurrentFailure(identity=identity)
    if failure is None:
        return None
    if before is after:
        return _expire_outage(view, failure, target)
    if has_deferred_failure(incident) and any(attempt.job for attempt in incident.status.current_attempts[-1:]):
        return failure  # The revision is a user's, and has yet to be diagnosed.
    is_rejected = status.outcome is Outcome.REJECTED and _is_planned_for(incident, target)
    if is_rejected and (revision := revision_digest(target)) not in (failure.identity.revision, failure.fix_revision):
        identity = failure.identity.model_copy(update={"revision": revision})
        return failure.model_copy(update={"identity": identity, "fix_revision": None})
    is_merged = (before, after) == (Phase.ESCALATED, Phase.VERIFYING) and not status.is_resuming
    if is_merged or (before in _WRITING_PHASES and _may_be_own_revision(view, target)):
        failure = failure.model_copy(update={"fix_revision": revision_digest(target)})
    elif (before, after) == (Phase.VERIFYING, Phase.ESCALATED) and revision_digest(target) == failure.identity.revision:
        # If another client reverted the fix, the page is about the diagnosed revision, and so are later alerts.
        failure = failure.model_copy(update={"fix_revision": failure.identity.revision})
    if (
        after is Phase.DIAGNOSING
        or before is Phase.ROLLING_BACK
        or (before, after) == (Phase.VERIFYING, Phase.ESCALATED)
    ):
        identity = identify_baseline(incident, target, _require_pods(view), view.now)
        is_new_outage = (failure.identity.mode, identity.mode) == (OutageMode.ALERT_ONLY, OutageMode.DOWN)
        if is_new_outage and after is Phase.ESCALATED:
            return failure  # No diagnosis has seen it, and no undo has ended it.
        failure = failure.model_copy(update={"identity": merge_identities(failure.identity, identity)})
    return failure


def _is_planned_for(incident: Incident, target: Object) -> bool:
    """Return True if the plan awaiting approval was made for this spec, which may be newer than the diagnosis."""
    status, generation = incident.status, fields.integer(target, "metadata", "generation")
    steps = status.plan.steps if status.plan and status.phase is Phase.AWAITING_APPROVAL else ()
    return any(str(s.target) == str(incident.spec.target_ref) and s.target.generation == generation for s in steps)


def _may_be_own_revision(view: View, target: Object) -> bool:
    """Return True if the last attempt may have made the target's revision, directly or through another controller."""
    attempt = next(filter(may_have_written, view.incident.status.current_attempts[-1:]), None)
    if attempt is None:
        return False
    if any(str(step.target) == str(view.incident.spec.target_ref) for step in attempt.steps):
        return True
    released_at = observe_symptoms(view.incident, target, _require_pods(view), view.now).released_at
    return released_at is None or released_at >= attempt.started_at


def _expire_outage(view: View, failure: CurrentFailure, target: Object) -> CurrentFailure:
    """Reset the mode once the pods have recovered, so that a lingering alert does not hide the next outage."""
    known, status = failure.identity, view.incident.status
    if (
        known.mode is OutageMode.ALERT_ONLY
        or status.phase is Phase.VERIFYING
        or not (view.symptoms and view.symptoms.is_ready)
        or view.now - (status.started_at or view.now) < MIN_RECOVERY_TIME
        or not has_outage_ended(view.incident, target, _require_pods(view), view.now)
    ):
        return failure
    return failure.model_copy(update={"identity": known.model_copy(update={"mode": OutageMode.ALERT_ONLY})})
