"""Inference of objects other than pods from their newest events.

The reasons are those of the controllers in https://github.com/kubernetes/kubernetes/tree/master/pkg/controller and of
the kubelet (``pkg/kubelet/events/event.go``).
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from datetime import UTC, datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.owners import infer_deployment_name
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.trim import AUTOSCALER_SILENCE
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

_RECOVERY_REASON = re.compile(
    r"\w*(?:Succe(?:ss(?!ful(?:Create|Delete))|eded)\w*|Ready|Ensured\w*|Reconciled|Completed?|Issued|Synced|Updated|Progressing|NoDiskPressure|"
    r"HasSufficient\w+|ArtifactUpToDate)"
)
"""Event reasons that indicate recovery."""
_REPEATED = (kinds.HORIZONTAL_POD_AUTOSCALER, kinds.PERSISTENT_VOLUME_CLAIM, kinds.SERVICE)
_MAX_EVENT_AGE = timedelta(minutes=30)
"""Controllers of these kinds emit an event on every retry, so older failures are treated as resolved."""
_STORAGE_CLASS = re.compile(r'storageclass\.storage\.k8s\.io "(?P<name>[^"]+)" not found')
_COUNTED = re.compile(r"of Pod (?P<pod>[\w.-]+)")
_RECLAIMS = re.compile(r"Attempting to reclaim (?P<what>[\w-]+)")
_PRESSURES = {"memory": "MemoryPressure", "pids": "PIDPressure"}
_PRESSURE_BY_REASON = {"NodeHasInsufficientMemory": "MemoryPressure", "NodeHasInsufficientPID": "PIDPressure"}
_FULL = frozenset(("NodeHasDiskPressure", "FreeDiskSpaceFailed", "ImageGCFailed"))


def infer_objects_from_events(events: Iterable[Object]) -> Iterator[tuple[Kind, Object]]:
    """Yield the kind and inferred state of each failing object."""
    by_object: dict[tuple[Kind, str, str], list[Object]] = {}
    ordered = sorted(events, key=lambda item: fields.text(item, "lastTimestamp"), reverse=True)
    for event in ordered:
        involved = fields.mapping(event, "involvedObject")
        type_meta = fields.text(involved, "apiVersion"), fields.text(involved, "kind")
        kind = kinds.find_kind(*type_meta) or kinds.custom_kind(
            *type_meta, namespaced=bool(fields.text(involved, "namespace"))
        )
        if kind is not None and kind is not kinds.POD:
            namespace = fields.text(involved, "namespace") if kind.namespaced else ""
            by_object.setdefault((kind, namespace, fields.text(involved, "name")), []).append(event)
    for (kind, namespace, name), newest_first in by_object.items():
        if (
            kind in _REPEATED
            and _get_last_timestamp(ordered[0]) - _get_last_timestamp(newest_first[0]) > _MAX_EVENT_AGE
        ):
            continue
        if (state := _infer_state(kind, newest_first)) is not None:
            metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
            yield kind, {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata, **state}


def are_warnings_stale(autoscaler: Object, events: Iterable[Object], at: datetime) -> bool:
    """Return True if the autoscaler's warnings are too old for it to be still failing."""
    reference = {"kind": autoscaler["kind"], "namespace": fields.namespace(autoscaler), "name": fields.name(autoscaler)}
    related = (event for event in events if fields.mapping(event, "involvedObject").items() >= reference.items())
    return all(
        at - _get_last_timestamp(event) > AUTOSCALER_SILENCE for event in related if event.get("type") == "Warning"
    )


def _get_last_timestamp(event: Object) -> datetime:
    return fields.moment(event, "lastTimestamp") or datetime.min.replace(tzinfo=UTC)


def _infer_state(kind: Kind, newest_first: Iterable[Object]) -> Object | None:
    """Infer an object's state from its newest failure event, or return None if it recovered later."""
    reader = _READERS.get(kind)
    for event in newest_first:
        reason = fields.text(event, "reason")
        if event["type"] != "Warning" and _RECOVERY_REASON.fullmatch(reason) and reason != "NodeNotReady":
            return None
        if reader is not None and (state := reader(reason, event)) is not None:
            return state
        if reader is None and event["type"] == "Warning" and kind not in kinds.ALL:
            return {}  # the warning events carry the details
    return None


def _condition(event: Object, type_: str, status: str) -> Object:
    """Build a status condition with an event's reason, message and first timestamp."""
    details = {"reason": event["reason"], "message": event["message"], "lastTransitionTime": event["firstTimestamp"]}
    return {"type": type_, "status": status, **details}


