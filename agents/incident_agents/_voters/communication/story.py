"""The user-facing summary of a plan: its steps and its status. Pure and deterministic.

The reasoning is in the Incident's hypotheses, assessment and forecast.
"""

from collections.abc import Mapping

from incident_agents._voters.agent import Case
from incident_commander._core.ports import Object
from incident_commander._facts.kube.owners import TEAM_KEYS, list_teams
from incident_commander._fixes.guards.guard import GuardVerdict
from incident_commander._fixes.planning.policy import get_mode, needs_approval
from incident_commander.api.forwarding import list_own_alerts
from incident_commander.api.gitops import Delivery
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.statement import Account, Severity


def build_account(
    case: Case, plan: Plan, policy: RemediationPolicy | None, denial: GuardVerdict | None, objects: Mapping[str, Object]
) -> Account:
    """Build the summary of a plan. ``denial`` is the guard denial that blocks it, if any.

    ``objects`` has the keys ``target`` and ``namespace`` if those objects could be read.
    """
    return Account(
        story=_describe_status(plan, policy, denial)[:8192],
        audience=list_audience(case.incident, objects),
        approval_required=needs_approval(get_mode(policy), plan),
        hold=denial.message[:1024] if denial is not None else "",
    )


def list_audience(incident: Incident, objects: Mapping[str, Object]) -> list[str]:
    """Return the teams named on the alerts, the target and its namespace, plus on-call for a critical Incident."""
    owners = [alert.labels.get(key, "") for alert in list_own_alerts(incident.spec.alerts) for key in TEAM_KEYS]
    owners += [team for obj in objects.values() for team in list_teams(obj)]
    names = [name[:256] for name in dict.fromkeys(owners) if name]
    return (["on-call"] if incident.spec.severity is Severity.CRITICAL else []) + names[:7]


def _describe_status(plan: Plan, policy: RemediationPolicy | None, denial: GuardVerdict | None) -> str:
    steps = "; ".join(step.summary or f"{step.action} {step.target}" for step in plan.steps)
    if get_mode(policy) is Mode.OBSERVE:
        return f"Recommended: {steps}"
    if denial is not None:
        return f"Blocked ({denial.reason}): {steps}\nReason: {denial.message}"
    if needs_approval(get_mode(policy), plan):
        return f"Waiting for approval: {steps}"
    return f"About to {'open a pull request' if plan.delivery is Delivery.PULL_REQUEST else 'be applied'}: {steps}"
