"""The graph holds each relation once, with where it is said; a drawing of it carries no markup of others."""

import re
from collections.abc import Mapping

import pytest

from incident_commander._cli.render.graph import render_dot, render_mermaid
from incident_commander._core.ports import Object, Series
from incident_commander._facts.snapshot.citing import value_at
from incident_commander._facts.snapshot.evidence import Evidence, Log, reference
from incident_commander._facts.workloads.relations import Edge, Graph, Relation, build_graph
from incident_commander.api import kinds
from tests.unit.agents.diagnosis.builders import (
    NOW,
    NS,
    container,
    crash_looping,
    deployment,
    merged,
    pod,
    replica_set,
    running,
    service,
)

WEB, STORE = deployment(), deployment("store")
WEB_RS, STORE_RS = replica_set(WEB, "6d4b75cb6d"), replica_set(STORE, "5b5c9d7f6c")
WEB_POD = merged(
    pod(WEB_RS, "abcde", running()),
    {
        "spec": {
            "nodeName": "n1",
            "serviceAccountName": "web",
            "volumes": [
                {"name": "d", "persistentVolumeClaim": {"claimName": "data"}},
                {"name": "c", "configMap": {"name": "conf"}},
                {"name": "s", "secret": {"secretName": "tls"}},
            ],
            "containers": [
                container(
                    env=[
                        {"name": "STORE", "value": "http://store:6379"},
                        {"name": "P", "valueFrom": {"secretKeyRef": {"name": "db", "key": "p"}}},
                    ],
                    envFrom=[{"configMapRef": {"name": "common"}}],
                )
            ],
        }
    },
)
STORE_POD = pod(STORE_RS, "fghij", crash_looping("store"))
INGRESS: Object = {
    "apiVersion": "networking.k8s.io/v1",
    "kind": "Ingress",
    "metadata": {"name": "front", "namespace": NS},
    "spec": {"rules": [{"http": {"paths": [{"backend": {"service": {"name": "web"}}}]}}]},
}
POLICY: Object = {
    "apiVersion": "networking.k8s.io/v1",
    "kind": "NetworkPolicy",
    "metadata": {"name": "deny", "namespace": NS},
    "spec": {"podSelector": {}},
}
CLAIM: Object = {
    "apiVersion": "v1",
    "kind": "PersistentVolumeClaim",
    "metadata": {"name": "data", "namespace": NS},
    "spec": {"volumeName": "pv-1"},
}
HPA: Object = {
    "apiVersion": "autoscaling/v2",
    "kind": "HorizontalPodAutoscaler",
    "metadata": {"name": "web", "namespace": NS},
    "spec": {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}},
}
OBJECTS = (
    WEB, STORE, WEB_RS, STORE_RS, WEB_POD, STORE_POD,
    service("web", {"app": "web"}), service("store", {"app": "store"}),
    INGRESS, POLICY, CLAIM, HPA,
)  # fmt: skip


def seen(
    *objects: Object, logs: tuple[Log, ...] = (), series: Mapping[str, tuple[Series, ...]] | None = None
) -> Evidence:
    found: dict[str, list[Object]] = {}
    for obj in objects:
        kind = kinds.find_kind(obj["apiVersion"], obj["kind"])
        assert kind is not None
        found.setdefault(kind.resource, []).append(obj)
    return Evidence(None, NOW, found, logs, series=series or {})


def drawn(found: Graph) -> set[tuple[str, str, str]]:
    return {
        (edge.source.replace(f"/{NS}", ""), edge.relation.value, edge.target.replace(f"/{NS}", ""))
        for edge in found.edges
    }


