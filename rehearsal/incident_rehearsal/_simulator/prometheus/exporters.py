"""The metrics of cAdvisor, kube-state-metrics and the simulated applications."""

from collections.abc import Callable, Iterable, Iterator, Mapping

from incident_commander._core.ports import Object
from incident_commander.api.kinds import (
    DEPLOYMENT,
    HORIZONTAL_POD_AUTOSCALER,
    JOB,
    NODE,
    PERSISTENT_VOLUME_CLAIM,
    POD,
    POD_DISRUPTION_BUDGET,
    ROLLOUT,
    SECRET,
    STATEFUL_SET,
    Kind,
)
from incident_commander.api.quantity import parse_quantity
from incident_rehearsal._simulator.kubelet.kubelet import Kubelet
from incident_rehearsal._simulator.objects import controller_of, dig, name_of, namespace_of, uid_of
from incident_rehearsal._simulator.prometheus.tsdb import Scraped
from incident_rehearsal._simulator.store import Store


def export_cadvisor(kubelet: Kubelet) -> Iterator[Scraped]:
    """Yield the resource usage of running containers. A restart changes the ``id`` label and starts new series."""
    job = {"job": "kubelet", "metrics_path": "/metrics/cadvisor"}
    for pod, container in kubelet.running():
        usage = container.usage()
        labels = job | {
            "namespace": namespace_of(pod) or "",
            "pod": name_of(pod),
            "container": container.name,
            "image": str(container.spec["image"]),
            "id": f"/kubepods/pod{uid_of(pod)}/{container.run}",
            "node": str(dig(pod, "spec", "nodeName")),
        }
        yield "container_memory_working_set_bytes", labels, usage.memory
        yield "container_memory_rss", labels, usage.memory * 0.95
        yield "container_cpu_usage_seconds_total", labels, usage.cpu_seconds
        if container.limit("cpu") is not None:
            yield "container_cpu_cfs_periods_total", labels, usage.periods
            yield "container_cpu_cfs_throttled_periods_total", labels, usage.throttled
        for resource, metric in (("memory", "container_spec_memory_limit_bytes"),):
            yield metric, labels, container.limit(resource) or 0.0


def export_applications(kubelet: Kubelet) -> Iterator[Scraped]:
    """Yield the applications' own metrics."""
    for pod, container in kubelet.running():
        labels = {"job": "applications", "namespace": namespace_of(pod) or "", "pod": name_of(pod)}
        for metric, value in container.behaviour.metrics.items():
            yield metric, labels | {"container": container.name}, value(container.age)


def add_target_labels(samples: Iterable[Scraped], target: Mapping[str, str]) -> Iterable[Scraped]:
    """Add a scrape target's labels. A sample's own labels take precedence."""
    return ((name, {**target, **labels}, value) for name, labels, value in samples) if target else samples


class KubeStateMetrics:
    """Object state as metrics, cached for objects that are unchanged since the last scrape."""

    def __init__(self, store: Store, target: Mapping[str, str] | None = None) -> None:
        self._store, self._target = store, target or {}
        self._cache: dict[int, tuple[Object, tuple[Scraped, ...]]] = {}
        """Samples by the object's ``id``, which is safe because stored objects are immutable."""

    def scrape(self) -> Iterator[Scraped]:
        """Yield the samples of all objects."""
        cache = {}
        for kind, export in _EXPORTERS.items():
            for obj in self._store.scan(kind):
                cache[id(obj)] = entry = self._cache.get(id(obj)) or (
                    obj,
                    tuple(add_target_labels(export(obj), self._target)),
                )
                yield from entry[1]
        self._cache = cache


_JOB_LABELS = {"job": "kube-state-metrics"}


def _export_pod(pod: Object) -> Iterator[Scraped]:
    labels = {**_JOB_LABELS, "namespace": namespace_of(pod) or "", "pod": name_of(pod), "uid": uid_of(pod)}
    owner = controller_of(pod) or {}
    node = {"node": str(dig(pod, "spec", "nodeName") or "")}
    yield "kube_pod_info", labels | node, 1.0
    yield "kube_pod_owner", labels | {"owner_kind": str(owner.get("kind")), "owner_name": str(owner.get("name"))}, 1.0
    for phase in ("Pending", "Running", "Succeeded", "Failed", "Unknown"):
        yield "kube_pod_status_phase", labels | {"phase": phase}, float(dig(pod, "status", "phase") == phase)
    ready = next((c["status"] for c in dig(pod, "status", "conditions") or [] if c["type"] == "Ready"), "False")
    for value in ("true", "false", "unknown"):
        yield "kube_pod_status_ready", labels | {"condition": value}, float(ready.lower() == value)
    for container in dig(pod, "spec", "containers") or []:
        for group in ("limits", "requests"):
            for resource, quantity in (dig(container, "resources", group) or {}).items():
                extra_labels = {"container": str(container["name"]), "resource": resource, **node}
                extra_labels["unit"] = "byte" if resource == "memory" else "core"
                yield (
                    f"kube_pod_container_resource_{group}",
                    labels | extra_labels,
                    float(parse_quantity(str(quantity))),
                )
    for status in dig(pod, "status", "containerStatuses") or []:
        yield from _export_container_status(labels | {"container": str(status["name"])}, status)


def _export_container_status(labels: Mapping[str, str], status: Mapping[str, object]) -> Iterator[Scraped]:
    yield "kube_pod_container_status_restarts_total", labels, float(str(status["restartCount"]))
    yield "kube_pod_container_status_ready", labels, float(bool(status["ready"]))
    yield "kube_pod_container_status_running", labels, float(dig(status, "state", "running") is not None)
    waiting = dig(status, "state", "waiting", "reason")
    if waiting:
        yield "kube_pod_container_status_waiting_reason", {**labels, "reason": str(waiting)}, 1.0
    last = dig(status, "lastState", "terminated", "reason")
    if last:
        yield "kube_pod_container_status_last_terminated_reason", {**labels, "reason": str(last)}, 1.0


