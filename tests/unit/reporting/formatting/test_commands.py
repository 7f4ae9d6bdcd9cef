"""What an operator that only looks on recommends, a person can paste: the same change, and nothing beside it."""

import json
import shlex
from typing import Any

import pytest

from incident_commander._reporting.formatting.commands import list_commands
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, FieldValue, Op, Operation, Verb
from tests.unit.core.consensus.council import WEB, plan

IMAGE = plan().steps[0]
CONTAINER = "/spec/template/spec/containers/0"
NAME = FieldValue(path=f"{CONTAINER}/name", value='"web"')
MEMORY = Operation(op=Op.REPLACE, path=f"{CONTAINER}/resources/limits/memory", value='"512Mi"')
CPU = Operation(op=Op.REPLACE, path=f"{CONTAINER}/resources/requests/cpu", value='"1"')
NODE = TargetRef(api_version="v1", kind="Node", name="n1")
POD = TargetRef(api_version="v1", kind="Pod", namespace="shop", name="web-1")
ROLLOUT = TargetRef(api_version="argoproj.io/v1alpha1", kind="Rollout", namespace="shop", name="web")


def said(*steps: dict[str, Any]) -> list[str]:
    return list_commands(plan(steps=[IMAGE.model_copy(update=changes) for changes in steps]))


@pytest.mark.parametrize(
    ("step", "command"),
    [
        ({"parameters": {"toRevision": "3"}}, "kubectl rollout undo deployment/web -n shop --to-revision=3"),
        ({"action": ActionName.RESTART_ROLLOUT}, "kubectl rollout restart deployment/web -n shop"),
        (
            {"action": ActionName.SET_RESOURCES, "operations": [MEMORY, CPU], "pre_image": [NAME]},
            "kubectl set resources deployment/web -n shop -c web --limits=memory=512Mi --requests=cpu=1",
        ),
        ({"action": ActionName.DELETE_POD, "verb": Verb.DELETE, "target": POD}, "kubectl delete pod/web-1 -n shop"),
        ({"action": ActionName.CORDON_NODE, "target": NODE}, "kubectl cordon n1"),
    ],
)
def test_where_kubectl_has_a_word_for_it_that_is_used(step: dict[str, Any], command: str) -> None:
    assert said(step) == [command]


def test_anything_else_is_a_patch_that_fails_where_it_does_not_fit_any_more() -> None:
    for of in (WEB, ROLLOUT):
        (command,) = said({"target": of, "parameters": {"toRevision": "3"} if of is ROLLOUT else {}})
        patch = json.loads(shlex.split(command)[-1])
        assert patch[0] == {"op": "test", "path": f"{CONTAINER}/image", "value": "web:2"}
        assert patch[1:] == [{"op": "replace", "path": f"{CONTAINER}/image", "value": "web:1"}]
    assert "rollout.argoproj.io/web" in command, "kubectl knows no revisions of it"


def test_a_drain_is_one_command_and_half_a_plan_is_none() -> None:
    evict = {"action": ActionName.EVICT_POD, "verb": Verb.EVICT, "target": POD}
    assert said({"action": ActionName.DRAIN_NODE, "target": NODE}, evict, evict) == [
        "kubectl drain n1 --ignore-daemonsets"
    ]
    assert said({"action": ActionName.RESTART_ROLLOUT}, evict) == []
    assert said({"operations": [Operation(op=Op.REPLACE, path="/data/a", value=json.dumps("x" * 500))]}) == []


def test_what_others_wrote_is_one_word_for_the_shell() -> None:
    hostile = "web; rm -rf $HOME `id` 'x"
    (command,) = said({"operations": [Operation(op=Op.ADD, path="/data/a", value=json.dumps(hostile))]})
    assert json.loads(shlex.split(command)[-1])[-1]["value"] == hostile
