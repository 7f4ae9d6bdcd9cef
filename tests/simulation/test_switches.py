"""An Incident names each switch that blocked its fix once, and the scorecard counts it."""

from io import StringIO

import pytest
from rich.console import Console

from incident_commander._cli.render.scorecard import print_scores
from incident_commander._reporting.history.record import record_of
from incident_commander._reporting.history.switches import find_obstacle
from incident_commander._reporting.scorecard.gather import ScorecardData
from incident_commander._reporting.summary import summarise
from incident_commander._reporting.views.scorecard import build_scorecard
from incident_commander.api import kinds
from incident_commander.api.impact import Impact
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.steps import Edit
from incident_rehearsal._simulator.system import build_policy
from tests.simulation.test_detection import CRASHING, Shop


def assert_reported(incident, setting, line):
    summary = summarise(incident)
    print(summary.done, summary.advice)
    assert f"{summary.done} {summary.advice}".count(setting) == 1
    at = incident.status.finished_at
    record = record_of(incident, Impact(since=at, until=at), None, followed=None)
    console = Console(file=StringIO(), width=120)
    print_scores(console, build_scorecard(ScorecardData(90, [record], None)))
    print(console.file.getvalue())
    assert line in console.file.getvalue()


@pytest.fixture
def without_rollbacks():
    return Shop(policies=[build_policy(Mode.AUTO, name="narrow", detection="Watch", actions=["EvictPod"])])


async def test_an_action_that_the_policy_lacks_is_named(without_rollbacks):
    (incident,) = await without_rollbacks.inject(CRASHING, 120)
    assert_reported(incident, "spec.actions", "1 blocked, 0 delayed without spec.actions: [..., RollbackRollout]")


async def test_an_action_is_not_named_for_a_workload_that_opted_out(without_rollbacks):
    opt_out = Edit({"metadata": {"labels": {"incidentcommander.io/managed": "false"}}})
    (incident,) = await without_rollbacks.inject([opt_out, *CRASHING], 120)
    assert "ActionNotAllowed" in {plan.reason for plan in incident.status.rejected_plans}
    assert find_obstacle(incident) is None


async def test_the_missing_label_is_named():
    shop = Shop()
    shop.world.api.change(
        kinds.NAMESPACE, None, "shop", lambda old: old | {"metadata": old["metadata"] | {"labels": {}}}, manager="ana"
    )
    (incident,) = await shop.inject(CRASHING, 120)
    assert_reported(incident, "managed=true", "1 blocked, 0 delayed without incidentcommander.io/managed=true (label)")
