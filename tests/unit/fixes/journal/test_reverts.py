"""Reverts after restarts, scalings and evictions, through the real journals, stores and version selection."""

import copy
import random
from dataclasses import replace
from datetime import timedelta
from itertools import pairwise
from unittest.mock import patch

import pytest

from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.edits import MAX_EDIT_AGE, find_previous_version
from incident_commander._fixes.actions.restore.compute import compute_restore
from incident_commander._fixes.actions.restore.preview import check_commands
from incident_commander._fixes.actions.restore.span import Span
from incident_commander._fixes.journal import store as stores
from incident_commander._fixes.journal.journal import MAX_CHANGES_PER_HOUR, Journal, key_of_object
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.store import Store
from incident_commander._fixes.journal.watched import PARTS, WRITERS
from incident_commander.api.kinds import DEPLOYMENT
from incident_commander.api.meta import format_time
from incident_commander.errors import Refusal
from incident_rehearsal._simulator.journals import ConfigMaps
from incident_rehearsal._simulator.store import Store as Etcd
from tests.unit.fixes.journal.test_journal import NOON
from tests.unit.fixes.journal.test_store import HERE, version

BOTH = (0, 1)
HOUR, DAY = 3600, 86400
each_agent = pytest.mark.parametrize("agent", BOTH)


class Shop:
    """One Deployment, whose managedFields follow the API server's rules, and both agents' journals."""

    def __init__(self, **env):
        self.now, self.cluster = NOON, ConfigMaps(Etcd())
        born = format_time(NOON - timedelta(days=9))
        self.env, self.replicas, self.managers = {"MODE": "0", **env}, 2, {"helm": {"time": born}}
        self.identity = {"name": "web", "namespace": "shop", "uid": "1", "creationTimestamp": born}
        self.states = [self.content]
        self.stores = [Store(self.cluster, HERE, writer) for writer in WRITERS]
        self.journals, self.watching = [Journal(), Journal()], set()

    @property
    def live(self):
        container = {"name": "web", "env": [{"name": name, "value": value} for name, value in self.env.items()]}
        managed = [{"manager": name, **entry} for name, entry in self.managers.items()]
        spec = {"replicas": self.replicas, "template": {"spec": {"containers": [container]}}}
        return DEPLOYMENT.body(metadata=self.identity | {"managedFields": managed}, spec=spec)

    @property
    def content(self):
        return get_content(DEPLOYMENT, self.live)

    async def start(self, *agents, journal=None):
        """Start a new process, or continue with the ``journal`` of one that has regained its Lease."""
        await self.stop(*agents)
        for agent in agents:
            store, self.journals[agent] = self.stores[agent], journal or Journal()
            await store.load()
            self.journals[agent].resume(store.known, store.until)
            self.journals[agent].record_object(DEPLOYMENT, self.live, self.now, listed=True)
            self.journals[agent].record_missing(DEPLOYMENT, {key_of_object(DEPLOYMENT, self.live)}, self.now)
            self.watching.add(agent)
        return self

    async def stop(self, *agents):
        await self.wait(0)
        self.watching -= set(agents)

    async def wait(self, seconds):
        self.now += timedelta(seconds=seconds)
        for agent in self.watching:
            await self.stores[agent].append(self.journals[agent].take(self.now), self.now)
            await self.stores[agent].alive(self.now)

    async def rotate(self, *agents, times=PARTS):
        """Let other objects' changes fill the agents' ConfigMaps."""
        await self.wait(0)
        with patch.object(stores, "PART_BYTES", 0):
            for agent in agents * times:
                await self.stores[agent].append([version("other")], self.now)

    def scale(self, *counts, after=70):
        for self.replicas in counts:
            self.managers["kube-controller-manager"] = {"subresource": "scale"}
            self._publish(after)

    def edit(self, *, after=70, replicas=None, **env):
        """Set variables, or remove them with None, which leaves no time. Return the content before and after."""
        self.env = {name: value for name, value in (self.env | env).items() if value is not None}
        self.replicas = replicas or self.replicas
        if replicas or any(env.values()):
            self.managers["kubectl-edit"] = {"time": format_time(self.now + timedelta(seconds=after))}
        self._publish(after)
        return tuple(self.states[-2:])

    def _publish(self, after):
        self.now += timedelta(seconds=after)
        self.states.append(self.content)
        for agent in self.watching:
            self.journals[agent].record_object(DEPLOYMENT, self.live, self.now + timedelta(seconds=agent))

    async def read(self):
        """Return the listed changes and the confirmed versions."""
        await self.wait(0)
        memory, since = Memory(self.cluster, lambda: self.now, HERE), self.now - MAX_EDIT_AGE
        return list_edits(await memory.since("shop", since), since), await memory.versions(DEPLOYMENT, "shop", "web")

    async def assert_reverts(self, edit):
        """Check that the listed command, the CLI and the executor all take back the last edit, and nothing else."""
        entries, versions = await self.read()
        span = Span.between(*map(_build_version, edit))
        before, after = span.select(versions)
        entry = next(e for e in check_commands(entries) if Span.between(e.before, e.version) == span)
        assert (entry.obstacle, entry.revert_ids) == ("", (entry.id,))
        assert next(e for e in list_edits(versions) if e.id == entry.id).unavailable is None
        expected = copy.deepcopy(edit[0])
        expected["spec"]["replicas"] = self.replicas
        assert get_content(DEPLOYMENT, compute_restore(DEPLOYMENT, self.live, before, after).result) == expected

    async def assert_refuses(self, edit, reason):
        with pytest.raises(Refusal, match=reason):
            Span.between(*map(_build_version, edit)).select((await self.read())[1])


