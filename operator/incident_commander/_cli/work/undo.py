"""``undo``: preview and request the undo of an Incident's last change."""

from collections.abc import Iterator

from incident_commander._cli.render.incident import build_table
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.decide import explain_refusals, record_decision
from incident_commander._cli.work.session import CommandContext
from incident_commander._facts.changes.differences import Difference
from incident_commander._fixes.actions.withheld import mask_references
from incident_commander._fixes.guards.breaker import list_tripped_namespaces
from incident_commander._fixes.guards.gather import list_recorded_attempts, read_breaker, read_history
from incident_commander._fixes.guards.permission import format_allow_command
from incident_commander._processes.executor.breaker import BreakerRule, select_attempts, simulate_undo
from incident_commander._processes.executor.partial_undo.preview import preview_partial_undo
from incident_commander._processes.user_requests.effects import LIFT_WARNING, warn_about_fault
from incident_commander._processes.user_requests.errors import NotApplicable
from incident_commander._processes.user_requests.preflight import check_undo
from incident_commander._processes.user_requests.rules import (
    Action,
    DecisionRequest,
    evaluate_decision,
    get_undoable_attempt,
)
from incident_commander._reporting.formatting.plans import Row, undo_rows
from incident_commander.api.incident import Attempt, Incident
from incident_commander.api.reasons import Reason
from incident_commander.errors import ClusterError, Refusal

_RULE = BreakerRule()


async def undo(
    ctx: CommandContext,
    name: str,
    operator_namespace: str,
    *,
    digest: str | None,
    reason: str,
    yes: bool,
    partly: bool = False,
) -> None:
    """Show the undo and its consequences, then request it after confirmation."""
    _, incident = await ctx.incident(name)
    ctx.set_operation(f"undo the fix for Incident {incident.key}")
    with explain_refusals(ctx, incident):
        attempt = get_undoable_attempt(incident, digest, partly=partly)
        if partly:
            rows, preview_digest = await _preview_part(ctx, incident, attempt)
        else:
            await check_undo(ctx.cluster, attempt)
            rows, preview_digest = list(undo_rows(attempt)), ""
    failed, scope = (
        (0, None) if attempt.fix_proposal else await _count_failures_after_undo(ctx, incident, operator_namespace)
    )
    risks = [*warn_about_fault(incident, attempt), *_warn_about_breaker(failed, scope)]
    warnings = [("" if index else "Warning", risk) for index, risk in enumerate(risks)]
    ctx.out.print(build_table([*rows, *warnings]))
    ctx.confirm(f"Undo {'this part of ' if partly else ''}attempt {attempt.id} of {incident.key}?", yes=yes)
    user = await ctx.username()
    request = DecisionRequest(Action.UNDO, user, attempt.plan_digest, reason=reason, preview_digest=preview_digest)
    change = await record_decision(ctx, incident, request)
    ctx.out.print(styled(f"{change.confirmation} Follow it with `{ctx.program} show {name} {ctx.flag()}`."))
    blocked = "Automatic remediation of these fields" if attempt.fix_proposal else "Remediation of this object"
    for command in dict.fromkeys(format_allow_command(step.target) for step in attempt.steps if step.undo_possible):
        ctx.print_command(f"{blocked} is now blocked. To re-enable it", command)
    if failed is not None and failed >= _RULE.failures - 1:
        when = (
            "The circuit breaker trips now;"
            if failed >= _RULE.failures
            else "If the next failure trips the circuit breaker,"
        )
        reset = f"{ctx.program} breaker reset --reason ...{f' -n {scope}' if scope else ''}"
        ctx.print_command(f"{when} reset it with", reset)


async def _preview_part(ctx: CommandContext, incident: Incident, attempt: Attempt) -> tuple[list[Row], str]:
    """Return the rows that list every field that returns or stays, and the digest that binds a request to them."""
    try:
        part = await preview_partial_undo(ctx.cluster, incident, attempt, ctx.now())
    except Refusal as refusal:
        advice = "run the undo without --partial" if refusal.reason == Reason.NO_OP else "edit the object manually"
        raise NotApplicable(f"the partial undo would be refused: {refusal}", advice, "") from None
    rollout = "; its pods are replaced again" if any(d.path.startswith("spec.template") for d in part.returned) else ""
    rows: list[Row] = [("Undo", f"a part of {part.step.target}{rollout}")]
    for label, differences in (("Returns", part.returned), ("Stays", part.kept)):
        rows += [("" if n else label, _describe_difference(d)) for n, d in enumerate(differences)]
    return [*rows, ("Check", "this combination of values may never have run, and it is not verified")], part.digest


def _describe_difference(difference: Difference) -> str:
    shown = difference._replace(before=mask_references(difference.before), after=mask_references(difference.after))
    return str(shown.mask_values()) or difference.path


async def lift_fix(ctx: CommandContext, name: str, *, digest: str | None, reason: str, yes: bool) -> None:
    """Show the changes that end a temporary fix, then request them after confirmation."""
    _, incident = await ctx.incident(name)
    user = await ctx.username()
    ctx.set_operation(f"lift the fix for Incident {incident.key}")
    with explain_refusals(ctx, incident):
        attempt = get_undoable_attempt(incident, digest)
        request = DecisionRequest(Action.LIFT, user, attempt.plan_digest, reason=reason)
        evaluate_decision(incident, request, ctx.now())
        await check_undo(ctx.cluster, attempt)
    ctx.out.print(build_table([*undo_rows(attempt), ("Warning", LIFT_WARNING)]))
    ctx.confirm(f"Lift the temporary fix of {incident.key}?", yes=yes)
    ctx.out.print(styled((await record_decision(ctx, incident, request)).message))


async def _count_failures_after_undo(
    ctx: CommandContext, incident: Incident, operator_namespace: str
) -> tuple[int | None, str | None]:
    """Return the failure count after this undo, and the namespace (None: cluster), of the breaker nearest to tripping.

    The count is 0 if the cluster's breaker is already tripped, and None if it cannot be read.
    """
    tried, namespace = ctx.operation, incident.metadata.namespace
    ctx.set_operation("read the recent failed fixes")
    try:
        state, _ = await read_breaker(ctx.cluster, operator_namespace)
        history = await read_history(ctx.cluster, operator_namespace)
    except ClusterError:
        return None, namespace  # A failed read must not block the undo.
    finally:
        ctx.set_operation(tried)
    now = ctx.now()
    after = simulate_undo(history, list_recorded_attempts(incident)[-1], now)
    stopped = list_tripped_namespaces(state)
    scopes = [] if state.tripped else [scope for scope in (None, namespace) if scope not in stopped]
    counts = [(len(select_attempts(after, state, scope, now=now, rule=_RULE).failures), scope) for scope in scopes]
    return max(counts, key=lambda pair: pair[0], default=(0, None))


def _warn_about_breaker(failed: int | None, scope: str | None) -> Iterator[str]:
    """Yield a warning if the undo trips the circuit breaker, or comes within one failure of it."""
    where = f"namespace {scope}" if scope else "the cluster"
    until = "until the circuit breaker is reset"
    within = f"within {_RULE.window.total_seconds() / 3600:.0f} h"
    if failed is None:
        yield f"{_RULE.failures} failed or undone fixes {within} stop all fixes in {where}, {until}"
    elif failed >= _RULE.failures:
        number = f"it makes {failed} failed or undone fixes {within}"
        yield f"this stops all fixes in {where}, {until}: {number}"
    elif failed == _RULE.failures - 1:
        yield (
            f"this makes {failed} of {_RULE.failures} failed or undone fixes {within}: one more stops all "
            f"fixes in {where}, {until}"
        )
