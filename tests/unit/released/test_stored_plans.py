"""Plans that commit 1f252bb5 made still pass the executor's checks, with the same need for approval."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from incident_commander._core.consensus.digest import plan_digest
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.guards.approval import check_approval
from incident_commander._fixes.planning.recompute import confirm_step
from incident_commander.api.plan import Plan
from tests.unit.fixes.guards.scene import policy, scene

STORED = json.loads(Path(__file__).with_name("stored_plans.json").read_text())


@pytest.mark.parametrize("name", STORED)
def test_a_stored_plan_is_executed_as_before(name):
    plan, objects = Plan.model_validate(STORED[name]["plan"]), STORED[name]["objects"]
    assert plan_digest(plan) == plan.digest
    step = confirm_step(plan, plan.steps[0], Situation(**objects), Bounds())
    unmarked = plan.model_copy(update={"approval_reason": None})
    inputs = replace(scene(), plan=unmarked, step=step, policy=policy(revertHarmfulEdits=True), **objects)
    assert check_approval(inputs).allowed is (plan.approval_reason is None)