def _build_version(content):
    journal = Journal()
    journal.record_object(DEPLOYMENT, content | {"metadata": {"name": "web", "namespace": "shop", "uid": "1"}}, NOON)
    return journal.take(NOON)[0]


@each_agent
async def test_edit_after_a_scaling_and_a_restart(agent):
    shop = await Shop().start(*BOTH)
    shop.scale(3)
    await shop.start(agent)
    await shop.assert_reverts(shop.edit(MODE="1"))


@each_agent
async def test_edit_after_a_scaling_has_aged_out_and_an_agent_has_restarted(agent):
    shop = await Shop().start(*BOTH)
    shop.scale(3)
    await shop.wait(2 * DAY)
    await shop.rotate(*BOTH)
    await shop.start(agent)
    await shop.assert_reverts(shop.edit(MODE="1", after=DAY))


@each_agent
async def test_edit_hours_after_a_scaling_during_a_restart(agent):
    shop = await Shop().start(*BOTH)
    shop.scale(3)
    await shop.stop(agent)
    shop.scale(4)
    await shop.start(agent)
    await shop.assert_reverts(shop.edit(MODE="1", after=3 * HOUR))


@pytest.mark.parametrize("agents", [(0,), (1,), BOTH])
@pytest.mark.parametrize("counts", [(3,), (3, 4, 5), (3, 2)])
async def test_edit_before_scalings_during_a_restart(agents, counts):
    shop = await Shop().start(*BOTH)
    edit = shop.edit(MODE="1")
    await shop.stop(*agents)
    shop.scale(*counts)
    await shop.start(*agents)
    await shop.assert_reverts(edit)


async def test_edit_before_a_scaling_that_the_rate_limit_held_back():
    shop = await Shop().start(*BOTH)
    shop.scale(*range(3, 3 + MAX_CHANGES_PER_HOUR))
    edit = shop.edit(MODE="1")
    shop.scale(2)
    await shop.wait(HOUR)
    await shop.assert_reverts(edit)


async def test_edit_outlasts_the_scalings_after_it_in_a_full_journal():
    shop = await Shop().start(*BOTH)
    edit = shop.edit(MODE="1")
    shop.scale(*range(3, 60), after=600)
    await shop.rotate(*BOTH)
    await shop.assert_reverts(edit)


async def test_command_for_two_edits_omits_the_unconfirmed_scalings_between_them():
    shop = await Shop().start(*BOTH)
    shop.edit(MODE="1")
    await shop.stop(1)
    shop.scale(3, 4)
    await shop.start(1)
    shop.edit(MODE="2")
    second, *_, first = check_commands((await shop.read())[0])
    assert first.revert_ids == (second.id, first.id)


@each_agent
async def test_change_without_a_timestamp_has_the_time_of_the_journal_that_watched_it(agent):
    shop = await Shop(EXTRA="1").start(*BOTH)
    shop.scale(3)
    await shop.stop(agent)
    edit, removed_at = shop.edit(EXTRA=None, after=HOUR), shop.now
    await shop.wait(HOUR)
    await shop.start(agent)
    await shop.assert_reverts(edit)
    assert abs((await shop.read())[0][0].version.at - removed_at) <= timedelta(seconds=1)


@each_agent
async def test_journal_cannot_date_a_change_after_the_other_one_listed_it(agent):
    shop = await Shop().start(*BOTH)
    shop.scale(3)
    await shop.stop(*BOTH)
    edit = shop.edit(MODE="1")
    await shop.start(1 - agent)
    await shop.wait(2 * DAY)
    await shop.stores[agent].append([replace(_build_version(edit[1]), at=shop.now, created=False)], shop.now)
    await shop.assert_refuses(edit, "lack the versions")


