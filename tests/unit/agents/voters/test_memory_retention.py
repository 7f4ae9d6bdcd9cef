"""Caches release expired data without further use and without a garbage collection."""

import asyncio
import gc
import weakref
from collections.abc import Iterator
from contextvars import Context, copy_context
from datetime import timedelta
from types import SimpleNamespace
from typing import Any

import pytest

from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.preflight import RulebookReader
from incident_commander._adapters.kubernetes.recent import RecentLists, start_read_snapshot
from incident_commander._core.ports import cache
from incident_commander._facts.collect import narrowing
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._processes.executor.cluster import cache_reads
from incident_commander.api import kinds
from incident_commander.errors import NotFound
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World
from tests.unit.agents.voters.board import an_incident


class Payload(dict[str, Any]):
    """An object that supports weak references."""


@pytest.fixture(autouse=True)
def without_garbage_collection() -> Iterator[None]:
    gc.disable()
    yield
    gc.enable()


@pytest.fixture
def world() -> World:
    world = World(seed=1)
    world.add_namespace("shop")
    world.add_node("node-1")
    Service(world, "shop", "web", lambda _: Behaviour(), ("1.0",), 2).deploy()
    world.clock.advance(60)
    return world


async def fire_timers(monkeypatch: pytest.MonkeyPatch, seconds: float) -> None:
    loop = asyncio.get_running_loop()
    time = loop.time
    monkeypatch.setattr(loop, "time", lambda: time() + seconds)
    for _ in range(3):
        await asyncio.sleep(0)


def count_snapshots() -> int:
    return sum(type(obj) is Evidence for obj in gc.get_objects())


async def test_an_idle_agent_releases_its_snapshot(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    source = EvidenceSource(world.cluster(), None, world.clock)
    before = count_snapshots()
    await source.diagnosis(an_incident())
    assert count_snapshots() > before
    world.clock.advance(3)
    await fire_timers(monkeypatch, 3)
    assert count_snapshots() == before


async def test_a_narrowed_diagnosis_releases_its_snapshot(world, monkeypatch):
    monkeypatch.setattr(narrowing, "MIN_OMITTED", 4)
    for index in range(7):
        Service(world, "shop", f"app-{index}", lambda _: Behaviour(), ("1.0",), 2).deploy()
    crash = Behaviour(exit_after=1.0, exit=Exit(1, ("KeyError: 'region'",)))
    api = Service(world, "shop", "api", lambda context: crash if context.tag == "2" else Behaviour(), ("1", "2"), 2)
    api.deploy()
    world.clock.advance(60)
    api.roll_out(tag="2")
    world.clock.advance(60)
    incident = an_incident()
    spec = incident.spec.model_copy(update={"target_ref": incident.spec.target_ref.model_copy(update={"name": "api"})})
    source, before = EvidenceSource(world.cluster(), None, world.clock, parts=True), count_snapshots()
    assert (await source.diagnosis(incident.model_copy(update={"spec": spec})))[0].omitted_hosts
    world.clock.advance(3)
    await fire_timers(monkeypatch, 3)
    assert count_snapshots() == before


async def test_values_expire_one_by_one_by_the_injected_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = VirtualClock()
    values: cache.TTLCache[int, Payload] = cache.TTLCache(clock.now, 8)
    for seconds in (60, 5):
        values.put(seconds, Payload(), clock.now() + timedelta(seconds=seconds))
    references = [weakref.ref(values[5]), weakref.ref(values[60])]
    for simulated, real, alive in ((0, 6, [True, True]), (6, 6, [False, True]), (60, 60, [False, False])):
        clock.advance(simulated)
        await fire_timers(monkeypatch, real)
        assert [reference() is not None for reference in references] == alive


async def test_guard_inputs_are_released_with_the_incident(world: World) -> None:
    reader, incident = RulebookReader(world.cluster(), "incident-commander"), an_incident()
    await reader.read(incident, [], world.clock.now())
    assert reader._reads
    del incident
    assert not reader._reads


async def test_an_inherited_context_retains_no_lists(monkeypatch: pytest.MonkeyPatch) -> None:
    async def list_pods() -> list[Any]:
        return [Payload()]

    async def reconcile() -> tuple[Context, weakref.ref[Any]]:
        start_read_snapshot()
        pods = await RecentLists(1).get((kinds.POD, "shop", None, None), list_pods)
        return copy_context(), weakref.ref(pods[0])

    _context, pod = await asyncio.create_task(reconcile())
    await fire_timers(monkeypatch, 2)
    assert pod() is None


@pytest.mark.parametrize("component", ["agent", "executor"])
async def test_a_failed_shared_read_does_not_retain_its_callers(component, monkeypatch):
    async def list_routes(*_):
        raise NotFound("the CRD is not installed", reason="Unknown")

    async def reconcile():
        evidence = Payload()
        try:
            if component == "agent":
                await RecentLists(1).get((kinds.HTTP_ROUTE, "shop", None, None), list_routes)
            else:
                await cache_reads(SimpleNamespace(list=list_routes)).list(kinds.HTTP_ROUTE)
        except NotFound as error:
            return weakref.ref(evidence), str(error), error.reason

    evidence, *details = await asyncio.create_task(reconcile())
    await fire_timers(monkeypatch, 20)
    assert (evidence(), details) == (None, ["the CRD is not installed", "Unknown"])


async def test_evidence_that_waits_for_its_diagnosis_holds_a_collection_slot(world):
    source, before = EvidenceSource(world.cluster(), None, world.clock), count_snapshots()

    async def verify(uid):
        incident = an_incident()
        incident = incident.model_copy(update={"metadata": incident.metadata.model_copy(update={"uid": uid})})
        async with source.collect_after_change(incident):
            for _ in range(500):
                await asyncio.sleep(0)
            return count_snapshots() - before

    assert min(await asyncio.gather(*map(verify, "abcdef"))) == 3
