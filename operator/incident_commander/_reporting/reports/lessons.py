"""Action items that help prevent an Incident from recurring. Pure."""

from collections.abc import Iterator
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.collect.gaps import Gap
from incident_commander._facts.kube import fields
from incident_commander._facts.text.phrases import format_duration
from incident_commander._fixes.actions.differences import list_changes
from incident_commander._reporting.formatting.plans import describe_changes, is_restart_only
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander._reporting.history.attempts import is_undone_by_user
from incident_commander._reporting.history.current import describe_correction
from incident_commander._reporting.reports.document import Line
from incident_commander._reporting.reports.surroundings import ReportContext
from incident_commander._reporting.reports.verdicts import (
    get_outage_duration,
    get_verification_result,
    has_shared_fix,
    involves_human,
)
from incident_commander.api.incident import Attempt, CheckResult, Incident, Outcome, StepOutcome, StepRecord
from incident_commander.api.plan import ACTION_TRAITS, ActionName, Verb
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import NO_PROMETHEUS

_SERVING = frozenset({"Deployment", "StatefulSet", "DaemonSet"})
_LONG_WAIT = timedelta(minutes=5)


def list_action_items(incident: Incident, context: ReportContext) -> list[Line]:
    """Return the post-mortem action items for an Incident, the most certain first."""
    attempts = incident.status.execution.attempts
    items = [line for attempt in attempts if not attempt.is_lifted for line in _suggest_for_attempt(incident, attempt)]
    if correction := describe_correction(incident):
        items.insert(0, Line(f"Check that the real cause is fixed: {correction}"))
    items += _suggest_for_alerts(incident)
    items += _suggest_for_target(context.target) if context.target is not None else []
    items += _suggest_for_delays(incident)
    items += [
        Line("Give the operator access to this data, or the next diagnosis will also lack it", gap)
        for gap in _list_fixable_gaps(incident)
    ]
    return list(dict.fromkeys(items))


def _suggest_for_attempt(incident: Incident, attempt: Attempt) -> Iterator[Line]:
    """Yield the post-mortem action items that follow from one remediation attempt."""
    cause = incident.status.plan.cause.value if incident.status.plan is not None else incident.status.cause
    cause = "the real cause" if describe_correction(incident) else cause
    result = get_verification_result(incident, attempt)
    if is_undone_by_user(incident, attempt) and result is not CheckResult.FAIL:
        state = "verified" if result is CheckResult.PASS else "applied"
        yield Line(f"Fix {cause} another way: a user undid the {state} fix")
    elif attempt.outcome in (StepOutcome.UNDONE, StepOutcome.UNDO_FAILED) and result is not CheckResult.PASS:
        yield Line(
            f"Find out why {attempt.runbook or 'the fix'} did not resolve {cause}: was the diagnosis or the fix wrong?"
        )
    if attempt.outcome is not StepOutcome.APPLIED:
        return
    rollback = next((s for s in attempt.steps if s.action is ActionName.ROLLBACK_ROLLOUT), None)
    if rollback is not None and not describe_correction(incident):
        summary = next(
            (hypothesis.summary for hypothesis in incident.status.hypotheses if hypothesis.cause.value == cause), cause
        )
        yield Line(f"Fix the cause before {rollback.target.short_ref} is released again: {summary}")
    seen: set[str] = set()
    node_steps = [step for step in attempt.steps if step.target.kind == "Node"]
    for step in node_steps or attempt.steps:  # Pods evicted from a faulty node need no action item.
        line = _suggest_for_step(step)
        if step.outcome is StepOutcome.APPLIED and line is not None and line.text not in seen:
            seen.add(line.text)
            yield line


