"""The advice and the commands that an Incident's diagnosis, Runbook and fix contain. Pure."""

import re
import shlex

from incident_commander._facts.promql.queries import pod_pattern
from incident_commander._fixes.planning.advice import advise_by_default, is_default_advice, select_advice
from incident_commander._fixes.planning.failed_reverts import CHANGE_CAUSES
from incident_commander._fixes.planning.template import can_recommend_rollback
from incident_commander._fixes.verification.cause import CAUSE_GONE, SERVICE_RESTORED
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY
from incident_commander._reporting.formatting.blast_radius import format_unreverted
from incident_commander._reporting.formatting.git import describe_git_follow_up
from incident_commander._reporting.history.attempts import is_revert
from incident_commander._reporting.history.attention import list_follow_ups, list_revert_commands
from incident_commander._reporting.history.current import is_rollback_forbidden
from incident_commander._reporting.reports.verdicts import get_applied_attempt
from incident_commander._reporting.summary.subject import Subject
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import (
    read_brief,
    read_certainty,
    read_confirming_command,
)
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.failure import OutageMode
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Certainty, CitationKind, CitedSource, Hypothesis
from incident_commander.api.stored_text import (
    mentions_command,
    parse_partial_revert,
    strip_readiness_note,
    strip_rejected_plans,
)

_KINDS_WITH_LOGS = frozenset({"Deployment", "StatefulSet", "DaemonSet", "Pod", "Job", "Service"})


def list_open_reverts(subject: Subject) -> list[str]:
    """Return the revert commands, unless a fix seems to work or has already returned to an earlier state."""
    attempt = get_applied_attempt(subject.incident)
    is_reverted = attempt is not None and any(map(is_revert, attempt.steps))
    if is_reverted or subject.has_unverified_recovery or subject.is_diagnosis_outdated:
        return []
    return list_revert_commands(subject.incident)


def find_revert_offer(subject: Subject) -> Hypothesis | None:
    """Return the hypothesis whose revert commands are open."""
    commands, hypotheses = list_open_reverts(subject), subject.incident.status.hypotheses
    return next((hypothesis for hypothesis in hypotheses if hypothesis.facts.get("revertCommand") in commands), None)


def format_reverts(subject: Subject) -> str:
    """Format the open revert commands as one piece of code, or return an empty string."""
    commands = list_open_reverts(subject)
    return f"`{' && '.join(commands)}`" if commands else ""


def describe_revert_effects(subject: Subject) -> str:
    """Say what the open revert commands do to each object. Empty if the diagnosis does not record that."""
    offer = find_revert_offer(subject)
    return offer.facts.get("revertEffects", "") if offer else ""


def find_next_remedy(subject: Subject) -> str:
    """Return the advice for the second suspected change, or an empty string."""
    remedies = (hypothesis.facts.get("nextRemedy") for hypothesis in subject.incident.status.hypotheses)
    return subject.mark_commands(next(filter(None, remedies), ""))


def find_remainder(subject: Subject) -> str:
    """Return what a diagnosis found after the fix, unless that only restates the symptom of an unknown cause."""
    if subject.reason != Reason.CAUSE_REMAINS:
        return ""
    plan = subject.incident.status.plan
    is_unknown = plan is None or plan.cause is Cause.UNKNOWN
    return subject.find_failure(SERVICE_RESTORED, *(() if is_unknown else (CAUSE_GONE,)))


def list_tasks(incident: Incident) -> list[str]:
    """Return what a user must still do to lift the applied fix, complete it or make it permanent."""
    in_git = describe_git_follow_up(incident)
    return [*([in_git] if in_git else list_follow_ups(incident)), *filter(None, [describe_unreverted(incident)])]


def describe_unreverted(incident: Incident) -> str:
    """Ask for a review of the parts of a deployment that the applied fix has left, if there are any."""
    plan, attempt = incident.status.plan, next(iter(incident.status.execution.attempts[-1:]), None)
    if attempt is None or not attempt.is_left_applied:
        return ""
    is_applied = plan is not None and plan.digest == attempt.plan_digest
    left = format_unreverted(plan if is_applied else None) or parse_partial_revert(incident.status.message)
    return f"review what was not reverted: {left}" if left else ""


def get_runbook_advice(subject: Subject) -> str:
    """Return the message of the Runbook's Escalate step, unless it is only the general advice for the cause."""
    incident, status, reason = subject.incident, subject.incident.status, subject.reason
    if reason == Reason.ESCALATED and status.plan is not None:
        return subject.mark_commands(
            next((s.summary for s in status.plan.steps if s.action is ActionName.ESCALATE), "")
        )
    if reason != Reason.ESCALATION_PLANNED or subject.is_reopened:
        return ""
    planned = find_condition(status.conditions, ConditionType.PLANNED)
    advice = strip_rejected_plans(planned.message if planned and planned.reason == reason else status.message)
    advice = strip_readiness_note(advice)
    # The planner puts a revert before the advice for the cause.
    revert = offer.facts.get("remedy", "") if (offer := find_revert_offer(subject)) else ""
    rest = advice.removeprefix(revert.rstrip(".")).strip(". ")
    is_general = any(
        is_default_advice(advice, incident, hypothesis) or rest in advise_by_default(incident, hypothesis)
        for hypothesis in status.hypotheses
    )
    return "" if is_general else subject.mark_commands(advice)


