"""The names, tenancy and size of request queries. tests/rules/test_request_metrics.py evaluates them."""

import hashlib
import re
from datetime import UTC, datetime, timedelta
from unittest.mock import AsyncMock

import pytest

from incident_commander._core.ports import Series
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.metrics.namespace_queries import build_namespace_queries
from incident_commander._facts.metrics.requests.counts import read_counts
from incident_commander._facts.metrics.requests.discovery import confirm_sources, read_objects
from incident_commander._facts.metrics.requests.flaws import find_profile_flaw
from incident_commander._facts.metrics.requests.namespace import read_other_sources
from incident_commander._facts.metrics.requests.sources import list_candidates
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api import kinds
from incident_commander.errors import QueryRefused
from tests.unit.cli.doctor.test_preview import deploy, workload

NOW = datetime(2026, 1, 1, tzinfo=UTC)


def deployment(namespace="shop"):
    probe = {"readinessProbe": {"httpGet": {"path": "/up?full=1", "port": 80}}}
    return workload(container=probe) | {"metadata": {"name": "web", "namespace": namespace}}


def service(namespace="shop", name="web"):
    spec = {"selector": {"app": "web"}, "ports": [{"name": "http", "port": 80}]}
    return kinds.SERVICE.body(metadata={"name": name, "namespace": namespace}, spec=spec)


def profile(namespace="shop", target="Deployment/web", failures='orders_total{result="error"}'):
    metrics = {"requests": "orders_total", "failures": failures, "durationSeconds": "order_duration_seconds"}
    spec = {"targets": [target], "requestMetrics": metrics}
    return kinds.SERVICE_PROFILE.body(metadata={"name": "web", "namespace": namespace}, spec=spec)


def route(kind, **spec):
    return {"kind": kind, "metadata": {"name": "main", "namespace": "shop"}, "spec": spec}


def is_selected(objects, labels, namespace="shop"):
    return any(all(m.matches(labels) for m in s.scope) for s in list_candidates(deployment(namespace), objects))


WEB = {"name": "web", "port": {"number": 80}}
GATEWAY = "httproute-{}-gw-edge-public-ep-web-0-0123456789abcdef0123-svc-{}-0@kubernetesgateway"
ROUTES = [
    route("HTTPRoute", rules=[{"backendRefs": b} for b in ([WEB], [WEB, {"name": "api"}], [WEB | {"namespace": "x"}])]),
    route("IngressRoute", routes=[{"match": "Host(`a`)", "services": [WEB]}]),
    route("Ingress", rules=[{"host": "a.example", "http": {"paths": [{"path": "/", "backend": {"service": WEB}}]}}]),
]


@pytest.mark.parametrize(
    ("label", "value", "expected"),
    [
        ("service", "shop-web-http-80@kubernetesgateway", True),
        ("service", GATEWAY.format("shop-main", "shop-web"), True),
        ("service", GATEWAY.format("shop-main", "shop-web-2"), False),
        ("service", GATEWAY.format("shop-main", "x-web"), False),
        ("service", GATEWAY.format("shop-eu-main", "shop-eu-svc-shop-web"), False),
        ("service", "shop-main-web-80@kubernetesingressnginx", True),
        ("service", "shop-eu-main-web-80@kubernetesingressnginx", False),
        *(("service", f"shop_main_{n}_lb@kubernetescrd", n == 0) for n in range(2)),
        *(("service", f"shop_main_1_wrr_0_{ns}_web_80@kubernetescrd", ns == "shop") for ns in ("shop", "x")),
        ("service", "shop-web-api-80@kubernetes", False),
        ("service", f"shop-main-{hashlib.sha256(b'Host(`a`)').digest()[:10].hex()}@kubernetescrd", True),
        *(("envoy_cluster_name", f"httproute/shop/main/rule/{n}", n == 0) for n in range(3)),
        ("envoy_cluster_name", "edge/cilium-gateway-public/shop_web_80", True),
        ("envoy_cluster_name", "shop/cilium-gateway-public/bank_web_80", False),
        ("envoy_cluster_name", "edge/cilium-ingress/eu-shop_web_80", False),
        ("job", "web", False),
        ("instance", "https://a.example/", True),
        ("instance", "https://a.example/other-team", False),
        ("instance", "https://web.shop.example.com/", False),
        ("proxy", "web", False),
    ],
)
def test_names_are_exact(label, value, expected):
    assert is_selected([service(), *ROUTES], {label: value}) == expected


async def test_an_ambiguous_traefik_name_belongs_to_neither_namespace():
    world, labels = deploy(), {"service": "shop-eu-web-80@kubernetes"}
    world.apply(kinds.NAMESPACE, None, kinds.NAMESPACE.body(metadata={"name": "shop-eu"}))
    world.apply(kinds.SERVICE, "shop-eu", service("shop-eu"))
    assert is_selected(await read_objects(world.cluster(), "shop-eu"), labels, "shop-eu")
    world.apply(kinds.SERVICE, "shop", service("shop", "eu-web"))
    for namespace in ("shop", "shop-eu"):
        assert not is_selected(await read_objects(world.cluster(), namespace), labels, namespace)


