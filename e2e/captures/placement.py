"""Makes the fixtures of pods that find no node, and of nodes that cannot be emptied.

``python -m e2e.captures.placement [NAME...]``. What the scheduler and the controllers say is their own;
no container has to run for any of them.
"""

import sys
import time
from collections.abc import Callable
from typing import Any

from e2e.captures.recorded_cluster import IMAGE, MERGE, Cluster
from e2e.captures.recorded_nodes import NODES, add_node, at_work, change_node, record_apart, report
from tests.controlplane.server import ApiError

_TAINT = {"key": "maintenance", "value": "storage", "effect": "NoSchedule"}
_SILENCE_SECONDS = 40
"""Longer than a working scheduler ever takes for its first word."""


def all_nodes_tainted(cluster: Cluster) -> None:
    """Somebody tainted every node for maintenance, and an application is scaled up."""
    with at_work(cluster):
        for node in NODES:
            change_node(cluster, node, taints=[_TAINT])
        cluster.roll_out("web", replicas=4)
        unplaced(cluster)


def all_nodes_cordoned(cluster: Cluster) -> None:
    """Every node was cordoned and forgotten, and an application is scaled up."""
    with at_work(cluster):
        for node in NODES:
            change_node(cluster, node, unschedulable=True)
        cluster.roll_out("web", replicas=4)
        unplaced(cluster)


def daemon_kept_away(cluster: Cluster) -> None:
    """A DaemonSet does not tolerate a taint that every node has; its controller says nothing."""
    with at_work(cluster):
        for node in NODES:
            change_node(cluster, node, taints=[_TAINT])
        template = _template("log-agent", [{"name": "log-agent", "image": f"{IMAGE}:1.4.0"}])
        spec = {"selector": {"matchLabels": {"app": "log-agent"}}, "template": template}
        cluster.make("/apis/apps/v1", "daemonsets", "log-agent", spec=spec)
        cluster.wait(lambda: _status(cluster, "daemonsets", "log-agent").get("observedGeneration") == 1, "it")


def volume_elsewhere(cluster: Cluster) -> None:
    """A pod comes back after the node that its local volume is on has been replaced by another one."""
    with at_work(cluster):
        _volume(cluster, "ledger-data", node="worker-0")
        _stateful(cluster, "ledger", claim="ledger-data")
        unplaced(cluster)


def chosen_node_tainted(cluster: Cluster) -> None:
    """A rollout chooses nodes by a label, and does not tolerate the taint that just these have."""
    with at_work(cluster):
        labels = {"metadata": {"labels": {"accelerator": "a100"}}}
        cluster.plane.request("PATCH", "/api/v1/nodes/worker-2", labels, MERGE)
        change_node(cluster, "worker-2", taints=[{"key": "nvidia.com/gpu", "effect": "NoSchedule"}])
        cluster.application("model", replicas=0)
        chosen = {"template": {"spec": {"nodeSelector": {"accelerator": "a100"}}}, "replicas": 1}
        cluster.patch("/apis/apps/v1", "deployments", "model", {"spec": chosen})
        unplaced(cluster)


def workers_full(cluster: Cluster) -> None:
    """No worker has the processors that a pod asks for; the control plane's node has, and is not for it."""
    with at_work(cluster):
        add_node(cluster, "master-1")
        master = {"metadata": {"labels": {"node-role.kubernetes.io/control-plane": ""}}}
        cluster.plane.request("PATCH", "/api/v1/nodes/master-1", master, MERGE)
        change_node(
            cluster, "master-1", taints=[{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}]
        )
        cluster.roll_out("web", resources={"requests": {"cpu": "4"}})
        unplaced(cluster)


def claim_missing(cluster: Cluster) -> None:
    """A pod names a claim that nobody made."""
    with at_work(cluster):
        _stateful(cluster, "ledger", claim="ledger-data")
        unplaced(cluster)


def no_scheduler(cluster: Cluster) -> None:
    """The scheduler has ended, and an application is scaled up."""
    with at_work(cluster):
        pass
    cluster.roll_out("web", replicas=4)
    time.sleep(_SILENCE_SECONDS)


def unknown_scheduler(cluster: Cluster) -> None:
    """A rollout asks for a scheduler that the cluster does not have."""
    with at_work(cluster):
        template = {"template": {"spec": {"schedulerName": "batch-scheduler"}}}
        cluster.patch("/apis/apps/v1", "deployments", "web", {"spec": template})
        time.sleep(_SILENCE_SECONDS)


