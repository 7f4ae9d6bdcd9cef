"""The wording of each next step. Pure."""

from collections.abc import Callable

from incident_commander._core.tables.next_step.table import NextStep
from incident_commander._fixes.actions.helm_drift import describe_outdated_releases
from incident_commander._reporting.formatting.blast_radius import format_unreverted
from incident_commander._reporting.formatting.commands import format_commands
from incident_commander._reporting.formatting.git import describe_delivery, describe_git_follow_up
from incident_commander._reporting.history.attempts import has_undoable_change, list_unwritten_steps
from incident_commander._reporting.history.request import is_report, is_unattended
from incident_commander._reporting.history.triggered import is_triggered
from incident_commander._reporting.reports.verdicts import has_changes
from incident_commander._reporting.summary.advice import (
    advise_on,
    describe_remaining_edit,
    describe_revert_effects,
    describe_unreverted,
    find_next_remedy,
    find_remainder,
    find_revert_offer,
    format_advice,
    format_kubectl,
    format_reverts,
    get_runbook_advice,
    get_specifics,
    list_open_reverts,
    list_tasks,
    suggest_confirmation,
    suggest_inspection,
)
from incident_commander._reporting.summary.subject import Subject
from incident_commander.api.causes import Cause
from incident_commander.api.cautions import goes_back, list_plan_warnings
from incident_commander.api.certainty import (
    read_brief,
    read_confirming_command,
)
from incident_commander.api.incident import Outcome, Phase, StepOutcome
from incident_commander.api.meta import format_deadline
from incident_commander.api.plan import ACTION_TRAITS, MANUAL_UNDO_NOTE, ActionName, Verb
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import (
    mentions_command,
    strip_commands,
)

_MAX_COMMANDS_LENGTH = 400
_WRITING_STEPS = (NextStep.REVERT_CAUSE, NextStep.REVERT_NEXT_SUSPECT, NextStep.FIX_CAUSE)


def describe_step(step: NextStep, subject: Subject) -> list[str]:
    """Return the step's sentences. A manual fix needs a claim first if the operator may still act."""
    incident, sentences = subject.incident, _WORDINGS[step](subject)
    if step in _WRITING_STEPS and not incident.status.phase.terminal and incident.spec.claim is None:
        return [f"to fix it yourself, first stop automatic changes with {subject.format_command('claim')}", *sentences]
    return sentences


def _wait(subject: Subject) -> list[str]:
    status = subject.incident.status
    if status.phase is Phase.EXECUTING and is_unattended(subject.incident):
        left = format_unreverted(status.plan)
        task = f"when convenient, review what the fix does not revert: {left}" if left else "no action is needed"
        return [task, _offer_undo(subject), _describe_delivery(subject)]
    due = status.attention and status.attention.due_at
    is_ahead = due and all(entry.at < due for entry in status.timeline[-1:])  # Another Incident's page may cover it.
    page = f"an outage that is not fixed by {due:%H:%M} UTC pages on-call" if is_ahead else ""
    return ["no action is needed yet", page, _describe_delivery(subject) if status.phase is Phase.EXECUTING else ""]


def _await_result(subject: Subject) -> list[str]:
    status = subject.incident.status
    since = subject.entry.at if subject.entry else status.deadline
    due = f", which is due by {format_deadline(status.deadline, since)}" if status.deadline and since else ""
    return [f"wait for the result of the verification{due}", _offer_undo(subject)]


def _offer_undo(subject: Subject) -> str:
    """Say how to undo a fix that no user has approved."""
    incident, plan, undo = subject.incident, subject.incident.status.plan, subject.format_command("undo")
    if plan is None or incident.status.mode != Mode.AUTO or not is_unattended(incident) or incident.spec.undo:
        return ""
    if not any(step.undo.possible for step in plan.steps if step.verb is not Verb.NONE):
        return ": ".join(filter(None, ("this fix cannot be undone", plan.steps[0].undo.reason)))
    if has_undoable_change(incident):
        return f"to undo the fix, run {undo}"
    return f"to undo the fix once it is applied, run {undo}" if incident.status.phase is Phase.EXECUTING else ""


