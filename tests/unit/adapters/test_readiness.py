"""Whether the API server answers now, whatever it answered before."""

import asyncio
from typing import cast

import pytest

from incident_commander import errors
from incident_commander._adapters.kubernetes import readiness
from incident_commander._adapters.kubernetes.readiness import MISSING, Readiness
from incident_commander._core.ports import Cluster
from incident_commander.api.kinds import Kind
from incident_rehearsal._simulator.clock import VirtualClock


class ApiServer:
    """Answers, answers that there are no Incidents, is away, or says nothing at all."""

    def __init__(self) -> None:
        self.state = "fine"
        self.asked = 0

    async def offers(self, kind: Kind, subresource: str | None = None, *, fresh: bool = False) -> bool:
        assert fresh, "an answer of some minutes ago says nothing about now"
        self.asked += 1
        await asyncio.sleep(60 if self.state == "silent" else 0)
        if self.state == "away":
            raise errors.Unavailable("connection refused")
        return self.state == "fine"


@pytest.fixture(autouse=True)
def impatient(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(readiness, "ANSWER_SECONDS", 0.05)


async def test_it_follows_the_api_server_there_and_back() -> None:
    server, clock = ApiServer(), VirtualClock()
    ready = Readiness(cast(Cluster, server), clock)
    for state, trouble in [
        ("fine", ""),
        ("silent", "the API server did not respond within 0.05 s"),
        ("away", "the API server is unavailable: connection refused"),
        ("without Incidents", MISSING),
        ("fine", ""),
    ]:
        server.state = state
        await clock.sleep(3)
        assert await ready.find_problem() == trouble


async def test_many_who_ask_at_once_are_one_request() -> None:
    server = ApiServer()
    ready = Readiness(cast(Cluster, server), VirtualClock())
    assert set(await asyncio.gather(*(ready.find_problem() for _ in range(20)))) == {""}
    assert server.asked == 1
