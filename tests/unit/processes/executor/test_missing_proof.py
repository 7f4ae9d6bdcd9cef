"""The executor looks each write up in the table of proofs, even if a quorum has signed the answer Apply."""

import pytest

from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.ports import PatchType
from incident_commander.api import kinds
from incident_commander.api.incident import StepOutcome
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_rehearsal._simulator.behaviour import Behaviour, Image
from tests.unit.core.consensus.answers import build_answer
from tests.unit.processes.executor.stage import Stage
from tests.unit.processes.executor.test_executor import carry_out


class Rollback(Stage):
    """A certified rollback of a release that serves, in a namespace that is declared safe."""

    def __init__(self, age=60):
        super().__init__(action="RollbackRollout")
        self.age = age
        self.world.registry.publish(Image("web", frozenset({"1", "2"}), lambda _: Behaviour(memory_bytes=1 << 20)))

    async def plan(self):
        template = await self.template()
        template["spec"]["containers"][0]["image"] = "web:2"
        await self.edit(template=template)
        await self.settle(self.age)
        return await super().plan()


async def declare(stage, value):
    body = {"metadata": {"annotations": {ANNOTATION_ROLLBACK: value}}}
    await stage.admin.patch(kinds.NAMESPACE, None, "shop", body, patch_type=PatchType.MERGE)


async def read_refusal(stage):
    await carry_out(stage)
    attempt = await stage.attempt()
    assert (attempt.outcome, stage.workload_writes()) == (StepOutcome.REFUSED, 0)
    return f"{attempt.reason}: {attempt.message}"


async def test_a_declared_rollback_is_applied():
    stage = Rollback()
    await stage.prepare()
    await carry_out(stage)
    assert ((await stage.attempt()).outcome, stage.workload_writes()) == (StepOutcome.APPLIED, 1)


@pytest.mark.parametrize(
    ("value", "refusal"),
    [
        (None, "nothing shows that the previous version works"),
        ("ask", "a rollback of this deployment needs approval"),
        ("yes", "so it means ask"),
        ("never", "RollbackForbidden"),
    ],
)
async def test_the_current_declaration_decides(value, refusal):
    stage = Rollback()
    await stage.prepare()
    await declare(stage, value)
    assert refusal in await read_refusal(stage)


async def test_a_declaration_does_not_cover_an_old_release():
    stage = Rollback(age=1900)
    await stage.prepare()
    assert "more than 30 minutes old" in await read_refusal(stage)


async def test_a_declaration_does_not_cover_a_write_that_takes_nothing_back():
    stage = Stage(action="ScaleWorkload", parameters={"replicas": "2"})
    plan = await stage.prepare()
    await stage.certify(with_digest(plan.model_copy(update=build_answer())))  # Not as a fix that the team listed.
    assert "no proof shows" in await read_refusal(stage)
