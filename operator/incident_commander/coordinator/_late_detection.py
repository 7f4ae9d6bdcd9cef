"""Record that an Incident waited for an alert rule because the detector was off. Pure."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

from incident_commander.api._late_detection import LateDetection
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Detection
from incident_commander.coordinator.transition import Transition
from incident_commander.coordinator.view import View
from incident_commander.history.words.story import began_at

_MIN_DELAY = timedelta(minutes=8)
"""Longer than the detector takes, including its default wait for Helm."""


def add_late_detection(view: View, step: Transition) -> Transition:
    """Return the step with ``status.lateDetection``, if it starts the first diagnosis of such an Incident."""
    incident, released_at, alerts = view.incident, view.detectable_release, view.incident.spec.alerts
    is_first = incident.status.started_at is None and step.status.phase is Phase.DIAGNOSING
    if not is_first or released_at is None or view.policy is None or not alerts or any(map(is_detected, alerts)):
        return step
    late = LateDetection(
        released_at=released_at,
        needs_chart_value=not view.settings.has_detector,
        needs_policy=view.policy.spec.detection is not Detection.WATCH,
    )
    if (began_at(incident) or view.now) - released_at < _MIN_DELAY or not (late.needs_chart_value or late.needs_policy):
        return step
    return replace(step, status=step.status.model_copy(update={"late_detection": late}))
