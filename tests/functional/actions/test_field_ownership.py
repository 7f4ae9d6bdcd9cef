"""After a fix or an undo, the owner's next server-side apply works without force on a real API server."""

import asyncio
import json
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Any

import pytest

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._core.ports import Object
from incident_commander._fixes.actions.authorship import get_authorship, last_writer
from incident_commander._fixes.actions.send import send
from incident_commander._fixes.actions.write import build_apply_request, written_address
from incident_commander._processes.executor.undo import _undo_step
from incident_commander._processes.executor.write import already_written, write
from incident_commander.api import kinds
from incident_commander.api.incident import StepOutcome
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, FIELD_MANAGER_REVERT
from incident_commander.api.plan import ActionName, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Conflict
from tests.controlplane import ControlPlane
from tests.functional.actions.test_patches_are_accepted import Bench, _record
from tests.functional.installed import APPLY_PATCH

pytestmark = pytest.mark.apiserver


@dataclass(frozen=True)
class Owner(Bench):
    kubeconfig: str

    async def kubectl(self, *arguments: str, manifest: Object | None = None) -> Object:
        common = ["--kubeconfig", self.kubeconfig, "-n", self.namespace, "-o", "json"]
        pipe = asyncio.subprocess.PIPE
        process = await asyncio.create_subprocess_exec(
            "kubectl", *arguments, *common, stdin=pipe, stdout=pipe, stderr=pipe
        )
        out, err = await process.communicate(json.dumps(manifest).encode())
        assert process.returncode == 0, err.decode()
        result: Object = json.loads(out)
        return result

    async def apply(self, manifest: Object, *, server_side: bool = True) -> Object:
        return await self.kubectl("apply", f"--server-side={server_side}", "-f", "-", manifest=manifest)

    async def fix(self, step: Step, *, crash: bool = False) -> Step:
        """``crash``: stop after the write, before the handover."""
        for _ in range(20):
            current = await self.read(written_address(step).kind, step.target.name)
            try:
                if crash:
                    await send(
                        self.cluster,
                        build_apply_request(step, current),
                        dry_run=False,
                        field_manager=FIELD_MANAGER_EXECUTOR,
                    )
                else:
                    assert not (await write(self.cluster, step, current, dry_run=False)).warning
            except Conflict:
                continue
            return step
        raise AssertionError("the target kept changing")

    async def roll_back(self, good: Object, bad: Object, *, crash: bool = False) -> Step:
        await self.apply(good)
        await self.settled(kinds.DEPLOYMENT, "web")
        step = await self.plan_when_observed(ActionName.ROLLBACK_ROLLOUT, await self.apply(bad))
        return await self.fix(step, crash=crash)

    async def undo(self, step: Step) -> tuple[StepOutcome, str]:
        await self.settled(kinds.DEPLOYMENT, "web")
        return (await _undo_step(self.cluster, _record(step), False, None))[:2]


@pytest.fixture
async def owner(control_plane: ControlPlane, fresh_namespace: str) -> AsyncIterator[Owner]:
    cluster = await KubernetesCluster.connect(str(control_plane.kubeconfig))
    yield Owner(cluster, fresh_namespace, str(control_plane.kubeconfig))
    await cluster.close()


def release(version: int, **container: Any) -> Object:
    labels = {"app": "web"}
    containers = [{"name": "web", "image": f"registry.example/web:{version}", **container}]
    template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    return kinds.DEPLOYMENT.body(metadata={"name": "web"}, spec=spec)


def container_of(deployment: Object) -> Any:
    return deployment["spec"]["template"]["spec"]["containers"][0]


def memory(limit: str) -> Object:
    return {"limits": {"memory": limit}}


@pytest.mark.parametrize("crash", [False, True])
async def test_owner_changes_and_removes_rolled_back_fields(owner: Owner, crash: bool) -> None:
    good = release(1, args=["a"], env=[{"name": "OLD", "value": "1"}], readinessProbe={"httpGet": {"port": 80}})
    step = await owner.roll_back(good, release(2, args=["b"], readinessProbe={"tcpSocket": {"port": 1}}), crash=crash)
    assert await already_written(owner.cluster, step) is not None
    author = get_authorship(step, await owner.read(kinds.DEPLOYMENT, "web"))
    assert (author.by_executor, author.others, author.unmanaged) == (True, (), False)

    container = container_of(await owner.apply(release(3, readinessProbe={"tcpSocket": {"port": 80}})))
    assert container["image"].endswith(":3")
    assert not {"args", "env", "httpGet"} & {*container, *container["readinessProbe"]}


async def test_owner_changes_and_removes_fields_after_an_undo(owner: Owner) -> None:
    step = await owner.roll_back(release(1), release(2, args=["b"]))
    assert await owner.undo(step) == (StepOutcome.UNDONE, "Undone")
    assert container_of(await owner.read(kinds.DEPLOYMENT, "web"))["args"] == ["b"]
    assert "args" not in container_of(await owner.apply(release(3)))


async def test_undo_is_refused_once_the_owner_has_applied_the_same_values(owner: Owner) -> None:
    step = await owner.roll_back(release(1), release(2))
    await owner.apply(release(1))
    assert await owner.undo(step) == (StepOutcome.UNDO_FAILED, Reason.CHANGED_SINCE)


