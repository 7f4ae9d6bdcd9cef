"""Recognise the Incidents with which users report a problem. Pure."""

from incident_commander._reporting.reports.verdicts import is_manual
from incident_commander.api.fix_proposal import LABEL_FIX_PROPOSAL
from incident_commander.api.incident import Incident


def is_triggered(incident: Incident) -> bool:
    """Return True if a user opened the Incident for a target, and not to propose a fix. No alert has joined it."""
    is_reported = is_manual(incident) and LABEL_FIX_PROPOSAL not in incident.metadata.labels
    return is_reported and incident.spec.target_ref is not None
