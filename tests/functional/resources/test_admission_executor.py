"""Admission, the executor, should it be somebody else's: the content of a pod, and the namespaces that hold keys."""

import contextlib
import time
from collections.abc import Iterator
from typing import Any

import pytest

from incident_commander.api.names import ANNOTATION_MADE_BY, LABEL_MANAGED
from tests.controlplane import ApiError
from tests.functional.installed import MERGE_PATCH, Installed, wait
from tests.functional.resources.incidents import Scene, deployment, refusal

pytestmark = pytest.mark.apiserver

OWN = "incident-commander"
SYSTEM = ("kube-system", "kube-public", "kube-node-lease")
CONTAINER = {
    "name": "web",
    "image": "registry.example/web:1",
    "resources": {"requests": {"cpu": "10m"}},
    "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
}
POD = {
    "containers": [CONTAINER],
    "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
}


class TestAPodOfTheExecutor:
    def pod(self, scene: Scene) -> str:
        path = f"/api/v1/namespaces/{scene.namespace}/pods"
        spec = {"containers": [{"name": "web", "image": "registry.example/web:1"}]}
        body = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "labels": {"app": "web"}}, "spec": spec}
        scene.installed.plane.request("POST", path, body)
        return f"{path}/web"

    def test_may_get_other_labels(self, scene: Scene) -> None:
        path, executor = self.pod(scene), scene.ours("executor")
        body = {"metadata": {"labels": {"app": "isolated", "incidentcommander.io/isolated": "true"}}}
        told = executor.request("PATCH", path, body, MERGE_PATCH)
        assert told["metadata"]["labels"] == body["metadata"]["labels"]

    @pytest.mark.parametrize(
        ("path", "value"),
        [
            ("/spec/containers/0/image", "evil.example/web:1"),
            ("/spec/activeDeadlineSeconds", 1),
            ("/metadata/annotations", {"a": "b"}),
            ("/metadata/finalizers", ["example.com/stuck"]),
        ],
        ids=["image", "deadline", "annotations", "finalizers"],
    )
    def test_and_nothing_else(self, scene: Scene, path: str, value: object) -> None:
        patch = [{"op": "add", "path": path, "value": value}]
        executor = scene.ours("executor")
        message = refusal(executor.request, "PATCH", self.pod(scene), patch, "application/json-patch+json")
        assert "the executor may change labels of a pod only" in message


def test_only_an_unready_replica_set_may_be_scaled_and_only_to_zero(scene: Scene) -> None:
    plane, executor, labels = scene.installed.plane, scene.ours("executor"), {"app": "web"}
    path = f"/apis/apps/v1/namespaces/{scene.namespace}/replicasets"
    # The garbage collector ignores an owner whose API it does not know.
    owners = [{"apiVersion": "example.com/v1", "kind": "Deployment", "name": "web", "uid": "1"}]
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": POD}}
    for name, references in (("failing", owners), ("serving", owners), ("bare", [])):
        plane.request("POST", path, {"metadata": {"name": name, "ownerReferences": references}, "spec": spec})
    pods = f"/api/v1/namespaces/{scene.namespace}/pods"
    ready = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
    for _ in range(300):
        for pod in plane.request("GET", pods)["items"]:
            if pod["metadata"]["name"].startswith("serving"):
                plane.request("PATCH", f"{pods}/{pod['metadata']['name']}/status", ready, MERGE_PATCH)
        if plane.request("GET", f"{path}/serving")["status"].get("readyReplicas"):
            break
        time.sleep(0.2)
    zero = {"replicas": 0}
    edited = {**zero, "template": {"spec": {"hostname": "other"}}}
    for name, change in (("serving", zero), ("bare", zero), ("failing", {"replicas": 2}), ("failing", edited)):
        assert "may only scale" in refusal(executor.request, "PATCH", f"{path}/{name}", {"spec": change}, MERGE_PATCH)
    assert executor.request("PATCH", f"{path}/failing", {"spec": zero}, MERGE_PATCH)["spec"]["replicas"] == 0


def job(name: str) -> dict[str, Any]:
    spec = {"template": {"spec": {**POD, "restartPolicy": "Never"}}}
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name}, "spec": spec}


def autoscaler(scale_target: str) -> dict[str, Any]:
    reference = {"apiVersion": "apps/v1", "kind": "Deployment", "name": scale_target}
    spec = {"scaleTargetRef": reference, "minReplicas": 1, "maxReplicas": 2}
    return {"metadata": {"name": "web"}, "spec": spec}


