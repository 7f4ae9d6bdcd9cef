"""Makes the fixtures of parts of the cluster itself that fail: each on a node and a control plane of its own.

``python -m e2e.captures.outages [NAME...]``, as root on Linux.
"""

import os
import signal
import sys
import time
from collections.abc import Callable
from typing import Any

from e2e.captures.recorded_cluster import Cluster
from e2e.captures.recorded_programs import get_healthz, record_alone, restarts, run, settled
from tests.realnode.node import NAME


def api_server_away(cluster: Cluster) -> None:
    """The API server was away for a minute: controllers complain, and one has lost its lead."""
    account = {"kind": "ServiceAccount", "name": "default", "namespace": cluster.namespace}
    role = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"}
    body = {"metadata": {"name": cluster.namespace}, "subjects": [account], "roleRef": role}
    cluster.plane.request("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", body)
    run(cluster, "reloader", ["python3", "/app/config.py", "--patient"])
    lead = [
        "--leader-elect=true",
        "--leader-elect-resource-name=batch",
        f"--leader-elect-resource-namespace={cluster.namespace}",
    ]
    run(cluster, "batch-scheduler", ["kube-scheduler", "--secure-port=0", *lead])
    settled(cluster, "batch-scheduler", seconds=10)
    cluster.plane.stop_apiserver()
    time.sleep(60)
    cluster.plane.restart_apiserver()
    cluster.wait(lambda: restarts(cluster, "batch-scheduler") >= 1, "the restart")


def runtime_away(cluster: Cluster) -> None:
    """The container runtime of a node has ended; its kubelet says so."""
    run(cluster, "web", ["python3", "/app/serve.py"], readinessProbe=get_healthz())
    settled(cluster, "web", seconds=2)
    os.kill(int((cluster.plane.folder / NAME / "runtime.pid").read_text()), signal.SIGKILL)
    cluster.wait(lambda: _ready(cluster)["status"] != "True", "the condition")
    cluster.wait(lambda: "taints" in cluster.plane.request("GET", f"/api/v1/nodes/{NAME}")["spec"], "the taint")


def sandbox_unknown(cluster: Cluster) -> None:
    """Pods are to run in a sandbox of a kind that the node's runtime does not have."""
    kind = {"metadata": {"name": "gvisor"}, "handler": "runsc"}
    cluster.plane.request("POST", "/apis/node.k8s.io/v1/runtimeclasses", kind)
    run(cluster, "web", ["python3", "/app/serve.py"], readinessProbe=get_healthz(), pod={"runtimeClassName": "gvisor"})
    cluster.wait(lambda: cluster.said("no runtime for"), "the refusal")
    time.sleep(20)


OUTAGES: dict[str, tuple[Callable[[Cluster], None], str]] = {
    made.__name__.replace("_", "-"): (made, cause)
    for made, cause in (
        (api_server_away, "ControlPlaneDown"),
        (runtime_away, "ContainerRuntimeDown"),
        (sandbox_unknown, "PodSandboxFailed"),
    )
}
"""By name of the fixture, how it is made and the cause that it has."""


def _ready(cluster: Cluster) -> dict[str, Any]:
    node = cluster.plane.request("GET", f"/api/v1/nodes/{NAME}")
    return next(c for c in node["status"]["conditions"] if c["type"] == "Ready")


if __name__ == "__main__":
    sys.exit(record_alone({name: OUTAGES[name][0] for name in sys.argv[1:] or OUTAGES}))
