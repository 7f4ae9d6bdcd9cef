"""ScaleWorkload: never against an autoscaler, a person, or the bounds."""

import pytest

from incident_commander._core.ports import Object
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.planning.approval.permissions import find_required_permission
from incident_commander.api.plan import ActionName, Op, Risk
from tests.unit.fixes.actions.workloads import hpa, plan, refusal, workload

SCALE = ActionName.SCALE_WORKLOAD
NO_HPA: dict[str, list[Object]] = {"horizontalpodautoscalers.autoscaling": []}


def test_replicas_are_replaced_and_remembered() -> None:
    step = plan(SCALE, workload(), NO_HPA, replicas="5")
    assert [(op.path, op.value) for op in step.operations] == [("/spec/replicas", "5")]
    assert [(op.op, op.value) for op in step.undo.operations] == [(Op.REPLACE, "3")]
    assert step.risk is Risk.LOW
    assert plan(SCALE, workload(), NO_HPA, replicas="2").risk is Risk.MEDIUM


@pytest.mark.parametrize(
    ("now", "replicas", "reason"),
    [
        (3, "3", "NothingToChange"),
        (3, "0", "BelowHealthyFloor"),
        (3, "1", "BelowHealthyFloor"),
        (3, "21", "AboveBound"),
        (3, "many", "BadParameter"),
        (3, "", "MissingParameter"),
    ],
)
def test_it_is_refused(now: int, replicas: str, reason: str) -> None:
    assert refusal(SCALE, workload(spec={"replicas": now}), NO_HPA, replicas=replicas) == reason


def test_what_is_above_the_bound_already_may_come_down() -> None:
    step = plan(SCALE, workload(spec={"replicas": 30}), NO_HPA, bounds=Bounds(max_replicas=5), replicas="25")
    assert step.operations[0].value == "25"


def test_an_autoscaled_workload_is_refused() -> None:
    assert refusal(SCALE, workload(), {"horizontalpodautoscalers.autoscaling": [hpa()]}, replicas="5") == "ScaledByHPA"


def test_not_knowing_about_autoscalers_is_a_refusal() -> None:
    assert refusal(SCALE, workload(), {}, replicas="5") == "NotObserved"


def test_a_start_from_zero_needs_an_approver_who_may_patch_the_workload() -> None:
    start, growth = (plan(SCALE, workload(spec={"replicas": now}), NO_HPA, replicas="3") for now in (0, 1))
    assert (find_required_permission(start).verb, find_required_permission(growth)) == ("patch", None)


@pytest.mark.parametrize(
    ("spec", "scalers", "reason"),
    [
        ({}, [hpa()], "ScaledByHPA"),
        ({"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}}, [], "KeepsData"),
    ],
)
def test_a_start_from_zero_is_refused(spec: Object, scalers: list[Object], reason: str) -> None:
    related = {"horizontalpodautoscalers.autoscaling": scalers}
    assert refusal(SCALE, workload(spec={"replicas": 0, **spec}), related, replicas="3") == reason


def test_a_deployment_may_go_back_to_its_ready_replicas() -> None:
    live, bounds = workload(spec={"replicas": 2}), Bounds(min_healthy_percent=75)
    half_ready, ready = (live | {"status": {"readyReplicas": count, "availableReplicas": count}} for count in (1, 2))
    assert plan(SCALE, half_ready, NO_HPA, bounds=bounds, replicas="1").operations[0].value == "1"
    assert refusal(SCALE, ready, NO_HPA, bounds=bounds, replicas="1") == "BelowHealthyFloor"
