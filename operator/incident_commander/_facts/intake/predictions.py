"""Deduplicate the scanner's predictions. Each resource has its own lane, which alerts never join."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.forecasting.catalogue import find_resource
from incident_commander._facts.forecasting.workloads import are_rival_limits
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.naming import incident_names, labels_hash
from incident_commander._facts.intake.restored import is_restored
from incident_commander._facts.intake.revision import ANNOTATION_TARGET_REVISION
from incident_commander._facts.kube import fields
from incident_commander.api import names
from incident_commander.api.causes import Cause
from incident_commander.api.incident import IncidentSpec, Outcome, Phase
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.prediction import PredictedSeries

MAX_OPEN_PER_NAMESPACE = 20
MAX_NOTIFIED_PER_DAY = 5
_COOLDOWN = timedelta(minutes=10)
_DAY = timedelta(days=1)
_UNFIXED = (Outcome.RECOMMENDED, Outcome.REJECTED, Outcome.ROLLED_BACK)


def find_risk_end(incident: Object) -> datetime | None:
    """Return when a prediction stops applying, or None while it is monitored."""
    status = fields.mapping(incident, "status")
    phase, finished = status.get("phase"), fields.moment(status, "finishedAt")
    if phase == Phase.RESOLVED or (phase == Phase.CLOSED and status.get("outcome") not in _UNFIXED):
        return finished
    is_archived = names.LABEL_ARCHIVED in fields.strings(incident, "metadata", "labels")
    return fields.moment(status, "problem", "recoveredAt") or (finished + _DAY if finished and is_archived else None)


def is_current(incident: Object, now: datetime) -> bool:
    """Return True if a predicted Incident's risk is ongoing or ended within the cooldown."""
    return now - (find_risk_end(incident) or now) < _COOLDOWN and not is_restored(incident)


def classify_prediction(incident: Object) -> str:
    """Return how a forecast turned out: Outage, Prevented, Passed (no outage followed) or Open.

    Returns an empty string if the Incident is not a prediction or its result cannot be determined.
    """
    spec, status = fields.mapping(incident, "spec"), fields.mapping(incident, "status")
    if not spec.get("prediction") or (spec.get("alerts") and status.get("cause") != Cause.EXHAUSTION_PREDICTED):
        return ""
    if status.get("outcome") == Outcome.INCONCLUSIVE and status.get("phase") == Phase.CLOSED:
        return ""
    if status.get("outage"):
        return "Outage"
    if status.get("outcome") == Outcome.PREVENTED:
        return "Prevented"
    if find_risk_end(incident) is None:
        return "Open"
    return "Passed" if spec.get("targetRef") else ""  # Outages are linked by target.


def is_same_resource(incident: Object, series: PredictedSeries, target_hash: str) -> bool:
    """Return True if the Incident forecasts the series, or the same resource of another pod of its target.

    Without a target, as for a certificate, the hash includes the alert's name, so only the series' labels can match.
    """
    if fields.text(incident, "spec", "prediction", "resource") != series.resource:
        return False
    labels = fields.strings(incident, "spec", "prediction", "labels")
    same_target = fields.text(incident, "metadata", "labels", names.LABEL_PREDICTED_TARGET) == target_hash
    shared = (labels.keys() & series.labels.keys()) - ({"pod"} if same_target else set())
    return (same_target or bool(shared - {"namespace"})) and all(labels[key] == series.labels[key] for key in shared)


def is_rival_limit(incident: Object, series: PredictedSeries) -> bool:
    """Return True if the scanner opened an Incident of the same target for another limit of the series' container."""
    other = fields.mapping(incident, "spec", "prediction")
    resource, other_resource = find_resource(series.resource), find_resource(fields.text(other, "resource"))
    if (
        not (resource and other_resource)
        or series.usage
        or "usage" in other
        or fields.items(incident, "spec", "alerts")
    ):
        return False
    return are_rival_limits(resource, series.labels, other_resource, fields.strings(other, "labels"))


def hash_resource(series: PredictedSeries, lane: Lane) -> str:
    """Return the correlation hash of a resource. A workload's pods share it."""
    labels = {key: value for key, value in series.labels.items() if key != "pod" or lane.target is None}
    return labels_hash(f"{lane.hash}/{series.resource}", labels)


def build_predicted_incident(series: PredictedSeries, lane: Lane, others: Sequence[Object], now: datetime) -> Object:
    """Build the Incident for a resource that is forecast to run out, muted if the daily notification limit is reached.

    ``lane`` is the correlation key of the target's alerts. ``others`` are the namespace's predicted Incidents.
    """
    key, taken = hash_resource(series, lane), {fields.name(other) for other in others}
    # Replicas choose the same name, so only one of them creates the Incident.
    candidates = incident_names(
        f"predicted-{series.resource}", key, "", now.replace(minute=0, second=0, microsecond=0), ""
    )
    notified = sum(
        names.LABEL_MUTED not in fields.strings(other, "metadata", "labels")
        and now - (fields.moment(other, "metadata", "creationTimestamp") or now) < _DAY
        for other in others
    )
    labels = {names.LABEL_TARGET_HASH: key, names.LABEL_PREDICTED_TARGET: lane.hash}
    if notified >= MAX_NOTIFIED_PER_DAY:
        labels[names.LABEL_MUTED] = "true"
    subject = lane.target.short_ref if lane.target else "/".join(series.labels.values())
    description = f"{series.resource} of {subject} is forecast to run out."
    spec = IncidentSpec(target_ref=lane.target, predicted=True, prediction=series, description=description)
    name = next(name for name in candidates if name not in taken)
    metadata: Object = {"name": name, "namespace": lane.namespace, "labels": labels}
    if lane.revision:
        metadata["annotations"] = {ANNOTATION_TARGET_REVISION: lane.revision}
    return INCIDENT.body(metadata=metadata, spec=spec.to_json())
