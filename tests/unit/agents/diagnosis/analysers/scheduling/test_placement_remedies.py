"""A pod that its own rules keep from every node is told which rule, and how to loosen it."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from tests.unit.agents.diagnosis.builders import NOW, deployment, evidence, incident, pending, pod, replica_set
from tests.unit.agents.diagnosis.shop import shop

SELECTOR = "0/2 nodes are available: 2 node(s) didn't match Pod's node affinity/selector."
APART = "0/2 nodes are available: 2 node(s) didn't match pod anti-affinity rules."
SPREAD = "0/2 nodes are available: 2 node(s) didn't match pod topology spread constraints."
VOLUME = "0/2 nodes are available: 2 node(s) had volume node affinity conflict."
TAINT = "0/2 nodes are available: 2 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }."


@pytest.mark.parametrize(
    ("message", "spec", "remedy"),
    [
        (SELECTOR, {"nodeSelector": {"disk": "ssd"}}, "kubectl label nodes NODE disk=ssd"),
        (
            SELECTOR,
            {"nodeSelector": {"failure-domain.beta.kubernetes.io/zone": "a"}},
            "with topology.kubernetes.io/zone in",
        ),
        (APART, {}, "maxSurge: 0"),
        (SPREAD, {}, "matchLabelKeys"),
        (VOLUME, {}, "in another zone or on another node"),
        (TAINT, {"tolerations": [{"key": "node-role.kubernetes.io/master"}]}, "Add a toleration"),
    ],
)
def test_the_remedy_names_the_rule(message: str, spec: dict[str, Any], remedy: str) -> None:
    made = shop()
    owner = next(o for o in made.more if o["metadata"]["name"].startswith("web-"))
    waiting = pending(owner, "new", message)
    waiting["spec"] |= spec
    made.more.append(waiting)
    assert remedy in made.diagnose().hypotheses[0].facts["remedy"]


PORTS = "0/2 nodes are available: 1 node(s) didn't have free ports for the requested pod ports."
ONE_POD = (
    "0/2 nodes are available: 2 node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod "
    "access mode."
)


@pytest.mark.parametrize(("kind", "field"), [("Deployment", " strategy."), ("DaemonSet", " updateStrategy.")])
@pytest.mark.parametrize("message", [PORTS, APART, ONE_POD, "0/2 nodes are available: 2 Insufficient example.com/gpu."])
def test_a_pod_that_waits_for_what_its_predecessor_holds_needs_another_strategy(
    kind: str, field: str, message: str
) -> None:
    top = deployment("relay", replicas=1)
    owner = replica_set(top, "6d4b75cb6d", replicas=1, ready=1)
    if kind == "DaemonSet":
        owner = top = top | {"kind": kind, "status": {"desiredNumberScheduled": 1, "numberReady": 1}}
    objects = [owner] if owner is not top else []
    seen = evidence(top, *objects, pod(owner, "old"), pending(owner, "new", message))
    found = diagnose(seen, incident(), NOW).hypotheses[0]
    assert "the rollout needs a surge pod" in found.summary
    assert "maxSurge: 0" in found.facts["remedy"]
    assert field in found.facts["remedy"]


@pytest.mark.parametrize(
    ("key", "remedy"),
    [
        ("example.com/rack", "kubectl label nodes NODE example.com/rack=VALUE"),
        ("failure-domain.beta.kubernetes.io/zone", "topologyKey of Deployment/web to topology.kubernetes.io/zone"),
    ],
)
def test_a_label_to_spread_by_that_no_node_has_is_named(key: str, remedy: str) -> None:
    made = shop()
    for one in made.nodes:
        one["metadata"]["labels"] = {"kubernetes.io/os": "linux"}
    owner = next(o for o in made.more if o["metadata"]["name"].startswith("web-"))
    waiting = pending(owner, "new", SPREAD.replace("constraints.", "constraints (missing required label)."))
    waiting["spec"]["topologySpreadConstraints"] = [{"topologyKey": key, "whenUnsatisfiable": "DoNotSchedule"}]
    made.more.append(waiting)
    top = made.diagnose().hypotheses[0]
    assert f"{key}, which no node has" in top.summary
    assert remedy in top.facts["remedy"]
