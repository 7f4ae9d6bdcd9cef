"""Determine which version of a ConfigMap a workload's pods are running with. Pure."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.evidence import fields, pods
from incident_commander.evidence.dependants import Dependant
from incident_commander.evidence.managed_fields import entries_by_author
from incident_commander.evidence.mounts import is_updated_in_place, keys_read, pod_spec
from incident_commander.ports import Object


def edited_at(config_map: Object, reader: Object) -> datetime | None:
    """Return when a user last wrote a key that the pod or workload reads, according to ``managedFields``."""
    keys = keys_read(pod_spec(reader), (kinds.CONFIG_MAP, fields.name(config_map)))
    times = []
    for entry in entries_by_author(config_map):
        owned = {key[2:] for part in ("f:data", "f:binaryData") for key in fields.mapping(entry, "fieldsV1", part)}
        if fields.text(entry, "manager") != FIELD_MANAGER_EXECUTOR and (owned if keys is None else owned & keys):
            times.append(fields.moment(entry, "time"))
    return max(filter(None, times), default=None)


def relies_on_edit(reader: Dependant, config_map: Object, keys: Collection[str], at: datetime) -> bool:
    """Return True if the reader works, and may be using the values that these keys were given at that time.

    Whether an application reloads a mounted file is not visible, so it is assumed to, unless the edit broke it too.
    """
    source = (kinds.CONFIG_MAP, fields.name(config_map))
    specs = [pod_spec(obj) for obj in (reader.workload, *reader.pods)]
    if not any((read := keys_read(spec, source)) is None or not read.isdisjoint(keys) for spec in specs):
        return False
    working = [pod for pod in reader.pods if pods.ready(pod) or pods.phase(pod) == "Succeeded"]
    succeeded = fields.moment(reader.workload, "status", "lastSuccessfulTime")
    if any(has_started_since(pod, at) for pod in working) or (succeeded is not None and succeeded > at):
        return True
    broken = any(
        pods.troubles(pod) and has_started_since(pod, at) and (readiness_changed_at(pod) or at) >= at
        for pod in reader.pods
    )
    return not broken and any(pods.ready(pod) and is_updated_in_place(pod_spec(pod), source) for pod in working)


def has_started_since(pod: Object, at: datetime) -> bool:
    """Return True if a container of the pod started at or after that time."""
    states = (("state", "running"), ("state", "terminated"), ("lastState", "terminated"))
    starts = (fields.moment(c.status, *state, "startedAt") for c in pods.containers(pod) for state in states)
    return any(start >= at for start in starts if start is not None)


def readiness_changed_at(pod: Object) -> datetime | None:
    """Return when the pod last became ready or unready; for an unscheduled pod, when it was created."""
    return fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime") or fields.created(pod)
