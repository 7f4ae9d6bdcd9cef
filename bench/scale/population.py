"""Fills a real API server with nodes and healthy workloads, whose kubelets kwok simulates."""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from incident_commander.api import kinds
from incident_commander.ports import Object
from tests.controlplane import ControlPlane
from tests.functional.house import ROOT, House

NAMESPACE = "shop"
REPLICAS = 10
_WORKLOADS_PER_NAMESPACE = 10
_READY_SECONDS = 900.0


@dataclass(frozen=True, slots=True)
class Size:
    """The size of the large cluster. ``namespace_pods`` of its ``pods`` share the targets' namespace."""

    nodes: int
    pods: int
    namespace_pods: int


@contextmanager
def run_kwok(plane: ControlPlane) -> Iterator[None]:
    """Run kwok against the control plane, building it first if necessary."""
    binaries = [sys.executable, str(ROOT / "e2e/cluster/binaries"), "kwok"]
    subprocess.run(binaries, check=True, stdout=subprocess.DEVNULL)
    command = [
        str(Path(subprocess.check_output([*binaries, "--where"], text=True).strip()) / "kwok"),
        f"--kubeconfig={plane.kubeconfig}",
        f"--config={ROOT / 'e2e/cluster/manifests/fake-node-stages.yaml'}",
        "--manage-nodes-with-annotation-selector=kwok.x-k8s.io/node=fake",
        "--cidr=10.128.0.0/12",
        "--node-lease-duration-seconds=40",
    ]
    with plane.log("kwok").open("ab") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        pid_file = plane.folder / "kwok.pid"  # for the control plane's watchdog
        pid_file.write_text(str(process.pid))
        try:
            yield
        finally:
            process.kill()
            pid_file.unlink()


def populate(house: House, size: Size) -> None:
    """Create the nodes and workloads, and wait until every pod is ready. Raises TimeoutError."""
    plane = house.plane
    for index in range(size.nodes):
        metadata = {"name": f"node-{index}", "annotations": {"kwok.x-k8s.io/node": "fake"}}
        plane.request("POST", kinds.NODE.path(), {"metadata": metadata})
    for index in range(size.pods // REPLICAS):
        namespace = NAMESPACE if index * REPLICAS < size.namespace_pods else f"team-{index // _WORKLOADS_PER_NAMESPACE}"
        house.namespace(namespace)
        for kind, body in build_workload(f"app-{index}", REPLICAS, f"app-{index - 1}", f"node-{index % size.nodes}"):
            plane.request("POST", kind.path(namespace), body)

    def is_ready() -> bool:
        time.sleep(2)
        deployments = plane.request("GET", kinds.DEPLOYMENT.path())["items"]
        return all(obj["status"].get("readyReplicas") == obj["spec"]["replicas"] for obj in deployments)

    house.wait("all pods are ready", is_ready, seconds=_READY_SECONDS)


def build_workload(name: str, replicas: int, upstream: str, node: str = "") -> list[tuple[kinds.Kind, Object]]:
    """Return a Deployment that calls ``upstream``, and its Service. Without ``node``, pods get the label ``target``."""
    container = {
        "name": "app",
        "image": "app:1",
        "ports": [{"containerPort": 8080}],
        "env": [{"name": "UPSTREAM_URL", "value": f"http://{upstream}:8080"}, {"name": "LOG_LEVEL", "value": "info"}],
        "resources": {"requests": {"cpu": "10m", "memory": "64Mi"}, "limits": {"memory": "128Mi"}},
    }
    selector = {"app": name}
    template = {
        "metadata": {"labels": selector if node else {**selector, "target": "true"}},
        "spec": {"containers": [container], "nodeName": node},
    }
    specs = {
        kinds.DEPLOYMENT: {"replicas": replicas, "selector": {"matchLabels": selector}, "template": template},
        kinds.SERVICE: {"selector": selector, "ports": [{"port": 8080}]},
    }
    return [(kind, kind.body(metadata={"name": name}, spec=spec)) for kind, spec in specs.items()]
