"""Routes that claim the same path."""

from typing import Any

import pytest

from incident_agents._diagnosis.finding import Finding
from incident_commander._core.ports import Object
from tests.unit.agents.diagnosis.builders import ago, meta
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.detectors.calling import detect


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
    cluster = shop()
    cluster.more += routes
    return detect("routing.claimed_paths:contested", cluster.evidence())


def test_newer_copy_in_another_namespace() -> None:
    (finding,) = found(ingress("shop", "/orders"), ingress("trial", "/orders/api", days=0.1, namespace="staging"))
    assert str(finding.object) == "Ingress/staging/trial"
    assert "Service/shop/orders" in finding.affected
    assert finding.facts["route"] == "shop.example/orders/api"


def test_same_path_for_different_services() -> None:
    (finding,) = found(ingress("old", "/", to="web"), ingress("new", "/", to="orders", days=100))
    assert str(finding.object) == "Ingress/shop/new"
    assert "both claim shop.example/" in finding.summary


@pytest.mark.parametrize(
    "other",
    [
        ingress("part", "/orders/api", to="web", days=0.1, namespace="staging"),
        ingress("agreed", "/orders/api", days=90, namespace="staging"),
        ingress("elsewhere", "/orders", days=0.1, namespace="staging", host="staging.example"),
        ingress("same", "/orders", days=0.1),
        ingress("canary", "/orders", to="web", annotations={"nginx.ingress.kubernetes.io/canary": "true"}),
    ],
    ids=lambda finding: finding["metadata"]["name"],
)
def test_shared_host_is_no_conflict(other: Object) -> None:
    assert found(ingress("shop", "/orders"), other) == []


def test_header_match_is_no_conflict() -> None:
    older, trial = route("a", "/", to="web", days=9), {"headers": [{"name": "x-trial", "value": "1"}]}
    assert [str(finding.object) for finding in found(older, route("b", "/", to="orders", days=1))] == [
        "HTTPRoute/shop/b"
    ]
    assert found(older, route("b", "/", to="orders", days=1, **trial)) == []