async def test_reapplying_the_bad_release_is_attributed_to_the_owner(owner: Owner) -> None:
    step = await owner.roll_back(release(1), release(2))
    await owner.apply(release(2))
    assert await owner.undo(step) == (StepOutcome.UNDONE, Reason.CHANGED_BACK)


async def test_fields_that_the_owner_never_declared_are_neither_pruned_nor_blocked(owner: Owner) -> None:
    target = await owner.apply(release(1))
    await owner.fix(await owner.plan(ActionName.SCALE_WORKLOAD, target, replicas="2"))
    restart = await owner.fix(await owner.plan(ActionName.RESTART_ROLLOUT, target))
    manifest = release(2)
    applied = await owner.apply(manifest)
    assert applied["spec"]["replicas"] == 2
    assert applied["spec"]["template"]["metadata"]["annotations"]
    assert await owner.undo(restart) == (StepOutcome.UNDONE, "Undone")
    manifest["spec"]["replicas"] = 3
    assert (await owner.apply(manifest))["spec"]["replicas"] == 3


async def test_a_manually_added_variable_is_not_given_to_the_owner(owner: Owner) -> None:
    target = await owner.apply(release(1, env=[{"name": "CHART", "value": "1"}]))
    for value in ("good", "bad"):
        await owner.kubectl("set", "env", "deployment/web", f"MANUAL={value}")
        await owner.settled(kinds.DEPLOYMENT, "web")
    await owner.fix(await owner.plan_when_observed(ActionName.ROLLBACK_ROLLOUT, target))
    applied = await owner.apply(release(2, env=[{"name": "CHART", "value": "1"}]))
    assert {"name": "MANUAL", "value": "good"} in container_of(applied)["env"]


@pytest.mark.parametrize("server_side", [True, False])
async def test_owner_overrides_a_raised_limit(owner: Owner, server_side: bool) -> None:
    target = await owner.apply(release(1, resources=memory("64Mi")), server_side=server_side)
    await owner.fix(await owner.plan(ActionName.SET_RESOURCES, target, container="web", memory="128Mi"))
    assert container_of(await owner.apply(release(1, resources=memory("96Mi"))))["resources"] == memory("96Mi")


async def patch_container(owner: Owner, **container: Any) -> Step:
    patch = {"spec": {"template": {"spec": {"containers": [{"name": "web", **container}]}}}}
    target = await owner.read(kinds.DEPLOYMENT, "web")
    return await owner.fix(await owner.plan(ActionName.PATCH_OBJECT, target, patch=json.dumps(patch)))


@pytest.mark.parametrize("server_side", [True, False])
async def test_a_second_applier_does_not_prune_a_fix(
    owner: Owner, control_plane: ControlPlane, server_side: bool
) -> None:
    await owner.apply(release(1), server_side=server_side)
    containers = [{"name": "web", "env": [{"name": "TRACING", "value": "on"}]}]
    injected = kinds.DEPLOYMENT.body(metadata={"name": "web"}, spec={"template": {"spec": {"containers": containers}}})
    path = f"{kinds.DEPLOYMENT.path(owner.namespace, 'web')}?fieldManager=injector"
    control_plane.request("PATCH", path, injected, APPLY_PATCH)
    await patch_container(owner, command=["serve"], env=[{"name": "MODE", "value": "safe"}])
    container = container_of(control_plane.request("PATCH", path, injected, APPLY_PATCH))
    assert (container["command"], len(container["env"])) == (["serve"], 2)
    if server_side:
        container = container_of(await owner.apply(release(2)))
        assert ("command" in container, container["env"]) == (False, containers[0]["env"])


async def test_a_field_that_is_added_again_is_pruned_again(owner: Owner) -> None:
    await owner.apply(release(1))
    for version in (2, 3):
        await patch_container(owner, command=["serve"])
        assert "command" not in container_of(await owner.apply(release(version)))


async def test_an_undo_does_not_give_a_manual_variable_to_the_owner(owner: Owner) -> None:
    await owner.apply(release(1))
    await owner.kubectl("set", "env", "deployment/web", "MANUAL=1")
    step = await patch_container(owner, env=[{"name": "MANUAL", "$patch": "delete"}])
    assert await owner.undo(step) == (StepOutcome.UNDONE, "Undone")
    assert container_of(await owner.apply(release(2)))["env"] == [{"name": "MANUAL", "value": "1"}]


async def test_fields_of_an_earlier_revert_are_released_and_stay_attributed_to_it(owner: Owner) -> None:
    await owner.apply(release(1))
    await owner.kubectl("set", "image", "deployment/web", "web=web:0", f"--field-manager={FIELD_MANAGER_REVERT}")
    await patch_container(owner, command=["serve"])
    _, author = last_writer(await owner.read(kinds.DEPLOYMENT, "web"), ["/spec/template/spec/containers/0/image"])
    assert author is not None
    assert author.manager == FIELD_MANAGER_REVERT
    assert container_of(await owner.apply(release(2)))["image"].endswith(":2")
