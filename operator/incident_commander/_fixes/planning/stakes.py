"""The minimum confidence for each class of plan, based on the cost of a wrong fix and the cost of waiting.

Pure. The proposer and each voter apply the threshold to their own diagnosis.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.replacement.downgrades import explain_downgrade
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName, Plan, Risk, Step, Verb
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal


@dataclass(frozen=True, slots=True)
class Stake:
    """A class of plans. ``min_confidence`` is its minimum confidence in percent."""

    description: str
    if_wrong: str
    while_waiting: str
    min_confidence: int


STATE: Final = Stake(
    "changing a stateful or run-once workload: StatefulSets, Jobs and anything that mounts a PersistentVolumeClaim",
    "lost data or duplicated work cannot be undone",
    "on-call can decide with more context",
    70,
)
RELEASE: Final = Stake(
    "rolling back a release that immediately preceded the failure to a healthy revision",
    "the release is delayed",
    "the outage continues until a manual rollback",
    50,
)
MILD: Final = Stake(
    "replacing pods while others serve traffic, or raising an autoscaler's limit within the policy",
    "nothing is lost, and an ineffective change is undone",
    "users are affected, or soon will be",
    50,
)
OTHER: Final = Stake(
    "any other change: reverting an edit or a scale-down, or setting limits, replicas or a variable",
    "the workload restarts needlessly, and again for the undo",
    "it depends on the cause",
    60,
)
STAKES: Final = (STATE, RELEASE, MILD, OTHER)
"""The first matching class applies. A Runbook or a policy can raise its threshold but not lower it."""

MIN_ACTION_CONFIDENCE: Final = min(stake.min_confidence for stake in STAKES)
"""The lowest confidence at which any plan is executed."""

_STATEFUL = frozenset({"StatefulSet", "PersistentVolumeClaim", "Job", "CronJob"})


def classify_plan_risk(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> Stake:
    """Classify the plan by its potential harm, which sets the diagnosis confidence that it requires."""
    steps = [step for step in plan.steps if step.verb is not Verb.NONE]
    if any(_is_stateful(situations[str(step.target)].target) for step in steps):
        return STATE
    released = hypothesis.facts.get("recentRollout") == "true" and "servedRevision" in hypothesis.facts
    if released and all(step.action is ActionName.ROLLBACK_ROLLOUT for step in steps):
        return RELEASE
    return MILD if all(map(_is_low_impact, steps)) else OTHER


def require_confidence(
    plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation], policy: RemediationPolicy | None
) -> None:
    """Raise ``Refusal`` if the cause is external or the confidence is too low. Escalations are always allowed."""
    if plan.only_asks:
        return
    if plan.is_symptom_only and all(step.is_custom_fix or step.verb is Verb.NONE for step in plan.steps):
        return  # The owner offered the fix for this symptom. Any built-in action still needs a diagnosis.
    if "outside" in hypothesis.facts:
        raise Refusal(
            "NotInCluster", f"the cause cannot be fixed from within the cluster: {hypothesis.facts['outside']}"
        )
    stake = classify_plan_risk(plan, hypothesis, situations)
    if explain_low_confidence(plan, hypothesis, situations):
        stake = RELEASE if plan.cause is Cause.HARMFUL_CHANGE else OTHER  # The plan needs approval instead.
    policy_minimum = policy.spec.min_confidence if policy is not None else 0
    if hypothesis.confidence < max(stake.min_confidence, policy_minimum):
        source = (
            f"RemediationPolicy {policy.metadata.name}"
            if policy is not None and policy_minimum > stake.min_confidence
            else stake.description
        )
        raise Refusal(
            "NotSureEnough",
            f"the cause is not certain enough for {source} "
            f"(confidence {hypothesis.confidence}, minimum {max(stake.min_confidence, policy_minimum)})",
        )


def explain_low_confidence(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> str | None:
    """Return why a plan below its threshold is offered for approval, or None if it is not.

    That applies to a suspected change, and to the rollback of a stateful revision that was never ready.
    """
    if plan.cause is Cause.HARMFUL_CHANGE and not plan.only_asks:
        needed = classify_plan_risk(plan, hypothesis, situations).min_confidence
        message = "the cause is not certain enough for an automatic fix"
        return message if hypothesis.confidence < needed else None
    if not OTHER.min_confidence <= hypothesis.confidence < STATE.min_confidence:
        return None
    rollbacks = [(s, situations[str(s.target)]) for s in plan.steps if s.action is ActionName.ROLLBACK_ROLLOUT]
    never_ready = any(_is_stateful(s.target) and s.revision_history.is_unused for _, s in rollbacks)
    if not never_ready or any(explain_downgrade(step, situation) for step, situation in rollbacks):
        return None
    return "the cause is not certain enough for an automatic rollback of a stateful workload"


def _is_low_impact(step: Step) -> bool:
    """Return True for a low-impact step. Guards ensure that enough other pods stay ready."""
    if step.action is ActionName.RESTART_ROLLOUT:
        return step.risk is Risk.LOW
    return step.action in (ActionName.DELETE_POD, ActionName.EVICT_POD, ActionName.PATCH_HPA)


def _is_stateful(target: Object) -> bool:
    return fields.text(target, "kind") in _STATEFUL or has_claims(target)
