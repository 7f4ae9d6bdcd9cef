"""Incidents with one root cause share one fix: the later ones wait for it instead of acting or escalating."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import (
    MAX_ROUNDS,
    Cascade,
    CheckResult,
    Incident,
    IncidentStatus,
    Outcome,
    Phase,
    StepOutcome,
)
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Verb
from incident_commander.api.reasons import Reason
from incident_commander.coordinator.phases.execution import nothing_written
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.verification.observation import WORKLOAD_HEALTHY

MAX_UNHEALTHY_WAIT = timedelta(minutes=8)
"""Counted from the fix: the kubelet's sync (1 min), its longest restart backoff (5 min), and 2 min without a crash."""
_MAX_WAIT = timedelta(minutes=15)
"""Counted from the fix, for a healthy workload whose alert has not resolved yet."""
_MAX_ALERT_LAG = timedelta(minutes=5)
"""A rule over past samples can start firing this long after the fix."""
_POLL_SECONDS = 15.0
UNSPECIFIC_CAUSES = frozenset({Cause.CRASH_LOOP, Cause.CRASH_AFTER_ROLLOUT, Cause.CONFIGURATION_CHANGED, Cause.UNKNOWN})
"""Diagnoses of a workload that still fails or alerts although its cause has just been removed."""
_NO_USABLE_PLAN = frozenset(
    {
        Reason.CAUSE_UNKNOWN,
        Reason.ESCALATION_PLANNED,
        Reason.GUARD_REFUSED,
        Reason.HELD_UP,
        Reason.NO_OP,
        Reason.NO_PLAN,
        Reason.PLAN_STALE,
        Reason.PROPOSAL_TIMED_OUT,
        Reason.QUORUM_NOT_REACHED,
        Reason.QUORUM_REJECTED,
    }
)
_PLANNED_PHASES = (Phase.VOTING, Phase.AWAITING_APPROVAL)
_DIAGNOSIS_FIELDS = ("assessment", "hypotheses", "gaps", "forecast", "cause", "confidence")


@dataclass(frozen=True, slots=True)
class SharedFix:
    """Another Incident's write to an object that this Incident's target depends on."""

    incident_key: str
    object: TargetRef
    started_at: datetime
    applied: bool

    def __str__(self) -> str:
        return f"the fix of {self.object.short_ref} by Incident {self.incident_key}"


def may_share_fix(incident: Incident, transition: Transition) -> bool:
    """Return True if another Incident's fix for the same cause would alter the transition."""
    before, after = incident.status, transition.status
    if before.phase is after.phase or before.timeline == after.timeline:
        return False
    if not nothing_written(incident) or incident.spec.claim is not None:
        return False
    if after.phase in _PLANNED_PHASES and after.plan is not None:
        return True
    reason = _resolved_reason(after)
    return reason == Reason.SELF_HEALED or (after.phase is Phase.ESCALATED and reason in _NO_USABLE_PLAN)


def find_shared_fix(
    incident: Incident, cause: str, dependencies: Collection[str], others: Iterable[Incident]
) -> SharedFix | None:
    """Return the latest fix, in progress or verified, of one of ``dependencies`` (``Kind/namespace/name``).

    A fix that was verified before this Incident's first alert belongs to an earlier outage.
    """
    began = min((alert.starts_at for alert in incident.spec.alerts), default=incident.status.started_at)
    fixes: list[SharedFix] = []
    for other in others:
        status = other.status
        if other.key == incident.key or status.plan is None or not status.execution.attempts:
            continue
        overlaps = began is not None and status.finished_at is not None and began <= status.finished_at
        active = status.phase in (Phase.EXECUTING, Phase.VERIFYING) or (status.phase is Phase.RESOLVED and overlaps)
        if active and (cause in (status.plan.cause, status.cause) or cause in UNSPECIFIC_CAUSES):
            attempt = status.execution.attempts[-1]
            fixes += [
                SharedFix(other.key, step.target, attempt.started_at, step.outcome is StepOutcome.APPLIED)
                for step in attempt.steps
                if step.verb is not Verb.NONE
                and step.outcome in (StepOutcome.INTENDED, StepOutcome.APPLIED)
                and str(step.target) in dependencies
            ]
    return max(fixes, key=lambda fix: fix.started_at, default=None)


def find_preceding_fix(incident: Incident, others: Iterable[Incident]) -> SharedFix | None:
    """Return the latest fix during this Incident's outage whose blast radius includes the target.

    That is enough to name the fix after a recovery, but not to wait for it.
    """
    began = min((alert.starts_at for alert in incident.spec.alerts), default=incident.status.started_at)
    if began is None or (target := incident.spec.target_ref) is None:
        return None
    fixes = [
        SharedFix(other.key, step.target, attempt.started_at, applied=True)
        for other in others
        if other.key != incident.key and began <= (other.status.finished_at or began) and _affects(other, target)
        for attempt in other.status.current_attempts[-1:]
        if attempt.outcome is StepOutcome.APPLIED and began <= attempt.started_at + _MAX_ALERT_LAG
        for step in attempt.steps
        if step.verb is not Verb.NONE and step.outcome is StepOutcome.APPLIED
    ]
    return max(fixes, key=lambda fix: fix.started_at, default=None)


