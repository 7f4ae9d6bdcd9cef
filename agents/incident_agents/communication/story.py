"""The account for people: the verdict, and what happens next. Pure; the same facts give the same words.

Why stands in the Incident itself: its hypotheses, assessment and forecast.
"""

from __future__ import annotations

from collections.abc import Mapping

from incident_agents.agent import Case
from incident_agents.wording import duration
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.statement import Account, Severity
from incident_commander.evidence.owners import TEAM_KEYS, teams
from incident_commander.guards.guard import GuardVerdict
from incident_commander.planning.policy import mode_of, needs_approval
from incident_commander.ports import Object


def account(
    case: Case, plan: Plan, policy: RemediationPolicy | None, found: GuardVerdict | None, objects: Mapping[str, Object]
) -> Account:
    """``objects``: the target (``target``) and its namespace (``namespace``), where they could be read."""
    after = "Next: the agents vote against it, and people decide." if found is not None else _next(plan, policy)
    return Account(
        story=f"{_verdict(plan, policy, found)}\n{after}"[:8192],
        audience=audience(case.incident, objects),
        approval_required=needs_approval(mode_of(policy), plan),
        hold=found.message[:1024] if found is not None else "",
    )


def audience(incident: Incident, objects: Mapping[str, Object]) -> list[str]:
    """Who must know: the owners named on the alert, the target and its namespace; on-call when it is critical."""
    found = [alert.labels.get(key, "") for alert in incident.spec.alerts for key in TEAM_KEYS]
    found += [team for obj in objects.values() for team in teams(obj)]
    names = [name[:256] for name in dict.fromkeys(found) if name]
    return (["on-call"] if incident.spec.severity is Severity.CRITICAL else []) + names[:7]


def _verdict(plan: Plan, policy: RemediationPolicy | None, found: GuardVerdict | None) -> str:
    what = "; ".join(step.summary or f"{step.action} {step.target}" for step in plan.steps)
    if mode_of(policy) is Mode.OBSERVE:
        return f"Recommended: {what}"
    if found is not None:
        return f"Held back ({found.reason}): {what}\nIn the way: {found.message}"
    return f"{'Waiting for approval' if needs_approval(mode_of(policy), plan) else 'About to be done'}: {what}"


def _next(plan: Plan, policy: RemediationPolicy | None) -> str:
    window = duration(plan.verification.window_seconds)
    if mode_of(policy) is Mode.OBSERVE:
        return "Next: nothing is changed; a person may do it."
    measured = f"measured for {window}; if it does not help it is taken back"
    if needs_approval(mode_of(policy), plan) and policy is not None:
        limit = duration(policy.spec.approval.expires_after_seconds)
        return f"Next: a person decides within {limit}, otherwise nothing is done; then it is {measured}."
    return f"Next: done as soon as a quorum agrees, then {measured}."
