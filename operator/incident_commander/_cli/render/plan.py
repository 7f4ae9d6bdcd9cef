"""Render a plan as a diff of fields."""

from collections.abc import Iterator, Mapping

from rich.console import Group, RenderableType
from rich.padding import Padding
from rich.text import Text

from incident_commander._cli.render.text import styled
from incident_commander._facts.text.phrases import to_printable
from incident_commander._reporting.views.plan import StepView, build_plan_view
from incident_commander.api.plan import ActionName, Plan, Verb

MAX_CHANGES = 40
"""Fields shown per step. Even a whole pod template rarely differs in more."""
_STYLE = {"": "bold", "-": "red", "+": "green"}


def render_plan_diff(plan: Plan, live: Mapping[str, object] | None = None) -> RenderableType:
    """Render the Runbook, risk and digest, then each step as a diff. A proposed fix is never shortened."""
    view = build_plan_view(plan, live)
    problem = f"alert {plan.symptom.alert}" if plan.symptom and plan.is_symptom_only else view.cause
    fix = view.fix_proposal
    origin = f"Proposed by {fix.author}" if fix else f"{view.runbook} for {problem}"
    parts: list[RenderableType] = [styled(f"{origin}, risk {view.risk}", "bold"), styled(view.digest, "dim")]
    if fix:
        claim = Padding(styled(f"“{fix.reason}”", "italic"), (0, 0, 0, 6), expand=False)
        parts += [Text("The author's claim, which the operator has not checked:"), claim]
    checks = plan.symptom.promql if plan.symptom else ()
    parts += (styled(f"Precondition {c.name}: {c.query} {c.operator} {c.threshold}", "", 1400) for c in checks)
    if view.proposal_only:
        parts.append(styled(f"Proposal only: {view.proposal_reason}", "yellow"))
    elif view.approval_reason and not fix and plan.autonomy is None:
        parts.append(styled(f"Needs approval: {view.approval_reason}", "yellow"))
    for number, step in enumerate(view.steps, 1):
        undo = "can be undone" if step.can_undo else f"cannot be undone: {step.undo_reason or 'no reason given'}"
        parts.append(Text.assemble(f"{number}. ", styled(step.action, "bold cyan"), styled(f" {step.target}  {undo}")))
        summary = [styled(step.summary)] if step.summary and step.action is not ActionName.PATCH_OBJECT else []
        parts.append(Padding(Group(*summary, *_render_diff(step, is_whole=bool(fix))), (0, 0, 0, 3), expand=False))
    if view.repository is not None:
        parts.append(styled(view.repository.summary, "bold", len(view.repository.summary)))
        parts += [
            Text(f"{line.mark:1}{to_printable(line.text)}", _STYLE[line.mark] if line.mark else "dim")
            for line in view.repository.diff
        ]
    if any(step.verb is not Verb.NONE for step in view.steps):
        settle = f"including {view.settle_seconds} s to settle"
        parts.append(Text(f"Verification takes {view.verification_seconds} s, {settle}.", "dim"))
    if fix and fix.warning:
        parts.append(styled(fix.warning, "bold yellow"))
    return Group(*parts)


def render_configuration(plan: Plan, live: Mapping[str, object] | None) -> Iterator[RenderableType]:
    """Yield the diff of each step whose values the user has read, and which a summary would mask."""
    for step in build_plan_view(plan, live).steps:
        if step.target in (live or {}):
            diff = Padding(Group(*_render_diff(step, is_whole=False)), (0, 0, 1, 2), expand=False)
            yield Group(styled(f"The plan's changes to {step.target}", "bold"), diff)


def _render_diff(step: StepView, *, is_whole: bool) -> Iterator[Text]:
    shown = step.diff if is_whole else step.diff[:MAX_CHANGES]
    for mark, text in ((line.mark, line.text) for part in shown for line in part):
        marked = f"{mark} {text}" if mark else text
        yield styled(marked, _STYLE[mark], len(marked) if is_whole else 400)
    if omitted := len(step.diff) - len(shown):
        what = "lines" if step.verb is Verb.CREATE else "fields"
        yield styled(f"… {omitted} more {what}; see them with -o yaml", "yellow")
    if step.verb is Verb.NONE:
        proposed = step.action is ActionName.GITOPS_PROPOSAL
        then = "make the change in git (kubectl incident proposal)" if proposed else "the Incident is escalated"
        yield Text(f"nothing is written; {then}", style="dim")
