"""An Incident in one sentence: what broke, what was changed and what remains. Pure."""

import re
from collections.abc import Sequence

from incident_commander._facts.text.phrases import format_count
from incident_commander._fixes.actions.differences import list_changes
from incident_commander._reporting.formatting.explanation import describe_restart_doubt, name_cause
from incident_commander._reporting.formatting.plans import describe_changes
from incident_commander._reporting.history.attempts import select_written_steps
from incident_commander._reporting.history.attention import list_follow_ups, needs_attention
from incident_commander._reporting.history.current import describe_correction, list_blocking_reasons
from incident_commander._reporting.history.request import find_approver, is_blocked_by_claim, is_report
from incident_commander._reporting.history.triggered import is_triggered
from incident_commander._reporting.reports.verdicts import (
    get_applied_attempt,
    get_closure,
    get_lift,
    get_outage_end,
    get_root_incident,
    get_user_undo,
    get_verification_result,
    has_changes,
    has_shared_fix,
    is_mitigated,
)
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import (
    describe_certainty,
    find_suspect,
    is_likely,
)
from incident_commander.api.fix_proposal import LABEL_FIX_PROPOSAL
from incident_commander.api.gitops import Delivery
from incident_commander.api.incident import CheckResult, Incident, Outcome, Phase, StepOutcome, StepRecord
from incident_commander.api.names import ANNOTATION_RETRIED_AT
from incident_commander.api.phrases import split_camel_case
from incident_commander.api.plan import ACTION_TRAITS, ActionName, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hypothesis
from incident_commander.api.stored_text import parse_changed_object

_MAX_STEPS = 2
_SERVICE_ACCOUNT = re.compile(r"^system:serviceaccount:([^:]+):([^:]+)$")
_DEPENDENCY_CAUSES = (Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_SLOW)
_PROGRESS = {
    Phase.PENDING: "diagnosis has not started",
    Phase.DIAGNOSING: "diagnosis is in progress",
    Phase.PLANNING: "no fix has been chosen yet",
    Phase.VOTING: "the agents are voting on {plan}",
    Phase.AWAITING_APPROVAL: "{plan} needs approval",
    Phase.EXECUTING: "{plan} is being applied",
    Phase.AWAITING_MERGE: "the pull request with {plan} needs a merge",
    Phase.VERIFYING: "verification is in progress",
    Phase.ROLLING_BACK: "the change is being undone",
}
_UNAPPLIED: dict[Outcome | None, str] = {
    Outcome.RECOMMENDED: "{plan} was recommended",
    Outcome.REJECTED: "{plan} was rejected",
    Outcome.EXPIRED: "{plan} was not approved in time",
}
_ENDINGS: dict[str, str] = {
    Reason.TARGET_DELETED: "the target was deleted",
    Reason.SUPERSEDED: "an alert's Incident has taken over",
    Reason.RISK_PASSED: "the risk has passed",
    Reason.NO_HARM: "the change did no harm",
    Reason.HEALTHY: "the target is healthy",
    Reason.CHANGED_SINCE: "the target recovered after another client changed it",
}


def build_headline(incident: Incident) -> str:
    """Return the sentence that every output leads with. It is not redacted."""
    target = incident.spec.target_ref.short_ref if incident.spec.target_ref else ""
    subject = target or f"namespace {incident.metadata.namespace}"
    problem = _describe_problem(incident, subject)
    if correction := describe_correction(incident):
        problem = f"{_name_symptom(incident)} in {subject} ({correction})"
    return f"{problem}: {'; '.join(describe_state(incident, target))}."


