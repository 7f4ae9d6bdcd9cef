"""Policies of network plugins that came right before connections broke."""

from typing import Any

import pytest

from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import ago, log
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop

TIMEOUT = "ERROR GET http://orders:8080/list: dial tcp 10.96.0.2:8080: i/o timeout"
CILIUM, CALICO = ("cilium.io/v2", "CiliumNetworkPolicy"), ("crd.projectcalico.org/v1", "GlobalNetworkPolicy")


def first(kind: tuple[str, str], *, hours: float = 1, said: str = TIMEOUT, **spec: Any) -> Hypothesis:
    made = shop()
    policy = resource(*kind, "baseline", spec=spec)
    policy["metadata"]["creationTimestamp"] = ago(hours=hours)
    if kind is CALICO:
        del policy["metadata"]["namespace"]
    made.more.append(policy)
    made.logs = [log(made.pods["web"], *["up"] * 5, *[said] * 6, container="web")]
    return made.diagnose().hypotheses[0]


@pytest.mark.parametrize(
    ("kind", "spec"),
    [
        (CILIUM, {"endpointSelector": {"matchLabels": {"k8s:app": "orders"}}, "ingress": [{}]}),
        (CILIUM, {"endpointSelector": {}, "egress": [{}]}),
        (CALICO, {"selector": "app == 'orders'", "types": ["Ingress"]}),
        (CALICO, {"selector": "all()", "types": ["Ingress", "Egress"]}),
    ],
)
def test_a_new_policy_between_two_who_are_well_is_the_cause(kind: tuple[str, str], spec: dict[str, Any]) -> None:
    top = first(kind, **spec)
    assert (top.cause, top.object and top.object.name) == (Cause.NETWORK_POLICY_BLOCKS, "baseline")


@pytest.mark.parametrize(
    "more",
    [
        {"hours": 400, "endpointSelector": {}, "ingress": [{}]},
        {"endpointSelector": {"matchLabels": {"app": "db"}}, "ingress": [{}]},
        {"endpointSelector": {}, "ingress": [{}], "said": "ERROR GET http://orders:8080/list: 500 no such order"},
    ],
    ids=["it has long been there", "for others", "they do talk"],
)
def test_others_are_no_cause(more: dict[str, Any]) -> None:
    assert first(CILIUM, **more).cause is not Cause.NETWORK_POLICY_BLOCKS


def test_who_is_denied_one_thing_reaches_the_api_server_no_more() -> None:
    lost = 'Failed to get nodes: Get "https://10.43.0.1:443/api/v1/nodes": dial tcp 10.43.0.1:443: i/o timeout'
    deny = [{"toCIDR": ["169.254.169.254/32"]}]
    elsewhere = {"key": "k8s:io.kubernetes.pod.namespace", "operator": "NotIn", "values": ["provisioner"]}
    top = first(CILIUM, said=lost, endpointSelector={"matchExpressions": [elsewhere]}, egressDeny=deny)
    assert (top.cause, top.object and top.object.name) == (Cause.NETWORK_POLICY_BLOCKS, "baseline")
    assert "the API server, which other clients can reach" in top.summary
    assert "enableDefaultDeny: {egress: false}" in top.facts["remedy"]
    other = {**elsewhere, "operator": "In"}
    found = first(CILIUM, said=lost, endpointSelector={"matchExpressions": [other]}, egressDeny=deny)
    assert found.cause is not Cause.NETWORK_POLICY_BLOCKS
