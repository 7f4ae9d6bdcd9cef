"""Fixtures for the console's identity and stream tests."""

from collections.abc import AsyncIterator

import pytest

from incident_commander._processes.console.stream import subscription
from tests.unit.processes.console.harness import Console, build_incident, serve
from tests.unit.processes.console.provider import FakeProvider, serve_provider


@pytest.fixture
def console() -> Console:
    console = Console()
    console.publish(build_incident("shop", "web"), build_incident("bank", "ledger"))
    return console


@pytest.fixture
async def url(console: Console) -> AsyncIterator[str]:
    async with serve(console.app) as address:
        yield address


@pytest.fixture
def frequent_rechecks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(subscription, "RECHECK_SECONDS", 0.01)


@pytest.fixture
async def provider() -> AsyncIterator[FakeProvider]:
    async with serve_provider() as fake:
        yield fake
