"""Relative parameters become absolute writes within the policy's limits, and never add to themselves."""

from datetime import UTC, datetime

import pytest

from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.planning.recompute import confirm_step
from incident_commander._fixes.planning.tried import require_first_increase
from incident_commander.api.incident import Attempt, StepOutcome, StepRecord
from incident_commander.api.plan import ActionName, Plan
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.test_scale_workload import NO_HPA
from tests.unit.fixes.actions.test_set_resources import with_resources
from tests.unit.fixes.actions.workloads import hpa, plan, refusal, workload

SCALE, RESIZE, HPA = ActionName.SCALE_WORKLOAD, ActionName.SET_RESOURCES, ActionName.PATCH_HPA
BOUNDS = Bounds(max_replicas=6, max_memory="1Gi", max_cpu="1")
NOW = datetime(2026, 1, 1, tzinfo=UTC)
MORE_MEMORY = {"memoryIncreasePercent": "25"}


@pytest.mark.parametrize(
    ("action", "target", "parameters", "values"),
    [
        (SCALE, workload(), {"addReplicas": "1"}, ["4"]),
        (SCALE, workload(), {"addReplicas": "9"}, ["6"]),
        (HPA, hpa(2, 4), {"addMaxReplicas": "1"}, ["5"]),
        (HPA, hpa(2, 4), {"addMaxReplicas": "9"}, ["6"]),
        (RESIZE, with_resources(limits={"memory": "512Mi"}), MORE_MEMORY, ['"640Mi"']),
        (RESIZE, with_resources(limits={"memory": "100M"}), MORE_MEMORY, ['"120Mi"']),
        (RESIZE, with_resources(limits={"memory": "900Mi"}), MORE_MEMORY, ['"1Gi"']),
        (RESIZE, with_resources(limits={"memory": "8Mi"}, requests={"memory": "8Mi"}), MORE_MEMORY, ['"10Mi"'] * 2),
        (RESIZE, with_resources(limits={"cpu": "250m"}), {"cpuIncreasePercent": "25"}, ['"313m"']),
    ],
)
def test_an_increase_is_planned_as_an_absolute_value(action, target, parameters, values):
    step = plan(action, target, NO_HPA, bounds=BOUNDS, **parameters)
    assert [operation.value for operation in step.operations] == values


@pytest.mark.parametrize(
    ("action", "target", "parameters", "reason"),
    [
        (SCALE, workload(spec={"replicas": 6}), {"addReplicas": "1"}, "AboveBound"),
        (SCALE, workload(spec={"replicas": 9}), {"addReplicas": "1"}, "AboveBound"),
        (HPA, hpa(2, 9), {"addMaxReplicas": "1"}, "AboveBound"),
        (RESIZE, with_resources(limits={"memory": "2Gi"}), MORE_MEMORY, "AboveBound"),
        (RESIZE, with_resources(limits={"cpu": "1"}), MORE_MEMORY, "NoLimitSet"),
        (RESIZE, workload(), {"memory": "+256Mi"}, "BadParameter"),
        (RESIZE, workload(), {"memory": "256Mi", **MORE_MEMORY}, "BadParameter"),
    ],
)
def test_an_increase_is_refused(action, target, parameters, reason):
    assert refusal(action, target, NO_HPA, bounds=BOUNDS, **parameters) == reason


def test_a_patch_does_not_drop_a_plus_sign():
    patch = '{"spec":{"template":{"spec":{"containers":[{"name":"web","resources":{"limits":{"cpu":"+100m"}}}]}}}}'
    with pytest.raises(Refusal, match="not increased"):
        plan(ActionName.PATCH_OBJECT, workload(), NO_HPA, patch=patch)


def test_replicas_are_not_added_to_an_autoscaled_workload():
    assert refusal(SCALE, workload(), dict.fromkeys(NO_HPA, (hpa(),)), addReplicas="1") == "ScaledByHPA"


def test_a_signed_step_is_stale_once_its_starting_value_has_changed():
    step, signed = plan(SCALE, workload(), NO_HPA, addReplicas="1"), Plan.model_construct(issued_at=NOW, steps=[])
    assert confirm_step(signed, step, Situation(workload(), NO_HPA), BOUNDS).operations == step.operations
    with pytest.raises(Refusal, match="3 → 4"):
        confirm_step(signed, step, Situation(workload(spec={"replicas": 4}), NO_HPA), BOUNDS)


@pytest.mark.parametrize("outcome", [StepOutcome.APPLIED, StepOutcome.FAILED, StepOutcome.UNDONE, StepOutcome.REFUSED])
def test_a_later_round_does_not_add_to_an_earlier_write(outcome):
    step = plan(SCALE, workload(), NO_HPA, addReplicas="1")
    record = StepRecord(name=step.name, action=SCALE, target=step.target, verb=step.verb, outcome=outcome)
    attempts = [Attempt(id="1", round=1, plan_digest="d", started_at=NOW, outcome=outcome, steps=[record])]
    require_first_increase(plan(SCALE, workload(), NO_HPA, replicas="5"), attempts)
    if outcome in (StepOutcome.UNDONE, StepOutcome.REFUSED):
        require_first_increase(step, attempts)
    else:
        with pytest.raises(Refusal, match="not compounded"):
            require_first_increase(step, attempts)
