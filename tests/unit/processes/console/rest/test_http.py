"""Limits, headers, static pages and the API reference."""

import asyncio
import re
from collections.abc import AsyncIterator
from pathlib import Path

from incident_commander._processes.console.rest.limits import ApiLimits, RateLimiter
from tests.unit.cli.stage import FakeCluster
from tests.unit.processes.console.rest.harness import PATH, Identity, connect, fetch, read_problem

JSON = {"Content-Type": "application/json"}


async def test_every_documented_route_needs_a_user_and_is_in_the_reference() -> None:
    client = connect(Identity(FakeCluster(), name=""))
    reference = (await client.get("/docs")).text
    for path, operations in (await fetch(client, "/openapi.json"))["paths"].items():
        for method in operations:
            response = await client.request(method, path.format(namespace="shop", name="web"), json={})
            assert read_problem(response) == (401, "Unauthenticated")
            assert f"{method.upper()} {path}<" in reference
    assert "StreamBatch" in reference
    assert not re.search(r'<script|(href|src)="(https?:)?//', reference)
    assert set(re.findall(r'href="#([^"]+)', reference)) <= set(re.findall(r'id="([^"]+)', reference))


async def test_bad_requests_are_problems() -> None:
    async def stream_body() -> AsyncIterator[bytes]:
        for _ in range(17):
            yield b" " * 1024

    client, claim = connect(Identity(FakeCluster(), is_ready=False)), f"{PATH}/claim"
    fixes = "/api/v1/namespaces/shop/fixproposals"
    for request, status in (
        (client.build_request("POST", claim, content="{}"), 415),
        (client.build_request("POST", "/api/v1/demo/reset", headers={"Origin": "http://localhost"}), 415),
        (client.build_request("POST", "/api/v1/me"), 405),
        (client.build_request("POST", claim, content=stream_body(), headers=JSON), 413),
        (client.build_request("POST", fixes, content="{" + " " * 2**17, headers=JSON), 422),
        (client.build_request("POST", fixes, content="{" + " " * 2**19, headers=JSON), 413),
        (client.build_request("POST", claim, content="{", headers=JSON), 422),
        (client.build_request("GET", "/api/v1/incidents?limit=501"), 422),
        (client.build_request("GET", "/api/v1/incidents?namespaec=shop"), 422),
        (client.build_request("GET", "/api/v1/incidents/shop/%2e%2e"), 422),
        (client.build_request("GET", claim), 405),
        (client.build_request("GET", "/readyz"), 503),
        *((client.build_request("GET", path), 404) for path in (PATH, "/api/v1/demo", "/api/v2", "/ops")),
    ):
        response = await client.send(request)
        assert read_problem(response)[0] == status, request
        assert response.headers["cache-control"] == "no-store"


async def test_rates_are_limited_per_user() -> None:
    client = connect(identity := Identity(FakeCluster()), limits=ApiLimits(reads_per_minute=1))
    await fetch(client, "/api/v1/me")
    response = await client.get("/api/v1/me")
    assert read_problem(response) == (429, "RateLimited")
    assert int(response.headers["retry-after"]) > 0
    identity.name = "bob"
    assert (await fetch(client, "/api/v1/me"))["name"] == "bob"


def test_tokens_refill_up_to_the_burst() -> None:
    limiter = RateLimiter(2, iter([0, 0, 0, 30, 999, 999, 999]).__next__)
    assert [limiter.acquire("ann") for _ in range(7)] == [0, 0, 30, 0, 0, 0, 30]


async def test_a_stalled_cluster_sheds_load_and_times_out() -> None:
    entered = asyncio.Event()

    class StalledCluster(FakeCluster):
        async def get(self, *_: object) -> dict:
            entered.set()
            return await asyncio.Future()

    client = connect(Identity(StalledCluster()), limits=ApiLimits(max_concurrent_requests=1))
    pending = asyncio.create_task(client.get(PATH))
    await entered.wait()
    assert read_problem(await client.get("/api/v1/me")) == (503, "Overloaded")
    assert (await client.get("/healthz")).status_code == 200
    pending.cancel()
    await asyncio.wait([pending])
    await fetch(client, "/api/v1/me")
    client = connect(Identity(StalledCluster()), limits=ApiLimits(request_timeout_seconds=0))
    assert read_problem(await client.get(PATH)) == (504, "Timeout")


async def test_pages_are_served_compressed_with_a_strict_policy(tmp_path: Path) -> None:
    (tmp_path / "static/assets").mkdir(parents=True)
    for name, text in (("static/index.html", "index"), ("static/assets/a-1.js", "a;" * 2000), ("private", "private")):
        (tmp_path / name).write_text(text)
    client = connect(Identity(FakeCluster()), pages=tmp_path / "static")
    for path in ("/", "/incidents/shop/web.v2", "/%2e%2e/private", "/%00"):
        page = await client.get(path)
        assert (page.text, page.headers["cache-control"]) == ("index", "no-store")
        assert "unsafe" not in page.headers["content-security-policy"]
    asset = await client.get("/assets/a-1.js")
    assert (asset.headers["content-encoding"], "immutable" in asset.headers["cache-control"]) == ("gzip", True)
    for path in ("/assets/old.js", "/api/v1/missing"):
        assert read_problem(await client.get(path))[0] == 404
