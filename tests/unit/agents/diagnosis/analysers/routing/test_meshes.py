"""Callers that a mesh keeps out, since they have no part in it."""

import pytest

from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import log, running
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import Shop, shop

RESET = 'Get "http://orders:8080/": read tcp 10.244.1.23:5512->10.96.0.2:8080: read: connection reset by peer'


def rule(mode: str, place: str) -> Object:
    made = resource("security.istio.io/v1", "PeerAuthentication", "default", spec={"mtls": {"mode": mode}})
    made["metadata"]["namespace"] = place
    return made


def meshed(made: Shop, name: str) -> None:
    made.pods[name]["spec"]["containers"].append({"name": "istio-proxy", "image": "istio/proxyv2:1.27"})
    made.pods[name]["status"]["containerStatuses"].append(running("istio-proxy"))


def first(*rules: Object, both: bool = False, said: tuple[str, ...] = (RESET,) * 6) -> Hypothesis:
    made = shop()
    for name in ("orders", "web") if both else ("orders",):
        meshed(made, name)
    made.more += rules
    made.logs = [log(made.pods["web"], *["up"] * 5, *said, container="web")]
    return made.diagnose().hypotheses[0]


def test_who_speaks_plainly_where_mutual_tls_is_wanted_gets_a_sidecar() -> None:
    top = first(rule("STRICT", "istio-system"))
    assert (top.cause, str(top.object)) == (Cause.NETWORK_POLICY_BLOCKS, "PeerAuthentication/istio-system/default")
    assert "Give Deployment/web a sidecar" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("rules", "both"),
    [
        ((rule("STRICT", "istio-system"), rule("PERMISSIVE", "shop")), False),
        ((rule("STRICT", "istio-system"),), True),
        ((rule("STRICT", "elsewhere"),), False),
    ],
    ids=["the narrower rule counts", "the caller has one", "of other namespaces"],
)
def test_others_are_let_in(rules: tuple[Object, ...], both: bool) -> None:
    assert first(*rules, both=both).cause is not Cause.NETWORK_POLICY_BLOCKS
