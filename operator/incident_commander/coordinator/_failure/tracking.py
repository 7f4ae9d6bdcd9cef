"""The reads that keep ``status.failure`` current."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

from incident_commander.api import kinds
from incident_commander.api._failure import CurrentFailure, OutageMode
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.names import LABEL_ARCHIVED, LABEL_TARGET_HASH, NOT_ARCHIVED
from incident_commander.api.paging import Problem
from incident_commander.coordinator._failure.alert_series import describe_harm_after_recovery, describe_release_harm
from incident_commander.coordinator._failure.identity import (
    MIN_RECOVERY_TIME,
    Symptoms,
    has_new_alert,
    has_outage_ended,
    identify_baseline,
    list_firing,
    merge_identities,
    observe_symptoms,
)
from incident_commander.coordinator._failure.restart import has_deferred_failure
from incident_commander.coordinator._failure.rule import find_unchecked_fix, follow_failure
from incident_commander.coordinator._paging.gather import try_read_service
from incident_commander.coordinator._paging.outage import describe_new_harm
from incident_commander.coordinator.phases.execution import find_running_job
from incident_commander.coordinator.transition import Transition
from incident_commander.coordinator.view import TargetState, View
from incident_commander.evidence._workloads.rollouts import desired_pods, ready_pods
from incident_commander.evidence.collect.listing import format_selector
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.owners import Objects
from incident_commander.guards.past_attempts import may_have_written
from incident_commander.history.words.story import opened_at
from incident_commander.intake.known import summarise_incident
from incident_commander.intake.revision import revision_digest
from incident_commander.ports import Cluster, Metrics, Object

_POLL_SECONDS, _SLOW_POLL_SECONDS, _SLOW_POLL_AFTER_SECONDS = 30.0, 120.0, 3600
_WAITING_PHASES = (Phase.PLANNING, Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE, Phase.VERIFYING, Phase.ESCALATED)
"""A diagnosis, vote or write is not interrupted: each is brief, and is followed by one of these phases."""
_MIN_HARM_TIME, _MAX_HARM_AGE, _MAX_HARM_HISTORY = timedelta(minutes=2), timedelta(minutes=8), timedelta(hours=1)
_SETTLE_TIME = timedelta(minutes=4)
_UNFIXED_OUTCOMES = (Outcome.RECOMMENDED, Outcome.REJECTED, Outcome.ROLLED_BACK)
_WRITING_PHASES = (Phase.EXECUTING, Phase.ROLLING_BACK)
_REVISION_KINDS = {
    "Deployment": kinds.REPLICA_SET,
    "Rollout": kinds.REPLICA_SET,
    "StatefulSet": kinds.CONTROLLER_REVISION,
    "DaemonSet": kinds.CONTROLLER_REVISION,
}


def is_failure_followed(incident: Incident) -> bool:
    """Return True if the Incident waits while an alert fires, so that it could hide another failure."""
    status = incident.status
    if status.failure is None or LABEL_ARCHIVED in incident.metadata.labels:
        return False
    if status.cause == Cause.EXHAUSTION_PREDICTED:
        return False  # The gateway opens another Incident for an outage.
    is_waiting = (
        status.phase in _WAITING_PHASES or status.outcome in _UNFIXED_OUTCOMES or bool(find_running_job(incident))
    )
    return is_waiting and bool(list_firing(incident)) and (status.problem or Problem()).recovered_at is None


async def add_symptoms(cluster: Cluster, view: View, metrics: Metrics | None = None) -> View:
    """Return the view with the target's present symptoms, if its failure is followed.

    With ``metrics``, its requests are measured too. Raises ``ClusterError``.
    """
    incident, target, failure = view.incident, view.target_object, view.incident.status.failure
    if failure is None or target is None or view.target is not TargetState.PRESENT:
        return view
    is_released = revision_digest(target) not in (failure.identity.revision, failure.fix_revision)
    if not is_failure_followed(incident) and not (is_released and incident.status.phase is Phase.VERIFYING):
        return view
    follows_pods = incident.status.phase is not Phase.VERIFYING or find_unchecked_fix(view) is not None
    is_degraded = ready_pods(target) < desired_pods(target) and follows_pods
    related = await _read_related(cluster, target) if is_released or is_degraded else {}
    symptoms = observe_symptoms(incident, target, related, view.now)
    is_silenced = (incident.status.problem or Problem()).silenced_since is not None
    if is_silenced and not has_new_alert(symptoms.identity, failure.identity):
        return view  # The silence may cover maintenance. An alert that it does not match still arrives.
    if metrics is not None and (is_released or incident.status.phase is not Phase.VERIFYING) and ready_pods(target):
        harm = await _measure_new_harm(cluster, metrics, view, failure, is_released)
        symptoms = replace(symptoms, new_harm=harm or await _measure_alerts(cluster, metrics, view, failure, symptoms))
    observed = replace(view, symptoms=symptoms)
    if incident.status.phase.terminal and follow_failure(observed) and await _has_successor(cluster, incident):
        return view
    return observed


async def _measure_new_harm(
    cluster: Cluster, metrics: Metrics, view: View, failure: CurrentFailure, is_released: bool
) -> str:
    """Compare the last minutes with the known failure at its worst."""
    # A failure may still be spreading when it is diagnosed, as during a rollout.
    known_at = failure.identity.observed_at + (timedelta() if is_released else _SETTLE_TIME)
    if view.now - known_at < _MIN_HARM_TIME:
        return ""
    start = min(failure.changed_at or opened_at(view.incident) or known_at, known_at) - _MIN_HARM_TIME
    start = max(start, view.now - _MAX_HARM_HISTORY)
    history = await try_read_service(cluster, metrics, view.incident.spec.target_ref, start, view.now)
    return describe_new_harm(history, start, max(known_at, view.now - _MAX_HARM_AGE)) if history else ""


async def _measure_alerts(
    cluster: Cluster, metrics: Metrics, view: View, failure: CurrentFailure, symptoms: Symptoms
) -> str:
    """Look for new harm in the alerts' series while all pods are ready. Verification reads those series itself."""
    known, target = failure.identity, view.target_object
    if target is None or not symptoms.is_ready or view.incident.status.phase is Phase.VERIFYING:
        return ""
    if known.mode is not OutageMode.ALERT_ONLY and has_new_alert(symptoms.identity, known):
        with_pods = observe_symptoms(view.incident, target, await _read_related(cluster, target), view.now)
        return await describe_harm_after_recovery(cluster, metrics, view, failure, with_pods.ready_since)
    if symptoms.identity.revision in (known.revision, failure.fix_revision):
        return ""
    return await describe_release_harm(cluster, metrics, view, symptoms.released_at)


