"""Lists of the last moment, with virtual time."""

import asyncio
from contextlib import nullcontext
from unittest.mock import AsyncMock

import pytest

from incident_commander._adapters.kubernetes.recent import RecentLists, start_read_snapshot
from incident_commander._core.ports.freshness import require_fresh_reads, stamp_new_reads
from incident_commander.api.kinds import INCIDENT, NODE, POD
from incident_commander.errors import NotFound, Unavailable
from tests.unit.processes.runtime.virtual_loop import run

NODES = (NODE, None, None, None)
PODS = (POD, "shop", None, None)


class Server:
    """Answers after 0.2 s how often it was asked."""

    def __init__(self) -> None:
        self.asked = 0
        self.down = False

    async def nodes(self) -> list[dict[str, object]]:
        self.asked += 1
        answer = [{"asked": self.asked}]
        await asyncio.sleep(0.2)
        if self.down:
            raise Unavailable("down")
        return answer


def test_a_list_is_read_once_for_all_who_ask_within_the_time() -> None:
    async def main() -> None:
        server, recent = Server(), RecentLists(1.0)
        together = await asyncio.gather(recent.get(NODES, server.nodes), recent.get(NODES, server.nodes))
        await asyncio.sleep(0.7)
        assert [*together, await recent.get(NODES, server.nodes)] == [[{"asked": 1}]] * 3
        assert await recent.get((NODE, None, "a=b", None), server.nodes) == [{"asked": 2}]

    run(main())


def test_its_age_counts_from_when_it_was_asked_for() -> None:
    async def main() -> None:
        server, recent = Server(), RecentLists(1.0)
        await recent.get(NODES, server.nodes)
        await asyncio.sleep(0.81)
        assert await recent.get(NODES, server.nodes) == [{"asked": 2}]

    run(main())


def test_whoever_wrote_something_of_the_kind_reads_it_anew() -> None:
    async def main() -> None:
        server, recent = Server(), RecentLists(1.0)
        await asyncio.gather(recent.get(NODES, server.nodes), recent.get(PODS, server.nodes))
        recent.changed(NODE)
        assert await recent.get(NODES, server.nodes) == [{"asked": 3}]
        assert await recent.get(PODS, server.nodes) == [{"asked": 2}]

    run(main())


def test_a_refusal_reaches_all_who_wait_and_is_not_remembered() -> None:
    async def main() -> None:
        server, recent = Server(), RecentLists(1.0)
        server.down = True
        both = await asyncio.gather(*(recent.get(NODES, server.nodes) for _ in range(2)), return_exceptions=True)
        assert [type(error) for error in both] == [Unavailable, Unavailable]
        server.down = False
        assert await recent.get(NODES, server.nodes) == [{"asked": 2}]

    run(main())


def test_whoever_gives_up_takes_the_answer_from_nobody() -> None:
    async def main() -> None:
        server, recent = Server(), RecentLists(1.0)
        patient = asyncio.ensure_future(recent.get(NODES, server.nodes))
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(recent.get(NODES, server.nodes), 0.1)
        assert await patient == [{"asked": 1}]

    run(main())


def test_other_kinds_than_the_named_ones_are_always_read() -> None:
    async def main() -> None:
        server, recent = Server(), RecentLists(1.0, {NODE})
        for _ in range(2):
            await asyncio.gather(recent.get(NODES, server.nodes), recent.get(PODS, server.nodes))
        assert server.asked == 3

    run(main())


def test_one_look_lists_nothing_twice_however_long_it_takes() -> None:
    async def main() -> None:
        server, recent = Server(), RecentLists(1.0)

        async def judge() -> list[list[dict[str, object]]]:
            start_read_snapshot()
            before = await recent.get(NODES, server.nodes)
            await asyncio.sleep(5)
            return [before, *await asyncio.gather(recent.get(NODES, server.nodes))]

        first = asyncio.create_task(judge())
        await asyncio.sleep(2)
        assert await asyncio.create_task(judge()) == [[{"asked": 2}]] * 2, "each looks for itself"
        assert await first == [[{"asked": 1}]] * 2

    run(main())


