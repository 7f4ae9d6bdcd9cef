"""DrainNode: the cordon, and which pods are to be moved."""

import pytest

from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.drain_node import MAX_PODS, pods_to_evict
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName, Op, Risk
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.test_evict_pod import declare_disposable, with_volume
from tests.unit.fixes.actions.workloads import node, plan, pod, refusal, workload
from tests.unit.fixes.planning.case import find, hypothesis, incident, runbook, situations

DRAIN = ActionName.DRAIN_NODE
SET, DAEMON = workload("StatefulSet"), workload("DaemonSet")


def around(*pods: Object) -> dict[str, list[Object]]:
    return {"nodes": [node(), node("n2"), node("n3")], "pods": list(pods)}


def moved(*pods: Object) -> list[str]:
    return [p["metadata"]["name"] for p in pods_to_evict(Situation(target=node(), related=around(*pods)))]


def test_the_step_is_a_cordon_that_the_undo_takes_away() -> None:
    step = plan(DRAIN, node(), around(pod("web-0", SET)))
    assert [(op.op, op.path, op.value) for op in step.operations] == [(Op.ADD, "/spec/unschedulable", "true")]
    assert [op.op for op in step.undo.operations] == [Op.REMOVE]
    assert step.risk is Risk.MEDIUM


def test_it_does_not_change_while_pods_come_and_go() -> None:
    assert plan(DRAIN, node(), around()) == plan(DRAIN, node(), around(pod("web-0", SET)))


def test_the_floor_of_nodes_holds_as_for_a_cordon() -> None:
    assert refusal(DRAIN, node(), {"nodes": [node(), node("n2")], "pods": []}) == "TooFewNodes"
    assert refusal(DRAIN, node(cordoned=True), around()) == "NothingToChange"
    assert refusal(DRAIN, node(), {"nodes": [node()]}, bounds=Bounds(min_healthy_percent=0)) == "TooFewNodes"


def test_pods_of_daemon_sets_and_kubelets_and_those_that_ended_stay() -> None:
    going = pod("web-9", SET)
    going["metadata"]["deletionTimestamp"] = "2026-03-01T11:59:00Z"
    done = pod("web-8", SET, phase="Succeeded")
    others = pod("agent", DAEMON), pod("kube-proxy", node()), going, done
    assert moved(pod("web-1", SET), pod("web-0", SET), *others) == ["web-0", "web-1"]


@pytest.mark.parametrize(
    ("pods", "reason"),
    [
        ([pod("web-0", SET), pod("alone")], "UnmanagedPod"),
        ([pod("agent", DAEMON)], "NothingToEvict"),
        ([], "NothingToEvict"),
        ([pod(f"web-{n}", SET) for n in range(MAX_PODS + 1)], "TooManyPods"),
    ],
)
def test_a_node_that_cannot_be_drained_whole_is_refused(pods: list[Object], reason: str) -> None:
    with pytest.raises(Refusal) as refused:
        moved(*pods)
    assert refused.value.reason == reason


@pytest.mark.parametrize(("names", "reasons"), [("scratch", []), ("cache", ["LocalData"])])
def test_a_pod_with_an_empty_dir_is_moved_only_if_the_volume_is_disposable(names: str, reasons: list[str]) -> None:
    holder = declare_disposable(with_volume(emptyDir={}), names)
    related = around(holder, *(pod(f"web-{n}", SET) for n in (1, 2))) | {"statefulsets.apps": [SET]}
    found = find(
        runbook("drain", {"action": "DrainNode", "actOn": "Object"}, match={"causes": ["NodePressure"]}),
        incident=incident(node()),
        hypotheses=[hypothesis(Cause.NODE_PRESSURE, 97, object=build_target_ref(node()), facts={"node": "n1"})],
        situations=situations(Situation(node(), around(holder)), Situation(holder, related)),
        policy=None,
    )
    assert ([declined.reason for declined in found.declined], bool(found.plans)) == (reasons, not reasons)
