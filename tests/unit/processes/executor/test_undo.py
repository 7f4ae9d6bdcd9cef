"""An undo takes back only what we wrote, and only while it is measured or when a person asks for it."""

import json
from typing import Any

import pytest

from incident_commander._core.ports import PatchType
from incident_commander._fixes.guards.attempt_record import past_attempts
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Phase, StepOutcome
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_rehearsal._simulator.faults import Crash
from tests.unit.processes.executor.stage import EXECUTOR, Stage
from tests.unit.processes.executor.test_executor import carry_out
from tests.unit.processes.executor.test_kinds_of_writes import isolating, limiting

HOURS = 3 * 3600


def raising_memory() -> Stage:
    return Stage(action="SetResources", parameters={"container": "web", "memory": "128Mi"})


async def memory(stage: Stage) -> str:
    container = (await stage.template())["spec"]["containers"][0]
    return str(container["resources"]["limits"]["memory"])


async def raise_by_hand(stage: Stage, to: str = "128Mi") -> None:
    template = await stage.template()
    template["spec"]["containers"][0]["resources"]["limits"]["memory"] = to
    await stage.edit(template=template)


async def lost(stage: Stage, *, after: bool) -> None:
    """The executor is lost right before, or right after, it writes to the workload."""
    await stage.prepare()
    stage.world.faults.crash(EXECUTOR, at_write=2, after=after)
    with pytest.raises(Crash):
        await stage.executor().reconcile("shop", "inc")


async def ask(stage: Stage) -> None:
    """A person asks to take the last attempt back."""
    undo = {"planDigest": (await stage.attempt()).plan_digest, "requester": stage.admin.user}
    await stage.admin.patch(kinds.INCIDENT, stage.home, "inc", {"spec": {"undo": undo}}, patch_type=PatchType.MERGE)
    await stage.status(phase=Phase.ROLLING_BACK.value)


async def back(stage: Stage, phase: Phase) -> Attempt:
    """The executor comes back, and finds the Incident in that phase."""
    await stage.status(phase=phase.value)
    await carry_out(stage)
    return await stage.attempt()


@pytest.mark.parametrize("seconds", [60, HOURS])
async def test_a_persons_fix_is_not_taken_for_the_write_that_was_never_made(seconds: float) -> None:
    stage = raising_memory()
    await lost(stage, after=False)
    await raise_by_hand(stage)
    await stage.settle(seconds)
    attempt = await back(stage, Phase.ESCALATED)
    assert await memory(stage) == "128Mi"
    assert (attempt.outcome, attempt.reason) == (StepOutcome.REFUSED, "NotWritten")
    assert stage.workload_writes() == 0


async def test_the_same_write_by_a_person_at_the_same_moment_is_not_claimed() -> None:
    stage = raising_memory()
    await lost(stage, after=False)
    await raise_by_hand(stage)
    attempt = await back(stage, Phase.EXECUTING)
    assert attempt.outcome not in (StepOutcome.APPLIED, StepOutcome.INTENDED)
    assert stage.workload_writes() == 0


async def test_what_was_written_for_another_incident_meanwhile_is_not_taken_back() -> None:
    stage = raising_memory()
    await lost(stage, after=False)
    await stage.settle(620)
    template = await stage.template()
    template["spec"]["containers"][0]["resources"]["limits"]["memory"] = "128Mi"
    body = {"spec": {"template": template}}
    await stage.admin.patch(
        kinds.DEPLOYMENT, "shop", "web", body, patch_type=PatchType.MERGE, field_manager=FIELD_MANAGER_EXECUTOR
    )
    attempt = await back(stage, Phase.ESCALATED)
    assert (attempt.reason, await memory(stage)) == ("NotWritten", "128Mi")


async def test_what_was_written_and_never_measured_is_left_to_people_after_its_time() -> None:
    stage = raising_memory()
    await lost(stage, after=True)
    await stage.settle(HOURS)
    attempt = await back(stage, Phase.ESCALATED)
    assert (attempt.outcome, attempt.reason, await memory(stage)) == (StepOutcome.APPLIED, "NotTakenBack", "128Mi")
    assert "kubectl incident undo inc" in attempt.message

    await ask(stage)
    await carry_out(stage)
    assert ((await stage.attempt()).outcome, await memory(stage)) == (StepOutcome.UNDONE, "64Mi")


async def test_a_phase_alone_brings_no_old_fault_back() -> None:
    stage = raising_memory()
    await stage.prepare()
    await carry_out(stage)
    await stage.settle(HOURS)
    for phase in (Phase.ROLLING_BACK, Phase.RESOLVED, Phase.ROLLING_BACK):
        attempt = await back(stage, phase)
        assert (attempt.outcome, attempt.reason) == (StepOutcome.APPLIED, "NotTakenBack")
        assert await memory(stage) == "128Mi"


async def test_a_plan_with_a_longer_window_that_nobody_certified_gives_no_more_time() -> None:
    stage = raising_memory()
    plan = await stage.prepare()
    await carry_out(stage)
    await stage.settle(HOURS)
    longer = plan.model_copy(update={"verification": plan.verification.model_copy(update={"window_seconds": 7200})})
    await stage.status(plan=longer.to_json())
    assert (await back(stage, Phase.ROLLING_BACK)).reason == "NotTakenBack"


@pytest.mark.parametrize("value", ["kept-for-forensics", None], ids=["changed", "removed"])
async def test_a_label_that_a_person_changed_since_is_left_alone(value: str | None) -> None:
    site = isolating()
    await site.prepare()
    await carry_out(site)
    labels: dict[str, Any] = {"metadata": {"labels": {"app": value}}}
    await site.admin.patch(kinds.POD, "shop", site.name, labels, patch_type=PatchType.MERGE)
    assert await site.take_back() is StepOutcome.UNDO_FAILED
    assert (await site.attempt()).reason == "ChangedSince"
    assert site.pods()[site.name]["metadata"]["labels"].get("app") == value


async def test_an_object_that_a_person_labelled_since_it_was_made_is_kept() -> None:
    site = limiting()
    plan = await site.prepare()
    await carry_out(site)
    name = json.loads(plan.steps[0].operations[0].value or "")["metadata"]["name"]
    body = {"metadata": {"labels": {"keep": "until-friday"}}}
    await site.admin.patch(kinds.NETWORK_POLICY, "shop", name, body, patch_type=PatchType.MERGE)
    assert await site.take_back() is StepOutcome.UNDO_FAILED
    assert await site.admin.get(kinds.NETWORK_POLICY, "shop", name)


async def test_who_changed_it_back_by_hand_before_the_undo_is_on_record() -> None:
    stage = raising_memory()
    await stage.prepare()
    await carry_out(stage)
    await raise_by_hand(stage, to="64Mi")
    attempt = await back(stage, Phase.ROLLING_BACK)
    assert (attempt.outcome, attempt.steps[0].reason) == (StepOutcome.UNDONE, "ChangedBack")
    (past,), _ = past_attempts((await stage.incident()).to_json())
    assert past.undone_by == "unknown", "the field manager of that write"
    assert stage.workload_writes() == 1