def _export_workload(obj: Object, label: str, metrics: tuple[str, str]) -> Iterator[Scraped]:
    """Yield the kube-state-metrics samples of a Deployment or StatefulSet.

    ``label`` is the lowercase kind. ``metrics`` is the desired-replicas metric and the prefix of the status metrics.
    """
    labels = {**_JOB_LABELS, "namespace": namespace_of(obj) or "", label: name_of(obj)}
    desired, status = metrics
    yield desired, labels, float(dig(obj, "spec", "replicas") or 0)
    yield f"{status}_replicas", labels, float(dig(obj, "status", "replicas") or 0)
    yield f"{status}_replicas_available", labels, float(dig(obj, "status", "availableReplicas") or 0)
    yield f"{status}_replicas_ready", labels, float(dig(obj, "status", "readyReplicas") or 0)
    yield f"{status}_replicas_updated", labels, float(dig(obj, "status", "updatedReplicas") or 0)
    yield f"{status}_observed_generation", labels, float(dig(obj, "status", "observedGeneration") or 0)
    yield f"kube_{label}_metadata_generation", labels, float(dig(obj, "metadata", "generation") or 0)
    for condition in dig(obj, "status", "conditions") or []:
        for value in ("true", "false", "unknown"):
            extra_labels = {"condition": str(condition["type"]), "status": value}
            yield f"kube_{label}_status_condition", labels | extra_labels, float(condition["status"].lower() == value)


def _export_autoscaler(obj: Object) -> Iterator[Scraped]:
    labels = {**_JOB_LABELS, "namespace": namespace_of(obj) or "", "horizontalpodautoscaler": name_of(obj)}
    prefix = "kube_horizontalpodautoscaler"
    yield f"{prefix}_spec_min_replicas", labels, float(dig(obj, "spec", "minReplicas") or 1)
    yield f"{prefix}_spec_max_replicas", labels, float(dig(obj, "spec", "maxReplicas") or 0)
    yield f"{prefix}_status_current_replicas", labels, float(dig(obj, "status", "currentReplicas") or 0)
    yield f"{prefix}_status_desired_replicas", labels, float(dig(obj, "status", "desiredReplicas") or 0)


def _export_node(obj: Object) -> Iterator[Scraped]:
    labels = {**_JOB_LABELS, "node": name_of(obj)}
    yield "kube_node_spec_unschedulable", labels, float(bool(dig(obj, "spec", "unschedulable")))
    for condition in dig(obj, "status", "conditions") or []:
        for value in ("true", "false", "unknown"):
            extra_labels = {"condition": str(condition["type"]), "status": value}
            yield "kube_node_status_condition", labels | extra_labels, float(condition["status"].lower() == value)


def _export_budget(obj: Object) -> Iterator[Scraped]:
    labels = {**_JOB_LABELS, "namespace": namespace_of(obj) or "", "poddisruptionbudget": name_of(obj)}
    allowed = float(dig(obj, "status", "disruptionsAllowed") or 0)
    yield "kube_poddisruptionbudget_status_pod_disruptions_allowed", labels, allowed


def _export_rollout(obj: Object) -> Iterator[Scraped]:
    labels = {"namespace": namespace_of(obj) or "", "name": name_of(obj)}
    missing = obj["spec"].get("replicas", 1) - (dig(obj, "status", "availableReplicas") or 0)
    yield "rollout_info_replicas_unavailable", labels, float(max(0, missing))


def _export_job(obj: Object) -> Iterator[Scraped]:
    labels = {**_JOB_LABELS, "namespace": namespace_of(obj) or "", "job_name": name_of(obj)}
    failed = any(c["type"] == "Failed" and c["status"] == "True" for c in dig(obj, "status", "conditions") or [])
    yield "kube_job_failed", labels | {"condition": "true"}, float(failed)
    yield "kube_job_status_failed", labels, float(dig(obj, "status", "failed") or 0)


def _export_claim(obj: Object) -> Iterator[Scraped]:
    labels = {**_JOB_LABELS, "namespace": namespace_of(obj) or "", "persistentvolumeclaim": name_of(obj)}
    for phase in ("Bound", "Pending", "Lost"):
        current = float(dig(obj, "status", "phase") == phase)
        yield "kube_persistentvolumeclaim_status_phase", labels | {"phase": phase}, current


def _export_secret(obj: Object) -> Iterator[Scraped]:
    labels = {**_JOB_LABELS, "namespace": namespace_of(obj) or "", "secret": name_of(obj)}
    yield "kube_secret_metadata_resource_version", labels, float(dig(obj, "metadata", "resourceVersion"))


_EXPORTERS: Mapping[Kind, Callable[[Object], Iterator[Scraped]]] = {
    POD: _export_pod,
    DEPLOYMENT: lambda obj: _export_workload(
        obj, "deployment", ("kube_deployment_spec_replicas", "kube_deployment_status")
    ),
    STATEFUL_SET: lambda obj: _export_workload(
        obj, "statefulset", ("kube_statefulset_replicas", "kube_statefulset_status")
    ),
    HORIZONTAL_POD_AUTOSCALER: _export_autoscaler,
    ROLLOUT: _export_rollout,
    NODE: _export_node,
    POD_DISRUPTION_BUDGET: _export_budget,
    JOB: _export_job,
    PERSISTENT_VOLUME_CLAIM: _export_claim,
    SECRET: _export_secret,
}
