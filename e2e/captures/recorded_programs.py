"""Scenes in which programs run: on a real node (``tests.realnode``), so that kubelet, programs and libraries speak.

The programs are those of ``containers/app``, small ones that do what services do. Their clients come from
the registry.
"""

import contextlib
import hashlib
import os
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from e2e.captures.recorded_cluster import Cluster, keep
from tests.realnode.node import OUTSIDE, apart, prometheus, real_node, second_node

PROGRAMS = Path(__file__).parent / "containers"
_CLIENTS = [
    "async-timeout==5.0.1",
    "grpcio==1.86.1",
    "kubernetes==37.0.2",
    "pika==1.5.2",
    "prometheus-client==0.26.0",
    "psycopg[binary]==3.3.10",
    "pybreaker==1.4.1",
    "redis==8.2.1",
    "requests==2.34.2",
    "xds-protos==1.85.0",
]
_AT_ONCE = 4
_IMAGE = "registry.example.com/shop"


def record_running(scenes: Mapping[str, Callable[[Cluster], None]], *, measured: bool = False) -> int:
    """Make each scene in a namespace of its own, a few at a time, and keep its bundle; 0 when all were recorded.

    ``measured``: a Prometheus watches them.
    """
    clients = _clients()
    apart()
    with real_node(PROGRAMS, clients) as plane, ThreadPoolExecutor(_AT_ONCE) as pool:
        if measured:
            os.environ["INCIDENT_COMMANDER_PROMETHEUS_URL"] = prometheus(plane)

        def one(name: str) -> int:
            print(f"{name}: {(scenes[name].__doc__ or '').splitlines()[0]}", flush=True)
            cluster = Cluster(plane, name)
            scenes[name](cluster)
            code = keep(plane, name, by_hand=cluster.by_hand)
            plane.request("DELETE", f"/api/v1/namespaces/{name}")
            return code

        return max(pool.map(one, scenes), default=0)


def record_alone(
    scenes: Mapping[str, Callable[[Cluster], None]], *, measured: bool = False, two_nodes: bool = False
) -> int:
    """The same for scenes that break what others need: one after the other, each on a node, or two, of its own."""
    clients = _clients()
    apart()
    for name, make in scenes.items():
        print(f"{name}: {(make.__doc__ or '').splitlines()[0]}", flush=True)
        with real_node(PROGRAMS, clients) as plane, second_node(plane) if two_nodes else contextlib.nullcontext():
            if measured:
                os.environ["INCIDENT_COMMANDER_PROMETHEUS_URL"] = prometheus(plane)
            cluster = Cluster(plane, name)
            make(cluster)
            if code := keep(plane, name, by_hand=cluster.by_hand):
                return code
    return 0


def run(
    cluster: Cluster, name: str, command: Sequence[str], *, port: int = 8080, pod: Any = None, **container: Any
) -> None:
    """A Deployment of one pod, and a Service of its port, unless that is 0. Does not wait."""
    own = {
        "name": name,
        "image": f"{_IMAGE}/{name}:1.4.0",
        "command": list(command),
        "ports": [{"containerPort": port}] if port else [],
        "resources": {"requests": {"cpu": "50m", "memory": "64Mi"}, "limits": {"memory": "256Mi"}},
        **container,
    }
    labels = {"app": name}
    spec = {"terminationGracePeriodSeconds": 2, **(pod or {})}
    template = {"metadata": {"labels": labels}, "spec": {**spec, "containers": [own, *spec.get("containers", [])]}}
    if port:
        cluster.make("/api/v1", "services", name, spec={"selector": labels, "ports": [{"port": port}]})
    cluster.make("/apis/apps/v1", "deployments", name, spec={"selector": {"matchLabels": labels}, "template": template})


def measure_nodes(cluster: Cluster, *collectors: str) -> None:
    """Debian's prometheus-node-exporter on every node, for a Prometheus that watches: CPU, and what else is asked."""
    labels = {"app": "node-exporter"}
    own = {
        "name": "node-exporter",
        "image": "docker.io/prom/node-exporter:v1.5.0",
        "command": ["prometheus-node-exporter", "--collector.disable-defaults", "--collector.cpu", *collectors],
        "ports": [{"containerPort": 9100}],
    }
    template = {"metadata": {"labels": labels}, "spec": {"hostNetwork": True, "containers": [own]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    Cluster(cluster.plane, "monitoring").make("/apis/apps/v1", "daemonsets", "node-exporter", spec=spec)


def get_healthz(**more: int) -> dict[str, Any]:
    """A probe of /healthz."""
    return {"httpGet": {"path": "/healthz", "port": 8080}, "periodSeconds": 2, **more}


def pod_of(cluster: Cluster, name: str) -> dict[str, Any]:
    """The newest pod of an application; empty when there is none."""
    found = cluster.plane.request("GET", f"/api/v1/namespaces/{cluster.namespace}/pods?labelSelector=app%3D{name}")
    pods: list[dict[str, Any]] = sorted(found["items"], key=lambda pod: str(pod["metadata"]["creationTimestamp"]))
    return pods[-1] if pods else {}


def restarts(cluster: Cluster, name: str) -> int:
    """How often containers of its pod were started again."""
    return sum(c["restartCount"] for c in pod_of(cluster, name).get("status", {}).get("containerStatuses", []))


def settled(cluster: Cluster, name: str, *, seconds: float = 15) -> None:
    """Until a pod has run for so long: time to say something."""
    cluster.wait(lambda: pod_of(cluster, name).get("status", {}).get("phase") == "Running", f"a pod of {name}")
    time.sleep(seconds)


def disk(cluster: Cluster, claim: str, *, size: str = "", source: Any = None) -> Path:
    """A claim with a volume: a folder of the node, or whatever ``source`` is. ``size``: of a file system of its own."""
    folder = Path("/mnt/disks") / cluster.namespace
    folder.mkdir(parents=True)
    if size:
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", str(folder)], check=True)
    volume = {
        "capacity": {"storage": "1Gi"},
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": "local",
        "claimRef": {"namespace": cluster.namespace, "name": claim},
        **(source or {"hostPath": {"path": str(folder)}}),
    }
    body = {"metadata": {"name": f"{cluster.namespace}-{claim}"}, "spec": volume}
    cluster.plane.request("POST", "/api/v1/persistentvolumes", body)
    wish = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    cluster.make("/api/v1", "persistentvolumeclaims", claim, spec={"storageClassName": "local", **wish})
    return folder


def serve_outside(host: str, *arguments: str) -> None:
    """Somebody else's web service, which is not of the cluster, until all is recorded."""
    command = ["/usr/bin/python3", str(PROGRAMS / "app" / "serve.py"), "--address", OUTSIDE[host], "--port", "80"]
    libraries = {"PYTHONPATH": "/mnt/image/usr/local/lib/python3.11/dist-packages"}
    quiet = subprocess.DEVNULL
    subprocess.Popen([*command, *arguments], stdout=quiet, stderr=quiet, env=os.environ | libraries)


def _clients() -> Path:
    """Client libraries as an image would hold them, got once."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "incident-commander"
    folder = cache / f"clients-{hashlib.sha256(' '.join(_CLIENTS).encode()).hexdigest()[:16]}"
    to = folder / "usr" / "local" / "lib" / "python3.11" / "dist-packages"
    if not folder.is_dir():
        command = [sys.executable, "-m", "pip", "install", "--quiet", "--target", str(to), *_CLIENTS]
        subprocess.run(command, check=True)
    return folder