def test_one_look_sees_what_it_wrote_itself_and_asks_again_after_a_refusal() -> None:
    async def main() -> None:
        server, recent = Server(), RecentLists(1.0)
        start_read_snapshot()
        server.down = True
        with pytest.raises(Unavailable):
            await recent.get(NODES, server.nodes)
        server.down = False
        assert await recent.get(NODES, server.nodes) == [{"asked": 2}]
        recent.changed(NODE)
        assert await recent.get(NODES, server.nodes) == [{"asked": 3}]

    run(main())


def shown(version: str, name: str = "down") -> dict[str, object]:
    return {"metadata": {"namespace": "shop", "name": name, "resourceVersion": version}}


def test_what_the_watch_has_shown_answers_the_first_who_asks() -> None:
    recent = RecentLists(1.0)
    start_read_snapshot(shown("7"))
    assert recent.pop_incident(INCIDENT, "shop", "other") is None
    assert recent.pop_incident(POD, "shop", "down") is None
    assert recent.pop_incident(INCIDENT, "shop", "down") == shown("7")
    assert recent.pop_incident(INCIDENT, "shop", "down") is None


@pytest.mark.parametrize(("stored", "seen"), [("8", False), ("7", True), (None, False), ("x", False)])
def test_the_watch_is_not_believed_about_what_it_has_not_shown_yet(stored: str | None, seen: bool) -> None:
    """``stored`` None: nobody answered the write."""
    recent = RecentLists(1.0)
    recent.writes(INCIDENT, "shop", "down")
    if stored is not None:
        recent.record_write(INCIDENT, shown(stored))
    start_read_snapshot(shown("7"))
    assert (recent.pop_incident(INCIDENT, "shop", "down") is not None) is seen


def test_a_vote_uses_no_list_that_was_requested_before_it_and_later_votes_share_one() -> None:
    async def main() -> None:
        server, recent = Server(), RecentLists(1.0)

        async def vote(delay: float) -> object:
            await asyncio.sleep(delay)
            with require_fresh_reads():
                assert not recent.may_lag(POD, "shop")
                return (await recent.get(PODS, server.nodes))[0]["asked"]

        await recent.get(PODS, server.nodes)
        assert await asyncio.gather(*map(vote, (0, 0.05, 0.1, 0.15))) == [2, 3, 3, 3]

    run(main())


def test_a_vote_uses_no_list_that_may_lag_however_recent() -> None:
    async def main() -> None:
        server, recent = Server(), RecentLists(1.0)
        lagging = asyncio.create_task(recent.get(PODS, server.nodes))
        with require_fresh_reads():
            await lagging
            assert await recent.get(PODS, server.nodes) == [{"asked": 2}]

    run(main())


@pytest.mark.parametrize(
    ("kind", "first", "second", "error", "requests"),
    [
        (POD, require_fresh_reads, nullcontext, None, 1),
        (POD, require_fresh_reads, nullcontext, NotFound("deleted"), 1),
        (POD, require_fresh_reads, nullcontext, Unavailable("down"), 2),
        (POD, require_fresh_reads, require_fresh_reads, None, 2),
        (POD, require_fresh_reads, stamp_new_reads, None, 2),
        (POD, nullcontext, nullcontext, None, 2),
        (INCIDENT, require_fresh_reads, nullcontext, None, 2),
    ],
)
def test_an_object_is_shared_only_within_one_decision(kind, first, second, error, requests):
    recent, fetch = RecentLists(1.0), AsyncMock(side_effect=error)

    async def main():
        start_read_snapshot()
        with first():
            for scope in (nullcontext, second):
                with scope(), pytest.raises(type(error)) if error else nullcontext():
                    await recent.get_object(kind, "shop", "web", fetch)

    run(main())
    assert fetch.await_count == requests


@pytest.mark.parametrize(("key", "name", "is_served"), [(NODES, "a", True), (NODES, "b", False), (PODS, "a", False)])
def test_a_list_serves_a_get_unless_it_may_be_compacted(key, name, is_served):
    async def main():
        recent, listed = RecentLists(1.0), {"metadata": {"name": "a"}}
        start_read_snapshot()
        with require_fresh_reads():
            await recent.get(key, AsyncMock(return_value=[listed]))
            assert (await recent.get_object(*key[:2], name, AsyncMock()) is listed) is is_served

    run(main())
