"""Scenes that are about nodes: each has a control plane of its own, with a real scheduler.

The nodes' kubelets are simulated (``HollowKubelet``): what a scene says about a node is what its kubelet would report.
"""

import contextlib
import sys
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from e2e.captures.recorded_cluster import MERGE, Cluster, keep, now
from tests.controlplane.assets import Assets, find
from tests.controlplane.hollow_kubelet import HollowKubelet
from tests.controlplane.scheduler import scheduling
from tests.controlplane.server import ControlPlane

NODES = ("worker-1", "worker-2")
_SILENCE = "--node-monitor-grace-period=30m"
"""Nobody renews the leases of these nodes."""


@contextlib.contextmanager
def at_work(cluster: Cluster) -> Iterator[None]:
    """``web`` runs on two nodes, and the scheduler is there for as long as this lasts."""
    for name in NODES:
        add_node(cluster, name)
    with scheduling(cluster.plane):
        cluster.application("web")
        yield


def add_node(cluster: Cluster, name: str, **spec: Any) -> None:
    """A node that is ready."""
    labels = {"kubernetes.io/os": "linux", "kubernetes.io/hostname": name, "node.kubernetes.io/instance-type": "m5"}
    cluster.plane.request("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": labels}, "spec": spec})
    room = {"cpu": "4", "memory": "16Gi", "pods": "110", "ephemeral-storage": "100Gi"}
    report(cluster, name, "Ready", "True", "KubeletReady", "kubelet is posting ready status", room=room)
    cluster.wait(lambda: not _new(cluster, name), f"node {name}")


def change_node(cluster: Cluster, name: str, **spec: Any) -> None:
    """What ``kubectl cordon`` and ``kubectl taint`` write."""
    cluster.plane.request("PATCH", f"/api/v1/nodes/{name}", {"spec": spec}, MERGE)


def report(cluster: Cluster, name: str, kind: str, status: str, reason: str, message: str, *, room: Any = None) -> None:
    """A condition, as the node's kubelet would report it."""
    found = cluster.plane.request("GET", f"/api/v1/nodes/{name}")
    others = [c for c in found["status"].get("conditions", []) if c["type"] != kind]
    at = {"lastHeartbeatTime": now(), "lastTransitionTime": now()}
    conditions = [*others, {"type": kind, "status": status, "reason": reason, "message": message, **at}]
    more = {"capacity": room, "allocatable": room} if room else {}
    cluster.plane.request(
        "PATCH", f"/api/v1/nodes/{name}/status", {"status": {"conditions": conditions, **more}}, MERGE
    )


def record_apart(scenes: Mapping[str, Callable[[Cluster], str | None]]) -> int:
    """Keep each scene's bundle as a fixture; around an Incident where the scene returns its name."""
    assets = find()
    if not isinstance(assets, Assets):
        print(f"no control plane: {assets}", file=sys.stderr)
        return 1
    for name, make in scenes.items():
        print(f"{name}: {(make.__doc__ or '').splitlines()[0]}", flush=True)
        with ControlPlane(assets, controller_manager_flags=[_SILENCE]) as plane, HollowKubelet(plane, binds=False):
            if code := keep(plane, name, of=make(Cluster(plane, name)) or ""):
                return code
    return 0


def _new(cluster: Cluster, name: str) -> bool:
    """A node is tainted until the node controller has seen that it is ready."""
    return bool(cluster.plane.request("GET", f"/api/v1/nodes/{name}")["spec"].get("taints"))
