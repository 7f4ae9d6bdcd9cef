"""Every request metric family, on a real Prometheus and on the simulator's. Each case has its own namespace."""

import re
import time
from datetime import UTC, datetime
from types import SimpleNamespace
from urllib.request import urlopen

import pytest

from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._cli.checks.preview.request_metrics import read_request_coverage
from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._core.ports import Query
from incident_commander._facts.metrics import namespace_queries
from incident_commander._facts.metrics.requests.catalogue import FAMILIES
from incident_commander._facts.metrics.requests.counts import read_counts
from incident_commander._facts.metrics.requests.discovery import discover_sources, restore_source, survey_sources
from incident_commander._facts.metrics.requests.expressions import format_signal
from incident_commander._facts.metrics.requests.namespace import read_other_sources
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.symptoms.reader import SymptomReader
from incident_commander._facts.metrics.symptoms.regressions import build_condition
from tests.rules import promtool
from tests.unit.cli.doctor.test_preview import deploy
from tests.unit.facts.fakes import FakeCluster
from tests.unit.facts.metrics.test_request_sources import deployment, profile, service

STEPS = 40
START = time.time() // 15 * 15 - 15 * STEPS
OLD, NEW = "web-5d8f7c9b6-aaaaa", "web-7b6c5d4f8-bbbbb"
POD = f"namespace=NS pod={OLD} endpoint=metrics"
ISTIO = "destination_workload_namespace=NS destination_workload=web reporter="
OTEL = {
    "pod": POD,
    "pushed": f"k8s_namespace_name=NS k8s_pod_name={OLD} service_name=web",
    "service": "k8s_namespace_name=NS service_name=web",
    "job": "job=NS/web",
    "exported-job": "exported_job=NS/web pod=collector",
    "target-info": "job=team/NSsvc instance=a",
    "exported-target-info": "exported_job=NSsvc exported_instance=a namespace=monitoring pod=collector",
}
ENVOY = {
    "gateway": "envoy_cluster_name=NS_web_80",
    "cilium": "envoy_cluster_name=edge/cilium-gateway-public/NS_web_80",
    "local": "namespace=NS envoy_cluster_name=web",
}
IDENTITIES = {
    **dict.fromkeys(("opentelemetry", "opentelemetry-old", "opentelemetry-rpc"), OTEL),
    **dict.fromkeys(("opentelemetry-grpc", "micrometer", "micrometer-otlp"), OTEL),
    **dict.fromkeys(("envoy", "envoy-codes"), ENVOY),
    "istio": {name: ISTIO + name for name in ("destination", "source", "waypoint")},
    "linkerd": {kind: f"{POD} {kind}=web direction=inbound" for kind in ("deployment", "statefulset", "daemonset")},
    "ingress-nginx": {
        "exported": "namespace=edge service=nginx exported_namespace=NS exported_service=web",
        "pod-monitor": "namespace=edge exported_namespace=NS service=web",
        "honored": "namespace=NS service=web",
    },
    "traefik": {
        "exported": "service=traefik exported_service=NS-web-http@kubernetes",
        "honored": "service=NS-web-80@kubernetescrd",
        "local-exported": "namespace=NS exported_service=web@file",
        "local": "namespace=NS service=web@file",
    },
    "haproxy": {"ingress": "proxy=NS_svc_web_http", "local": "namespace=NS proxy=web"},
    "blackbox": {
        "instance": "instance=http://web.NS.svc.cluster.local:80/",
        "target": "target=web.NS:80",
        "local": "namespace=NS instance=http://web/cart",
    },
    "profile": {"pod": POD, "namespace": "namespace=NS", "exported": "exported_namespace=NS"},
}
# Family, timer, its value for 250 ms, counter, a success, a failure, and what must not be counted.
EXPORTS = """
opentelemetry http_server_request_duration_seconds .25 - http_response_status_code=200 502 404 200,http_route=/up
opentelemetry-old http_server_duration_milliseconds 250 - http_status_code=200 500 404 503,http_target=/readyz
opentelemetry-rpc rpc_server_duration_milliseconds 250 - rpc_grpc_status_code=0 14 5 0,rpc_service=grpc.health.v1.Health
opentelemetry-grpc rpc_server_call_duration_seconds .25 - rpc_response_status_code=OK DeadlineExceeded NotFound
micrometer-otlp http_server_requests_milliseconds 250 - status=200 500 404 200,uri=/actuator/health
micrometer http_server_requests_seconds .25 - status=200 500 404 200,uri=/actuator/health/**
http http_request_duration_seconds .25 http_requests_total status=2xx 5xx 4xx 2xx,handler=/metrics
prometheus-net http_request_duration_seconds .25 http_requests_received_total code=200 500 429
http-histogram http_request_duration_seconds .25 - status_code=200 500 404 200,route=/api/v1/health
flask flask_http_request_duration_seconds .25 - status=200 500 404 200,path=/healthz
grpc grpc_server_handling_seconds .25 grpc_server_handled_total grpc_code=OK Unavailable NotFound
istio istio_request_duration_milliseconds 250 istio_requests_total response_code=200 200,grpc_response_status=14 404
linkerd response_latency_ms 250 response_total classification=success failure,status_code=500 success,route_name=probe
envoy-sidecar envoy_http_downstream_rq_time 250 envoy_http_downstream_rq_xx envoy_response_code_class=2 5 4
ingress-nginx nginx_ingress_controller_request_duration_seconds .25 nginx_ingress_controller_requests status=200 504 499
traefik traefik_service_request_duration_seconds .25 traefik_service_requests_total code=200 502 404
envoy envoy_cluster_upstream_rq_time 250 envoy_cluster_upstream_rq_xx envoy_response_code_class=2 5 4
envoy-codes envoy_cluster_upstream_rq_time 250 envoy_cluster_upstream_rq envoy_response_code=200 503 404
haproxy haproxy_backend_response_time_average_seconds .25 haproxy_backend_http_responses_total code=2xx 5xx 4xx
blackbox probe_duration_seconds .25 probe_success -=- -
profile order_duration_seconds .25 orders_total result=ok error
"""
ROWS = {line.split()[0]: line.split()[1:] for line in EXPORTS.strip().splitlines()}
# Mimir drops the unit of a pushed histogram, and a counter that passes through OTLP gains a suffix.
for base, (timer, duration, counter, *outcomes) in list(ROWS.items()):
    if base.startswith("opentelemetry") or base == "micrometer-otlp":
        ROWS[f"unsuffixed-{base}"] = [timer.rpartition("_")[0], duration, counter, *outcomes]
        IDENTITIES[f"unsuffixed-{base}"] = OTEL
    elif base in ("envoy", "envoy-sidecar", "ingress-nginx"):
        ROWS[f"otlp-{base}"] = [timer, duration, f"{counter}_total", *outcomes]
        IDENTITIES[f"otlp-{base}"] = IDENTITIES.get(base, {"pod": POD})
