"""The dependency graph: its sources, its selections and its queries."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._voters.group_dependencies import list_called_services
from incident_commander._core.ports import Series
from incident_commander._facts.metrics.queues.bindings import SCALED_OBJECT
from incident_commander._facts.releases.calls import CallGraph
from incident_commander._facts.snapshot.evidence import Evidence, Log, QueryResult, reference
from incident_commander._facts.workloads.dependencies import list_links
from incident_commander._facts.workloads.graph.build import build_dependency_graph
from incident_commander._facts.workloads.graph.edges import (
    CONFIGURED_CALLS,
    DEPENDENCIES,
    KNOWN_CALLS,
    REQUEST_PATHS,
    STORES,
    EdgeKind,
    EdgeSource,
)
from incident_commander._facts.workloads.graph.graph import DependencyGraph, Finder
from incident_commander._facts.workloads.graph.telemetry import CALL_METRICS, OBSERVED_CALLS, build_call_query
from incident_commander.api import kinds
from tests.unit.agents.diagnosis.builders import NOW

WEB, API, DB = (f"Deployment/shop/{name}" for name in ("web", "api", "db"))


def build_template(name, env):
    variables = [{"name": key, "value": value} for key, value in env.items()]
    return {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "app", "env": variables}]}}


def deploy(name, namespace="shop", **env):
    metadata, template = {"name": name, "namespace": namespace, "labels": {"app": name}}, build_template(name, env)
    owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": name, "controller": True}
    return [
        kinds.DEPLOYMENT.body(metadata=metadata, spec={"template": template}),
        kinds.POD.body(metadata=metadata | {"name": f"{name}-1", "ownerReferences": [owner]}, spec=template["spec"]),
        kinds.SERVICE.body(metadata=metadata, spec={"selector": {"app": name}}),
    ]


def declare(target, kind, name, namespace="shop"):
    spec = {"targets": [target] if target else [], "dependencies": [{"kind": kind, "name": name}]}
    return kinds.SERVICE_PROFILE.body(metadata={"name": "profile", "namespace": namespace}, spec=spec)


def collect(*listed, **more):
    objects = {}
    for obj in listed:
        kind = kinds.find_kind(obj["apiVersion"], obj["kind"]) or SCALED_OBJECT
        objects.setdefault(kind.resource, []).append(obj)
    return Evidence(None, NOW, objects, namespace="shop", **more)


def list_edges(evidence, selection=DEPENDENCIES):
    return [(e.origin, e.kind, e.target, e.source) for e in build_dependency_graph(evidence).select(selection).edges]


def test_queries_list_the_nearest_first_and_end_in_a_cycle():
    evidence = collect(*deploy("web", A="http://api"), *deploy("api", A="db:5432"), *deploy("db", A="http://web"))
    calls = build_dependency_graph(evidence).select(CONFIGURED_CALLS)
    assert (calls.list_callees(WEB), calls.list_callers(WEB)) == ([API, DB], [DB, API])
    assert calls.list_callees(WEB, is_direct=True) == [API]
    assert [edge.cite().value for edge in calls.list_edges_from(API)] == ["db:5432"]


def test_a_finder_runs_once_and_only_for_a_selection_that_needs_it():
    find = Mock(return_value=[])
    graph = DependencyGraph([Finder((EdgeKind.CALLS,), (EdgeSource.LOGS,), find)])
    graph.select(CONFIGURED_CALLS)
    assert find.call_count == 0
    graph.select(KNOWN_CALLS), graph.select(DEPENDENCIES)
    assert find.call_count == 1


def test_a_logged_call_is_known_but_no_write_relies_on_it():
    evidence = collect(*deploy("web"), *deploy("db"), logs=[Log("shop", "web-1", "app", False, ("dial db:5432",))])
    assert list_edges(evidence, KNOWN_CALLS) == [(WEB, "calls", DB, "logs")]
    assert list_edges(evidence, CONFIGURED_CALLS) == []


def test_a_route_calls_its_backend():
    spec = {"defaultBackend": {"service": {"name": "web"}}}
    evidence = collect(*deploy("web"), kinds.INGRESS.body(metadata={"name": "shop", "namespace": "shop"}, spec=spec))
    assert list_edges(evidence) == [("Ingress/shop/shop", "calls", WEB, "routes")]


@pytest.mark.parametrize(
    ("address", "expected"),
    [
        ("http://ledger.billing.svc.cluster.local/v1", ["Service/billing/ledger"]),
        ("ledger.billing:8080", ["Service/billing/ledger"]),
        ("https://example.com", []),
    ],
)
def test_an_address_in_another_namespace_is_an_uninspected_service(address, expected):
    evidence = collect(*deploy("web", A=address), kinds.NAMESPACE.body(metadata={"name": "billing"}))
    edges = build_dependency_graph(evidence).select(DEPENDENCIES).edges
    assert [edge.target for edge in edges if edge.is_uninspected] == expected


@pytest.mark.parametrize("kind", ["Service", "Deployment"])
def test_diagnosis_correlation_and_release_analysis_see_a_declared_call(kind):
    evidence = collect(*deploy("web"), *deploy("api"), *deploy("db"), declare("Deployment/web", kind, "db"))
    assert build_call_graph(Case(evidence, None, NOW)) == {WEB: {DB}, API: set(), DB: set()}
    assert [(link.effect, link.cause) for link in list_links(evidence.objects) if link.relation == "calls"] == [
        (WEB, DB)
    ]
    assert list(map(reference, CallGraph(evidence).list_callers(deploy("db")[0]))) == [WEB]


def test_a_profile_for_all_workloads_does_not_make_its_dependency_call_itself():
    assert list_edges(collect(*deploy("web"), *deploy("db"), declare("", "Service", "db"))) == [
        (WEB, "calls", DB, "profile")
    ]


def test_a_declaration_neither_resolves_nor_selects_anything_in_another_namespace():
    profiles = declare("", "Service", "ledger.billing"), declare("Deployment/web", "Service", "ledger", "billing")
    evidence = collect(*deploy("web"), *deploy("ledger", "billing"), *profiles)
    assert list_edges(evidence) == [(WEB, "calls", "Service/billing/ledger", "profile")]
    assert build_call_graph(Case(evidence, None, NOW))[WEB] == set()


def test_an_invalid_profile_declares_nothing():
    assert list_edges(collect(*deploy("web"), declare("", "Secret", "db"))) == []


@pytest.mark.parametrize(
    ("address", "profiles", "is_shared"),
    [
        ("postgres://orders.db.example.com:5432/x", [], True),
        ("db:5432", [], True),
        ("", [declare("*/[wn]*", "Store", "orders")], True),
        ("localhost:5432", [], False),
        ("127.0.0.1:5432", [], False),
    ],
)
def test_a_job_shares_a_store_with_the_workloads_that_name_it(address, profiles, is_shared):
    spec = {"template": build_template("nightly", {"DB": address})}
    job = kinds.JOB.body(metadata={"name": "nightly", "namespace": "shop"}, spec=spec)
    evidence = collect(job, *deploy("web", DB=address), *deploy("api", DB="other:5432"), *profiles)
    assert build_dependency_graph(evidence).select(STORES).list_sharing(reference(job)) == [WEB] * is_shared
    assert list(map(reference, CallGraph(evidence).list_neighbours(job))) == [WEB] * is_shared


def test_a_producer_and_a_consumer_meet_at_their_queue():
    trigger = {"type": "rabbitmq", "metadata": {"queueName": "orders"}}
    spec = {"scaleTargetRef": {"name": "api"}, "triggers": [trigger]}
    scaled = SCALED_OBJECT.body(metadata={"name": "api", "namespace": "shop"}, spec=spec)
    assert list_edges(collect(*deploy("web", OUTPUT_QUEUE="orders"), *deploy("api"), scaled)) == [
        (WEB, "produces", "Queue/shop/orders", "settings"),
        (API, "consumes", "Queue/shop/orders", "KEDA"),
    ]


def measure(evidence, row, caller, callee):
    labels = {key: value for key, value in zip((*row.caller, *row.callee), (*caller, *callee), strict=True) if key}
    return replace(evidence, metrics={OBSERVED_CALLS: QueryResult(build_call_query("shop"), (Series(labels, []),))})


@pytest.mark.parametrize("row", CALL_METRICS, ids=lambda row: row.name)
def test_each_call_metric_gives_an_edge(row):
    caller = ("shop", "web-1" if "pod" in row.caller[1] else "web")
    evidence = measure(collect(*deploy("web"), *deploy("db")), row, caller, ("shop", "db"))
    assert list_edges(evidence) == [(WEB, "calls", DB, row.source)]
    assert build_call_graph(Case(evidence, None, NOW))[WEB] == {DB}


def test_a_measured_callee_in_another_namespace_is_not_taken_for_a_local_namesake():
    evidence = measure(collect(*deploy("web"), *deploy("db")), CALL_METRICS[0], ("shop", "web"), ("billing", "db"))
    assert list_edges(evidence, REQUEST_PATHS) == [(WEB, "calls", "Service/billing/db", "metrics")]


@pytest.mark.parametrize(("group", "expected"), [((), []), (("shop", "billing"), [("billing", "db")])])
def test_a_measured_call_is_followed_only_within_a_group(group, expected):
    evidence = collect(*deploy("web"), group_namespaces=frozenset(group))
    case = Case(measure(evidence, CALL_METRICS[0], ("shop", "web"), ("billing", "db")), None, NOW)
    assert list_called_services(case, case.by_ref[WEB]) == expected
