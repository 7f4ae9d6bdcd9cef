"""On a real Prometheus, every common form of an alert gives the same onset, in words and units."""

import time
from datetime import UTC, datetime
from urllib.parse import quote_plus

import pytest

from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._facts.metrics.symptoms.gather import measure_symptoms
from incident_commander._facts.metrics.symptoms.tenancy import Tenant
from incident_commander.api.incident import Alert
from tests.rules import promtool

ONSET = int(time.time()) - 3600
TENANT = Tenant("shop", frozenset({"web"}), frozenset({"shop.example.com"}))
ERRORS, TOTAL = 'sum by (job) (rate(calls_total{code=~"5.."}[%s]))', "sum by (job) (rate(calls_total[%s]))"
RATIO = f"{ERRORS % '5m'} / {TOTAL % '5m'}"
FAILING = "the error ratio rose from 0% to 20%"
RULES = {
    "Plain": (f"{RATIO} > 0.05", FAILING),
    "Percent": (f"100 * {RATIO} > 5", FAILING),
    "Mirrored": (f"5 < ({RATIO}) * 100", FAILING),
    "Guarded": (f"{TOTAL % '5m'} > 1 and ({ERRORS % '5m'} or vector(0)) / ({TOTAL % '5m'} > 0) > 0.05", FAILING),
    "Success": ('sum(rate(calls_total{code="200"}[10m])) / sum(rate(calls_total[10m])) < 0.95', FAILING),
    "Complement": ('1 - sum(rate(calls_total{code="200"}[1h])) / sum(rate(calls_total[1h])) > 0.05', FAILING),
    "Count": ('sum(increase(calls_total{code="500"}[10m])) > 20', FAILING),
    "PerCode": ('sum by (code) (rate(calls_total{code="500"}[5m])) > 0.1', FAILING),
    "PerPod": ('rate(calls_total{code="500"}[5m]) > 0.1', FAILING),
    "BurnRate": (
        'max(slo:ratio1h{slo="web"} > 14.4 * 0.001) without (window) '
        'and max(slo:ratio5m{slo="web"} > 14.4 * 0.001) without (window)',
        FAILING,
    ),
    "SharedProxy": (
        'sum by (service) (rate(edge_total{code="500"}[5m])) / sum by (service) (rate(edge_total[5m])) > 0.05',
        FAILING,
    ),
    "Quantile": (
        "histogram_quantile(0.5, sum by (le) (rate(call_seconds_bucket[5m]))) > 0.5",
        "latency rose from 50 ms to 1.1 s",
    ),
    "SlowRatio": (
        'sum(rate(call_seconds_bucket{le="0.1"}[5m])) / sum(rate(call_seconds_bucket{le="+Inf"}[5m])) < 0.9',
        "the ratio of slow requests rose from 0% to 100%",
    ),
    "Probe": ("check == 0", "availability fell from 100% to 0%"),
    "ProbeAverage": ("avg_over_time(check[10m]) * 100 < 99", "availability fell from 100% to 0%"),
    "SumOfRatios": ('sum(rate(calls_total{code="500"}[5m]) / rate(calls_total[5m])) > 0.05', FAILING),
    "Pushed": ('sum(rate(pages_total{code!="200"}[5m])) / sum(rate(pages_total[5m])) > 0.05', FAILING),
    "Pool": ("sum(sessions) > 80", "sessions rose from 10 to 95"),
}


def iter_samples():
    for at in range(-907, 400, 30):
        age, bad = at + 1000, max(0, at)
        pods = [f'namespace="shop",job="web",pod="web-{n}"' for n in (0, 1)]
        values = {'check{namespace="monitoring",instance="https://shop.example.com/"}': int(not bad)}
        proxy = 'edge_total{namespace="edge",service="shop-web-80@kubernetes"'
        for series in (*(f"calls_total{{{pod}" for pod in pods), proxy):
            values |= {f'{series},code="200"}}': 5 * age - bad} | ({f'{series},code="500"}}': bad} if bad else {})
        for bound, count in (("0.1", age - bad), ("2.1", age), ("+Inf", age)):
            values[f'call_seconds_bucket{{{pods[0]},le="{bound}"}}'] = count
        values['sessions{namespace="shop",client="web"}'] = 5
        values['sessions{namespace="shop",client="export"}'] = 90 if bad else 5
        values['calls_total{namespace="bank",job="web",code="500"}'] = 100 * age
        for code, count in ((200, 5 * age - bad), (404, bad)):
            values[f'pages_total{{k8s_namespace_name="shop",code="{code}"}}'] = count
            values[f'page_seconds_bucket{{namespace="shop",code="{code}",le="1"}}'] = count
            values[f'page_seconds_count{{namespace="shop",code="{code}"}}'] = count
        values['attempt_errors_total{namespace="shop"}'] = 40 * bad
        for cluster, count in (("east", bad), ("west", 0)):
            values[f'sync_errors_total{{namespace="shop",cluster="{cluster}"}}'] = count
            values[f'sync_total{{namespace="shop",cluster="{cluster}"}}'] = 5 * age
        for code in (401, 503):
            values[f'probe_success{{namespace="shop",job="p{code}"}}'] = int(not bad)
            values[f'probe_http_status_code{{namespace="shop",job="p{code}"}}'] = code if bad else 200
        yield from (f"{series} {value} {ONSET + at}\n" for series, value in values.items())


