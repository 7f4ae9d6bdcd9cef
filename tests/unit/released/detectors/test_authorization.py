"""Requests that a mesh policy denies."""

from __future__ import annotations

from typing import Any

import pytest

from incident_agents._diagnosis.finding import Finding
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import ago, log
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.detectors.calling import detect

BY_NONE = '"GET /orders HTTP/1.1" 403 - rbac_access_denied_matched_policy[none] - "-" 0 19 0 - "10.244.1.23" "curl"'
BY_NAME = BY_NONE.replace("[none]", "[ns[shop]-policy[no-web]-rule[0]]")
BY_CALLER = "ERROR GET http://orders:8080/list: 403 RBAC: access denied"


def policy(name: str, place: str = "shop", *, minutes: float = 600, **spec: Any) -> Object:
    obj = resource("security.istio.io/v1", "AuthorizationPolicy", name, spec=spec)
    obj["metadata"] |= {"namespace": place, "creationTimestamp": ago(minutes=minutes)}
    return obj


def find(message: str, *policies: Object, workload: str = "orders", times: int = 6) -> list[Finding]:
    cluster = shop()
    cluster.more += policies
    cluster.logs = [log(cluster.pods[workload], *["up"] * 5, *[message] * times, container=workload)]
    return detect("routing.authorization:denied", cluster.evidence())


RULES = [{"from": [{"source": {"namespaces": ["shop"]}}]}]


@pytest.mark.parametrize(("message", "workload"), [(BY_NONE, "orders"), (BY_CALLER, "web")])
def test_empty_policy_denies_by_default(message: str, workload: str) -> None:
    others = policy("callers", selector={"matchLabels": {"app": "db"}}, rules=RULES)
    (finding,) = find(
        message, others, policy("baseline", "istio-system", minutes=20), policy("old", rules=RULES), workload=workload
    )
    assert (finding.cause, str(finding.object)) == (
        Cause.NETWORK_POLICY_BLOCKS,
        "AuthorizationPolicy/istio-system/baseline",
    )
    assert "applied 20 minutes ago" in finding.summary
    assert "orders" in finding.summary


def test_policy_in_the_sidecar_log_is_preferred() -> None:
    (finding,) = find(BY_NAME, policy("baseline", "istio-system"), policy("no-web", action="DENY", rules=RULES))
    assert str(finding.object) == "AuthorizationPolicy/shop/no-web"


def test_uncollected_policy_is_not_named() -> None:
    (finding,) = find(BY_NONE)
    assert (finding.cause, finding.object and finding.object.name) == (Cause.NETWORK_POLICY_BLOCKS, "orders")


def test_single_denial_is_ignored() -> None:
    assert not find(BY_NONE, policy("baseline"), times=1)