def _suggest_for_step(step: StepRecord) -> Line | None:
    """Return the action item for a step, depending on whether it changed a node, restarted pods or edited a field."""
    if step.verb is Verb.NONE:
        return None
    if step.delegation:
        return Line(f"Correct {step.delegation.description} at its source, or the next deployment repeats it")
    diff = [] if step.verb is not Verb.PATCH else list_changes(step.operations, step.pre_image)
    if step.target.kind == "Node":
        return Line(f"Repair or replace {step.target}, then uncordon it", f"kubectl uncordon {step.target.name}")
    if task := ACTION_TRAITS[step.action].follow_up.format(get_written_object(step).short_ref):
        return Line(task[0].upper() + task[1:])
    if not diff or is_restart_only(diff):
        return Line(
            f"Find out why {step.target.kind} {step.target.name} failed: a restart clears the symptom, not the root "
            "cause"
        )
    return Line(
        f"Make the same change in the source manifests of {step.target}, or the next deployment reverts it",
        describe_changes(diff),
    )


def _suggest_for_alerts(incident: Incident) -> Iterator[Line]:
    """Suggest tuning alerts that resolved without intervention."""
    status = incident.status
    if (
        status.outcome is not Outcome.SELF_HEALED
        or has_shared_fix(incident)
        or not incident.spec.alerts
        or involves_human(incident)
    ):
        return
    names = ", ".join(dict.fromkeys(alert.name for alert in incident.spec.alerts))
    time = get_outage_duration(incident)
    after = f" after {format_duration(time)}" if time is not None else ""
    yield Line(
        f"Increase the alert's `for` duration or make it more specific: it resolved{after} without intervention", names
    )


def _suggest_for_target(target: Object) -> Iterator[Line]:
    """Suggest a readiness probe, a memory limit or more replicas if the workload lacks them."""
    kind, name = fields.text(target, "kind"), fields.name(target)
    if kind not in _SERVING:
        return
    for container in fields.items(target, "spec", "template", "spec", "containers"):
        subject = f"container {fields.text(container, 'name')} of {kind} {name}"
        if fields.items(container, "ports") and not fields.mapping(container, "readinessProbe"):
            yield Line(f"Give {subject} a readiness probe: without one, a broken release replaces healthy pods")
        if not fields.text(container, "resources", "limits", "memory"):
            yield Line(f"Give {subject} a memory limit: without one it can starve other pods on the node")
    if kind == "Deployment" and fields.integer(target, "spec", "replicas") == 1:
        yield Line(f"Run more than one replica of {kind} {name} if possible: with one, every restart is an outage")


def _suggest_for_delays(incident: Incident) -> Iterator[Line]:
    """Suggest policy changes if approval, Observe mode or a guard delayed the fix."""
    status = incident.status
    requested_at = _find_first_time(incident, Reason.APPROVAL_REQUIRED)
    decided_at = _find_first_time(incident, Reason.APPROVED, Reason.REJECTED, Reason.APPROVAL_EXPIRED)
    if requested_at is not None and decided_at is not None and decided_at - requested_at >= _LONG_WAIT:
        policy = f" in RemediationPolicy {status.policy}" if status.policy else ""
        yield Line(
            f"The plan waited {format_duration(decided_at - requested_at)} for a decision: page approvers sooner, or "
            "apply such "
            f"fixes automatically (mode Auto{policy})"
        )
    if status.outcome is Outcome.RECOMMENDED and status.mode == Mode.OBSERVE:
        policy = f"RemediationPolicy {status.policy}" if status.policy else "a RemediationPolicy"
        yield Line(f"If the recommended fix was right, let {policy} apply such fixes (mode Approve or Auto)")
    yield from (
        Line(f"Review whether this guard should block such fixes: {guard.reason}", guard.message)
        for guard in status.execution.guards
        if not guard.allowed
    )


def _find_first_time(incident: Incident, *reasons: Reason) -> datetime | None:
    return next((entry.at for entry in incident.status.timeline if entry.reason in reasons), None)


def _list_fixable_gaps(incident: Incident) -> list[str]:
    """Return the evidence gaps caused by permissions or configuration, ignoring transient failures."""
    return [text for text in incident.status.gaps if (gap := Gap.of(text)).is_forbidden or gap.reason == NO_PROMETHEUS]
