"""The record of a failure that waited for an alert rule because the detector was off."""

from __future__ import annotations

from incident_commander.api.meta import Model, Timestamp


class LateDetection(Model):
    """A failed release that the detector would have reported minutes before the first alert, had it been on."""

    released_at: Timestamp
    """Time of the release."""
    needs_chart_value: bool = False
    """True if the chart value detector.enabled was off."""
    needs_policy: bool = False
    """True if the policy did not set detection: Watch."""