CASES = {f"{f}/{name}": labels for f in ROWS for name, labels in IDENTITIES.get(f, {"pod": POD}).items()}


def count(per_step, first=0, last=STEPS, initial=0):
    return {n: initial + per_step * (n - first + 1) for n in range(first, last + 1)}


OK, FAILED = f"pod={OLD} code=200", f"pod={OLD} code=500"
# The series, and the requests and failures in steps 5 to 40.
HISTORIES = {
    "first-error": ({OK: count(10), FAILED: count(0, 20, initial=7)}, {OLD: (367, 7)}),
    "new-pod": ({OK: count(10, last=20), f"pod={NEW} code=500": count(5, 31)}, {OLD: (160, 0), NEW: (50, 50)}),
    "reset": ({OK: count(10, last=20) | count(10, 21)}, {OLD: (360, 0)}),
    "slow-scrapes": ({OK: {n: 10 * n for n in range(0, 41, 4)}}, {OLD: (360, 0)}),
    "outage": ({FAILED: count(1, last=5) | count(1, 30, initial=9000)}, {OLD: (11, 11)}),
    "newly-monitored": ({FAILED: count(1, 30, initial=9000)}, {OLD: (10, 10)}),
    "relabelled": ({OK: count(10, last=20), f"{OK} team=a": count(10, 21, initial=9000)}, {OLD: (350, 0)}),
    "ha-pair": (
        {f"{OK} prometheus_replica={n}": count(10) for n in (0, 1)}
        | {f"{FAILED} prometheus_replica={n}": count(0, 20 + n, initial=7) for n in (0, 1)},
        {OLD: (367, 7)},
    ),
    "two-jobs": ({f"{OK} job={job} service={job}": count(10) for job in "ab"}, {OLD: (360, 0)}),
    "sibling": ({OK: count(10), "pod=web-api-5d8f7c9b6-ccccc code=500": count(9)}, {OLD: (360, 0)}),
}
# The series, a profile's failure selector, and the flaw.
SURVEYS = {
    "words": ("http_requests_total", ["status=done", "status=broken"], "", 'status="broken"'),
    "some-words": ("http_requests_total", ["status=200", "status=timeout"], "", 'status="timeout"'),
    "label-dropped": ("http_requests_total", ["code=200", "rc=500"], "", "add the label code"),
    "upper-case": ("grpc_server_handled_total", ["grpc_code=OK", "grpc_code=INTERNAL"], "", "INTERNAL"),
    "clusters": ("http_requests_total", [f"code=200 cluster={c} instance={c}" for c in "ab"], "", "LABELS=cluster="),
    "upstreams": ("http_requests_total", [f"code=200 cluster={c} instance=a" for c in "ab"], "", "^$"),
    "wrong-metric": ("orders_total", ["result=ok"], "ordres_total", "failures matches no.*ordres_total"),
    "wrong-label": ("orders_total", ["result=ok"], 'orders_total{reslut="error"}', "reslut"),
    "wrong-value": ("orders_total", ["result=ok", "result=failed"], 'orders_total{result="error"}', "matches no"),
    "unquoted": ("orders_total", ["result=ok"], "orders_total{result=error}", "failures: .*needs quotes"),
    "no-selector": ("orders_total", ["result=ok"], "sum(orders_total)", "failures must be a metric name"),
    "never-failed": ("orders_total", ["result=ok"], 'orders_total{result="error"}', "^$"),
}


