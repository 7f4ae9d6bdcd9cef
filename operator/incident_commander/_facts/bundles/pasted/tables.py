"""Objects from the tables that ``kubectl get`` prints: names, states and ages, and little else.

The columns are defined in
https://github.com/kubernetes/kubernetes/blob/master/pkg/printers/internalversion/printers.go
"""

import re
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.bundles.pasted import applications, cluster_tables, events, releases, workload_tables
from incident_commander._facts.bundles.pasted.commands import Command
from incident_commander._facts.bundles.pasted.containers import parse_number
from incident_commander._facts.bundles.pasted.custom_tables import infer_spec, infer_status
from incident_commander._facts.bundles.pasted.headless import infer_heading
from incident_commander._facts.bundles.pasted.resources import resolve_kind
from incident_commander._facts.bundles.pasted.times import format_timestamp, parse_age
from incident_commander._facts.bundles.pasted.tree import parse_table
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

Row = Mapping[str, str]

_RESTARTS = re.compile(r"(?P<count>\d+)(?: \((?P<last>\w+) ago\))?")
_NOW = timedelta(0)
_MAX_CONTAINERS = 100
"""A larger count in the READY column comes from a misaligned row."""
_MAX_BACKOFF = timedelta(minutes=5)
"""Maximum restart backoff (https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#restart-policy)."""
_MIN_UNDATED_RESTARTS, _MAX_UNDATED_RUN = 10, timedelta(hours=1)
"""A pod that waited for a dependency at startup has fewer restarts."""
_CODE = re.compile(r"(?:ExitCode|Signal):(?P<code>\d+)")
_EXIT_CODES = {"Completed": 0, "OOMKilled": 137}
"""Exit codes that are known by the reason."""
_FAILED = frozenset(("Error", "ContainerCannotRun", "DeadlineExceeded", "StartError", *_EXIT_CODES))
_PHASES = frozenset(("Pending", "Running", "Succeeded", "Failed", "Unknown"))
_POD_FAILURE_REASONS = frozenset(
    (
        "Evicted",
        "NodeLost",
        "NodeAffinity",
        "NodeShutdown",
        "Shutdown",
        "Terminated",
        "UnexpectedAdmissionError",
        "Preempting",
    )
)
"""Pod-level failure reasons."""
_LOST = "ContainerStatusUnknown"
"""A container that "could not be located when the pod was terminated" (``TerminatePod`` in pkg/kubelet/status)."""


def parse_table_objects(
    lines: Sequence[str], command: Command | None, namespace: str, at: datetime
) -> tuple[Kind | None, list[Object]]:
    """Return a table's kind and objects. The kind is None if unsupported, and ``namespace`` is the default."""
    rows = parse_table(lines)
    columns = rows[0].keys() if rows else frozenset()
    if columns >= _APPLICATION_COLUMNS:
        return applications.APPLICATION, applications.parse_rows(rows)
    if columns >= _RELEASE_COLUMNS:
        return releases.RELEASE, releases.parse_rows(rows, command.name if command is not None else "", namespace, at)
    kind = _detect_kind(rows[0], resolve_kind(command.kind) if command is not None else None) if rows else None
    if kind is None:
        return None, []
    if kind is kinds.EVENT:
        involved_kinds = (resolve_kind(row.get("OBJECT", "").partition("/")[0]) for row in rows)
        namespaces = (row.get("NAMESPACE", namespace) for row in rows)
        return kind, [
            events.parse_event_row(row, item, scope, at)
            for row, item, scope in zip(rows, involved_kinds, namespaces, strict=True)
        ]
    # With --watch, a row is repeated on every change.
    newest = {(row.get("NAMESPACE", ""), row["NAME"]): row for row in rows if row.get("NAME")}
    objects = [_parse_row(kind, row, namespace, at) for row in newest.values()]
    for label in command.labels if command is not None else ():
        column = label.rpartition("/")[2].upper()
        for item, row in zip(objects, newest.values(), strict=True):
            if value := row.get(column):
                item["metadata"].setdefault("labels", {})[label] = value
    return kind, objects


