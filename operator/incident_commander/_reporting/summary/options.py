"""A user's options besides the next step. Pure."""

from collections.abc import Iterator

from incident_commander._core.tables.next_step.facts import Facts, Stage
from incident_commander._core.tables.next_step.table import NextStep
from incident_commander._facts.text.phrases import join_sentences
from incident_commander._fixes.planning.fix_proposals.draft import build_draft_command
from incident_commander._reporting.history.attempts import has_undoable_change
from incident_commander._reporting.summary.advice import (
    advise_on,
    describe_revert_effects,
    describe_unreverted,
    format_reverts,
    get_specifics,
    list_open_reverts,
    list_tasks,
    suggest_confirmation,
)
from incident_commander._reporting.summary.subject import Subject
from incident_commander._reporting.views.blockers import describe_blocker
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason

_TRIGGER_KINDS = frozenset(
    {"Deployment", "StatefulSet", "DaemonSet", "Rollout", "Pod", "Job", "CronJob", "Node", "Service"}
    | {"PersistentVolumeClaim", "HorizontalPodAutoscaler"}
)
_UNFIXED = Stage.MANUAL | Stage.SHARED_CAUSE | Stage.UNAPPLIED | Stage.DECLINED
_STEPS_ON_SUSPECT = (
    NextStep.DECIDE,
    NextStep.CONSIDER,
    NextStep.FULFIL_REQUEST,
    NextStep.APPLY_PLAN,
    NextStep.FIX_OTHERWISE,
    NextStep.FOLLOW_RUNBOOK,
    NextStep.REVERT_CAUSE,
    NextStep.REVERT_NEXT_SUSPECT,
    NextStep.EXAMINE_HARM,
    NextStep.LOOK_FURTHER,
)
"""Steps that depend on the suspected cause, and do not themselves say how to confirm it."""
_REPLANNED = (Outcome.EXPIRED, Outcome.REJECTED, Outcome.ROLLED_BACK)


def iter_options(step: NextStep, facts: Facts, subject: Subject) -> Iterator[str]:
    """Yield one sentence for each option, most urgent first. Some may be empty."""
    incident = subject.incident
    if step in (NextStep.DECIDE, NextStep.APPLY_PLAN):
        yield _offer_declaration(subject)
    if step in _STEPS_ON_SUSPECT:
        yield suggest_confirmation(subject)
        yield get_specifics(subject)
    if facts.stage is not Stage.CLOSED:
        tasks = list_tasks(incident)
        is_shown = step is NextStep.FOLLOW_UP
        yield from (task for task in tasks if not (is_shown and task in (tasks[0], describe_unreverted(incident))))
    if facts.stage in Stage.MANUAL | Stage.SHARED_CAUSE | Stage.UNAPPLIED:
        yield _offer_revert(step, subject) if list_open_reverts(subject) else _offer_changes(step, subject)
    yield from _iter_final(step, facts, subject) if incident.status.phase.terminal else _iter_open(step, subject)
    if not has_undoable_change(incident) or incident.status.phase in (Phase.EXECUTING, Phase.ROLLING_BACK):
        return
    if subject.is_liftable:
        yield f"{subject.format_command('undo', '--lift')} ends the temporary fix"
    elif subject.reason not in (Reason.CHANGED_SINCE, Reason.TARGET_DELETED):  # The executor would refuse it.
        is_delegated = incident.status.execution.attempts[-1].is_delegated
        change = "the fix with your credentials" if is_delegated else "the change that the operator made"
        yield f"{subject.format_command('undo')} reverts {change}"


def _offer_declaration(subject: Subject) -> str:
    """Give the command with which the owner ends such requests."""
    plan = subject.incident.status.plan
    command = plan.autonomy.declare_command if plan and plan.autonomy and plan.lacks_only_declaration else None
    if not command:
        return ""
    return (
        f"mode Auto lacks only the owner's declaration: `{command}` lets it roll back future deployments without "
        "asking, but does not approve this plan"
    )


def _offer_revert(step: NextStep, subject: Subject) -> str:
    """Offer the revert, or the diagnosis's other advice if the revert is the next step."""
    if step is NextStep.REVERT_CAUSE:
        advice = advise_on(subject, subject.suspect)[0] if subject.suspect else ""
        is_other = advice and list_open_reverts(subject)[0] not in advice
        return join_sentences(["if the change must stay, fix its effect instead", advice]) if is_other else ""
    condition = "the dependency is healthy" if step is NextStep.CHECK_DEPENDENCY else "that does not help"
    effects = describe_revert_effects(subject)
    return f"if {condition}, {format_reverts(subject)} reverts the suspected change{effects and f': it {effects}'}"


def _offer_changes(step: NextStep, subject: Subject) -> str:
    """While no cause is likely, offer the revert of a weak suspect, or else the list of recent changes."""
    if step not in (NextStep.FIX_CAUSE, NextStep.INSPECT) or subject.is_cause_likely:
        return ""
    if subject.other_change is not None:
        return join_sentences(advise_on(subject, subject.other_change))
    if subject.suspect is not None and subject.suspect.cause is Cause.HARMFUL_CHANGE:
        return ""
    target = subject.incident.spec.target_ref
    command = f"{subject.program} changes -n {target.namespace}" if target and target.namespace else ""
    return command and f"if you suspect a recent change, `{command}` lists each one with the ID that reverts it"


def _iter_open(step: NextStep, subject: Subject) -> Iterator[str]:
    status = subject.incident.status
    if step in (NextStep.DECIDE, NextStep.CONSIDER):
        yield f"{subject.format_command('reject')} rejects the plan"
    if subject.incident.spec.claim is not None:
        yield f"{subject.format_command('claim', '--release')} hands the Incident back to the operator"
    elif status.mode != Mode.OBSERVE and status.phase.awaits_fix and status.phase is not Phase.ROLLING_BACK:
        yield f"{subject.format_command('claim')} stops automatic changes"


def _iter_final(step: NextStep, facts: Facts, subject: Subject) -> Iterator[str]:
    incident, status, target = subject.incident, subject.incident.status, subject.incident.spec.target_ref
    if facts.stage is Stage.CLOSED:
        return
    if command := build_draft_command(incident):
        yield f"`{command}` saves this fix as a Runbook"
    blocker = describe_blocker(incident, subject.program) if status.phase is not Phase.RESOLVED else ""
    yield blocker
    if step is NextStep.FOLLOW_UP or (subject.has_fix_helped and status.phase is Phase.ESCALATED):
        yield "" if subject.is_liftable else f"when you have finished, run {subject.format_command('close')}"
    elif facts.stage in _UNFIXED and status.proposals_enabled and target and not blocker:
        is_shared = subject.reason == Reason.SHARED_APPROVAL
        yield "" if is_shared else f"to have a fix of your own applied and verified, use `{subject.program} propose`"
    is_replanned = status.outcome is Outcome.EXPIRED or (status.phase is Phase.CLOSED and status.outcome in _REPLANNED)
    if is_replanned and target is not None:
        yield suggest_trigger(target, subject.program)


def suggest_trigger(target: TargetRef, program: str) -> str:
    """Offer a new plan, or return an empty string if ``trigger`` does not support the target's kind."""
    scope = f" -n {target.namespace}" if target.namespace else ""
    command = f"{program} trigger {target.kind.lower()}/{target.name}{scope}"
    return f"`{command}` requests a new plan" if target.kind in _TRIGGER_KINDS else ""
