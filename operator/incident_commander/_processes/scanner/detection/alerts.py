"""Build the detector's alerts, and read them back from Incidents."""

from collections.abc import AsyncIterator, Mapping
from contextlib import suppress
from datetime import datetime

from pydantic import ValidationError

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.bounds import TEXT_LIMIT
from incident_commander._facts.intake.fingerprint import compute_fingerprint
from incident_commander._facts.intake.restored import is_restored
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import TEAM_KEYS
from incident_commander._processes.scanner.detection.symptoms import Symptom
from incident_commander.api import kinds
from incident_commander.api.detection import SOURCE_LABELS, is_detected
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.statement import Severity

REVISION_LABEL = "revision"
UNREADY_PODS = "unready_pods"


def build_alert(symptom: Symptom, extra_labels: Mapping[str, str], at: datetime) -> Alert:
    """Build a firing alert. Its annotations list the pods, containers and nodes that a silence may name."""
    target, name = symptom.target, fields.name(symptom.target)
    labels = {
        **{key: value for key, value in fields.strings(target, "metadata", "labels").items() if key in TEAM_KEYS},
        **extra_labels,
        **SOURCE_LABELS,
        "alertname": symptom.name.value,
        "severity": Severity.WARNING.value,
        "namespace": fields.namespace(target),
        target["kind"].lower(): name,
        **({REVISION_LABEL: symptom.revision} if symptom.revision else {}),
    }
    members = sorted(symptom.pods, key=pods.is_ready)
    names = {
        "pods": [fields.name(pod) for pod in members],
        "containers": [container.name for pod in members for container in pods.containers(pod)],
        "nodes": [fields.text(pod, "spec", "nodeName") for pod in members],
    }
    annotations = {key: " ".join(dict.fromkeys(values))[:TEXT_LIMIT] for key, values in names.items() if values}
    annotations[UNREADY_PODS] = str(sum(not pods.is_ready(pod) for pod in members))
    return Alert(
        fingerprint=compute_fingerprint(labels),
        status=AlertStatus.FIRING,
        labels=labels,
        annotations={"summary": f"{target['kind']} {name}: {symptom.message}.", **annotations},
        starts_at=at.replace(microsecond=0),
    )


def build_webhook(alert: Alert) -> Object:
    """Wrap an alert in an Alertmanager webhook body."""
    return {"version": "4", "groupKey": "detector", "alerts": [alert.to_json()]}


async def iter_firing_alerts(cluster: Cluster) -> AsyncIterator[Alert]:
    """Yield the detector's stored alerts that are firing, unless a user's labels point at another namespace."""
    async for page in iter_pages(cluster, kinds.INCIDENT, NOT_ARCHIVED):
        live = (obj for obj in page if not is_restored(obj))
        for incident, entry in ((obj, entry) for obj in live for entry in fields.items(obj, "spec", "alerts")):
            with suppress(ValidationError):
                alert = Alert.model_validate(entry)
                is_local = alert.labels.get("namespace") == fields.namespace(incident)
                if is_local and is_detected(alert) and alert.status is AlertStatus.FIRING:
                    yield alert