def describe_state(incident: Incident, target: str, *, with_fields: bool = False) -> list[str]:
    """Return the clauses that say what was changed and what remains. The object ``target`` is called "it"."""
    status, steps = incident.status, _list_planned_steps(incident)
    plan = f"a plan to {_describe_steps(steps, target)}" if steps else "a plan"
    change = describe_operator_change(incident, target, with_fields=with_fields)
    if steps and status.plan is not None and (fix := status.plan.fix_proposal):
        author = _SERVICE_ACCOUNT.sub(r"ServiceAccount \1/\2", fix.author)
        plan = f"a plan by {author} to {_describe_steps(steps, target)}"
        if status.phase is Phase.AWAITING_APPROVAL:
            return [f"a plan to {_describe_steps(steps, target)}, proposed by {author}, needs approval"]
    if status.phase is Phase.EXECUTING and not change:  # The write is likely to precede the reader.
        return [_describe_progress(incident, plan)]
    if not status.phase.terminal:
        return [change or "nothing has been changed", _describe_progress(incident, plan)]
    if has_shared_fix(incident):
        root = get_root_incident(incident)
        return [f"it recovered after the fix by {f'Incident {root}' if root else 'another Incident'}"]
    if not change and "UndoneByPerson" in list_blocking_reasons(incident):
        change = "an earlier fix was undone, which blocks further fixes"
    unapplied = _UNAPPLIED.get(status.outcome, "").format(plan=plan)
    done = " and ".join(filter(None, (unapplied, change or "the operator changed nothing")))
    return [done, _describe_remainder(incident)]


def describe_fix(incident: Incident) -> str:
    """Name the applied, undone or proposed change and its object, for a list. Empty if there is none."""
    if written := _list_written_steps(incident):
        if all(step.effective_outcome is StepOutcome.APPLIED for step in written):
            text = _describe_steps(written, is_past=True)
            return text[0].upper() + text[1:]
        if get_lift(incident):
            return f"Lifted: {_describe_steps(written)}"
        is_undone = all(step.outcome is StepOutcome.UNDONE for step in written)
        return f"{'Undone' if is_undone else 'Attempted'}: {_describe_steps(written)}"
    steps = _list_planned_steps(incident)
    label = "Not applied" if incident.status.phase.terminal else "Proposed"
    return f"{label}: {_describe_steps(steps)}" if steps else ""


def _describe_problem(incident: Incident, subject: str) -> str:
    """Name the cause with its location and certainty, or else the symptom."""
    status, prediction = incident.status, incident.spec.prediction
    if prediction is not None and status.cause in ("", Cause.UNKNOWN, Cause.EXHAUSTION_PREDICTED):
        return f"Predicted {prediction.resource} exhaustion in {subject}"
    suspect = find_suspect(status.hypotheses)
    if suspect is None or not is_likely(suspect):
        return f"{_name_symptom(incident)} in {subject}"
    return f"{split_camel_case(name_cause(suspect))}{_locate(suspect, subject)} ({describe_certainty(suspect)})"


def _locate(suspect: Hypothesis, subject: str) -> str:
    """Say whether the cause is in ``subject`` or only affects it. A change is in the object that was changed."""
    if changed := parse_changed_object(suspect.facts):
        return f" in {subject}" if changed == subject else f" in {changed}, affecting {subject}"
    is_remote = suspect.cause in _DEPENDENCY_CAUSES or (suspect.object and suspect.object.short_ref != subject)
    return f"{', affecting' if is_remote else ' in'} {subject}"


def _name_symptom(incident: Incident) -> str:
    alert = next((alert.name for alert in incident.spec.alerts if alert.name), "")
    is_proposed = LABEL_FIX_PROPOSAL in incident.metadata.labels
    return f"Alert {alert}" if alert else "Proposed change" if is_proposed else "Reported problem"


def _list_planned_steps(incident: Incident) -> list[Step]:
    plan = incident.status.plan
    return [step for step in plan.steps if step.action is not ActionName.ESCALATE] if plan is not None else []


def _list_written_steps(incident: Incident) -> list[StepRecord]:
    """Return the steps of the latest attempt that wrote, or may have written, to the cluster."""
    for attempt in reversed(incident.status.execution.attempts):
        if attempt.delivery is Delivery.PULL_REQUEST and attempt.outcome is StepOutcome.INTENDED:
            continue
        if steps := select_written_steps(attempt):
            return steps
    return []


