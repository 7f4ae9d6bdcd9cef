"""Fills a real API server with nodes and healthy workloads, whose kubelets kwok simulates."""

import subprocess
import sys
import time
from collections.abc import Collection, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from tests.controlplane import ControlPlane
from tests.functional.house import ROOT, House

NAMESPACE = "shop"
REPLICAS = 10
CONTROLLER_MANAGER_FLAGS = ["--node-monitor-grace-period=600s"]
"""Node heartbeats are rare, because the API server shares its cores with the processes that are measured."""
_PODS_PER_NAMESPACE = 200
_WRITERS = 8
_READY_SECONDS = 1800.0


@dataclass(frozen=True, slots=True)
class Size:
    """The size of the large cluster. ``namespace_pods`` of its ``pods`` share the targets' namespace."""

    nodes: int
    pods: int
    namespace_pods: int
    is_ownerless: bool = False
    """Whether the pods in the targets' namespace have no Deployments or Services."""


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
        "--node-lease-duration-seconds=600",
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
    namespaces = [f"team-{index // _PODS_PER_NAMESPACE}" for index in range(size.pods - size.namespace_pods)]
    create_namespaces(house, dict.fromkeys(namespaces))
    objects = build_nodes(size.nodes)
    namespaces += [NAMESPACE] * size.namespace_pods if size.is_ownerless else []
    for index in range(0 if size.is_ownerless else size.namespace_pods // REPLICAS):
        workload = build_workload(f"app-{index}", REPLICAS, f"app-{index - 1}", f"node-{index % size.nodes}")
        objects += [(kind.path(NAMESPACE), body) for kind, body in workload]
    # Other namespaces get bare pods, which take far fewer writes to start.
    for index, namespace in enumerate(namespaces):
        spec = {"containers": [{"name": "app", "image": "app:1"}], "nodeName": f"node-{index % size.nodes}"}
        objects.append((kinds.POD.path(namespace), {"metadata": {"name": f"app-{index}"}, "spec": spec}))
    create_objects(house.plane, objects)
    wait_for_pods(house)


def create_namespaces(house: House, names: Collection[str]) -> None:
    """Create opted-in namespaces, and wait until pods can be created in them. Raises TimeoutError."""
    for name in names:
        house.namespace(name)
    for name in names:
        account = f"{kinds.SERVICE_ACCOUNT.path(name)}?fieldSelector=metadata.name=default"
        house.wait("the default ServiceAccount", partial(_has_items, house.plane, account))


def build_nodes(count: int) -> list[tuple[str, Object]]:
    """Return the path and manifest of each of kwok's nodes, which are named ``node-0`` and so on."""
    fake = {"annotations": {"kwok.x-k8s.io/node": "fake"}}
    return [(kinds.NODE.path(), {"metadata": {"name": f"node-{index}", **fake}}) for index in range(count)]


def create_objects(plane: ControlPlane, objects: Iterable[tuple[str, Object]]) -> None:
    """Post each manifest to its path, concurrently."""
    with ThreadPoolExecutor(_WRITERS) as pool:
        list(pool.map(lambda request: plane.request("POST", *request), objects))


def wait_for_pods(house: House) -> None:
    """Wait until every Deployment is rolled out and no pod is Pending. Raises TimeoutError."""
    plane = house.plane

    def is_ready() -> bool:
        time.sleep(5)
        if _has_items(plane, f"{kinds.POD.path()}?fieldSelector=status.phase=Pending&limit=1"):
            return False
        return all(map(is_rolled_out, plane.request("GET", kinds.DEPLOYMENT.path())["items"]))

    house.wait("all pods are ready", is_ready, seconds=_READY_SECONDS)


def is_rolled_out(deployment: Object) -> bool:
    """Return True if a Deployment has exactly its desired pods, all current and ready."""
    status, desired = deployment["status"], deployment["spec"]["replicas"]
    return status.get("observedGeneration") == deployment["metadata"]["generation"] and all(
        status.get(count) == desired for count in ("replicas", "updatedReplicas", "readyReplicas")
    )


def delete_events(plane: ControlPlane) -> None:
    """Delete the Events of the cluster's creation and of earlier samples, as if they had expired."""
    events = [
        kinds.EVENT.path(namespace, event["metadata"]["name"])
        for namespace in (NAMESPACE, "default")
        for event in plane.request("GET", kinds.EVENT.path(namespace))["items"]
    ]
    with ThreadPoolExecutor(_WRITERS) as pool:
        list(pool.map(partial(plane.request, "DELETE"), events))


def _has_items(plane: ControlPlane, path: str) -> bool:
    return bool(plane.request("GET", path)["items"])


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
        "spec": {"containers": [container], "nodeName": node, "terminationGracePeriodSeconds": 0},
    }
    specs = {
        kinds.DEPLOYMENT: {"replicas": replicas, "selector": {"matchLabels": selector}, "template": template},
        kinds.SERVICE: {"selector": selector, "ports": [{"port": 8080}]},
    }
    return [(kind, kind.body(metadata={"name": name}, spec=spec)) for kind, spec in specs.items()]
