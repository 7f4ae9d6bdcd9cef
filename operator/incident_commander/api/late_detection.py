"""A part of the status that only Incidents of earlier releases have."""

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Timestamp


class LateDetection(Model):
    """Only in Incidents of earlier releases: a harmful change that waited for an alert while the detector was off."""

    changed_at: Timestamp
    """Time of the change."""
    chart_values: list[ShortText] = Field(default_factory=list, max_length=3)
    """The chart values that were off."""
    policy_setting: ShortText | None = None
    """The setting that the policy lacked."""
