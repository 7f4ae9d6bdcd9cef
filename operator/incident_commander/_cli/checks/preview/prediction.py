"""Run the real planner and guards on a hypothetical outage."""

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from incident_agents._voters.rulebook import Rulebook
from incident_agents._voters.secret_inputs import check_secrets
from incident_commander._cli.checks.preview.outages import Outage
from incident_commander._core.ports import Metrics
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.guards.blockers import (
    Blocker,
    describe_approval,
    describe_blocker,
    describe_owning_operator,
)
from incident_commander._fixes.guards.chain import waiting_until
from incident_commander._fixes.guards.guard import GuardVerdict
from incident_commander._fixes.planning.planner import Candidates, derive, derive_candidates
from incident_commander._fixes.planning.policy import needs_approval
from incident_commander._fixes.planning.stuck_pods import list_stuck_pods
from incident_commander.api import kinds
from incident_commander.api.gitops import Delivery
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.policy import Mode
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal


class Response(enum.StrEnum):
    """What the operator would do."""

    AUTO = "auto"
    APPROVAL = "approval"
    PULL_REQUEST = "pull request"
    WAIT = "wait"
    RECOMMEND = "recommend"
    BLOCKED = "blocked"
    NO_ALERT = "no alert"


@dataclass(frozen=True, slots=True)
class Prediction:
    """The response to one outage, and what keeps it from being an immediate, automatic fix."""

    response: Response
    runbook: str = ""
    blockers: Sequence[Blocker] = ()


@dataclass(frozen=True, slots=True)
class Observations:
    """The logs and metrics that the agents would read for a workload."""

    facts: Mapping[str, str]
    """The facts of a diagnosis that do not depend on the outage."""
    metrics: Metrics | None
    """The source of its Secrets' versions. Without it, the Secrets are assumed to be unchanged."""


async def predict(
    outage: Outage, current: Situation, rulebook: Rulebook, runbooks: Sequence[Runbook], observed: Observations
) -> Prediction | None:
    """Predict the response to a correctly diagnosed outage, or return None if the outage does not apply."""
    if (staged := outage.stage(current, rulebook.now)) is None:
        return None
    situation, facts = staged
    ref, facts = build_target_ref(situation.target), {**observed.facts, **facts}
    hypothesis = Hypothesis(cause=outage.cause, object=ref, confidence=100, summary=outage.title, facts=facts)
    rulebook = replace(rulebook, situations={str(ref): situation, **_list_members(situation)})
    candidates = derive_candidates(
        incident=rulebook.incident,
        hypotheses=[hypothesis],
        runbooks=runbooks,
        situations=rulebook.situations,
        policy=rulebook.policy,
        now=rulebook.now,
        tried=(),
    )
    by_name = {runbook.metadata.name: runbook for runbook in runbooks}
    if not candidates.plans or candidates.plans[0].only_asks:
        return _explain_escalation(outage, candidates, by_name)
    plan = candidates.plans[0]
    is_ordered = ref.kind == kinds.STATEFUL_SET.kind and current.target["spec"].get("podManagementPolicy") != "Parallel"
    try:
        # Without deleting its stuck pod, the fix of a StatefulSet does not roll out.
        if is_ordered and (stuck := list_stuck_pods(plan, rulebook.situations)):
            runbook = by_name[plan.runbook]
            plan = derive(
                rulebook.incident, hypothesis, runbook, rulebook.situations, rulebook.policy, rulebook.now, stuck
            )
    except Refusal as refusal:
        return Prediction(Response.BLOCKED, plan.runbook, [describe_blocker(refusal.reason, str(refusal))])
    if observed.metrics is not None:
        plan = await check_secrets(observed.metrics, plan, rulebook.situations, rulebook.now)
    return _judge_plan(plan, rulebook)


def _list_members(situation: Situation) -> dict[str, Situation]:
    if situation.target["kind"] != kinds.STATEFUL_SET.kind:
        return {}
    related = {**situation.related, kinds.STATEFUL_SET.resource: [situation.target]}
    pods = related[kinds.POD.resource]
    return {str(build_target_ref(pod)): replace(situation, target=pod, related=related) for pod in pods}


def _explain_escalation(outage: Outage, candidates: Candidates, runbooks: dict[str, Runbook]) -> Prediction | None:
    """Report the refusal of the most general Runbook with the usual fix. The others are for special cases."""
    if any(not plan.only_asks for plan in candidates.plans):
        name = candidates.plans[0].runbook
        blocker = Blocker("RunbookEscalates", f"Runbook {name} escalates first", "lower its spec.priority")
        return Prediction(Response.BLOCKED, name, [blocker])
    usual = [entry for entry in candidates.declined if runbooks[entry.runbook].spec.steps[0].action is outage.action]
    if not usual:
        return None
    refusal = min(usual, key=lambda entry: len(runbooks[entry.runbook].spec.preconditions))
    return Prediction(Response.BLOCKED, refusal.runbook, [describe_blocker(refusal.reason, refusal.message)])


def _judge_plan(plan: Plan, rulebook: Rulebook) -> Prediction:
    denials: dict[str, GuardVerdict] = {}
    for step in plan.steps:
        for verdict in rulebook.list_denials(plan, step):
            denials.setdefault(verdict.reason, verdict)
    denials.pop("ReleaseGracePeriod", None)  # The outage is assumed to outlast it.
    blockers = [describe_blocker(verdict.reason, verdict.message) for verdict in denials.values()]
    if proposed := next((step for step in plan.steps if step.action is ActionName.GITOPS_PROPOSAL), None):
        situation = rulebook.situations[str(proposed.target)]
        owned = describe_owning_operator(situation.target, situation.related)
        blockers.append(owned or describe_blocker("GitOpsProposal", plan.proposal_reason))
    blockers += [describe_approval(plan)] if plan.needs_approval and not plan.proposal_only else []
    if rulebook.mode is Mode.OBSERVE or plan.proposal_only:
        response = Response.RECOMMEND
    elif denials:
        response = Response.WAIT if waiting_until(list(denials.values())) else Response.BLOCKED
    elif needs_approval(rulebook.mode, plan):
        response = Response.APPROVAL
    else:
        response = Response.PULL_REQUEST if plan.delivery is Delivery.PULL_REQUEST else Response.AUTO
    return Prediction(response, plan.runbook, blockers)
