"""Ended Incidents are kept for a stated time and number; what is open, pinned, or still asked for by guards stays."""

from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._core.ports import Object
from incident_commander._processes.coordinator import retention
from incident_commander._processes.coordinator.retention import (
    Ended,
    Retention,
    Rule,
    select_for_deletion,
    to_deletion_candidate,
)
from incident_commander.api import kinds
from incident_commander.api.incident import AlertStatus, Phase
from incident_commander.api.notes import Closure
from incident_commander.errors import Conflict
from incident_rehearsal._simulator.world import World
from tests.unit.cli.stage import applied
from tests.unit.cli.test_claiming import decided
from tests.unit.core.consensus.council import NOW

DAY = timedelta(days=1)


def incident(name: str = "a", *, age: timedelta = DAY, firing: bool = False, **changes: Any) -> Object:
    alert = {"fingerprint": "f", "status": (AlertStatus.FIRING if firing else AlertStatus.RESOLVED).value}
    status = {"phase": "Closed", "finishedAt": (NOW - age).isoformat(), **changes.pop("status", {})}
    meta = {"namespace": "shop", "name": name, "uid": f"uid-{name}", **changes}
    return {"metadata": meta, "spec": {"alerts": [alert]}, "status": status}


def test_what_a_sink_lacks_outlives_its_age_but_not_every_limit() -> None:
    def over(name: str, age: timedelta, *sinks: str) -> Ended:
        found = to_deletion_candidate(incident(name, age=age), (), NOW, sinks)
        assert found is not None
        return found

    lacking, old, new = over("lacking", 2 * DAY, "archive"), over("old", 2 * DAY), over("new", DAY / 2)
    assert select_for_deletion([lacking, old, new], NOW, Rule(days=1, count=9)) == [old]
    assert select_for_deletion([lacking, old, new], NOW, Rule(days=1, count=1)) == [old, new]
    assert select_for_deletion([lacking, old, new], NOW, Rule(days=0, count=1)) == [old, new]
    given_up = over("lacking", 8 * DAY, "archive")
    assert select_for_deletion([given_up], NOW, Rule(days=1)) == [given_up]


def test_what_has_ended_may_go_and_what_is_open_pinned_or_not_understood_stays() -> None:
    found = to_deletion_candidate(incident(), (), NOW)
    assert found == Ended("shop", "a", "uid-a", "", NOW - DAY, settled=True)
    assert to_deletion_candidate(incident(firing=True), (), NOW) == replace(found, settled=False)
    for kept in (
        incident(status={"phase": "Verifying"}),
        incident(status={"phase": "SomethingNewer"}),
        incident(status={"finishedAt": None}),
        incident(labels={"incidentcommander.io/keep": "true"}),
        incident(status={"execution": {"attempts": [{"outcome": "SomethingNewer"}]}}),
    ):
        assert to_deletion_candidate(kept, (), NOW) is None


def test_none_goes_before_its_record_is_written_unless_that_does_not_come() -> None:
    assert to_deletion_candidate(incident(age=timedelta(minutes=70), firing=True), (), NOW) is None
    assert (
        to_deletion_candidate(incident(age=timedelta(minutes=5), status={"impact": {"seconds": 9}}), (), NOW)
        is not None
    )
    assert to_deletion_candidate(incident(age=timedelta(hours=3)), (), NOW) is not None


def test_while_guards_may_ask_for_its_attempts_it_goes_only_when_they_are_stored_apart() -> None:
    execution = applied()
    (attempt,) = execution.attempts
    acted = incident(status={"execution": execution.to_json()})
    assert to_deletion_candidate(acted, (), NOW) is None
    found = to_deletion_candidate(acted, {("uid-a", attempt.id)}, NOW)
    assert found is not None
    assert not found.settled
    assert to_deletion_candidate(acted, (), NOW + 60 * DAY) is not None


def one(n: int, age: timedelta, *, settled: bool = True) -> Ended:
    return Ended("shop", f"i{n}", f"uid-{n}", "", NOW - age, settled)


def test_beyond_the_number_the_oldest_go_and_those_that_can_still_be_undone_or_fire_go_last() -> None:
    found = [one(1, 5 * DAY, settled=False), one(2, 3 * DAY), one(3, 2 * DAY), one(4, DAY), one(5, 40 * DAY)]
    assert [e.name for e in select_for_deletion(found, NOW, Rule(days=30, count=2))] == ["i5", "i2", "i3"]
    assert [e.name for e in select_for_deletion(found, NOW, Rule(days=30, count=0))] == ["i5"]
    assert select_for_deletion(found, NOW, Rule(days=0, count=0)) == []


@given(st.lists(st.tuples(st.integers(0, 100), st.booleans()), max_size=30), st.integers(0, 50), st.integers(0, 10))
def test_nothing_younger_goes_while_there_is_room(ages: list[tuple[int, bool]], days: int, count: int) -> None:
    found = [one(n, age * DAY, settled=settled) for n, (age, settled) in enumerate(ages)]
    gone = set(select_for_deletion(found, NOW, Rule(days, count)))
    left = [e for e in found if e not in gone]
    assert not count or len(left) <= count
    assert not days or all(NOW - e.at <= days * DAY for e in left)
    if not count or len(found) <= count:
        assert all(days and NOW - e.at > days * DAY for e in gone)


