"""How it was decided who applies an Incident's plan. Pure."""

from __future__ import annotations

from incident_commander.api._autonomy import Autonomy, AutonomyDecision, Concern
from incident_commander.api.incident import Incident
from incident_commander.api.policy import Mode
from incident_commander.planning._approval.table import RULES
from incident_commander.views.base import View

_UNDER_AUTO = {
    AutonomyDecision.APPLY: "would apply this fix without a page",
    AutonomyDecision.ASK_THEN_APPLY: "would page, and apply this fix if the page got no response",
    AutonomyDecision.ASK: "would page and wait for an approval",
    AutonomyDecision.REPORT: "would offer this fix in a notification, without a page",
    AutonomyDecision.WITHDRAW: "would not offer this fix",
}


class AutonomyView(View):
    """The autonomy table's answer for a plan."""

    decision: AutonomyDecision
    """What mode Auto does under the matching policies."""
    rule: str
    """The deciding row of the table."""
    reason: str
    """The deciding reason, with its evidence."""
    under_auto: str
    """What the preset auto would do. Empty if the Incident is already handled that way."""
    facts: dict[str, str]
    """The table's inputs, by name."""
    concerns: list[str]
    """Every approval rule that applies, with the policy settings that waive it."""


def build_autonomy_view(incident: Incident) -> AutonomyView | None:
    """Return the unredacted view, or None if the plan changes nothing or an earlier release stored it."""
    plan = incident.status.plan
    if plan is None or plan.only_asks or (autonomy := plan.autonomy) is None:
        return None
    is_same = incident.status.mode == Mode.AUTO and autonomy.decision is autonomy.with_safe_fixes
    return AutonomyView(
        decision=autonomy.decision,
        rule=autonomy.rule,
        reason=autonomy.reason,
        under_auto="" if is_same else _describe_auto(autonomy),
        facts={
            "Harm": autonomy.harm,
            "Link": autonomy.link,
            "Way back": autonomy.way_back,
            "Intent": autonomy.intent,
            "Disruption": autonomy.disruption,
            "Author": autonomy.author,
            "Consent": autonomy.consent,
        },
        concerns=list(map(_describe_concern, autonomy.concerns)),
    )


def _describe_auto(autonomy: Autonomy) -> str:
    """Say what the preset auto would do. The stored reason explains that only if the answers are the same."""
    outcome = _UNDER_AUTO[autonomy.with_safe_fixes]
    is_explained = autonomy.decision is autonomy.with_safe_fixes is AutonomyDecision.APPLY
    return f"{outcome}: {autonomy.reason}" if is_explained else outcome


def _describe_concern(concern: Concern) -> str:
    """Name the rule's waivers. Switching safe fixes off is none, because other rules then take its place."""
    waivers = (waiver.setting for rule in RULES if rule.code == concern.code for waiver in rule.waivers)
    settings = [f"spec.{setting}" for setting in waivers if not setting.startswith("safeFixes.")]
    return f"{concern.code}: {concern.message}" + (f" (waived by {' or '.join(settings)})" if settings else "")
