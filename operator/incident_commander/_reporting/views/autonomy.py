"""How it was decided who applies an Incident's plan. Pure."""

from incident_commander._fixes.planning.approval.table import RULES
from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.under_auto import describe_under_auto
from incident_commander.api.autonomy import AutonomyDecision, Concern
from incident_commander.api.incident import Incident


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
    return AutonomyView(
        decision=autonomy.decision,
        rule=autonomy.rule,
        reason=autonomy.reason,
        under_auto=describe_under_auto(incident),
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


def _describe_concern(concern: Concern) -> str:
    """Name the rule's waivers. Switching safe fixes off is none, because other rules then take its place."""
    waivers = (waiver.setting for rule in RULES if rule.code == concern.code for waiver in rule.waivers)
    settings = [f"spec.{setting}" for setting in waivers if not setting.startswith("safeFixes.")]
    return f"{concern.code}: {concern.message}" + (f" (waived by {' or '.join(settings)})" if settings else "")