def _detect_kind(row: Row, requested: Kind | None) -> Kind | None:
    """Detect a table's kind from the name prefix, else the columns, else the command."""
    prefix, slash, _ = row.get("NAME", "").partition("/")
    detected = resolve_kind(prefix) if slash else None
    if detected is None:
        detected = next((kind for columns, kind in _KINDS.items() if columns <= row.keys()), None)
    if detected is None and not row.keys() - _STATEFUL_SET_COLUMNS and re.fullmatch(r"\d+/\d+", row.get("READY", "")):
        detected = kinds.STATEFUL_SET
    if detected is None and not row.keys() - _NAMESPACE_COLUMNS and row.get("STATUS") in ("Active", "Terminating"):
        detected = kinds.NAMESPACE
    detected = detected or requested
    if detected is None and not row.keys() - _POD_COLUMNS and infer_heading(f"{prefix}  {row.get('STATUS')}"):
        detected = kinds.POD
    return (
        detected
        if detected is not None and (detected in _READERS or detected is kinds.EVENT or _is_custom(detected))
        else None
    )


def _is_custom(kind: Kind) -> bool:
    return kind not in kinds.ALL or kind in (kinds.HTTP_ROUTE, kinds.VERTICAL_POD_AUTOSCALER)


_APPLICATION_COLUMNS = frozenset(("NAME", "STATUS", "HEALTH", "SYNCPOLICY"))
_RELEASE_COLUMNS = frozenset(("REVISION", "UPDATED", "STATUS", "CHART"))
_STATEFUL_SET_COLUMNS = frozenset(("NAMESPACE", "NAME", "READY", "AGE", "CONTAINERS", "IMAGES", "LABELS"))
_POD_COLUMNS = frozenset(("NAMESPACE", "NAME", "READY", "STATUS", "RESTARTS", "AGE", "IP", "NODE"))
_NAMESPACE_COLUMNS = frozenset(("NAME", "STATUS", "AGE", "LABELS"))
"""All possible columns of the tables that have no distinctive column."""
_KINDS: Mapping[frozenset[str], Kind] = {
    frozenset(("LAST SEEN", "REASON", "OBJECT")): kinds.EVENT,
    frozenset(("READY", "STATUS", "RESTARTS")): kinds.POD,
    frozenset(("STATUS", "ROLES", "VERSION")): kinds.NODE,
    frozenset(("STATUS", "VOLUME", "STORAGECLASS")): kinds.PERSISTENT_VOLUME_CLAIM,
    frozenset(("READY", "UP-TO-DATE", "AVAILABLE", "DESIRED")): kinds.DAEMON_SET,
    frozenset(("READY", "UP-TO-DATE", "AVAILABLE")): kinds.DEPLOYMENT,
    frozenset(("DESIRED", "CURRENT", "READY")): kinds.REPLICA_SET,
    frozenset(("COMPLETIONS", "DURATION")): kinds.JOB,
    frozenset(("SCHEDULE", "SUSPEND", "ACTIVE")): kinds.CRON_JOB,
    frozenset(("REFERENCE", "TARGETS", "MAXPODS")): kinds.HORIZONTAL_POD_AUTOSCALER,
    frozenset(("TYPE", "CLUSTER-IP")): kinds.SERVICE,
    frozenset(("ADDRESSTYPE", "ENDPOINTS")): kinds.ENDPOINT_SLICE,
    frozenset(("ENDPOINTS",)): kinds.ENDPOINTS,
    frozenset(("CAPACITY", "RECLAIM POLICY", "STATUS")): kinds.PERSISTENT_VOLUME,
    frozenset(("PROVISIONER",)): kinds.STORAGE_CLASS,
    frozenset(("REQUEST", "LIMIT")): kinds.RESOURCE_QUOTA,
    frozenset(("SERVICE", "AVAILABLE")): kinds.API_SERVICE,
    frozenset(("CLASS", "HOSTS", "ADDRESS")): kinds.INGRESS,
    frozenset(("CONTROLLER", "PARAMETERS")): kinds.INGRESS_CLASS,
    frozenset(("MIN AVAILABLE", "MAX UNAVAILABLE", "ALLOWED DISRUPTIONS")): kinds.POD_DISRUPTION_BUDGET,
}


