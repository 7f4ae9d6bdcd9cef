"""The stream over real sockets: batches, filters, resume, authorisation and limits."""

import asyncio
import json
from typing import Any

import httpx
import pytest
from websockets.exceptions import ConnectionClosed

from incident_commander._processes.console.identity.reviews import CACHE_SECONDS
from incident_commander._processes.console.stream import index, limits
from tests.unit.processes.console.harness import (
    Console,
    build_incident,
    describe,
    open_stream,
    receive,
    wait_for_close,
)
from tests.unit.processes.console.rest.harness import read_problem


async def test_batches_coalesce_writes_and_report_removals(console: Console, url: str) -> None:
    async with open_stream(url, await console.log_in(), state="open") as stream:
        assert describe(await receive(stream)) == ["snapshot", "web"]
        console.publish(*(build_incident(namespace, "db") for namespace in ("shop", "shop", "bank", "new")))
        assert describe(await receive(stream)) == ["upsert db"]
        console.publish(build_incident("shop", "web", phase="Resolved"), build_incident("shop", "db", uid="recreated"))
        assert describe(await receive(stream)) == ["remove web", "remove db", "upsert db"]
        console.publish(build_incident("shop", "unreadable", phase="Unknown"))
        console.index.retain(set())
        assert describe(await receive(stream)) == ["remove db"]


async def test_a_cursor_resumes_only_with_the_same_view(
    console: Console, url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def read_first(browser: httpx.AsyncClient, **query: str) -> dict[str, Any]:
        async with open_stream(url, browser, **query) as stream:
            return await receive(stream)

    ann, bob = await console.log_in(), await console.log_in("bob-token")
    cursor = (await read_first(ann))["cursor"]
    assert describe(await read_first(ann, cursor=cursor)) == []
    console.publish(build_incident("shop", "db"), build_incident("bank", "vault"))
    console.publish(build_incident("shop", "web"))
    assert describe(await read_first(ann, cursor=cursor)) == ["upsert db", "upsert web"]
    assert describe(await read_first(bob, cursor=cursor)) == ["snapshot", "ledger", "vault"]
    assert describe(await read_first(ann, cursor=cursor, q="db")) == ["snapshot", "db"]
    assert describe(await read_first(ann, cursor="unknown", snapshot="false")) == ["snapshot"]
    monkeypatch.setattr(index, "MAX_LOGGED_CHANGES", 3)
    console.publish(build_incident("shop", "web"))
    assert describe(await read_first(ann, cursor=cursor)) == ["snapshot", "db", "web"]


async def test_a_large_snapshot_is_resumable_only_after_its_last_part(console: Console, url: str) -> None:
    console.publish(*(build_incident("shop", f"web-{number}") for number in range(limits.MAX_ROWS_PER_MESSAGE)))
    async with open_stream(url, await console.log_in()) as stream:
        first, last = await receive(stream), await receive(stream)
    assert (len(first["items"]), first["cursor"], len(last["events"])) == (limits.MAX_ROWS_PER_MESSAGE, "", 1)
    assert last["cursor"]


@pytest.mark.parametrize("token", ["ann-token", "root-token"])
async def test_each_event_is_authorised(console: Console, url: str, token: str) -> None:
    async with open_stream(url, await console.log_in(token)) as stream:
        await receive(stream)
        console.grants.clear()
        console.advance(CACHE_SECONDS)
        console.publish(build_incident("shop", "db"))
        with pytest.raises(ConnectionClosed, match="4403"):
            await receive(stream)


@pytest.mark.usefixtures("frequent_rechecks")
async def test_gained_access_sends_a_snapshot(console: Console, url: str) -> None:
    async with open_stream(url, await console.log_in()) as stream:
        await receive(stream)
        console.grants.add(("ann", "bank"))
        console.advance(CACHE_SECONDS)
        assert describe(await receive(stream)) == ["snapshot", "ledger", "web"]


async def test_failures_are_errors_instead_of_empty_lists(console: Console) -> None:
    browser = await console.log_in()
    console.is_available = False
    assert read_problem(await browser.get("/api/v1/health")) == (503, "ReviewFailed")
    console.index.is_ready = False
    assert read_problem(await browser.get("/api/v1/health")) == (503, "NotReady")


async def test_pings_report_staleness_and_bad_input_closes(console: Console, url: str) -> None:
    browser = await console.log_in()
    async with open_stream(url, browser, state="wrong") as stream:
        assert await wait_for_close(stream) == 1008
    for message, code in (("{", 1008), (b"binary", 1008), ("x" * 2000, 1009)):
        async with open_stream(url, browser) as stream:
            await receive(stream)
            for console.index.is_ready in (False, True):
                await stream.send('{"type":"ping","id":7}')
                pong = await receive(stream)
                assert (pong["id"], pong["stale"]) == (7, not console.index.is_ready)
            await stream.send(message)
            assert await wait_for_close(stream) == code


async def test_a_stalled_client_is_dropped_and_frees_its_slot(
    console: Console, url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(limits, "SEND_TIMEOUT_SECONDS", 0.01)
    monkeypatch.setattr(limits, "MAX_CLIENTS_PER_USER", 1)
    incoming, sent = asyncio.Queue(), []

    async def send(message: dict[str, Any]) -> None:
        sent.append(message)
        if message["type"] == "websocket.send":
            await asyncio.Event().wait()

    incoming.put_nowait({"type": "websocket.connect"})
    scope = {"type": "websocket", "path": "/api/v1/ws", "query_string": b""}
    await asyncio.wait_for(
        console.app(scope | {"headers": [(b"authorization", b"Bearer ann-token")]}, incoming.get, send), 30
    )
    assert (sent[-1]["code"], sent[-1]["reason"].partition(":")[0]) == (1013, "SlowClient")
    async with open_stream(url, browser := await console.log_in()) as stream:
        await receive(stream)
        assert read_problem(await browser.get("/api/v1/events")) == (429, "TooManyStreams")


@pytest.mark.usefixtures("frequent_rechecks")
async def test_server_sent_events_resume_and_end_with_an_error(console: Console, url: str) -> None:
    async with httpx.AsyncClient(base_url=url, headers={"Authorization": "Bearer ann-token"}, timeout=30) as client:
        async with client.stream("GET", "/api/v1/events") as response:
            cursor = (await anext(response.aiter_lines())).removeprefix("id: ")
        console.publish(build_incident("shop", "db"), build_incident("bank", "vault"))
        messages = []
        async with client.stream("GET", "/api/v1/events", headers={"Last-Event-ID": cursor}) as response:
            async for line in response.aiter_lines():
                messages += [json.loads(line[6:])] if line.startswith("data: ") else []
                console.grants.clear()
                console.advance(CACHE_SECONDS)
    assert (describe(messages[0]), messages[-1]["reason"]) == (["upsert db"], "AccessLost")
