"""Named PromQL queries over cAdvisor, kubelet and kube-state-metrics.

Each ``ports.Query`` has ``promql`` for Prometheus, and ``name`` and ``params`` for backends that do not evaluate
PromQL. Workload queries have the params ``namespace``, ``kind``, ``name`` and, for rates, ``window`` in seconds.
Container series carry the labels ``namespace``, ``pod`` and ``container``; volume series carry ``namespace`` and
``persistentvolumeclaim``. A Namespace target covers all of its pods.
"""

import re
from collections.abc import Mapping

from incident_commander._core.ports import Query
from incident_commander._facts.promql.exporter_labels import OBJECT_LABELS, find_exporter_labels
from incident_commander._facts.promql.queue_catalogue import FAMILIES
from incident_commander.api.meta import TargetRef

RATE_WINDOW_SECONDS = 300
"""Covers at least four scrapes at a 60 s interval, and matches the CPUThrottlingHigh alert."""

SERVED_SECONDS = 300
"""Minimum pod lifetime for its readiness history to be meaningful."""

_POD_NAME_LIMIT = 58
"""A generated name is cut here before its five random characters (apiserver ``names.MaxGeneratedNameLength``)."""

KINDS_WITH_PODS = frozenset({"Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "CronJob", "Rollout"})
"""Workloads whose pods have generated names."""

_SCRAPE_LABELS = ("namespace", "pod", "container", "service")
_QUEUE_LABELS = tuple(dict.fromkeys(label for family in FAMILIES for label in family.distinctive_labels))
_GENERATED_POD_NAME = re.compile(r"(.+?)(-[bcdfghjklmnpqrstvwxz2456789]{6,10})?-[bcdfghjklmnpqrstvwxz2456789]{5}")

IDENTIFYING_LABELS: tuple[str, ...] = (
    "namespace",
    *OBJECT_LABELS,
    *("pod", "container", "node", "persistentvolume", "service"),
    *(f"exported_{label}" for label in _SCRAPE_LABELS),
)
"""Labels that identify an alert's object. Others may be external labels, which ``ALERTS`` lacks."""


def escape(text: str) -> str:
    """Escape a label value for a double-quoted PromQL string."""
    return text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n").replace("\r", "\\r")


def equals(label: str, text: str) -> str:
    """Return the matcher ``label="text"``."""
    return f'{label}="{escape(text)}"'


def matches(label: str, pattern: str) -> str:
    """Return the matcher ``label=~"pattern"`` (RE2, anchored by Prometheus)."""
    return f'{label}=~"{escape(pattern)}"'


def sum_once(by: str, promql: str) -> str:
    """Return the sum by the labels ``by``, counting an exporter once even if several jobs or Services scrape it."""
    return f"max by ({by}) (sum by ({by}, job, service, instance, metrics_path, prometheus_replica) ({promql}))"


def pod_pattern(kind: str, name: str) -> str:
    """Return an RE2 pattern for the names of a workload's current and past pods."""
    kind = "Deployment" if kind == "Rollout" else kind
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
    """Build the range query for each container's memory working set in bytes."""
    return _build_container_query(
        "container_memory_working_set", "container_memory_working_set_bytes{%s}", target, "bytes"
    )


def cpu_usage(target: TargetRef) -> Query:
    """Build the query for each container's CPU usage in cores."""
    usage = sum_once("namespace, pod, container", "rate(container_cpu_usage_seconds_total{%s}[%w])")
    return _build_container_query("container_cpu_usage", usage, target, "cores")


def cpu_throttled(target: TargetRef) -> Query:
    """Build the query for each container's ratio of throttled CFS periods (0 to 1)."""
    throttled, periods = (
        f"sum by (namespace, pod, container) (increase(container_cpu_cfs_{name}periods_total{{%s}}[%w]))"
        for name in ("throttled_", "")
    )
    return _build_container_query("container_cpu_throttled_ratio", f"{throttled} / {periods}", target, "ratio")


def restarts(target: TargetRef) -> Query:
    """Build the query for each container's restart count, including init containers and native sidecars."""
    counts = "kube_pod_container_status_restarts_total{%s} or kube_pod_init_container_status_restarts_total{%s}"
    return _build_container_query("container_restarts", counts, target, "restarts")


def unready_pods(target: TargetRef) -> Query:
    """Build the query for the number of unready pods, excluding finished ones."""
    return Query("pods_not_ready", f"sum({_readiness_expression(target, 'false')})", _target_params(target), "pods")


def unready_ratio(target: TargetRef) -> Query:
    """Build the query for the ratio of unready pods (0 to 1)."""
    total = f"count({_readiness_expression(target, 'true')})"  # every pod has this series, with value 0 or 1
    return Query(
        "pods_not_ready_ratio",
        f"sum({_readiness_expression(target, 'false')}) / {total}",
        _target_params(target),
        "ratio",
    )


def _readiness_expression(target: TargetRef, condition: str) -> str:
    selector = _pod_matchers(target)
    finished = f'kube_pod_status_phase{{{selector},phase=~"Succeeded|Failed"}} == 1'
    ready = f'max by (namespace, pod) (kube_pod_status_ready{{{selector},condition="{condition}"}})'
    return f"{ready} unless on (namespace, pod) ({finished})"


def _pod_matchers(target: TargetRef) -> str:
    namespace = equals("namespace", target.namespace or "")
    if target.kind == "Namespace":
        return namespace
    pod = equals("pod", target.name) if target.kind == "Pod" else matches("pod", pod_pattern(target.kind, target.name))
    return f"{namespace},{pod}"


def _target_params(target: TargetRef) -> dict[str, str]:
    return {"namespace": target.namespace or "", "kind": target.kind, "name": target.name}


def pods_ready(target: TargetRef) -> Query:
    """Build the query for the fraction of time each pod was ready in the last day, excluding short-lived pods."""
    ready = f'kube_pod_status_ready{{{_pod_matchers(target)},condition="true"}}[1d:5m]'
    promql = f"avg_over_time({ready}) and count_over_time({ready}) > {SERVED_SECONDS // 300}"
    return Query("pods_ready", promql, _target_params(target), "ratio")


def volume_used(namespace: str) -> Query:
    """Build the query for each PVC's used bytes."""
    return _build_volume_query("volume_used", "kubelet_volume_stats_used_bytes{%s}", namespace, "bytes")


def volume_capacity(namespace: str) -> Query:
    """Build the query for each PVC's capacity in bytes."""
    return _build_volume_query("volume_capacity", "kubelet_volume_stats_capacity_bytes{%s}", namespace, "bytes")


def volume_inodes_ratio(namespace: str) -> Query:
    """Build the query for each PVC's inode usage ratio. File systems without an inode limit return no data."""
    ratio = "kubelet_volume_stats_inodes_used{%s} / (kubelet_volume_stats_inodes{%s} > 0)"
    return _build_volume_query("volume_inodes_ratio", ratio, namespace, "ratio")


def alert(labels: Mapping[str, str], target: TargetRef | None = None) -> Query:
    """Build the query for an alert's pending or firing instances.

    Only ``alertname`` and object labels are matched. External labels such as ``cluster`` are absent from ``ALERTS``, so
    matching them would make the alert look resolved. For a workload target, ``pod`` matches any of its pods, since a
    replacement pod has a new name. An empty result does not show that the rule was evaluated: also check
    ``sources_up``.
    """
    params = {"alertname": labels.get("alertname", "")}
    selectors = [equals("alertname", params["alertname"])]
    for label, text in select_object_labels(labels, target).items():
        if target is not None and (pattern := build_replacement_pattern(label, text, target)):
            selectors.append(matches(label, pattern))
            params |= {"kind": target.kind, "name": target.name}
        else:
            selectors.append(equals(label, text))
            params[label] = text
    return Query("alert", f"ALERTS{{{','.join(selectors)}}}", params, "bool")


def select_object_labels(labels: Mapping[str, str], target: TargetRef | None) -> dict[str, str]:
    """Return the alert labels that identify its object, even after the exporter restarts or a pod changes node."""
    # A redacted value matches no series, which would read as resolved.
    selected = {
        name: labels[name] for name in IDENTIFYING_LABELS if labels.get(name) and "[REDACTED:" not in labels[name]
    }
    ignored = find_exporter_labels(labels)
    if "exported_namespace" in selected:  # Without honorLabels, the plain labels all belong to the scrape target.
        ignored.update(_SCRAPE_LABELS)
    if target is not None and target.namespace:
        is_named = target.name in map(labels.get, OBJECT_LABELS)
        is_own_pod = re.fullmatch(pod_pattern(target.kind, target.name), labels.get("pod", ""))
        if is_named and "pod" in selected and not is_own_pod:
            ignored.update(("pod", "container", "service"))
        if (is_named or is_own_pod) and target.kind != "DaemonSet":
            ignored.add("node")
    subject = {name: text for name, text in selected.items() if name not in ignored}
    # Another queue of the same broker has another consumer.
    queue = {name: labels[name] for name in _QUEUE_LABELS if labels.get(name) and "[REDACTED:" not in labels[name]}
    # If no label names an object, only the exporter distinguishes this alert from others of the same name.
    return (subject if subject.keys() - {"namespace"} else selected) | queue


def build_replacement_pattern(label: str, text: str, target: TargetRef | None) -> str:
    """Return an RE2 pattern for a workload's pod and its replacements; empty if the label must match exactly."""
    if label not in ("pod", "exported_pod") or target is None or target.kind not in KINDS_WITH_PODS:
        return ""
    pattern = pod_pattern(target.kind, target.name)
    if re.fullmatch(pattern, text):
        return pattern
    # The pod was adopted by the target, or belongs to another workload in the same Incident.
    generated = _GENERATED_POD_NAME.fullmatch(text)
    siblings = (
        pod_pattern("Deployment" if generated[2] else "DaemonSet", generated[1]) if generated else re.escape(text)
    )
    return f"{pattern}|{siblings}"


def sources_up() -> Query:
    """Build the query for scrape targets that are up, by ``job``. With none up, a missing alert is inconclusive."""
    return Query("sources_up", "sum by (job) (up)", {}, "targets")


def sample_age(target: TargetRef) -> Query:
    """Build the staleness query: the age in seconds of the newest memory sample of the target's pods."""
    age = "time() - max(timestamp(container_memory_working_set_bytes{%s}))"
    return _build_container_query("sample_age", age, target, "seconds")


def expression(name: str, promql: str) -> Query:
    """Wrap custom PromQL from a policy or Runbook. ``name`` is the name of the check."""
    return Query(f"expression:{name}", promql, {"promql": promql}, "")


def _build_container_query(name: str, template: str, target: TargetRef, unit: str) -> Query:
    """Build a container query, replacing ``%s`` with the label matchers and ``%w`` with the rate window."""
    params, selectors = _target_params(target), [_pod_matchers(target), 'container!=""', 'container!="POD"']
    if "%w" in template:
        params["window"] = str(RATE_WINDOW_SECONDS)
    promql = template.replace("%w", f"{RATE_WINDOW_SECONDS}s").replace("%s", ",".join(selectors))
    return Query(name, promql, params, unit)


def _build_volume_query(name: str, template: str, namespace: str, unit: str) -> Query:
    return Query(name, template.replace("%s", equals("namespace", namespace)), {"namespace": namespace}, unit)
