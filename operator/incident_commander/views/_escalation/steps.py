"""The next steps for on-call after an escalation. Pure."""

from __future__ import annotations

import shlex

from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import CheckResult, Incident, Outcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE, Hypothesis
from incident_commander.api.stored_text import (
    mentions_command,
    parse_workload_failing_after_job,
    read_brief,
    strip_readiness_note,
    strip_rejected_plans,
)
from incident_commander.history._attempts import has_undoable_change
from incident_commander.history._current import describe_correction
from incident_commander.history.attention import list_follow_ups, list_revert_commands
from incident_commander.history.reports.verdicts import get_applied_attempt, has_changes, is_mitigated
from incident_commander.history.words._next_step import find_suspect
from incident_commander.history.words.commands import format_commands
from incident_commander.history.words.git import describe_git_follow_up
from incident_commander.planning._advice import is_default_advice, select_advice
from incident_commander.verification.cause import CAUSE_GONE, SERVICE_RESTORED
from incident_commander.views._escalation.clauses import read_cause, select_product, split_clauses
from incident_commander.views._escalation.impact import has_unverified_recovery
from incident_commander.views.blockers import describe_blocker

_KINDS_WITH_LOGS = frozenset({"Deployment", "StatefulSet", "DaemonSet", "Pod", "Job", "Service"})
_REVERTS = (ActionName.ROLLBACK_ROLLOUT, ActionName.REVERT_CHANGE)
_MAX_COMMANDS_LENGTH = 400


def list_next_steps(incident: Incident, reason: str, program: str, done: str) -> list[str]:
    """Return the steps, most urgent first. ``done`` is the text before them, whose commands are not repeated."""
    name = f"{incident.metadata.name} -n {incident.metadata.namespace}"
    blocker, in_git = describe_blocker(incident, program), describe_git_follow_up(incident)
    steps = [*_advise(incident, reason, program), *([in_git] if in_git else list_follow_ups(incident)), blocker]
    steps = _add_reverts(incident, steps)
    if has_undoable_change(incident) and incident.is_liftable(incident.status.execution.attempts[-1]):
        return [*steps, f"`{program} undo {name} --lift` ends the temporary fix"]
    if is_mitigated(incident) or has_unverified_recovery(incident):
        steps.append(f"when you have finished, run `{program} close {name}`")
    elif not blocker and reason != Reason.SHARED_APPROVAL:
        steps.append(suggest_proposal(incident, program))
    if has_undoable_change(incident) and f"undo {name}" not in done:
        steps.append(f"`{program} undo {name}` reverts the change that the operator made")
    return steps


def list_manual_steps(incident: Incident) -> list[str]:
    """Return how to fix the cause manually when the Incident is not escalated."""
    suspect = find_suspect(incident.status.hypotheses)
    is_untried = suspect is not None and suspect.confidence >= MIN_CONFIDENCE and not has_changes(incident)
    steps = _add_reverts(incident, _advise_on(suspect, incident.spec.target_ref) if suspect and is_untried else [])
    may_still_act = not incident.status.phase.terminal and incident.spec.claim is None
    return ["to fix it yourself, claim the Incident first", *steps] if steps and may_still_act else steps


def _add_reverts(incident: Incident, steps: list[str]) -> list[str]:
    """Return the steps with each open revert command once, formatted as code."""
    commands = list_open_reverts(incident)
    for command in commands:
        steps = [step if f"`{command}" in step else step.replace(command, f"`{command}`") for step in steps]
    missing = " and ".join(f"`{command}`" for command in commands if command not in " ".join(steps))
    return [*steps, f"to revert the suspected change, run {missing}"] if missing else steps


def list_open_reverts(incident: Incident) -> list[str]:
    """Return the revert commands, unless a fix seems to work or has already returned to an earlier state."""
    if has_unverified_recovery(incident):
        return []
    attempt = get_applied_attempt(incident)
    is_reverted = attempt and attempt.fix_proposal and any(step.action in _REVERTS for step in attempt.steps)
    return [] if is_reverted and is_mitigated(incident) else list_revert_commands(incident)


def suggest_proposal(incident: Incident, program: str) -> str:
    """Mention ``propose`` if the installation accepts proposed fixes, or return an empty string."""
    is_possible = incident.status.proposals_enabled and incident.spec.target_ref is not None
    return f"to have a fix of your own applied and verified, use `{program} propose`" if is_possible else ""


