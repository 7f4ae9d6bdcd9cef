"""Withhold an alert while its failure is no longer and no worse than one that has healed by itself.

The record is in the target's earlier Incidents, so it outlasts a restart of the detector.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._core.ports import Cluster
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.correlate import RECURRENCE_WINDOW
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects, find_controller
from incident_commander._processes.scanner.detection.alerts import REVISION_LABEL, UNREADY_PODS
from incident_commander._processes.scanner.detection.store import WORKLOAD_KINDS
from incident_commander.api import kinds
from incident_commander.api.detection import HEALED_ANNOTATION, are_all_detected, is_regression
from incident_commander.api.incident import Alert, AlertStatus, Incident
from incident_commander.errors import ClusterError

MAX_LENGTH, MAX_LENGTH_RATIO = timedelta(minutes=15), 1.25
_MAX_RECORD_AGE, _MAX_LEVEL_RATIO = timedelta(days=7), 1.25
_MAX_DELAY = timedelta(minutes=3)
"""Users may be affected, and an outage must page within five minutes."""


@dataclass
class Recurrences:
    """Tracks the withheld alerts. A failure that returns within ten minutes counts as having lasted."""

    cluster: Cluster
    _withheld: dict[str, tuple[datetime, datetime]] = field(default_factory=dict)
    """When each alert was first and last withheld, by fingerprint."""

    async def admit(self, alert: Alert, now: datetime) -> Alert | None:
        """Return the unsent alert, dated from when it was first due, or None to withhold it."""
        self._withheld = {key: times for key, times in self._withheld.items() if now - times[1] <= RECURRENCE_WINDOW}
        since, _ = self._withheld.get(alert.fingerprint, (alert.starts_at, now))
        records = await list_unaided(self.cluster, alert, now) if now - since < _MAX_DELAY else []
        for earlier, ended_at in records:
            length = ended_at - earlier.starts_at
            is_apart = HEALED_ANNOTATION in earlier.annotations and since - ended_at > RECURRENCE_WINDOW
            is_no_worse = _get_level(alert) <= _MAX_LEVEL_RATIO * _get_level(earlier)
            if is_apart and is_no_worse and length <= MAX_LENGTH and now - since <= MAX_LENGTH_RATIO * length:
                self._withheld[alert.fingerprint] = since, now
                return None
        self._withheld.pop(alert.fingerprint, None)
        return alert.model_copy(update={"starts_at": since})


async def list_unaided(cluster: Cluster, alert: Alert, now: datetime) -> list[tuple[Alert, datetime]]:
    """Return the recent alerts about the same failure, each with its end, newest first. A failed read finds none.

    Their Incidents had no alert of the team, no fix and no claim.
    """
    records: list[tuple[Alert, datetime]] = []
    with suppress(ClusterError):
        async for page in iter_pages(cluster, kinds.INCIDENT, None, alert.labels["namespace"]):
            for obj in page:
                with suppress(ValidationError):
                    records += _iter_unaided(Incident.model_validate(obj), alert)
    recent = (record for record in records if now - record[1] <= _MAX_RECORD_AGE)
    return sorted(recent, key=lambda record: record[1], reverse=True)


def resolve_alert(alert: Alert, objects: Objects, now: datetime) -> Alert:
    """End an alert, and note if none of its namespace's objects was edited or replaced while it fired."""
    is_touched = any(at is not None and at > alert.starts_at for at in _iter_writes(objects))
    annotations = alert.annotations if is_touched or not objects else {**alert.annotations, HEALED_ANNOTATION: "true"}
    return alert.model_copy(update={"status": AlertStatus.RESOLVED, "ends_at": now, "annotations": annotations})


def _iter_writes(objects: Objects) -> Iterator[datetime | None]:
    for pod in objects.get(kinds.POD.resource, ()):
        if (owner := find_controller(pod)) is None or owner.kind != kinds.JOB.kind:
            yield fields.created(pod)
    yield from (config_map["editedAt"] for config_map in objects.get(kinds.CONFIG_MAP.resource, ()))
    for obj in (obj for kind in (*WORKLOAD_KINDS, kinds.SERVICE) for obj in objects.get(kind.resource, ())):
        entries = fields.items(obj, "metadata", "managedFields")
        yield from (fields.moment(entry, "time") for entry in entries if entry.get("subresource") != "status")


def _iter_unaided(incident: Incident, alert: Alert) -> Iterator[tuple[Alert, datetime]]:
    spec = incident.spec
    if are_all_detected(spec.alerts) and not (spec.claim or incident.status.execution.attempts):
        for earlier in spec.alerts:
            if _identify(earlier) == _identify(alert) and earlier.status is AlertStatus.RESOLVED and earlier.ends_at:
                yield earlier, earlier.ends_at


def _identify(alert: Alert) -> Mapping[str, str]:
    """Return the labels that recur. A regression follows a release, so its revision never does."""
    return {
        name: value for name, value in alert.labels.items() if not (name == REVISION_LABEL and is_regression(alert))
    }


def _get_level(alert: Alert) -> float:
    """Return a regression's error ratio or latency, or else the number of pods that are not ready."""
    with suppress(ValueError):
        return float(alert.annotations.get("after" if is_regression(alert) else UNREADY_PODS, ""))
    return float("nan")
