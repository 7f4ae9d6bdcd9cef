"""Pods that find no node."""

import pytest

from incident_agents._diagnosis.analysers.scheduling.messages import parse
from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    crash_looping,
    deployment,
    event,
    evidence,
    incident,
    merged,
    meta,
    node,
    pending,
    pod,
    replica_set,
    template,
    told,
)
from tests.unit.agents.diagnosis.shop import shop

NO_USE = "preemption: 0/4 nodes are available: 4 Preemption is not helpful for scheduling."


def stuck(message: str, *, web: Object | None = None) -> tuple[Object, list[Object]]:
    web = web or deployment(ready=0)
    rs = replica_set(web, "6d4b75cb6d", ready=0, age=400)
    return web, [rs, pending(rs, "abcde", message), node("node-a"), node("node-b")]


@pytest.mark.parametrize(
    ("message", "cause", "facts"),
    [
        (
            f"0/4 nodes are available: 1 node(s) had untolerated taint {{node-role.kubernetes.io/control-plane: }}, "
            f"3 Insufficient memory. {NO_USE}",
            Cause.UNSCHEDULABLE_RESOURCES,
            {"resource": "memory", "requested": "64Gi"},
        ),
        (
            f"0/4 nodes are available: 1 node(s) had untolerated taint {{node-role.kubernetes.io/control-plane: }}, "
            f"3 node(s) didn't match Pod's node affinity/selector. {NO_USE}",
            Cause.UNSCHEDULABLE_AFFINITY,
            {"constraint": "nodeAffinity"},
        ),
        (
            f"0/4 nodes are available: 4 node(s) had untolerated taint {{dedicated: batch}}. {NO_USE}",
            Cause.UNSCHEDULABLE_TAINT,
            {"taint": "dedicated: batch"},
        ),
        (
            "0/4 nodes are available: pod has unbound immediate PersistentVolumeClaims. not found. " + NO_USE,
            Cause.UNSCHEDULABLE_VOLUME,
            {},
        ),
        (
            "0/4 nodes are available: 4 node(s) didn't match pod anti-affinity rules. " + NO_USE,
            Cause.UNSCHEDULABLE_AFFINITY,
            {"constraint": "podAntiAffinity"},
        ),
    ],
)
def test_the_schedulers_reason_is_the_cause(message: str, cause: Cause, facts: dict[str, str]) -> None:
    hungry = container("web", resources={"requests": {"memory": "64Gi"}})
    web, objects = stuck(message, web=deployment(ready=0, template=template("web", hungry)))
    found = diagnose(evidence(web, *objects), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 80) == (cause, len(found.hypotheses) == 1), told(found)
    assert facts.items() <= top.facts.items()


def test_the_taint_of_the_control_plane_is_the_reason_only_when_there_is_no_other() -> None:
    reasons = parse(
        "0/1 nodes are available: 1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }."
    )
    assert [(r.cause, r.background) for r in reasons] == [(Cause.UNSCHEDULABLE_TAINT, True)]


def test_a_claim_that_does_not_exist_is_named() -> None:
    web, objects = stuck('0/2 nodes are available: persistentvolumeclaim "data" not found. ' + NO_USE)
    top = diagnose(evidence(web, *objects), incident(), NOW).hypotheses[0]
    assert (top.cause, top.facts["claim"]) == (Cause.UNSCHEDULABLE_VOLUME, "data")


def test_a_cordoned_node_is_what_is_to_be_acted_on() -> None:
    web, objects = stuck("0/2 nodes are available: 1 node(s) were unschedulable, 1 Too many pods. " + NO_USE)
    objects[2:] = [node("node-a", unschedulable=True), node("node-b")]
    found = diagnose(evidence(web, *objects), incident(), NOW)
    cordoned = next(h for h in found.hypotheses if h.cause is Cause.NODE_CORDONED)
    assert cordoned.object is not None
    assert (cordoned.object.kind, cordoned.object.name, cordoned.facts) == (
        "Node",
        "node-a",
        {"node": "node-a", "dependent": "Deployment/web"},
    )


def test_a_node_that_is_not_ready_stands_above_the_taint_that_it_brings() -> None:
    said = "0/2 nodes are available: 2 node(s) had untolerated taint {node.kubernetes.io/unreachable: }. " + NO_USE
    web, objects = stuck(said)
    objects[2:] = [node("node-a", ready="Unknown"), node("node-b", ready="Unknown")]
    found = diagnose(evidence(web, *objects), incident(), NOW)
    assert found.hypotheses[0].cause is Cause.NODE_NOT_READY, told(found)
    assert found.hypotheses[0].object is not None
    assert found.hypotheses[0].object.kind == "Node"


