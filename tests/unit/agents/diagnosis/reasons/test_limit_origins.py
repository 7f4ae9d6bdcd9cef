"""Who set the limit at which a container is killed decides what helps."""

from typing import Any

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    NS,
    container,
    crash_looping,
    deployment,
    ended,
    evidence,
    incident,
    meta,
    pod,
    replica_set,
    template,
)

KILLED = crash_looping(restarts=6, last=ended(137, "OOMKilled", lived=45, since=40))


def limited(memory: str | None) -> dict[str, Any]:
    return {"resources": {"limits": {"memory": memory}} if memory else {}}


def verdict(
    *others: Object, written: str | None, has: str = "256Mi", before: str | None = None, noted: str = ""
) -> Hypothesis:
    """Of a pod that is killed at the limit that it has, while its template has another, or had one before."""
    web = deployment(ready=0, revision=2, template=template("web", container(**limited(written))))
    now = replica_set(web, "6d4b75cb6d", revision=2, ready=0, age=900)
    old = replica_set(
        web, "5f88c9d7b4", replicas=0, ready=0, template=template("web", container(**limited(before or written)))
    )
    sick = pod(now, "abcde", KILLED, containers=[container(**limited(has))])
    key = "vpaUpdates" if "updated by" in noted else "kubernetes.io/limit-ranger"
    sick["metadata"]["annotations"] = {key: noted}
    return diagnose(evidence(web, now, old, sick, *others), incident(), NOW).hypotheses[0]


def test_a_limit_that_an_autoscaler_lowered_is_raised_at_the_autoscaler() -> None:
    vpa = {
        "apiVersion": "autoscaling.k8s.io/v1",
        "kind": "VerticalPodAutoscaler",
        "metadata": meta("web-vpa"),
        "spec": {"targetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}},
    }
    updated = "Pod resources updated by web-vpa: container 0: cpu request, memory request, memory limit"
    found = verdict(vpa, written="2Gi", noted=updated)
    assert (found.cause, found.object and found.object.kind) == (Cause.MEMORY_LIMIT_TOO_LOW, "VerticalPodAutoscaler")
    assert "set by VerticalPodAutoscaler web-vpa instead of 2Gi" in found.summary
    assert "minAllowed.memory" in found.facts["remedy"]
    assert f"kubectl edit vpa web-vpa -n {NS}" in found.facts["remedy"]
    assert "suggestedMemoryLimit" not in found.facts, "nobody may raise what the autoscaler lowers again"


def test_an_autoscaler_that_left_the_limit_alone_is_not_to_blame() -> None:
    found = verdict(written="2Gi", noted="Pod resources updated by web-vpa: container 0: cpu request")
    assert (found.object and found.object.kind, "VerticalPod" in found.summary) == ("Deployment", False)


def test_a_default_of_the_namespace_gives_way_to_a_limit_of_its_own() -> None:
    limits = {
        "apiVersion": "v1",
        "kind": "LimitRange",
        "metadata": meta("tenants"),
        "spec": {"limits": [{"type": "Container", "default": {"memory": "256Mi"}}]},
    }
    said = "LimitRanger plugin set: memory request for container web; memory limit for container web"
    found = verdict(limits, written=None, noted=said)
    assert "default of LimitRange tenants" in found.summary
    assert found.facts["suggestedMemoryLimit"] == "512Mi"


def test_a_limit_that_the_newest_revision_lowered_is_at_least_what_it_was_before() -> None:
    found = verdict(written="256Mi", before="2Gi")
    assert "which the newest revision lowered from 2Gi" in found.summary
    assert found.facts["suggestedMemoryLimit"] == "2Gi"


def test_a_limit_that_was_always_there_or_was_raised_has_no_story() -> None:
    for before in ("256Mi", "128Mi"):
        assert "(limit of 256Mi)" in verdict(written="256Mi", before=before).summary