@pytest.mark.parametrize("agents", [(0,), (1,), BOTH])
@pytest.mark.parametrize("hidden", [[{"MODE": "2"}], [{"MODE": "2"}, {"MODE": "1"}], [{"DB_PASSWORD": "hunter23"}]])
async def test_downtime_that_may_hide_an_edit_is_not_crossed(agents, hidden):
    shop = await Shop(DB_PASSWORD="hunter22").start(*BOTH)
    edit = shop.edit(MODE="1")
    await shop.stop(*agents)
    for env in hidden:
        shop.edit(**env)
    shop.scale(3)
    await shop.start(*agents)
    await shop.assert_refuses(edit, "not watching|do not agree|disagree")


async def test_rate_limit_that_hides_an_edit_is_not_crossed():
    shop = await Shop().start(*BOTH)
    edit = [shop.edit(MODE=str(n + 1), after=5) for n in range(MAX_CHANGES_PER_HOUR)][-1]
    shop.edit(MODE="hidden")
    shop.edit(MODE=str(MAX_CHANGES_PER_HOUR))
    shop.scale(3)
    await shop.wait(HOUR)
    await shop.assert_refuses(edit, "limit of 20")


@each_agent
@pytest.mark.parametrize("env", [{}, {"MODE": "forged"}])
async def test_journal_cannot_supply_the_content_before_an_edit(agent, env):
    shop = await Shop().start(*BOTH)
    shop.scale(3)
    await shop.wait(60)
    other = Shop(**env)
    other.scale(9)
    await shop.stores[agent].append([replace(_build_version(other.content), at=shop.now, created=False)], shop.now)
    _, after = shop.edit(MODE="1")
    await shop.assert_refuses((other.content, after), "do not agree|evicted")


@pytest.mark.parametrize(("agents", "missed"), [((0,), (4, 5)), ((1,), (5, 4, 5)), (BOTH, (4, 5))])
async def test_previous_replica_count_is_not_taken_from_before_missed_scalings(agents, missed):
    shop = await Shop().start(*BOTH)
    shop.scale(3, after=HOUR)
    await shop.stop(*agents)
    shop.scale(*missed[:-1], after=HOUR)
    shop.edit(replicas=missed[-1])
    await shop.start(*agents)
    with pytest.raises(Refusal):
        find_previous_version(Situation(shop.live, versions=(await shop.read())[1]), desired_pods)


async def play(seed):
    """Play a random history. Return it with its last edit, if both agents watched that within the last day."""
    rng, shop = random.Random(seed), await Shop().start(*BOTH)
    edit, edited_at, standby = None, NOON, [Journal(), Journal()]

    def scale(count):
        for _ in range(count):
            others = [n for n in range(1, 5) if n != shop.replicas]
            shop.scale(rng.choice(others), after=rng.choice([0, 15, 15, 90, 400]))

    def change():
        env = rng.choice([{"MODE": str(len(shop.states))}, {"EXTRA": None if "EXTRA" in shop.env else "1"}])
        return shop.edit(**env, after=rng.choice([3, 70, HOUR]))

    steps = rng.choices(["scale", "burst", "edit", "stop", "start", "wait", "rotate"], [4, 2, 2, 3, 3, 2, 2], k=16)
    for position, step in enumerate(steps):
        agent = rng.choice(BOTH)
        if position == 8:
            await shop.start(*set(BOTH) - shop.watching)
        if position == 8 or step == "edit":
            last, edited_at = change(), shop.now
            edit = last if len(shop.watching) == 2 else None
        elif step in ("scale", "burst"):
            scale(rng.randint(1, 3) if step == "scale" else rng.randint(15, 30))
        elif step == "stop":
            await shop.stop(*rng.choice([(agent,), (agent,), BOTH]))
        elif step == "start":  # A new process, the same one after a lost Lease, or a standby replica.
            journal, standby[agent] = rng.choice([None, shop.journals[agent], standby[agent]]), shop.journals[agent]
            await shop.start(agent, journal=journal)
        elif step == "wait":
            await shop.wait(rng.choice([HOUR, 5 * HOUR, 3 * DAY if position < 8 else HOUR]))
        elif agent in shop.watching:
            await shop.rotate(agent, times=rng.randint(1, PARTS))
    await shop.start(*set(BOTH) - shop.watching)
    return shop, edit if shop.now - edited_at < MAX_EDIT_AGE else None


async def assert_restores_only_predecessors(shop):
    entries, versions = await shop.read()
    accepted = [entry for entry in list_edits(versions) if entry.before and not entry.unavailable]
    for entry in (entry for entry in entries if entry.before and not entry.unavailable):
        try:
            Span.between(entry.before, entry.version).select(versions)
        except Refusal:
            continue
        accepted.append(entry)
    for entry in accepted:
        assert (entry.before.content, entry.version.content) in pairwise(shop.states)


@pytest.mark.parametrize("seed", range(20))
async def test_any_history_allows_the_revert_of_a_watched_edit_and_restores_only_predecessors(seed):
    shop, edit = await play(seed)
    await assert_restores_only_predecessors(shop)
    if edit:
        await shop.assert_reverts(edit)
