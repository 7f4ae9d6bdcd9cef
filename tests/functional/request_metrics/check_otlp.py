"""`make test-request-metrics`: a real Prometheus 3 names and stores the histograms that it receives over OTLP."""

import json
import subprocess
import time
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime
from types import SimpleNamespace
from urllib.request import Request, urlopen

import pytest
from opentelemetry.exporter.otlp.proto.http.metric_exporter import OTLPMetricExporter
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import PeriodicExportingMetricReader
from opentelemetry.sdk.resources import Resource

from e2e.cluster.parts.processes import answers
from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._cli.checks.preview.request_metrics import read_request_coverage
from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._facts.metrics.namespace_queries import build_namespace_queries
from incident_commander._facts.metrics.requests.counts import read_counts
from incident_commander._facts.metrics.requests.discovery import restore_source, survey_sources
from incident_commander._facts.metrics.requests.namespace import ERRORS, LATENCY, read_other_sources
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.symptoms.reader import SymptomReader
from incident_commander._facts.metrics.symptoms.regressions import build_condition
from incident_commander.api.service_profile import ServiceProfile
from tests.ports import free_port
from tests.unit.facts.fakes import FakeCluster
from tests.unit.facts.metrics.test_request_sources import deployment, profile

STEPS, POD = 40, "web-5d8f7c9b6-aaaaa"
START = int(time.time()) // 15 * 15 - 15 * STEPS
OTLP_PATH = "/api/v1/otlp/v1/metrics"
PREFIXES = {
    "UnderscoreEscapingWithSuffixes": "",
    "UnderscoreEscapingWithoutSuffixes": "unsuffixed-",
    "NoUTF8EscapingWithSuffixes": "utf8-",
    "NoTranslation": "untranslated-",
}
# The metric, its status label, a success, a failure and a client error, and a health check's attributes.
METRICS = {
    "opentelemetry": (
        "http.server.request.duration",
        "http.response.status_code",
        "200 503 404",
        {"http.route": "/healthz"},
    ),
    "opentelemetry-grpc": (
        "rpc.server.call.duration",
        "rpc.response.status_code",
        "OK DEADLINE_EXCEEDED NOT_FOUND",
        {"rpc.method": "grpc.health.v1.Health/Check"},
    ),
    "profile": ("order.duration", "order.status", "200 503 404", {"route": "/healthz"}),
}
IDENTITIES = {
    "pod": ("namespace", {"pod": POD}),
    "pushed": ("k8s.namespace.name", {"k8s.pod.name": POD}),
    "service": ("k8s.namespace.name", {"service.name": "web"}),
    "job": ("service.namespace", {"service.name": "web"}),
    "target-info": ("k8s.namespace.name", {"k8s.pod.name": POD, "service.instance.id": "a"}),
}
CASES = [
    f"{f}/{i}{form}" for f in METRICS for i in IDENTITIES for form in ("", "/native") if f != "profile" or i == "pod"
]


def at(step):
    return datetime.fromtimestamp(START + 15 * step, UTC)


def encode(attributes):
    return [{"key": key, "value": {"stringValue": value}} for key, value in attributes.items()]


def build_resource(case, step):
    family, identity, *native = case.split("/")
    (name, label, statuses, health), (namespace_label, resource) = METRICS[family], IDENTITIES[identity]
    outcomes, points = [{label: status} for status in statuses.split()], []
    for attributes, rate in zip([*outcomes, outcomes[0] | health], (45, 15, 15, 15), strict=True):
        count = rate * (step % 22 + 1)  # The process restarts in step 22.
        buckets = {"positive": {"offset": -3, "bucketCounts": [count]}} if native else {"bucketCounts": [count]}
        point = {"attributes": encode(attributes), "timeUnixNano": str((START + 15 * step - 3) * 10**9)}
        points.append(point | buckets | {"count": count, "sum": count / 4})
    data = {"exponentialHistogram" if native else "histogram": {"aggregationTemporality": 2, "dataPoints": points}}
    if identity == "target-info":
        resource = resource | {"service.name": case.replace("/", ".")}
    return {
        "resource": {"attributes": encode(resource | {namespace_label: case.replace("/", "-"), "cluster": "a"})},
        "scopeMetrics": [{"metrics": [{"name": name, "unit": "s", **data}]}],
    }


@contextmanager
def run_receiver(folder, otlp):
    address = f"127.0.0.1:{free_port()}"
    (folder / "prometheus.yml").write_text(json.dumps({"otlp": otlp}))
    command = ["prometheus", "--web.enable-otlp-receiver", f"--web.listen-address={address}"]
    with subprocess.Popen(command, cwd=folder) as process:
        try:
            for _ in range(300):
                if answers(f"http://{address}/-/ready"):
                    break
                time.sleep(0.2)
            yield f"http://{address}"
        finally:
            process.kill()


