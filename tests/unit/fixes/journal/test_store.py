import asyncio
import lzma
import random
from contextlib import suppress
from dataclasses import replace
from datetime import timedelta
from itertools import cycle

import pytest

from incident_commander._core.ports import Version
from incident_commander._facts.kube.content import compute_digest
from incident_commander._facts.kube.versions import limit_versions
from incident_commander._fixes.journal import packing
from incident_commander._fixes.journal import store as stores
from incident_commander._fixes.journal.journal import Key
from incident_commander._fixes.journal.memory import Memory, merge_journals
from incident_commander._fixes.journal.store import Store
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander.api.kinds import CONFIG_MAP, DEPLOYMENT, SERVICE
from incident_commander.api.role import Role
from incident_commander.errors import Unavailable
from incident_rehearsal._simulator.journals import ConfigMaps
from incident_rehearsal._simulator.store import Store as Etcd
from incident_rehearsal._simulator.world import World
from tests.unit.fixes.journal.test_journal import NOON

HERE = "incident-commander"


def version(name="a", size=1, at=0, **rest):
    content = {"metadata": {}, "data": {"size": str(size)}}
    about = {"uid": "1", "by": "kubectl-edit", "digest": compute_digest(content), "content": content, **rest}
    return Version(CONFIG_MAP, "shop", name, at=NOON + timedelta(minutes=at), **about)


async def test_what_is_stored_survives_the_process_that_stored_it():
    world = World(1)
    store = Store(world.cluster(), HERE, Role.DETECTION)
    await store.append([version(size=1), version(size=2, at=1)], NOON)
    again = Store(world.cluster(), HERE, Role.DETECTION)
    await again.load()
    assert again.known == store.known
    assert again.until == NOON
    assert again.stored_bytes == store.stored_bytes > 0


async def test_the_oldest_goes_first_and_what_an_object_was_before_last(monkeypatch):
    monkeypatch.setattr(stores, "PART_BYTES", 4000)
    monkeypatch.setattr(stores, "_MAX_CARRY_OVER_BYTES", 2000)
    world = World(1)
    for writer in WRITERS:
        store = Store(world.cluster(), HERE, writer)
        await store.append([version("quiet", 1), version("quiet", 2, 1)], NOON)
        for minute in range(2, 200):
            await store.append([version("busy", minute, minute), version("busy", minute + 1, minute + 1)], NOON)
        assert store.stored_bytes <= 4 * 4000
    memory = Memory(world.cluster(), world.clock.now, HERE)
    quiet = await memory.versions(CONFIG_MAP, "shop", "quiet")
    assert [v.content["data"]["size"] for v in quiet] == ["2", "1"]
    busy = await memory.versions(CONFIG_MAP, "shop", "busy")
    assert 2 < len(busy) < 150
    assert busy[0].content["data"]["size"] == "200"
    assert any("may be incomplete before 2026-01-31T1" in finding for finding in await memory.findings(NOON))


async def test_one_journal_alone_confirms_nothing():
    world = World(1)
    store = Store(world.cluster(), HERE, Role.DETECTION)
    await store.append([version(size=1), version(size=2, at=1)], NOON)
    memory = Memory(world.cluster(), world.clock.now, HERE)
    assert await memory.versions(CONFIG_MAP, "shop", "a") == []
    assert [v.confirmed for v in await memory.since(None, NOON)] == [False, False]
    assert any("verification: no change journal" in finding for finding in await memory.findings(NOON))


def test_a_liar_is_believed_neither_about_a_content_nor_about_the_order():
    told = [version(size=1, digest="x"), version(size=2, at=1, digest="y"), version(size=3, at=2, digest="z")]
    forged = [told[0], version(size=9, at=1, digest="w"), told[2]]
    assert [(v.digest, v.confirmed) for v in merge_journals(told, forged)] == [
        ("z", True),
        ("w", False),
        ("y", False),
        ("x", True),
    ]
    swapped = [version(size=3, at=0, digest="z"), version(size=1, at=2, digest="x")]
    assert sum(v.confirmed for v in merge_journals([told[0], told[2]], swapped)) == 1


async def test_what_an_object_was_ends_where_one_journal_lies():
    told = [version(size=size, at=size) for size in (1, 2, 3, 4)]
    lies = {
        "nothing": (told, "4321"),
        "another content": ([*told[:2], version(size=9, at=3), told[3]], "4"),
        "one left out": ([told[0], told[1], told[3]], "4"),
        "another order": ([version(size=3, at=0), *told[:2], told[3]], "4"),
        "another time": ([*told[:2], version(size=3, at=-600), told[3]], "4"),
        "another present": ([*told[:3], version(size=9, at=4)], ""),
        "one more": ([*told, version(size=9, at=5)], ""),
    }
    for liar in WRITERS:
        for lie, (forged, believed) in lies.items():
            world = World(1)
            for writer in WRITERS:
                await Store(world.cluster(), HERE, writer).append(forged if writer is liar else told, NOON)
            found = await Memory(world.cluster(), world.clock.now, HERE).versions(CONFIG_MAP, "shop", "a")
            assert "".join(v.content["data"]["size"] for v in found) == believed, (liar, lie)


