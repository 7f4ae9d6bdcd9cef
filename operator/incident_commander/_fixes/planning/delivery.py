"""Turn a GitOps proposal into an executable plan if it causes no drift or the policy allows pull requests. Pure."""

from collections.abc import Mapping, Sequence
from datetime import datetime

from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.ownership import OwnershipKind, causes_drift, find_declared_owner, get_ownership
from incident_commander._fixes.actions.patch.action import get_replay_parameters
from incident_commander._fixes.gitops.plans import list_deliveries
from incident_commander._fixes.planning.policy import get_bounds
from incident_commander.api.gitops import Delivery
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.runbook import Runbook


def choose_delivery(
    runbook: Runbook, steps: Sequence[Step], situations: Mapping[str, Situation], policy: RemediationPolicy | None
) -> tuple[bool, Delivery | None]:
    """Return whether the proposed steps can be executed, and how. Steps that cause no drift need no delivery."""
    proposed = [(s, situations[str(s.target)]) for s in steps if s.action is ActionName.GITOPS_PROPOSAL]
    owners = {find_declared_owner(situation.target, situation.related)[1].kind for _, situation in proposed}
    if owners != {OwnershipKind.GITOPS} or any(s.action is ActionName.GITOPS_PROPOSAL for s in runbook.spec.steps):
        return False, None
    are_in_git = [
        get_ownership(situation.target).reverts and any(operation.path for operation in step.operations)
        for step, situation in proposed
        if causes_drift(step)
    ]
    if not are_in_git:
        return True, None
    delivery = next(iter(list_deliveries(policy)), None) if all(are_in_git) else None
    if delivery is not None and any(step.sets_field for step in steps):
        delivery = Delivery.PULL_REQUEST  # Admission denies the annotations that would pause Flux for the resource.
    return delivery is not None, delivery


def unwrap_proposal(
    step: Step, situations: Mapping[str, Situation], policy: RemediationPolicy | None, now: datetime
) -> Step:
    """Return the write that a step proposes, so that every guard and voter checks it like a direct one."""
    if step.action is not ActionName.GITOPS_PROPOSAL:
        return step
    parameters = dict(get_replay_parameters(step, situations[str(step.target)].target))
    return CATALOGUE[ActionName(parameters.pop("action"))].plan(
        situations[str(step.target)], parameters, bounds=get_bounds(policy), issued_at=now, step_name=step.name
    )


def unwrap_plan(plan: Plan, situations: Mapping[str, Situation], policy: RemediationPolicy | None) -> Plan:
    """Return the plan with the writes that it recommends making in git."""
    steps = [unwrap_proposal(step, situations, policy, plan.issued_at) for step in plan.steps]
    return plan.model_copy(update={"steps": steps})
