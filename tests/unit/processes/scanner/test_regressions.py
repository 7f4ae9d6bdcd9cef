"""The pure decisions of release analysis in the detector."""

from collections import defaultdict
from datetime import UTC, datetime, timedelta
from unittest.mock import AsyncMock, Mock

import pytest

from incident_commander._cli.checks.preview import gather
from incident_commander._cli.checks.preview.request_metrics import RequestCoverage, SourceSummary
from incident_commander._facts.metrics.requests.counts import Interval
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.symptoms.recovery import assess_recovery
from incident_commander._facts.metrics.symptoms.regressions import measure_regressions
from incident_commander._fixes.planning.policy import is_detection_enabled
from incident_commander._processes.scanner.detection.regressions import Regression
from incident_commander._processes.scanner.detection.rollbacks import has_canary_analysis
from incident_commander.api import kinds
from incident_commander.api.detection import SOURCE_LABELS
from incident_commander.api.incident import Alert
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.system import build_policy
from tests.unit.cli.doctor.test_preview import deploy, preview, workload

NOW = datetime.fromtimestamp(600, UTC)


def build_detector():
    pod = {"containers": [{"env": [{"name": "INCIDENT_COMMANDER_PROMETHEUS_URL", "value": "http://prometheus"}]}]}
    return {"metadata": {"name": "detector"}, "spec": {"template": {"spec": pod}}, "status": {"readyReplicas": 1}}


def serve(pod, requests, failures, until=600):
    return [Interval(end, pod, requests, failures) for end in range(15, until + 1, 15)]


@pytest.mark.parametrize(
    ("intervals", "expected"),
    [
        pytest.param([], False, id="no data"),
        pytest.param(serve("", 1, 0), False, id="too few requests"),
        pytest.param(serve("", 100, 10), False, id="only better"),
        pytest.param(serve("", 100, 1), True, id="recovered"),
        pytest.param(serve("web-new-a", 50, 10) + serve("web-old-a", 900, 0), False, id="diluted by old pods"),
        pytest.param(serve("web-new-a", 50, 10, 450) + serve("web-old-a", 50, 0), True, id="rolled back"),
    ],
)
def test_recovery(intervals, expected):
    alert = Alert(fingerprint="0" * 16, status="firing", labels={"revision": "web-new"}, starts_at=NOW)
    assert (
        Regression(alert, RequestSignal.ERRORS, 0, 0.2).has_recovered(sorted(intervals, key=lambda i: i.end), NOW)
        is expected
    )


@pytest.mark.parametrize(
    ("strategy", "expected"),
    [
        ({"canary": {"steps": [{"setWeight": 20}, {"pause": {}}]}}, False),
        ({"canary": {"steps": [{"analysis": {"templates": []}}]}}, True),
        ({"blueGreen": {"postPromotionAnalysis": {"templates": []}}}, True),
    ],
)
def test_a_rollout_with_an_analysis(strategy, expected):
    assert has_canary_analysis(kinds.ROLLOUT.body(spec={"strategy": strategy}), []) is expected


@pytest.mark.parametrize("severity", ["Warning", "Critical"])
def test_detection_is_on_until_a_matching_policy_turns_it_off(severity):
    target = kinds.DEPLOYMENT.body(metadata={"name": "web", "namespace": "shop"})
    watching = build_policy(Mode.AUTO, detection="Watch")
    off = build_policy(Mode.AUTO, name="off", detection="Alerts", match={"severities": [severity]})
    elsewhere = build_policy(Mode.AUTO, name="bank", detection="Alerts", match={"namespaces": ["bank"]})
    assert is_detection_enabled(target, [])
    assert is_detection_enabled(target, [watching, elsewhere])
    assert not is_detection_enabled(target, [watching, off])


@pytest.mark.parametrize(
    ("setting", "sources", "is_covered"), [("Watch", 1, True), ("Watch", 0, False), ("Alerts", 1, False)]
)
async def test_the_preview_counts_release_analysis_as_coverage(monkeypatch, setting, sources, is_covered):
    coverage = RequestCoverage([SourceSummary("http/pod", "http_requests_total", ["errors"], True)] * sources, "")
    monkeypatch.setattr(gather, "read_request_coverage", AsyncMock(return_value=[coverage]))
    monkeypatch.setattr(gather, "_read_coverage", AsyncMock(return_value=Mock(rules=defaultdict(set), unevaluated=[])))
    objects = {kinds.DEPLOYMENT.resource: [build_detector()]}
    (entry,) = (await preview(deploy(workload(), detection=setting), objects=objects)).workloads
    assert ("DetectedRegression" in entry.alerts) is is_covered


@pytest.mark.parametrize("rate", [2, 5, 200])
@pytest.mark.parametrize(("latency", "is_recovered"), [(0.12, True), (0.3, False), (0.6, False)])
async def test_a_fix_is_verified_without_the_lag_of_haproxys_average(rate, latency, is_recovered):
    world, gauge = deploy(workload()), 0.12
    world.apply(
        kinds.SERVICE,
        "shop",
        {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}},
    )
    labels, times = {"proxy": "shop_web_80"}, [world.clock.now() + timedelta(seconds=15 * n) for n in range(58)]
    for n, at in enumerate(times):
        for _ in range(15 * rate):
            gauge += ((0.12 if n <= 40 else 0.6 if n <= 48 else latency) - gauge) / 512
        samples = [
            ("haproxy_backend_http_responses_total", labels | {"code": "2xx"}, 9000.0 + 15 * rate * n),
            ("haproxy_backend_response_time_average_seconds", labels, round(gauge, 3)),
        ]
        world.prometheus.tsdb.append("test", at.timestamp(), samples)
    labels = {**SOURCE_LABELS, "alertname": "DetectedRegression", "deployment": "web"}
    labels |= {"request_source": "haproxy/ingress", "request_signal": "latency"}
    alert = Alert(fingerprint="0" * 16, status="firing", labels=labels, starts_at=times[47])
    (symptom,) = await measure_regressions(world.cluster(), world.metrics(), [alert], "shop", times[-1])
    assert (assess_recovery(symptom, times[48], times[49], times[-1]).course == "Recovered") is is_recovered
