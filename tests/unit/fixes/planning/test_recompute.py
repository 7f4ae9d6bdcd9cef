"""What of an object binds a step that was planned for it."""

import pytest

from incident_commander._core.ports import Object
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.planning.planner import derive
from incident_commander._fixes.planning.recompute import confirm_step, describe_changed_field
from incident_commander.api.plan import Plan
from incident_commander.errors import Refusal
from tests.unit.fixes.planning.case import NOW, deployment, hypothesis, incident, runbook, situation, situations

LIMIT = runbook(
    "limit", {"action": "SetResources", "actOn": "Object", "parameters": {"container": "web", "memory": "192Mi"}}
)


def plan() -> Plan:
    return derive(incident(), hypothesis(), LIMIT, situations(situation()), None, NOW)


def scaled(replicas: int) -> Object:
    """As an autoscaler leaves it."""
    found = deployment()
    found["spec"]["replicas"] = replicas
    found["metadata"]["generation"] += 7
    return found


def other_limit() -> Object:
    found = deployment()
    found["spec"]["template"]["spec"]["containers"][0]["resources"] = {"limits": {"memory": "100Mi"}}
    return found


def test_what_others_do_beside_a_step_leaves_it_as_it_is() -> None:
    made = plan()
    assert describe_changed_field(made.steps[0], scaled(5)) == ""
    assert confirm_step(made, made.steps[0], situation(scaled(5)), Bounds()).operations == made.steps[0].operations


def test_another_value_of_a_field_that_it_changes_makes_it_stale() -> None:
    made = plan()
    assert "a different value" in describe_changed_field(made.steps[0], other_limit())
    with pytest.raises(Refusal) as refused:
        confirm_step(made, made.steps[0], situation(other_limit()), Bounds())
    assert refused.value.reason == "PlanStale"


def test_a_step_that_would_leave_nobody_serving_now_is_planned_anew() -> None:
    made = plan()
    alone = scaled(1)
    alone["spec"]["strategy"] = {"type": "Recreate"}
    with pytest.raises(Refusal) as refused:
        confirm_step(made, made.steps[0], situation(alone), Bounds())
    assert refused.value.reason == "PlanStale"
