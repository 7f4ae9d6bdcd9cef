"""Translation between chat buttons and decisions. Pure."""

from incident_commander._core.ports import Press
from incident_commander._processes.user_requests.errors import DecisionRefused, InvalidRequest, PermissionMissing
from incident_commander._processes.user_requests.rules import Action, DecisionRequest
from incident_commander.api.incident import Incident


def build_request(press: Press, user: str) -> DecisionRequest:
    """Build the request for a button press. Raise ``InvalidRequest`` for an unknown button."""
    try:
        action = Action(press.decision)
    except ValueError:
        raise InvalidRequest("this button was created by another version of Incident Commander") from None
    return DecisionRequest(action, user, press.plan_digest, press.uid, reason=f"by a button in {press.chat}")


def describe_refusal(refusal: DecisionRefused, incident: Incident) -> str:
    """Return the chat reply for a refused decision."""
    next_step = refusal.describe_next_step(incident, "kubectl incident")
    if isinstance(refusal, PermissionMissing):
        next_step += ". Buttons do not use your groups, so run that yourself if a group gives you the access"
    return f"Not recorded: {refusal}. {next_step[0].upper()}{next_step[1:]}"