@pytest.fixture(scope="module")
def prometheus_url(tmp_path_factory):
    rules = [{"alert": name, "expr": expression, "for": "3m"} for name, (expression, _) in RULES.items()]
    for window in ("5m", "1h"):
        for slo, expression in (("web", f"{ERRORS % window} / {TOTAL % window}"), ("pool", "sum(sessions)")):
            rules.append({"record": f"slo:ratio{window}", "expr": expression, "labels": {"slo": slo, "window": window}})
    with promtool.run_prometheus(tmp_path_factory.mktemp("prometheus"), iter_samples(), rules) as url:
        yield url


async def measure(url, name, tenant=TENANT, linked=""):
    labels = {"alertname": name, "service": "shop-web-80@kubernetes", "instance": "https://shop.example.com/"}
    now = datetime.fromtimestamp(ONSET + 300, UTC)
    link = f"/graph?g0.expr={quote_plus(linked)}"
    alert = Alert(fingerprint="f", status="firing", labels=labels, starts_at=now, generator_url=link)
    metrics = PrometheusMetrics(url)
    try:
        return await measure_symptoms(metrics, [alert], tenant, now)
    finally:
        await metrics.close()


@pytest.mark.parametrize("name", RULES)
async def test_the_onset_and_size_are_measured(prometheus_url, name):
    (symptom, *_), gaps = await measure(prometheus_url, name)
    assert (symptom.describe().partition(" at ")[0], gaps) == (RULES[name][1], [])
    assert ONSET - 60 <= symptom.onset[0] <= ONSET <= symptom.onset[1] <= ONSET + 75


async def test_aggregated_labels_and_the_other_rules_are_read(prometheus_url):
    (pool, *others), _ = await measure(prometheus_url, "Pool")
    assert {client: points[-1][1] for client, points in pool.splits["client"].items()} == {"web": 5, "export": 90}
    assert set(others[0].splits["pod"]) == {"web-0", "web-1"}
    assert others[0].traffic[-1][1] == pytest.approx(10)


@pytest.mark.parametrize(
    ("name", "tenant", "linked"),
    [
        ("SharedProxy", Tenant("blog", frozenset({"web"})), ""),
        ("Probe", Tenant("blog"), ""),
        ("Forged", TENANT, 'sum(rate(calls_total{namespace="bank"}[5m])) > 0'),
        ("Forged", Tenant("blog"), 'sum(rate(calls_total{namespace=~"blog|bank"}[5m])) > 0'),
        ("Forged", Tenant("blog", hosts=TENANT.hosts), "check == 0"),
    ],
)
async def test_other_namespaces_series_are_not_read(prometheus_url, name, tenant, linked):
    assert await measure(prometheus_url, name, tenant, linked) == ([], [])


@pytest.mark.parametrize("linked", ["-" * 900 + "x > 1", "x @ 5 > 1"], ids=["nested", "unsupported"])
async def test_an_unreadable_expression_is_a_gap(prometheus_url, linked):
    symptoms, (gap,) = await measure(prometheus_url, "Odd", linked=linked)
    assert (symptoms, "alert Odd" in gap) == ([], True)


@pytest.mark.parametrize(
    ("linked", "quantity", "is_refusal"),
    [
        (RULES["Plain"][0], "ErrorRatio", False),
        (RULES["Pushed"][0], "ErrorRatio", True),
        ('sum(rate(pages_total{code="200"}[5m])) / sum(rate(pages_total[5m])) < 0.9', "ErrorRatio", True),
        (
            'sum(rate(page_seconds_bucket{code="200",le="1"}[5m])) / sum(rate(page_seconds_count[5m])) < 0.9',
            "SlowRatio",
            True,
        ),
        ('probe_success{job="p401"} == 0', "Availability", True),
        ('probe_success{job="p503"} == 0', "Availability", False),
        ("sum(rate(attempt_errors_total[5m])) / sum(rate(calls_total[5m])) > 0.1", "Gauge", False),
        ("sum(rate(sync_errors_total[5m])) / sum(rate(sync_total[5m])) > 0.05", "Gauge", False),
    ],
)
async def test_the_data_decides_whether_a_step_is_harm(prometheus_url, linked, quantity, is_refusal):
    (symptom, *_), _ = await measure(prometheus_url, "Linked", linked=linked)
    assert (symptom.quantity, symptom.is_refusal, bool(symptom.step)) == (quantity, is_refusal, True)
