"""A stopping process finishes its writes before another process can take its Lease."""

import asyncio
from unittest.mock import AsyncMock, Mock

import pytest

from incident_commander._processes.runtime import process as module
from incident_commander.settings import Settings
from incident_rehearsal._simulator.world import World


@pytest.fixture
def process(monkeypatch: pytest.MonkeyPatch) -> module.Process:
    monkeypatch.setattr(module, "gc", Mock())
    monkeypatch.setattr(module, "HealthServer", Mock(return_value=AsyncMock()))
    monkeypatch.setattr(module.Process, "_install_signal_handlers", Mock())
    monkeypatch.setattr(module.Process, "_watch", module.Process._wait_for_stop)
    return module.Process(Settings(), AsyncMock())


@pytest.fixture
def events() -> list[str]:
    return []


@pytest.fixture
async def lease(process: module.Process, events: list[str]):
    hold = process.lease("agent-detection", process.cluster("agent-detection"))
    world = World(seed=1)
    hold._cluster, hold._clock = world.cluster(), world.clock
    await hold.step()
    hold._on_change = lambda held: None if held else events.append("released")
    return hold


def start(kind: str, process: module.Process, lease, work) -> None:
    if kind == "service":
        process.serve(work)
    else:
        process.repeat("agent-detection", work, lease)


@pytest.mark.parametrize("kind", ["service", "reconcile"])
async def test_work_in_progress_ends_before_the_lease_is_released(process, lease, events, kind) -> None:
    async def flush_on_stop() -> float:
        process.stop.set()
        await asyncio.sleep(0.05)
        events.append("flushed")
        return 60.0

    async def close() -> None:
        events.append("closed")

    start(kind, process, lease, flush_on_stop)
    process.close_on_exit(close)
    await process.run()
    assert events == ["flushed", "released", "closed"]


@pytest.mark.parametrize("kind", ["service", "reconcile"])
async def test_the_lease_is_left_to_expire_after_work_was_cancelled(process, lease, events, monkeypatch, kind) -> None:
    """The API server may still store a write whose request was cancelled."""

    async def hang() -> None:
        process.stop.set()
        await asyncio.Event().wait()

    monkeypatch.setattr(module, "GRACE_SECONDS", 0.05)
    start(kind, process, lease, hang)
    await process.run()
    assert events == []
    assert lease.is_held()
