"""What the preset auto would do with an Incident's plan. Pure."""

from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.incident import Incident
from incident_commander.api.policy import Mode

_UNDER_AUTO = {
    AutonomyDecision.APPLY: "would apply this fix without a page",
    AutonomyDecision.ASK: "would page and wait for an approval",
    AutonomyDecision.REPORT: "would offer this fix in a notification, without a page",
    AutonomyDecision.WITHDRAW: "would not offer this fix",
}


def describe_under_auto(incident: Incident) -> str:
    """Return the preset's answer, or an empty string if there is none or the Incident is already handled that way."""
    plan = incident.status.plan
    if plan is None or plan.only_asks or (autonomy := plan.autonomy) is None:
        return ""
    outcome, is_same = _UNDER_AUTO[autonomy.under_auto], autonomy.decision is autonomy.under_auto
    if is_same and incident.status.mode == Mode.AUTO:
        return ""
    # The stored reason explains the preset's answer only if it is the same.
    return f"{outcome}: {autonomy.reason}" if is_same and autonomy.decision is AutonomyDecision.APPLY else outcome
