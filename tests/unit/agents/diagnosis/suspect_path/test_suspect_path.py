"""The path from the alert to the suspect follows the dependency graph, and reveals no more than the Incident."""

from dataclasses import replace
from datetime import timedelta
from itertools import pairwise

import pytest

from incident_agents._diagnosis import engine
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.suspect_path import route
from incident_agents._diagnosis.suspect_path.build import build_path
from incident_commander._core.tables.attribution.facts import Content
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, EdgeSource
from incident_commander._facts.workloads.graph.graph import DependencyGraph, Finder
from incident_commander._facts.workloads.shared_changes import SharedChange
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.api.suspect_path import MAX_PATH_NODES, PathChangeKind, PathEdgeKind, PathHealth, split_ref
from tests.unit.agents.diagnosis.builders import NOW, NS, ended, incident
from tests.unit.agents.diagnosis.shop import shop, tier

WEB, ORDERS, DB = (f"Deployment/{NS}/{name}" for name in ("web", "orders", "db"))


def trace(app, suspect, target="web", shared=None, **evidence):
    kind, namespace, name = split_ref(suspect)
    obj = TargetRef(api_version="v1", kind=kind, namespace=namespace or None, name=name)
    read = replace(app.evidence(), target=build_target_ref(app.deployments[target]), **evidence)
    return build_path(
        engine.build_case(read, incident(), read.captured_at),
        Finding(Cause.CRASH_LOOP, obj, 80, "", (), shared_change=shared),
    )


def outline(path):
    return " ".join(f"{split_ref(node.ref)[2]} {node.edge.kind if node.edge else '-'}" for node in path)


@pytest.fixture
def use_edges(monkeypatch):
    def use(*edges):
        listed = [Edge(origin, target, kind, EdgeSource.KEDA, list) for origin, kind, target in edges]
        graph = DependencyGraph([Finder(tuple(EdgeKind), tuple(EdgeSource), lambda: listed)])
        monkeypatch.setattr(route, "get_dependency_graph", lambda _: graph)

    return use


def test_each_workload_has_its_health_and_recent_change():
    app = shop()
    app.release("orders", 400)
    app.restarts("db", last=ended(1, "Error"))
    web, orders, db = trace(app, DB)
    assert outline([web, orders, db]) == "web Calls orders Calls db -"
    assert (web.edge.source, orders.health, db.health) == ("Settings", PathHealth.READY, PathHealth.UNHEALTHY)
    assert (web.change, orders.change.kind, db.change) == (None, PathChangeKind.RESTARTED, None)


def test_an_old_rollout_is_no_recent_change():
    app = shop()
    app.release("orders", 5000)
    assert trace(app, ORDERS)[-1].change is None


def test_a_workload_without_replicas_is_not_healthy():
    app = shop()
    app.deployments["db"]["spec"]["replicas"] = 0
    assert trace(app, DB)[-1].health is PathHealth.SCALED_TO_ZERO


@pytest.mark.parametrize(
    ("suspect", "expected"),
    [
        (WEB, "web -"),
        (f"Pod/{NS}/orders-6d4b75cb6d-abcde", "web Calls orders -"),
        (f"Service/{NS}/db", "web Calls orders Calls db -"),
        ("Node/node-b", "web Calls orders RunsOn node-b -"),
        (f"Deployment/{NS}/reports", "web Calls orders Calls db CalledBy reports -"),
        (f"Deployment/{NS}/mail", "web - mail -"),
    ],
)
def test_the_route_leads_to_any_kind_of_suspect(suspect, expected):
    app = shop()
    app.add("reports", tier("reports", "reports:1", 81, DB_HOST="db"), 81)
    app.add("mail", tier("mail", "mail:1", 82), 82)
    assert outline(trace(app, suspect)) == expected


def test_a_common_caller_links_nothing(use_edges):
    use_edges((WEB, EdgeKind.CALLS, ORDERS), (WEB, EdgeKind.CALLS, DB))
    assert outline(trace(shop(), DB, target="orders")) == "orders - db -"