def _parse_row(kind: Kind, row: Row, namespace: str, at: datetime) -> Object:
    metadata: Object = {"name": row["NAME"].rpartition("/")[2]}
    if kind.namespaced:
        metadata["namespace"] = row.get("NAMESPACE", namespace)
    reader = _READERS.get(kind)
    body = reader(defaultdict(str, row), at) if reader is not None else _parse_custom_row(row)  # a line may be cut off
    # Omit the age of a custom resource without status columns, or it would appear overdue for a status.
    if (reader is not None or body) and (age := parse_age(row.get("AGE", ""))) is not None:
        metadata["creationTimestamp"] = format_timestamp(at - age)
    if (labels := row.get("LABELS", "<none>")) != "<none>":
        metadata["labels"] = dict(label.split("=", 1) for label in labels.split(",") if "=" in label)
    metadata |= body.pop("metadata", {})
    return {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata, **body}


def _parse_custom_row(row: Row) -> Object:
    status = infer_status(row)
    return {part: value for part, value in (("spec", infer_spec(row)), ("status", status)) if value}


def _parse_pod(row: Row, at: datetime) -> Object:
    state, counts = row["STATUS"], row["READY"] or "0/1"
    if state in ("Running", "") and not row["READY"]:
        return {"spec": {"containers": [{"name": UNNAMED}]}, "status": {}}  # its health is unknown
    ready, total = (min(parse_number(count), _MAX_CONTAINERS) for count in counts.partition("/")[::2])
    init = state.startswith("Init:")
    reason = state.removeprefix("Init:")
    status: Object = {"phase": "Pending" if init else _phase(reason, row["RESTARTS"])}
    if state == "Completed" and not ready and _has_stopped_restarting(row):
        status["phase"] = "Succeeded"
    if reason in _POD_FAILURE_REASONS or reason == _LOST or reason.startswith("OutOf"):
        status = {"phase": "Failed", "reason": reason}
    elif reason == "Pending":
        status["conditions"] = [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]
    else:
        status["conditions"] = [{"type": "PodScheduled", "status": "True"}]
        affected = _build_container_status(reason, row["RESTARTS"], at)
        healthy = {"name": UNNAMED, "ready": True, "restartCount": 0, "state": {"running": {}}}
        if init:
            status["initContainerStatuses"] = [affected]
        elif 0 < total == ready:
            status["containerStatuses"] = [healthy | _parse_past_restarts(row, affected)] + [healthy] * (ready - 1)
        else:
            status["containerStatuses"] = [affected] * max(0, total - ready) + [healthy] * ready
    spec: Object = {"containers": [{"name": UNNAMED}] * total}
    if (node := row.get("NODE", "")) not in ("", "<none>"):
        spec["nodeName"] = node
    if status["phase"] in ("Running", "Pending"):
        is_ready = ready == total and total > 0
        status.setdefault("conditions", []).append({"type": "Ready", "status": "True" if is_ready else "False"})
    deleted = {"metadata": {"deletionTimestamp": format_timestamp(at)}} if state == "Terminating" else {}
    return {"spec": spec, "status": status, **deleted}


def _parse_past_restarts(row: Row, status: Object) -> Object:
    """Return the restart fields for a ready pod's container, which has run since the last restart.

    Before version 1.22, kubectl does not date that restart. Only a high rate then shows that restarts continue.
    """
    count, age = status.get("restartCount", 0), parse_age(row["AGE"])
    if restarted_at := fields.text(status, "lastState", "terminated", "finishedAt"):
        running = {"running": {"startedAt": restarted_at}}
        return {"restartCount": count, "state": running, "lastState": status["lastState"]}
    is_frequent = count >= _MIN_UNDATED_RESTARTS and age is not None and age / count <= _MAX_UNDATED_RUN
    return {"restartCount": count} if is_frequent else {}


def _has_stopped_restarting(row: Row) -> bool:
    """Return True if a restart is long overdue, judging by the last restart or the restart rate."""
    match = _RESTARTS.match(row["RESTARTS"])
    if match is None:
        return False
    since = parse_age(match["last"] or row["AGE"]) or _NOW
    return since / (1 if match["last"] else parse_number(match["count"]) + 1) > 2 * _MAX_BACKOFF


def _phase(reason: str, restarts: str) -> str:
    """Infer the pod phase. A container that has restarted will restart again, so its pod is Running."""
    if reason in _PHASES:
        return reason
    if reason in _FAILED and not parse_number(restarts):
        return "Succeeded" if reason == "Completed" else "Failed"
    if reason in ("ContainerCreating", "PodInitializing"):
        return "Pending"
    return "Running"


