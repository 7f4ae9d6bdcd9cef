"""A plan with its diff and blast radius."""

from collections.abc import Mapping

from incident_commander._facts.redaction.outbound import redact
from incident_commander._reporting.formatting.blast_radius import describe_blast_radius
from incident_commander._reporting.formatting.git import describe_delivery
from incident_commander._reporting.formatting.plans import build_step_diff, focus_hunk
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander._reporting.views.proposed_fix import ProposedFixView, build_fix_view, build_whole_diff
from incident_commander.api.gitops import Delivery, PlannedChange
from incident_commander.api.incident import StepRecord
from incident_commander.api.meta import Model
from incident_commander.api.plan import MANUAL_UNDO_NOTE, ActionName, Plan, Step, Verb


class DiffLine(Model):
    """One line of a diff."""

    mark: str
    """``-`` for the old value, ``+`` for the new value, empty for a field path."""
    text: str


class StepView(Model):
    """One step of a plan."""

    action: ActionName
    verb: Verb
    target: str
    summary: str
    diff: list[list[DiffLine]]
    """One hunk per changed field, or one for a created object."""
    can_undo: bool
    undo_reason: str
    """Why the step cannot be undone."""
    diff_note: str = ""
    """Why ``diff`` is empty or incomplete."""


class RepositoryChangeView(Model):
    """A plan's changes in git."""

    summary: str
    diff: list[DiffLine]


class PlanView(Model):
    """A plan as shown to an approver."""

    digest: str
    """Digest of the stored plan, to send with a decision. It cannot be recomputed from this redacted view."""
    runbook: str
    cause: str
    risk: str
    steps: list[StepView]
    blast_radius: str
    approval_reason: str
    proposal_only: bool
    proposal_reason: str
    verification_seconds: int
    settle_seconds: int
    repository: RepositoryChangeView | None = None
    fix_proposal: ProposedFixView | None = None


def build_plan_view(plan: Plan, live: Mapping[str, object] | None = None) -> PlanView:
    """Build the view of a plan, with credentials redacted. ``live`` has the targets that the user has read."""
    verification = plan.verification
    view = PlanView(
        digest=plan.digest,
        runbook=plan.runbook,
        cause=plan.cause,
        risk=plan.risk,
        steps=[
            build_step_view(step, is_proposed=plan.is_proposed_fix, live=(live or {}).get(str(step.target)))
            for step in plan.steps
        ],
        fix_proposal=build_fix_view(plan, live),
        blast_radius=describe_blast_radius(plan),
        approval_reason=plan.approval_reason or "",
        proposal_only=plan.proposal_only,
        proposal_reason=plan.proposal_reason,
        verification_seconds=verification.window_seconds,
        settle_seconds=min(verification.settle_seconds, verification.window_seconds),
        repository=_build_repository_view(plan.repository_change, plan.delivery) if plan.repository_change else None,
    )
    return redact(view)


def _build_repository_view(change: PlannedChange, delivery: Delivery | None) -> RepositoryChangeView:
    diff = [
        DiffLine(mark=line[0].strip(), text=line[1:])
        if line.startswith(("+", "-", " ")) and not line.startswith(("+++ ", "--- "))
        else DiffLine(mark="", text=line)
        for line in change.diff.splitlines()
    ]
    return RepositoryChangeView(summary=describe_delivery(change, delivery), diff=diff)


def build_step_view(step: Step, *, is_proposed: bool = False, live: object = None) -> StepView:
    """Build the view of a step. Only ``build_plan_view`` redacts credentials."""
    if step.delegation:
        hunks = []
    elif is_proposed:
        hunks = build_whole_diff(step, live=live)
    else:
        hunks = list(
            map(focus_hunk, build_whole_diff(step, is_shared=True, live=live) if live else build_step_diff(step))
        )
    target = get_written_object(step) if step.delegation else step.target
    return StepView(
        action=step.action,
        verb=step.verb,
        target=f"{target}/{step.subresource}" if step.subresource else str(target),
        summary=f"{step.summary}; {MANUAL_UNDO_NOTE}" if step.has_manual_undo else step.summary,
        diff=[[DiffLine(mark=mark, text=text) for mark, text in hunk] for hunk in hunks],
        can_undo=step.undo.possible,
        undo_reason=step.undo.reason,
        diff_note=explain_missing_diff(step),
    )


def explain_missing_diff(step: Step | StepRecord) -> str:
    """Say where to find the difference of an approver's write. A Helm step's operations are only a small part of it."""
    if step.delegation is None:
        return ""
    release, namespace = step.delegation.helm_release, step.target.namespace
    if account := step.delegation.account:
        return (
            f"Helm restores every object of release {release}, as ServiceAccount {account}. The Incident does not "
            f"store their content; `helm history {release} -n {namespace}` lists the revisions."
        )
    history = f"helm history {release}" if release else "kubectl incident changes"
    scope = get_written_object(step).namespace or namespace
    return (
        f"The Incident does not store the content of {step.delegation.description}. `kubectl incident approve` shows "
        f"the difference before it writes, and `{history} -n {scope}` lists the earlier versions."
    )
