"""A change journal that two replicas of one agent write in turn."""

from datetime import timedelta

from incident_commander._fixes.journal.journal import Journal, key_of_object
from incident_commander._fixes.journal.store import Store, read_parts
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.role import Role
from incident_rehearsal._simulator.world import World
from tests.unit.fixes.journal.test_journal import NOON, obj

NAMESPACE = "incident-commander"


def at(minute):
    return NOON + timedelta(minutes=minute)


def edit(minute):
    return obj(at=at(minute), data={"minute": str(minute)})


class Replica:
    def __init__(self, world):
        self.journal, self.store = Journal(), Store(world.cluster(), NAMESPACE, Role.DETECTION)

    async def take_over(self, minute, *objects):
        await self.store.load()
        self.journal.resume(self.store.known, self.store.until)
        for listed in objects:
            self.journal.record_object(CONFIG_MAP, listed, at(minute), listed=True)
        self.journal.record_missing(CONFIG_MAP, [key_of_object(CONFIG_MAP, listed) for listed in objects], at(minute))
        return await self.flush(minute)

    async def observe(self, minute):
        self.journal.record_object(CONFIG_MAP, edit(minute), at(minute))
        return await self.flush(minute)

    async def observe_deletion(self, minute):
        self.journal.record_deletion(CONFIG_MAP, obj(), at(minute))
        await self.flush(minute)

    async def flush(self, minute):
        versions = self.journal.take(at(minute))
        await self.store.append(versions, at(minute))
        return versions


async def hand_over():
    """Return a cluster and two replicas, of which the second has just taken over from the first."""
    world = World(1)
    first, second = Replica(world), Replica(world)
    await first.take_over(0, edit(0))
    await first.observe(5)
    assert await second.take_over(10, edit(5)) == []
    return world, first, second


async def test_a_returning_leader_continues_from_its_successors_versions():
    _, first, second = await hand_over()
    await second.observe(15)
    *_, stored = await second.observe(20)
    assert await first.take_over(25, edit(20)) == []
    _, newest = await first.observe(30)
    assert (newest.previous, newest.gap) == (stored.fingerprint, None)


async def test_a_returning_leader_does_not_repeat_a_deletion():
    _, first, second = await hand_over()
    await second.observe_deletion(15)
    assert await first.take_over(25) == []


async def test_a_returning_leader_compares_a_recreated_object_with_its_present_content():
    _, first, second = await hand_over()
    await second.observe_deletion(15)
    await first.take_over(20)
    recreated = obj(at=at(25), uid="2", data={"size": "1", "PASSWORD": "hunter22"})
    first.journal.record_object(CONFIG_MAP, recreated, at(25))
    await first.flush(25)
    await second.take_over(30, recreated)
    resized = obj(at=at(35), uid="2", data={"size": "2", "PASSWORD": "hunter22"})
    second.journal.record_object(CONFIG_MAP, resized, at(35))
    assert (await second.flush(35))[-1].changed_redactions == ()


async def test_a_leader_without_a_successor_keeps_the_previous_content():
    replica = Replica(World(1))
    await replica.take_over(0, edit(0))
    await replica.observe(5)
    versions = await replica.take_over(15, edit(10))
    assert [version.content["data"]["minute"] for version in versions] == ["5", "10"]


async def test_a_late_write_of_the_former_leader_overwrites_nothing():
    world, first, second = await hand_over()
    await second.observe(15)
    await first.observe(9)
    parts = await read_parts(world.cluster(), NAMESPACE, Role.DETECTION)
    assert {version.at for part in parts for version in part.versions()} == {at(0), at(5), at(9), at(15)}