def _describe_steps(
    steps: Sequence[Step | StepRecord], subject: str = "", *, is_past: bool = False, with_fields: bool = False
) -> str:
    """Describe steps as a verb phrase. If the first one changes ``subject``, that object is called "it"."""
    phrases: list[str] = []
    for step in steps[:_MAX_STEPS]:
        traits = ACTION_TRAITS[step.action]
        name = "it" if step.target.short_ref == subject and not phrases else step.target.short_ref
        if step.action is ActionName.REVERT_CHANGE and (scaling := _describe_scaling(step)):
            phrases.append(f"{'scaled' if is_past else 'scale'} {name} back {scaling}")
            continue
        if step.action is ActionName.REVERT_CHANGE and _is_retry(step):
            phrases.append(f"{'made' if is_past else 'make'} {name} retry creating its pods")
            continue
        if step.delegation:
            phrase = f"{traits.past if is_past else traits.infinitive} {step.delegation.description}"
            phrases += [] if phrase in phrases else [phrase]
            continue
        has_detail = traits.is_sizing or (with_fields and step.action is ActionName.PATCH_OBJECT)
        sizes = list_changes(step.operations, step.pre_image) if has_detail else []
        detail = f" ({describe_changes(sizes).replace(';', ',')})" if sizes else ""
        changed = f"{step.job.template} for {name}" if step.job else traits.object.format(name)
        if step.action is ActionName.REVERT_CHANGE and step.verb in (Verb.CREATE, Verb.DELETE):
            changed = f"the {'deletion' if step.verb is Verb.CREATE else 'creation'} of {step.target.short_ref}"
        phrases.append(f"{traits.past if is_past else traits.infinitive} {changed}{detail}")
    more = f", with {format_count(len(steps) - _MAX_STEPS, 'more step')}" if len(steps) > _MAX_STEPS else ""
    named = {step.target.short_ref for step in steps[:_MAX_STEPS]}
    others = dict.fromkeys(step.target.short_ref for step in steps if step.target.short_ref not in named)
    return " and ".join(phrases) + more + (f" for {', '.join(others)}" if 0 < len(others) <= _MAX_STEPS else "")


def _is_retry(step: Step | StepRecord) -> bool:
    """Return True if the step only annotates a workload. Its record has no parameters that would show this."""
    changes = list_changes(step.operations, step.pre_image)
    return len(changes) == 1 and ANNOTATION_RETRIED_AT in changes[0].path


def _describe_scaling(step: Step | StepRecord) -> str:
    """Return the replica counts of a step that changes nothing else, or an empty string."""
    match list_changes(step.operations, step.pre_image):
        case [change] if change.path == "spec.replicas" and change.before and change.after:
            return f"from {change.before} to {change.after} {'replica' if change.after == '1' else 'replicas'}"
    return ""


def describe_operator_change(incident: Incident, target: str, *, with_fields: bool = False) -> str:
    """Describe what the operator wrote and whether it is still in place. Empty if it wrote nothing."""
    if not (steps := _list_written_steps(incident)):
        return ""
    outcomes = {step.effective_outcome for step in steps}
    actor = "the approver" if steps[0].delegation and not steps[0].delegation.account else "the operator"
    if outcomes & {StepOutcome.INTENDED, StepOutcome.FAILED}:
        return f"{actor} {'tried' if StepOutcome.FAILED in outcomes else 'began'} to {_describe_steps(steps, target)}"
    change = f"{actor} {_describe_steps(steps, target, is_past=True, with_fields=with_fields)}"
    if StepOutcome.UNDO_FAILED in outcomes:
        return f"{change} and could not undo that"
    if lift := get_lift(incident):
        return f"{change} until {lift.requester} lifted that"
    if StepOutcome.UNDONE in outcomes:
        undo = get_user_undo(incident)
        reverter = undo.requester if undo else next(filter(None, (step.reverted_by for step in steps)), "")
        return f"{change}, but {reverter} undid that" if reverter else f"{change}, but that was undone"
    return change