def _advise(incident: Incident, reason: str, program: str) -> list[str]:
    """Return the advice for the cause that the message names."""
    status, target, scope = incident.status, incident.spec.target_ref, f"-n {incident.metadata.namespace}"
    if reason == Reason.UNDO_FAILED:
        return [f"check the target and revert the change manually. {_point_to_diff(incident, program)}"]
    if describe_correction(incident):
        return ["fix the real cause"]
    if status.related is not None:
        verb = "approve" if reason == Reason.SHARED_APPROVAL else "show"
        return [f"start with the other Incident: `{program} {verb} {status.related.name} {scope}`"]
    if reason == Reason.SHARED_CAUSE:
        reverts = " and ".join(f"`{command}`" for command in list_revert_commands(incident))
        return [
            f"find the other failing workloads with `{program} list -A`, and check the shared dependency first",
            reverts and f"if it is healthy, revert the second suspect with {reverts}",
        ]
    if status.outcome is Outcome.EXPIRED:
        commands = format_commands(status.plan) if status.plan else ""
        how = commands if 0 < len(commands) <= _MAX_COMMANDS_LENGTH else _point_to_diff(incident, program)
        again = f", or request a new one with `{program} trigger {status.target} {scope}`" if status.target else ""
        return [f"apply the plan manually ({how}){again}"]
    if advice := _get_runbook_advice(incident, reason):
        return [advice]
    if reason == Reason.CAUSE_REMAINS and (remainder := _find_remainder(incident)):
        return split_clauses(f"fix what remains: {remainder}")
    suspect = find_suspect(status.hypotheses)
    if suspect is None:
        brief = next((read_brief(h) for h in status.hypotheses if h.cause is Cause.UNKNOWN), None)
        return [(brief.advice if brief else "") or _suggest_inspection((brief.suspect if brief else None) or target)]
    if has_changes(incident):  # The diagnosis's own advice is often the fix that was just tried.
        if is_mitigated(incident) or has_unverified_recovery(incident):
            return ["check whether the service is healthy now", suspect.facts.get("lasting", "")]
        tried = status.execution.attempts
        if all(a.fix_proposal and not any(step.action in _REVERTS for step in a.steps) for a in tried):
            return [*_advise_on(suspect, target), "skip what the proposed fix already tried"]
        inspection = f"that cause may not be the only one: {_suggest_inspection(suspect.object or target)}"
        return [suspect.facts.get("nextRemedy") or inspection]
    is_foreign = suspect.object and target and suspect.object.namespace not in (None, target.namespace)
    _, check = read_cause(suspect)
    affected = parse_workload_failing_after_job(suspect.summary)
    caution = "confirm the cause before you act" if suspect.confidence < MIN_CONFIDENCE else ""
    return [
        f"first tell the possible causes apart with `{check}`" if check else caution,
        affected and f"check {affected} before you fix the Job, whose unfinished run may have broken it",
        *_advise_on(suspect, target),
        "the cause is in another namespace, so involve its owners" if is_foreign else "",
    ]


def _find_remainder(incident: Incident) -> str:
    """Return what a diagnosis found after the fix, unless that only restates the symptom of an unknown cause."""
    plan, verification = incident.status.plan, incident.status.verification
    names = (SERVICE_RESTORED,) if plan is None or plan.cause is Cause.UNKNOWN else (SERVICE_RESTORED, CAUSE_GONE)
    checks = verification.checks if verification else []
    return next((check.message for check in checks if check.name in names and check.result is CheckResult.FAIL), "")


def _get_runbook_advice(incident: Incident, reason: str) -> str:
    """Return the message of the Runbook's Escalate step, unless it is only the general advice for the cause."""
    status = incident.status
    if reason == Reason.ESCALATED and status.plan is not None:
        return next((step.summary for step in status.plan.steps if step.action is ActionName.ESCALATE), "")
    if reason != Reason.ESCALATION_PLANNED:
        return ""
    planned = find_condition(status.conditions, ConditionType.PLANNED)
    advice = strip_rejected_plans(planned.message if planned and planned.reason == reason else status.message)
    advice = strip_readiness_note(advice)
    return "" if any(is_default_advice(advice, incident, h) for h in status.hypotheses) else advice


def _advise_on(hypothesis: Hypothesis, target: TargetRef | None) -> list[str]:
    """Return the most specific advice. General advice gets a command to start with."""
    ref = hypothesis.object or target
    if (advice := select_advice(hypothesis)) is None:
        return [_suggest_inspection(ref)]
    text, is_specific = select_product(advice.text, hypothesis), advice.template in hypothesis.cause.record.next_steps
    if hypothesis.facts.get("expandable") == "false":
        text = "delete or archive data through the application, or move it to a larger claim" if is_specific else text
        return [text, "expanding this claim first needs allowVolumeExpansion in its StorageClass"]
    if advice.command:
        later = advice.permanent_fix and f"before the next release: {select_product(advice.permanent_fix, hypothesis)}"
        return [f"{text}: `{advice.command}`", later]
    if ref is None or "remedy" in hypothesis.facts or is_specific or mentions_command(text):
        return [text]
    return [text, f"start with {_format_kubectl('describe', ref)}"]


def _suggest_inspection(ref: TargetRef | None) -> str:
    if ref is None:
        return "check the alert's query and labels to find the affected workload"
    if ref.kind in _KINDS_WITH_LOGS:
        return f"look for new errors with {_format_kubectl('logs', ref)}, then check the services that it calls"
    return f"check its status and Events with {_format_kubectl('describe', ref)}"


def _format_kubectl(verb: str, ref: TargetRef) -> str:
    scope = ("-n", ref.namespace) if ref.namespace else ()
    return f"`{shlex.join(('kubectl', verb, f'{ref.kind.lower()}/{ref.name}', *scope))}`"


def _point_to_diff(incident: Incident, program: str) -> str:
    return f"`{program} show {incident.metadata.name} -n {incident.metadata.namespace} -o wide` lists the fields"
