"""Pods that a quota refuses."""

from dataclasses import replace

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    deployment,
    event,
    evidence,
    incident,
    log,
    meta,
    pod,
    replica_set,
    told,
)
from tests.unit.agents.diagnosis.fleet import STORE, at, fleet, has_env, speaks
from tests.unit.agents.diagnosis.shop import shop, tier

REFUSED = (
    'Error creating: pods "web-6d4b75cb6d-zzzzz" is forbidden: exceeded quota: team, '
    "requested: limits.memory=256Mi, used: limits.memory=512Mi, limited: limits.memory=512Mi"
)


def quota() -> Object:
    return {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": meta("team"),
        "spec": {"hard": {"limits.memory": "512Mi"}},
        "status": {"hard": {"limits.memory": "512Mi"}, "used": {"limits.memory": "512Mi"}},
    }


def test_the_quota_is_the_object_and_its_figures_are_facts() -> None:
    web = deployment(replicas=3, ready=2)
    web["status"] |= {"replicas": 2, "updatedReplicas": 2}
    rs = replica_set(web, "6d4b75cb6d", replicas=3)
    objects = [rs, pod(rs, "a"), pod(rs, "b"), quota(), event(rs, "FailedCreate", REFUSED)]
    found = diagnose(evidence(web, *objects), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 85) == (Cause.QUOTA_EXCEEDED, True), told(found)
    assert top.object is not None
    assert (top.object.kind, top.facts["quota"], top.facts["resource"]) == ("ResourceQuota", "team", "limits.memory")
    assert top.facts["hard"] == "limits.memory=512Mi"


def test_a_refusal_that_was_overcome_is_history() -> None:
    web = deployment()
    rs = replica_set(web, "6d4b75cb6d")
    objects = [rs, pod(rs, "a"), pod(rs, "b"), quota(), event(rs, "FailedCreate", REFUSED, age=1800)]
    found = diagnose(evidence(web, *objects), incident(), NOW)
    assert all(h.confidence < 50 for h in found.hypotheses), told(found)


def used_up(resource: str, hard: str, used: str) -> Object:
    return {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": meta("counts"),
        "spec": {"hard": {resource: hard}},
        "status": {"hard": {resource: hard}, "used": {resource: used}},
    }


def test_a_quota_of_services_explains_a_service_that_others_call_and_that_is_missing() -> None:
    made = shop()
    del made.services["orders"]
    made.more.append(used_up("services", "2", "2"))
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.facts["resource"], top.confidence >= 85) == (Cause.QUOTA_EXCEEDED, "services", True), told(
        found
    )


def test_a_quota_of_services_explains_a_second_service_of_a_store_that_several_call_and_that_is_missing() -> None:
    made = fleet()
    made.more.append(used_up("services", "12", "12"))
    for name in ("fleet-ticket", "fleet-seat", "fleet-wallet"):
        has_env(made, name, DB_HOST=f"{STORE}-standby", DB_PORT="3306")
        speaks(made, name, at(f"java.net.UnknownHostException: {STORE}-standby"))
    found = made.diagnose()
    assert found.hypotheses[0].cause is Cause.QUOTA_EXCEEDED, told(found)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses[1:]), told(found)


def test_a_quota_of_services_that_is_used_up_does_not_explain_one_callers_wrong_host() -> None:
    made = fleet()
    made.more.append(used_up("services", "12", "12"))
    has_env(made, "fleet-ticket", DB_HOST=f"{STORE}-leaders", DB_PORT="3306")
    speaks(made, "fleet-ticket", at(f"java.net.UnknownHostException: {STORE}-leaders"))
    assert made.diagnose().hypotheses[0].cause is Cause.DEPENDENCY_ADDRESS_WRONG, told(made.diagnose())