async def record_failure(cluster: Cluster, view: View, transition: Transition) -> Transition:
    """Add the failure's baseline to a transition, and poll while it is followed. Raises ``ClusterError``."""
    status = transition.status.model_copy(update={"failure": await _update_baseline(cluster, view, transition)})
    delay = transition.requeue_seconds
    if is_failure_followed(view.incident.model_copy(update={"status": status})):
        is_old = (view.now - (status.finished_at or view.now)).total_seconds() > _SLOW_POLL_AFTER_SECONDS
        poll = _SLOW_POLL_SECONDS if is_old else _POLL_SECONDS
        delay = poll if delay is None else min(delay, poll)
    return replace(transition, status=status, requeue_seconds=delay)


async def _update_baseline(cluster: Cluster, view: View, transition: Transition) -> CurrentFailure | None:
    """Record the symptoms that a starting diagnosis or a finished verification covers, and the operator's revisions.

    An open Incident without a record adopts the present failure, so an upgrade voids no approval and sends no page.
    """
    incident, target, failure = view.incident, view.target_object, transition.status.failure
    before, after = incident.status.phase, transition.status.phase
    if failure is not None and failure.suspected and (view.symptoms is None or before is not after):
        failure = failure.model_copy(update={"suspected": None})
    if target is None or incident.spec.storm or after is Phase.PENDING:
        return failure
    if (failure is None and not before.terminal) or before is Phase.PENDING:
        identity = identify_baseline(incident, target, await _read_related(cluster, target), view.now)
        return failure.model_copy(update={"identity": identity}) if failure else CurrentFailure(identity=identity)
    if failure is None:
        return None
    if before is after:
        return await _expire_outage(cluster, view, failure, target)
    if has_deferred_failure(incident) and any(attempt.job for attempt in incident.status.current_attempts[-1:]):
        return failure  # The revision is a user's, and has yet to be diagnosed.
    is_rejected = transition.status.outcome is Outcome.REJECTED and _is_planned_for(incident, target)
    if is_rejected and (revision := revision_digest(target)) not in (failure.identity.revision, failure.fix_revision):
        identity = failure.identity.model_copy(update={"revision": revision})
        return failure.model_copy(update={"identity": identity, "fix_revision": None})
    is_merged = (before, after) == (Phase.ESCALATED, Phase.VERIFYING)
    if is_merged or (before in _WRITING_PHASES and await _may_be_own_revision(cluster, view, target)):
        failure = failure.model_copy(update={"fix_revision": revision_digest(target)})
    elif (before, after) == (Phase.VERIFYING, Phase.ESCALATED) and revision_digest(target) == failure.identity.revision:
        # If another client reverted the fix, the page is about the diagnosed revision, and so are later alerts.
        failure = failure.model_copy(update={"fix_revision": failure.identity.revision})
    if (
        after is Phase.DIAGNOSING
        or before is Phase.ROLLING_BACK
        or (before, after) == (Phase.VERIFYING, Phase.ESCALATED)
    ):
        identity = identify_baseline(incident, target, await _read_related(cluster, target), view.now)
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


