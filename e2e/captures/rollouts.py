"""Makes the fixtures of rollouts that come to no end, though nothing is wrong with the newest revision.

``python -m e2e.captures.rollouts [NAME...]``, as root on Linux: a real kubelet tells who is ready.
"""

import sys
from collections.abc import Callable
from typing import Any

from e2e.captures.recorded_cluster import Cluster
from e2e.captures.recorded_programs import get_healthz, pod_of, record_running, run, settled

_SERVE = ["python3", "/app/serve.py"]
_APPS = "/apis/apps/v1"


def waits_for_old_pod(cluster: Cluster) -> None:
    """A StatefulSet's change is taken back, but its pod of the broken revision stays and never gets ready."""
    labels = {"app": "queue"}

    def template(*command: str) -> dict[str, Any]:
        container = {"name": "queue", "image": "registry.example.com/shop/queue:2.1.0", "command": list(command)}
        return {
            "metadata": {"labels": labels},
            "spec": {"containers": [{**container, "readinessProbe": get_healthz()}]},
        }

    def ready() -> int:
        found: int = cluster.get(_APPS, "statefulsets", "queue").get("status", {}).get("readyReplicas", 0)
        return found

    spec = {"serviceName": "queue", "replicas": 2, "selector": {"matchLabels": labels}, "template": template(*_SERVE)}
    cluster.make(_APPS, "statefulsets", "queue", spec=spec)
    cluster.wait(lambda: ready() == 2, "both pods")
    broken = template(*_SERVE, "--port", "9080")
    cluster.patch(_APPS, "statefulsets", "queue", {"spec": {"template": broken}})
    cluster.wait(lambda: "--port" in pod_of(cluster, "queue")["spec"]["containers"][0]["command"], "the broken pod")
    cluster.patch(_APPS, "statefulsets", "queue", {"spec": {"template": template(*_SERVE)}})
    settled(cluster, "queue", seconds=130)


def gate_never_opens(cluster: Cluster) -> None:
    """Pods wait for a condition that a controller outside of the cluster was to set; the rollout is given up."""
    gates = {"readinessGates": [{"conditionType": "target-health.lb.example.com/web"}]}
    run(cluster, "web", _SERVE, readinessProbe=get_healthz(), pod=gates)
    cluster.patch(_APPS, "deployments", "web", {"spec": {"progressDeadlineSeconds": 20}})
    cluster.wait(lambda: "ProgressDeadlineExceeded" in str(cluster.get(_APPS, "deployments", "web")), "the deadline")


def paused_and_forgotten(cluster: Cluster) -> None:
    """A Deployment was paused, its new template never gets to its pods."""
    run(cluster, "web", _SERVE, readinessProbe=get_healthz())
    settled(cluster, "web", seconds=3)
    cluster.patch(_APPS, "deployments", "web", {"spec": {"paused": True}})
    cluster.roll_out("web", image="registry.example.com/shop/web:1.5.0")
    cluster.wait(lambda: "DeploymentPaused" in str(cluster.get(_APPS, "deployments", "web")), "the pause")
    assert pod_of(cluster, "web")["spec"]["containers"][0]["image"].endswith(":1.4.0")


ROLLOUTS: dict[str, tuple[Callable[[Cluster], None], str]] = {
    "rollout-waits-for-old-pod": (waits_for_old_pod, "RolloutStuck"),
    "rollout-gate-never-opens": (gate_never_opens, "RolloutStuck"),
    "rollout-paused": (paused_and_forgotten, "Unknown"),
}
"""By name of the fixture, how it is made and the cause that it has. A pause is on purpose, as a rule: a suspicion."""


if __name__ == "__main__":
    sys.exit(record_running({name: ROLLOUTS[name][0] for name in sys.argv[1:] or ROLLOUTS}))
