"""Rank reverting a change above compensating for it, and pass its command on to an escalation. Pure."""

from collections.abc import Collection, Sequence

from incident_commander._fixes.actions.restore.span import get_span, needs_approver
from incident_commander._fixes.planning.change_steps import FACT_BY_ACTION, FAILURE_LINK, MIN_BULK_WORKLOADS, find_offer
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis

Ranked = tuple[Hypothesis, Runbook, Plan]
_REVERTS = {ActionName.ROLLBACK_ROLLOUT, ActionName.ABORT_ROLLOUT, ActionName.REVERT_CHANGE, ActionName.SET_ENV}
_POD_REPLACEMENTS = {ActionName.RESTART_ROLLOUT, ActionName.EVICT_POD, ActionName.DELETE_POD}


def insert_offer(plans: Sequence[Ranked], offered: Sequence[Ranked], hypotheses: Sequence[Hypothesis]) -> list[Ranked]:
    """Insert the ``offered`` plans, which lead back to the last working state, into the other ranked plans."""
    if not offered:
        return list(plans)
    offer, _, revert = offered[0]
    fixes, escalations = ([entry for entry in offered if entry[2].only_asks is asks] for asks in (False, True))
    if offer is not hypotheses[0]:  # The named cause has the better advice.
        escalations = [*(entry for entry in plans if entry[2].only_asks and entry[0] is hypotheses[0]), *escalations]
    if not plans or plans[0][2].only_asks:
        return [*fixes, *escalations, *plans]
    if not _is_outranked(plans[0][2], offer, revert):
        return [*plans[:1], *fixes, *plans[1:], *escalations]
    return [*(fixes or escalations), *plans, *escalations]


def _is_outranked(fix: Plan, offer: Hypothesis, revert: Plan) -> bool:
    """Return True if the revert comes first. Timing alone does not displace an automatic or a custom fix."""
    is_revert = any({step.action, step.parameters.get("action")} & _REVERTS for step in fix.steps)
    if revert.is_delegated:  # It is the only whole way back, but it takes a person with kubectl.
        return fix.needs_approval if is_revert else FAILURE_LINK in offer.facts
    if revert.only_asks:
        needs_user = "revertCommand" in offer.facts and offer.facts.keys().isdisjoint(FACT_BY_ACTION.values())
        return needs_user and FAILURE_LINK in offer.facts and not is_revert
    written, reverted = _list_fields(fix), _list_fields(revert)
    if any(step.interrupts_job for step in revert.steps) and written & reverted:
        return False  # The other plan suspends the same Job, which is known to be safe to restart.
    workloads = {target for target, path in reverted if path.startswith("/spec/template")}
    if is_revert:
        is_bulk = len(workloads) >= MIN_BULK_WORKLOADS and not any(path.endswith("/image") for _, path in reverted)
        is_bulk &= not workloads <= {target for target, _ in written}
        is_elsewhere = {target for target, _ in written}.isdisjoint(target for target, _ in reverted)
        keeps_more = reverted < written and any(get_span(step) for step in revert.steps)
        is_better = (
            keeps_more or any(map(needs_approver, revert.steps)) or (is_elsewhere and FAILURE_LINK in offer.facts)
        )
        return is_bulk or (is_better and fix.needs_approval)
    if FAILURE_LINK in offer.facts or written & reverted:
        return True
    only_replaces_pods = not fix.is_symptom_only and all(step.action in _POD_REPLACEMENTS for step in fix.steps)
    if only_replaces_pods and str(fix.object) in workloads and offer.facts.get("readyReplicas") == "0":
        return True  # The new pods would come from the template with which no pod works.
    return fix.needs_approval and not fix.is_symptom_only


def _list_fields(plan: Plan) -> set[tuple[str, str]]:
    """Return the objects and paths that a plan writes, without the annotations of restarts and rollbacks."""
    written = ((str(step.target), operation.path) for step in plan.steps for operation in step.operations)
    return {(target, path) for target, path in written if "/metadata/annotations" not in path}


def mention_offer(
    hypothesis: Hypothesis, runbook: Runbook, hypotheses: Sequence[Hypothesis], tried: Collection[str]
) -> Hypothesis:
    """Start an escalation's advice with the command that reverts the change, or with what is missing for that."""
    offer = find_offer(hypotheses)
    if (
        offer is None
        or offer is hypothesis
        or tried
        or any(s.action is not ActionName.ESCALATE for s in runbook.spec.steps)
    ):
        return hypothesis
    remedies = dict.fromkeys(h.facts["remedy"].rstrip(".") for h in (offer, hypothesis) if "remedy" in h.facts)
    return hypothesis.model_copy(update={"facts": hypothesis.facts | {"remedy": ". ".join(remedies)}})
