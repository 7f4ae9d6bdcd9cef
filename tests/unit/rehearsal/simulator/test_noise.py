"""The noise of simulated applications, and the log API through which it is read."""

from datetime import timedelta

import pytest

from incident_commander._facts.logs.stamps import strip_stamps
from incident_commander.api import kinds
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.kubelet.log import LogQuery, RunLog
from incident_rehearsal._simulator.noise import Message, Noise
from incident_rehearsal._simulator.objects import name_of
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World

BUSY = Noise(((Message("{message}", "", "chronic\n  frame"), 2.0),), busy_message=Message("{message}", "", "work {n}"))
UNLIMITED = 10**7


def at(seconds):
    return EPOCH + timedelta(seconds=seconds)


@pytest.fixture
def log():
    log = RunLog(BUSY, "pod", EPOCH)
    log.set_ready(EPOCH, is_ready=True)
    return log


def deploy(behaviour, *, noise):
    world = World(1, noise=noise)
    service = Service.generate(world, lambda _: behaviour)
    service.deploy()
    world.clock.advance(30)
    return world, (service.namespace, name_of(next(world.api.store.scan(kinds.POD))), service.name)


def test_every_query_returns_a_part_of_the_same_log(log):
    log.write(at(3), ["failed"], lasts_seconds=15)
    whole = log.read(at(6), LogQuery(UNLIMITED, UNLIMITED, timestamps=True))
    lines = whole.splitlines(keepends=True)
    _, times = strip_stamps(whole.splitlines())
    assert [whole.count(word) for word in ("work", "chronic", "failed")] == [1200, 3, 4]
    assert times == sorted(times)
    assert log.read(at(6), LogQuery(5, UNLIMITED, timestamps=True)) == "".join(lines[-5:])
    assert log.read(at(6), LogQuery(5, 70, timestamps=True)) == "".join(lines[-5:])[:70]
    later = "".join(line for line, time in zip(lines, times, strict=True) if time >= at(2).timestamp())
    assert log.read(at(60), LogQuery(5, 20_000, timestamps=True, since=at(2.5))) == later[:20_000]


def test_a_busy_log_is_rotated(log):
    assert log.read(at(3600), LogQuery(1, 19, timestamps=True, since=EPOCH)) == "2026-01-05T09:50:00"


def test_an_unready_container_logs_only_its_errors(log):
    log.set_ready(at(2), is_ready=False)
    assert log.read(at(6), LogQuery(4, UNLIMITED)) == "chronic\n  frame\n" * 2


async def test_noise_ends_with_the_process():
    world, where = deploy(Behaviour(exit_after=100.0, exit=Exit(1, ("panic",))), noise=True)
    world.clock.advance(150)
    *noise, last = (await world.cluster().logs(*where, previous=True)).splitlines()
    assert (len(noise) > 1, last) == (True, "panic")


@pytest.mark.parametrize("noise", [False, True])
async def test_only_a_noisy_world_has_warnings_errors_and_timestamps(noise):
    world, where = deploy(Behaviour(start_lines=("starting",)), noise=noise)
    assert (await world.cluster().logs(*where, timestamps=True) != "starting\n") is noise
    assert bool(await world.cluster().logs(*where, since=EPOCH)) is noise
    warnings = [
        e for e in world.api.store.scan(kinds.EVENT) if e["type"] == "Warning" and "refused" not in e["message"]
    ]
    assert bool(warnings) is noise
    Service(world, where[0], "client", lambda _: Behaviour(requests_per_second={where[2]: 5}), ("1",), 1).deploy()
    Traffic(world)
    world.clock.advance(30)
    assert (
        any(value for _, labels, value in world.prometheus.exporters["http"]() if labels.get("code") == "503") is noise
    )
