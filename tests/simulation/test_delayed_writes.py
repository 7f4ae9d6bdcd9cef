"""A request needs a response, and a write that has waited needs a new vote."""

import pytest

from incident_commander._core.consensus.audit import audit
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.presets import Preset
from incident_commander.api.reasons import Reason
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from tests.simulation.preset_shop import PresetShop


async def hang():
    """Make every pod hang, long after the last change. Only timing suggests that a restart helps."""
    shop = await PresetShop(lambda _: {}).settle()
    shop.change_running_pods(accepts_probes=lambda: False)
    return shop


def list_reasons(shop):
    return [entry.reason for entry in shop.status.timeline]


async def test_an_unanswered_request_expires_without_a_write():
    shop = await hang()
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.rule) == ("Ask", "UnknownWayBack")
    await shop.run(1200)
    assert (bool(shop.pages), shop.status.outcome, shop.writes) == (True, Outcome.EXPIRED, [])


async def test_an_approved_restart_ends_a_hang():
    shop = await hang()
    await shop.decide()
    shop.approve()
    assert await shop.run(1200, lambda: shop.status.outcome is Outcome.REMEDIATED), shop.status.message
    agents = [Agent.model_validate(agent) for agent in shop.world.api.store.scan(kinds.AGENT, None)]
    assert all(finding.passed for finding in audit(shop.incident, agents, None))


async def test_the_executor_refuses_a_request_that_the_coordinator_passes_on_without_an_approval():
    shop = await hang()
    await shop.decide()
    shop.system.engine.stop("coordinator")

    def skip_approval(old):
        return {**old, "status": old["status"] | {"phase": "Executing"}}

    shop.world.api.change(kinds.INCIDENT, "shop", shop.incident.metadata.name, skip_approval, subresource="status")
    await shop.run(30)
    assert [attempt.reason for attempt in shop.status.execution.attempts] == [Reason.NOT_APPROVED]


async def request_rollback():
    shop = await PresetShop(lambda c: {"error_ratio": 0.4} if c.tag == "2" else {}, preset=Preset.APPROVE).settle()
    shop.web.roll_out(tag="2")
    await shop.decide()
    assert shop.status.phase is Phase.AWAITING_APPROVAL
    return shop


async def test_a_late_approval_is_applied_after_another_vote_and_no_second_request():
    shop = await request_rollback()
    await shop.run(600)
    digest, requests = shop.status.plan.digest, len(shop.pages)
    shop.approve()
    approved_at = shop.world.clock.now()
    assert await shop.run(900, lambda: shop.status.outcome is Outcome.REMEDIATED), shop.status.message
    assert shop.status.consensus.certificate.issued_at >= approved_at
    assert ([write.plan_digest for write in shop.writes], len(shop.pages)) == ([digest], requests)


@pytest.mark.parametrize("seconds", [70, 180])
async def test_a_late_approval_writes_nothing_once_the_errors_have_ended(seconds):
    shop = await request_rollback()
    await shop.run(400)
    shop.change_running_pods(error_ratio=0.0)
    await shop.run(seconds)
    shop.approve()
    await shop.run(600)
    assert (shop.status.outcome, shop.writes) == (Outcome.SELF_HEALED, [])


async def test_a_late_approval_does_not_cover_a_job_that_has_run_since():
    shop = await request_rollback()
    digest, image = shop.status.plan.digest, f"{shop.web.repository}-migrations"
    shop.world.registry.publish(Image(image, frozenset("2"), lambda _: Behaviour(exit_after=5, exit=Exit(0))))
    pod = {"restartPolicy": "Never", "containers": [{"name": "migrate", "image": f"{image}:2"}]}
    job = {"metadata": {"name": "web-migrate"}, "spec": {"template": {"metadata": {}, "spec": pod}}}
    shop.world.apply(kinds.JOB, "shop", job)
    await shop.run(120)
    shop.approve()
    await shop.run(180)
    assert not shop.writes
    assert shop.status.phase is Phase.AWAITING_APPROVAL
    assert shop.status.plan.digest != digest
    assert "web-migrate" in shop.status.plan.autonomy.reason


async def test_the_executor_starts_no_revert_on_old_votes():
    shop = await PresetShop(lambda c: {"error_ratio": 0.4} if c.tag == "2" else {}).settle()
    shop.system.engine.stop("executor")
    shop.web.roll_out(tag="2")
    assert await shop.run(600, lambda: any(i.status.phase is Phase.EXECUTING for i in shop.system.incidents()))
    shop.system.engine.stop("coordinator")
    await shop.run(120)
    shop.system.engine.start("executor")
    await shop.run(30)
    assert [guard.reason for guard in shop.status.execution.guards if not guard.allowed] == [Reason.VOTES_OUTDATED]
    assert not shop.writes
    shop.system.engine.start("coordinator")
    assert await shop.run(120, lambda: bool(shop.writes)), shop.status.message
    assert shop.writes[0].round == 2


@pytest.mark.parametrize("recovers", [True, False])
async def test_an_undo_that_has_waited_follows_a_new_verdict(recovers):
    state = {"is_rolled_back": False}

    def behave(context):
        return {"error_ratio": 0.2 if context.tag == "2" else 0.9 if state["is_rolled_back"] else 0.0}

    shop = await PresetShop(behave).settle()
    shop.web.roll_out(tag="2")
    await shop.run(30)
    state["is_rolled_back"] = True
    await shop.decide()
    shop.system.engine.stop("executor")
    assert await shop.run(600, lambda: shop.status.phase is Phase.ROLLING_BACK), shop.status.message
    if recovers:
        shop.change_running_pods(error_ratio=0.0)
    await shop.run(200)
    shop.system.engine.start("executor")
    await shop.run(300)
    assert Reason.VERDICT_OUTDATED in list_reasons(shop)
    assert shop.status.execution.attempts[0].outcome == ("Applied" if recovers else "Undone"), shop.status.message


def start_job(shop):
    shop.world.registry.publish(Image("registry.example/psql", frozenset("1"), lambda _: Behaviour()))
    pod = {"restartPolicy": "Never", "containers": [{"name": "task", "image": "registry.example/psql:1"}]}
    shop.world.apply(
        kinds.JOB, "shop", {"metadata": {"name": "rewrite"}, "spec": {"template": {"metadata": {}, "spec": pod}}}
    )


async def test_a_hang_during_a_maintenance_job_is_never_restarted_alone():
    shop = await hang()
    start_job(shop)
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.link) == ("Ask", "Shared")
    assert "Job rewrite is running" in autonomy.reason
    await shop.run(600)
    assert not shop.writes
