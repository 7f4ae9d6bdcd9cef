"""On a real Prometheus, an alert that a failed scrape resolved is not a recovery until its rule has seen new data."""

import time
from datetime import UTC, datetime
from urllib.parse import quote_plus

import pytest

from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._processes.coordinator.alerts import check_alerts_resolved
from incident_commander.api.incident import Alert, AlertStatus, CheckResult
from tests.rules import promtool

END = int(time.time()) - 3600
"""When each alert resolves."""
CASES = {
    # The rule's metric, the scrape interval, the failed scrapes and the check in seconds after END, and the result.
    "one_failure": ("usage", 30, [0], 35, CheckResult.INCONCLUSIVE),
    "frequent_scrapes": ("usage", 3, [-3], 5, CheckResult.INCONCLUSIVE),
    "slower_rule": ("usage", 10, [0], 39, CheckResult.INCONCLUSIVE),
    "long_gap": ("usage", 60, range(0, 600, 60), 650, CheckResult.INCONCLUSIVE),
    "stayed_resolved": ("usage", 30, [0], 125, CheckResult.PASS),
    "stayed_resolved_frequent": ("usage", 3, [-3], 20, CheckResult.PASS),
    "resolved_before": ("usage", 30, [90], 125, CheckResult.PASS),
    "no_failure": ("usage", 30, [], 35, CheckResult.PASS),
    "target_down_alert": ("up", 30, range(-900, 0, 30), 5, CheckResult.PASS),
}


@pytest.fixture(scope="module")
def prometheus_url(tmp_path_factory):
    samples = []
    for job, (_, interval, failures, _, _) in CASES.items():
        target = f'{{job="{job}",instance="a"}}'
        samples += [f"up{target} {int(at not in failures)} {END + at}\n" for at in range(-900, 900, interval)]
        # A backfill has no staleness markers, so the alert ends with the five-minute lookback.
        samples += [
            f'ALERTS{{alertname="{job}",alertstate="firing"}} 1 {END - 300}\n',
            f"usage{target} 1 {END - 300}\n",
        ]
    with promtool.run_prometheus(tmp_path_factory.mktemp("prometheus"), samples) as url:
        yield url


@pytest.mark.parametrize("status", AlertStatus)
@pytest.mark.parametrize("job", CASES)
async def test_a_resolved_alert_counts_only_after_scraping_has_resumed(prometheus_url, job, status):
    metric, _, _, checked, expected = CASES[job]
    alert = Alert(
        fingerprint="f",
        status=status,
        labels={"alertname": job},
        starts_at=datetime.fromtimestamp(END - 300, UTC),
        ends_at=datetime.fromtimestamp(END, UTC) if status is AlertStatus.RESOLVED else None,
        generator_url="/graph?g0.expr=" + quote_plus(f'{metric}{{job="{job}"}} != 2'),
    )
    metrics = PrometheusMetrics(prometheus_url)
    check = await check_alerts_resolved(metrics, [alert], None, datetime.fromtimestamp(END + checked, UTC))
    await metrics.close()
    assert check.result is expected, check.message