def test_a_quota_of_storage_explains_a_claim_that_is_missing() -> None:
    made = shop()
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "db-data"}}]
    waits = made.pods["db"]
    waits["spec"] |= {"volumes": volumes}
    waits["spec"].pop("nodeName")
    message = '0/2 nodes are available: persistentvolumeclaim "db-data" not found.'
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
    waits["status"] = {"phase": "Pending", "conditions": [condition]}
    made.without_endpoints("db")
    made.more.append(used_up("requests.storage", "1Gi", "0"))
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.facts["resource"]) == (Cause.QUOTA_EXCEEDED, "requests.storage"), told(found)


def test_a_quota_with_room_is_no_cause() -> None:
    made = shop()
    made.more.append(used_up("services", "10", "3"))
    assert all(h.confidence < 50 for h in made.diagnose().hypotheses)


def test_a_gateway_that_is_configured_to_call_it_misses_a_service_as_well() -> None:
    made = shop()
    made.add("edge", tier("edge", "nginx:1.27", 8080), 80)
    routes = "routes\npath /orders/\nto http://orders:8080\npath /\nto http://web:80"
    made.more.append({"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("edge"), "data": {"default": routes}})
    made.deployments["edge"]["spec"]["template"]["spec"]["volumes"] = [{"name": "c", "configMap": {"name": "edge"}}]
    made.pods["web"]["spec"]["containers"][0]["env"] = []
    del made.services["orders"]
    made.more.append(used_up("services", "3", "3"))
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.facts["resource"], top.confidence >= 85) == (Cause.QUOTA_EXCEEDED, "services", True), told(
        found
    )


def test_of_a_release_that_came_right_before_the_workload_is_what_is_to_be_mended() -> None:
    web = deployment(replicas=2, ready=2, revision=2)
    web["status"]["updatedReplicas"] = 0
    old = replica_set(web, "5f5b5f5b5f", revision=1, age=80000)
    old["spec"]["template"]["spec"]["containers"][0]["image"] = "registry.example.com/shop/web:1.3.0"
    new = replica_set(web, "6d4b75cb6d", revision=2, replicas=1, ready=0, age=120)
    refused = event(new, "FailedCreate", REFUSED)
    found = diagnose(evidence(web, old, new, pod(old, "a"), pod(old, "b"), quota(), refused), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.object and top.object.kind) == (Cause.QUOTA_EXCEEDED, "Deployment"), told(found)
    assert (top.facts["quota"], top.facts["servedRevision"]) == ("team", "1")


def test_who_makes_pods_itself_is_the_only_one_that_is_told() -> None:
    made = shop()
    line = 'WARN Failure executing: pods "report-exec-1" is forbidden: failed quota: team: must specify limits.cpu'
    made.logs.append(log(made.pods["orders"], *[line] * 3, container="orders"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.QUOTA_EXCEEDED, "Deployment/shop/orders")
    assert "limits.cpu" in top.facts["remedy"]


def test_a_quota_that_counts_many_more_pods_than_there_are_is_out_of_date() -> None:
    made = shop()
    line = 'pods "x" is forbidden: exceeded quota: team, requested: pods=1, used: pods=15k, limited: pods=15k'
    made.logs.append(log(made.pods["orders"], *[f"ERROR {line}"] * 3, container="orders"))
    top = made.diagnose().hypotheses[0]
    assert "there are only 3 pods" in top.summary
    assert "recreate ResourceQuota team" in top.facts["remedy"]
    unrelated_gap = replace(made.evidence(), gaps=("logs of 2 pods: timed out",))
    assert "there are only 3 pods" in diagnose(unrelated_gap, incident(), NOW).hypotheses[0].summary
    truncated = replace(made.evidence(), partial=("pods",))
    assert "there are only" not in diagnose(truncated, incident(), NOW).hypotheses[0].summary


def test_a_rollout_needs_no_room_of_its_own_also_where_only_the_deployment_says_that_all_serve() -> None:
    web = deployment()
    web["status"]["updatedReplicas"] = 0
    new = replica_set(web, "6d4b75cb6d", replicas=1, ready=0)
    top = diagnose(evidence(web, new, event(new, "FailedCreate", REFUSED)), incident(), NOW).hypotheses[0]
    assert "maxSurge 0 and maxUnavailable 1" in top.facts["remedy"]