def test_a_claim_that_is_pending_explains_why_its_pod_is() -> None:
    web, objects = stuck("0/2 nodes are available: pod has unbound immediate PersistentVolumeClaims. " + NO_USE)
    objects[1]["spec"]["volumes"] = [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}]
    claim = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": meta("data"),
        "spec": {"storageClassName": "fast", "accessModes": ["ReadWriteOnce"]},
        "status": {"phase": "Pending"},
    }
    found = diagnose(evidence(web, *objects, claim), incident(), NOW)
    assert found.hypotheses[0].cause is Cause.VOLUME_CLAIM_PENDING, told(found)
    assert "storage class fast does not exist" in found.hypotheses[0].summary
    assert found.hypotheses[1].cause is Cause.UNSCHEDULABLE_VOLUME


def labelled(name: str, *, unschedulable: bool = False, taint: str = "", **labels: str) -> Object:
    found = node(name, unschedulable=unschedulable)
    found["metadata"]["labels"] = {"kubernetes.io/hostname": name, **labels}
    if taint:
        found["spec"]["taints"] = [{"key": taint, "value": "true", "effect": "NoSchedule"}]
    return found


@pytest.mark.parametrize(
    ("why", "second", "cause"),
    [
        ("1 node(s) were unschedulable", labelled("node-b", unschedulable=True, disk="ssd"), Cause.NODE_CORDONED),
        (
            "1 node(s) had untolerated taint {dedicated: true}",
            labelled("node-b", taint="dedicated", disk="ssd"),
            Cause.UNSCHEDULABLE_TAINT,
        ),
    ],
)
def test_what_keeps_the_pod_from_the_nodes_that_it_asks_for_is_the_reason(
    why: str, second: Object, cause: Cause
) -> None:
    message = f"0/3 nodes are available: {why}, 2 node(s) didn't match Pod's node affinity/selector. {NO_USE}"
    web, objects = stuck(message, web=deployment(ready=0, template=template("web", nodeSelector={"disk": "ssd"})))
    objects[2:] = [labelled("node-a", disk="hdd"), second, labelled("node-c", disk="hdd")]
    found = diagnose(evidence(web, *objects), incident(), NOW)
    assert (found.hypotheses[0].cause, found.hypotheses[0].confidence >= 85) == (cause, True), told(found)


def test_a_cordoned_control_plane_is_not_what_an_ordinary_pod_waits_for() -> None:
    message = f"0/2 nodes are available: 1 node(s) were unschedulable, 1 Insufficient cpu. {NO_USE}"
    web, objects = stuck(message)
    first = labelled("node-a", unschedulable=True, **{"node-role.kubernetes.io/control-plane": ""})
    objects[2:] = [first, labelled("node-b")]
    found = diagnose(evidence(web, *objects), incident(), NOW)
    assert [h.cause for h in found.hypotheses][:1] == [Cause.UNSCHEDULABLE_RESOURCES], told(found)
    assert Cause.NODE_CORDONED not in {h.cause for h in found.hypotheses}


def test_an_affinity_that_leaves_only_the_cordoned_control_plane_is_the_cause() -> None:
    terms = [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "NotIn", "values": ["node-b"]}]}]
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}
    spec = template("web", affinity={"nodeAffinity": required})
    refused = "1 node(s) didn't match Pod's node affinity/selector, 1 node(s) were unschedulable."
    web, objects = stuck(f"0/2 nodes are available: {refused} {NO_USE}", web=deployment(ready=0, template=spec))
    names = {name: {"kubernetes.io/hostname": name} for name in ("node-a", "node-b")}
    control = names["node-a"] | {"node-role.kubernetes.io/control-plane": ""}
    objects[2:] = [labelled("node-a", unschedulable=True, **control), labelled("node-b", **names["node-b"])]
    found = diagnose(evidence(web, *objects), incident(), NOW)
    assert found.hypotheses[0].cause is Cause.UNSCHEDULABLE_AFFINITY, told(found)


