"""The same incidents with our own parts dying, deaf, lied to, or refused: never twice, never wrong, never lost."""

import pytest

from incident_commander.api.incident import Outcome
from incident_commander.api.role import Role
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.system import RehearsedSystem
from tests.simulation.run import COMPONENTS, Run, fingerprints, hold, rehearse, workload_patches

WRITES = {"executor": 3, "coordinator": 5}
"""Agents are stateless and cannot write to workloads; the campaign crashes them at random writes."""


@pytest.mark.parametrize("after", [False, True], ids=["before", "after"])
@pytest.mark.parametrize(("component", "write"), [(c, n) for c, count in WRITES.items() for n in range(1, count + 1)])
@pytest.mark.slow
async def test_a_component_killed_at_any_write_is_restarted_and_nothing_is_done_twice(
    component: str, write: int, after: bool
) -> None:
    def kill(system: RehearsedSystem) -> None:
        system.world.faults.crash(COMPONENTS + component, at_write=write, after=after)

    run = await rehearse("bad-image", 11, disturb=kill)
    hold(run)
    assert workload_patches(run) == 1
    assert run.incident.status.outcome is Outcome.REMEDIATED, run.incident.status.message


_calm: list[Run] = []


async def calm_run() -> Run:
    if not _calm:
        _calm.append(await rehearse("crashing-release", 4))
    return _calm[0]


@pytest.mark.parametrize("write", range(1, 6))
@pytest.mark.slow
async def test_a_gateway_that_dies_or_loses_an_answer_loses_no_alert(write: int) -> None:
    def kill(system: RehearsedSystem) -> None:
        system.world.faults.crash(service_account("gateway"), at_write=write, after=write % 2 == 0)

    calm, run = await calm_run(), await rehearse("crashing-release", 4, disturb=kill)
    hold(run)
    assert len(run.incidents) == len(calm.incidents)
    assert fingerprints(run) >= fingerprints(calm)


async def test_a_slow_prometheus_is_waited_for_or_done_without() -> None:
    def slow(system: RehearsedSystem) -> None:
        system.world.faults.metrics_latency_seconds = 20

    hold(await rehearse("bad-image", 2, disturb=slow))


@pytest.mark.parametrize("silent", [1, 2, 3])
async def test_two_silent_agents_are_done_without_and_three_stop_everything(silent: int) -> None:
    def mute(system: RehearsedSystem) -> None:
        for role in (Role.DETECTION, Role.PREDICTION, Role.COMMUNICATION)[:silent]:
            system.engine.stop(role.value)

    run = await rehearse("bad-image", 6, disturb=mute)
    hold(run)
    if silent < 3:
        assert run.incident.status.outcome is Outcome.REMEDIATED
    else:
        assert workload_patches(run) == 0
        assert run.incident.status.outcome is Outcome.ESCALATED


async def test_logs_that_are_refused_are_named_as_gaps() -> None:
    from incident_commander.errors import LogsUnavailable

    def refuse(system: RehearsedSystem) -> None:
        system.world.faults.inject(lambda: LogsUnavailable("forbidden"), verb="logs", times=None)

    run = await rehearse("crashing-release", 2, disturb=refuse)
    hold(run)
    assert any("log" in gap for gap in run.incident.status.gaps)
