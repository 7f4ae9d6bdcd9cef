"""The Diagnosis agent's vote: approve a plan only if it addresses the top cause rather than a symptom."""

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD, TIE_MARGIN
from incident_agents._voters.agent import Ballot
from incident_commander._fixes.planning.change_steps import CHANGE_FACTS, LENT_ROLLBACKS, decode_reversals, find_offer
from incident_commander._fixes.planning.deployments import list_needed
from incident_commander._fixes.planning.provenance import same_object
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Decision, Diagnosis, Hypothesis


def vote(plan: Plan, diagnosis: Diagnosis) -> Ballot:
    """Vote on a plan, given a diagnosis of fresh evidence.

    An escalation is always approved. Without a confident cause the agent abstains, since uncertainty is not an
    objection.
    """
    if plan.only_asks:
        return Ballot(Decision.APPROVE, VoteReason.ASKS_PEOPLE, "the plan only escalates and changes nothing")
    diagnosis = focus_on_plan(plan, diagnosis)
    top = diagnosis.hypotheses[0] if diagnosis.hypotheses else None
    if top is None or top.cause is Cause.UNKNOWN or top.confidence < CONFIDENCE_THRESHOLD:
        summary = top.summary if top is not None else "no hypothesis"
        return Ballot(Decision.ABSTAIN, VoteReason.CAUSE_UNKNOWN, f"no confident cause now: {summary}")
    if top.cause is Cause.TARGET_GONE:
        return Ballot(Decision.REJECT, VoteReason.TARGET_GONE, top.summary, tuple(top.evidence))
    if plan.is_symptom_only:
        return Ballot(Decision.ABSTAIN, VoteReason.CAUSE_UNKNOWN, "the plan addresses a symptom and claims no cause")
    planned = next((h for h in diagnosis.hypotheses if h.cause is plan.cause and is_about(h, plan.object)), None)
    if planned is None:
        return _reject_unsupported(plan, top, diagnosis)
    if planned.object is not None and planned.object.uid and plan.object.uid and planned.object.uid != plan.object.uid:
        message = f"{plan.object} was recreated: its UID is {planned.object.uid}, but the plan is for {plan.object.uid}"
        return Ballot(Decision.REJECT, VoteReason.OBJECT_REPLACED, message, tuple(planned.evidence))
    # The evictions of a drain follow from its node, and are checked when the plan is derived again.
    is_drain = any(step.action is ActionName.DRAIN_NODE for step in plan.steps)
    steps = (step for step in plan.steps if not (is_drain and step.action is ActionName.EVICT_POD))
    unrelated_step = next((s for s in steps if not _is_step_related(s, planned)), None)
    if unrelated_step is not None:
        message = (
            f"step {unrelated_step.name} acts on {unrelated_step.target}, but {planned.cause} was found in "
            f"{planned.object}"
        )
        return Ballot(Decision.REJECT, VoteReason.ACTS_ELSEWHERE, message, tuple(planned.evidence))
    if planned is top or (
        planned.confidence >= CONFIDENCE_THRESHOLD and planned.confidence >= top.confidence - TIE_MARGIN
    ):
        message = f"{planned.cause} ({planned.confidence}) is likely"
        return Ballot(Decision.APPROVE, VoteReason.ACTS_ON_TOP_CAUSE, message, tuple(planned.evidence))
    message = f"{planned.cause} ({planned.confidence}) ranks below {top.cause} ({top.confidence}): {top.summary}"
    return Ballot(Decision.REJECT, VoteReason.ACTS_ON_SYMPTOM, message, tuple(top.evidence))


def focus_on_plan(plan: Plan, diagnosis: Diagnosis) -> Diagnosis:
    """Judge a revert by the voter's own way back to the last working state, and any other fix without that."""
    offer = find_offer(diagnosis.hypotheses)
    if offer is None:
        return diagnosis
    others = [hypothesis for hypothesis in diagnosis.hypotheses if hypothesis is not offer]
    return diagnosis.model_copy(update={"hypotheses": [offer] if plan.cause is offer.cause else others})


def _reject_unsupported(plan: Plan, top: Hypothesis, diagnosis: Diagnosis) -> Ballot:
    """Reject a plan whose cause was found in a different object, or not found at all."""
    elsewhere = next((h for h in diagnosis.hypotheses if h.cause is plan.cause and h.object is not None), None)
    if elsewhere is not None:
        message = f"the plan acts on {plan.object}, but {plan.cause} was found in {elsewhere.object}"
        return Ballot(Decision.REJECT, VoteReason.ACTS_ELSEWHERE, message, tuple(elsewhere.evidence))
    message = f"no evidence supports {plan.cause}; the top cause is {top.cause} ({top.confidence}): {top.summary}"
    return Ballot(Decision.REJECT, VoteReason.CAUSE_NOT_SUPPORTED, message, tuple(top.evidence))


def is_about(hypothesis: Hypothesis, target: TargetRef) -> bool:
    """Return True if the hypothesis is about the object, ignoring its UID."""
    return hypothesis.object is not None and same_object(hypothesis.object, target)


def _is_step_related(step: Step, hypothesis: Hypothesis) -> bool:
    """Return True if the step targets the hypothesis's object, its controller, or an object named in its facts."""
    if step.action is ActionName.ESCALATE or step.replaces_stuck_pod:
        return True
    if step.sets_field:
        return True  # The resource's offer names the workload.
    target = step.target
    if is_about(hypothesis, target) or target.short_ref == hypothesis.facts.get("controller"):
        return True
    reverted = (part for action in CHANGE_FACTS for part in decode_reversals(hypothesis, action))
    lent = decode_reversals(hypothesis, step.action, LENT_ROLLBACKS) if step.delegation else ()
    if any(same_object(part.target, target) for part in (*reverted, *lent, *list_needed(hypothesis))):
        return True
    fact_by_kind = {"Pod": "pod", "Node": "node", "HorizontalPodAutoscaler": "hpa", "Job": "job", "CronJob": "cronJob"}
    fact_by_kind |= {"ConfigMap": "changedConfigMap", "Deployment": "movableDeployment"}
    fact = fact_by_kind.get(target.kind)
    return fact is not None and hypothesis.facts.get(fact) == target.name