def test_of_selector_and_affinity_the_one_that_leaves_no_node_is_named() -> None:
    terms = [{"matchExpressions": [{"key": "zone", "operator": "In", "values": ["c"]}]}]
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}
    spec = template("web", nodeSelector={"disk": "ssd"}, affinity={"nodeAffinity": required})
    message = f"0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector. {NO_USE}"
    web, objects = stuck(message, web=deployment(ready=0, template=spec))
    objects[2:] = [labelled("node-a", disk="ssd", zone="a")]
    found = diagnose(evidence(web, *objects), incident(), NOW)
    assert found.hypotheses[0].facts["constraint"] == "nodeAffinity"


def test_a_volume_on_a_cordoned_node_means_that_node() -> None:
    said = "1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node affinity."
    web, objects = stuck(f"0/3 nodes are available: {said} {NO_USE}")
    waits = next(o for o in objects if o["kind"] == "Pod")
    waits["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    local = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["node-a"]}
    affinity = {"required": {"nodeSelectorTerms": [{"matchExpressions": [local]}]}}
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta("data")}
    claim |= {"spec": {"volumeName": "disk"}, "status": {"phase": "Bound"}}
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"}}
    volume |= {"spec": {"nodeAffinity": affinity}}
    nodes = [node("node-a", unschedulable=True), node("node-b"), node("node-c")]
    found = diagnose(evidence(web, *objects[:2], claim, volume, *nodes), incident(), NOW)
    top = found.hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.name) == (Cause.NODE_CORDONED, "node-a"), told(found)


@pytest.mark.parametrize(
    ("before", "way_back"),
    [({"resources": {"requests": {"memory": "64Mi"}}}, "1"), ({"image": "registry.example.com/shop/web:1.3.0"}, None)],
    ids=["it requests more since", "it requests as much as ever"],
)
def test_a_release_is_taken_back_for_want_of_room_only_if_it_asks_for_more(
    before: dict[str, object], way_back: str | None
) -> None:
    web = deployment(revision=2, ready=2)
    web["status"]["updatedReplicas"] = 1
    old = replica_set(web, "5f5b5f5b5f", revision=1, template=template("web", container() | before))
    new = replica_set(web, "6d4b75cb6d", revision=2, replicas=1, ready=0, age=400)
    waits = pending(new, "abcde", f"0/2 nodes are available: 2 Insufficient memory. {NO_USE}")
    found = diagnose(evidence(web, old, new, pod(old, "a"), pod(old, "b"), waits, node("node-a")), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts.get("servedRevision")) == (Cause.UNSCHEDULABLE_RESOURCES, way_back), told(found)


@pytest.mark.parametrize(
    ("key", "place", "remedy"),
    [
        ("topology.kubernetes.io/zone", "zone z-3", "Add a node in zone z-3"),
        ("topology.ebs.csi.aws.com/zone", "zone z-3", "Add a node in zone z-3"),
        ("kubernetes.io/hostname", "node z-3", "Restore node z-3"),
        ("kubernetes.io/hostname", "node node-a", "Check why the pod cannot run on node node-a"),
    ],
)
def test_where_the_volume_is_that_no_node_can_reach_is_said(key: str, place: str, remedy: str) -> None:
    web, objects = stuck(f"0/2 nodes are available: 2 node(s) had volume node affinity conflict. {NO_USE}")
    objects[1]["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta("data")}
    claim |= {"spec": {"volumeName": "disk"}, "status": {"phase": "Bound"}}
    terms = [{"matchExpressions": [{"key": key, "operator": "In", "values": [place.split()[1]]}]}]
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"}}
    volume |= {"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": terms}}}}
    top = diagnose(evidence(web, *objects, claim, volume), incident(), NOW).hypotheses[0]
    assert top.cause is Cause.UNSCHEDULABLE_VOLUME
    assert f"whose volume is tied to {place}" in top.summary
    assert top.facts["remedy"].startswith(remedy)