def _affects(other: Incident, target: TargetRef) -> bool:
    """Return True if the Incident's plan is about the target, writes it, or lists it as a dependant."""
    if (plan := other.status.plan) is None:
        return False
    dependants = (plan.blast_radius.dependants if plan.blast_radius else None) or ()
    return str(target) in map(str, (plan.object, *(step.target for step in plan.steps))) or any(
        (entry.kind, entry.namespace, entry.name) == (target.kind, target.namespace, target.name)
        for entry in dependants
    )


def share_fix(view: View, transition: Transition, fix: SharedFix) -> Transition:
    """Adjust a transition for which ``may_share_fix`` holds: wait for the fix, or name it in the outcome."""
    if transition.status.outcome is Outcome.SELF_HEALED:
        return _close_after_shared_fix(view, fix) if fix.applied else transition
    if _can_wait(view, fix, transition.status) and not _loads_fix(transition.status, fix):
        return _wait_for_shared_fix(view, transition, fix)
    if transition.status.phase is Phase.ESCALATED:
        return transition.with_prefix(f"The alert has not resolved since {fix}.")
    return transition


def _loads_fix(status: IncidentStatus, fix: SharedFix) -> bool:
    """Return True if the plan only restarts pods, which need that to load a fixed ConfigMap."""
    if status.phase not in _PLANNED_PHASES or status.plan is None or fix.object.kind != CONFIG_MAP.kind:
        return False
    return all(step.action is ActionName.RESTART_ROLLOUT for step in status.plan.steps)


def _can_wait(view: View, fix: SharedFix, status: IncidentStatus) -> bool:
    """Return True if time and voting rounds remain to wait for another Incident's fix."""
    checks = view.observation.checks if view.observation is not None else ()
    healthy = any(check.name == WORKLOAD_HEALTHY and check.result is CheckResult.PASS for check in checks)
    if status.cause in ("", Cause.UNKNOWN) and not healthy:
        return False  # Nothing links this failure to the fix.
    # Waiting returns to Planning, which may open another round.
    max_rounds = min(view.policy.spec.consensus.max_rounds, MAX_ROUNDS) if view.policy else MAX_ROUNDS
    in_time = view.now - fix.started_at < (_MAX_WAIT if healthy else MAX_UNHEALTHY_WAIT)
    return in_time and view.incident.status.consensus.round < max_rounds


def _wait_for_shared_fix(view: View, replaced: Transition, fix: SharedFix) -> Transition:
    """Stay in Planning, keeping the diagnosis and the votes that the replaced transition would have recorded."""
    before, after = view.incident.status, replaced.status
    draft = Draft(view.incident, view.now)
    message = f"waiting for {fix} to take effect"[:1024]
    if before.message != message:
        keep_diagnosis(draft, after)
        if after.phase is not Phase.VOTING:
            draft.set(consensus=after.consensus, votes=after.votes)
        draft.set(
            phase=Phase.PLANNING,
            planning_serial=before.planning_serial + 1,
            deadline=view.after(view.settings.planning_seconds),
            message=message,
        )
        draft.condition(ConditionType.PLANNED, False, Reason.AWAITING_SHARED_FIX, message)
        draft.record(Reason.AWAITING_SHARED_FIX, message)
    waiting = draft.build()
    return replace(replaced, status=waiting.status, announcements=waiting.announcements, requeue_seconds=_POLL_SECONDS)


def keep_diagnosis(draft: Draft, replaced: IncidentStatus) -> Draft:
    """Copy the diagnosis from the status of a transition that a wait replaces."""
    diagnosed = find_condition(replaced.conditions, ConditionType.DIAGNOSED)
    if draft.incident.status.phase is Phase.DIAGNOSING and diagnosed is not None:
        has_cause = diagnosed.reason == Reason.DIAGNOSED
        draft.set(**{name: getattr(replaced, name) for name in _DIAGNOSIS_FIELDS})
        draft.condition(ConditionType.DIAGNOSED, has_cause or None, Reason(diagnosed.reason), diagnosed.message)
        if has_cause:
            draft.record(Reason.DIAGNOSED, diagnosed.message)
    return draft


def _close_after_shared_fix(view: View, fix: SharedFix) -> Transition:
    message = f"the alert is resolved and the workload is healthy after {fix}; this Incident changed nothing"
    root = view.incident.status.cascade
    if root is None or root.incident != fix.incident_key:
        root = Cascade(incident=fix.incident_key[:256], since=fix.started_at, message=f"recovered after {fix}"[:1024])
    draft = Draft(view.incident, view.now).set(cascade=root)
    return draft.end(Phase.CLOSED, Outcome.SELF_HEALED, Reason.SHARED_FIX, message, resolved=True).build()


def _resolved_reason(status: IncidentStatus) -> str:
    condition = find_condition(status.conditions, ConditionType.RESOLVED)
    return condition.reason if condition is not None else ""
