"""A bad release under each preset's policy, without any alert rule."""

from incident_commander import errors
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.presets import Preset, build_policy
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._simulator.faults import Fault
from tests.simulation.test_deliberate_edits import merge
from tests.simulation.test_detection import CRASHING, Shop


def open_shop(preset):
    return Shop(policy=RemediationPolicy.model_validate(build_policy(preset, "shop-preset", ["shop"])))


async def test_observe_recommends_the_rollback_without_write_permissions():
    shop, refused = open_shop(Preset.OBSERVE), []

    def is_workload_write(call):
        is_write = call.resource.startswith("deployments") and call.verb == "patch"
        refused.extend([call] * is_write)
        return is_write

    await shop.inject(CRASHING, 0)
    shop.world.faults.add(Fault(is_workload_write, lambda: errors.Forbidden("cannot patch deployments"), times=None))
    (incident,) = await shop.wait(120)
    assert incident.status.outcome is Outcome.RECOMMENDED, incident.status.message
    assert [step.action for step in incident.status.plan.steps] == ["RollbackRollout"]
    assert {call.dry_run for call in refused} == {True}


async def test_approve_waits_and_then_verifies_the_rollback():
    shop = open_shop(Preset.APPROVE)
    (incident,) = await shop.inject(CRASHING, 300)
    assert (incident.status.phase, incident.status.execution.attempts) == (Phase.AWAITING_APPROVAL, [])
    approval = {"planDigest": incident.status.plan.digest, "decision": "Approve", "approver": "kim"}
    patch = {"spec": {"approval": approval}}
    shop.world.api.change(kinds.INCIDENT, "shop", incident.metadata.name, lambda old: merge(old, patch), manager="kim")
    (incident,) = await shop.wait(900)
    assert incident.status.outcome is Outcome.REMEDIATED, incident.status.message


async def test_auto_rolls_back_by_itself():
    (incident,) = await open_shop(Preset.AUTO).inject(FAMILIES["missing-image"].steps, 1200)
    assert incident.status.outcome is Outcome.REMEDIATED, incident.status.message


async def test_auto_rolls_back_a_crashing_image_whose_logs_were_recorded():
    (incident,) = await open_shop(Preset.AUTO).inject(CRASHING, 300)
    assert (incident.status.plan.autonomy.decision, incident.status.plan.autonomy.way_back) == ("Apply", "Safe")
