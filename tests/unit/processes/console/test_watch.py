"""The watch that feeds the index."""

import asyncio
import json
from collections.abc import AsyncIterator

import pytest

from incident_commander._adapters.kubernetes import following
from incident_commander._adapters.kubernetes.transport import Identity
from incident_commander._processes.console.stream.watch import watch_incidents
from incident_commander.errors import Unavailable
from tests.unit.processes.console.harness import Console, build_incident


async def test_an_outage_is_reported_and_a_relist_removes_missed_deletions(
    console: Console, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(following, "_MIN_BACKOFF_SECONDS", 0)
    lists, states, finished = [["web", "db"], ["cache"]], [], asyncio.Event()
    deleted, expired = (
        {"type": "DELETED", "object": build_incident("shop", "db")},
        {"type": "ERROR", "object": {"code": 410}},
    )
    watches = [deleted, None, expired]

    class ScriptedTransport:
        async def read(self, *_: object) -> str:
            return json.dumps({"items": [build_incident("shop", name) for name in lists.pop(0)]})

        async def stream(self, *_: object) -> AsyncIterator[bytes]:
            console.index.flush()
            states.append((console.index.is_ready, sorted(row.summary.name for row in console.index.get_rows())))
            if not watches:
                finished.set()
                await asyncio.Event().wait()
            if (event := watches.pop(0)) is None:
                raise Unavailable("connection refused")
            yield b""
            yield json.dumps(event).encode()

    task = asyncio.create_task(watch_incidents(console.index, ScriptedTransport(), Identity(), ["shop"]))
    await asyncio.wait_for(finished.wait(), 30)
    task.cancel()
    await asyncio.wait([task])
    assert states[1:] == [(True, ["ledger", "web"]), (False, ["ledger", "web"]), (True, ["cache", "ledger"])]
