"""A fix that failed before steps back. All voters agree on the new order, for they read it in one place."""

from incident_commander.api.incident import RoundDecision
from incident_rehearsal._simulator.system import RehearsedSystem
from tests.simulation.run import hold, rehearse


async def test_voters_agree_on_the_next_fix_where_the_first_one_is_doubted() -> None:
    usual = await rehearse("one-pod-fails", 1)
    [first] = [attempt.runbook for attempt in usual.incidents[0].status.execution.attempts]

    def doubt(system: RehearsedSystem) -> None:
        system.failed_runbooks = [f"{usual.incidents[0].status.cause}/{first}", "VolumeFull/another"]

    run = await rehearse("one-pod-fails", 1, disturb=doubt)
    hold(run)
    status = run.incidents[0].status
    assert status.doubted == [first]
    assert status.consensus.decision is RoundDecision.CERTIFIED
    assert status.consensus.history == []
    [attempt] = status.execution.attempts
    assert attempt.runbook != first