CLAIM = {
    "metadata": {"name": "web"},
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
}
CRON_JOB = {"metadata": {"name": "web"}, "spec": {"schedule": "0 0 * * *", "jobTemplate": {"spec": job("web")["spec"]}}}
THERE: dict[str, dict[str, Any]] = {
    "/apis/apps/v1/namespaces/{}/deployments": deployment(),
    "/apis/autoscaling/v2/namespaces/{}/horizontalpodautoscalers": autoscaler("web"),
    "/apis/batch/v1/namespaces/{}/cronjobs": CRON_JOB,
    "/apis/batch/v1/namespaces/{}/jobs": job("web"),
    "/apis/networking.k8s.io/v1/namespaces/{}/networkpolicies": {
        "metadata": {"name": "web"},
        "spec": {"podSelector": {}},
    },
    "/api/v1/namespaces/{}/persistentvolumeclaims": CLAIM,
    "/api/v1/namespaces/{}/pods": {"metadata": {"name": "web"}, "spec": POD},
}
"""One of each kind that an action writes, by the path of its collection."""
MORE = (
    ("PATCH", "/apis/apps/v1/namespaces/{}/deployments/web/scale", {"spec": {"replicas": 1}}),
    ("PATCH", "/api/v1/namespaces/{}/pods/web/resize", {"spec": {"containers": [CONTAINER]}}),
    ("POST", "/api/v1/namespaces/{}/serviceaccounts/default/token", {"spec": {"expirationSeconds": 3600}}),
    ("POST", "/api/v1/namespaces/{}/secrets", {"metadata": {"name": "web"}}),
)
"""What no action does there either."""
REVERTS = {("POST", "horizontalpodautoscalers"), ("DELETE", "horizontalpodautoscalers"), ("PATCH", "networkpolicies")}
"""The requests that the policy for executor.revertObjects denies too. The API server reports only one denial."""


@pytest.fixture(scope="module")
def everywhere(installed_cluster: Installed) -> Iterator[Installed]:
    """The executor may do anything as far as RBAC goes, and one object of each kind is where it may write none."""
    plane, made = installed_cluster.plane, []
    with installed_cluster.mistaken_rights("executor"):
        for namespace in (OWN, *SYSTEM):
            for collection, body in THERE.items():
                plane.request("POST", collection.format(namespace), body)
                made.append(f"{collection.format(namespace)}/web")
        yield installed_cluster
        for path in made:
            # An eviction has taken the pod.
            with contextlib.suppress(ApiError):
                plane.request("DELETE", path, {"propagationPolicy": "Background"})


@pytest.mark.parametrize("namespace", [OWN, *SYSTEM])
class TestWhereTheExecutorMayNotWrite:
    def attempts(self) -> Iterator[tuple[str, str, object]]:
        for collection, body in THERE.items():
            yield "POST", collection, {**body, "metadata": {"name": "another"}}
            yield "PATCH", f"{collection}/web", {"metadata": {"labels": {"a": "b"}}}
            yield "DELETE", f"{collection}/web", None
        yield from MORE

    def test_whatever_an_action_writes_is_refused(self, everywhere: Installed, namespace: str) -> None:
        said = (
            "in its own namespace"
            if namespace == OWN
            else "unless the chart's value executor.systemNamespaces lists it"
        )
        executor = everywhere.service_account("executor")
        for method, path, body in self.attempts():
            content = [MERGE_PATCH] if method == "PATCH" else []
            message = refusal(executor.request, method, path.format(namespace), body, *content)
            is_denied_twice = (method, path.removesuffix("/web").rpartition("/")[2]) in REVERTS
            expected = [said, "executor.revertObjects applies only in"] if is_denied_twice else [said]
            assert any(text in message for text in expected), (method, path, message)

    def test_a_node_can_be_drained_of_its_pods_all_the_same(self, everywhere: Installed, namespace: str) -> None:
        path = f"/api/v1/namespaces/{namespace}/pods/web"
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "web", "namespace": namespace}}
        everywhere.service_account("executor").request("POST", f"{path}/eviction", body)
        with pytest.raises(ApiError, match="not found"):
            everywhere.plane.request("GET", path)


def test_where_workloads_live_it_may_write_all_of_them(everywhere: Installed, scene: Scene) -> None:
    executor = everywhere.service_account("executor")
    opt_in = {"metadata": {"labels": {LABEL_MANAGED: "true"}}}
    everywhere.plane.request("PATCH", f"/api/v1/namespaces/{scene.namespace}", opt_in, MERGE_PATCH)
    marked = {"metadata": {"name": "web", "annotations": {ANNOTATION_MADE_BY: "1"}}}
    hpas = f"/apis/autoscaling/v2/namespaces/{scene.namespace}/horizontalpodautoscalers?dryRun=All"

    def sees_label() -> bool:
        with contextlib.suppress(ApiError):
            return bool(executor.request("POST", hpas, autoscaler("web") | marked))
        return False

    wait("admission does not see the namespace's label", sees_label)
    for collection, body in THERE.items():
        path = collection.format(scene.namespace)
        executor.request("POST", path, body | marked)
        executor.request("PATCH", f"{path}/web", {"metadata": {"labels": {"a": "b"}}}, MERGE_PATCH)
        executor.request("DELETE", f"{path}/web")


def test_a_node_has_no_namespace_and_may_be_cordoned(everywhere: Installed) -> None:
    path = "/api/v1/nodes"
    everywhere.plane.request("POST", path, {"metadata": {"name": "executor-cordons"}})
    try:
        executor = everywhere.service_account("executor")
        executor.request("PATCH", f"{path}/executor-cordons", {"spec": {"unschedulable": True}}, MERGE_PATCH)
    finally:
        everywhere.plane.request("DELETE", f"{path}/executor-cordons")
