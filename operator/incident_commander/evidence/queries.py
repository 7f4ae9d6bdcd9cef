"""The Prometheus queries that code can name, over cAdvisor, kubelet and kube-state-metrics.

Each function gives a ``ports.Query``: ``promql`` for a real Prometheus, ``name`` and ``params`` for whoever
answers without one. ``params`` of queries about a workload: ``namespace``, ``kind``, ``name`` (the
TargetRef's), ``window`` (seconds) where a rate is taken.
Series of containers carry the labels ``namespace``, ``pod`` and ``container``; those of volumes ``namespace``
and ``persistentvolumeclaim``.
A target of kind Namespace stands for all pods in it.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from incident_commander.api.meta import TargetRef
from incident_commander.ports import Query

RATE_WINDOW_SECONDS = 300
"""Four scrapes at the usual 60 s and less, and the window of the CPUThrottlingHigh alert."""

SERVED_SECONDS = 300
"""A pod that lived for less shows nothing about its program."""

_POD_NAME_LIMIT = 58
"""A generated name is cut here before its five random characters (apiserver ``names.MaxGeneratedNameLength``)."""

KINDS_WITH_PODS = frozenset({"Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "CronJob"})
"""Workloads whose pods have generated names."""

IDENTIFYING_LABELS: tuple[str, ...] = (
    "namespace",
    "deployment",
    "statefulset",
    "daemonset",
    "replicaset",
    "job_name",
    "cronjob",
    "pod",
    "container",
    "node",
    "persistentvolumeclaim",
    "horizontalpodautoscaler",
    "service",
)
"""Labels that say which object an alert is about. Others may be external labels, which ``ALERTS`` lacks."""


def escape(text: str) -> str:
    """A label value between double quotes (PromQL string literals use Go's escapes)."""
    return text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n").replace("\r", "\\r")


def equals(label: str, text: str) -> str:
    """``label="text"``."""
    return f'{label}="{escape(text)}"'


def matches(label: str, pattern: str) -> str:
    """``label=~"pattern"`` (RE2, anchored by Prometheus)."""
    return f'{label}=~"{escape(pattern)}"'


def pod_pattern(kind: str, name: str) -> str:
    """RE2 pattern of the names that the controllers give to the pods of a workload, past ones included."""
    suffix = "[a-z0-9]{5}"
    middle = {"Deployment": "[a-z0-9]{1,10}-", "CronJob": "[0-9]+-(?:[0-9]+-)?", "Job": "(?:[0-9]+-)?"}.get(kind, "")
    if kind == "Pod":
        return re.escape(name)
    if kind == "StatefulSet":
        return f"{re.escape(name)}-[0-9]+"
    longest = {"Deployment": 12, "CronJob": 12}.get(kind, 1)
    if len(name) + longest > _POD_NAME_LIMIT:
        return f"{re.escape(name[: _POD_NAME_LIMIT - longest])}.*"
    return f"{re.escape(name)}-{middle}{suffix}"


def memory_working_set(target: TargetRef) -> Query:
    """Working set of each container, in bytes: what the kernel compares with the limit. For ranges."""
    return _of_pods("container_memory_working_set", "container_memory_working_set_bytes{%s}", target, "bytes")


def cpu_usage(target: TargetRef) -> Query:
    """CPU usage of each container, in cores."""
    usage = "sum by (namespace, pod, container) (rate(container_cpu_usage_seconds_total{%s}[%w]))"
    return _of_pods("container_cpu_usage", usage, target, "cores")


def cpu_throttled(target: TargetRef) -> Query:
    """Share of CFS periods in which each container was throttled, 0 to 1."""
    throttled, periods = (
        f"sum by (namespace, pod, container) (increase(container_cpu_cfs_{name}periods_total{{%s}}[%w]))"
        for name in ("throttled_", "")
    )
    return _of_pods("container_cpu_throttled_ratio", f"{throttled} / {periods}", target, "ratio")


def restarts(target: TargetRef) -> Query:
    """Restart counter of each container."""
    return _of_pods("container_restarts", "kube_pod_container_status_restarts_total{%s}", target, "restarts")


def unready_pods(target: TargetRef) -> Query:
    """How many pods of the target are not ready. Those that have finished are none."""
    return Query("pods_not_ready", f"sum({_ready(target, 'false')})", _about(target), "pods")


def unready_ratio(target: TargetRef) -> Query:
    """Share of the target's pods that are not ready, 0 to 1."""
    every = f"count({_ready(target, 'true')})"  # each pod has a series for each condition, whatever it says
    return Query("pods_not_ready_ratio", f"sum({_ready(target, 'false')}) / {every}", _about(target), "ratio")


def _ready(target: TargetRef, condition: str) -> str:
    selector = _pods(target)
    over = f'kube_pod_status_phase{{{selector},phase=~"Succeeded|Failed"}} == 1'
    return f'kube_pod_status_ready{{{selector},condition="{condition}"}} unless on (namespace, pod) ({over})'


def _pods(target: TargetRef) -> str:
    place = equals("namespace", target.namespace or "")
    if target.kind == "Namespace":
        return place
    pod = equals("pod", target.name) if target.kind == "Pod" else matches("pod", pod_pattern(target.kind, target.name))
    return f"{place},{pod}"


def _about(target: TargetRef) -> dict[str, str]:
    return {"namespace": target.namespace or "", "kind": target.kind, "name": target.name}


def pods_ready(target: TargetRef) -> Query:
    """Share of the last day in which each pod was ready, of its life; only of pods that lived for a while."""
    ready = f'kube_pod_status_ready{{{_pods(target)},condition="true"}}[1d:5m]'
    promql = f"avg_over_time({ready}) and count_over_time({ready}) > {SERVED_SECONDS // 300}"
    return Query("pods_ready", promql, _about(target), "ratio")


def volume_used(namespace: str) -> Query:
    """Used bytes of each claim's volume, as its node's kubelet sees them."""
    return _of_claims("volume_used", "kubelet_volume_stats_used_bytes{%s}", namespace, "bytes")


def volume_capacity(namespace: str) -> Query:
    """Capacity in bytes of each claim's volume."""
    return _of_claims("volume_capacity", "kubelet_volume_stats_capacity_bytes{%s}", namespace, "bytes")


def volume_inodes_ratio(namespace: str) -> Query:
    """Used share of the inodes of each claim's volume, 0 to 1; no data where the file system has no fixed number."""
    ratio = "kubelet_volume_stats_inodes_used{%s} / (kubelet_volume_stats_inodes{%s} > 0)"
    return _of_claims("volume_inodes_ratio", ratio, namespace, "ratio")


def alert(labels: Mapping[str, str], target: TargetRef | None = None) -> Query:
    """The alert's instances that are pending or firing now (label ``alertstate``); none means not active.

    Only ``alertname`` and the labels that identify an object are matched: external labels (``cluster``,
    ``prometheus``) are on the alert but not on ``ALERTS``, and asking for them would find nothing, which
    reads as "resolved". With a workload as target, a ``pod`` label matches any pod of the workload, since
    a replaced pod with the same trouble has another name.
    No series does not prove that the rule could be evaluated: ask ``sources_up`` as well.
    """
    params = {"alertname": labels.get("alertname", "")}
    selectors = [equals("alertname", params["alertname"])]
    for label in IDENTIFYING_LABELS:
        text = labels.get(label)
        if text is None or "[REDACTED:" in text:  # A redacted value matches no series, which would read as resolved.
            continue
        if label == "pod" and target is not None and target.kind in KINDS_WITH_PODS:
            selectors.append(matches("pod", pod_pattern(target.kind, target.name)))
            params |= {"kind": target.kind, "name": target.name}
        else:
            selectors.append(equals(label, text))
            params[label] = text
    return Query("alert", f"ALERTS{{{','.join(selectors)}}}", params, "bool")


def sources_up() -> Query:
    """Scrape targets that are up, by ``job``. Nothing, or 0 for a job, means that silence proves nothing."""
    return Query("sources_up", "sum by (job) (up)", {}, "targets")


def sample_age(target: TargetRef) -> Query:
    """Age in seconds of the newest memory sample of the target's pods: how stale Prometheus is about them."""
    age = "time() - max(timestamp(container_memory_working_set_bytes{%s}))"
    return _of_pods("sample_age", age, target, "seconds")


def expression(name: str, promql: str) -> Query:
    """A query that a policy or a runbook wrote out; ``name`` is its check's name."""
    return Query(f"expression:{name}", promql, {"promql": promql}, "")


def _of_pods(name: str, template: str, target: TargetRef, unit: str) -> Query:
    """``%s`` stands for the selector of the containers, ``%w`` for the window of a rate."""
    params, selectors = _about(target), [_pods(target), 'container!=""', 'container!="POD"']
    if "%w" in template:
        params["window"] = str(RATE_WINDOW_SECONDS)
    promql = template.replace("%w", f"{RATE_WINDOW_SECONDS}s").replace("%s", ",".join(selectors))
    return Query(name, promql, params, unit)


def _of_claims(name: str, template: str, namespace: str, unit: str) -> Query:
    return Query(name, template.replace("%s", equals("namespace", namespace)), {"namespace": namespace}, unit)
