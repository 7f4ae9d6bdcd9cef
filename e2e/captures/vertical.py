"""Makes the fixtures of VerticalPodAutoscalers: ``python -m e2e.captures.vertical``.

The kind is the autoscaler's own, from its Go module, and its schema holds. No recommender runs: what it would write is
written here in its words, since it takes days of measurements.
"""

import sys
from collections.abc import Callable
from typing import Any

from e2e.captures.recorded_cluster import Cluster, now, record

_MODULE = "k8s.io/autoscaler/vertical-pod-autoscaler@v1.8.1"
_GROUP = "/apis/autoscaling.k8s.io/v1"


def needs_more_than_its_limit(cluster: Cluster) -> None:
    """By its use over days, a container needs more memory than its limit; the autoscaler only recommends."""
    cluster.application("web")
    bounds = {"lowerBound": "300Mi", "target": "420Mi", "uncappedTarget": "420Mi", "upperBound": "900Mi"}
    wish = {key: {"cpu": "100m", "memory": memory} for key, memory in bounds.items()}
    given = {"type": "RecommendationProvided", "status": "True"}
    _autoscaler(cluster, given, recommendation={"containerRecommendations": [{"containerName": "web", **wish}]})


def matches_no_pod(cluster: Cluster) -> None:
    """An autoscaler cannot recommend: its target has no pods that it could have measured."""
    cluster.application("web", replicas=0)
    message = "No pods match this VPA object"
    none = {"type": "NoPodsMatched", "status": "True", "reason": "NoPodsMatched", "message": message}
    _autoscaler(cluster, none, {**none, "type": "RecommendationProvided", "status": "False"})


VERTICAL: dict[str, tuple[Callable[[Cluster], None], str]] = {
    "vertical-needs-more": (needs_more_than_its_limit, "MemoryLimitTooLow"),
    "vertical-no-pods": (matches_no_pod, "HPACannotScale"),
}
"""By name of the fixture, how it is made and the cause that it has."""


def _autoscaler(cluster: Cluster, *conditions: dict[str, str], **status: Any) -> None:
    cluster.install(_MODULE, "deploy/vpa-v1-crd-gen.yaml", _GROUP, "verticalpodautoscalers")
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    spec = {"targetRef": target, "updatePolicy": {"updateMode": "Off"}}
    kind = {"apiVersion": "autoscaling.k8s.io/v1", "kind": "VerticalPodAutoscaler"}
    cluster.make(_GROUP, "verticalpodautoscalers", "web", spec=spec, **kind)
    since = [{**condition, "lastTransitionTime": now()} for condition in conditions]
    cluster.patch(_GROUP, "verticalpodautoscalers", "web/status", {"status": {"conditions": since, **status}})


if __name__ == "__main__":
    sys.exit(record({name: made for name, (made, _) in VERTICAL.items()}))
