"""PodDisruptionBudgets, as the eviction API would judge them, and for rollouts as well."""

from dataclasses import replace
from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander._fixes.guards.disruption_budget import check_disruption_budgets
from incident_commander.api.plan import ActionName
from tests.unit.fixes.actions.workloads import node, workload
from tests.unit.fixes.guards.scene import PDBS, pod_scene, scene

APP: dict[str, Any] = {"matchLabels": {"app": "web"}}


def budget(allowed: int, *, healthy: int = 3, wanted: int = 2, selector: Any = APP, **spec: Any) -> Object:
    return {
        "kind": "PodDisruptionBudget",
        "metadata": {"namespace": "shop", "name": "web", "generation": 1},
        "spec": {"selector": selector, **spec},
        "status": {
            "observedGeneration": 1,
            "disruptionsAllowed": allowed,
            "currentHealthy": healthy,
            "desiredHealthy": wanted,
        },
    }


class TestDeletingAPod:
    @pytest.mark.parametrize(
        ("ready", "phase", "pdb", "allowed"),
        [
            (True, "Running", budget(1), True),
            (True, "Running", budget(0), False),
            (False, "Running", budget(0, healthy=2, wanted=2), True),
            (False, "Running", budget(0, healthy=1, wanted=2), False),
            (False, "Running", budget(0, healthy=1, wanted=2, unhealthyPodEvictionPolicy="AlwaysAllow"), True),
            (True, "Running", budget(0, healthy=1, wanted=2, unhealthyPodEvictionPolicy="AlwaysAllow"), False),
            (False, "Pending", budget(0, healthy=1, wanted=2), True),
        ],
    )
    def test_eviction_rules_apply_if_it_is_ready(self, ready: bool, phase: str, pdb: Object, allowed: bool) -> None:
        deletion = pod_scene(ready=ready, phase=phase, pdbs=[pdb])
        eviction = replace(deletion, step=deletion.step.model_copy(update={"action": ActionName.EVICT_POD}))
        assert check_disruption_budgets(eviction).allowed is allowed
        assert check_disruption_budgets(deletion).allowed is (allowed or not ready)

    def test_every_budget_that_applies_must_allow_it(self) -> None:
        assert not check_disruption_budgets(pod_scene(ready=True, pdbs=[budget(1), budget(0)])).allowed


@pytest.mark.parametrize(
    ("selector", "applies"),
    [
        (APP, True),
        ({}, True),
        (None, False),
        ({"matchLabels": {"app": "other"}}, False),
        ({"matchExpressions": [{"key": "app", "operator": "In", "values": ["web", "x"]}]}, True),
        ({"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["web"]}]}, False),
        ({"matchExpressions": [{"key": "app", "operator": "Exists"}]}, True),
        ({"matchExpressions": [{"key": "tier", "operator": "Exists"}]}, False),
        ({"matchExpressions": [{"key": "tier", "operator": "DoesNotExist"}]}, True),
        ({"matchExpressions": [{"key": "tier", "operator": "Approximately"}]}, True),
        ({"matchLabels": {"app": "web"}, "matchExpressions": [{"key": "tier", "operator": "Exists"}]}, False),
    ],
)
def test_the_selector_decides_whether_it_applies(selector: Any, applies: bool) -> None:
    given = pod_scene(ready=True, pdbs=[budget(0, selector=selector)])
    assert check_disruption_budgets(given).allowed is not applies


def test_a_budget_of_another_namespace_does_not_apply() -> None:
    other = budget(0)
    other["metadata"]["namespace"] = "elsewhere"
    assert check_disruption_budgets(pod_scene(ready=True, pdbs=[other])).allowed


class TestRollouts:
    def test_ready_pods_are_not_taken_below_what_the_budget_wants(self) -> None:
        given = scene(target=workload("StatefulSet"), related={PDBS: [budget(0, wanted=3)]})
        assert check_disruption_budgets(given).reason == "DisruptionBudgetSpent"
        given = scene(target=workload("StatefulSet"), related={PDBS: [budget(1, wanted=2)]})
        assert check_disruption_budgets(given).allowed

    def test_a_rollout_that_takes_no_ready_pod_is_what_mends_a_spent_budget(self) -> None:
        target = workload("StatefulSet")
        target["status"]["readyReplicas"] = 2
        given = scene(target=target, related={PDBS: [budget(0, healthy=2, wanted=3)]})
        assert check_disruption_budgets(given).allowed


def test_what_is_not_known_is_a_refusal() -> None:
    assert (
        check_disruption_budgets(replace(scene(target=workload("StatefulSet")), related={})).reason
        == "DisruptionBudgetsUnknown"
    )
    stale = budget(3)
    stale["metadata"]["generation"] = 2
    assert check_disruption_budgets(pod_scene(ready=True, pdbs=[stale])).reason == "DisruptionBudgetsUnknown"


def test_cordoning_disrupts_nothing() -> None:
    given = scene(ActionName.CORDON_NODE, node(), {"nodes": [node("n2"), node("n3"), node("n4")]})
    assert check_disruption_budgets(replace(given, related={})).allowed


@pytest.mark.parametrize("action", [ActionName.EVICT_POD, ActionName.ISOLATE_POD])
def test_whatever_takes_one_pod_is_judged_as_an_eviction(action: ActionName) -> None:
    for pdb, allowed in ((budget(1), True), (budget(0), False)):
        given = pod_scene(ready=True, pdbs=[pdb])
        step = given.step.model_copy(update={"action": action})
        assert check_disruption_budgets(replace(given, step=step)).allowed is allowed


def test_the_api_server_evicts_no_pod_of_several_budgets() -> None:
    given = pod_scene(ready=True, pdbs=[budget(1), {**budget(1), "metadata": {**budget(1)["metadata"], "name": "b"}}])
    assert check_disruption_budgets(given).allowed
    evicted = given.step.model_copy(update={"action": ActionName.EVICT_POD})
    assert check_disruption_budgets(replace(given, step=evicted)).reason == "SeveralDisruptionBudgets"