def advise_on(subject: Subject, hypothesis: Hypothesis) -> list[str]:
    """Return the most specific advice. General advice gets a command to start with."""
    ref = hypothesis.object or subject.incident.spec.target_ref
    if is_rollback_forbidden(subject.incident) and _advises_going_back(hypothesis):
        lasting = subject.mark_commands(hypothesis.facts.get("lasting", ""))
        return ["fix it forward with a new deployment", lasting or suggest_inspection(subject, ref)]
    if (advice := select_advice(hypothesis)) is None:
        return [suggest_inspection(subject, ref)]
    text, is_specific = advice.text, advice.template in hypothesis.cause.record.next_steps
    if hypothesis.facts.get("expandable") == "false":
        text = "delete or archive data through the application, or move it to a larger claim" if is_specific else text
        return [
            subject.mark_commands(text),
            "expanding this claim first needs allowVolumeExpansion in its StorageClass",
        ]
    if advice.command:
        later = advice.permanent_fix and f"before the next release: {advice.permanent_fix}"
        return [f"{text}: `{advice.command}`", subject.mark_commands(later)]
    if ref is None or "remedy" in hypothesis.facts or is_specific or mentions_command(text):
        revert = hypothesis.facts.get("revertCommand")
        effects = hypothesis.facts.get("revertEffects") if revert and revert in text else ""
        return [*format_advice(subject, hypothesis, text), f"that {effects}" if effects else ""]
    return [text, f"start with {format_kubectl('describe', ref)}"]


def _advises_going_back(hypothesis: Hypothesis) -> bool:
    """Return True if the hypothesis's first advice is a rollback or a revert."""
    facts = hypothesis.facts
    is_rollback = "remedy" not in facts and can_recommend_rollback(hypothesis)
    return is_rollback or "revertCommand" in facts or hypothesis.cause in CHANGE_CAUSES


def format_advice(subject: Subject, hypothesis: Hypothesis, text: str) -> list[str]:
    """Return the advice with its commands as code, and the request to fill in their placeholders."""
    names = dict.fromkeys(name for name in read_brief(hypothesis).placeholders or () if name in text)
    *first, last = names or [""]
    request = last and f"fill in {' and '.join(filter(None, (', '.join(first), last)))} first"
    return [subject.mark_commands(text), request]


def suggest_confirmation(subject: Subject) -> str:
    """Return the sentence with the command that would confirm the suspected cause, or an empty string."""
    if subject.suspect is None or not (command := read_confirming_command(subject.suspect)):
        return ""
    is_confirmed = read_certainty(subject.suspect) is Certainty.CONFIRMED
    request = f"to {'narrow down' if is_confirmed else 'confirm'} the cause, run `{command}`"
    explanation = subject.suspect.explanation
    return f"{request}: {explanation.reading}" if explanation and explanation.reading else request


def get_specifics(subject: Subject) -> str:
    """Return the names that the advice lacks, unless a fix may have made them outdated."""
    explanation = subject.lead.explanation if subject.lead else None
    return explanation.specifics if explanation and not subject.incident.status.execution.attempts else ""


def describe_remaining_edit(subject: Subject) -> str:
    """Warn if the plan rolls a workload back, and leaves the suspected edit of another object in place."""
    plan, change = subject.incident.status.plan, subject.other_change
    if plan is None or change is None or any(step.action is not ActionName.ROLLBACK_ROLLOUT for step in plan.steps):
        return ""
    edited, command = change.facts.get("editedObjects"), change.facts.get("revertCommand")
    if not (edited and command) or "releasedWorkloads" in change.facts:
        return ""
    return (
        f"the rollback restores only the pod template, and leaves {edited} as it is. "
        f"If that edit is the cause, revert it instead: `{command}`"
    )


def suggest_inspection(subject: Subject, ref: TargetRef | None) -> str:
    """Return the command that shows why an object fails."""
    if ref is None:
        return "check the alert's query and labels to find the affected workload"
    if ref.kind not in _KINDS_WITH_LOGS:
        return f"check its status and Events with {format_kubectl('describe', ref)}"
    if _may_lack_logs(subject):
        events = shlex.join(("kubectl", "get", "events", "-n", ref.namespace or "", "--field-selector", "type=Warning"))
        return f"see why its pods fail with `{events}`"
    return _suggest_error_context(subject, ref) or f"read its latest errors with {format_kubectl('logs', ref)}"


def _suggest_error_context(subject: Subject, ref: TargetRef) -> str:
    """Point to the log that has the quoted error, if it is the object's. A fix may have replaced its pod."""
    explanation = subject.lead.explanation if subject.lead else None
    source = explanation.error.source if explanation and explanation.error else CitedSource()
    if not (
        source.container
        and source.namespace == ref.namespace
        and re.fullmatch(pod_pattern(ref.kind, ref.name), source.name)
    ):
        return ""
    pod = ref.short_ref.lower() if subject.incident.status.execution.attempts else source.name
    extent = "--previous" if source.is_previous and pod == source.name else "--tail=200"
    command = shlex.join(("kubectl", "logs", pod, "-n", source.namespace, "-c", source.container, extent))
    return f"find the call or input that fails in {ref.short_ref} from the lines around that error: `{command}`"


def _may_lack_logs(subject: Subject) -> bool:
    """Return True if pods fail, and nothing shows that they have started."""
    status, suspect = subject.incident.status, subject.suspect
    if status.current_attempts and status.verification is not None:
        return bool(subject.find_failure(WORKLOAD_HEALTHY))
    if any(citation.kind is CitationKind.LOG for hypothesis in status.hypotheses for citation in hypothesis.evidence):
        return False
    has_failing_pods = status.failure is not None and status.failure.identity.mode is not OutageMode.ALERT_ONLY
    return has_failing_pods or (suspect is not None and suspect.cause.record.startup_only)


def format_kubectl(verb: str, ref: TargetRef) -> str:
    """Format a kubectl command about an object as code."""
    scope = ("-n", ref.namespace) if ref.namespace else ()
    return f"`{shlex.join(('kubectl', verb, f'{ref.kind.lower()}/{ref.name}', *scope))}`"
