"""Parsing of ``kubectl get`` rows for workloads and autoscalers.

The columns are defined in
https://github.com/kubernetes/kubernetes/blob/master/pkg/printers/internalversion/printers.go
"""

import re
from collections.abc import Mapping
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.containers import parse_number
from incident_commander._facts.bundles.pasted.times import format_timestamp, parse_age
from incident_commander.api import kinds

Row = Mapping[str, str]

_METRIC = re.compile(r"(?:(?P<name>[\w./-]+): ?)?(?P<current>[^/,]+)/(?P<target>[^,]+)")


def parse_deployment(row: Row, _: datetime) -> Object:
    """Parse a Deployment row with a ``2/3`` READY column (kubectl 1.12 and later)."""
    ready, desired = (parse_number(part) for part in (row["READY"].partition("/")[::2]))
    counts = {"replicas": desired, "readyReplicas": ready, "availableReplicas": parse_number(row["AVAILABLE"])}
    return _add_selector(
        row, {"spec": {"replicas": desired}, "status": {**counts, "updatedReplicas": parse_number(row["UP-TO-DATE"])}}
    )


def parse_stateful_set(row: Row, _: datetime) -> Object:
    """Parse a StatefulSet row, which shows no updated replica count."""
    ready, desired = (parse_number(part) for part in (row["READY"].partition("/")[::2]))
    counts = {"replicas": desired, "readyReplicas": ready, "availableReplicas": ready}
    return {"spec": {"replicas": desired}, "status": counts}


def parse_replica_set(row: Row, _: datetime) -> Object:
    """Parse a ReplicaSet row."""
    status = {"replicas": parse_number(row["CURRENT"])}
    status |= dict.fromkeys(("readyReplicas", "availableReplicas"), parse_number(row["READY"]))
    return _add_selector(row, {"spec": {"replicas": parse_number(row["DESIRED"])}, "status": status})


def parse_daemon_set(row: Row, _: datetime) -> Object:
    """Parse a DaemonSet row."""
    status = {key: parse_number(row[name]) for key, name in _DAEMONS.items()}
    selector = dict(pair.split("=", 1) for pair in row["NODE SELECTOR"].split(",") if "=" in pair)
    template = {"template": {"spec": {"nodeSelector": selector}}} if selector else {}
    return _add_selector(row, {"spec": template, "status": status})


_DAEMONS = {
    "desiredNumberScheduled": "DESIRED",
    "currentNumberScheduled": "CURRENT",
    "numberReady": "READY",
    "updatedNumberScheduled": "UP-TO-DATE",
    "numberAvailable": "AVAILABLE",
}


def _add_selector(row: Row, workload: Object) -> Object:
    """Add the selector from ``-o wide`` output, and use it as the pod template's labels."""
    labels = dict(pair.split("=", 1) for pair in row["SELECTOR"].split(",") if "=" in pair)
    if labels:
        template = workload["spec"].setdefault("template", {})
        workload["spec"]["selector"] = {"matchLabels": labels}
        template["metadata"] = {"labels": labels}
    return workload


def parse_job(row: Row, at: datetime) -> Object:
    """Parse a Job row. Failure is visible only in the STATUS column, available since 1.31."""
    done, desired = (parse_number(part) for part in (row["COMPLETIONS"].partition("/")[::2]))
    state, age = row["STATUS"], parse_age(row["AGE"])
    finished = state in ("Complete", "Failed") or 0 < desired <= done
    status: Object = {"succeeded": done, "active": 0 if finished or state == "Suspended" else 1}
    if age is not None:
        status["startTime"] = format_timestamp(at - age)
        if finished and (duration := parse_age(row["DURATION"])) is not None and state != "Failed":
            status["completionTime"] = format_timestamp(at - age + duration)
    if finished:
        status["conditions"] = [{"type": "Failed" if state == "Failed" else "Complete", "status": "True"}]
    return {"spec": {"completions": desired or 1}, "status": status}


def parse_cron_job(row: Row, at: datetime) -> Object:
    """Parse a CronJob row."""
    last = parse_age(row["LAST SCHEDULE"])
    zone = {"timeZone": row["TIMEZONE"]} if row["TIMEZONE"] not in ("", "<none>") else {}
    spec = {"schedule": row["SCHEDULE"], "suspend": row["SUSPEND"].lower() == "true", **zone}
    return {"spec": spec, "status": {"lastScheduleTime": format_timestamp(at - last)} if last is not None else {}}


def parse_autoscaler(row: Row, _: datetime) -> Object:
    """Parse a HorizontalPodAutoscaler row. ``cpu: <unknown>/80%`` means that metrics are missing."""
    kind, _slash, name = row["REFERENCE"].partition("/")
    known = kinds.find_kind_by_name(kind)
    scaled = {"apiVersion": known.api_version if known else "", "kind": kind, "name": name}
    spec: Object = {"scaleTargetRef": scaled, "maxReplicas": parse_number(row["MAXPODS"])}
    if row["MINPODS"].isdecimal():
        spec["minReplicas"] = parse_number(row["MINPODS"])
    status: Object = {"currentReplicas": parse_number(row["REPLICAS"])}
    metrics = list(_METRIC.finditer(row["TARGETS"]))
    if any(metric["current"].strip() == "<unknown>" for metric in metrics):
        message = f"TARGETS are {row['TARGETS']}"
        status["conditions"] = [{"type": "ScalingActive", "status": "False", "message": message}]
    elif 0 < spec["maxReplicas"] <= status["currentReplicas"] and any(map(_exceeds_target, metrics)):
        status["conditions"] = [{"type": "ScalingLimited", "status": "True", "reason": "TooManyReplicas"}]
    return {"spec": spec, "status": status}


def _exceeds_target(metric: re.Match[str]) -> bool:
    """Return True if a percentage metric exceeds its target by more than the HPA's 10 % tolerance."""
    current, target = (metric[part].strip() for part in ("current", "target"))
    return (
        current.endswith("%") and target.endswith("%") and parse_number(current[:-1]) > 1.1 * parse_number(target[:-1])
    )
