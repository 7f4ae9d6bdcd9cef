"""Recognise a fix that a deployment tool has overwritten. It has few imports, because listings load it."""

from incident_commander._facts.kube.ownership import is_helm_manager
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import Incident
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import parse_overwriting_manager


def is_replaced_by_upgrade(incident: Incident) -> bool:
    """Return True if a later Helm upgrade has overwritten the fix, so that its release no longer lacks it."""
    verified = find_condition(incident.status.conditions, ConditionType.VERIFIED)
    is_overwritten = verified is not None and verified.reason == Reason.CHANGED_SINCE
    return is_helm_manager(parse_overwriting_manager(verified.message if verified and is_overwritten else "") or "")