def test_a_route_passes_through_a_queue(use_edges):
    queue = f"Queue/{NS}/eu/mail"
    use_edges((WEB, EdgeKind.PRODUCES, queue), (ORDERS, EdgeKind.CONSUMES, queue), (ORDERS, EdgeKind.CALLS, DB))
    path = trace(shop(), DB)
    assert outline(path) == "web Produces eu/mail ConsumedBy orders Calls db -"
    assert (path[1].health, path[1].edge.source) == (PathHealth.UNKNOWN, "KEDA")


def test_a_shared_store_is_not_named():
    app = shop()
    for name in ("billing", "export"):
        app.add(name, tier(name, f"{name}:1", 81, DB_HOST="ledger.internal.example.com"), 81)
    path = trace(app, f"Deployment/{NS}/export", target="billing")
    assert (outline(path), path[0].edge.implied) == ("billing SharesStore export -", True)
    assert "ledger" not in str(path)


def test_a_long_route_keeps_both_ends(use_edges):
    refs = [WEB, *(f"Deployment/{NS}/hop{n}" for n in range(8)), DB]
    use_edges(*((origin, EdgeKind.CALLS, target) for origin, target in pairwise(refs)))
    path = trace(shop(), DB)
    assert (len(path), path[-2].edge.kind, path[-1].ref) == (MAX_PATH_NODES, PathEdgeKind.INDIRECT, DB)


@pytest.mark.parametrize(
    ("group", "expected"), [((), "web Indirect db -"), ((NS, "bank"), "web Calls ledger CalledBy db -")]
)
def test_another_namespace_is_on_the_path_only_within_a_group(use_edges, group, expected):
    use_edges((WEB, EdgeKind.CALLS, "Service/bank/ledger"), (DB, EdgeKind.CALLS, "Service/bank/ledger"))
    assert outline(trace(shop(), DB, group_namespaces=frozenset(group))) == expected


@pytest.mark.parametrize(
    ("kind", "change", "expected", "health"),
    [
        ("Deployment", ChangeKind.RELEASE, "gate Calls changed -", ["Unknown", "Unhealthy"]),
        ("ConfigMap", ChangeKind.CONFIG, "gate Calls ledger AffectedBy changed -", ["Unknown", "Unhealthy", None]),
    ],
)
def test_a_change_in_the_group_is_reached_through_the_called_services(kind, change, expected, health):
    app, services = shop(), (("pay", "gate"), ("bank", "ledger"))
    variable = {"name": "GATE_URL", "value": "http://gate.pay.svc"}
    app.pods["orders"]["spec"]["containers"][0]["env"].append(variable)
    edit = ObjectEdit(
        kind=change,
        object=TargetRef(api_version="v1", kind=kind, namespace="bank", name="changed"),
        at=NOW,
        author="helm",
        verb="edited",
        detail="",
        citation=Citation(kind=CitationKind.OBJECT, ref=f"{kind}/bank/changed"),
        workloads=frozenset(),
        effective=(),
        is_current=True,
    )
    shared = SharedChange(Change((edit,)), Content.EDIT, ORDERS, services, is_down=True)
    path = trace(app, WEB, shared=shared, group_namespaces=frozenset({NS, "pay", "bank"}))
    assert outline(path) == f"web Calls orders Calls {expected}"
    assert ([node.health for node in path[2:]], path[-1].change.at) == (health, NOW)


def test_a_suspect_outside_the_group_has_no_health():
    app = shop()
    app.restarts("db", last=ended(1, "Error"))
    for obj in (app.deployments["db"], app.pods["db"]):
        obj["metadata"]["namespace"] = "bank"
    suspect = trace(app, "Deployment/bank/db")[-1]
    assert (suspect.health, suspect.change) == (PathHealth.UNKNOWN, None)


def test_the_path_does_not_change_as_time_passes():
    app = shop()
    app.release("orders", 400)
    assert trace(app, DB) == trace(app, DB, captured_at=NOW + timedelta(minutes=5))