def test_everything_that_the_objects_say_is_an_edge() -> None:
    found = drawn(build_graph(seen(*OBJECTS)))
    assert found >= {
        ("Service/web", "selects", "Deployment/web"),
        ("Service/store", "selects", "Deployment/store"),
        ("Ingress/front", "routes to", "Service/web"),
        ("Deployment/web", "calls", "Service/store"),
        ("Deployment/web", "runs on", "Node/n1"),
        ("Deployment/web", "runs as", "ServiceAccount/web"),
        ("Deployment/web", "mounts", "PersistentVolumeClaim/data"),
        ("Deployment/web", "mounts", "ConfigMap/conf"),
        ("Deployment/web", "mounts", "Secret/tls"),
        ("Deployment/web", "reads", "Secret/db"),
        ("Deployment/web", "reads", "ConfigMap/common"),
        ("PersistentVolumeClaim/data", "is bound to", "PersistentVolume/pv-1"),
        ("HorizontalPodAutoscaler/web", "scales", "Deployment/web"),
        ("NetworkPolicy/deny", "filters", "Deployment/store"),
    }


def test_calls_are_seen_in_logs_and_in_metrics() -> None:
    log = Log(
        NS, STORE_POD["metadata"]["name"], "store", False, (f"dial tcp: web.{NS}.svc.cluster.local:8080 refused",)
    )
    series = {"requests": (Series({"client": "web", "server": "store"}, ((NOW.timestamp(), 1.0),)),)}
    plain = [o for o in OBJECTS if o is not WEB_POD]
    found = drawn(build_graph(seen(*plain, logs=(log,), series=series)))
    assert ("Deployment/store", "calls", "Service/web") in found
    assert ("Deployment/web", "calls", "Service/store") in found


def test_calls_are_seen_in_a_configuration_file_that_only_its_owner_reads() -> None:
    routes = {"metadata": {"name": "conf", "namespace": NS}, "data": {"routes": "(hidden)\npath /\nto lb://store"}}
    plain = service("store", {"app": "store"})
    own = [o for o in OBJECTS if o is not WEB_POD]
    pod = {**WEB_POD, "spec": {"volumes": [{"name": "conf", "configMap": {"name": "conf"}}], "containers": []}}
    config_map = {"apiVersion": "v1", "kind": "ConfigMap", **routes}
    found = [e for e in build_graph(seen(*own, plain, pod, config_map)).edges if e.relation.value == "calls"]
    assert [(e.source, e.target) for e in found] == [(f"Deployment/{NS}/web", f"Service/{NS}/store")]
    assert (found[0].evidence.path, found[0].evidence.value) == ("data.routes", "to lb://store")
    other = {**STORE_POD, "spec": pod["spec"]}
    shared = build_graph(seen(*(o for o in own if o is not STORE_POD), plain, pod, other, config_map))
    assert not [e for e in shared.edges if e.relation.value == "calls"]


@pytest.mark.parametrize(
    ("name", "value", "called"),
    [
        ("DATABASE_HOST", "store", True),
        ("DATABASE_HOST", f"store.{NS}.svc.cluster.local", True),
        ("DATABASE_NAME", "store", False),
        ("PGHOST", "store", True),
        ("HOSTS", "other, store", True),
        ("MEMBERS", f"store-0.store.{NS}.svc,store-1.store.{NS}.svc", True),
        ("MEMBERS", "store-0.store:2379", True),
        ("MEMBERS", "www.store:443", False),
        ("PUBLIC_HOST", f"store.{NS}.example", False),
        ("PUBLIC_URL", f"https://store.{NS}.example:443", False),
        ("PUBLIC_URL", f"https://store.{NS}.example/", False),
        ("STORE", "http://store/", True),
        ("STORE", f"http://store.{NS}.svc", True),
        ("STORE", "redis://:pw@store/0", True),
        ("STORES", "http://other.example/a,http://store/b", True),
        ("STORE", "http://other.example/?next=//store/", False),
        ("STORE", "s3://bucket/store/", False),
        ("CORS_ORIGIN", "http://store", False),
    ],
)
def test_a_host_is_called_whose_port_stands_elsewhere_or_nowhere(name: str, value: str, called: bool) -> None:
    pod = {**WEB_POD, "spec": {"containers": [container(env=[{"name": name, "value": value}])]}}
    found = drawn(build_graph(seen(*(o for o in OBJECTS if o is not WEB_POD), pod)))
    assert (("Deployment/web", "calls", "Service/store") in found) is called


