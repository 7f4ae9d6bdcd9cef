"""A request that goes ahead without a response, and the vote before any write that has waited."""

from datetime import timedelta

import pytest

from incident_commander._core.consensus.audit import audit
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.meta import format_time
from incident_commander.api.presets import Preset
from incident_commander.api.reasons import Reason
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from tests.simulation.preset_shop import PresetShop

WAIT = timedelta(seconds=300)


async def hang(**options):
    """Make every pod hang, long after the last change. Only timing suggests that a restart helps."""
    shop = await PresetShop(lambda _: {}, **options).settle()
    shop.change_running_pods(accepts_probes=lambda: False)
    return shop


async def ask(**options):
    shop = await hang(**options)
    assert (await shop.decide()).decision == "AskThenApply"
    return shop


def list_reasons(shop):
    return [entry.reason for entry in shop.status.timeline]


async def test_an_unanswered_request_goes_ahead_after_its_wait():
    shop = await ask()
    assert await shop.run(1200, lambda: shop.status.outcome is Outcome.REMEDIATED), shop.status.message
    (page,), (write,) = shop.pages, shop.writes
    assert WAIT <= write.started_at - page.at < WAIT + timedelta(minutes=1)
    assert Reason.APPROVED_BY_WAIT in list_reasons(shop)
    assert shop.status.consensus.certificate.issued_at >= page.at + WAIT
    agents = [Agent.model_validate(agent) for agent in shop.world.api.store.scan(kinds.AGENT, None)]
    assert all(finding.passed for finding in audit(shop.incident, agents, None))


async def test_the_wait_begins_when_the_page_is_delivered():
    shop = await hang()
    shop.is_pager_down = True
    await shop.decide()
    await shop.run(340)
    assert (shop.status.approval.applies_at, shop.writes) == (None, [])
    shop.is_pager_down = False
    assert await shop.run(240, lambda: bool(shop.pages))
    delivered_at = shop.world.clock.now()
    assert await shop.run(400, lambda: bool(shop.writes)), shop.status.message
    assert shop.writes[0].started_at >= delivered_at + WAIT - timedelta(seconds=1)


async def test_a_page_that_is_never_delivered_allows_no_write():
    shop = await hang()
    shop.is_pager_down = True
    await shop.decide()
    await shop.run(1500)
    assert (shop.status.outcome, shop.writes) == (Outcome.EXPIRED, [])


async def test_a_restart_of_every_component_neither_skips_nor_restarts_the_wait():
    shop = await ask()
    for seconds in (5, 200):
        await shop.run(seconds)
        for name in list(shop.system.engine.components):
            shop.system.engine.stop(name)
            shop.system.engine.start(name)
    assert await shop.run(600, lambda: bool(shop.writes))
    assert WAIT <= shop.writes[0].started_at - shop.pages[0].at < WAIT + timedelta(minutes=1)


def claim_and_release(shop):
    shop.respond(claim={"by": "kim", "at": format_time(shop.world.clock.now())})
    shop.world.clock.after(30, lambda: shop.respond(claim=None))


def snooze(shop):
    shop.respond(snooze={"by": "kim", "until": format_time(shop.world.clock.now() + timedelta(minutes=1))})


def edit_workload(shop):
    spec = shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]
    shop.world.edit(kinds.DEPLOYMENT, "shop", "web", spec=spec | {"minReadySeconds": 1})


RESPONSES = {
    "a rejection": lambda shop: shop.approve("Reject"),
    "a claim": claim_and_release,
    "a snooze": snooze,
    "a silence": lambda shop: shop.world.alertmanager.add_silence({"namespace": "shop"}),
    "an edit": edit_workload,
}


@pytest.mark.parametrize("respond", RESPONSES.values(), ids=RESPONSES)
async def test_a_response_stops_the_write(respond):
    shop = await ask()
    await shop.run(100)
    respond(shop)
    await shop.run(780)
    assert not shop.writes


@pytest.mark.parametrize(
    "options", [{"preset": Preset.APPROVE}, {"policy": {"safeFixes.waitSeconds": 900}}], ids=["Approve", "too long"]
)
async def test_a_request_is_ordinary_if_the_policy_cannot_apply_it(options):
    shop = await ask(**options)
    assert shop.status.approval.wait_cancelled
    await shop.run(1000)
    assert (shop.status.outcome, shop.writes) == (Outcome.EXPIRED, [])


@pytest.mark.parametrize("backdated", [True, False])
async def test_the_executor_enforces_the_wait(backdated):
    shop = await ask()
    shop.system.engine.stop("coordinator")
    past = format_time(shop.world.clock.now() - 2 * WAIT)

    def skip_wait(old):
        approval = old["status"]["approval"] | ({"appliesAt": past} if backdated else {})
        return {**old, "status": old["status"] | {"phase": "Executing", "approval": approval}}

    shop.world.api.change(kinds.INCIDENT, "shop", shop.incident.metadata.name, skip_wait, subresource="status")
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