async def _may_be_own_revision(cluster: Cluster, view: View, target: Object) -> bool:
    """Return True if the last attempt may have made the target's revision, directly or through another controller."""
    attempt = next(filter(may_have_written, view.incident.status.current_attempts[-1:]), None)
    if attempt is None:
        return False
    if any(str(step.target) == str(view.incident.spec.target_ref) for step in attempt.steps):
        return True
    released_at = observe_symptoms(view.incident, target, await _read_related(cluster, target), view.now).released_at
    return released_at is None or released_at >= attempt.started_at


async def _expire_outage(cluster: Cluster, view: View, failure: CurrentFailure, target: Object) -> CurrentFailure:
    """Reset the mode once the pods have recovered, so that a lingering alert does not hide the next outage."""
    known, status = failure.identity, view.incident.status
    if (
        known.mode is OutageMode.ALERT_ONLY
        or status.phase is Phase.VERIFYING
        or not (view.symptoms and view.symptoms.is_ready)
        or view.now - (status.started_at or view.now) < MIN_RECOVERY_TIME
        or not has_outage_ended(view.incident, target, await _read_related(cluster, target), view.now)
    ):
        return failure
    return failure.model_copy(update={"identity": known.model_copy(update={"mode": OutageMode.ALERT_ONLY})})


async def _read_related(cluster: Cluster, target: Object) -> Objects:
    """List a workload's revisions and pods. Any other target has neither."""
    if (revisions := _REVISION_KINDS.get(fields.text(target, "kind"))) is None:
        return {}
    namespace, selector = fields.namespace(target), format_selector(target)
    return {kind.resource: await cluster.list(kind, namespace, labels=selector) for kind in (revisions, kinds.POD)}


async def _has_successor(cluster: Cluster, incident: Incident) -> bool:
    """Return True if a later Incident handles the same target."""
    meta = incident.metadata
    if (label := meta.labels.get(LABEL_TARGET_HASH)) is None or (created := meta.creation_timestamp) is None:
        return False
    others = await cluster.list(kinds.INCIDENT, meta.namespace, labels=f"{LABEL_TARGET_HASH}={label},{NOT_ARCHIVED}")
    return any(
        (fields.created(other) or created) > created and not summarise_incident(other).recovered for other in others
    )
