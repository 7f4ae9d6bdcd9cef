"""Preventive restarts that must wait for approval in mode Auto."""

from copy import deepcopy

from bench.prevention import Trial
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._simulator.prometheus.rules import Rule
from tests.simulation.test_prevention import MEMORY_TREND, read_status


async def test_an_early_warning_reopened_by_its_forecast_still_needs_approval() -> None:
    rule = Rule("MemoryTrend", MEMORY_TREND, for_seconds=600)
    trial = Trial("leak", 1, 1200, rules=[rule], prevention=Mode.APPROVE)
    await trial.system.engine.run(seconds=1170)
    assert not list_foreign_writes(trial.system)
    assert read_status(trial).phase is Phase.AWAITING_APPROVAL


async def test_a_worker_marked_do_not_disrupt_is_not_restarted_automatically() -> None:
    trial = Trial("leak", 1, 1200, rules=[])
    meta, spec = trial.subject.target["metadata"], deepcopy(trial.subject.target["spec"])
    spec["template"]["metadata"]["annotations"] = {"karpenter.sh/do-not-disrupt": "true"}
    trial.world.edit(kinds.DEPLOYMENT, meta["namespace"], meta["name"], spec=spec)
    await trial.system.engine.run(seconds=1140)
    trial.open_incident()
    await trial.system.engine.run(seconds=40)
    assert not list_foreign_writes(trial.system)
    assert read_status(trial).phase is Phase.AWAITING_APPROVAL
