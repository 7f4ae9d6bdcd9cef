"""A reader downloads only those journal ConfigMaps that have changed since its previous read."""

import random
from datetime import timedelta

import pytest

from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._fixes.journal import store as stores
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.store import Store
from incident_commander._fixes.journal.watched import WRITERS, store_names
from incident_commander.api.kinds import CONFIG_MAP
from incident_rehearsal._simulator.world import World
from tests.unit.fixes.journal.test_journal import NOON
from tests.unit.fixes.journal.test_store import HERE, version


class CountingCluster:
    """A client that can read metadata alone, and counts the ConfigMaps that it downloads."""

    def __init__(self, world):
        self._cluster, self.downloads = world.cluster(), 0

    async def get(self, *key):
        obj = await self._cluster.get(*key)
        self.downloads += 1
        return obj

    async def get_metadata(self, *key):
        return (await self._cluster.get(*key))["metadata"]


@pytest.fixture(autouse=True)
def _small_parts(monkeypatch):
    monkeypatch.setattr(stores, "PART_BYTES", 4000)
    monkeypatch.setattr(stores, "_MAX_CARRY_OVER_BYTES", 2000)
    monkeypatch.setattr(stores, "_MIN_REUSED_BYTES", 0)


async def read(memory):
    with require_fresh_reads():
        return await memory.since("shop", NOON - timedelta(days=1))


async def test_a_full_journal_costs_one_download_per_writer_after_a_change():
    world = World(1)
    cluster, writers = CountingCluster(world), [Store(world.cluster(), HERE, writer) for writer in WRITERS]
    memory = Memory(cluster, world.clock.now, HERE)
    for minute in range(90):
        for store in writers:
            await store.append([version(size=minute, at=minute)], NOON)
    await read(memory)
    assert cluster.downloads == 8
    await read(memory)
    assert cluster.downloads == 8
    for store in writers:
        await store.alive(NOON + timedelta(minutes=1))
    await read(memory)
    assert cluster.downloads == 10


@pytest.mark.parametrize("seed", range(3))
async def test_a_reader_sees_what_a_new_one_would(seed):
    world, chance = World(1), random.Random(seed)
    writers = [Store(world.cluster(), HERE, writer) for writer in WRITERS]
    memory = Memory(CountingCluster(world), world.clock.now, HERE)
    for minute in range(80):
        store = chance.choice(writers)
        await store.append([version(chance.choice("abc"), minute, minute)], NOON)
        if chance.random() < 0.05:
            await world.cluster().delete(CONFIG_MAP, HERE, store_names(WRITERS[writers.index(store)])[0])
            await store.load()
        assert await read(memory) == await read(Memory(world.cluster(), world.clock.now, HERE))
