"""A read costs what its namespace and time window contain, and returns what unpacking everything would."""

import lzma
import random
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._core.ports.change_history import ObjectNames
from incident_commander._fixes.journal import pack_index, packing
from incident_commander._fixes.journal import store as stores
from incident_commander._fixes.journal.memory import Memory, merge_journals
from incident_commander._fixes.journal.store import Store, get_key, read_parts
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander.api.kinds import CONFIG_MAP, NAMESPACE, NODE
from incident_rehearsal._simulator.journals import ConfigMaps
from incident_rehearsal._simulator.store import Store as Etcd
from tests.unit.fixes.journal.test_journal import NOON
from tests.unit.fixes.journal.test_store import HERE, version

YESTERDAY = NOON - timedelta(days=1)


class Journals:
    """Both journals and one long-lived reader, whose caches have expired before each read."""

    def __init__(self):
        self.cluster, self.now = ConfigMaps(Etcd()), NOON
        self.stores = [Store(self.cluster, HERE, writer) for writer in WRITERS]
        self._memory = Memory(self.cluster, lambda: self.now, HERE)

    @property
    def memory(self):
        self.now += timedelta(minutes=1)
        return self._memory

    async def append(self, *versions):
        for store in self.stores:
            await store.append(list(versions), NOON)

    async def add_other_namespaces(self, count):
        """Store one pack for each, and let the reader see them without retaining their content."""
        for number in range(count):
            await self.append(edit(f"team-{number}", size=number))
        await self.memory.since("empty", YESTERDAY)


def edit(namespace, name="a", size=1, at=0):
    return replace(version(name, size, at), namespace=namespace)


@pytest.fixture
def unpacked(monkeypatch):
    """One item for each time that a pack is decompressed."""
    calls, create = [], lzma.LZMADecompressor
    monkeypatch.setattr(lzma, "LZMADecompressor", lambda *a, **options: calls.append(1) or create(*a, **options))
    return calls


@pytest.mark.parametrize(
    "read",
    [
        lambda memory: memory.since("shop", YESTERDAY),
        lambda memory: memory.versions(CONFIG_MAP, "shop", "a"),
        lambda memory: memory.read_matching(YESTERDAY, ObjectNames({("configmaps", "shop", "a")})),
    ],
)
async def test_other_namespaces_are_neither_unpacked_nor_parsed(read, unpacked, monkeypatch):
    journals, parsed = Journals(), []
    await journals.append(edit("shop"), *(edit("neighbour", f"n-{number}") for number in range(50)))
    await journals.add_other_namespaces(40)
    unpacked.clear()
    monkeypatch.setattr(pack_index, "parse_entry", lambda line: parsed.append(line) or packing.parse_entry(line))
    assert await read(journals.memory) == [edit("shop")]
    assert len(unpacked) == len(parsed) == 1


@pytest.mark.parametrize("namespace", ["shop", None])
async def test_an_old_pack_is_unpacked_only_for_an_object_that_changed_recently(namespace, unpacked):
    journals = Journals()
    for number in range(40):
        await journals.append(edit("shop", f"app-{number}", at=number))
    await journals.append(edit("shop", "app-7", size=2, at=100))
    await journals.add_other_namespaces(0)
    unpacked.clear()
    versions = await journals.memory.since(namespace, NOON + timedelta(minutes=90))
    assert versions == [edit("shop", "app-7", size=2, at=100), edit("shop", "app-7", at=7)]
    assert len(unpacked) == 2


async def test_each_pack_is_indexed_once_and_released_with_its_config_map(unpacked, monkeypatch):
    monkeypatch.setattr(stores, "PART_BYTES", 2000)
    monkeypatch.setattr(stores, "MAX_CARRY_OVER_AGE", timedelta())
    journals, seen = Journals(), set()
    for number in range(60):
        await journals.append(edit(f"team-{number}"))
        parts = await read_parts(journals.cluster, HERE, WRITERS[0])
        current = {packed for part in parts for packed in part.packs.values()}
        unpacked.clear()
        await journals.memory.since("shop", YESTERDAY)
        assert len(unpacked) == len(current - seen)
        seen = current
    index = journals.memory._packs._journals[0]
    assert set(index.packs) == current
    assert len(index._positions) == len({v.namespace for part in parts for v in part.versions()}) < 60


async def read_everything(cluster, moment, is_wanted):
    """The reference: parse every version, and select afterwards."""
    journals = []
    for writer in WRITERS:
        parts = sorted(await read_parts(cluster, HERE, writer), key=lambda part: max(part.packs, default=""))
        journals.append([v for part in parts for v in part.versions() if is_wanted(v)])
    merged = merge_journals(*journals)
    changed, baselines = {get_key(v) for v in merged if v.at > moment}, {}
    for stored in merged:
        if stored.at <= moment and get_key(stored) in changed:
            baselines.setdefault(get_key(stored), stored)
    return [v for v in merged if v.at > moment or baselines.get(get_key(v)) is v]


@pytest.mark.parametrize("collides", [False, True])
@pytest.mark.parametrize("seed", range(2))
async def test_indexed_reads_equal_full_reads_across_rotations_and_missed_writes(seed, collides, monkeypatch):
    monkeypatch.setattr(stores, "PART_BYTES", 2500)
    monkeypatch.setattr(stores, "MAX_CARRY_OVER_AGE", timedelta(minutes=20))
    if collides:
        monkeypatch.setattr(pack_index, "_compute_hash", lambda value: len(str(value)) % 2)
    journals, chance = Journals(), random.Random(seed)
    objects = [(CONFIG_MAP, namespace, name) for namespace in ("shop", "bank", "store") for name in ("a", "bc")]
    objects += [(NODE, None, "node"), (NAMESPACE, None, "shop"), (NAMESPACE, None, "bank")]
    for minute in range(45):
        batch = [replace(edit(ns, name, minute, minute), kind=kind) for kind, ns, name in chance.sample(objects, 3)]
        for store in journals.stores:
            if chance.random() < 0.9:
                await store.append(batch, NOON + timedelta(minutes=minute))
        moment, namespace = NOON + timedelta(minutes=chance.randint(-5, minute)), chance.choice(["shop", "bank", None])

        def is_wanted(v, namespace=namespace):
            return not namespace or v.kind == NODE or namespace in (v.namespace, v.name)

        expected = await read_everything(journals.cluster, moment, is_wanted)
        assert await journals.memory.since(namespace, moment) == expected
    assert journals.stores[0].complete_since > NOON
