"""`make test-log-store`: the adapter and doctor's check against a real VictoriaLogs."""

import json
import os
import subprocess
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import httpx
import pytest

from incident_commander._adapters.logs.store import CONVENTIONS
from incident_commander._cli.checks.log_store import check_known_pod
from incident_commander._core.ports import LogRef
from incident_commander._core.ports.log_store import LogQuery
from incident_commander._processes.runtime.log_store import parse_log_store
from tests.ports import free_port

NOW = datetime.now(UTC)
LINES = [
    (300, "too old", ("shop", "web-1", "app")),
    (30, "first é", ("shop", "web-deleted", "app")),
    (20, "second", ("shop", "web-1", "proxy")),
    (10, "third", ("shop", "my-web", "app")),
    (5, "foreign", ("shop-admin", "web-1", "app")),
]
FILTERS = [
    ({}, ["first é", "second", "third"]),
    ({"limit": 2}, ["second", "third"]),
    ({"pod_prefix": "web"}, ["first é", "second"]),
    ({"container": "proxy"}, ["second"]),
    ({"end": NOW - timedelta(minutes=25)}, ["first é"]),
    ({"pod_prefix": 'web"* OR "\\'}, []),
]


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    address = f"127.0.0.1:{os.environ.get('VICTORIA_LOGS_PORT') or free_port()}"
    flags = [f"-httpListenAddr={address}", f"-storageDataPath={tmp_path_factory.mktemp('logs')}"]
    with subprocess.Popen([os.environ["VICTORIA_LOGS"], *flags]) as server:
        try:
            # Eight retries with backoff take about a minute.
            with httpx.Client(transport=httpx.HTTPTransport(retries=8)) as client:
                client.get(f"http://{address}/health").raise_for_status()
            for tenant, names in enumerate(CONVENTIONS):
                rows = (
                    {
                        "_time": (NOW - timedelta(minutes=age)).isoformat(),
                        "_msg": text,
                        **dict(zip(names, origin, strict=True)),
                    }
                    for age, text, origin in LINES
                )
                body, headers = "\n".join(map(json.dumps, rows)), {"AccountID": str(tenant)}
                httpx.post(f"http://{address}/insert/jsonline", content=body, headers=headers).raise_for_status()
            httpx.post(f"http://{address}/internal/force_flush").raise_for_status()
            yield f"http://{address}"
        finally:
            server.kill()


@pytest.mark.parametrize("tenant", range(len(CONVENTIONS)))
async def test_each_convention_is_detected_and_filtered(url, tenant):
    store = parse_log_store(f"{{type: victorialogs, url: '{url}', tenant: {tenant}}}")
    for change, expected in FILTERS:
        lines = await store.search(replace(LogQuery("shop", NOW - timedelta(hours=1), NOW), **change))
        assert [line.text for line in lines] == expected, change


@pytest.mark.parametrize(
    ("tenant", "pod", "verdict"), [(0, "web-1", "OK"), (0, "unshipped", "WARN"), (99, "web-1", "WARN")]
)
async def test_doctor_searches_for_a_known_pod(url, tenant, pod, verdict):
    store = parse_log_store(f"{{type: victorialogs, url: '{url}', tenant: {tenant}}}")
    assert (await check_known_pod(store, LogRef("shop", pod, "app"), NOW)).verdict == verdict
