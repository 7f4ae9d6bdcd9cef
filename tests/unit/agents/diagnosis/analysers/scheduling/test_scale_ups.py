"""Why the autoscaler of nodes does not help a pod that finds no node."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import NOW, deployment, event, evidence, incident, node, pending, replica_set

FULL = (
    "0/2 nodes are available: 2 Insufficient cpu. preemption: 0/2 nodes are available: 2 No preemption victims found."
)


def first(
    *said: tuple[str, str], message: str = FULL, nodes: tuple[Object, ...] = (node(), node("node-b"))
) -> Hypothesis:
    web = deployment(ready=0, replicas=1)
    made = replica_set(web, "6d4b75cb6d", replicas=1, ready=0)
    waits = pending(made, "abcde", message)
    events = [event(waits, reason, text, age=30 + n) for n, (reason, text) in enumerate(said)]
    return diagnose(evidence(web, made, waits, *events, *nodes), incident(), NOW).hypotheses[0]


@pytest.mark.parametrize(
    ("said", "reason", "advice"),
    [
        (
            ("NotTriggerScaleUp", "pod didn't trigger scale-up: 1 max node group size reached"),
            "GroupAtMaximum",
            "Raise the maximum size of the node group",
        ),
        (
            ("NotTriggerScaleUp", "pod didn't trigger scale-up: 2 Insufficient memory"),
            "NodeUnsuited",
            "requests, selector or tolerations",
        ),
        (
            (
                "FailedScheduling",
                'Failed to schedule pod, all available instance types exceed limits for nodepool: "x"',
            ),
            "PoolAtLimit",
            "spec.limits of the NodePool",
        ),
        (("TriggeredScaleUp", "pod triggered scale-up: [{ng-1 2->3 (max: 5)}]"), None, "Wait for the new node"),
    ],
)
def test_what_the_autoscaler_says_decides_what_helps(said: tuple[str, str], reason: str | None, advice: str) -> None:
    top = first(said)
    assert (top.cause, top.facts.get("reason")) == (Cause.UNSCHEDULABLE_RESOURCES, reason), top.summary
    assert advice in top.facts["remedy"]


def test_why_the_cloud_refused_says_more_than_that_it_is_not_asked_again_yet() -> None:
    top = first(
        ("NotTriggerScaleUp", "pod didn't trigger scale-up: 1 in backoff after failed scale-up"),
        (
            "FailedScaleUp",
            "Node scale up in zones a associated with this pod failed: GCE quota exceeded. Pod is at risk",
        ),
    )
    assert top.facts["reason"] == "MachineRefused"
    assert "GCE quota exceeded" in top.summary


def test_a_request_that_no_node_could_hold_is_not_helped_by_more_nodes() -> None:
    small = (node(), node("node-b"))
    for one in small:
        one["status"]["allocatable"]["cpu"] = "50m"
    assert "Lower the request for cpu" in first(nodes=small).facts["remedy"]


def test_a_device_that_no_node_offers_is_looked_for_at_its_plugin() -> None:
    top = first(message="0/2 nodes are available: 2 Insufficient nvidia.com/gpu.")
    assert "device plugin" in top.facts["remedy"]


def test_a_taint_that_somebody_takes_off_is_not_to_be_tolerated() -> None:
    taint = "node.cloudprovider.kubernetes.io/uninitialized"
    top = first(message=f"0/2 nodes are available: 2 node(s) had untolerated taint {{{taint}: true}}.")
    assert top.cause is Cause.UNSCHEDULABLE_TAINT
    assert "cloud controller manager" in top.facts["remedy"]


def test_who_was_preempted_is_told_so() -> None:
    top = first(("Preempted", "Preempted by pod 12ab on node node-a"))
    assert "preempted by a pod of higher priority" in top.summary
    assert "PriorityClass" in top.facts["remedy"]


def test_a_node_that_was_asked_for_long_ago_will_not_come_by_itself() -> None:
    web = deployment(ready=0, replicas=1)
    made = replica_set(web, "6d4b75cb6d", replicas=1, ready=0)
    waits = pending(made, "abcde", FULL)
    asked = event(waits, "TriggeredScaleUp", "pod triggered scale-up: [{ng-1 2->3 (max: 5)}]", age=2400)
    found = evidence(web, made, waits, asked, node())
    assert "40 min ago, but none has joined" in diagnose(found, incident(), NOW).hypotheses[0].summary
    line = "Status Reason: The image id 'ami-1' does not exist. Launching EC2 instance failed."
    found = replace(found, notes=(Note("activities", (line,)),))
    assert "The image id 'ami-1' does not exist" in diagnose(found, incident(), NOW).hypotheses[0].facts["remedy"]


def test_without_addresses_no_machine_of_another_kind_helps() -> None:
    said = "Node scale up in zones a, b associated with this pod failed: IP space exhausted. Pod is at risk."
    top = first(("FailedScaleUp", said))
    assert top.facts["reason"] == "AddressesUsedUp"
    assert "Add a pod IP range" in top.facts["remedy"]


@pytest.mark.parametrize(
    "said",
    [
        ("FailedScaleUp", "Node scale up in zones a associated with this pod failed: GCE out of resources. Pod is"),
        ("FailedToScaleUpGroup", "Scale-up failed for group gpu: InsufficientInstanceCapacity - none in zone a"),
    ],
)
def test_no_quota_helps_where_the_zone_has_no_machines(said: tuple[str, str]) -> None:
    remedy = first(said).facts["remedy"]
    assert remedy.startswith("Allow other machine types and zones")


POOL = "Failed to schedule pod, all available instance types exceed limits for nodepool: spot"


@pytest.mark.parametrize("message", ["", POOL])
@pytest.mark.parametrize("more", [(), (("FailedScheduling", FULL),)])
def test_karpenters_event_is_not_taken_for_the_schedulers(message: str, more: tuple[tuple[str, str], ...]) -> None:
    top = first(("FailedScheduling", POOL), *more, message=message, nodes=())
    assert (top.cause, top.facts.get("reason")) == (Cause.UNSCHEDULABLE_RESOURCES, "PoolAtLimit")
    assert ("Insufficient cpu" in top.summary) is bool(more)


def test_the_disk_of_a_group_without_nodes_may_be_unknown_to_the_autoscaler() -> None:
    top = first(("NotTriggerScaleUp", "pod didn't trigger scale-up: 3 Insufficient ephemeral-storage"))
    assert "node-template/resources/ephemeral-storage" in top.facts["remedy"]
    assert top.facts["remedy"].endswith("request less.")
