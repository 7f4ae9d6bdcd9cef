"""Agent roles."""

from __future__ import annotations

import enum


class Role(enum.StrEnum):
    """The six agent roles. Each checks a different aspect of a plan."""

    DETECTION = "detection"
    DIAGNOSIS = "diagnosis"
    PREDICTION = "prediction"
    RESOLUTION = "resolution"
    COMMUNICATION = "communication"
    VERIFICATION = "verification"
