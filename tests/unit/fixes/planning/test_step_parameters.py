"""A step whose parameters its action does not take is found before it is needed."""

import pytest

from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander._fixes.planning.step_parameters import wrong_parameters
from incident_commander.api.causes import Cause
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import Runbook, RunbookMatch, RunbookSpec, RunbookStep


def runbook(action: ActionName, /, **parameters: str) -> Runbook:
    step = RunbookStep(name="do", action=action, parameters=parameters)
    spec = RunbookSpec(match=RunbookMatch(causes=[Cause.UNKNOWN]), steps=[step])
    return Runbook(metadata=ObjectMeta(name="mine"), spec=spec)


@pytest.mark.parametrize(
    ("action", "parameters", "said"),
    [
        (ActionName.SET_RESOURCES, {}, "SetResources needs one of memory, cpu, memoryRequest, cpuRequest"),
        (ActionName.SET_RESOURCES, {"container": "app"}, "SetResources needs one of memory"),
        (ActionName.SET_RESOURCES, {"cpu": "1", "memmory": "1Gi"}, "no parameter 'memmory'; did you mean memory?"),
        (ActionName.RESTART_ROLLOUT, {"zz": "1"}, "RestartRollout has no parameter 'zz'; valid parameters: none"),
        (ActionName.SCALE_WORKLOAD, {}, "ScaleWorkload needs the parameter 'replicas'"),
        (ActionName.PATCH_HPA, {"minReplicas": "2"}, "PatchHPA needs the parameter 'maxReplicas'"),
        (ActionName.SET_ENV, {"value": "on"}, "SetEnv needs the parameter 'name' with 'value'"),
        (ActionName.GITOPS_PROPOSAL, {}, "GitOpsProposal needs the parameter 'action'"),
        (ActionName.GITOPS_PROPOSAL, {"action": "Scale"}, "cannot propose action 'Scale'"),
        (ActionName.GITOPS_PROPOSAL, {"action": "ScaleWorkload"}, "needs the parameter 'replicas'"),
    ],
)
def test_each_mistake_is_said_with_its_place(action: ActionName, parameters: dict[str, str], said: str) -> None:
    [problem] = wrong_parameters(runbook(action, **parameters))
    assert problem.startswith("Runbook mine: spec.steps[0].parameters: ")
    assert said in problem


@pytest.mark.parametrize("value", ["+1", "-1", "25%", "x2", "2x", "*2", "+=1", " +1", "\uff0b1", "+256Mi"])
@pytest.mark.parametrize(
    ("action", "name", "advice"),
    [
        (ActionName.SCALE_WORKLOAD, "replicas", "use addReplicas"),
        (ActionName.SCALE_WORKLOAD, "addReplicas", "without a sign"),
        (ActionName.PATCH_HPA, "maxReplicas", "use addMaxReplicas"),
        (ActionName.SET_RESOURCES, "memory", "use memoryIncreasePercent"),
        (ActionName.SET_RESOURCES, "cpu", "use cpuIncreasePercent"),
        (ActionName.SET_RESOURCES, "memoryRequest", "the new total"),
        (ActionName.SET_RESOURCES, "cpuRequest", "the new total"),
        (ActionName.SET_RESOURCES, "cpuIncreasePercent", "1 to 100"),
        (ActionName.EXPAND_VOLUME, "percent", "1 to 100"),
        (ActionName.ROLLBACK_ROLLOUT, "toRevision", "without a sign"),
    ],
)
def test_a_value_that_looks_relative_is_refused(action: ActionName, name: str, advice: str, value: str) -> None:
    [problem] = wrong_parameters(runbook(action, **{name: value}))
    assert f"{name} is {value!r}" in problem
    assert advice in problem


@pytest.mark.parametrize(
    ("action", "parameters", "expected"),
    [
        (ActionName.SCALE_WORKLOAD, {"replicas": "4", "addReplicas": "1"}, "either replicas or addReplicas"),
        (ActionName.SCALE_WORKLOAD, {"addReplicas": "0"}, "above zero"),
        (ActionName.SET_RESOURCES, {"memory": "512MB"}, "memory is '512MB'"),
        (ActionName.SET_RESOURCES, {"memory": "25"}, "at least 6Mi"),
        (ActionName.SET_RESOURCES, {"memory": "512m"}, "at least 6Mi"),
        (ActionName.SET_RESOURCES, {"memory": "2Mi"}, "at least 6Mi"),
        (ActionName.SET_RESOURCES, {"memoryRequest": "256"}, "at least 1Mi"),
        (ActionName.SET_RESOURCES, {"memoryIncreasePercent": "125"}, "1 to 100"),
        (ActionName.SET_RESOURCES, {"cpu": "1", "cpuRequest": "2"}, "below the request"),
        (ActionName.SET_RESOURCES, {"container": "${facts.container}", "cpu": "0"}, "cpu is '0'"),
        (ActionName.PATCH_HPA, {"maxReplicas": "3", "minReplicas": "4"}, "more than maxReplicas"),
        (ActionName.PATCH_HPA, {"maxReplicas": "${facts.maxReplicas}", "minReplicas": "+1"}, "minReplicas is"),
        (ActionName.UNCORDON_NODE, {"cordonedBy": "all"}, "write us or anyone"),
        (ActionName.REVERT_CHANGE, {"evenIfReady": "yes"}, "write true or false"),
        (ActionName.REVERT_CHANGE, {"versions": "1..2"}, "name two versions"),
        (ActionName.LIMIT_TRAFFIC, {"clientNamespace": "a", "clientLabel": "loader"}, "use key=value"),
        (ActionName.SET_ENV, {"name": "LOG LEVEL", "value": "${target.name}"}, "not a valid"),
        (ActionName.SET_ENV, {"name": "API_TOKEN", "value": "1"}, "named like a secret"),
        (ActionName.SET_ENV, {"name": "URL", "value": "postgres://a:hunter2pw@db/x"}, "contains a credential"),
        (ActionName.GITOPS_PROPOSAL, {"action": "SetResources", "memory": "+1Gi"}, "use memoryIncreasePercent"),
    ],
)
def test_literals_follow_the_rules_of_the_action(action: ActionName, parameters: dict[str, str], expected: str) -> None:
    [problem] = wrong_parameters(runbook(action, **parameters))
    assert expected in problem
    assert "hunter2pw" not in problem


def test_a_patch_that_cannot_be_parsed_is_reported() -> None:
    broken = runbook(ActionName.RESTART_ROLLOUT)
    broken.spec.steps[0] = RunbookStep(name="do", action=ActionName.PATCH_OBJECT, patch='{"spec": ')
    assert len(wrong_parameters(broken)) == 1


def test_what_an_action_takes_is_nothing_to_report() -> None:
    assert wrong_parameters(runbook(ActionName.SET_RESOURCES, memory="${facts.suggestedMemoryLimit}")) == []
    assert wrong_parameters(runbook(ActionName.GITOPS_PROPOSAL, action="ScaleWorkload", replicas="3")) == []


def test_the_built_in_ones_are_right() -> None:
    assert [said for one in builtin_runbooks() for said in wrong_parameters(one)] == []


def test_every_action_says_what_it_takes() -> None:
    assert all(len(set(action.takes.known)) == len(action.takes.known) for action in CATALOGUE.values())
