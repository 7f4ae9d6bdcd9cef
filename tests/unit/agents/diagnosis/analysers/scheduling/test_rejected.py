"""Pods that the kubelet refuses, though the scheduler gave them to its node."""

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, deployment, evidence, node, pod, replica_set

CPU = "Pod was rejected: Node didn't have enough resource: cpu, requested: 1000, used: 3500, capacity: 4000"
DEVICE = "Allocate failed due to no healthy devices present; cannot allocate unhealthy devices nvidia.com/gpu"


@pytest.mark.parametrize(
    ("reason", "message", "cause", "advice"),
    [
        ("OutOfcpu", CPU, Cause.NODE_PRESSURE, "has less free cpu"),
        ("UnexpectedAdmissionError", DEVICE, Cause.NODE_FAULTY, "device plugin for nvidia.com/gpu"),
    ],
)
def test_the_node_is_what_refuses_them(reason: str, message: str, cause: Cause, advice: str) -> None:
    web = deployment(replicas=1, ready=0)
    made = replica_set(web, "6d4b", replicas=1, ready=0)
    refused = []
    for n, suffix in enumerate(("aaaab", "aaaac", "aaaad")):
        one = pod(made, suffix, phase="Failed", age=60 + n)
        one["status"] = {"phase": "Failed", "reason": reason, "message": message}
        refused.append(one)
    top = diagnose(evidence(None, web, made, *refused, node()), None, NOW).hypotheses[0]
    assert (top.cause, str(top.object)) == (cause, "Node/node-a")
    assert advice in top.facts["remedy"]


@pytest.mark.parametrize(("bound", "advice"), [("node-a", "Replace nodeName"), ("", "If the template")])
def test_a_workload_that_may_name_its_node_is_to_leave_the_choice_to_the_scheduler(bound: str, advice: str) -> None:
    web = deployment(replicas=1, ready=0)
    made = replica_set(web, "6d4b", replicas=1, ready=0)
    web["spec"]["template"]["spec"]["nodeName"] = bound
    one = pod(made, "aaaab", phase="Failed", age=60, nodeName=bound)
    one["status"] = {"phase": "Failed", "reason": "OutOfcpu", "message": CPU}
    top = diagnose(evidence(None, web, made, one, node()), None, NOW).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.UNSCHEDULABLE_RESOURCES, "Deployment/shop/web")
    assert top.facts["remedy"].startswith(advice)
