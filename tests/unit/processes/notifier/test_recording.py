"""A sink gets every event in order, whatever happens to it or to us, and nobody waits for it."""

import json
from collections.abc import AsyncIterator
from datetime import timedelta

import pytest

from incident_commander._core.ports import AuditEvent, NullTelemetry, Object, StoredEvent
from incident_commander._processes.notifier.recording import Recorder
from incident_commander._reporting.audit.check import Chains
from incident_commander._reporting.audit.pending import SNAPSHOT_DELAY
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.errors import NotDelivered
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.world import World
from tests.unit.reporting.audit.stories import Story


class Shelf:
    """A sink that fails with ``problems`` in turn, then takes everything."""

    def __init__(self, *problems: NotDelivered) -> None:
        self.problems = list(problems)
        self.asked = 0
        self.kept: dict[tuple[str, int], AuditEvent] = {}
        self.deaf = False
        """It takes an event, and the answer is lost."""

    async def append(self, event: AuditEvent) -> str:
        self.asked += 1
        if self.problems:
            raise self.problems.pop(0)
        found = self.kept.setdefault((event.incident, event.number), event).digest
        if self.deaf:
            raise NotDelivered("no answer")
        return found

    async def read(self) -> AsyncIterator[StoredEvent]:
        for event in self.kept.values():
            yield StoredEvent("shelf", event.text, event.incident, event.number)


class Counted(NullTelemetry):
    def __init__(self) -> None:
        self.results = dict.fromkeys(("Taken", "Failed", "Lost"), 0)

    def audited(self, sink: str, result: str, events: int) -> None:
        self.results[result] += events


class Stage:
    """Incidents in a simulated cluster, and one sink."""

    def __init__(self, shelf: Shelf, *names: str) -> None:
        self.shelf, self.telemetry = shelf, Counted()
        self.world = World(1)
        self.world.add_namespace("shop")
        self.stories = {name: Story(f"u-{name}", now=self.world.clock.now()) for name in names or ("web",)}
        for name in self.stories:
            self.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": name}, "spec": {}})
        self.restart()

    def restart(self) -> None:
        world = self.world
        self.recorder = Recorder(
            "shelf",
            self.shelf,
            cluster=world.cluster(service_account("coordinator")),
            clock=world.clock,
            telemetry=self.telemetry,
            source="incident-commander",
        )

    def stored(self, name: str = "web") -> Object:
        return self.world.api.store.get(kinds.INCIDENT, "shop", name)

    def tell(self, name: str = "web", times: int = 1, *, end: bool = False) -> None:
        """The Incident goes on."""
        story = self.stories[name]
        for _ in range(times):
            story.now = self.world.clock.now()
            story.tell(Phase.RESOLVED, Outcome.SELF_HEALED) if end else story.tell()
        status = story.status.to_json()
        if not end:
            status["finishedAt"] = None
        stored = self.stored(name)
        status["recorded"] = stored.get("status", {}).get("recorded", {})
        self.world.api.change_status(kinds.INCIDENT, stored, {k: v for k, v in status.items() if v is not None})

    async def deliver(self, name: str = "web") -> float:
        """Reconcile until nothing is left; the seconds that took."""
        began = self.world.clock.now()
        while (pause := await self.recorder.reconcile("shop", name)) is not None:
            self.world.clock.advance(max(pause, 0.1))
        return (self.world.clock.now() - began).total_seconds()

    def types(self) -> list[str]:
        return [json.loads(event.text)["type"].rpartition(".")[2] for event in self.shelf.kept.values()]

    async def findings(self) -> list[str]:
        chains = Chains()
        found = [one async for kept in self.shelf.read() for one in chains.verify_event(kept)]
        return [one.what for one in (*found, *chains.end())]


async def test_a_whole_story_arrives_and_costs_one_write() -> None:
    stage = Stage(Shelf())
    version = int(stage.stored()["metadata"]["resourceVersion"])
    stage.tell(times=3)
    assert await stage.deliver() < 1
    stage.tell(end=True)
    assert await stage.deliver() == pytest.approx(SNAPSHOT_DELAY.total_seconds(), abs=8)
    assert stage.types() == ["Entry"] * 4 + ["Record"]
    assert int(stage.stored()["metadata"]["resourceVersion"]) - version == 3, "two of them are the story's own"
    assert stage.recorder.interest(stage.stored()) is None
    assert await stage.findings() == []


