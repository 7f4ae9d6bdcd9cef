"""The command line and the scanner compare containers in a real Prometheus with backfilled samples."""

import json
from datetime import UTC, datetime
from unittest.mock import AsyncMock, Mock

import pytest
from typer.testing import CliRunner

from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._cli.commands.forecast import app
from incident_commander._cli.work.session import Session
from incident_commander._processes.scanner.config import ScannerConfig
from incident_commander._processes.scanner.scan import Scanner
from tests.rules import promtool

NOW = 1_750_003_140
MI = 2**20
# Pod, start and end in minutes before NOW, restart count, and usage in MiB by age in minutes. The limit is 100 MiB.
CONTAINERS = [
    ("cache-6d5f7c9b8-x2k4q", 90, 15, 0, lambda age: min(20 + 4 * age, 88)),
    ("cache-7c8d9f6b5-m4n8p", 15, 0, 0, lambda age: min(20 + 4 * age, 88)),
    ("heap-6d5f7c9b8-x2k4q", 80, 50, 0, lambda age: 20 + age),
    ("heap-6d5f7c9b8-x2k4q", 50, 20, 1, lambda age: 20 + age),
    ("heap-6d5f7c9b8-x2k4q", 20, 0, 2, lambda age: 20 + age),
    ("first-6d5f7c9b8-x2k4q", 20, 0, 0, lambda age: 20 + age),
    ("killed-0", 41, 1, 0, lambda age: 19 + 2 * age),
    ("killed-0", 1, 0, 1, lambda age: 19 + 2 * age),
    ("deleted-0", 43, 3, 0, lambda age: 19 + 2 * age),
    ("delayed-0", 43, 3, 0, lambda _: 30),
]


def iter_samples():
    """Yield samples without staleness markers, like cAdvisor's."""
    for pod, start, end, restarts, curve in CONTAINERS:
        labels = f'namespace="shop",pod="{pod}",container="app"'
        for at in range(NOW - 60 * start + 15, NOW - 60 * end + 1, 15):
            usage = MI * curve((at - NOW) / 60 + start)
            yield at, f'container_memory_working_set_bytes{{{labels},id="{restarts}"}} {usage}'
            yield at, f'kube_pod_container_resource_limits{{{labels},resource="memory"}} {100 * MI}'
            yield at, f'kube_pod_container_status_restarts_total{{{labels},uid="{pod}"}} {restarts}'
    yield NOW - 180, 'kube_pod_container_status_running{namespace="shop",pod="delayed-0",container="app"} 1'


@pytest.fixture
def prometheus_url(tmp_path):
    with promtool.run_prometheus(tmp_path, (f"{line} {at}\n" for at, line in sorted(iter_samples()))) as url:
        yield url


def test_the_command_compares_containers_and_ignores_dead_ones(prometheus_url):
    def run(*options):
        session = Session(now=lambda: datetime.fromtimestamp(NOW, UTC))
        arguments = ["-n", "shop", "--resource", "memory", "--prometheus-url", prometheus_url, *options]
        return CliRunner().invoke(app, arguments, obj=session, catch_exceptions=False).stdout

    rows = {row["labels"]["pod"]: row for row in json.loads(run("-o", "json"))["forecasts"]}
    assert {pod: (row["status"], row["precedent"]) for pod, row in rows.items()} == {
        "cache-6d5f7c9b8-x2k4q": ("NoForecast", None),
        "cache-7c8d9f6b5-m4n8p": ("Stable", "LevelledOff"),
        "heap-6d5f7c9b8-x2k4q": ("Warning", "Crashed"),
        "first-6d5f7c9b8-x2k4q": ("Watch", "None"),
        "killed-0": ("NoForecast", None),
        "deleted-0": ("NoForecast", None),
        "delayed-0": ("Stable", None),
    }
    assert rows["heap-6d5f7c9b8-x2k4q"]["exhaustedAt"] - NOW == pytest.approx(600, rel=0.1)
    assert rows["killed-0"]["current"] == 21 * MI
    assert "containers crashed at 50Mi" in run()


async def test_the_scanner_warns_only_of_the_container_that_will_crash(prometheus_url):
    submit, clock = AsyncMock(), Mock(now=lambda: datetime.fromtimestamp(NOW, UTC))
    metrics = PrometheusMetrics(prometheus_url)
    try:
        report = await Scanner(metrics, clock, submit, ScannerConfig()).scan()
    finally:
        await metrics.close()
    assert [call.args[0].labels["pod"] for call in submit.call_args_list] == ["heap-6d5f7c9b8-x2k4q"]
    assert not report.errors