def get_namespace(case):
    return re.sub("[-/]", "", case).replace("opentelemetry", "otel")


def describe_target(labels, namespace, pod=OLD):
    return "target_info", f"{labels} k8s_namespace_name={namespace} k8s_pod_name={pod}", count(0, initial=1)


def iter_pipelines():
    """Yield series whose owner is in doubt. Each namespace is a case."""
    for labels in (
        *(f"job=api instance={n}" for n in "ab"),
        "job=jobs instance=a",
        *(f"job=logical/web instance={n}" for n in "ab"),
        "job=noinstance",
        "job=agreed/web instance=a",
        "job=nameless instance=a",
        "job=honored instance=a namespace=monitoring pod=collector",
        f"job=direct instance=a namespace=direct pod={OLD}",
        f"namespace=gateway pod={OLD} k8s_namespace_name=bank k8s_pod_name=api-0",
        *(f"namespace=forwarder pod={OLD} exported_job={job}" for job in ("cart", "search")),
        f"namespace=sidecar pod={OLD} exported_job=sidecar",
    ):
        yield from iter_family("opentelemetry", labels)
    yield describe_target("job=api instance=a", "production")
    yield describe_target("job=api instance=b", "staging")
    yield describe_target("job=logical/web instance=a", "logical")
    yield describe_target("job=logical/web instance=b", "logical-staging")
    yield describe_target("job=jobs instance=a", "siblings")
    yield describe_target("job=jobs instance=b", "siblings", "web-api-5d8f7c9b6-ccccc")
    yield describe_target("job=noinstance", "noinstance")
    yield describe_target("job=agreed/web instance=a", "agreed")
    yield describe_target("job=honored instance=a namespace=monitoring pod=collector", "honored")
    yield describe_target(f"job=direct instance=a namespace=direct pod={OLD}", "direct")
    # Envoy has a counter of this name without a status. It is not envoy_cluster_upstream_rq with a suffix.
    yield "envoy_cluster_upstream_rq_total", "envoy_cluster_name=envoygateway_web_80", count(75)


def iter_family(family, labels):
    timer, duration, counter, success, *others = ROWS[family]
    label, _, status = success.partition("=")
    if family in ("haproxy", "blackbox"):
        yield timer, labels, count(0, initial=0.25)
    if family == "blackbox":
        yield counter, labels, {n: int(n % 4 > 0) for n in range(STEPS + 1)}
        return
    for value, rate in zip((status, *others), (45, 15, 15, 15), strict=False):
        for metric, factor in (counter, 1), (f"{timer}_count", 1), (f"{timer}_sum", float(duration)):
            if metric != "-":
                yield metric, f"{labels} {label}={value.replace(',', ' ')}", count(rate * factor)


