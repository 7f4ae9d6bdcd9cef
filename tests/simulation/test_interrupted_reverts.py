"""A revert of several objects that a refusal, a fix forward or a user's response interrupts."""

import pytest

from incident_commander._reporting.summary import summarise
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.presets import Preset
from incident_commander.errors import Invalid
from incident_rehearsal._simulator.faults import Fault
from incident_rehearsal._simulator.objects import kube_time
from tests.simulation.release_shop import (
    BAD,
    CRASH,
    ERRORS,
    HELM,
    KUBECTL,
    MIGRATION,
    ReleaseShop,
    require_new_key,
    when_changed,
)


def is_workload_patch(call):
    return (call.verb, call.resource) == ("patch", kinds.DEPLOYMENT.resource)


async def refuse_last_rollback(manager):
    """Upgrade a ConfigMap and its two readers, whose Ready pods then fail every request."""

    def behave(name, context):
        return require_new_key(context) or ERRORS if context.tag == "2" else {}

    shop = await ReleaseShop(behave, ("api",), readers=("api",), manager=manager).settle()
    shop.edit(kinds.CONFIG_MAP, "web", {"data": {"QUEUE_NAME": "orders"}})
    for name in shop.names:
        shop.release(name, tag="2", checksum="b")

    def is_last_step(call):
        return is_workload_patch(call) and shop.get_tag(call.name) == "2" and "1" in shop.tags.values()

    shop.world.faults.add(Fault(is_last_step, lambda: Invalid("admission webhook denied the request"), times=None))
    if manager == KUBECTL:
        await shop.wait_for(Phase.AWAITING_APPROVAL)
        shop.approve()
    await shop.wait_for(Phase.ESCALATED)
    await shop.run(5)
    return shop


@pytest.mark.parametrize("manager", [HELM, KUBECTL])
async def test_a_refused_last_step_does_not_restore_a_version_that_failed_requests(manager):
    shop = await refuse_last_rollback(manager)
    assert sorted(shop.tags.values()) == ["1", "2"]
    (left,) = (name for name, tag in shop.tags.items() if tag == "2")
    page = shop.texts[-1]
    assert f"Finish the fix manually, because it did not change Deployment/{left}" in page
    assert "`kubectl incident revert " in page
    assert f"new pods of Deployment/{left} may not start with the reverted ConfigMap/web" in page


FIXED = {"FIXED": "1"}


async def deploy_between_steps(env, *, only_unreverted=False):
    """Deploy again after the first of two rollbacks, and run until the operator has noticed."""
    shop, deployed = await ReleaseShop(when_changed(web=ERRORS, api=ERRORS), ("api",)).settle(), []
    for name in shop.names:
        shop.release(name, env=BAD)

    def deploy(call):
        if is_workload_patch(call) and not deployed and not all(map(shop.get_env, shop.names)):
            deployed.extend([call.name] if only_unreverted else shop.names)
            for name in deployed:
                shop.release(name, env=env)
        return False

    shop.world.faults.add(Fault(deploy, lambda: Invalid("never raised"), times=None))
    assert await shop.run(300, lambda: deployed)
    shop.incident_name = next(i.metadata.name for i in shop.system.incidents() if i.status.execution.attempts)
    return shop


@pytest.mark.parametrize("only_unreverted", [False, True])
async def test_a_fix_forward_between_two_steps_closes_the_incident_without_a_page(only_unreverted):
    shop = await deploy_between_steps(FIXED, only_unreverted=only_unreverted)
    await shop.run(800)
    assert [shop.get_env(name) for name in shop.names] == [FIXED, {} if only_unreverted else FIXED]
    assert (shop.status.phase, shop.status.outcome, shop.pages) == (Phase.CLOSED, Outcome.INCONCLUSIVE, [])
    assert "the target recovered after another client changed it" in shop.read_summary().lower()


async def test_a_fix_forward_between_two_steps_that_fails_too_pages_within_five_minutes():
    shop = await deploy_between_steps({"EXTRA": "2"})
    assert await shop.run(210, lambda: shop.pages)
    await shop.run(600)
    assert not any("Part of the fix is still applied" in text for text in shop.texts)


async def test_a_fix_forward_that_applies_the_config_map_again_closes_the_incident_without_a_page():
    shop = await ReleaseShop(when_changed(web=ERRORS, api=ERRORS), ("api",), readers=("api",)).settle()

    def upgrade(**release):
        shop.edit(kinds.CONFIG_MAP, "web", {"data": {"QUEUE_NAME": "orders"}})
        for name in shop.names:
            shop.release(name, checksum="b", **release)

    upgrade(tag="2")
    await shop.wait_for(Phase.VERIFYING)
    await shop.run(90)
    upgrade(tag="1", env=FIXED)
    await shop.run(800)
    assert ([shop.get_env(name) for name in shop.names], "QUEUE_NAME" in shop.settings) == ([FIXED] * 2, True)
    assert (shop.status.phase, shop.pages) == (Phase.CLOSED, [])
    assert "Next: No action is needed" in shop.texts[-1]


