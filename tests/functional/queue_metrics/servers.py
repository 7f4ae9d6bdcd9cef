"""Processes and waits that the checks of real queue exporters share."""

import asyncio
import json
import subprocess
from contextlib import asynccontextmanager, contextmanager, suppress
from pathlib import Path

from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander.errors import MetricsUnavailable
from tests.ports import free_port
from tests.rules import promtool


@contextmanager
def run(command, folder, env=None):
    with subprocess.Popen(command, cwd=folder, env=env) as process:
        try:
            yield
        finally:
            process.terminate()


def build_job(namespace, port, **settings):
    targets = [{"targets": [f"127.0.0.1:{port}"], "labels": {"namespace": namespace}}]
    return {"job_name": namespace, "scrape_interval": "1s", "static_configs": targets, **settings}


@asynccontextmanager
async def scrape(folder, jobs):
    """Yield a client of a Prometheus with these jobs."""
    address, binary = f"127.0.0.1:{free_port()}", Path(promtool.get()).with_name("prometheus")
    (folder / "prometheus.yml").write_text(json.dumps({"scrape_configs": jobs}))
    metrics = PrometheusMetrics(f"http://{address}")
    options = ["--config.file=prometheus.yml", "--storage.tsdb.path=tsdb", f"--web.listen-address={address}"]
    with run([binary, *options], folder):
        try:
            yield metrics
        finally:
            await metrics.close()


async def wait_for(read):
    """Return the first true result of a coroutine function."""
    async with asyncio.timeout(150):
        while True:
            with suppress(MetricsUnavailable, OSError):
                if result := await read():
                    return result
            await asyncio.sleep(1)