def list_series():
    rows = [("flask_http_request_total", f"namespace=untimed pod={OLD} status=200", count(1))]
    rows += [(f"http_request_duration_seconds_{p}", f"namespace=plain pod={OLD}", count(1)) for p in ("sum", "count")]
    rows += [
        (m, f"namespace=gauge pod={OLD} code=200", count(1))
        for m in ("http_requests_total", "http_request_duration_seconds")
    ]
    for case, labels in CASES.items():
        for tenant in ("", "-eu"):
            namespace = get_namespace(case) + tenant
            rows += iter_family(case.split("/")[0], labels.replace("NS", namespace))
            if "target-info" in case:
                rows.append(describe_target(labels.replace("NS", namespace), namespace))
    rows += iter_pipelines()
    for name, (series, _) in HISTORIES.items():
        rows += [("http_requests_total", f"namespace={name} {labels}", values) for labels, values in series.items()]
    for name, (metric, series, _, _) in SURVEYS.items():
        rows += [(metric, f"namespace={name} pod={OLD} {labels}", count(1)) for labels in series]
    for metric, value in (("probe_success", 0), ("probe_http_status_code", 403)):
        rows.append((metric, "instance=web.denied:80", count(0, initial=value)))
    return [(metric, dict(pair.split("=") for pair in labels.split()), values) for metric, labels, values in rows]


def at(step):
    return datetime.fromtimestamp(START + 15 * step, UTC)


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    lines = [
        metric + "{" + ",".join(f'{k}="{v}"' for k, v in labels.items()) + f"}} {value} {START + 15 * n - 3}\n"
        for metric, labels, values in list_series()
        for n, value in values.items()
    ]
    with promtool.run_prometheus(tmp_path_factory.mktemp("prometheus"), lines) as address:
        yield address


@pytest.fixture(scope="module")
def simulated():
    world, series = deploy(), list_series()
    for n in range(STEPS + 1):
        world.prometheus.tsdb.append(
            "test", START + 15 * n - 3, [(m, ls, float(v[n])) for m, ls, v in series if n in v]
        )
    return world.metrics()


@pytest.fixture(params=["real", "simulated"])
async def metrics(request, url, simulated):
    real = PrometheusMetrics(url)
    yield real if request.param == "real" else simulated
    await real.close()


async def discover(metrics, namespace, step=STEPS):
    return await discover_sources(metrics, deployment(namespace), [service(namespace), profile(namespace)], at(step))


def test_the_cases_cover_the_catalogue():
    families = [f for f in FAMILIES if "." not in f.requests]  # `make test-request-metrics` covers quoted names.
    assert {f"{f.name}/{i.name}" for f in families for i in f.identities} - set(CASES) == {"flask-counter/pod"}


@pytest.mark.parametrize("case", CASES)
async def test_a_source_is_discovered_counted_and_measured(metrics, case):
    (source,) = await discover(metrics, get_namespace(case))
    assert (source.name, source.signals) == (case, set(RequestSignal))
    intervals = await read_counts(metrics, source, at(20), at(24))
    total = 4 if source.family == "blackbox" else 240
    sums = [sum(getattr(i, name) for i in intervals) for name in ("requests", "failures", "timed", "latency_seconds")]
    assert sums == pytest.approx([total, total / 4, total, total / 4])
    assert {i.pod for i in intervals} == {OLD if OLD in CASES[case] else ""}
    for signal in RequestSignal:
        (series,) = await metrics.query(Query("", format_signal(source, signal)), at(STEPS))
        assert series.points[0][1] == pytest.approx(0.25)


@pytest.mark.parametrize(
    "case",
    [
        "istio/source",
        "http/pod",
        "haproxy/local",
        "traefik/honored",
        "profile/pod",
        "unsuffixed-opentelemetry/target-info",
    ],
)
@pytest.mark.parametrize("signal", RequestSignal)
async def test_a_signal_is_a_symptom(metrics, case, signal):
    (source,) = await discover(metrics, get_namespace(case))
    symptom = await SymptomReader(metrics, at(30), at(STEPS)).read(build_condition(source, signal), {}, 1)
    assert (symptom.quantity.is_service_level, symptom.points[-1][1]) == (True, pytest.approx(0.25))