def claim(shop):
    shop.respond(claim={"by": "kim", "at": kube_time(shop.world.clock.now())})


async def request_for_three(manager, errors=ERRORS, **options):
    """Break three workloads with one deployment. One has migrated its data, so the plan needs approval."""
    behave = when_changed(web=errors, api=errors | MIGRATION, cart=errors)
    shop = await ReleaseShop(behave, ("api", "cart"), manager=manager, **options).settle()
    for name in shop.names:
        shop.release(name, tag="2")
    await shop.wait_for(Phase.AWAITING_APPROVAL)
    await shop.run(30)
    return shop


@pytest.mark.parametrize("manager", [HELM, KUBECTL])
@pytest.mark.parametrize("respond", [claim, lambda shop: shop.approve("Reject")], ids=["claim", "reject"])
async def test_the_teams_later_alerts_do_not_ask_again_for_a_claimed_or_rejected_deployment(manager, respond):
    shop = await request_for_three(manager)
    respond(shop)
    await shop.run(600)
    assert (len(shop.pages), shop.writes, shop.find(Phase.AWAITING_APPROVAL)) == (1, [], []), shop.texts


async def test_a_claimed_deployment_pages_again_if_its_pods_stop_serving():
    shop = await request_for_three(HELM)
    claim(shop)
    await shop.run(60)
    shop.change_pods(shop.incident.spec.target_ref.name, accepts_probes=lambda: False)
    assert await shop.run(300, lambda: shop.incident_name in (page.name for page in shop.pages[1:]))
    assert not shop.writes


async def test_a_higher_severity_pages_the_claimed_incident_and_not_its_siblings():
    shop = await request_for_three(HELM, {"error_ratio": 0.15})
    claim(shop)
    await shop.run(600)
    assert [page.name for page in shop.pages] == [shop.incident_name] * 2
    assert (shop.writes, shop.find(Phase.AWAITING_APPROVAL)) == ([], [])


async def test_a_revert_that_a_siblings_claim_blocks_is_not_reported_as_being_applied():
    shop = await ReleaseShop(when_changed(web=ERRORS, api=ERRORS), ("api",)).settle()
    for name in shop.names:
        shop.release(name, tag="2")
    await shop.run(200, lambda: len(shop.system.incidents()) == 2)
    shop.incident_name = next(i.metadata.name for i in shop.system.incidents() if i.spec.target_ref.name == "api")
    claim(shop)
    assert await shop.run(120, lambda: shop.pages)
    assert shop.tags == {"web": "2", "api": "2"}
    assert "is blocked" in shop.texts[-1]
    assert not any(text in " ".join(shop.texts) for text in ("being applied", "Applying fix", "No approval was needed"))


async def test_a_request_names_each_object_and_variable_and_cuts_no_detail():
    shop = ReleaseShop(when_changed(web=ERRORS, api=ERRORS), ("api",), readers=("api",), preset=Preset.APPROVE)
    await shop.settle()
    shop.edit(kinds.CONFIG_MAP, "web", {"data": {"QUEUE_NAME": "orders"}})
    for name in shop.names:
        shop.release(name, tag="2", env=BAD, checksum="b")
    assert await shop.run(300, lambda: shop.pages)
    summary = summarise(shop.find(Phase.AWAITING_APPROVAL)[0])
    assert 'env EXTRA "1" (new)' in summary.cause
    assert summary.cause.count("(") == summary.cause.count(")")
    assert "with 1 more step for Deployment/web" in summary.done


async def test_a_request_for_a_kubectl_apply_says_that_only_time_joins_its_workloads():
    shop = await ReleaseShop(when_changed(web=ERRORS, api=ERRORS), ("api",), manager=KUBECTL).settle()
    for name in shop.names:
        shop.release(name, tag="2")
    assert await shop.run(300, lambda: shop.pages)
    assert "only their time shows that the changes by kubectl apply" in shop.texts[-1].lower()


async def test_a_failing_fix_forward_is_not_blamed_for_earlier_clients_edits():
    def behave(name, context):
        return {"2": CRASH, "3": require_new_key(context)}.get(context.tag, {})

    shop = await ReleaseShop(behave, tags=("1", "2", "3"), strategy="Recreate").settle()
    shop.edit(kinds.CONFIG_MAP, "web", {"data": {"QUEUE_NAME": "orders"}})
    shop.release("web", tag="2", checksum="b")
    await shop.wait_for(Phase.VERIFYING)
    await shop.run(20)
    shop.manager = "kubectl-set"
    shop.release("web", tag="3")
    assert await shop.run(300, lambda: shop.pages)
    assert "Z by kubectl set" not in shop.texts[-1]
    assert "variable QUEUE_NAME is missing" in shop.texts[-1]
