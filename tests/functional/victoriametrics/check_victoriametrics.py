"""`make test-victoriametrics`: queries, rules and alerts against a real VictoriaMetrics and vmalert."""

import asyncio
import json
import shutil
import subprocess
import time
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta

import httpx
import pytest
from aiohttp import test_utils, web

from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._core.ports import Query
from incident_commander._facts.intake.payload import parse_notification
from incident_commander._facts.intake.target import find_alert_targets
from incident_commander._facts.metrics.symptoms.rules import find_alert_rules
from incident_commander._facts.promql.alert_expression import get_expression
from incident_commander._facts.promql.scraping import describe_lost_source
from incident_commander.errors import MetricsUnavailable, QueryRefused
from tests.controlplane import debian
from tests.ports import free_port
from tests.rules import test_forecast_queries as forecasts
from tests.unit.facts.promql.test_alert_links import check_links

NOW = datetime.now(UTC).replace(microsecond=0)
OUTAGE = NOW - timedelta(minutes=10)
EXPRESSION = 'sum(max_over_time(queue_depth{namespace="shop",deployment="web"}[1h])) + 1 > 5'
LINKS = {
    "vmui": "vmui/#/?g0.expr={{.Expr|queryEscape}}",
    "grafana": 'explore?left={"datasource":"vm","queries":[{"expr":{{.Expr|jsonEscape|queryEscape}},"refId":"A"}]}',
    "grafana-array": 'explore?orgId=1&left=["now-1h","now","vm",{"expr":{{.Expr|jsonEscape|queryEscape}} }]',
}
VMALERT = f"127.0.0.1:{free_port()}"


@contextmanager
def serve(program, address, *flags):
    if not shutil.which(program):
        debian.install(["victoria-metrics"])
    with subprocess.Popen([program, f"-httpListenAddr={address}", *flags]) as server:
        try:
            with httpx.Client(transport=httpx.HTTPTransport(retries=8)) as client:
                client.get(f"http://{address}/health").raise_for_status()
            yield f"http://{address}"
        finally:
            server.kill()


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    """Serve a job with two scrape targets. The one that exports the alert's input is down from ``OUTAGE``."""
    flags = [f"-storageDataPath={tmp_path_factory.mktemp('metrics')}", f"-vmalert.proxyURL=http://{VMALERT}"]
    with serve("victoria-metrics", f"127.0.0.1:{free_port()}", *flags) as base:
        lines = []
        for at in (NOW + timedelta(seconds=offset) for offset in range(-1800, 1, 15)):
            samples = ['up{job="web",instance="b"} 1', f'up{{job="web",instance="a"}} {int(at < OUTAGE)}']
            samples += ['queue_depth{job="web",instance="a",namespace="shop",deployment="web"} 9'] * (at < OUTAGE)
            lines += [f"{sample} {at.timestamp() * 1000:.0f}" for sample in samples]
        httpx.post(f"{base}/api/v1/import/prometheus", content="\n".join(lines)).raise_for_status()
        while not httpx.get(f"{base}/api/v1/export?match[]=queue_depth").text:
            httpx.get(f"{base}/internal/force_flush").raise_for_status()
            time.sleep(0.2)
        yield base


@pytest.fixture
async def metrics(url):
    client = PrometheusMetrics(url)
    yield client
    await client.close()


@pytest.fixture
async def alert(request, url, tmp_path):
    """Yield the alert that vmalert sends with the link template in the parameter."""
    received = asyncio.Queue()

    async def receive(request):
        received.put_nowait(await request.json())
        return web.Response()

    rules = tmp_path / "rules.yaml"
    rules.write_text(json.dumps({"groups": [{"name": "shop", "rules": [{"alert": "Backlog", "expr": EXPRESSION}]}]}))
    async with test_utils.RawTestServer(receive) as notifier:
        flags = [f"-rule={rules}", f"-datasource.url={url}", f"-notifier.url={notifier.make_url('')}"]
        with serve("vmalert", VMALERT, *flags, "-evaluationInterval=1s", f"-external.alert.source={request.param}"):
            body = {"status": "firing", "alerts": await asyncio.wait_for(received.get(), 60)}
            yield parse_notification(json.dumps(body).encode(), datetime.now(UTC)).alerts[0]


@pytest.mark.parametrize("alert", LINKS.values(), ids=LINKS, indirect=True)
async def test_a_link_gives_the_target_and_inputs_of_an_aggregated_alert(metrics, alert):
    assert get_expression(alert.generator_url) == EXPRESSION
    assert find_alert_targets(alert).namespace == "shop"
    earlier = alert.model_copy(update={"starts_at": OUTAGE - timedelta(minutes=5)})
    assert await describe_lost_source(metrics, earlier, None, OUTAGE - timedelta(minutes=1)) == ""
    assert await describe_lost_source(metrics, earlier, None, NOW) == "scrape target a of job web is down"


@pytest.mark.parametrize("alert", [""], indirect=True)
async def test_the_default_link_needs_the_rules_api(metrics, alert):
    assert get_expression(alert.generator_url) == ""
    assert await check_links(alert.generator_url) == ["WARN"]
    assert [rule.is_loaded for rule in find_alert_rules(alert, await metrics.list_rules(), "shop")] == [True]


async def test_a_range_query_returns_the_samples(metrics):
    start = OUTAGE - timedelta(minutes=5)
    (series,) = await metrics.query_range(Query("depth", "queue_depth"), start, start + timedelta(minutes=2), 60)
    assert series.points == tuple((start.timestamp() + offset, 9) for offset in (0, 60, 120))


@pytest.mark.parametrize("promql", ["sum(up", "up{job=}", "up up", "no_such_function(up)", 'up{job=~"("}', "abs()"])
async def test_an_invalid_query_is_not_an_outage(metrics, promql):
    with pytest.raises(QueryRefused):
        await metrics.query(Query("invalid", promql), NOW)


async def test_a_failed_evaluation_is_not_an_invalid_query(metrics):
    with pytest.raises(MetricsUnavailable, match="422") as raised:
        await metrics.query(Query("duplicates", "up + on (job) up"), NOW)
    assert not isinstance(raised.value, QueryRefused)


@pytest.fixture
def backfill(tmp_path):
    @contextmanager
    def serve_samples(lines):
        flags = [f"-storageDataPath={tmp_path}", "-retentionPeriod=100y"]
        with serve("victoria-metrics", f"127.0.0.1:{free_port()}", *flags) as base:
            samples = "".join(f"{line.rstrip()}000\n" for line in lines)  # The timestamps become milliseconds.
            httpx.post(f"{base}/api/v1/import/prometheus", content=samples).raise_for_status()
            while not httpx.get(f"{base}/api/v1/export", params={"match[]": lines[-1].rsplit(" ", 2)[0]}).text:
                httpx.get(f"{base}/internal/force_flush").raise_for_status()
                time.sleep(0.2)
            yield base

    return serve_samples


def test_memory_is_forecast_without_the_page_cache(backfill):
    forecasts.test_a_second_scrape_without_the_page_cache_is_ignored(backfill)


def test_forwarded_heaps_are_forecast_for_their_own_pods(backfill):
    forecasts.test_forwarded_series_belong_to_the_application_and_not_to_the_collector(backfill)
