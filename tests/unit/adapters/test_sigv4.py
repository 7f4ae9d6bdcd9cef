"""Every Prometheus client against a workspace on loopback, which verifies signatures without botocore."""

import asyncio
import hashlib
import hmac
import os
import re
from collections.abc import AsyncIterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import parse_qsl, quote, unquote

import pytest
from aiohttp import web
from kubernetes.aio.client.configuration import Configuration

from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander._adapters.kubernetes.transport import Transport
from incident_commander._adapters.prometheus import sigv4
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.prometheus.alertmanager import fetch_alert_states
from incident_commander._adapters.prometheus.bulk import BulkPrometheus
from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._cli.checks.login import access_from_environment
from incident_commander._cli.checks.monitoring import _query_scalar
from incident_commander._core.ports import Query
from incident_commander.errors import ConfigurationError, MetricsUnavailable, Unavailable
from incident_commander.settings import PREFIX, Settings
from tests.unit.adapters.destinations.conftest import nothing_leaves_this_machine
from tests.unit.adapters.destinations.products.product import HttpProduct

__all__ = ["nothing_leaves_this_machine"]
REGION, PATH = "eu-central-1", "/workspaces/ws-1"
QUERY = Query("up", 'sum by (job) (up{path=~"/ü.*&"}) + 1')


class Workspace(HttpProduct):
    redirect = ""

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"AWS_ACCESS_KEY_ID": "dummy", "AWS_SECRET_ACCESS_KEY": key, "AWS_SESSION_TOKEN": "dummy-token"}

    def is_signed(self, request: web.Request, body: bytes) -> bool:
        match = re.search(r"SignedHeaders=(\S+), Signature=(\w+)", request.headers.get("Authorization", ""))
        if not match or "x-amz-security-token" not in match[1]:
            return False
        path, _, query = request.raw_path.partition("?")
        pairs = sorted([quote(unquote(part), safe="") for part in pair.split("=", 1)] for pair in query.split("&"))
        headers = "".join(f"{name}:{request.headers[name]}\n" for name in match[1].split(";"))
        canonical = [request.method, quote(path), "&".join(map("=".join, pairs)), headers, match[1]]
        digest = hashlib.sha256("\n".join([*canonical, hashlib.sha256(body).hexdigest()]).encode()).hexdigest()
        date = request.headers["X-Amz-Date"]
        scope, key = [date[:8], REGION, "aps", "aws4_request"], f"AWS4{self.key}".encode()
        for part in [*scope, "\n".join(["AWS4-HMAC-SHA256", date, "/".join(scope), digest])]:
            key = hmac.digest(key, part.encode(), "sha256")
        return key.hex() == match[2]

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if not self.is_signed(request, body):
            return web.json_response({"message": "The signature does not match"}, status=403)
        if self.redirect and request.path.startswith(PATH):
            return web.Response(status=307, headers={"Location": self.redirect + request.path})
        self.read.append({**request.query, **dict(parse_qsl(body.decode()))}.get("query", request.path))
        if request.path.endswith("/alerts"):
            return web.json_response([{"fingerprint": "a", "status": {"silencedBy": ["s"]}}])
        data = ["east"] if request.path.endswith("/values") else {"resultType": "matrix", "result": []}
        return web.json_response({"status": "success", "data": data})


@pytest.fixture
async def workspace(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Workspace]:
    for name in [name for name in os.environ if name.startswith("AWS_") and name != "AWS_EC2_METADATA_DISABLED"]:
        monkeypatch.delenv(name)
    server = Workspace()
    files = dict.fromkeys(("AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "BOTO_CONFIG"), os.devnull)
    for name, value in (server.options(tmp_path, server.key) | files).items():
        monkeypatch.setenv(name, value)
    monkeypatch.setenv(f"{PREFIX}PROMETHEUS_SIGV4_REGION", REGION)
    async with server.serving():
        yield server
    sigv4._get_session.cache_clear()


async def run_query(workspace: Workspace) -> None:
    client = PrometheusMetrics.of(Settings.from_environment(os.environ), workspace.url + PATH)
    try:
        await client.query(QUERY, datetime.now(UTC))
    finally:
        await client.close()


async def test_operator_signs_queries_and_label_requests(workspace: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    await run_query(workspace)
    monkeypatch.setenv(f"{PREFIX}CLUSTER_LABELS", "cluster=east")
    await run_query(workspace)
    assert workspace.read[::2] == [QUERY.promql, f"{PATH}/api/v1/label/cluster/values"]


async def test_forecast_signs_queries(workspace: Workspace) -> None:
    with closing(BulkPrometheus(workspace.url + PATH, PrometheusAccess(sigv4_region=REGION))) as client:
        await asyncio.to_thread(client.query_range, QUERY, 0, 60, 30)
    assert workspace.read == [QUERY.promql]


async def test_doctor_signs_queries(workspace: Workspace) -> None:
    client = ServiceClient(Transport(Configuration(host=workspace.url)), "test")
    await _query_scalar(client, workspace.url + PATH, QUERY.promql, access_from_environment())
    assert workspace.read == [QUERY.promql]


async def test_only_the_workspace_alertmanager_gets_a_signature(workspace: Workspace) -> None:
    assert await fetch_alert_states(f"{workspace.url}{PATH}/alertmanager", REGION) == {"a": True}
    with pytest.raises(Unavailable, match="403"):
        await fetch_alert_states(workspace.url, REGION)


async def test_redirect_is_signed_again_but_only_for_the_same_host(workspace: Workspace) -> None:
    workspace.redirect = "/moved"
    await run_query(workspace)
    workspace.redirect = workspace.url.replace("127.0.0.1", "localhost")
    with pytest.raises(MetricsUnavailable, match="must not receive the credentials"):
        await run_query(workspace)


@pytest.mark.parametrize(
    ("variable", "value", "error", "message"),
    [
        ("AWS_SECRET_ACCESS_KEY", "wrong", MetricsUnavailable, "403.*signature does not match"),
        ("AWS_ACCESS_KEY_ID", "", MetricsUnavailable, "Unable to locate credentials.*IAM role"),
        ("AWS_PROFILE", "absent", MetricsUnavailable, "cannot sign.*absent"),
        (f"{PREFIX}PROMETHEUS_SIGV4_REGION", "Frankfurt", ConfigurationError, "such as eu-central-1"),
        (f"{PREFIX}PROMETHEUS_TOKEN_FILE", "token", ConfigurationError, "both set"),
    ],
)
async def test_bad_settings_are_explained(
    workspace: Workspace,
    monkeypatch: pytest.MonkeyPatch,
    variable: str,
    value: str,
    error: type[Exception],
    message: str,
) -> None:
    monkeypatch.setenv(variable, value)
    with pytest.raises(error, match=message):
        await run_query(workspace)
