"""A restart does not run on votes from before another Incident's fix."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase, StepOutcome
from incident_commander.api.reasons import Reason
from tests.unit.processes.executor.stage import Stage


@pytest.mark.parametrize(
    ("planned_after", "outcome"), [(2, StepOutcome.REFUSED), (120, StepOutcome.APPLIED)], ids=["unseen", "seen"]
)
async def test_a_restart_that_was_planned_during_another_fix_is_stale(planned_after: int, outcome: StepOutcome) -> None:
    first = Stage()
    spec = {"mode": "Auto", "actions": ["RestartRollout"], "limits": {"cooldownSeconds": 0}}
    first.world.edit(kinds.REMEDIATION_POLICY, None, "p", spec=spec | {"match": {"namespaces": ["shop"]}})
    await first.prepare()
    await first.executor().reconcile(first.home, first.inc)
    await first.settle(planned_after)
    second = first.beside("second", first.workload)
    first.world.apply(
        kinds.INCIDENT, first.home, first.of(kinds.INCIDENT, {"metadata": {"name": "second"}, "spec": {}})
    )
    await second.certify(await second.plan())
    await first.settle(120)
    await first.status(phase=Phase.RESOLVED.value)
    await second.vote_again()
    await second.executor().reconcile(second.home, second.inc)
    attempt = await second.attempt()
    assert attempt.outcome is outcome, attempt.message
    assert (attempt.reason == Reason.PLAN_STALE) is (outcome is StepOutcome.REFUSED)
    assert first.workload_writes() == 1 + (outcome is StepOutcome.APPLIED)
    assert ("Incident shop/inc changed" in attempt.message) is (outcome is StepOutcome.REFUSED)
