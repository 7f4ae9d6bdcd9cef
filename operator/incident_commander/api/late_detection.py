"""The record of a failure that waited for an alert rule because a part of the detector was off."""

import enum

from pydantic import Field

from incident_commander.api.meta import Model, Timestamp


class DetectorValue(enum.StrEnum):
    """A chart value that turns on a part of the detector."""

    ENABLED = "detector.enabled"
    RELEASE_ANALYSIS = "detector.releaseAnalysis"
    CHANGE_ANALYSIS = "detector.changeAnalysis"


class DetectorOptIn(enum.StrEnum):
    """A policy setting that lets the detector open Incidents."""

    DETECTION = "detection: Watch"
    RELEASE_ANALYSIS = "releaseAnalysis: Enabled"


class LateDetection(Model):
    """A harmful change that the detector would have reported minutes before the first alert, had it been on."""

    changed_at: Timestamp
    """Time of the change."""
    chart_values: list[DetectorValue] = Field(default_factory=list, max_length=3)
    """The chart values that were off."""
    policy_setting: DetectorOptIn | None = None
    """The setting that the policy lacked."""
