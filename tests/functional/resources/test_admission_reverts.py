"""Admission holds the executor to the fields that a revert may restore."""

from typing import Any

import pytest

from incident_commander._fixes.gitops.pause import build_skip_patch
from tests.functional.installed import MERGE_PATCH
from tests.functional.resources.incidents import Scene, deployment, refusal

pytestmark = pytest.mark.apiserver

TARGET = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
OBJECTS: dict[str, tuple[str, dict[str, Any]]] = {
    "deployments": ("/apis/apps/v1", deployment()),
    "configmaps": ("/api/v1", {"data": {"a": "1"}}),
    "services": ("/api/v1", {"spec": {"ports": [{"port": 80}]}}),
    "horizontalpodautoscalers": ("/apis/autoscaling/v2", {"spec": {"scaleTargetRef": TARGET, "maxReplicas": 2}}),
}
METADATA = {"name": "web", "labels": {"team": "shop"}, "annotations": {"meta.helm.sh/release-name": "shop"}}
ALLOWED = [
    ("deployments", {"spec": {"replicas": 1, "template": {"spec": {"serviceAccountName": "earlier"}}}}),
    ("deployments", {"metadata": {"annotations": {"incidentcommander.io/retried-at": "2026-01-01T00:00:00Z"}}}),
    ("deployments", build_skip_patch("shop/example")),
    ("deployments", {"metadata": {"labels": {"webhook": "added"}, "annotations": {"example.com/mutated": "1"}}}),
    ("configmaps", {"data": None}),
    ("services", {"metadata": {"annotations": None}, "spec": {"selector": {"app": "web"}}}),
    ("horizontalpodautoscalers", {"spec": {"minReplicas": 2, "maxReplicas": 3, "behavior": {"scaleUp": {}}}}),
]
DENIED = [
    ("deployments", {"metadata": {"labels": {"team": "other"}}}),
    ("deployments", {"metadata": {"labels": None}}),
    ("deployments", {"metadata": {"labels": {"incidentcommander.io/managed": "true"}}}),
    ("deployments", {"metadata": {"annotations": None}}),
    ("deployments", {"metadata": {"annotations": {"incidentcommander.io/allowed-since": "2026-01-01T00:00:00Z"}}}),
    ("deployments", {"metadata": {"finalizers": ["example.com/stuck"]}}),
    ("services", {"metadata": {"ownerReferences": [TARGET | {"uid": "1"}]}}),
    ("configmaps", {"immutable": True}),
    ("configmaps", {"binaryData": {"b": "AA=="}}),
    ("horizontalpodautoscalers", {"spec": {"scaleTargetRef": {"name": "other"}}}),
]


def create(scene: Scene, resource: str) -> str:
    prefix, body = OBJECTS[resource]
    collection = f"{prefix}/namespaces/{scene.namespace}/{resource}"
    scene.installed.plane.request("POST", collection, body | {"metadata": METADATA})
    return f"{collection}/web"


@pytest.mark.parametrize(("resource", "patch"), ALLOWED)
def test_the_executor_may_write_what_a_revert_restores(scene: Scene, resource: str, patch: dict[str, Any]) -> None:
    scene.ours("executor").request("PATCH", create(scene, resource), patch, MERGE_PATCH)


@pytest.mark.parametrize(("resource", "patch"), DENIED)
def test_only_users_may_write_other_fields(scene: Scene, resource: str, patch: dict[str, Any]) -> None:
    path = create(scene, resource)
    assert "executor-fields-only" in refusal(scene.ours("executor").request, "PATCH", path, patch, MERGE_PATCH)
    scene.installed.plane.request("PATCH", path, patch, MERGE_PATCH)