@pytest.mark.parametrize("case", [case for case in CASES if not case.startswith(("blackbox", "profile"))])
async def test_diagnosis_reads_each_source_once(metrics, case):
    namespace = get_namespace(case)
    others = await read_other_sources(FakeCluster(service(namespace)), metrics, namespace, at(STEPS), at(STEPS), 15)
    values = []
    for query in list(namespace_queries.build_namespace_queries(namespace, []))[:3]:
        values += [s.points[0][1] for s in (*await metrics.query(query, at(STEPS)), *others.get(query.name, ()))]
    latency, rate, ratio = values
    assert latency == pytest.approx(250)
    assert round(rate, 6) in (4, 5, 6)
    assert rate * ratio == pytest.approx(
        2 if case.endswith("opentelemetry-old/pod") and "unsuffixed" not in case else 1
    )


@pytest.mark.parametrize("name", HISTORIES)
async def test_counts_are_exact(metrics, name):
    (source,), totals = await discover(metrics, name), {}
    for interval in await read_counts(metrics, source, at(4), at(STEPS)):
        requests, failures = totals.get(interval.pod, (0, 0))
        totals[interval.pod] = requests + interval.requests, failures + interval.failures
    assert totals == HISTORIES[name][1]


async def test_discovery_reads_the_past(metrics):
    assert [len(await discover(metrics, "newly-monitored", step)) for step in (20, 35, 100)] == [0, 1, 0]


@pytest.mark.parametrize(
    ("namespace", "objects", "problem"),
    [
        ("httppod", [], "^$"),
        ("untimed", [], "latency is not measured"),
        ("gauge", [], "latency is not measured"),
        ("plain", [], "add the label code"),
        ("none", [], "no Service selects"),
        ("production", [], 'job="api".* other pods too.*otlp.promote_resource_attributes'),
        ("noinstance", [], 'job="noinstance".*otlp.promote_resource_attributes.*otel-promote-resource-attributes'),
        ("nameless", [], 'job="nameless".*k8sattributes.*resource_to_telemetry_conversion'),
        ("none", [service("none")], "scrape the pods or"),
        ("httppod", [profile("httppod")], "requests matches no series"),
        ("httppod", [profile("httppod", failures="a{} or b{}")], "failures must be a metric name"),
    ],
)
async def test_doctor_names_what_is_missing(url, namespace, objects, problem):
    def fetch(address):
        with urlopen(f"{address}&time={at(STEPS).timestamp()}") as response:
            return SimpleNamespace(status=200, body=response.read())

    async def get(address, _):
        return fetch(address)

    workload = deployment(namespace)
    workload["metadata"]["name"] = "nameless" if namespace == "nameless" else "web"
    (result,) = await read_request_coverage(PrometheusReader(SimpleNamespace(get=get), url), [workload], objects)
    assert re.search(problem, result.problem)


@pytest.mark.parametrize("name", SURVEYS)
async def test_a_source_that_could_miss_a_failure_says_why(metrics, name):
    *_, failures, flaw = SURVEYS[name]
    declared = profile(name, failures=failures)
    del declared["spec"]["requestMetrics"]["durationSeconds"]
    survey = await survey_sources(metrics, deployment(name), [declared] if failures else [], at(STEPS))
    assert re.search(flaw, survey.flaw)


@pytest.mark.parametrize(("namespace", "expected"), [("httppod", (60, 15, 15)), ("denied", (0, 0, 1))])
async def test_client_errors_are_counted_apart(metrics, namespace, expected):
    (source,) = await discover(metrics, namespace)
    (interval,) = await read_counts(metrics, source, at(20), at(21))
    assert (interval.requests, interval.failures, interval.client_errors) == expected


@pytest.mark.parametrize(
    ("namespace", "expected"),
    [
        *((name, []) for name in ("production", "staging", "siblings", "logical", "gateway", "forwarder")),
        *((name, ["opentelemetry/target-info"]) for name in ("agreed", "honored")),
        *((name, ["opentelemetry/pod"]) for name in ("direct", "sidecar")),
    ],
)
async def test_a_workload_is_measured_only_by_its_own_requests(metrics, namespace, expected):
    assert [source.name for source in await discover(metrics, namespace)] == expected


@pytest.mark.parametrize(("namespace", "expected"), [("honored", 240), ("production", None), ("none", None)])
async def test_a_name_restores_only_a_job_that_belongs_to_the_workload(metrics, namespace, expected):
    source = await restore_source(metrics, "opentelemetry/target-info", deployment(namespace), [], at(STEPS))
    assert (source and sum(i.requests for i in await read_counts(metrics, source, at(20), at(24)))) == expected
