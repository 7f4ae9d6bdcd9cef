"""Predictions, from the scanner and early-warning alerts to Incidents and notification routing."""

import random
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock
from urllib.parse import urlencode

import pytest
from prometheus_client import CollectorRegistry

from bench.scanner import SyntheticMemory
from incident_commander._adapters.telemetry.predictions import ScannerMetrics
from incident_commander._facts.forecasting.result import Status
from incident_commander._processes.coordinator.prediction_results import review_predictions
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.schedule import Rules
from incident_commander._processes.scanner.config import ScannerConfig, load_config
from incident_commander._processes.scanner.scan import Scanner
from incident_commander._reporting.formatting.forecast import build_forecast_rows
from incident_commander.api.incident import Phase, TimelineEntry
from incident_commander.api.meta import format_time
from incident_commander.api.notification_policy import NotificationPolicy
from incident_commander.errors import ConfigurationError, MetricsUnavailable, NotDelivered
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.identities import service_account
from tests.unit.processes.gateway.harness import Bench, NoLogs, Reviews, Yielding, alert, client, fates, post

SCANNER = "system:serviceaccount:incident-commander:scanner"
PAGER = build_default_policy(["pager"])
TREND = "predict_linear(db_bytes[1h], 4 * 3600) > 5e+09"


async def submit(bench: Bench, token: str = SCANNER, resource: str = "memory", **labels: str) -> int:
    reviews: Any = Reviews(**{SCANNER: [], "tenant": ["shop"]})
    body = {"resource": resource, "labels": {"namespace": "shop"} | (labels or {"deployment": "api"})}
    async with client(bench.app(GatewaySettings(), reviews)) as http:
        return (
            await http.post("/api/v1/predictions", json=body, headers={"Authorization": f"Bearer {token}"})
        ).status_code


def build_warning(expression: str, **labels: str) -> dict[str, Any]:
    return alert(7, **labels) | {"generatorURL": "/graph?" + urlencode({"g0.expr": expression})}


async def test_a_leak_overtakes_stable_series_within_the_query_budget() -> None:
    clock, sink = VirtualClock(), AsyncMock(side_effect=[NotDelivered("down"), None])
    metrics = SyntheticMemory(500, clock.now())
    scanner, errors = Scanner(metrics, clock, sink, ScannerConfig(queries_per_minute=28)), {}
    for _ in range(3):
        errors |= (await scanner.scan()).errors
        await clock.sleep(60)
    assert [call.args[0].labels["pod"] for call in sink.call_args_list] == ["pod499", "pod499"]
    assert errors == {"Gateway": "down"}
    assert metrics.queries <= 3 * 28
    registry = CollectorRegistry()
    sink.side_effect = None
    ScannerMetrics(registry).record_runways((await scanner.scan()).soonest, clock.now().timestamp())
    runways = {s.labels["estimate"]: s.value for m in registry.collect() for s in m.samples if "estimate" in s.labels}
    assert 0 < runways["earliest"] < runways["expected"] < runways["latest"]


