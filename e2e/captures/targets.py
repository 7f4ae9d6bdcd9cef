"""Makes fixtures of Incidents whose target is gone: ``python -m e2e.captures.targets [NAME...]``."""

import sys
from collections.abc import Callable
from pathlib import Path

import yaml

from e2e.captures.recorded_cluster import Cluster, now
from e2e.captures.recorded_nodes import at_work, record_apart

_CRDS = Path(__file__).parents[2] / "crds"


def target_deleted(cluster: Cluster) -> str:
    """A Deployment was deleted while an Incident about it was open."""
    with at_work(cluster):
        name = _incident(cluster)
        cluster.plane.request("DELETE", f"/apis/apps/v1/namespaces/{cluster.namespace}/deployments/web")
        cluster.wait(lambda: not cluster.get("/api/v1", "pods")["items"], "the end of its pods")
    return name


def target_replaced(cluster: Cluster) -> str:
    """A Deployment was deleted and made anew while an Incident about it was open."""
    with at_work(cluster):
        name = _incident(cluster)
        for group, plural in (("/apis/apps/v1", "deployments"), ("/api/v1", "configmaps"), ("/api/v1", "services")):
            cluster.plane.request("DELETE", f"{group}/namespaces/{cluster.namespace}/{plural}/web")
        cluster.wait(lambda: not cluster.get("/api/v1", "pods")["items"], "the end of its pods")
        cluster.application("web")
    return name


TARGETS: dict[str, tuple[Callable[[Cluster], str], str]] = {
    "target-deleted": (target_deleted, "TargetGone"),
    "target-replaced": (target_replaced, "TargetGone"),
}
"""By name of the fixture, how it is made and the cause that it has."""


def _incident(cluster: Cluster) -> str:
    """An Incident about ``web`` as it is now; its name."""
    definition = yaml.safe_load((_CRDS / "incidents.yaml").read_text(encoding="utf-8"))
    cluster.plane.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
    place = f"/apis/{definition['spec']['group']}/v1alpha1/namespaces/{cluster.namespace}/incidents"

    def served() -> bool:
        found = cluster.plane.request("GET", f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{_name}")
        return any(
            c["type"] == "Established" and c["status"] == "True" for c in found["status"].get("conditions") or []
        )

    _name = definition["metadata"]["name"]
    cluster.wait(served, "the kind Incident")
    uid = cluster.get("/apis/apps/v1", "deployments", "web")["metadata"]["uid"]
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": cluster.namespace, "name": "web", "uid": uid}
    labels = {"alertname": "DeploymentReplicasMismatch", "namespace": cluster.namespace, "deployment": "web"}
    alert = {"fingerprint": "5f2c81a90d", "status": "firing", "labels": labels, "startsAt": now()}
    kind = {"apiVersion": f"{definition['spec']['group']}/v1alpha1", "kind": "Incident"}
    body = {**kind, "metadata": {"name": "web-5f2c81a90d"}, "spec": {"targetRef": target, "alerts": [alert]}}
    cluster.plane.request("POST", place, body)
    return "web-5f2c81a90d"


if __name__ == "__main__":
    sys.exit(record_apart({name: TARGETS[name][0] for name in sys.argv[1:] or TARGETS}))