async def test_broken_packs_are_left_out():
    world = World(1)
    store = Store(world.cluster(), HERE, Role.DETECTION)
    await store.append([version()], NOON)
    name = f"{stores.store_names(Role.DETECTION)[0]}"
    world.api.change(
        CONFIG_MAP,
        HERE,
        name,
        lambda old: {**old, "binaryData": {**old["binaryData"], "0000000001": "bm8=", "x": "%", "0000000002": ""}},
    )
    again = Store(world.cluster(), HERE, Role.DETECTION)
    await again.load()
    assert list(again.known) == [Key(CONFIG_MAP, "shop", "a")]


async def test_what_the_operator_keeps_for_itself_is_not_told_even_where_a_journal_has_it():
    world = World(1)
    store = Store(world.cluster(), HERE, Role.DETECTION)
    await store.append([version("incident-commander-model-costs", at=1), version(at=1)], NOON)
    memory = Memory(world.cluster(), world.clock.now, HERE)
    assert [v.name for v in await memory.since(None, NOON)] == ["a"]


@pytest.mark.parametrize("seed", range(12))
async def test_a_limited_reader_gets_the_same_newest_versions_without_parsing_the_rest(seed, monkeypatch):
    rng, world, limit = random.Random(seed), World(1), 12
    kinds = rng.choices([DEPLOYMENT, SERVICE, CONFIG_MAP], [30, 10, 1], k=300)
    history = [replace(version(f"app-{rng.randrange(150)}", at, at), kind=kind) for at, kind in enumerate(kinds)]
    for writer in WRITERS:  # Each journal misses some versions, and rotation reorders them.
        await Store(world.cluster(), HERE, writer).append(rng.sample(history, 280), NOON)
    moment = NOON + timedelta(minutes=rng.randrange(100))
    expected = limit_versions(await Memory(world.cluster(), world.clock.now, HERE).since("shop", moment), limit)
    parsed, parse = [], packing.from_json
    monkeypatch.setattr(packing, "from_json", lambda data: parsed.append(data) or parse(data))

    versions = await Memory(world.cluster(), world.clock.now, HERE, limit=limit).since("shop", moment)

    assert limit_versions(versions, limit) == expected
    assert limit <= len(parsed) < 4 * limit


@pytest.mark.parametrize("line", [b"[]\t{}", b"[[],[],[]]\t{}", b"text", b'["configmaps","shop","a"]\t{"at":"9"}'])
async def test_a_corrupt_pack_does_not_hide_the_others(line, monkeypatch):
    world = World(1)
    store = Store(world.cluster(), HERE, Role.DETECTION)
    await store.append([version(at=1)], NOON)
    monkeypatch.setattr(packing, "pack", lambda _: lzma.compress(line))
    await store.append([version(at=2)], NOON)
    assert await Memory(world.cluster(), world.clock.now, HERE).since("shop", NOON) == [version(at=1, confirmed=False)]


async def test_a_limit_does_not_reorder_changes_made_in_the_same_second():
    world, history = World(1), [version(name, at=1) for name in "fedcba"]
    for writer in WRITERS:
        await Store(world.cluster(), HERE, writer).append(history, NOON)
    versions = await Memory(world.cluster(), world.clock.now, HERE, limit=2).since("shop", NOON)
    assert [v.name for v in limit_versions(versions, 2)] == ["a", "b"]


async def test_the_event_loop_runs_during_a_rotation(monkeypatch):
    loop, select, served = asyncio.get_running_loop(), stores.select_carry_over, []

    def wait_for_loop(*arguments):
        served.append(asyncio.run_coroutine_threadsafe(asyncio.sleep(0, "served"), loop).result(timeout=30))
        return select(*arguments)

    monkeypatch.setattr(stores, "select_carry_over", wait_for_loop)
    monkeypatch.setattr(stores, "PART_BYTES", 1)
    await Store(World(1).cluster(), HERE, Role.DETECTION, compute=asyncio.to_thread).append([version()], NOON)
    assert served == ["served"]


@pytest.mark.parametrize("is_applied", [False, True])
async def test_retried_writes_leave_the_same_journal(is_applied, monkeypatch):
    monkeypatch.setattr(stores, "PART_BYTES", 1500)
    journals = []
    for failures in (0, 2):
        cluster = FlakyConfigMaps(failures, is_applied)
        store = Store(cluster, HERE, Role.DETECTION)
        for minute in range(20):
            while True:
                with suppress(Unavailable):
                    await store.append([version(size=minute, at=minute)], NOON)
                    break
        parts = await stores.read_parts(cluster, HERE, Role.DETECTION)
        assert store.stored_bytes == sum(len(packed) for part in parts for packed in part.packs.values())
        journals.append([list(part.versions()) for part in parts])
    assert journals[0] == journals[1]


class FlakyConfigMaps(ConfigMaps):
    """Fails each write a number of times, before or after applying it."""

    def __init__(self, failures, is_applied):
        super().__init__(Etcd())
        self._outcomes, self._is_applied = cycle([False] * failures + [True]), is_applied

    async def patch(self, *arguments, **options):
        await self.get(*arguments[:3])
        if (succeeds := next(self._outcomes)) or self._is_applied:
            await super().patch(*arguments, **options)
        if not succeeds:
            raise Unavailable("timeout")
