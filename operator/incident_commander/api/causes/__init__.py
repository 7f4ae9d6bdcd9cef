"""The causes that a diagnosis can report and Runbooks match on, defined in ``records.py``."""

from incident_commander.api.causes.records import Cause

__all__ = ["Cause"]
