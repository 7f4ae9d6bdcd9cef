"""References to what does not exist, where no status tells of it."""

from typing import Any

import pytest

from incident_agents._diagnosis.analysers.routing.dangling import Reference, find_dangling_references, load_table
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Object
from tests.unit.agents.diagnosis.builders import NOW, container
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop


def holding(path: list[str], name: str) -> Any:
    """``name`` at the end of a path, with lists where it has brackets."""
    if not path:
        return name
    inner = holding(path[1:], name)
    return {path[0].removesuffix("[]"): [inner] if path[0].endswith("[]") else inner}


def referring(entry: Reference, name: str) -> Object:
    return resource(f"x.{entry.group}/v1", entry.kind, "front", **holding(entry.at.split("."), name))


def found(entry: Reference, name: str, *, suffering: bool = True) -> list[tuple[str, bool]]:
    made = shop()
    made.more.append(referring(entry, name))
    if entry.to != "Service":
        made.more.append(resource(f"x.{entry.group}/v1", entry.to, "orders"))
    if suffering:
        made.restarts("web")
    return [
        (one.facts["expected"], one.confidence >= CONFIDENCE_THRESHOLD)
        for one in find_dangling_references(Case(made.evidence(), None, NOW))
    ]


@pytest.mark.parametrize("entry", load_table(), ids=lambda entry: f"{entry.kind}-{entry.to}")
def test_a_name_that_nobody_has_counts_where_somebody_suffers(entry: Reference) -> None:
    assert found(entry, "order") == [("orders", True)]
    assert found(entry, "order", suffering=False) == [("orders", False)]
    assert found(entry, "orders") == []


def test_a_host_outside_of_the_cluster_needs_no_service() -> None:
    entry = next(one for one in load_table() if one.at.endswith("destination.host"))
    assert found(entry, "api.example.com") == []
    assert found(entry, "orders.shop.svc.cluster.local") == []
    assert found(entry, "orders.old.svc.cluster.local") != []


ROUTE = {"routes": [{"middlewares": [{"name": "login", "namespace": "auth"}]}]}


def crossing(*args: str) -> list[str]:
    made = shop()
    made.add("traefik", container("traefik", "traefik:v3.5", args=list(args)), 8000)
    made.more.append(resource("traefik.io/v1alpha1", "IngressRoute", "front", spec=ROUTE))
    made.more.append(resource("traefik.io/v1alpha1", "Middleware", "login", namespace="auth"))
    return [one.summary for one in find_dangling_references(Case(made.evidence(), None, NOW))]


def test_what_another_namespace_has_may_be_named_only_where_that_is_permitted() -> None:
    assert "Middleware login of namespace auth" in crossing()[0]
    assert crossing("--providers.kubernetescrd.allowCrossNamespace=true") == []


@pytest.mark.parametrize(
    ("route", "count"),
    [
        ({"services": [{"name": "api@internal", "kind": "TraefikService"}]}, 0),
        ({"services": [{"name": "weighted", "kind": "TraefikService"}]}, 0),
        ({"middlewares": [{"name": "compress@file"}]}, 0),
        ({"services": [{"name": "weighted", "kind": "Service"}]}, 1),
    ],
)
def test_references_to_other_kinds_and_providers_are_not_dangling(route: Object, count: int) -> None:
    made = shop()
    made.more.append(resource("traefik.io/v1alpha1", "IngressRoute", "front", spec={"routes": [route]}))
    made.more.append(resource("traefik.io/v1alpha1", "Middleware", "login"))
    assert len(list(find_dangling_references(Case(made.evidence(), None, NOW)))) == count