@pytest.fixture(scope="module", params=PREFIXES)
def servers(request, tmp_path_factory):
    """Yield a server's URL for each case, and the prefix. One server promotes all attributes, and one the cluster's."""
    unpromoted, urls = [case for case in CASES if "target-info" in case], {}
    with ExitStack() as stack:
        for cases, promotion in (
            ([case for case in CASES if case not in unpromoted], {"promote_all_resource_attributes": True}),
            (unpromoted, {"promote_resource_attributes": ["cluster"]}),
        ):
            otlp = {"translation_strategy": request.param, **promotion}
            url = stack.enter_context(run_receiver(tmp_path_factory.mktemp("prometheus"), otlp))
            for step in range(STEPS + 1):
                body = json.dumps({"resourceMetrics": [build_resource(case, step) for case in cases]}).encode()
                urlopen(Request(url + OTLP_PATH, body, {"Content-Type": "application/json"})).close()
            urls |= dict.fromkeys(cases, url)
        yield urls, PREFIXES[request.param]


@pytest.fixture
def server(servers, case):
    return servers[0][case], servers[1]


@pytest.fixture
async def metrics(server):
    client = PrometheusMetrics(server[0], labels={"cluster": "a"})
    yield client
    await client.close()


def declare_metrics(namespace, prefix):
    dot, declared = "." if prefix in ("utf8-", "untranslated-") else "_", profile(namespace)
    name = f"order{dot}duration{'' if prefix.startswith('un') else '_seconds'}"
    declared["spec"]["requestMetrics"] = {
        "requests": f'{{"{name}_count",route=""}}',
        "failures": f'{{"{name}_count","order{dot}status"=~"5.."}}',
        "durationSeconds": f'{{"{name}",route="","order{dot}status"!="404"}}',
    }
    ServiceProfile.model_validate(declared)
    return declared


@pytest.mark.parametrize("case", CASES)
async def test_a_source_is_discovered_counted_and_measured(server, metrics, case):
    (url, prefix), namespace = server, case.replace("/", "-")
    workload, objects = deployment(namespace), [declare_metrics(namespace, prefix)] if "profile" in case else []
    survey = await survey_sources(metrics, workload, objects, at(STEPS))
    assert ([source.name for source in survey.sources], survey.flaw) == ([case if objects else prefix + case], "")
    source = await restore_source(metrics, survey.sources[0].name, workload, objects, at(STEPS))
    intervals = await read_counts(metrics, source, at(20), at(24))
    parts = ("requests", "failures", "client_errors", "timed", "latency_seconds")
    assert [sum(getattr(interval, part) for interval in intervals) for part in parts] == [240, 60, 60, 240, 60]
    for signal in RequestSignal:
        symptom = await SymptomReader(metrics, at(30), at(STEPS)).read(build_condition(source, signal), {}, 1)
        assert (symptom.points[-1][1], bool(symptom.traffic)) == (pytest.approx(0.25), True)

    def fetch(address):
        with urlopen(f"{address}&time={at(STEPS).timestamp()}") as response:
            return SimpleNamespace(status=200, body=response.read())

    async def get(address, _):
        return fetch(address)

    (coverage,) = await read_request_coverage(PrometheusReader(SimpleNamespace(get=get), url), [workload], objects)
    assert coverage.problem == ""


@pytest.mark.parametrize("case", [case for case in CASES if "profile" not in case])
async def test_diagnosis_reads_each_source_once(metrics, case):
    namespace, expected = case.replace("/", "-"), {LATENCY: 250, ERRORS: 0.2}
    others = await read_other_sources(FakeCluster(), metrics, namespace, at(STEPS), at(STEPS), 15)
    queries = {query.name: query for query in build_namespace_queries(namespace, [])}
    for name, value in expected.items():
        (series,) = (*await metrics.query(queries[name], at(STEPS)), *others.get(name, ()))
        assert series.points[0][1] == pytest.approx(value)


async def test_the_sdk_is_measured_on_a_default_receiver_until_another_namespace_shares_its_job(tmp_path):
    def serve_requests(url, namespace):
        names = {"service.name": "storefront", "service.instance.id": namespace}
        resource = Resource.create(names | {"k8s.namespace.name": namespace, "k8s.pod.name": POD})
        provider = MeterProvider([PeriodicExportingMetricReader(OTLPMetricExporter(url + OTLP_PATH))], resource)
        histogram = provider.get_meter("test").create_histogram("http.server.duration", "ms")
        histogram.record(250, {"http.status_code": 503})
        provider.shutdown()

    with run_receiver(tmp_path, {}) as url:
        client, surveys = PrometheusMetrics(url), []
        for namespace in ("shop", "staging"):
            serve_requests(url, namespace)
            surveys.append(await survey_sources(client, deployment("shop"), [], datetime.now(UTC)))
        await client.close()
    alone, shared = surveys
    assert [(s.name, s.signals) for s in alone.sources] == [("opentelemetry-old/target-info", set(RequestSignal))]
    assert not shared.sources
    assert "otlp.promote_resource_attributes" in shared.flaw
