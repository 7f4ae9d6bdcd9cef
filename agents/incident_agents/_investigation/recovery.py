"""Whether fresh evidence shows that an Incident's failure has ended, although its alerts still fire. Pure."""

from incident_agents._diagnosis.verdict import Verdict
from incident_agents._investigation.scope import Scope
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander.api.failure import OutageMode
from incident_commander.api.incident import AlertStatus

_MAX_RECOVERED_LEVEL = 0.25
"""The fraction of a series' step that may remain."""


def has_recovered(scope: Scope) -> bool:
    """Return True if the failing pods or series have returned to normal.

    A Healthy verdict alone is not enough, because the failures that the rules cannot see need a model most.
    """
    if scope.incident is None:
        return False
    firing = {alert.fingerprint for alert in scope.incident.spec.alerts if alert.status is AlertStatus.FIRING}
    series = [symptom for symptom in scope.case.evidence.symptoms if symptom.fingerprint in firing]
    if not firing or not all(map(_has_returned, series)):
        return False
    failure = scope.incident.status.failure
    if failure is not None and failure.identity.mode is not OutageMode.ALERT_ONLY:
        return scope.workup.verdict is Verdict.HEALTHY
    has_failing_pods = any(workload.ref in scope.case.target_refs for workload, _ in scope.case.unhealthy_pods)
    return firing == {symptom.fingerprint for symptom in series} and not has_failing_pods


def _has_returned(symptom: Symptom) -> bool:
    """Return True if the series made a step, and its latest sample is near the old level and within the threshold."""
    if symptom.step is None:
        return False
    latest = symptom.points[-1][1]
    is_breached = symptom.threshold is not None and symptom.sign * (latest - symptom.threshold) > 0
    return symptom.step.scale(latest) < _MAX_RECOVERED_LEVEL and not is_breached