@pytest.mark.parametrize("count", [0, 2000])
@pytest.mark.parametrize("is_closed", [False, True])
def test_an_escalation_expires_only_once_it_is_closed(count: int, is_closed: bool) -> None:
    closure = Closure(by="ann", at=NOW, serial=0) if is_closed else None
    escalated = decided(Phase.ESCALATED, status={"finished_at": NOW}, closure=closure)
    later = NOW + 90 * DAY
    candidate = to_deletion_candidate(escalated.to_json(), (), later)
    assert bool(select_for_deletion([candidate], later, Rule(count=count))) is is_closed


def test_incidents_that_need_attention_share_the_count_limit_with_new_fixes() -> None:
    backlog = [replace(one(n, n * DAY), needs_attention=True) for n in (40, 50, 60)]
    fixes = [one(n, n * DAY, settled=False) for n in (1, 2, 3)]
    deleted = select_for_deletion([*backlog, *fixes, one(0, DAY / 2)], NOW, Rule(count=4))
    assert [item.name for item in deleted] == ["i0", "i60", "i3"]


def test_the_backlog_is_bounded_without_a_count_limit() -> None:
    backlog = [replace(one(n, (40 + n) * DAY), needs_attention=True) for n in range(Rule().count + 1)]
    assert select_for_deletion(backlog, NOW, Rule(count=0)) == backlog[-1:]


async def test_a_sweep_deletes_the_surplus_in_small_parts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(retention, "MAX_BATCH_SIZE", 2)
    world = World(1)
    for n in range(5):
        finished = (world.clock.now() - (n + 1) * DAY).isoformat()
        world.api.store.put(kinds.INCIDENT, incident(f"i{n}", status={"finishedAt": finished}))
    sweeper = Retention(world.cluster(), world.clock, Rule(days=30, count=1), "incident-commander")
    assert [await sweeper.sweep() for _ in range(3)] == [retention.MORE_SECONDS] * 2 + [retention.SWEEP_SECONDS]
    assert [i["metadata"]["name"] for i in await world.cluster().list(kinds.INCIDENT)] == ["i0"]


async def test_what_waits_for_the_executor_to_store_its_attempts_is_looked_at_again_soon_and_only_once() -> None:
    world = World(1)
    acted = incident(status={"execution": applied().to_json(), "finishedAt": (world.clock.now() - DAY).isoformat()})
    world.api.store.put(kinds.INCIDENT, acted)
    sweeper = Retention(world.cluster(), world.clock, Rule(), "incident-commander")
    assert [await sweeper.sweep() for _ in range(2)] == [retention.STORED_SECONDS, retention.SWEEP_SECONDS]
    world.api.store.put(kinds.INCIDENT, incident("one-more", status=acted["status"]))
    assert await sweeper.sweep() == retention.SWEEP_SECONDS


async def test_a_long_list_is_read_in_turns_and_anew_after_a_failure() -> None:
    world = World(1)
    for n in range(3):
        finished = (world.clock.now() - (n + 1) * DAY).isoformat()
        world.api.store.put(kinds.INCIDENT, incident(f"i{n}", status={"finishedAt": finished}))
    cluster, failures = world.cluster(), [Conflict("too old", status=410)]

    async def one_by_one(kind: kinds.Kind, *_: Any, **__: Any) -> Any:
        for number, found in enumerate(await cluster.list(kind)):
            if number == 2 and failures:
                raise failures.pop()
            yield [found]

    cluster.pages = one_by_one
    sweeper = Retention(cluster, world.clock, Rule(count=1), "incident-commander")
    assert await sweeper.sweep() == retention.PAGE_PAUSE_SECONDS
    with pytest.raises(Conflict):
        await sweeper.sweep()
    assert [await sweeper.sweep() for _ in range(3)] == [retention.PAGE_PAUSE_SECONDS] * 2 + [retention.SWEEP_SECONDS]
    assert [i["metadata"]["name"] for i in await cluster.list(kinds.INCIDENT)] == ["i0"]


async def test_a_sweep_waits_for_what_is_urgent_but_not_for_ever_and_the_next_one_waits_again() -> None:
    world = World(1)
    finished = (world.clock.now() - 40 * DAY).isoformat()
    world.api.store.put(kinds.INCIDENT, incident(status={"finishedAt": finished}))
    sweeper = Retention(world.cluster(), world.clock, Rule(), "incident-commander", urgent=lambda: True)
    assert {await sweeper.sweep() for _ in range(retention.MAX_YIELDS)} == {retention.YIELD_SECONDS}
    assert await world.cluster().list(kinds.INCIDENT)
    assert await sweeper.sweep() == retention.SWEEP_SECONDS
    assert not await world.cluster().list(kinds.INCIDENT)
    assert await sweeper.sweep() == retention.YIELD_SECONDS
