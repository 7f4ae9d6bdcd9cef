"""Plans that are delivered through git. Pure.

Agents cannot read repositories. They plan the change to the live objects, the executor translates it into a repository
change, and the coordinator adds that to the plan before the vote. Votes and approvals therefore cover both.
"""

from collections.abc import Mapping
from typing import Any

from incident_commander._core.consensus.digest import with_digest
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.ownership import causes_drift
from incident_commander.api.gitops import Delivery, PlannedChange, PullRequestState
from incident_commander.api.incident import Outcome
from incident_commander.api.plan import ActionName, Plan, Step, Undo, Verb
from incident_commander.api.policy import GitOps, Mode, RemediationPolicy

_DELIVERIES = {
    GitOps.PULL_REQUEST: (Delivery.PULL_REQUEST,),
    GitOps.MITIGATE: (Delivery.MITIGATE, Delivery.PULL_REQUEST),
}


def list_deliveries(policy: RemediationPolicy | None) -> tuple[Delivery, ...]:
    """Return the deliveries that the policy allows, preferred first."""
    return () if policy is None or policy.spec.mode is Mode.OBSERVE else _DELIVERIES.get(policy.spec.git_ops, ())


def list_git_steps(plan: Plan) -> list[Step]:
    """Return the steps that belong in git. The others, such as a restart, are always written directly."""
    return [step for step in plan.steps if step.verb is not Verb.NONE and causes_drift(step)]


def attach_change(plan: Plan, change: PlannedChange | None) -> Plan:
    """Return the plan with its repository change. Mitigate becomes PullRequest if the cluster cannot be patched."""
    if change is None or plan.delivery is None:
        return plan
    can_patch = change.pauses or (change.manual_sync and not change.patch_problem)
    delivery = plan.delivery if can_patch else Delivery.PULL_REQUEST
    return with_digest(plan.model_copy(update={"repository_change": change, "delivery": delivery}))


def has_git_follow_up(incident: Mapping[str, Any]) -> bool:
    """Return True if the Incident (as JSON) has an unfinished pull request or a pause in effect."""
    return any(
        fields.text(attempt, "pullRequest", "state") == PullRequestState.OPEN
        or fields.text(attempt, "pullRequest", "syncingSince")
        or "requestProblem" in attempt
        or ("pause" in attempt and not fields.text(attempt, "pause", "endedAt"))
        for attempt in fields.items(incident, "status", "execution", "attempts")[-1:]
    )


def get_forge_outage(incident: Mapping[str, Any]) -> str:
    """Return the state of the forge outage that left the Incident (as JSON) with a proposal, or an empty string."""
    is_proposed = fields.text(incident, "status", "outcome") == Outcome.RECOMMENDED
    return fields.text(incident, "status", "execution", "preparation", "forgeOutage") if is_proposed else ""


def convert_to_proposal(plan: Plan, reason: str) -> Plan:
    """Return the plan as a recommendation that is never executed."""
    in_git = list_git_steps(plan)
    proposed = {
        "action": ActionName.GITOPS_PROPOSAL,
        "verb": Verb.NONE,
        "undo": Undo(possible=False, reason="nothing is written"),
    }
    steps = [
        step.model_copy(update=proposed | {"parameters": {"action": step.action.value, **step.parameters}})
        if step in in_git
        else step
        for step in plan.steps
    ]
    update = {"steps": steps, "delivery": None, "proposal_only": True, "proposal_reason": reason[:1024]}
    return with_digest(plan.model_copy(update=update))
