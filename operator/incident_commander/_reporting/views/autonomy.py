"""How it was decided who applies an Incident's plan. Pure."""

from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.under_auto import describe_under_auto
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.incident import Incident


class AutonomyView(View):
    """The autonomy table's answer for a plan."""

    decision: AutonomyDecision
    """What mode Auto does."""
    rule: str
    """The deciding row of the table."""
    proof: str | None = None
    """The row of the table of proofs for the least safe write. Plans of earlier releases have none."""
    reason: str
    """The deciding reason, with its evidence."""
    under_auto: str
    """What the preset auto would do. Empty if the Incident is already handled that way."""
    facts: dict[str, str]
    """The table's inputs, by name."""
    concerns: list[str]
    """Every approval rule that applies."""


def build_autonomy_view(incident: Incident) -> AutonomyView | None:
    """Return the unredacted view, or None if the plan changes nothing or an earlier release stored it."""
    plan = incident.status.plan
    if plan is None or plan.only_asks or (autonomy := plan.autonomy) is None:
        return None
    return AutonomyView(
        decision=autonomy.decision,
        rule=autonomy.rule,
        proof=autonomy.proof,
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
        concerns=[f"{concern.code}: {concern.message}" for concern in autonomy.concerns],
    )