def _keep_looking(subject: Subject) -> list[str]:
    """Keep the open page's advice, except for the commands that the operator is carrying out."""
    plan, suspect = subject.incident.status.plan, subject.suspect
    steps = plan.steps if plan else []
    tried = [(command, step.target) for step in steps if (command := ACTION_TRAITS[step.action].subcommand)]
    known = advise_on(subject, suspect) if suspect is not None and not any(map(goes_back, steps)) else []
    advice = [text for text in (*known, get_specifics(subject)) if text and strip_commands(text, tried) == text]
    confirmation = suggest_confirmation(subject)
    is_repeated = suspect is not None and f"`{read_confirming_command(suspect)}`" in " ".join(advice)
    checks = [] if is_repeated else [confirmation or ("" if advice else _inspect_suspect(subject))]
    return ["the operator's fix may not help, so do not rely on it", *checks, *advice, _offer_undo(subject)]


def _decide(subject: Subject) -> list[str]:
    approve = subject.format_command("approve")
    return [
        f"approve or reject{_format_expiry(subject)}: {approve}",
        "without a response, the plan expires and nothing is written",
        *_describe_plan_limits(subject),
    ]


def _consider(subject: Subject) -> list[str]:
    return [
        "this is not urgent",
        f"if you want the fix, approve it{_format_expiry(subject)}: {subject.format_command('approve')}",
        "without a response, the plan expires and nothing is written",
        *_describe_plan_limits(subject),
    ]


def _format_expiry(subject: Subject) -> str:
    approval = subject.incident.status.approval
    expires_at = approval.expires_at if approval else None
    return f" by {format_deadline(expires_at, subject.entry.at if subject.entry else expires_at)}" if expires_at else ""


def _describe_plan_limits(subject: Subject) -> list[str]:
    """Return what an approver would otherwise wrongly expect of the plan."""
    plan, decision = subject.incident.status.plan, subject.incident.spec.approval
    if plan is None:
        return []
    other = decision.approver if decision is not None and decision.plan_digest != plan.digest else ""
    return [
        other and f"the stored decision by {other} is for another plan, and is ignored",
        describe_remaining_edit(subject),
        "that command shows the difference and writes it with your credentials" if plan.is_written_by_approver else "",
        f"this fix is {MANUAL_UNDO_NOTE}" if plan.has_manual_undo else "",
        _describe_delivery(subject),
    ]


def _describe_delivery(subject: Subject) -> str:
    plan = subject.incident.status.plan
    return describe_delivery(plan.repository_change, plan.delivery) if plan and plan.repository_change else ""


def _fulfil_request(subject: Subject) -> list[str]:
    """Repeat the coordinator's request. Only the status message follows the progress of a pull request."""
    status, entry = subject.incident.status, subject.entry
    is_merging = status.phase is Phase.AWAITING_MERGE and subject.reason != Reason.PAUSE_NEEDS_ATTENTION
    request = status.message if is_merging or entry is None else entry.message
    return [request or "merge the pull request"]


def _follow_up(subject: Subject) -> list[str]:
    incident = subject.incident
    task = describe_git_follow_up(incident) or describe_outdated_releases(incident) or list_tasks(incident)[0]
    task = f"{task.rstrip('.')}: {subject.format_command('undo', '--lift')}" if subject.is_liftable else task
    return list(dict.fromkeys((task, describe_unreverted(incident))))


def _finish(subject: Subject) -> list[str]:
    is_unmeasured = subject.incident.status.outcome is Outcome.NO_HARM and is_triggered(subject.incident)
    return ["check that the reported problem has ended" if is_unmeasured else "no action is needed"]


