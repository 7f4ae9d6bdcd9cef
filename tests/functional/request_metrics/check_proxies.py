"""`make test-request-metrics`: known requests pass a real proxy, which a real Prometheus scrapes twice."""

import asyncio
import json
import shutil
import subprocess
from contextlib import ExitStack, suppress
from datetime import UTC, datetime

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._facts.metrics.requests.counts import read_counts
from incident_commander._facts.metrics.requests.discovery import discover_sources
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander.errors import MetricsUnavailable
from tests.conda import install_packages
from tests.controlplane import debian
from tests.ports import free_port
from tests.unit.facts.metrics.test_request_sources import deployment, service

HAPROXY = """
global
  maxconn 100
defaults
  mode http
  retries 0
  timeout connect 3s
  timeout client 10s
  timeout server 10s
frontend public
  bind {address}
  http-request use-service prometheus-exporter if {{ path /metrics }}
  use_backend shop-eu_web_80 if {{ path_beg /other }}
  default_backend shop_web_80
backend shop_web_80
  server app {backend}
backend shop-eu_web_80
  server app {backend}
"""


def configure_haproxy(folder, address, backend):
    if not shutil.which("haproxy"):
        debian.install(["haproxy"])
    (folder / "haproxy.cfg").write_text(HAPROXY.format(address=address, backend=backend))
    return ["haproxy", "-db", "-f", "haproxy.cfg"]


def configure_traefik(folder, address, backend):
    paths = {"web": "/", "web-api": "/other"}
    routers = {name: {"rule": f"PathPrefix(`{path}`)", "service": name} for name, path in paths.items()}
    services = {name: {"loadBalancer": {"servers": [{"url": f"http://{backend}"}]}} for name in paths}
    (folder / "routes.yml").write_text(json.dumps({"http": {"routers": routers, "services": services}}, indent=1))
    return [
        install_packages("traefik==3.7.1") / "bin" / "traefik",
        "--global.checknewversion=false",
        "--global.sendanonymoususage=false",
        f"--entrypoints.web.address={address}",
        "--metrics.prometheus.entrypoint=web",
        "--providers.file.filename=routes.yml",
    ]


def pick_address():
    return f"127.0.0.1:{free_port()}"


@pytest.fixture
def start(tmp_path):
    with ExitStack() as stack:
        yield lambda command: stack.callback(stack.enter_context(subprocess.Popen(command, cwd=tmp_path)).kill)


@pytest.fixture
async def monitoring(tmp_path, start):
    proxy, address = pick_address(), pick_address()
    targets = [{"targets": [proxy], "labels": {"namespace": "shop", "service": "proxy"}}]
    jobs = [{"job_name": name, "scrape_interval": "1s", "static_configs": targets} for name in "ab"]
    (tmp_path / "prometheus.yml").write_text(json.dumps({"scrape_configs": jobs}))
    start(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}"])
    metrics = PrometheusMetrics(f"http://{address}")
    yield proxy, metrics
    await metrics.close()


async def respond(request):
    await asyncio.sleep(0.05)
    return web.Response(status=int(request.path[-3:]))


@pytest.mark.parametrize(
    ("configure", "name"), [(configure_haproxy, "haproxy/ingress"), (configure_traefik, "traefik/local-exported")]
)
async def test_counts_equal_the_requests_sent(configure, name, tmp_path, start, monitoring):
    (proxy, metrics), sources = monitoring, []

    async def send(path, times):
        for _ in range(times):
            async with aiohttp.request("GET", f"http://{proxy}/{path}") as response:
                await response.read()

    async with RawTestServer(respond) as backend:
        start(configure(tmp_path, proxy, f"127.0.0.1:{backend.port}"))
        async with asyncio.timeout(90):
            while not sources:
                await asyncio.sleep(1)
                with suppress(aiohttp.ClientError, MetricsUnavailable):
                    await send("200", 1)
                    sources = await discover_sources(metrics, deployment(), [service()], datetime.now(UTC))
        await asyncio.sleep(4)
        started = datetime.now(UTC)
        await send("200", 60)  # HAProxy's average is still far too low.
        await asyncio.gather(*(send("200", 50) for _ in range(10)))
        await asyncio.sleep(5)
        since = datetime.now(UTC)
        for path, times in ("200", 30), ("500", 7), ("404", 5), ("other/500", 9):
            await send(path, times)
    await send("200", 3)  # With the backend down, the proxy generates the errors.
    await asyncio.sleep(5)
    intervals = await read_counts(metrics, sources[0], since, datetime.now(UTC), 2)
    assert [(source.name, source.signals) for source in sources] == [(name, set(RequestSignal))]
    assert (sum(i.requests for i in intervals), sum(i.failures for i in intervals)) == (40, 10)
    assert (
        min(i.latency_seconds / i.timed for i in await read_counts(metrics, sources[0], started, since, 1) if i.timed)
        > 0.04
    )
