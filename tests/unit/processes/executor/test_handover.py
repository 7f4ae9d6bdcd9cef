"""The executor returns field ownership after a write or an undo, also after a crash."""

import pytest

from incident_commander._core.ports import Object, PatchType
from incident_commander._facts.kube.managed_fields import FieldPath, owned_paths
from incident_commander._fixes.actions.handover import executor_paths
from incident_commander._fixes.actions.uncordon_node import cordoned_by_us
from incident_commander._fixes.actions.write import get_address
from incident_commander.api import kinds
from incident_commander.api.incident import Phase, StepOutcome
from incident_commander.errors import ClusterError, Conflict, Forbidden, Unavailable
from incident_rehearsal._simulator.behaviour import Behaviour, Image
from incident_rehearsal._simulator.managed_fields import track
from tests.unit.processes.executor.stage import EXECUTOR, Stage
from tests.unit.processes.executor.test_drain import Node
from tests.unit.processes.executor.test_executor import carry_out
from tests.unit.processes.executor.test_kinds_of_writes import deleting_a_job
from tests.unit.processes.executor.test_undo import memory, raising_memory


async def helm_stage() -> Stage:
    """Prepare a plan that raises the memory limit of a Deployment which Helm applied server-side."""
    stage = raising_memory()
    stage.world.registry.publish(Image("web", frozenset({"1"}), lambda _: Behaviour(memory_bytes=1 << 20)))
    stage.annotations = {"meta.helm.sh/release-name": "shop"}
    await stage.prepare()
    await give_to_helm(stage)
    return stage


async def give_to_helm(stage: Stage) -> None:
    at = get_address(stage.target)
    target = await stage.admin.get(at.kind, at.namespace, at.name)
    track(at.kind, target, None, "helm", stage.world.clock.now())
    entries = [{**entry, "operation": "Apply"} for entry in target["metadata"]["managedFields"]]
    patch = {"metadata": {"managedFields": entries}}
    await stage.admin.patch(at.kind, at.namespace, at.name, patch, patch_type=PatchType.MERGE)


def deployment(stage: Stage) -> Object:
    return stage.world.api.get(kinds.DEPLOYMENT, "shop", "web")


def ownership(stage: Stage) -> dict[str, set[FieldPath]]:
    entries = deployment(stage)["metadata"]["managedFields"]
    spec = {entry["manager"]: {path for path in owned_paths(entry) if path[0] == "f:spec"} for entry in entries}
    return {manager: paths for manager, paths in spec.items() if paths}


@pytest.mark.parametrize("after", [False, True])
@pytest.mark.parametrize("request_number", [1, 2, 3], ids=["patch", "handover", "outcome"])
async def test_ownership_is_restored_despite_a_crash(request_number: int, after: bool) -> None:
    stage = await helm_stage()
    before = ownership(stage)
    fault = stage.world.faults.crash(EXECUTOR, at_write=1 + request_number, after=after)
    await carry_out(stage)
    assert (fault.raised, (await stage.attempt()).outcome) == (1, StepOutcome.APPLIED)
    assert (await memory(stage), ownership(stage), stage.workload_writes()) == ("128Mi", before, 1)
    assert (await stage.attempt()).steps[0].helm_release == "shop"

    fault = stage.world.faults.crash(EXECUTOR, at_write=request_number, after=after)
    await stage.status(phase=Phase.ROLLING_BACK.value)
    await carry_out(stage)
    assert (fault.raised, (await stage.attempt()).steps[0].reason) == (1, "Undone")
    assert (await memory(stage), ownership(stage), stage.workload_writes()) == ("64Mi", before, 2)


@pytest.mark.parametrize(("error", "returned"), [(Conflict, True), (Unavailable, True), (Forbidden, False)])
async def test_a_failed_handover_does_not_fail_the_fix(error: type[ClusterError], returned: bool) -> None:
    stage = await helm_stage()
    fault = stage.world.faults.inject(lambda: error("injected"), user=EXECUTOR, writes=True, nth=3)
    await carry_out(stage)
    attempt = await stage.attempt()
    assert (fault.raised, attempt.outcome, stage.workload_writes()) == (1, StepOutcome.APPLIED, 1)
    assert bool(executor_paths(deployment(stage))) is not returned
    assert ("--force-conflicts" in attempt.message) is not returned


async def test_a_recreated_job_is_released() -> None:
    site = deleting_a_job()
    await site.prepare()
    await carry_out(site)
    assert await site.take_back() is StepOutcome.UNDONE
    assert not executor_paths(site.world.api.get(kinds.JOB, "shop", "report"))


async def test_a_released_cordon_is_still_attributed_to_the_executor() -> None:
    stage = Node()
    await stage.prepare()
    await give_to_helm(stage)
    await stage.executor().reconcile(stage.home, "inc")
    node = stage.world.api.get(kinds.NODE, None, stage.target.name)
    assert cordoned_by_us(node)
    assert not executor_paths(node)
