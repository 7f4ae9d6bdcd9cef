"""Does a plan come out of the runbook that it names? Asked without a diagnosis."""

from typing import Any

import pytest

from incident_commander._fixes.planning.planner import derive
from incident_commander._fixes.planning.provenance import require_provenance
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.runbook import Runbook
from incident_commander.errors import Refusal
from tests.unit.fixes.planning.case import (
    NOW,
    deployment,
    hypothesis,
    incident,
    ref,
    runbook,
    situation,
    situations,
)

BUILTIN = {found.metadata.name: found for found in builtin_runbooks()}
RESOURCES = {"action": "SetResources", "actOn": "Object"}
LIMIT = runbook("limit", {**RESOURCES, "parameters": {"container": "${facts.container}", "memory": "192Mi"}})
ENV = runbook("env", {"action": "SetEnv", "parameters": {"container": "${facts.container}", "name": "A", "value": "1"}})


def plan_of(book: Runbook, **changes: Any) -> Plan:
    return derive(incident(), hypothesis(**changes), book, situations(situation()), None, NOW)


def changed(plan: Plan, **step: Any) -> Plan:
    return plan.model_copy(update={"steps": [plan.steps[0].model_copy(update=step), *plan.steps[1:]]})


def refused(plan: Plan, book: Runbook | None) -> str:
    with pytest.raises(Refusal) as error:
        require_provenance(incident(), plan, book)
    assert error.value.reason == "RunbookDiffers"
    return str(error.value)


@pytest.mark.parametrize("book", [LIMIT, ENV, BUILTIN["rollback-bad-rollout"]], ids=lambda b: b.metadata.name)
def test_what_the_planner_makes_of_a_runbook_comes_out_of_it(book: Runbook) -> None:
    require_provenance(incident(), plan_of(book), book)


def test_a_literal_parameter_is_what_the_runbook_says() -> None:
    plan = plan_of(LIMIT)
    assert "'192Mi'" in refused(changed(plan, parameters={"container": "web", "memory": "4Gi"}), LIMIT)


def test_a_parameter_more_or_less_is_none_of_the_runbook() -> None:
    assert "cpu" in refused(
        changed(plan_of(LIMIT), parameters={"container": "web", "memory": "192Mi", "cpu": "4"}), LIMIT
    )
    assert "memory" in refused(changed(plan_of(LIMIT), parameters={"container": "web"}), LIMIT)


def test_a_fact_has_one_value_in_all_of_the_plan() -> None:
    book = runbook(
        "two", {**RESOURCES, "parameters": {"container": "${facts.container}", "memory": "${facts.container}"}}
    )
    plan = changed(plan_of(LIMIT), name="s0", parameters={"container": "web", "memory": "web"})
    require_provenance(incident(), plan, book)
    assert "conflicting values" in refused(changed(plan, parameters={"container": "web", "memory": "1Gi"}), book)


def test_what_is_known_without_a_diagnosis_is_not_free() -> None:
    book = runbook("named", {**RESOURCES, "parameters": {"container": "${object.name}", "memory": "x${facts.m}"}})
    plan = changed(plan_of(LIMIT), parameters={"container": "web", "memory": "x1"})
    require_provenance(incident(), plan, book)
    assert "${object.name}" in refused(changed(plan, parameters={"container": "other", "memory": "x1"}), book)


def test_another_action_another_object_and_another_cause_are_refused() -> None:
    book, plan = BUILTIN["rollback-bad-rollout"], plan_of(BUILTIN["rollback-bad-rollout"])
    assert "SetEnv" in refused(changed(plan, action=ActionName.SET_ENV), book)
    assert "Deployment/shop/other" in refused(changed(plan, target=ref("Deployment", "other", "apps/v1")), book)
    assert "MemoryLeak" in refused(plan.model_copy(update={"cause": Cause.MEMORY_LEAK}), book)


def test_a_step_that_the_runbook_does_not_have_is_refused() -> None:
    plan = plan_of(LIMIT)
    more = plan.steps[0].model_copy(update={"name": "more"})
    assert "no step more" in refused(plan.model_copy(update={"steps": [*plan.steps, more]}), LIMIT)


def test_a_runbook_that_was_deleted_or_changed_since_is_said_to_be() -> None:
    assert "Runbook does not exist" in refused(plan_of(LIMIT), None)
    newer = runbook("limit", {**RESOURCES, "parameters": {"container": "${facts.container}", "memory": "256Mi"}})
    assert "'256Mi'" in refused(plan_of(LIMIT), newer)


def test_a_change_that_git_would_revert_comes_out_of_the_runbook_as_a_proposal() -> None:
    kept = deployment(
        labels={"argocd.argoproj.io/instance": "shop"}, annotations={"argocd.argoproj.io/tracking-id": "a"}
    )
    plan = derive(incident(), hypothesis(), LIMIT, situations(situation(kept)), None, NOW)
    assert plan.steps[0].action is ActionName.GITOPS_PROPOSAL
    require_provenance(incident(), plan, LIMIT)
