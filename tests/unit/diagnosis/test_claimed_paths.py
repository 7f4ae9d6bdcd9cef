"""Routes that claim what another one has."""

from typing import Any

import pytest

from incident_agents.diagnosis.analysers.routing.claimed_paths import find_route_conflicts
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_commander.ports import Object
from tests.unit.diagnosis.builders import NOW, ago, incident, meta
from tests.unit.diagnosis.shop import shop


def ingress(name: str, path: str, *, to: str = "orders", days: float = 300, **more: Any) -> Object:
    place, notes = more.get("namespace", "shop"), more.get("annotations", {})
    backend = {"service": {"name": to, "port": {"number": 8080}}}
    rule = {
        "host": more.get("host", "shop.example"),
        "http": {"paths": [{"path": path, "pathType": "Prefix", "backend": backend}]},
    }
    noted = meta(name, namespace=place, annotations=notes, creationTimestamp=ago(days=days))
    spec = {"ingressClassName": "nginx", "rules": [rule]}
    return {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": noted, "spec": spec}


def route(name: str, path: str, *, to: str, days: float, **match: Any) -> Object:
    rule = {
        "matches": [{"path": {"type": "PathPrefix", "value": path}, **match}],
        "backendRefs": [{"name": to, "port": 8080}],
    }
    spec = {"parentRefs": [{"name": "edge"}], "hostnames": ["shop.example"], "rules": [rule]}
    noted = meta(name, creationTimestamp=ago(days=days))
    return {"apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": noted, "spec": spec}


def found(*routes: Object) -> list[Finding]:
    made = shop()
    made.more += routes
    return list(find_route_conflicts(Case(made.evidence(), incident("NoOrders"), NOW)))


def test_the_newer_copy_in_another_namespace_is_to_blame() -> None:
    (one,) = found(ingress("shop", "/orders"), ingress("trial", "/orders/api", days=0.1, namespace="staging"))
    assert str(one.object) == "Ingress/staging/trial"
    assert "Service/shop/orders" in one.about
    assert one.facts["route"] == "shop.example/orders/api"


def test_two_that_claim_the_same_path_for_different_services_are_told_whatever_their_age() -> None:
    (one,) = found(ingress("old", "/", to="web"), ingress("new", "/", to="orders", days=100))
    assert str(one.object) == "Ingress/shop/new"
    assert "both claim shop.example/" in one.summary


@pytest.mark.parametrize(
    "other",
    [
        ingress("part", "/orders/api", to="web", days=0.1, namespace="staging"),
        ingress("agreed", "/orders/api", days=90, namespace="staging"),
        ingress("elsewhere", "/orders", days=0.1, namespace="staging", host="staging.example"),
        ingress("same", "/orders", days=0.1),
        ingress("canary", "/orders", to="web", annotations={"nginx.ingress.kubernetes.io/canary": "true"}),
    ],
    ids=lambda one: one["metadata"]["name"],
)
def test_who_shares_a_host_in_agreement_takes_nothing(other: Object) -> None:
    assert found(ingress("shop", "/orders"), other) == []


def test_routes_of_the_gateway_api_may_share_a_path_by_a_header() -> None:
    older, trial = route("a", "/", to="web", days=9), {"headers": [{"name": "x-trial", "value": "1"}]}
    assert [str(one.object) for one in found(older, route("b", "/", to="orders", days=1))] == ["HTTPRoute/shop/b"]
    assert found(older, route("b", "/", to="orders", days=1, **trial)) == []
