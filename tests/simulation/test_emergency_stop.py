"""An emergency stop holds back a certified plan, and resuming does not execute it."""

import pytest

from incident_commander._fixes.guards.gather import read_breaker
from incident_commander._processes.user_requests.emergency_stop import EmergencyStop, StopRequest
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.policy import Mode
from incident_rehearsal._demo.visitor import VISITOR, VisitorCluster
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World


@pytest.mark.parametrize(
    ("stopped_seconds", "refusal", "outcome"),
    [(5, "PlanStale", Outcome.REMEDIATED), (60, "BreakerTripped", Outcome.ESCALATED)],
    ids=["resumed-while-queued", "resumed-after-refusal"],
)
async def test_a_plan_from_before_the_stop_never_runs(stopped_seconds: int, refusal: str, outcome: Outcome) -> None:
    world = World(5)
    world.faults.watch_delay_seconds["executor"] = 20
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO, release_grace_seconds=0)])
    stage = SCENARIOS["bad-image"].prepare(world)
    assert await system.engine.run(
        seconds=3600, until=lambda: any(incident.status.phase is Phase.EXECUTING for incident in system.incidents())
    )
    broken, switch = stage.template(), EmergencyStop(VisitorCluster(world), OPERATOR_NAMESPACE, "test")

    await switch.stop(StopRequest(VISITOR, "failover", None, world.clock.now()))
    await system.engine.run(seconds=stopped_seconds)
    assert stage.template() == broken
    breaker, _ = await read_breaker(switch.cluster, OPERATOR_NAMESPACE)
    assert await switch.resume(StopRequest(VISITOR, "", None, world.clock.now()), [breaker.stops[0].id])
    await system.engine.run(seconds=120)
    await system.engine.run(seconds=1800, until=system.settled)

    status = system.incidents()[0].status
    first, *later = status.execution.attempts
    assert (first.reason, status.outcome) == (refusal, outcome)
    assert first.plan_digest not in {attempt.plan_digest for attempt in later}
    assert (stage.template() == broken) is (outcome is Outcome.ESCALATED)
