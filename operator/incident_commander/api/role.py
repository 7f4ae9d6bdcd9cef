"""Agent roles."""

import enum


class Role(enum.StrEnum):
    """The six agent roles. Each checks a different aspect of a plan."""

    DETECTION = "detection"
    DIAGNOSIS = "diagnosis"
    PREDICTION = "prediction"
    RESOLUTION = "resolution"
    COMMUNICATION = "communication"
    VERIFICATION = "verification"


LOG_READERS = frozenset({Role.DIAGNOSIS, Role.RESOLUTION, Role.VERIFICATION})
"""The roles that read container logs: 2f+1 of six agents."""

PROPOSERS = (Role.RESOLUTION, Role.VERIFICATION)
"""The roles that take turns to propose plans: f+1 log readers, so one of them is honest."""