def _describe_progress(incident: Incident, plan: str) -> str:
    phase, claim = incident.status.phase, incident.spec.claim
    if claim is not None and phase.before_acting:
        return f"{claim.by} is handling it"
    if phase is Phase.PENDING and (root := get_root_incident(incident)):
        return f"it waits for Incident {root}, the likely cause"
    if phase is Phase.ROLLING_BACK and needs_attention(incident):
        return "the undo is overdue and needs a manual check"
    if phase is Phase.AWAITING_MERGE and any(attempt.pause for attempt in incident.status.execution.attempts[-1:]):
        return "GitOps reconciliation stays paused until a fix is in git"
    if is_blocked_by_claim(incident):
        return f"{plan} is blocked"
    if phase is Phase.AWAITING_APPROVAL and is_report(incident):
        return f"{plan} is available"
    if phase is Phase.VOTING and (approver := find_approver(incident)):
        return f"{approver} approved {plan}, and the agents are checking that it is still safe"
    attempts = incident.status.execution.list_attempts(incident.status.plan) if incident.status.plan else []
    if phase is Phase.EXECUTING and attempts and attempts[-1].outcome is StepOutcome.APPLIED:
        return _PROGRESS[Phase.VERIFYING]
    if phase is Phase.VERIFYING and incident.status.recovery:
        return "the service has recovered and verification continues"
    return _PROGRESS.get(phase, "{plan} is pending").format(plan=plan)


def _describe_remainder(incident: Incident) -> str:
    """Describe what is left to do after the Incident has finished."""
    status = incident.status
    if (closure := get_closure(incident)) is not None:
        return f"{closure.by} closed the Incident"
    if needs_attention(incident):
        return _describe_manual_work(incident)
    if status.outcome is Outcome.NO_HARM and is_triggered(incident):
        return "no harm was measured, but no measurement shows the reported problem"
    if ending := next((_ENDINGS[c.reason] for c in status.conditions if c.reason in _ENDINGS), ""):
        return ending
    if status.outcome is Outcome.ROLLED_BACK:
        return "it has since recovered"
    if get_lift(incident):
        return "recovery was verified before the lift"
    if status.outcome is Outcome.PREVENTED:
        return "the failure was prevented"
    if status.outcome is Outcome.REMEDIATED:
        if doubt := describe_restart_doubt(incident):
            return f"the service has recovered, but {doubt}"
        is_rollback = not describe_correction(incident) and any(
            step.action is ActionName.ROLLBACK_ROLLOUT for step in _list_written_steps(incident)
        )
        return "recovery is verified" + (", but do not redeploy that release" if is_rollback else "")
    if status.outcome is Outcome.INCONCLUSIVE or get_outage_end(incident) is None:
        return "recovery is not confirmed"
    if status.root_uid:
        return "it recovered together with a dependency that has its own Incident"
    root = get_root_incident(incident)
    return f"it recovered together with Incident {root}" if root else "it has since recovered"


def _describe_manual_work(incident: Incident) -> str:
    attempt = get_applied_attempt(incident)
    if incident.status.phase is not Phase.ESCALATED and (tasks := list_follow_ups(incident)):
        return " and ".join(tasks[:_MAX_STEPS])
    if is_mitigated(incident):
        return "the cause still needs a manual fix"
    if attempt is not None and has_changes(incident):
        has_failed = get_verification_result(incident, attempt) is CheckResult.FAIL
        return "that did not help, so it needs a manual fix" if has_failed else "the result needs a manual check"
    if get_user_undo(incident) is not None:
        return "the fault returns unless it is fixed another way"
    has_ended = get_outage_end(incident) is not None
    return "no alert is firing, but it needs a manual check" if has_ended else "it needs a manual fix"
