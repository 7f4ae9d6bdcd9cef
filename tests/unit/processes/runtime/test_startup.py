"""A starting service delays readiness once, and only for a limited time."""

from unittest.mock import AsyncMock, Mock

import pytest

from incident_commander._processes.runtime import process as module
from incident_commander.settings import Settings
from incident_rehearsal._simulator.world import World


@pytest.fixture
def process(monkeypatch: pytest.MonkeyPatch) -> module.Process:
    monkeypatch.setattr(module, "SystemClock", lambda: World(seed=1).clock)
    monkeypatch.setattr(module, "Readiness", lambda *_: Mock(find_problem=AsyncMock(return_value="")))
    created = module.Process(Settings(), Mock())
    created._watching.set()
    return created


async def test_a_service_that_has_started_is_not_checked_again(process: module.Process) -> None:
    process.delay_readiness("the journal", iter([False, True, False]).__next__)
    assert [await process._check_readiness() for _ in range(3)] == ["the journal is starting", "", ""]


async def test_a_service_that_never_starts_does_not_keep_the_process_unready(process: module.Process) -> None:
    process.delay_readiness("the journal", lambda: False)
    assert await process._check_readiness() == "the journal is starting"
    process.clock.advance(module.MAX_STARTUP_SECONDS)
    assert await process._check_readiness() == ""


async def test_a_slow_start_of_the_process_does_not_shorten_the_limit(process: module.Process) -> None:
    process.delay_readiness("the journal", lambda: False)
    process.clock.advance(module.MAX_STARTUP_SECONDS)
    assert await process._check_readiness() == "the journal is starting"