def _infer_autoscaler(reason: str, event: Object) -> Object | None:
    """Infer an HPA's failing condition and scale target from a Warning event; return None for other events."""
    if event["type"] != "Warning":
        return None
    type_ = "AbleToScale" if reason in ("FailedGetScale", "FailedRescale", "FailedUpdateStatus") else "ScalingActive"
    counted = _COUNTED.search(event["message"])
    deployment = infer_deployment_name(counted["pod"]) if counted is not None else ""
    scaled = {"apiVersion": kinds.DEPLOYMENT.api_version, "kind": kinds.DEPLOYMENT.kind, "name": deployment}
    spec = {"scaleTargetRef": scaled} if deployment else {}
    return {"spec": spec, "status": {"conditions": [_condition(event, type_, "False")]}}


def _infer_claim(reason: str, event: Object) -> Object | None:
    """Infer a Pending PersistentVolumeClaim from a provisioning or binding event; return None for others."""
    if reason not in ("ProvisioningFailed", "FailedBinding", "ExternalProvisioning", "ClaimMisbound", "VolumeMismatch"):
        return None
    missing = _STORAGE_CLASS.search(event["message"])
    spec = {"storageClassName": missing["name"]} if missing is not None else {}
    return {"spec": spec, "status": {"phase": "Pending"}}


def _infer_job(reason: str, event: Object) -> Object | None:
    """Infer a Job's status from a failure event; return None for other events."""
    if reason in ("BackoffLimitExceeded", "DeadlineExceeded", "PodFailurePolicy", "FailedIndexes"):
        return {"status": {"conditions": [_condition(event, "Failed", "True")]}}
    return {"status": {"active": 0}} if reason == "FailedCreate" else None


def _infer_node(reason: str, event: Object) -> Object | None:
    """Infer a node's NotReady or pressure condition from an event, or return None if it implies neither."""
    if reason == "NodeNotReady":
        return {"status": {"conditions": [_condition(event, "Ready", "False")]}}
    reclaimed = _RECLAIMS.search(event["message"]) if reason == "EvictionThresholdMet" else None
    pressure = _PRESSURE_BY_REASON.get(reason) or ("DiskPressure" if reason in _FULL else None)
    if reclaimed is not None:
        pressure = _PRESSURES.get(reclaimed["what"], "DiskPressure")
    return {"status": {"conditions": [_condition(event, pressure, "True")]}} if pressure is not None else None


def _infer_workload(reason: str, event: Object) -> Object | None:
    """Infer the state of a workload whose pods cannot be created or never become ready."""
    if reason not in ("FailedCreate", "ProgressDeadlineExceeded", "ReplicaSetCreateError"):
        return None
    conditions = [_condition(event, "Progressing", "False")] if reason != "FailedCreate" else []
    return {"spec": {"replicas": 1}, "status": {"replicas": 0, "readyReplicas": 0, "conditions": conditions}}


def _infer_daemon_set(reason: str, _: Object) -> Object | None:
    """Infer a DaemonSet with one missing pod from a pod failure event; return None for other events."""
    counts = {"desiredNumberScheduled": 1, "currentNumberScheduled": 0, "numberReady": 0}
    return {"status": counts} if reason in ("FailedCreate", "FailedDaemonPod", "FailedPlacement") else None


def _infer_service(reason: str, event: Object) -> Object | None:
    """Infer a LoadBalancer Service without an address from a provisioning warning, otherwise return None."""
    refused = "LoadBalancer" in reason or reason in ("FailedBuildModel", "FailedDeployModel", "AllocationFailed")
    if event["type"] != "Warning" or not refused:
        return None
    return {"spec": {"type": "LoadBalancer"}, "status": {"loadBalancer": {}}}


def _infer_existence(_: str, event: Object) -> Object | None:
    """Return an empty state for a warning, since only the object's existence can be inferred."""
    return {} if event["type"] == "Warning" else None


_READERS: Mapping[Kind, Callable[[str, Object], Object | None]] = {
    kinds.HORIZONTAL_POD_AUTOSCALER: _infer_autoscaler,
    kinds.PERSISTENT_VOLUME_CLAIM: _infer_claim,
    kinds.JOB: _infer_job,
    kinds.NODE: _infer_node,
    kinds.DEPLOYMENT: _infer_workload,
    kinds.STATEFUL_SET: _infer_workload,
    kinds.DAEMON_SET: _infer_daemon_set,
    kinds.SERVICE: _infer_service,
    kinds.INGRESS: _infer_existence,
    kinds.CRON_JOB: _infer_existence,
}
