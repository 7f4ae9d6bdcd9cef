"""Deprecated PromQL builders."""

from __future__ import annotations

from datetime import datetime

from incident_commander._core.ports import Metrics, Query
from incident_commander._facts.promql.queries import equals, matches, pod_pattern
from incident_commander._facts.promql.scraping import describe_lost_source
from incident_commander.api.incident import Alert
from incident_commander.api.meta import TargetRef


def _build_pod_query(name: str, template: str, target: TargetRef, container: str | None, unit: str) -> Query:
    params = {"namespace": target.namespace or "", "kind": target.kind, "name": target.name}
    selectors = [equals("namespace", target.namespace or "")]
    if target.kind == "Pod":
        selectors.append(equals("pod", target.name))
    elif target.kind != "Namespace":
        selectors.append(matches("pod", pod_pattern(target.kind, target.name)))
    if container is None:
        selectors += ['container!=""', 'container!="POD"']
    else:
        selectors.append(equals("container", container))
        params["container"] = container
    return Query(name, template.replace("%s", ",".join(selectors)), params, unit)


def memory_limit(target: TargetRef, container: str | None = None) -> Query:
    """Query the containers' memory limits."""
    return _build_pod_query(
        "container_memory_limit",
        'kube_pod_container_resource_limits{%s,resource="memory"}',
        target,
        container,
        "bytes",
    )


def cpu_limit(target: TargetRef, container: str | None = None) -> Query:
    """Query the containers' CPU limits."""
    return _build_pod_query(
        "container_cpu_limit", 'kube_pod_container_resource_limits{%s,resource="cpu"}', target, container, "cores"
    )


def _build_workload_query(name: str, metric: str, target: TargetRef) -> Query:
    label = target.kind.lower()
    selector = f"{equals('namespace', target.namespace or '')},{equals(label, target.name)}"
    params = {"namespace": target.namespace or "", "kind": target.kind, "name": target.name}
    return Query(name, f"{metric}{{{selector}}}", params, "replicas")


def replicas_desired(target: TargetRef) -> Query:
    """Query a workload's desired replicas."""
    metric = {"StatefulSet": "kube_statefulset_replicas"}.get(target.kind, "kube_deployment_spec_replicas")
    return _build_workload_query("workload_replicas_desired", metric, target)


def replicas_available(target: TargetRef) -> Query:
    """Query a workload's available replicas."""
    metric = {"StatefulSet": "kube_statefulset_status_replicas_available"}.get(
        target.kind, "kube_deployment_status_replicas_available"
    )
    return _build_workload_query("workload_replicas_available", metric, target)


def _build_hpa_query(name: str, metric: str, namespace: str, hpa: str) -> Query:
    selector = f"{equals('namespace', namespace)},{equals('horizontalpodautoscaler', hpa)}"
    params = {"namespace": namespace, "horizontalpodautoscaler": hpa}
    return Query(name, f"{metric}{{{selector}}}", params, "replicas")


def hpa_current_replicas(namespace: str, name: str) -> Query:
    """Query an HPA's current replicas."""
    return _build_hpa_query(
        "hpa_current_replicas", "kube_horizontalpodautoscaler_status_current_replicas", namespace, name
    )


def hpa_desired_replicas(namespace: str, name: str) -> Query:
    """Query an HPA's desired replicas."""
    return _build_hpa_query(
        "hpa_desired_replicas", "kube_horizontalpodautoscaler_status_desired_replicas", namespace, name
    )


def hpa_max_replicas(namespace: str, name: str) -> Query:
    """Query an HPA's maximum replicas."""
    return _build_hpa_query("hpa_max_replicas", "kube_horizontalpodautoscaler_spec_max_replicas", namespace, name)


def _build_pvc_query(name: str, template: str, namespace: str, claim: str | None, unit: str) -> Query:
    selector, params = equals("namespace", namespace), {"namespace": namespace}
    if claim is not None:
        selector += f",{equals('persistentvolumeclaim', claim)}"
        params["persistentvolumeclaim"] = claim
    return Query(name, template.replace("%s", selector), params, unit)


def volume_used_ratio(namespace: str, claim: str | None = None) -> Query:
    """Query the used fraction of persistent volumes."""
    return _build_pvc_query(
        "volume_used_ratio",
        "kubelet_volume_stats_used_bytes{%s} / kubelet_volume_stats_capacity_bytes{%s}",
        namespace,
        claim,
        "ratio",
    )


def node_conditions(node: str) -> Query:
    """Query a node's true conditions."""
    return Query(
        "node_conditions",
        f'kube_node_status_condition{{{equals("node", node)},status="true"}} == 1',
        {"node": node},
        "bool",
    )


async def may_await_increment(
    metrics: Metrics, name: str, alert: Alert, target: TargetRef | None, now: datetime
) -> bool:
    """Return True for a counter whose scrape job is still up. Many clients export one only after its first event."""
    return name.endswith(("_total", "_count")) and not await describe_lost_source(metrics, alert, target, now)
