"""Workloads made from custom resources: the resource is what people are told to change, by its own tool."""

from dataclasses import replace
from typing import Any

import pytest

from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    IMAGE,
    NOW,
    container,
    crash_looping,
    deployment,
    evidence,
    meta,
    node,
    pod,
    replica_set,
    running,
    template,
)


def custom(api_version: str, kind: str, name: str, *, owner: Object | None = None, **parts: Any) -> Object:
    return {"apiVersion": api_version, "kind": kind, "metadata": meta(name, owner=owner), "spec": {}, **parts}


def diagnosed(*objects: Object, read: tuple[Object, ...] = ()) -> Workup:
    """``read``: the custom resources that could be read."""
    found = evidence(None, *objects, node())
    more: dict[str, list[Object]] = {}
    for obj in read:
        kind = kinds.custom_kind(obj["apiVersion"], obj["kind"])
        assert kind is not None
        more.setdefault(kind.resource, []).append(obj)
    return run_diagnosis(replace(found, objects={**found.objects, **more}), None, NOW)


ROLLOUT = custom("argoproj.io/v1alpha1", "Rollout", "search", spec={"replicas": 2})


def release(owner: Object, hashed: str, image: str, revision: int, age: float) -> Object:
    made = replica_set(
        {**owner, "spec": {"template": template("search", container("search", image))}}, hashed, age=age, replicas=1
    )
    made["metadata"]["annotations"] = {"rollout.argoproj.io/revision": str(revision)}
    return made


@pytest.mark.parametrize("read", [(), (ROLLOUT,)], ids=["not-read", "read"])
def test_a_release_of_a_rollout_that_crashes_is_taken_back_by_its_own_tool(read: tuple[Object, ...]) -> None:
    old, new = release(ROLLOUT, "aaa", IMAGE, 20, 86400), release(ROLLOUT, "bbb", f"{IMAGE}-rc", 21, 600)
    crashes = pod(new, "x", crash_looping("search", code=2), age=500)
    top = diagnosed(old, new, pod(old, "a"), crashes, read=read).diagnosis.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.CRASH_AFTER_ROLLOUT, "Rollout/shop/search")
    assert top.facts["remedy"].endswith("kubectl argo rollouts abort search -n shop")
    assert "its ReplicaSets and pods" in top.facts["avoid"]


def test_what_an_operator_made_is_changed_in_the_resource_that_it_is_made_from() -> None:
    prometheus = custom("monitoring.coreos.com/v1", "Prometheus", "main")
    made = deployment("prometheus-main", replicas=1, ready=0)
    made["metadata"] = meta("prometheus-main", owner=prometheus, generation=1)
    owner = replica_set(made, "aaa", replicas=1, ready=0)
    killed = pod(owner, "x", crash_looping("prometheus-main", code=137, reason="OOMKilled"))
    top = diagnosed(made, owner, killed).diagnosis.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.MEMORY_LIMIT_TOO_LOW, "Prometheus/shop/main")
    assert "kubectl edit prometheus.monitoring.coreos.com main -n shop" in top.facts["remedy"]
    assert "Deployment/shop/prometheus-main is managed by Prometheus/shop/main" in top.summary


def test_the_topmost_resource_is_named_where_several_are_made_from_each_other() -> None:
    service = custom("serving.knative.dev/v1", "Service", "hello")
    revision = custom("serving.knative.dev/v1", "Revision", "hello-2", owner=service)
    made = deployment("hello-2-deployment", replicas=1, ready=0)
    made["metadata"] = meta("hello-2-deployment", owner=revision, generation=1)
    owner = replica_set(made, "aaa", replicas=1, ready=0)
    crashes = pod(owner, "x", crash_looping("hello-2-deployment"))
    top = diagnosed(made, owner, crashes, read=(service, revision)).diagnosis.hypotheses[0]
    assert top.object is not None
    assert (top.object.api_version, top.object.name) == ("serving.knative.dev/v1", "hello")


def test_pods_of_one_resource_are_one_workload() -> None:
    feed = custom("apps.kruise.io/v1alpha1", "CloneSet", "feed")
    found = diagnosed(pod(feed, "a", running("feed")), pod(feed, "b", running("feed")))
    assert found.verdict is Verdict.HEALTHY
    assert [w.ref for w in found.case.workloads] == ["CloneSet/shop/feed"]


def test_who_has_taken_a_deployment_over_scales_it_to_zero_on_purpose() -> None:
    scaled = custom("keda.sh/v1alpha1", "ScaledObject", "worker", spec={"scaleTargetRef": {"name": "worker"}})
    found = diagnosed(deployment("worker", replicas=0), read=(scaled,))
    assert [h.cause for h in found.diagnosis.hypotheses] == [Cause.UNKNOWN]


def test_a_resource_knows_why_its_pods_are_not_ready() -> None:
    said = {"type": "Ready", "status": "False", "reason": "NoSpace", "message": "Insufficient disk space detected"}
    cluster = custom("postgresql.cnpg.io/v1", "Cluster", "orders-db", status={"conditions": [said]})
    top = diagnosed(pod(cluster, "1", running("orders-db", ready=False)), read=(cluster,)).diagnosis.hypotheses[0]
    assert str(top.object) == "Cluster/shop/orders-db"
    assert "Insufficient disk space" in top.summary