def _build_container_status(reason: str, restarts: str, at: datetime) -> Object:
    match = _RESTARTS.match(restarts)
    count, last = (parse_number(match["count"]), parse_age(match["last"] or "")) if match is not None else (0, None)
    status: Object = {
        "name": UNNAMED,
        "ready": False,
        **({"restartCount": count} if restarts else {}),
        "state": _build_container_state(reason, at - (last or _NOW)),
    }
    if last is not None:
        status["lastState"] = {"terminated": {"finishedAt": format_timestamp(at - last)}}
    return status


def _build_container_state(reason: str, since: datetime) -> Object:
    code = _CODE.fullmatch(reason)
    if code is not None or reason in _FAILED:
        known = int(code["code"]) if code is not None else _EXIT_CODES.get(reason)
        ended = {"reason": reason, "finishedAt": format_timestamp(since)}
        return {"terminated": ended | ({"exitCode": known} if known is not None else {})}
    return {"running": {}} if reason in ("Running", "Terminating", "NotReady") else {"waiting": {"reason": reason}}


def _parse_node(row: Row, _: datetime) -> Object:
    state, *more = row["STATUS"].split(",")
    ready = {"Ready": "True", "NotReady": "False"}.get(state, "Unknown")
    roles = (role for role in row["ROLES"].split(",") if role != "<none>")
    return {
        "metadata": {"labels": {f"node-role.kubernetes.io/{role}": "" for role in roles}},
        "spec": {"unschedulable": "SchedulingDisabled" in more},
        "status": {"conditions": [{"type": "Ready", "status": ready}], "nodeInfo": {"kubeletVersion": row["VERSION"]}},
    }


def _ingress(row: Row, _: datetime) -> Object:
    """Parse an Ingress row, which shows no paths or backends."""
    hosts = [host for host in row["HOSTS"].split(",") if host not in ("", "*")]
    spec: Object = {"rules": [{"host": host} for host in hosts]}
    spec |= {"ingressClassName": row["CLASS"]} if row["CLASS"] not in ("", "<none>") else {}
    addresses = [{"ip": address} for address in row["ADDRESS"].split(",") if address]
    return {"spec": spec, "status": {"loadBalancer": {"ingress": addresses} if addresses else {}}}


def _ingress_class(row: Row, _: datetime) -> Object:
    return {"spec": {"controller": row["CONTROLLER"]}}


def _budget(row: Row, _: datetime) -> Object:
    """Parse a PodDisruptionBudget row, which shows no selector."""
    columns = {"minAvailable": "MIN AVAILABLE", "maxUnavailable": "MAX UNAVAILABLE"}
    spec = {
        key: parse_number(value) if value.isdecimal() else value
        for key, name in columns.items()
        if (value := row[name]) != "N/A"
    }
    return {"spec": spec, "status": {"disruptionsAllowed": parse_number(row["ALLOWED DISRUPTIONS"])}}


_READERS: Mapping[Kind, Callable[[Row, datetime], Object]] = {
    kinds.POD: _parse_pod,
    kinds.NODE: _parse_node,
    kinds.POD_DISRUPTION_BUDGET: _budget,
    kinds.INGRESS: _ingress,
    kinds.INGRESS_CLASS: _ingress_class,
    kinds.DEPLOYMENT: workload_tables.parse_deployment,
    kinds.REPLICA_SET: workload_tables.parse_replica_set,
    kinds.STATEFUL_SET: workload_tables.parse_stateful_set,
    kinds.DAEMON_SET: workload_tables.parse_daemon_set,
    kinds.JOB: workload_tables.parse_job,
    kinds.CRON_JOB: workload_tables.parse_cron_job,
    kinds.HORIZONTAL_POD_AUTOSCALER: workload_tables.parse_autoscaler,
    kinds.SERVICE: cluster_tables.parse_service,
    kinds.ENDPOINTS: cluster_tables.parse_endpoints,
    kinds.ENDPOINT_SLICE: cluster_tables.parse_endpoint_slice,
    kinds.PERSISTENT_VOLUME_CLAIM: cluster_tables.parse_claim,
    kinds.PERSISTENT_VOLUME: cluster_tables.parse_volume,
    kinds.STORAGE_CLASS: cluster_tables.parse_storage_class,
    kinds.RESOURCE_QUOTA: cluster_tables.parse_quota,
    kinds.NAMESPACE: cluster_tables.parse_namespace,
    kinds.API_SERVICE: cluster_tables.parse_api_service,
}