async def test_a_sink_that_is_away_loses_nothing_and_gets_it_in_order() -> None:
    stage = Stage(Shelf(*[NotDelivered("away")] * 9), "web", "db")
    stage.tell("web", 2)
    stage.tell("db", 2)
    assert stage.recorder.interest(stage.stored("db")) is not None
    stage.world.clock.advance(60)
    assert stage.recorder.waiting_seconds() == 60
    assert await stage.deliver("web") > 60
    await stage.deliver("db")
    numbers = [event.number for event in stage.shelf.kept.values()]
    assert (numbers, await stage.findings()) == ([1, 2, 1, 2], [])
    assert stage.telemetry.results == {"Taken": 4, "Failed": 7, "Lost": 0}
    (event,) = stage.world.api.store.scan(kinds.EVENT)
    assert (event["reason"], event["type"]) == ("AuditEventsNotDelivered", "Warning")


async def test_a_sink_in_the_place_of_another_has_room_for_what_it_has_taken() -> None:
    stage = Stage(Shelf())
    stage.tell(end=True)
    stored, full = stage.stored(), {name: {"number": 1} for name in ("a", "b", "c", "d")}
    stage.world.api.change_status(kinds.INCIDENT, stored, stored["status"] | {"recorded": full})
    await stage.deliver()
    assert [*stage.stored()["status"]["recorded"]] == ["shelf"]


async def test_what_was_restored_is_not_recorded_again_though_its_name_was_waited_for() -> None:
    stage = Stage(Shelf())
    stage.tell(end=True)
    assert stage.recorder.interest(stage.stored()) is not None
    stage.world.label(kinds.INCIDENT, "shop", "web", {"incidentcommander.io/restored": "true"})
    await stage.deliver()
    stage.world.clock.advance(60)
    assert (stage.shelf.asked, stage.recorder.waiting_seconds()) == (0, 0)


async def test_what_was_taken_before_a_crash_is_not_taken_twice() -> None:
    stage = Stage(Shelf())
    stage.tell(times=2)
    stage.tell(end=True)
    stage.world.clock.advance(60)
    for crashes in range(1, 5):
        stage.shelf.deaf = True
        await stage.recorder.reconcile("shop", "web")
        stage.restart()
        stage.shelf.deaf = False
        assert len(stage.shelf.kept) == 1, crashes
    await stage.deliver()
    stage.restart()
    await stage.deliver()
    assert (stage.types(), await stage.findings()) == (["Entry"] * 3 + ["Record"], [])


async def test_what_a_sink_has_already_is_left_and_the_rest_follows() -> None:
    """The cluster was restored from a backup: the same Incident goes on otherwise than the sink knows."""
    stage = Stage(Shelf())
    stage.tell(times=3)
    await stage.deliver()
    before = list(stage.shelf.kept.values())
    stage.stories["web"] = Story("u-web", now=stage.world.clock.now() + timedelta(hours=1))
    stage.tell(times=2)
    stage.restart()
    await stage.deliver()
    assert list(stage.shelf.kept.values())[:3] == before
    assert len(stage.shelf.kept) == 5
    assert all("restored to an older state" in one for one in await stage.findings())


async def test_an_event_that_is_refused_holds_up_its_own_incident_only() -> None:
    stage = Stage(Shelf(NotDelivered("too large", final=True)), "web", "db")
    stage.tell("web")
    stage.tell("db")
    assert await stage.recorder.reconcile("shop", "web") == 600
    assert await stage.recorder.reconcile("shop", "db") is None
    assert len(stage.shelf.kept) == 1


async def test_a_long_story_is_stored_before_the_timeline_forgets_it() -> None:
    stage = Stage(Shelf())
    stage.tell(times=40)
    await stage.deliver()
    assert stage.stored()["status"]["recorded"]["shelf"]["serial"] == 40
    stage.tell(times=40)
    stage.restart()
    await stage.deliver()
    assert stage.telemetry.results["Lost"] == 0


async def test_an_incident_that_somebody_deleted_is_counted() -> None:
    stage = Stage(Shelf(NotDelivered("away")))
    stage.tell()
    stage.recorder.interest(stage.stored())
    await stage.recorder.reconcile("shop", "web")
    await stage.world.cluster("ann").delete(kinds.INCIDENT, "shop", "web")
    await stage.deliver()
    assert stage.telemetry.results["Lost"] == 1
    assert stage.recorder.waiting_seconds() == 0
