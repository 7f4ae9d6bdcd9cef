"""An Incident names each switch that delayed or blocked its fix once, and the scorecard counts it."""

from dataclasses import replace
from functools import partial
from io import StringIO

import pytest
from rich.console import Console

from incident_commander._cli.render.scorecard import print_scores
from incident_commander._processes.coordinator.reconciler import Coordinator
from incident_commander._processes.coordinator.view import CoordinatorSettings
from incident_commander._reporting.history.record import record_of
from incident_commander._reporting.history.switches import list_obstacles
from incident_commander._reporting.scorecard.gather import ScorecardData
from incident_commander._reporting.summary import summarise
from incident_commander._reporting.views.scorecard import build_scorecard
from incident_commander.api import kinds
from incident_commander.api.impact import Impact
from incident_commander.api.incident import Outcome
from incident_commander.api.late_detection import DetectorValue
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.steps import Behave, Edit
from incident_rehearsal._campaign.workload import fail_probes
from incident_rehearsal._simulator import system
from incident_rehearsal._simulator.system import build_policy
from tests.simulation import test_release_watch as releases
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


async def test_a_failed_release_that_waited_for_a_stock_alert_names_detection():
    shop = Shop(rules=True, policies=[build_policy(Mode.AUTO, name="alerts")])
    (incident,) = await shop.inject(CRASHING, 1700)
    assert incident.status.outcome is Outcome.REMEDIATED
    assert_reported(incident, "spec.detection: Watch", "0 blocked, 1 delayed without spec.detection: Watch (policy)")


async def test_a_failure_that_the_detector_ignores_names_nothing():
    shop = Shop(rules=True, policies=[build_policy(Mode.AUTO, name="alerts")])
    incidents = await shop.inject([Edit({"spec": {"replicas": 3}}), Behave(fail_probes(), scope="starting")], 1200)
    assert incidents
    assert not any(incident.status.late_detection for incident in incidents)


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
    assert list_obstacles(incident) == []


async def test_the_missing_label_is_named():
    shop = Shop()
    shop.world.api.change(
        kinds.NAMESPACE, None, "shop", lambda old: old | {"metadata": old["metadata"] | {"labels": {}}}, manager="ana"
    )
    (incident,) = await shop.inject(CRASHING, 120)
    assert_reported(incident, "managed=true", "1 blocked, 0 delayed without incidentcommander.io/managed=true (label)")


async def test_an_approval_that_a_setting_required_is_counted():
    shop = releases.Shop(approval={"forMeasuredHarm": True, "expiresAfterSeconds": 60})
    (incident,) = await shop.release("errors", 300)
    assert_reported(incident, "forMeasuredHarm", "1 blocked, 0 delayed without spec.approval.forMeasuredHarm: false")


@pytest.mark.parametrize("tag", ["errors", "slow"])
async def test_a_regression_that_waited_for_an_alert_names_release_analysis(tag):
    shop = releases.Shop(replace(releases.PROXY, for_seconds=300), release_analysis="Disabled")
    (incident,) = await shop.release(tag, 900)
    assert incident.status.outcome is Outcome.REMEDIATED
    assert_reported(incident, "releaseAnalysis", "0 blocked, 1 delayed without spec.releaseAnalysis: Enabled (policy)")


async def test_a_regression_with_a_prompt_alert_names_nothing():
    shop = releases.Shop(replace(releases.PROXY, for_seconds=60), release_analysis="Disabled")
    (incident,) = await shop.release("errors", 700)
    assert incident.status.outcome is Outcome.REMEDIATED
    assert list_obstacles(incident) == []


async def test_a_regression_names_the_chart_values_that_were_off(monkeypatch):
    disabled = frozenset(DetectorValue)
    monkeypatch.setattr(
        system, "Coordinator", partial(Coordinator, settings=CoordinatorSettings(detector_off=disabled))
    )
    shop = releases.Shop(replace(releases.PROXY, for_seconds=300), release_analysis="Disabled")
    (incident,) = await shop.release("errors", 900)
    (obstacle,) = list_obstacles(incident)
    assert [switch.name for switch in obstacle.switches] == [
        "detector.enabled=true",
        "detector.releaseAnalysis=true",
        "spec.releaseAnalysis: Enabled",
    ]
