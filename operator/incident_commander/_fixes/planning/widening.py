"""Choose how much of a deployment a plan reverts. Pure."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress

from incident_commander._core.consensus.autonomy.review import is_more_automatic
from incident_commander._fixes.planning.change_steps import Reversal
from incident_commander._fixes.planning.deployments import (
    NO_WIDENING,
    Widening,
    get_action,
    is_workload,
    list_rollout_edits,
    list_unwritten,
    reverts_deployment,
)
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.plan import MAX_STEPS, ActionName, Plan
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

Derive = Callable[[Widening], Plan]
"""Returns the plan with more writes, or raises ``Refusal`` if an action or a guard refuses one."""


def widen_plan(plan: Plan, hypothesis: Hypothesis, derive: Derive) -> tuple[Plan, Widening]:
    """Extend a revert to the rest of what the failure needs. A write that is refused is left out.

    Another failing workload or a route is included even if the plan then needs approval, because the outage would
    continue without it. A write that only completes a workload's own revert never delays that revert.
    """
    if plan.is_proposed_fix or not reverts_deployment(plan, hypothesis):
        return plan, NO_WIDENING
    needed = list_unwritten(plan, hypothesis)[: MAX_STEPS - len(plan.steps)]
    is_own_edit = all(write.target.kind == CONFIG_MAP.kind for write in needed)
    plan, widening = _choose(plan, NO_WIDENING, _iter_subsets(needed, derive), derive, may_delay=not is_own_edit)
    rolled_back = {step.target.short_ref for step in plan.steps if get_action(step) == ActionName.ROLLBACK_ROLLOUT}
    edits = ((edit.target.short_ref, edit.argument) for edit in list_rollout_edits(hypothesis))
    settings = tuple(edit for edit in edits if edit[0] in rolled_back)
    for added in (settings, *((edit,) for edit in settings if len(settings) > 1)):
        if len(widening.settings) < len(settings):
            wider = Widening(widening.writes, (*widening.settings, *added))
            plan, widening = _choose(plan, widening, [wider], derive, may_delay=False)
    return plan, widening


def _choose(
    plan: Plan, current: Widening, options: Iterable[Widening], derive: Derive, *, may_delay: bool
) -> tuple[Plan, Widening]:
    """Return the first option whose plan is applied in the same way as the current one."""
    for option in options:
        with suppress(Refusal):
            wider = derive(option)
            is_same_way = (wider.proposal_only, wider.delivery) == (plan.proposal_only, plan.delivery)
            if is_same_way and (may_delay or not is_more_automatic(plan, wider)):
                return wider, option
    return plan, current


def _iter_subsets(writes: Sequence[Reversal], derive: Derive) -> Iterator[Widening]:
    """Yield all the writes, and then those that are allowed on their own."""
    if not writes:
        return
    yield Widening(tuple(writes))
    settings = tuple(w for w in writes if not is_workload(w.target) and _is_allowed(Widening((w,)), derive))
    has_all_settings = all(write in settings or is_workload(write.target) for write in writes)
    useful = (w for w in writes if has_all_settings or w.action is not ActionName.RESTART_ROLLOUT)
    workloads = (w for w in useful if is_workload(w.target) and _is_allowed(Widening((*settings, w)), derive))
    if 0 < len(allowed := (*settings, *workloads)) < len(writes):
        yield Widening(allowed)


def _is_allowed(widening: Widening, derive: Derive) -> bool:
    try:
        derive(widening)
    except Refusal:
        return False
    return True