def drain_blocked(cluster: Cluster) -> None:
    """A node is to be emptied, and a budget allows none of its pods to be evicted."""
    with at_work(cluster):
        budget = {"minAvailable": 2, "selector": {"matchLabels": {"app": "web"}}}
        cluster.make("/apis/policy/v1", "poddisruptionbudgets", "web", spec=budget)
        cluster.wait(lambda: _healthy(cluster, "web") == 2, "the budget")
        pod = cluster.get("/api/v1", "pods")["items"][0]
        change_node(cluster, pod["spec"]["nodeName"], unschedulable=True)
        cluster.wait(lambda: "disruption budget" in _eviction(cluster, pod["metadata"]["name"]), "the refusal")


def node_under_pressure(cluster: Cluster) -> None:
    """The only node with room reports that its disk is full: the node controller taints it."""
    with at_work(cluster):
        change_node(cluster, "worker-1", unschedulable=True)
        why = "kubelet has disk pressure"
        report(cluster, "worker-2", "DiskPressure", "True", "KubeletHasDiskPressure", why)
        cluster.roll_out("web", replicas=4)
        unplaced(cluster)


PLACEMENT: dict[str, tuple[Callable[[Cluster], None], str]] = {
    made.__name__.replace("_", "-"): (made, cause)
    for made, cause in (
        (all_nodes_tainted, "UnschedulableTaint"),
        (all_nodes_cordoned, "NodeCordoned"),
        (daemon_kept_away, "UnschedulableTaint"),
        (chosen_node_tainted, "UnschedulableTaint"),
        (workers_full, "UnschedulableResources"),
        (volume_elsewhere, "UnschedulableVolume"),
        (claim_missing, "UnschedulableVolume"),
        (no_scheduler, "SchedulerDown"),
        (unknown_scheduler, "SchedulerDown"),
        (drain_blocked, "DisruptionBlocked"),
        (node_under_pressure, "NodePressure"),
    )
}
"""By name of the fixture, how it is made and the cause that it has."""


def _healthy(cluster: Cluster, budget: str) -> int:
    found: int = _status(cluster, "poddisruptionbudgets", budget, "policy/v1").get("currentHealthy", 0)
    return found


def _eviction(cluster: Cluster, pod: str) -> str:
    """What the API server says when the pod is to be evicted, as ``kubectl drain`` asks for it."""
    path = f"/api/v1/namespaces/{cluster.namespace}/pods/{pod}/eviction"
    try:
        cluster.plane.request("POST", path, {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
    except ApiError as refused:
        return str(refused)
    return ""


def unplaced(cluster: Cluster) -> None:
    """Until the scheduler has said of a pod why it finds no node."""

    def told() -> bool:
        found = [p["status"].get("conditions", []) for p in cluster.get("/api/v1", "pods")["items"]]
        return any(c.get("reason") == "Unschedulable" for conditions in found for c in conditions)

    cluster.wait(told, "the scheduler's word")


def _status(cluster: Cluster, plural: str, name: str, group: str = "apps/v1") -> dict[str, Any]:
    found: dict[str, Any] = cluster.get(f"/apis/{group}", plural, name).get("status", {})
    return found


def _template(name: str, containers: list[dict[str, Any]], **spec: Any) -> dict[str, Any]:
    return {"metadata": {"labels": {"app": name}}, "spec": {"containers": containers, **spec}}


def _volume(cluster: Cluster, name: str, *, node: str) -> None:
    """A volume on a node's own disk, and the claim that has it."""
    here = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
    size, modes = {"storage": "10Gi"}, ["ReadWriteOnce"]
    volume = {
        "capacity": size,
        "accessModes": modes,
        "storageClassName": "local",
        "local": {"path": "/mnt/disks/1"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}},
        "claimRef": {"namespace": cluster.namespace, "name": name},
    }
    cluster.plane.request("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"pv-{name}"}, "spec": volume})
    claim = {"accessModes": modes, "storageClassName": "local", "resources": {"requests": size}}
    cluster.make("/api/v1", "persistentvolumeclaims", name, spec=claim)
    cluster.wait(
        lambda: cluster.get("/api/v1", "persistentvolumeclaims", name).get("status", {}).get("phase") == "Bound",
        "the claim",
    )


def _stateful(cluster: Cluster, name: str, *, claim: str) -> None:
    mount = {"name": "data", "mountPath": "/data"}
    volume = {"name": "data", "persistentVolumeClaim": {"claimName": claim}}
    containers = [{"name": name, "image": f"{IMAGE}:1.4.0", "volumeMounts": [mount]}]
    spec = {
        "serviceName": name,
        "replicas": 1,
        "selector": {"matchLabels": {"app": name}},
        "template": _template(name, containers, volumes=[volume]),
    }
    cluster.make("/apis/apps/v1", "statefulsets", name, spec=spec)


if __name__ == "__main__":
    wanted = sys.argv[1:] or list(PLACEMENT)
    sys.exit(record_apart({name: PLACEMENT[name][0] for name in wanted}))
