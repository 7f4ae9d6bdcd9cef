"""Autoscalers that cannot scale for want of a request, and budgets that never let a pod go."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    deployment,
    evidence,
    incident,
    meta,
    node,
    pod,
    replica_set,
    running,
    template,
)


def test_an_autoscaler_that_counts_the_pods_of_others_is_told_whose() -> None:
    web = deployment()
    owner = replica_set(web, "aaa")
    job: Object = {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": meta("reindex"),
        "spec": {"template": template("web")},
        "status": {"active": 1},
    }
    said = "failed to get cpu utilization: missing request for cpu in container reindex of Pod reindex-x"
    hpa: Object = {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": meta("web"),
        "spec": {"maxReplicas": 9, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}},
        "status": {
            "conditions": [
                {"type": "ScalingActive", "status": "False", "reason": "FailedGetResourceMetric", "message": said}
            ]
        },
    }
    others = pod(job, "x", running("reindex"))
    found = evidence(None, web, owner, pod(owner, "a"), pod(owner, "b"), job, others, hpa, node())
    top = diagnose(found, incident(), NOW).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.HPA_CANNOT_SCALE, "Job/shop/reindex")
    assert "its selector app=web matches the pods of Job/shop/reindex as well" in top.summary
    assert "do not match app=web" in top.facts["remedy"]


def movable(
    limit: dict[str, Any], *, healthy: int = 1, cordoned: bool = True, other: Object | None = None, **spec: Any
) -> str | None:
    """The Deployment that may be moved off the node on which its only pod is."""
    web = deployment(replicas=1, template=template("web", **spec))
    owner = replica_set(web, "aaa", replicas=1, template=template("web", **spec))
    budget: Object = {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": meta("web"),
        "spec": {**limit, "selector": {"matchLabels": {"app": "web"}}},
        "status": {"disruptionsAllowed": 0, "expectedPods": 1, "desiredHealthy": 1, "currentHealthy": healthy},
    }
    nodes = [node(unschedulable=cordoned), other or node("node-b")]
    found = diagnose(evidence(None, web, owner, pod(owner, "a"), budget, *nodes), incident(), NOW)
    blocked = [h for h in found.hypotheses if h.cause is Cause.DISRUPTION_BLOCKED]
    return blocked[0].facts.get("movableDeployment") if blocked else None


ONE = {"minAvailable": 1}


@pytest.mark.parametrize("limit", [ONE, {"maxUnavailable": 0}, {"minAvailable": "100%"}])
def test_a_deployment_whose_budget_blocks_its_own_drain_can_be_moved(limit: dict[str, Any]) -> None:
    assert movable(limit) == "web"


@pytest.mark.parametrize(
    "changed",
    [
        {"limit": {"maxUnavailable": 1}},
        {"healthy": 0},
        {"cordoned": False},
        {"other": node("node-b", unschedulable=True)},
        {"other": node("node-b", ready="False")},
        {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]},
        {"volumes": [{"name": "data", "emptyDir": {}}]},
        {"nodeSelector": {"disk": "fast"}},
    ],
    ids=["a budget that lets go", "ill", "no drain", "no other node", "another is down", "a claim", "local", "bound"],
)
def test_otherwise_it_is_left_to_people(changed: dict[str, Any]) -> None:
    assert movable(**{"limit": ONE, **changed}) is None
