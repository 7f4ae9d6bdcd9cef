"""Makes the fixtures of edits after which pods fail: ``python -m e2e.captures.edits``.

No container runs: what a kubelet writes of those that crash is written here.
"""

import sys
import time
from collections.abc import Callable

from e2e.captures.recorded_cluster import MERGE, Cluster, record
from tests.controlplane.hollow_kubelet import pod_status


def settings_edited(cluster: Cluster) -> None:
    """Somebody edits the settings of an application, and the pods that start after that end at once."""
    cluster.application("web")
    time.sleep(5)
    place = f"/api/v1/namespaces/{cluster.namespace}"
    cluster.plane.request(
        "PATCH", f"{place}/configmaps/web?fieldManager=kubectl-edit", {"data": {"MODE": "fastest"}}, MERGE
    )
    old = {pod["metadata"]["name"] for pod in cluster.get("/api/v1", "pods")["items"]}
    for name in old:
        cluster.plane.request("DELETE", f"{place}/pods/{name}", {"gracePeriodSeconds": 0})

    def started() -> bool:
        pods = [pod for pod in cluster.get("/api/v1", "pods")["items"] if pod["metadata"]["name"] not in old]
        return len(pods) == 2 and all(pod["status"].get("containerStatuses") for pod in pods)

    cluster.wait(started, "the new pods")
    for pod in cluster.get("/api/v1", "pods")["items"]:
        path = f"{place}/pods/{pod['metadata']['name']}/status"
        cluster.plane.request("PATCH", path, {"status": pod_status(pod, tag="crash")}, MERGE)
    time.sleep(3)


EDITS: dict[str, tuple[Callable[[Cluster], None], str]] = {
    "settings-edited": (settings_edited, "ConfigurationChanged"),
}
"""By name of the fixture, how it is made and the cause that it has."""

if __name__ == "__main__":
    sys.exit(record({name: make for name, (make, _) in EDITS.items()}))
