"""Measure the cost of waiting, from the pods, the alerts and the requests that the diagnosis counted. Pure."""

from incident_commander._core.consensus.autonomy.record import format_name
from incident_commander._core.tables.autonomy.facts import Harm
from incident_commander._facts.kube import pods
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.change_steps import REQUEST_HARM, REQUESTS_DOUBTED
from incident_commander._fixes.planning.prevention import is_preventive
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander.api.detection import AlertDoubt, is_detected, is_regression, is_unconfirmed
from incident_commander.api.incident import AlertStatus


def measure_harm(derivation: Derivation) -> Harm:
    """Return the worst that the pods, the requests and the team's alerts show now."""
    incident, workload = derivation.incident, derivation.workload
    if is_preventive(incident, derivation.plan):
        return Harm.FORECAST
    requests, state = get_request_harm(derivation), derivation.measure_pods()
    if requests is Harm.DOWN or (workload and state and state.desired and not _has_ready_pod(workload)):
        return Harm.DOWN
    if requests is not Harm.ENDED and is_unconfirmed(incident.spec.alerts, AlertDoubt.INTENDED):
        requests = Harm.MILD  # Client errors on a part of the traffic, and no alert or probe of the team agrees.
    if requests is Harm.SERIOUS or (state and state.failure and state.serving < state.desired):
        return Harm.SERIOUS
    if state and state.failure and not state.updated_serving:
        return Harm.BLOCKED
    firing = [alert for alert in incident.spec.alerts if alert.status is AlertStatus.FIRING]
    is_alerted = any(not is_detected(alert) for alert in firing)
    if requests is Harm.ENDED or (requests is Harm.MILD and not is_alerted):
        return requests
    return Harm.SERIOUS if is_alerted or not all(map(is_regression, firing)) else Harm.UNKNOWN


def get_request_harm(derivation: Derivation) -> Harm:
    """Return the harm that the diagnosis measured on the alert's series."""
    stored = derivation.hypothesis.facts.get(REQUEST_HARM)
    return next((harm for harm in Harm if format_name(harm) == stored), Harm.UNKNOWN)


def are_requests_failing(derivation: Derivation) -> bool:
    """Return True if the voter, the diagnosis, the coordinator or the detector has measured harm to requests."""
    if REQUESTS_DOUBTED in derivation.hypothesis.facts:
        return True
    incident, requests = derivation.incident, get_request_harm(derivation)
    if requests is not Harm.UNKNOWN:
        return requests is not Harm.ENDED
    firing = (alert for alert in incident.spec.alerts if alert.status is AlertStatus.FIRING)
    return incident.status.severe_harm is not None or any(map(is_regression, firing))


def _has_ready_pod(workload: Situation) -> bool:
    return any(map(pods.is_ready, list_active_pods(workload)))