def _see_related(subject: Subject) -> list[str]:
    incident, verb = subject.incident, "approve" if subject.reason == Reason.SHARED_APPROVAL else "show"
    name = incident.status.related.name if incident.status.related else ""
    return [f"start with the other Incident: `{subject.program} {verb} {name} -n {incident.metadata.namespace}`"]


def _apply_plan(subject: Subject) -> list[str]:
    plan = subject.incident.status.plan
    if plan is not None and plan.proposal_only:
        return [f"make the change in git, which {subject.format_command('proposal')} prints"]
    commands = format_commands(plan) if plan else ""
    if 0 < len(commands) <= _MAX_COMMANDS_LENGTH:
        sentences = [f"apply the plan manually: {commands}"]
    elif list_open_reverts(subject):
        sentences = _revert_cause(subject)
    else:
        sentences = ["apply the plan manually", _show_diff(subject)]
    if plan is not None and plan.autonomy is not None and list_plan_warnings(plan):
        sentences[0] = f"if you accept that risk, {sentences[0][0].lower()}{sentences[0][1:]}"
    return ["this is not urgent" if is_report(subject.incident) else "", *sentences, describe_remaining_edit(subject)]


def _revert_manually(subject: Subject) -> list[str]:
    """Advise finishing a partly applied fix if the executor has judged its undo to be harmful."""
    if any(a.reason == Reason.ROLLBACK_FORBIDDEN for a in subject.incident.status.execution.attempts[-1:]):
        return ["check the target, and fix it forward with a new deployment", _show_diff(subject)]
    kept = (a for a in subject.incident.status.execution.attempts[-1:] if a.reason == Reason.NOT_TAKEN_BACK)
    if names := ", ".join(step.target.short_ref for attempt in kept for step in list_unwritten_steps(attempt)):
        command = format_reverts(subject)
        how = f"{command} reverts the whole change" if command else _show_diff(subject)
        return [f"finish the fix manually, because it did not change {names}", how, _warn_of_reverted_config(subject)]
    return ["check the target and revert the change manually", _show_diff(subject)]


def _warn_of_reverted_config(subject: Subject) -> str:
    """Warn that a workload which kept its release may depend on a ConfigMap edit that was reverted."""
    attempt = subject.incident.status.execution.attempts[-1]
    applied = (step.target for step in attempt.steps if step.outcome is StepOutcome.APPLIED)
    configs = [target.short_ref for target in applied if target.kind == "ConfigMap"]
    left = [s.target.short_ref for s in list_unwritten_steps(attempt) if s.action is ActionName.ROLLBACK_ROLLOUT]
    if not (configs and left):
        return ""
    return f"until then, new pods of {', '.join(left)} may not start with the reverted {', '.join(configs)}"


def _show_diff(subject: Subject) -> str:
    return f"{subject.format_command('show', '-o', 'wide')} lists the fields"


def _fix_otherwise(subject: Subject) -> list[str]:
    return ["fix the problem another way, because the operator tries no further fix", *_start_with_status(subject)]


def _start_with_status(subject: Subject) -> list[str]:
    target = subject.incident.spec.target_ref
    return [f"start with {format_kubectl('describe', target)}"] if target else []


def _follow_runbook(subject: Subject) -> list[str]:
    advice, effects = get_runbook_advice(subject), describe_revert_effects(subject)
    return [advice, f"the revert {effects}" if effects and list_open_reverts(subject)[0] in advice else ""]


def _confirm_recovery(subject: Subject) -> list[str]:
    target, suspect = subject.incident.spec.target_ref, subject.suspect
    command = f": {format_kubectl('describe', target)}" if target else ""
    return [f"check whether the service is healthy now{command}", suspect.facts.get("lasting", "") if suspect else ""]


def _revert_cause(subject: Subject) -> list[str]:
    """Offer the revert in the words of the diagnosis, which state how certain it is."""
    remedy = offer.facts.get("remedy", "") if (offer := find_revert_offer(subject)) else ""
    effects = describe_revert_effects(subject)
    action, command, _ = remedy.partition(f": {list_open_reverts(subject)[0]}")
    action = action if command else "revert the suspected change"
    return [f"{action}: {format_reverts(subject)}", effects and f"that {effects}"]