@pytest.mark.parametrize(
    ("declared", "labels", "expected"),
    [
        (profile(), {"namespace": "shop"}, True),
        (profile(), {"namespace": "shop", "exported_namespace": "bank"}, False),
        (profile(failures='a{namespace="bank"}'), {"namespace": "bank"}, False),
        (profile("bank"), {"namespace": "shop"}, False),
        (profile(target="Deployment/*"), {"namespace": "shop"}, False),
        *((profile(failures=text), {"namespace": "shop"}, False) for text in ("a{} or b{}", "a[5m]", 'a{b=~"("}')),
        (profile(failures="a{} or " + "(" * 1000 + "}"), {"namespace": "shop"}, False),
    ],
)
def test_a_profile_is_confined(declared, labels, expected):
    assert is_selected([declared], labels) == expected


async def test_queries_fit_the_default_limit_of_victoriametrics():
    namespace, metrics = "payments-production", AsyncMock(**{"query_range.return_value": []})
    routes = [obj | {"metadata": {"name": "main", "namespace": namespace}} for obj in ROUTES]
    sources = list_candidates(deployment(namespace), [service(namespace), profile(namespace), *routes])
    for source in sources:
        await read_counts(metrics, source, NOW - timedelta(hours=1), NOW)
    queries = [*build_namespace_queries(namespace, []), *(call.args[0] for call in metrics.query_range.call_args_list)]
    metrics.query.return_value = []
    await confirm_sources(metrics, sources, NOW)
    await read_other_sources(None, metrics, namespace, NOW, NOW, 15)
    discovery = [call.args[0] for call in metrics.query.call_args_list]
    assert not any("k8s.pod" in query.promql for query in discovery), "older stores reject quoted names"
    sizes = [len(query.promql) for query in (*discovery, *queries)]
    assert max(sizes) < 16384, sizes[:5]
    with pytest.raises(QueryRefused, match="longer step"):
        await read_counts(metrics, sources[0], NOW - timedelta(days=1), NOW)


async def test_evidence_includes_only_the_namespaces_backends_of_a_shared_proxy():
    world = deploy(workload())
    world.apply(kinds.SERVICE, "shop", service())
    world.prometheus.exporters["traefik"] = lambda: [
        (
            "traefik_service_requests_total",
            {"service": f"{name}-web-80@kubernetes", "code": "502"},
            world.clock.now().timestamp(),
        )
        for name in ("shop", "shop-eu")
    ]
    world.clock.advance(120)
    evidence = await gather(
        build_target_ref(workload()),
        cluster=world.cluster(),
        metrics=world.metrics(),
        clock=world.clock,
        namespace="shop",
    )
    assert [(s.labels["service"], s.points[-1][1]) for s in evidence.series["request_error_ratio"]] == [("web", 1)]


def test_an_ingress_host_selects_no_probe_of_another_team():
    probe = {"instance": "https://a.example/"}
    assert is_selected([service(), *ROUTES], probe | {"namespace": "monitoring"})
    assert not is_selected([service(), *ROUTES], probe | {"namespace": "bank"})


async def test_points_that_the_store_copied_are_not_counted():
    parts = {"clock": (15, 30, 30, 30), "continued": (1, 1, 1, 1), "failures": (0, 9, 9, 9)}
    results = [Series({"request_part": k}, tuple(zip((15, 30, 45, 60), v, strict=True))) for k, v in parts.items()]
    metrics = AsyncMock(**{"query_range.return_value": results})
    intervals = await read_counts(metrics, list_candidates(deployment(), [])[0], NOW - timedelta(minutes=1), NOW)
    assert [(interval.end, interval.failures) for interval in intervals] == [(15, 0), (30, 9)]


def test_requests_that_select_only_successes_do_not_vouch_for_a_failure_selector():
    declared = profile()
    declared["spec"]["requestMetrics"]["requests"] = 'orders_total{result="ok"}'
    source = list_candidates(deployment(), [declared])[0]
    assert "failures matches no series" in find_profile_flaw(source, [{"__name__": "orders_total", "result": "ok"}])


@pytest.mark.parametrize(
    "name", ["shop-eu-main-web-80@kubernetesingressnginx", GATEWAY.format("shop-eu-main", "shop-eu-web")]
)
def test_a_route_name_that_two_namespaces_yield_is_skipped(name):
    own = [service("shop-eu"), *(obj | {"metadata": {"name": "main", "namespace": "shop-eu"}} for obj in ROUTES)]
    others = [service("shop", "eu-web"), ROUTES[2] | {"metadata": {"name": "eu-main", "namespace": "shop"}}]
    assert [is_selected(objects, {"service": name}, "shop-eu") for objects in (own, own + others)] == [True, False]


async def test_diagnosis_reads_a_gateway_backend_from_a_bundle_with_numbered_scopes():
    name = GATEWAY.format("shop-main", "shop-web")
    recorded = {"__name__": "traefik_service_requests_total", "code": "200", "request_scope": "19"}
    measured = {"service": name, "request_measure": "request_rate"}
    metrics, cluster = AsyncMock(), AsyncMock()
    metrics.query.return_value, metrics.query_range.return_value = [Series(recorded, ())], [Series(measured, ())]
    cluster.list.side_effect = lambda kind, _: [obj for obj in (service(), *ROUTES) if obj["kind"] == kind.kind]
    (series,) = (await read_other_sources(cluster, metrics, "shop", NOW, NOW, 15))["request_rate"]
    assert series.labels["service"] == "web"
    assert re.fullmatch(re.search('service=~"(.*?)"', metrics.query_range.call_args_list[0].args[0].promql)[1], name)