async def test_missing_data_is_reported_and_never_stable(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = VirtualClock()
    metrics = SyntheticMemory(3, clock.now())
    assert "Prometheus" in (await Scanner(metrics, clock, AsyncMock(), ScannerConfig(namespaces=["a-*"])).scan()).errors
    scanner = Scanner(metrics, clock, AsyncMock(), ScannerConfig())
    assert (await scanner.scan()).statuses == {Status.STABLE: 3}
    monkeypatch.setattr(metrics, "query", AsyncMock(side_effect=MetricsUnavailable("timed out")))
    report = await scanner.scan()
    assert (report.statuses, report.errors["memory"]) == ({Status.NO_FORECAST: 3}, "timed out")


@pytest.mark.parametrize("text", ["exclude: [ram]", "queriesPerMinute: 3", "series: [{name: a}]", "horizon: 1"])
def test_a_configuration_error_names_the_field(tmp_path: Path, text: str) -> None:
    (path := tmp_path / "config.yaml").write_text(text)
    with pytest.raises(ConfigurationError, match=text.partition(":")[0]):
        load_config(path)


async def test_other_senders_and_invalid_predictions_are_rejected() -> None:
    bench = Bench()
    assert [await submit(bench, "tenant"), await submit(bench, "x"), await submit(bench, pod="a" * 300)] == [
        403,
        401,
        400,
    ]
    assert not bench.incidents()


async def test_pods_share_one_incident_until_the_risk_has_passed() -> None:
    bench = Bench()
    web = bench.deployment("web")
    for pod in ("a", "b"):
        bench.pod_of(web, "web-1", pod)
        assert await submit(bench, pod=pod) == 200
    assert [str(incident.spec.target_ref) for incident in bench.incidents()] == ["Deployment/shop/web"]
    for outcome, count in (("Recommended", 1), ("SelfHealed", 2)):
        bench.set_phase("Closed", outcome=outcome, finishedAt=format_time(bench.clock.now()))
        await bench.clock.sleep(700)
        await submit(bench, pod="a")
        assert len(bench.incidents()) == count


async def test_an_outage_gets_its_own_incident_and_is_linked() -> None:
    bench = Bench()
    await submit(bench)
    bench.set_phase("Escalated")
    cluster = Yielding(bench.api, NoLogs(), bench.audit, bench.faults, random.Random(1), service_account("coordinator"))
    assert await review_predictions(cluster, bench.clock) == {"Open": 1}
    assert fates(await post(bench.app(), alert())) == ["Created"]
    assert await review_predictions(cluster, bench.clock) == {"Outage": 1}
    outage, prediction = bench.incidents()
    assert "1/1" in dict(build_forecast_rows(prediction))["Hit rate"]
    assert outage.metadata.name in dict(build_forecast_rows(prediction))["Outage"]


async def test_predictions_notify_only_on_request_and_within_the_budget() -> None:
    bench = Bench()
    assert [await submit(bench, pod=f"p{number}") for number in range(21)] == [200] * 20 + [429]
    chat = NotificationPolicy.model_validate(
        {"metadata": {}, "spec": {"match": {"predicted": True}, "notify": [{"destination": "chat"}]}}
    )
    rules = Rules((PAGER, chat), PAGER)
    assert [policy for incident in bench.incidents() for policy in rules.select_policies(incident)] == [chat] * 5
    incident = bench.incidents()[0]
    timeline = [TimelineEntry.model_construct(phase=phase, reason="") for phase in (Phase.EXECUTING, Phase.ESCALATED)]
    failed = incident.model_copy(update={"status": incident.status.model_copy(update={"timeline": timeline})})
    assert rules.select_policies(failed) == [PAGER]


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        (TREND, ('db_bytes{namespace="shop"}', "5000000000.0", 14400)),
        (
            'predict_linear(a{namespace="bank"}[1h], 60) > b',
            ('a{namespace="bank",namespace="shop"}', 'b{namespace="shop"}', 60),
        ),
        ("(not_after - time()) / 86400 < 7", ('not_after{namespace="shop"}', None, 604800)),
        (
            'a < 0.15 and predict_linear(kubelet_volume_stats_available_bytes{job="kubelet"}[6h], 4 * 24 * 3600) < 0',
            (None, None, 345600),
        ),
        ("kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes < 0.03", None),
        ('predict_linear(a{b="$scope"}[1h], 60) > 1', None),
        ("predict_linear(a{b}[1h], 1e999) > 1", None),
        ("avg by (name) (not_after - time()) < (7 * 86400)", ('not_after{namespace="shop"}', None, 604800)),
        ("time() - last_success > 3600", None),
        ("predict_linear(free_slots[1h], 3600) < 0", ('free_slots{namespace="shop"}', "0", 3600)),
        ("predict_linear(free_slots[1h], 3600) < 0.5", None),
        ("predict_linear(balance[1h], 3600) > 0", None),
    ],
)
async def test_an_early_warning_gains_a_confined_series_and_still_pages(expression: str, expected: object) -> None:
    bench = Bench()
    await post(bench.app(), build_warning(expression, namespace="shop", persistentvolumeclaim="data"))
    (incident,) = bench.incidents()
    series = incident.spec.prediction
    assert (series and (series.usage, series.limit, series.horizon_seconds)) == expected
    assert Rules((), PAGER).select_policies(incident) == [PAGER]


@pytest.mark.parametrize("phase", ["AwaitingApproval", "Escalated"])
async def test_an_early_warning_does_not_absorb_the_outage(phase: str) -> None:
    bench, warning = Bench(), build_warning(TREND)
    app = bench.app()
    await post(app, warning)
    bench.set_phase(phase, cause="ExhaustionPredicted", confidence=85, finishedAt="2026-01-31T12:00:00Z")
    assert fates(await post(app, warning, alert())) == ["Unchanged", "Created"]
    assert fates(await post(app, alert(1))) == ["Joined"]
    assert fates(await post(app, alert(resolved=True))) == ["Resolved"]


async def test_predictions_are_refused_without_authentication() -> None:
    bench = Bench()
    async with client(bench.app()) as http:
        assert (await http.post("/api/v1/predictions", json={"resource": "memory"})).status_code == 403
    assert not bench.incidents()


async def test_an_early_warning_is_linked_to_its_outage() -> None:
    bench = Bench()
    await post(bench.app(), build_warning(TREND))
    bench.set_phase("Escalated", cause="ExhaustionPredicted")
    await post(bench.app(), alert())
    cluster = Yielding(bench.api, NoLogs(), bench.audit, bench.faults, random.Random(1), service_account("coordinator"))
    assert await review_predictions(cluster, bench.clock) == {"Outage": 1}


async def test_a_certificate_has_one_incident_although_it_has_no_target() -> None:
    bench = Bench()
    warning = build_warning("certmanager_certificate_expiration_timestamp_seconds - time() < 86400")
    await post(bench.app(), warning | {"labels": {"alertname": "Expiring", "namespace": "shop", "name": "tls"}})
    for name, count in (("tls", 1), ("other", 2)):
        assert await submit(bench, resource="certificate", name=name) == 200
        assert len(bench.incidents()) == count


@pytest.mark.parametrize(("limit", "expected"), [("10Gi", 10 * 2**30), ("5", 5), ("queue_max", "queue_max")])
def test_a_series_limit_is_a_quantity_or_a_query(limit: str, expected: float | str) -> None:
    config = ScannerConfig.model_validate({"series": [{"name": "a", "usage": "a", "limit": limit, "labels": ["a"]}]})
    assert config.list_resources()[-1].limit == expected