def test_calls_are_seen_in_a_config_map_that_becomes_the_environment() -> None:
    held = {"metadata": {"name": "common", "namespace": NS}, "data": {"Store__Url": "http://store:9200", "Mode": "web"}}
    spec = {"containers": [container(envFrom=[{"configMapRef": {"name": "common"}}])]}
    own = [o for o in OBJECTS if o is not WEB_POD]
    seen_ = seen(*own, {**WEB_POD, "spec": spec}, {"apiVersion": "v1", "kind": "ConfigMap", **held})
    found = [e for e in build_graph(seen_).edges if e.relation is Relation.CALLS]
    assert [(e.target, e.evidence.path) for e in found] == [(f"Service/{NS}/store", "data.Store__Url")]


def test_each_edge_cites_what_stands_there() -> None:
    by_ref = {reference(o): o for o in OBJECTS}
    for edge in build_graph(seen(*OBJECTS)).edges:
        assert value_at(by_ref[edge.evidence.ref], edge.evidence.path) is not None, edge


def test_what_has_a_pod_that_is_not_ready_is_sick() -> None:
    assert build_graph(seen(*OBJECTS)).unhealthy == {f"Deployment/{NS}/store"}


def test_a_service_that_selects_nothing_is_there_and_sick() -> None:
    wrong = service("front", {"app": "webb"})
    found = build_graph(seen(*OBJECTS, wrong))
    assert f"Service/{NS}/front" in found.nodes
    assert found.unhealthy == {f"Deployment/{NS}/store", f"Service/{NS}/front"}
    without_pods = build_graph(seen(wrong))
    assert without_pods.nodes == (f"Service/{NS}/front",)
    assert not without_pods.unhealthy, "pods were not read"


def test_what_is_scaled_to_zero_is_there_with_its_service() -> None:
    idle = deployment("idle", replicas=0)
    labels = idle["spec"]["template"]["metadata"]["labels"]
    found = build_graph(seen(*OBJECTS, idle, replica_set(idle, "7d4b75cb6d", replicas=0), service("idle", labels)))
    assert ("Service/idle", "selects", "Deployment/idle") in drawn(found)
    assert f"Service/{NS}/idle" in found.unhealthy
    assert f"Deployment/{NS}/idle" not in found.unhealthy


HOSTILE = 'a"]; click n0 "http://evil" \\" <script> \x1b[31m -->|x| b\n%%{init}%%'


@pytest.fixture
def hostile() -> Graph:
    edge = Edge(HOSTILE, Relation.CALLS, "Service/x/y", build_graph(seen(*OBJECTS)).edges[0].evidence)
    return Graph((HOSTILE, "Service/x/y"), (edge,), frozenset({HOSTILE}))


def test_hostile_names_are_labels_in_mermaid(hostile: Graph) -> None:
    lines = render_mermaid(hostile).splitlines()
    assert len(lines) == 5
    label = re.fullmatch(r'  n0\["(.*)"\]', lines[1])
    assert label is not None
    assert not re.search(r'["<>\[\]%|\x00-\x1f]', label[1])


def test_hostile_names_are_strings_in_dot(hostile: Graph) -> None:
    lines = render_dot(hostile).splitlines()
    assert len(lines) == 7
    for line in lines:
        assert '"' not in re.sub(r'"(?:[^"\\]|\\.)*"', "", line)
        assert line.isprintable()


def test_route_edges_lead_only_to_services_and_cite_an_existing_field() -> None:
    metadata = {"name": "public", "namespace": NS}
    ingress = kinds.INGRESS.body(metadata=metadata, spec={"defaultBackend": {"service": {"name": "web"}}})
    refs = [{"name": "store", "namespace": "other"}, {"name": "assets", "kind": "Backend"}]
    route = kinds.HTTP_ROUTE.body(metadata=metadata, spec={"rules": [{"backendRefs": refs}]})
    objects = {kinds.INGRESS.resource: (ingress,), kinds.HTTP_ROUTE.resource: (route,)}
    edges = build_graph(Evidence(target=None, captured_at=NOW, objects=objects)).edges
    assert {edge.target: edge.evidence.path for edge in edges} == {
        f"Service/{NS}/web": "spec.defaultBackend",
        "Service/other/store": "spec.rules",
    }
