"""Nodes that take their pods with them."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.analysers.infrastructure.nodes import analyse
from incident_agents._diagnosis.engine import build_case, diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.analysers.infrastructure.test_components import waits
from tests.unit.agents.diagnosis.builders import (
    IMAGE,
    NOW,
    crash_looping,
    deployment,
    ended,
    event,
    evidence,
    incident,
    node,
    pod,
    replica_set,
    running,
    series,
    told,
    waiting,
)
from tests.unit.agents.diagnosis.shop import shop


def test_a_node_that_is_not_ready_is_the_cause_for_the_pods_on_it() -> None:
    web = deployment(ready=1)
    rs = replica_set(web, "6d4b75cb6d", ready=1)
    lost = pod(rs, "abcde")
    lost["status"]["conditions"] = [{"type": "Ready", "status": "False"}, {"type": "PodScheduled", "status": "True"}]
    well = pod(rs, "fghij", nodeName="node-b")
    found = diagnose(evidence(web, rs, lost, well, node("node-a", ready="Unknown"), node("node-b")), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts["node"], top.confidence >= 80) == (Cause.NODE_NOT_READY, "node-a", True), told(found)
    assert top.facts["reason"] == "NodeStatusUnknown"


def test_pressure_on_a_node_is_told_when_the_node_is_the_target() -> None:
    sick = node("node-a", DiskPressure="True")
    found = diagnose(evidence(sick), incident("KubeNodePressure"), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts["condition"]) == (Cause.NODE_PRESSURE, "DiskPressure"), told(found)


def test_a_pod_on_a_node_that_is_the_target_has_troubles_of_its_own() -> None:
    web = deployment(ready=0)
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    crashing = pod(rs, "abcde", crash_looping(restarts=9, last=ended(1, "Error")), nodeName="node-a")
    found = diagnose(evidence(node("node-a"), web, rs, crashing), incident(), NOW)
    assert found.hypotheses[0].summary.startswith("Node/node-a: healthy"), told(found)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_a_cordoned_node_that_is_the_target_can_be_uncordoned() -> None:
    found = diagnose(evidence(node("node-a", unschedulable=True)), incident("KubeNodeUnschedulable"), NOW)
    assert found.hypotheses[0].cause is Cause.NODE_CORDONED


def test_a_sick_node_elsewhere_does_not_explain_a_workload_that_is_not_on_it() -> None:
    web = deployment(ready=0)
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", running(ready=False, restarts=0))
    found = diagnose(evidence(web, rs, sick, node("node-a"), node("node-z", ready="Unknown")), incident(), NOW)
    assert all(h.confidence < 50 for h in found.hypotheses if h.cause is Cause.NODE_NOT_READY), told(found)


def test_without_a_target_a_sick_node_matters_only_where_something_runs_on_it() -> None:
    made = shop()
    made.nodes.append(node("node-z", ready="Unknown"))
    found = made.diagnose()
    assert all(h.confidence < 50 for h in found.hypotheses), told(found)
    made.nodes[0] = node("node-a", ready="Unknown")
    assert str(made.diagnose().hypotheses[0].object) == "Node/node-a"


@pytest.mark.parametrize("told_by_attachment", [True, False])
def test_a_node_that_is_gone_explains_the_volumes_that_are_still_attached_to_it(told_by_attachment: bool) -> None:
    made = shop()
    waits(made, "db")
    made.nodes += [node("node-y", ready="Unknown")]
    message = 'Multi-Attach error for volume "pv-1" Volume is already exclusively attached to one node'
    made.more.append(event(made.pods["db"], "FailedAttachVolume", message))
    if told_by_attachment:
        made.nodes += [node("node-z", ready="Unknown")]
        spec = {"nodeName": "node-y", "source": {"persistentVolumeName": "pv-1"}}
        attached = {"kind": "VolumeAttachment", "metadata": {"name": "csi-1"}, "spec": spec}
        seen = made.evidence()
        objects = {**seen.objects, kinds.VOLUME_ATTACHMENT.resource: (attached,)}
        found = diagnose(replace(seen, objects=objects), None, NOW)
    else:
        found = made.diagnose()
    assert str(found.hypotheses[0].object) == "Node/node-y", told(found)
    mount = next(h for h in found.hypotheses if h.cause is Cause.VOLUME_MOUNT_FAILED)
    assert mount.confidence < CONFIDENCE_THRESHOLD


def killed_pods(reason: str) -> tuple[Object, list[Object]]:
    web = deployment(ready=0)
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    return web, [rs, pod(rs, "abcde", crash_looping(code=137, last=ended(137, reason, lived=900)))]


def test_containers_killed_on_a_node_without_memory_are_not_blamed_on_their_program() -> None:
    web, others = killed_pods("Error")
    full = node("node-a")
    out = event(full, "SystemOOM", "System OOM encountered, victim process: web, pid: 4711")
    top, *others_said = diagnose(evidence(web, *others, full, out), incident(), NOW).hypotheses
    assert (top.cause, top.facts["reason"]) == (Cause.NODE_PRESSURE, "SystemOOM")
    assert top.confidence < 70, "its pods would fill the next node: nothing is moved"
    assert Cause.CRASH_LOOP not in [h.cause for h in others_said]


def test_a_node_whose_memory_ran_out_is_not_blamed_for_a_kill_at_a_containers_own_limit() -> None:
    web, others = killed_pods("OOMKilled")
    full = node("node-a")
    out = event(full, "SystemOOM", "System OOM encountered, victim process: batch, pid: 4711")
    found = diagnose(evidence(web, *others, full, out), incident(), NOW)
    assert Cause.NODE_PRESSURE not in [h.cause for h in found.hypotheses], told(found)


def test_an_image_that_does_not_fit_on_the_nodes_disk_is_no_fault_of_the_registry() -> None:
    web = deployment(ready=0)
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", waiting("ImagePullBackOff", "Back-off pulling image"), phase="Pending")
    why = f'Failed to pull image "{IMAGE}": failed to extract layer: write /var/lib/x: no space left on device'
    top = diagnose(evidence(web, rs, sick, node("node-a"), event(sick, "Failed", why)), incident(), NOW).hypotheses[0]
    assert (top.cause, top.facts["condition"], str(top.object)) == (Cause.NODE_PRESSURE, "DiskPressure", "Node/node-a")


def test_who_takes_the_memory_of_a_node_without_a_limit_is_named_and_not_who_is_killed_for_it() -> None:
    made = shop()
    made.nodes[0]["status"]["capacity"] = {"memory": "16Gi"}
    made.pods["web"]["status"]["containerStatuses"] = [crash_looping("web", code=137, last=ended(137, "OOMKilled"))]
    made.more.append(event(made.nodes[0], "SystemOOM", "System OOM encountered, victim process: web, pid: 4711"))
    made.pods["db"]["spec"]["containers"][0]["resources"] = {}
    labels = {"namespace": "shop", "pod": made.pods["db"]["metadata"]["name"], "container": "db"}
    measured = series("container_memory_working_set_bytes", [13.0 * 2**30] * 20, **labels)
    found = made.diagnose(series={"container_memory_working_set_bytes": measured.series})
    assert str(found.hypotheses[0].object) == "Deployment/shop/db", told(found)
    assert "has no memory limit and uses 13Gi on node node-a" in found.hypotheses[0].summary


def test_a_pod_that_cannot_end_on_a_silent_node_is_named_with_what_releases_it() -> None:
    web = deployment(ready=1)
    rs = replica_set(web, "6d4b75cb6d", ready=1)
    stuck = pod(rs, "abcde")
    stuck["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    top = diagnose(evidence(None, web, rs, stuck, node(ready="Unknown")), None, NOW).hypotheses[0]
    assert top.summary.endswith("(NodeStatusUnknown); pod web-6d4b75cb6d-abcde stays Terminating")
    assert "node.kubernetes.io/out-of-service" in top.facts["remedy"]


@pytest.mark.parametrize(("age", "is_affected"), [(3600, True), (1, False)])
def test_a_system_oom_does_not_explain_a_pod_that_was_created_later(age, is_affected):
    web, others = killed_pods("Error")
    api = deployment("api", ready=0)
    rs, full = replica_set(api, "7c5d86dc7f", ready=0), node("node-a")
    hung = pod(rs, "fghij", running("api", ready=False, age=age), age=age)
    oom = event(full, "SystemOOM", "System OOM encountered, victim process: web, pid: 4711")
    (finding,) = analyse(build_case(evidence(web, *others, api, rs, hung, full, oom), incident(), NOW))
    assert ("Deployment/shop/api" in finding.affected) is is_affected
