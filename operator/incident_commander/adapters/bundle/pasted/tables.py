"""Objects from the tables that ``kubectl get`` prints: names, states and ages, and little else.

What the cells say is in
https://github.com/kubernetes/kubernetes/blob/master/pkg/printers/internalversion/printers.go
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime, timedelta

from incident_commander.adapters.bundle.pasted import applications, cluster_tables, events, releases, workload_tables
from incident_commander.adapters.bundle.pasted.commands import Command
from incident_commander.adapters.bundle.pasted.containers import number
from incident_commander.adapters.bundle.pasted.custom_tables import states, wishes
from incident_commander.adapters.bundle.pasted.resources import resource
from incident_commander.adapters.bundle.pasted.times import ago, stamp
from incident_commander.adapters.bundle.pasted.tree import table
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.ports import Object
from incident_commander.ports.recording import UNNAMED

Row = Mapping[str, str]

_RESTARTS = re.compile(r"(?P<count>\d+)(?: \((?P<last>\w+) ago\))?")
_NOW = timedelta(0)
_BACK_OFF = timedelta(minutes=5)
"""The kubelet waits no longer (https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#restart-policy)."""
_CODE = re.compile(r"(?:ExitCode|Signal):(?P<code>\d+)")
_ENDED = {"Completed": 0, "OOMKilled": 137}
"""Exit codes that are known by the reason."""
_FAILED = frozenset(("Error", "ContainerCannotRun", "DeadlineExceeded", "StartError", *_ENDED))
_PHASES = frozenset(("Pending", "Running", "Succeeded", "Failed", "Unknown"))
_OF_PODS = frozenset(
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
"""Reasons of a pod as a whole, which it ended for."""
_LOST = "ContainerStatusUnknown"
"""Of a container that "could not be located when the pod was terminated" (``TerminatePod`` in pkg/kubelet/status)."""


def objects_of(
    lines: Sequence[str], command: Command | None, namespace: str, at: datetime
) -> tuple[Kind | None, list[Object]]:
    """None where a table says too little to be of use. ``namespace``: where it has no column of its own."""
    rows = table(lines)
    columns = rows[0].keys() if rows else frozenset()
    if columns >= _OF_APPLICATIONS:
        return applications.APPLICATION, applications.listed(rows)
    if columns >= _OF_RELEASES:
        return releases.RELEASE, releases.listed(rows, command.name if command is not None else "", namespace, at)
    kind = _kind(rows[0], resource(command.kind) if command is not None else None) if rows else None
    if kind is None:
        return None, []
    if kind is kinds.EVENT:
        of = (resource(row.get("OBJECT", "").partition("/")[0]) for row in rows)
        places = (row.get("NAMESPACE", namespace) for row in rows)
        return kind, [events.listed(row, one, place, at) for row, one, place in zip(rows, of, places, strict=True)]
    # Whoever watches sees a row again when it changes.
    newest = {(row.get("NAMESPACE", ""), row["NAME"]): row for row in rows if row.get("NAME")}
    found = [_object(kind, row, namespace, at) for row in newest.values()]
    for label in command.labels if command is not None else ():
        column = label.rpartition("/")[2].upper()
        for one, row in zip(found, newest.values(), strict=True):
            if value := row.get(column):
                one["metadata"].setdefault("labels", {})[label] = value
    return kind, found


def _kind(row: Row, asked: Kind | None) -> Kind | None:
    """By what stands before the name, else by the columns; those of custom resources may be any."""
    before, slash, _ = row.get("NAME", "").partition("/")
    told = resource(before) if slash else None
    if told is None:
        told = next((kind for columns, kind in _KINDS.items() if columns <= row.keys()), None)
    if told is None and not row.keys() - _OF_SETS and re.fullmatch(r"\d+/\d+", row.get("READY", "")):
        told = kinds.STATEFUL_SET
    if told is None and not row.keys() - _OF_NAMESPACES and row.get("STATUS") in ("Active", "Terminating"):
        told = kinds.NAMESPACE
    told = told or asked
    return told if told is not None and (told in _READERS or told is kinds.EVENT or _is_custom(told)) else None


def _is_custom(kind: Kind) -> bool:
    return kind not in kinds.ALL or kind in (kinds.HTTP_ROUTE, kinds.VERTICAL_POD_AUTOSCALER)


_OF_APPLICATIONS = frozenset(("NAME", "STATUS", "HEALTH", "SYNCPOLICY"))
_OF_RELEASES = frozenset(("REVISION", "UPDATED", "STATUS", "CHART"))
_OF_SETS = frozenset(("NAMESPACE", "NAME", "READY", "AGE", "CONTAINERS", "IMAGES", "LABELS"))
_OF_NAMESPACES = frozenset(("NAME", "STATUS", "AGE", "LABELS"))
"""All columns of tables that have few, and none of their own."""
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


def _object(kind: Kind, row: Row, namespace: str, at: datetime) -> Object:
    metadata: Object = {"name": row["NAME"].rpartition("/")[2]}
    if kind.namespaced:
        metadata["namespace"] = row.get("NAMESPACE", namespace)
    reader = _READERS.get(kind)
    told = reader(defaultdict(str, row), at) if reader is not None else _custom(row)  # a line may be cut off
    # Whether a custom resource has a status is not known where the table shows none: it is not called overdue.
    if (reader is not None or told) and (age := ago(row.get("AGE", ""))) is not None:
        metadata["creationTimestamp"] = stamp(at - age)
    if (labels := row.get("LABELS", "<none>")) != "<none>":
        metadata["labels"] = dict(label.split("=", 1) for label in labels.split(",") if "=" in label)
    metadata |= told.pop("metadata", {})
    return {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata, **told}


def _custom(row: Row) -> Object:
    found = states(row)
    return {part: told for part, told in (("spec", wishes(row)), ("status", found)) if told}


def _pod(row: Row, at: datetime) -> Object:
    ready, _, total = row["READY"].partition("/")
    state = row["STATUS"]
    init = state.startswith("Init:")
    reason = state.removeprefix("Init:")
    status: Object = {"phase": "Pending" if init else _phase(reason, row["RESTARTS"])}
    if state == "Completed" and not number(ready) and _rests(row):
        status["phase"] = "Succeeded"
    if reason in _OF_PODS or reason == _LOST or reason.startswith("OutOf"):
        status = {"phase": "Failed", "reason": reason}
    elif reason == "Pending":
        status["conditions"] = [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]
    else:
        status["conditions"] = [{"type": "PodScheduled", "status": "True"}]
        one = _container(reason, row["RESTARTS"], at)
        other = {"name": UNNAMED, "ready": True, "restartCount": 0, "state": {"running": {}}}
        other |= {"lastState": one["lastState"]} if "lastState" in one and ready == total else {}
        if init:
            status["initContainerStatuses"] = [one]
        else:
            sick = max(0, number(total) - number(ready))
            status["containerStatuses"] = [one] * sick + [other] * number(ready)
    spec: Object = {"containers": [{"name": UNNAMED}] * number(total)}
    if (node := row.get("NODE", "")) not in ("", "<none>"):
        spec["nodeName"] = node
    if status["phase"] in ("Running", "Pending"):
        well = ready == total and number(total) > 0
        status.setdefault("conditions", []).append({"type": "Ready", "status": "True" if well else "False"})
    deleted = {"metadata": {"deletionTimestamp": stamp(at)}} if state == "Terminating" else {}
    return {"spec": spec, "status": status, **deleted}


def _rests(row: Row) -> bool:
    """Whether it would have been started again by now, if it were to be: by its last restart, else by their rate."""
    found = _RESTARTS.match(row["RESTARTS"])
    if found is None:
        return False
    since = ago(found["last"] or row["AGE"]) or _NOW
    return since / (1 if found["last"] else number(found["count"]) + 1) > 2 * _BACK_OFF


def _phase(reason: str, restarts: str) -> str:
    """A container that was restarted will be again, so its pod has not ended."""
    if reason in _PHASES:
        return reason
    if reason in _FAILED and not number(restarts):
        return "Succeeded" if reason == "Completed" else "Failed"
    if reason in ("ContainerCreating", "PodInitializing"):
        return "Pending"
    return "Running"


def _container(reason: str, restarts: str, at: datetime) -> Object:
    found = _RESTARTS.match(restarts)
    count, last = (number(found["count"]), ago(found["last"] or "")) if found is not None else (0, None)
    status: Object = {
        "name": UNNAMED,
        "ready": False,
        "restartCount": count,
        "state": _state(reason, at - (last or _NOW)),
    }
    if last is not None:
        status["lastState"] = {"terminated": {"finishedAt": stamp(at - last)}}
    return status


def _state(reason: str, since: datetime) -> Object:
    code = _CODE.fullmatch(reason)
    if code is not None or reason in _FAILED:
        known = int(code["code"]) if code is not None else _ENDED.get(reason)
        ended = {"reason": reason, "finishedAt": stamp(since)}
        return {"terminated": ended | ({"exitCode": known} if known is not None else {})}
    return {"running": {}} if reason in ("Running", "Terminating", "NotReady") else {"waiting": {"reason": reason}}


def _node(row: Row, _: datetime) -> Object:
    state, *more = row["STATUS"].split(",")
    ready = {"Ready": "True", "NotReady": "False"}.get(state, "Unknown")
    roles = (role for role in row["ROLES"].split(",") if role != "<none>")
    return {
        "metadata": {"labels": {f"node-role.kubernetes.io/{role}": "" for role in roles}},
        "spec": {"unschedulable": "SchedulingDisabled" in more},
        "status": {"conditions": [{"type": "Ready", "status": ready}], "nodeInfo": {"kubeletVersion": row["VERSION"]}},
    }


def _ingress(row: Row, _: datetime) -> Object:
    """Where its paths lead, the table does not say."""
    hosts = [host for host in row["HOSTS"].split(",") if host not in ("", "*")]
    found: Object = {"rules": [{"host": host} for host in hosts]}
    found |= {"ingressClassName": row["CLASS"]} if row["CLASS"] not in ("", "<none>") else {}
    served = [{"ip": address} for address in row["ADDRESS"].split(",") if address]
    return {"spec": found, "status": {"loadBalancer": {"ingress": served} if served else {}}}


def _ingress_class(row: Row, _: datetime) -> Object:
    return {"spec": {"controller": row["CONTROLLER"]}}


def _budget(row: Row, _: datetime) -> Object:
    """Whose pods it is about, the table does not say."""
    columns = {"minAvailable": "MIN AVAILABLE", "maxUnavailable": "MAX UNAVAILABLE"}
    spec = {
        key: number(said) if said.isdecimal() else said for key, name in columns.items() if (said := row[name]) != "N/A"
    }
    return {"spec": spec, "status": {"disruptionsAllowed": number(row["ALLOWED DISRUPTIONS"])}}


_READERS: Mapping[Kind, Callable[[Row, datetime], Object]] = {
    kinds.POD: _pod,
    kinds.NODE: _node,
    kinds.POD_DISRUPTION_BUDGET: _budget,
    kinds.INGRESS: _ingress,
    kinds.INGRESS_CLASS: _ingress_class,
    kinds.DEPLOYMENT: workload_tables.deployment,
    kinds.REPLICA_SET: workload_tables.replica_set,
    kinds.STATEFUL_SET: workload_tables.stateful_set,
    kinds.DAEMON_SET: workload_tables.daemon_set,
    kinds.JOB: workload_tables.job,
    kinds.CRON_JOB: workload_tables.cron_job,
    kinds.HORIZONTAL_POD_AUTOSCALER: workload_tables.autoscaler,
    kinds.SERVICE: cluster_tables.service,
    kinds.ENDPOINTS: cluster_tables.endpoints,
    kinds.ENDPOINT_SLICE: cluster_tables.endpoint_slice,
    kinds.PERSISTENT_VOLUME_CLAIM: cluster_tables.claim,
    kinds.PERSISTENT_VOLUME: cluster_tables.volume,
    kinds.STORAGE_CLASS: cluster_tables.storage_class,
    kinds.RESOURCE_QUOTA: cluster_tables.quota,
    kinds.NAMESPACE: cluster_tables.namespace,
    kinds.API_SERVICE: cluster_tables.api_service,
}
