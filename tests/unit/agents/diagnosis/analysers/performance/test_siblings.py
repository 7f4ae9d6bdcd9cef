"""Pods of one workload on two nodes, of which those on one become slower. The series are generated."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis.builders import told
from tests.unit.agents.diagnosis.exporters import Levels, Load, Recorded, micrometer, node_exporter, together
from tests.unit.agents.diagnosis.shop import shop, tier

NAMES = ("web", "orders", "search")


def measured(slow: dict[str, Levels], *more: Recorded) -> Diagnosis:
    """Three workloads with a pod on each of two nodes; ``slow``: milliseconds before and after, by node and name."""
    made = shop()
    made.add("search", tier("search", "registry.example.com/search:1", 7000), 7000)
    found = []
    for name in NAMES:
        first = made.pods[name]
        second = {**first, "metadata": {**first["metadata"], "name": f"{name}-other", "uid": f"{name}-other"}}
        second["spec"] = {**first["spec"], "nodeName": "node-b"}
        first["spec"]["nodeName"] = "node-a"
        made.more.append(second)
        for node, pod in (("node-a", first), ("node-b", second)):
            latency = slow.get(f"{node} {name}", slow.get(node, (20.0, 20.0)))
            found.append(micrometer(name, Load(pod["metadata"]["name"], latency)))
    return made.diagnose(series=together(*found, *more))


def test_a_node_whose_pods_alone_became_slow_holds_packets_up() -> None:
    found = measured({"node-b": (20.0, 200.0)})
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NETWORK_LATENCY, "Node/node-b"), told(found)
    assert "on other nodes are not" in top.summary


def test_but_not_when_it_has_no_processor_left() -> None:
    busy = node_exporter("node-b", cpu=(30.0, 99.0))
    found = measured({"node-b": (20.0, 200.0)}, busy)
    assert all(h.cause is not Cause.NETWORK_LATENCY or h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), (
        told(found)
    )


@pytest.mark.parametrize("slow", [("node-b web",), ("node-b web", "node-a orders")])
def test_pods_that_are_slow_for_their_own_reasons_are_no_nodes_fault(slow: tuple[str, ...]) -> None:
    found = measured(dict.fromkeys(slow, (20.0, 200.0)))
    assert all("on other nodes are not" not in h.summary for h in found.hypotheses), told(found)
