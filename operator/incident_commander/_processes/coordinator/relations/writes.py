"""Find the other Incidents' fixes that apply to an Incident too. Pure."""

from collections.abc import Collection, Iterable
from datetime import timedelta

from incident_commander._processes.coordinator.relations.failure import find_current_entry, get_onset
from incident_commander._processes.coordinator.relations.hold import SharedFix
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Phase, StepOutcome
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.reasons import Reason

_MAX_ALERT_LAG = timedelta(minutes=5)
"""A rule over past samples can start firing this long after the fix."""
LINGERING_CAUSES = frozenset({Cause.CRASH_LOOP, Cause.CRASH_AFTER_ROLLOUT, Cause.CONFIGURATION_CHANGED, Cause.UNKNOWN})
"""Diagnoses of a workload that still fails or alerts although its cause has just been removed."""


def find_shared_fix(
    incident: Incident, cause: str, dependencies: Collection[str], others: Iterable[Incident]
) -> SharedFix | None:
    """Return the latest fix, in progress or verified, of one of ``dependencies`` (``Kind/namespace/name``).

    A fix that was verified before this Incident's onset belongs to an earlier outage.
    """
    began = get_onset(incident)
    fixes: list[SharedFix] = []
    for other in others:
        status = other.status
        if other.key == incident.key or status.plan is None or not status.execution.attempts:
            continue
        overlaps = began is not None and status.finished_at is not None and began <= status.finished_at
        active = status.phase in (Phase.EXECUTING, Phase.VERIFYING) or (status.phase is Phase.RESOLVED and overlaps)
        if active and (cause in (status.plan.cause, status.cause) or cause in LINGERING_CAUSES):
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
    """Return the latest fix during this Incident's outage that affects the target, or after which its failure ended.

    That is enough to name the fix after a recovery, but not to wait for it.
    """
    began = get_onset(incident)
    if began is None or (target := incident.spec.target_ref) is None:
        return None
    ended = find_current_entry(incident, Reason.HARM_ENDED)
    fixes = [
        SharedFix(other.key, step.target, attempt.started_at, applied=True)
        for other in others
        if other.key != incident.key and began <= (other.status.finished_at or began)
        for attempt in other.status.current_attempts[-1:]
        if _affects(other, target) or (ended and timedelta() <= ended.at - attempt.started_at <= _MAX_ALERT_LAG)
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


def loads_fix(plan: Plan | None, fix: SharedFix) -> bool:
    """Return True if the plan only restarts pods, which need that to load a fixed ConfigMap."""
    is_restart = plan is not None and all(step.action is ActionName.RESTART_ROLLOUT for step in plan.steps)
    return is_restart and fix.object.kind == CONFIG_MAP.kind


def includes_writes(first: Plan | None, second: Plan | None) -> bool:
    """Return True if the first plan makes every write that the second does. Custom fixes differ by their symptom."""
    if first is None or second is None or first.is_symptom_only or second.is_symptom_only:
        return False
    wanted, written = ({_identify_write(s) for s in plan.steps if s.verb is not Verb.NONE} for plan in (second, first))
    return bool(wanted) and wanted <= written


def includes_fix(first: Plan | None, second: Plan | None) -> bool:
    """Return True if the first plan makes the second one's changes, apart from the restarts that load them."""
    changes = [step for step in second.steps if step.action is not ActionName.RESTART_ROLLOUT] if second else []
    return includes_writes(first, second.model_copy(update={"steps": changes}) if second and changes else second)


def _identify_write(step: Step) -> tuple[object, ...]:
    """Return a key that is equal for equal writes. Two restarts differ only in their timestamp."""
    if step.action is ActionName.RESTART_ROLLOUT or not step.operations:
        return str(step.target), step.action, *sorted(step.parameters.items())
    return str(step.target), step.verb, *((op.op, op.path, op.value) for op in step.operations)
