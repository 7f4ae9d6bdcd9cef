"""No undo goes back across a deployment marked `never`."""

import pytest

from incident_commander._core.ports import PatchType
from incident_commander._fixes.guards.undo_barrier import explain_forbidden_undo
from incident_commander._processes.user_requests.errors import StaleRequest
from incident_commander._processes.user_requests.preflight import check_undo
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Phase, StepOutcome, StepRecord
from incident_commander.api.names import ANNOTATION_ROLLBACK
from tests.unit.processes.executor.stage import Stage
from tests.unit.processes.executor.test_executor import carry_out
from tests.unit.processes.executor.test_undo import ask, back, raising_memory

NEVER = {ANNOTATION_ROLLBACK: "never"}


async def deploy(stage, value, **container):
    template = await stage.template()
    template["spec"]["containers"][0] |= container
    patch = {"metadata": {"annotations": {ANNOTATION_ROLLBACK: value}}, "spec": {"template": template}}
    await stage.admin.patch(kinds.DEPLOYMENT, "shop", "web", patch, patch_type=PatchType.MERGE)
    await stage.settle(30)


async def apply_fix(stage):
    await stage.prepare()
    await carry_out(stage)
    await stage.settle(30)
    assert (await stage.attempt()).outcome is StepOutcome.APPLIED
    return stage


def build_attempt(stage, target, path, old, new):
    """An applied patch of one field."""
    now, (write, undo) = (
        stage.world.clock.now(),
        ([{"op": "replace", "path": path, "value": f'"{v}"'}] for v in (new, old)),
    )
    step = StepRecord(
        name="fix",
        action="PatchObject",
        target=target,
        verb="Patch",
        operations=write,
        undo_operations=undo,
        pre_image=[{"path": path, "value": f'"{old}"'}],
        undo_possible=True,
        outcome="Applied",
        finished_at=now,
    )
    return Attempt.model_construct(steps=[step], started_at=now)


def setting():
    return Stage(action="SetEnv", parameters={"container": "web", "name": "MODE", "value": "slow"})


@pytest.mark.parametrize("is_requested", [False, True])
async def test_a_setting_is_not_restored_under_a_later_release_marked_never(is_requested):
    stage = await apply_fix(setting())
    await deploy(stage, "never", image="web:2")
    await deploy(stage, "safe", image="web:3")
    with pytest.raises(StaleRequest, match="never"):
        await check_undo(stage.admin, await stage.attempt())
    if is_requested:
        await ask(stage)
    attempt = await back(stage, Phase.ROLLING_BACK)
    assert attempt.reason == ("RollbackForbidden" if is_requested else "NotTakenBack")
    assert f"{ANNOTATION_ROLLBACK}: never" in attempt.message
    assert "incident undo" not in attempt.message
    assert stage.workload_writes() == 1


async def test_a_setting_returns_to_the_marked_deployment_itself():
    stage = setting()
    stage.annotations = NEVER
    await ask(await apply_fix(stage))
    assert (await back(stage, Phase.ROLLING_BACK)).outcome is StepOutcome.UNDONE


async def test_resources_are_restored_under_any_release():
    stage = await apply_fix(raising_memory())
    await deploy(stage, "never", image="web:2")
    await ask(stage)
    assert (await back(stage, Phase.ROLLING_BACK)).outcome is StepOutcome.UNDONE


@pytest.mark.parametrize(("value", "is_rollback"), [("never", False), ("never", True), ("ask", False)])
async def test_a_fixs_own_image_is_a_deployment(value, is_rollback):
    stage = Stage()
    await stage.prepare()
    old, new = ("web:2", "web:1") if is_rollback else ("web:1", "web:2")
    await deploy(stage, value, image=old)
    attempt = build_attempt(stage, stage.target, "/spec/template/spec/containers/0/image", old, new)
    await deploy(stage, value, image=new)
    assert bool(await explain_forbidden_undo(stage.admin, attempt)) == (value == "never" and not is_rollback)


async def test_a_config_map_is_not_restored_under_a_later_release_of_its_reader():
    stage = Stage()
    await stage.prepare()
    stage.world.set_config("shop", "settings", {"MODE": "slow"})
    await deploy(stage, "never", envFrom=[{"configMapRef": {"name": "settings"}}])
    target = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": "shop", "name": "settings"}
    attempt = build_attempt(stage, target, "/data/MODE", "fast", "slow")
    await stage.settle(30)
    assert not await explain_forbidden_undo(stage.admin, attempt)
    await deploy(stage, "never", image="web:2")
    assert "Deployment/web" in await explain_forbidden_undo(stage.admin, attempt)