def _fix_cause(subject: Subject) -> list[str]:
    if (suspect := subject.suspect) is None:
        return _inspect(subject)
    target = subject.incident.spec.target_ref
    is_foreign = suspect.object and target and suspect.object.namespace not in (None, target.namespace)
    affected = first if (first := read_brief(suspect).suspect) != suspect.object else None
    caution = "confirm the cause before you act" if not subject.is_cause_likely else ""
    advice, confirmation = advise_on(subject, suspect), suggest_confirmation(subject)
    is_repeated = f"`{read_confirming_command(suspect)}`" in " ".join(advice)
    return [
        confirmation if confirmation and not is_repeated else caution,
        f"check {affected} before you fix the Job, whose unfinished run may have broken it" if affected else "",
        *advice,
        get_specifics(subject),
        "skip what the proposed fix already tried" if has_changes(subject.incident) else "",
        "the cause is in another namespace, so involve its owners" if is_foreign else "",
    ]


def _look_further(subject: Subject) -> list[str]:
    return ["that cause may not be the only one", _inspect_suspect(subject)]


def _examine_harm(subject: Subject) -> list[str]:
    return ["do not repeat that fix before you know why it did harm", _inspect_suspect(subject)]


def _inspect_suspect(subject: Subject) -> str:
    return suggest_inspection(subject, (subject.suspect and subject.suspect.object) or subject.incident.spec.target_ref)


def _inspect(subject: Subject) -> list[str]:
    incident = subject.incident
    unknown = next((h for h in incident.status.hypotheses if h.cause is Cause.UNKNOWN), None)
    advice, ref = (
        (unknown.brief.advice, unknown.brief.suspect) if unknown and unknown.brief else ("", unknown and unknown.object)
    )
    inspection = suggest_inspection(subject, ref or incident.spec.target_ref)
    sentences = format_advice(subject, unknown, advice) if unknown else []
    return [*sentences, "" if mentions_command(advice) else inspection, get_specifics(subject)]


_WORDINGS: dict[NextStep, Callable[[Subject], list[str]]] = {
    NextStep.REMOVE_OBSTACLE: lambda subject: [subject.obstacle],
    NextStep.WAIT: _wait,
    NextStep.AWAIT_RESULT: _await_result,
    NextStep.KEEP_LOOKING: _keep_looking,
    NextStep.DECIDE: _decide,
    NextStep.CONSIDER: _consider,
    NextStep.FULFIL_REQUEST: _fulfil_request,
    NextStep.REVERT_MANUALLY: _revert_manually,
    NextStep.FOLLOW_UP: _follow_up,
    NextStep.NOTHING: _finish,
    NextStep.FIX_REAL_CAUSE: lambda _: ["fix the real cause"],
    NextStep.SEE_RELATED: _see_related,
    NextStep.CHECK_DEPENDENCY: lambda subject: [
        f"find the other failing workloads with `{subject.program} list -A`, and check the shared dependency first"
    ],
    NextStep.APPLY_PLAN: _apply_plan,
    NextStep.FIX_OTHERWISE: _fix_otherwise,
    NextStep.FOLLOW_RUNBOOK: _follow_runbook,
    NextStep.FIX_REMAINDER: lambda subject: [f"fix what remains: {find_remainder(subject)}"],
    NextStep.CONFIRM_RECOVERY: _confirm_recovery,
    NextStep.REVERT_CAUSE: _revert_cause,
    NextStep.REVERT_NEXT_SUSPECT: lambda subject: ["another change may be at fault", find_next_remedy(subject)],
    NextStep.EXAMINE_HARM: _examine_harm,
    NextStep.FIX_CAUSE: _fix_cause,
    NextStep.LOOK_FURTHER: _look_further,
    NextStep.INSPECT: _inspect,
}
