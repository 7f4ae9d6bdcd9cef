"""The recorder reads only what it must, and counts a run only if the whole response is that run's log."""

import asyncio
from datetime import timedelta
from functools import partial
from unittest.mock import Mock

import pytest

from incident_agents._voters.run_recorder import RunRecorder
from incident_commander._core.ports.cluster import LOST_LOG
from incident_commander.api import kinds
from incident_commander.api.meta import format_time
from incident_commander.errors import LogsUnavailable, Unavailable
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.identities import agent_account
from incident_rehearsal._simulator.run_recorders import InstantCluster
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World


class Shop(InstantCluster):
    """A cluster whose release 2 crashes after a second. ``on_log`` may replace the response to a log request."""

    def __init__(self, *, managed=True, namespaces=("shop",), lines=("starting",)):
        self.world = world = World(3)
        super().__init__(world.api, world.kubelet, world.audit, world.faults, world.rng, agent_account("diagnosis"))
        self.log_reads, self.on_log, self.releases = 0, lambda: None, []
        world.add_namespace("shop", managed=managed)
        world.add_node("node-1", cpu="8", memory="16Gi")
        spec = {"match": {"namespaces": list(namespaces)}}
        world.apply(kinds.REMEDIATION_POLICY, None, {"metadata": {"name": "shop"}, "spec": spec})
        crash = Behaviour(start_lines=lines, exit_after=1.0, exit=Exit(1))
        self.web = Service(
            world, "shop", "web", lambda c: crash if c.tag == "2" or c.env else Behaviour(), ("1", "2", "3"), 1
        )
        self.web.deploy()
        world.clock.advance(7200)
        self.recorder = RunRecorder(self, world.clock, partial(self.list, kinds.POD))

    async def logs(self, *where, timestamps=False, since=None, **options):
        self.log_reads += 1
        return self.on_log() or await super().logs(*where, timestamps=timestamps, since=since, **options)

    async def record(self, seconds=25, **change):
        self.web.roll_out(**(change or {"tag": "2"}))
        for _ in range(seconds * 4):
            self.world.clock.advance(0.25)
            await self.recorder.discover(self.releases.append)
            for release in self.releases:
                await self.recorder.poll(release)
        return [record.count for record in self.recorder.records.values()]


async def test_each_run_is_read_once_and_only_redacted_signs_are_stored():
    shop = Shop(lines=("starting", "Upgrading the schema at postgres://app:hunter2pass@db/shop", "listening"))
    assert (await shop.record(), shop.log_reads) == ([3], 3)
    (record,) = shop.recorder.records.values()
    (line,) = {line for sign in record.signs for line in sign.lines}
    assert line.startswith("Upgrading the schema")
    assert "hunter2pass" not in line


@pytest.mark.parametrize(
    ("options", "change"),
    [({"managed": False}, {}), ({"namespaces": ["bank"]}, {}), ({}, {"env": {"A": "1"}})],
)
async def test_other_pods_are_not_followed(options, change):
    shop = Shop(**options)
    assert (await shop.record(**change), shop.releases, shop.log_reads) == ([], [], 0)


async def test_a_cut_log_ends_the_record():
    shop = Shop(lines=("x" * 1000,) * 600)
    assert (await shop.record(), shop.log_reads) == ([0], 1)


async def test_a_response_that_arrives_after_further_restarts_is_discarded():
    shop = Shop()
    shop.on_log = lambda: shop.world.clock.advance(5)
    assert await shop.record() == []


async def test_a_log_that_begins_after_the_exit_belongs_to_a_later_run():
    shop = Shop()
    shop.on_log = lambda: f"{format_time(shop.world.clock.now() + timedelta(seconds=2))[:-1]}000000Z starting\n"
    assert await shop.record() == []


async def test_a_lost_log_records_no_run():
    shop = Shop()
    shop.on_log = Mock(side_effect=LogsUnavailable(LOST_LOG))
    assert await shop.record() == []


async def test_a_healthy_release_costs_no_log_read_and_is_dropped():
    shop = Shop()
    await shop.record(10, tag="3")
    (release,) = shop.releases
    while seconds := await shop.recorder.poll(release):
        shop.world.clock.advance(seconds)
    assert not shop.log_reads
    assert shop.world.clock.now() - release.found_at < timedelta(minutes=16)


async def test_the_loop_survives_an_api_error_and_stops_on_request():
    shop, stop = Shop(), asyncio.Event()
    clock, errors = shop.world.clock, [Unavailable("restarting")]

    class SteppedClock:
        now = clock.now

        async def sleep(self, seconds):
            until = clock.now() + timedelta(seconds=seconds)
            while clock.now() < until:  # noqa: ASYNC110 the test advances the clock
                await asyncio.sleep(0)

    async def list_pods(*namespace, **selectors):
        if errors:
            raise errors.pop()
        return await shop.list(kinds.POD, *namespace, **selectors)

    recorder = RunRecorder(shop, SteppedClock(), list_pods)
    task = asyncio.create_task(recorder.run(stop))
    clock.after(10, lambda: shop.web.roll_out(tag="2"))
    for _ in range(400):
        clock.advance(0.1)
        await asyncio.sleep(0)
    stop.set()
    await task
    assert [record.count for record in recorder.records.values()] == [3]
    assert asyncio.all_tasks() == {asyncio.current_task()}


async def record_hook(responses, *, is_bare=False, hook="pre-upgrade", **options):
    """Run a hook whose log is each of the responses in turn, and return the recorded lines."""
    shop, responses = Shop(**options), list(responses)
    shop.on_log = lambda: responses.pop(0) if len(responses) > 1 else responses[0]
    spec = {"restartPolicy": "Never", "containers": [{"name": "task", "image": f"{shop.web.repository}:1"}]}
    metadata = {"name": "prepare", "annotations": {"helm.sh/hook": hook}}
    kind, spec = (kinds.POD, spec) if is_bare else (kinds.JOB, {"template": {"metadata": {}, "spec": spec}})
    shop.world.api.create(kind, "shop", {"metadata": metadata, "spec": spec}, manager="helm")
    await shop.record(15, tag="1")
    return [line for record in shop.recorder.records.values() for sign in record.signs for line in sign.lines]


APPLIED, IDLE = "Applying orders.0042_drop_total... OK", "Running migrations:\nNo migrations to apply.\n"


@pytest.mark.parametrize("is_bare", [False, True])
@pytest.mark.parametrize(
    ("responses", "lines"),
    [
        (["Running migrations:\n", IDLE], []),
        (["starting\n", f"starting\n{APPLIED}\n"], [APPLIED]),
        ([f"{APPLIED}\n", IDLE], [APPLIED]),
        (["x\n" * 300_000, f"x\n{APPLIED}\n", "x\n"], [APPLIED]),
    ],
    ids=["nothing to do", "later line", "restart", "long log"],
)
async def test_a_hooks_log_is_judged_as_it_grows(responses, lines, is_bare):
    assert await record_hook(responses, is_bare=is_bare) == lines


@pytest.mark.parametrize("options", [{"managed": False}, {"namespaces": ["bank"]}, {"hook": "test"}])
async def test_other_hooks_are_not_read(options):
    assert await record_hook([f"{APPLIED}\n"], **options) == []
