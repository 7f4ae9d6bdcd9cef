"""Record that an Incident waited for an alert rule because a part of the detector was off. Pure."""

import re
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._fixes.planning.change_steps import MEASURED_HARM
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.formatting.story import began_at
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import IncidentStatus, Phase
from incident_commander.api.late_detection import DetectorOptIn, DetectorValue, LateDetection
from incident_commander.api.policy import Detection
from incident_commander.api.suspect_path import PathChangeKind


@dataclass(frozen=True, slots=True)
class _Feature:
    """The settings of a part of the detector, and the shortest alert delay that counts as late."""

    chart_values: tuple[DetectorValue, ...]
    opt_in: DetectorOptIn
    min_delay: timedelta


# The detection of a failed rollout includes the default wait for Helm.
_DETECTION = _Feature((DetectorValue.ENABLED,), DetectorOptIn.DETECTION, timedelta(minutes=8))
_RELEASE_ANALYSIS = _Feature(
    (DetectorValue.ENABLED, DetectorValue.RELEASE_ANALYSIS), DetectorOptIn.RELEASE_ANALYSIS, timedelta(minutes=4)
)
_CHANGE_ANALYSIS = replace(_RELEASE_ANALYSIS, chart_values=tuple(DetectorValue))
_RELEASES = frozenset({PathChangeKind.RELEASED, PathChangeKind.RECONFIGURED})
_REQUEST_SYMPTOM = re.compile(r"\b(error ratio|latency)\b")


def add_late_detection(view: View, step: Transition) -> Transition:
    """Return the step with ``status.lateDetection``, if it is the first that shows a change to have been missed."""
    incident, alerts = view.incident, view.incident.spec.alerts
    if step.status.late_detection or view.policy is None or not alerts or any(map(is_detected, alerts)):
        return step
    if (missed := _find_failed_release(view, step.status) or _find_regression(view, step.status)) is None:
        return step
    feature, changed_at = missed
    is_opted_in = {
        DetectorOptIn.DETECTION: view.policy.spec.detection is Detection.WATCH,
        DetectorOptIn.RELEASE_ANALYSIS: view.policy.spec.detection is Detection.WATCH,
    }
    late = LateDetection(
        changed_at=changed_at,
        chart_values=[value for value in feature.chart_values if value in view.settings.detector_off],
        policy_setting=None if is_opted_in[feature.opt_in] else feature.opt_in,
    )
    is_late = (began_at(incident) or view.now) - changed_at >= feature.min_delay
    if not is_late or not (late.chart_values or late.policy_setting):
        return step
    return replace(step, status=step.status.model_copy(update={"late_detection": late}))


def _find_failed_release(view: View, status: IncidentStatus) -> tuple[_Feature, datetime] | None:
    """Return a release that the detector's rules report when the first diagnosis starts."""
    is_first = view.incident.status.started_at is None and status.phase is Phase.DIAGNOSING
    return (_DETECTION, view.detectable_release) if is_first and view.detectable_release else None


def _find_regression(view: View, status: IncidentStatus) -> tuple[_Feature, datetime] | None:
    """Return the change that a new plan reverts, if it measurably raised errors or latency."""
    if status.plan is None or view.incident.status.plan is not None:
        return None
    for hypothesis in status.hypotheses:
        symptoms = (citation.value for citation in hypothesis.evidence if citation.path == SYMPTOM_QUERY)
        is_measured = hypothesis.facts.get(MEASURED_HARM) and any(map(_REQUEST_SYMPTOM.search, symptoms))
        path = hypothesis.explanation.path if hypothesis.explanation else None
        if hypothesis.cause is status.plan.cause and is_measured and path and (change := path[-1].change):
            return _RELEASE_ANALYSIS if change.kind in _RELEASES else _CHANGE_ANALYSIS, change.at
    return None