def test_a_volume_that_was_made_before_a_node_was_chosen_is_made_anew() -> None:
    web, objects = stuck(f"0/2 nodes are available: 2 node(s) had volume node affinity conflict. {NO_USE}")
    objects[1]["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    first = event(objects[1], "FailedScheduling", "0/2 nodes: pod has unbound immediate PersistentVolumeClaims.")
    top = diagnose(evidence(web, *objects, first), incident(), NOW).hypotheses[0]
    assert "WaitForFirstConsumer" in top.facts["remedy"]
    assert "has used" in top.facts["avoid"]


@pytest.mark.parametrize(("default", "object_"), [(True, "PriorityClass/reports"), (False, "Deployment/shop/web")])
def test_who_took_the_place_of_a_pod_is_told_with_what_puts_him_first(default: bool, object_: str) -> None:
    web, objects = stuck(f"0/2 nodes are available: 2 Insufficient cpu. {NO_USE}")
    taker = pod(replica_set(deployment("night"), "7f9c8d5b44"), "fghij", priorityClassName="reports")
    taker["metadata"]["uid"] = "23811d28-cdf5-4468-afea-7dcb9ffd6de8"
    class_ = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": meta("reports", age=432000)}
    class_["metadata"].pop("namespace", None)
    gone = pod(objects[0], "zzzzz")
    taken = event(gone, "Preempted", f"Preempted by pod {taker['metadata']['uid']} on node node-a")
    more = [taker, class_ | {"value": 1000000, "globalDefault": default}, taken]
    top = diagnose(evidence(None, web, *objects, *more), incident(), NOW).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.UNSCHEDULABLE_RESOURCES, object_)
    assert "which has a higher priority (PriorityClass reports)" in top.summary
    assert ("globalDefault" in top.facts["remedy"]) is default


def test_a_placeholder_waits_as_it_should() -> None:
    web, objects = stuck(f"0/2 nodes are available: 2 Insufficient cpu. {NO_USE}")
    objects[1]["spec"]["priority"] = -10
    found = diagnose(evidence(None, web, *objects), None, NOW)
    assert found.healthy is not False
    assert Cause.UNSCHEDULABLE_RESOURCES not in {one.cause for one in found.hypotheses}


def test_who_has_a_port_of_the_nodes_already_is_named() -> None:
    web, objects = stuck(
        f"0/2 nodes are available: 2 node(s) didn't have free ports for the requested pod ports. {NO_USE}"
    )
    taken = [{"containerPort": 9100, "hostPort": 9100}]
    objects[1]["spec"]["containers"][0]["ports"] = taken
    other = pod(replica_set(deployment("agent"), "7f9c8d5b44"), "fghij")
    other["spec"]["containers"][0]["ports"] = taken
    found = diagnose(evidence(None, web, *objects, deployment("agent"), other), incident(), NOW).hypotheses[0]
    assert "already uses host port 9100" in found.facts["remedy"]


def test_a_crowd_that_has_reserved_most_of_the_room_is_told() -> None:
    made = shop()
    for one in made.nodes:
        one["status"]["allocatable"] = {"cpu": "4", "memory": "16Gi", "pods": "110"}
    for n in range(20):
        demo = merged(made.pods["db"], {"metadata": {"name": f"demo-{n}", "namespace": "demos", "uid": f"d-{n}"}})
        demo["spec"]["containers"][0]["resources"] = {"requests": {"memory": "1Gi"}}
        made.pods[f"demo-{n}"] = demo
    made.pods["web"] = pending(made.more[2], "abcde", "0/2 nodes are available: 2 Insufficient memory.")
    found = next(h for h in made.diagnose().hypotheses if h.cause is Cause.UNSCHEDULABLE_RESOURCES)
    assert "20 pods (such as demo-0 in namespace demos) have reserved 62% of it" in found.summary


def test_a_cordoned_node_with_room_comes_before_the_full_ones() -> None:
    said = "0/3 nodes are available: 2 Insufficient memory, 1 node(s) were unschedulable. " + NO_USE
    web, objects = stuck(said)
    objects[2:] = [node("node-a", unschedulable=True), node("node-b"), node("node-c")]
    top = diagnose(evidence(web, *objects), incident(), NOW).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NODE_CORDONED, "Node/node-a")


def test_devices_that_a_node_does_not_report_are_the_matter_of_their_plugin() -> None:
    made = shop()
    made.add("gpu-device-plugin", container("plugin", "registry.example.com/gpu-device-plugin:1"), 80)
    made.pods["gpu-device-plugin"]["status"]["containerStatuses"] = [crash_looping(name="plugin")]
    said = "0/2 nodes are available: 2 Insufficient example.com/gpu. " + NO_USE
    trainer, objects = stuck(said, web=deployment("trainer", ready=0))
    made.more += [trainer, *objects[:2]]
    assert str(made.diagnose().hypotheses[0].object) == "Deployment/shop/gpu-device-plugin"
