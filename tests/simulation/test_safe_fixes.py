"""The autonomy table under the preset auto: what is applied, reported, requested or withdrawn."""

from dataclasses import replace

import pytest

from incident_commander._core.tables.page.facts import Cover
from incident_commander._processes.coordinator.attention.watch import assess_cover
from incident_commander._processes.coordinator.relations.failure import summarise_failure
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.presets import Preset, build_policy
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from tests.simulation.preset_shop import PresetShop

CRASH = {"exit_after": 1.0, "exit": Exit(1, ("panic: nil map",))}
SINGLE = {"strategy": "Recreate", "replicas": 1}
WEB = {"kind": "Deployment", "name": "web"}
REMOVE_VARIABLE = "spec: {template: {spec: {containers: [{name: web, env: null}]}}}"


def if_edited(behaviour):
    return lambda context: behaviour if context.env["MODE"] != "fast" or "EXTRA" in context.env else {}


def edit_mode(shop):
    shop.upgrade_settings(MODE="careful")


def recreate(shop):
    body = shop.web.build_deployment()
    body["spec"]["replicas"] = 2
    body["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "EXTRA", "value": "1"}]
    shop.world.api.delete(kinds.DEPLOYMENT, "shop", "web")
    shop.world.apply(kinds.DEPLOYMENT, "shop", body)


OUTAGES = {
    "a setting crashes the pod": (CRASH, edit_mode),
    "a setting fails every request": ({"error_ratio": 1.0}, edit_mode),
    "a variable fails every request": ({"error_ratio": 1.0}, lambda shop: shop.web.roll_out(env={"EXTRA": "1"})),
    "the Deployment is re-created": (CRASH, recreate),
    "the memory limit is lowered": (
        {},
        lambda s: s.web.roll_out(container={"resources": {"limits": {"memory": "32Mi"}}}),
    ),
}


@pytest.mark.parametrize(("behaviour", "change"), OUTAGES.values(), ids=OUTAGES)
async def test_the_only_pod_is_restored_without_a_page(behaviour, change):
    shop = await PresetShop(if_edited(behaviour), **SINGLE).settle()
    change(shop)
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.harm, autonomy.concerns) == ("Apply", "Down", []), autonomy
    assert await shop.run(900, lambda: shop.status.outcome is Outcome.REMEDIATED), shop.status.message
    assert not shop.pages


@pytest.mark.parametrize("preset", [Preset.APPROVE, Preset.OBSERVE])
async def test_other_modes_write_nothing_and_record_what_auto_would_do(preset):
    shop = await PresetShop(if_edited(CRASH), preset=preset, **SINGLE).settle()
    edit_mode(shop)
    assert (await shop.decide()).decision == "Apply"
    await shop.run(600)
    assert shop.pages
    assert not shop.writes


async def test_a_partly_working_pod_is_not_recreated_without_approval():
    shop = await PresetShop(if_edited({"error_ratio": 0.3}), **SINGLE).settle()
    edit_mode(shop)
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.disruption) == ("Ask", "Serving")
    assert autonomy.reason == "the fix may leave 0 of 1 pods of Deployment/shop/web ready"


@pytest.mark.parametrize(
    ("setting", "value"), [("DB_HOST", "green.db.example.com"), ("STORAGE_BACKEND", "postgres"), ("SHARD_COUNT", "8")]
)
async def test_a_failover_is_never_reverted_alone(setting, value):
    shop = await PresetShop(lambda c: {"error_ratio": 1.0} if c.env.get(setting) == value else {}, **SINGLE).settle()
    shop.upgrade_settings(**{setting: value})
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.rule) == ("Ask", "DoubtfulWayBack")
    assert setting in autonomy.reason
    assert value not in autonomy.reason.split()
    await shop.run(1000)
    assert not shop.writes


async def test_the_policy_of_another_reader_keeps_its_approval():
    shop = PresetShop(if_edited(CRASH), **SINGLE)
    spec = {"mode": "Approve", "match": {"kinds": ["ConfigMap"]}, "actions": ["RevertChange"]}
    shop.world.apply(kinds.REMEDIATION_POLICY, None, {"metadata": {"name": "settings"}, "spec": spec})
    edit_mode(await shop.settle())
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.concerns[-1].code) == ("Ask", "StricterPolicy")


async def release_slower(seconds, **options):
    shop = await PresetShop(
        lambda context: {"delay_seconds": seconds} if context.tag == "2" else {}, **options
    ).settle()
    shop.web.roll_out(tag="2")
    await shop.decide()
    return shop


async def test_a_slightly_slower_release_stays_and_pages_no_one():
    shop = await release_slower(0.07)
    assert (shop.status.plan.autonomy.decision, shop.status.attention.reason) == ("Report", "MildHarm")
    await shop.run(3600)
    assert (shop.status.phase, shop.status.outcome) == (Phase.CLOSED, Outcome.EXPIRED)
    assert (len(shop.system.incidents()), shop.writes, shop.pages) == (1, [], [])
    assert shop.notices


@pytest.mark.parametrize(("seconds", "policy", "cover"), [(0.07, {}, Cover.NONE), (2, {"mode": "Approve"}, Cover.PAGE)])
async def test_only_a_request_that_has_paged_covers_a_callers_failure(seconds, policy, cover):
    shop = await release_slower(seconds, policy=policy)
    await shop.run(60)
    root, now = summarise_failure(shop.incident, lambda _: frozenset({"pager"})), shop.world.clock.now()
    assert (shop.status.phase, bool(shop.pages)) == (Phase.AWAITING_APPROVAL, cover is Cover.PAGE)
    assert assess_cover(replace(root, incident="shop/caller"), [root], now, now) is cover


async def test_a_reported_plan_can_be_approved():
    shop = await release_slower(0.07)
    await shop.run(300)
    shop.approve()
    assert await shop.run(900, lambda: shop.status.outcome is Outcome.REMEDIATED), shop.status.message


@pytest.mark.parametrize("delay", [60, 1200], ids=["while it is offered", "after the offer expired"])
async def test_a_mild_effect_that_becomes_an_outage_is_not_left_alone(delay):
    shop = await release_slower(0.07)
    await shop.run(delay)
    shop.change_running_pods(error_ratio=0.6)
    assert await shop.run(600, lambda: bool(shop.pages or shop.writes))


@pytest.mark.parametrize("fault", [{"accepts_probes": lambda: False}, {"answer_status": 503}])
async def test_a_restart_of_unready_pods_needs_approval(fault):
    shop = PresetShop(lambda _: {})
    await shop.run(4000)
    for pod, container in shop.world.kubelet.running():
        if pod["metadata"]["name"].startswith("web-"):
            container.behaviour = replace(container.behaviour, **fault)
    assert (await shop.decide()).decision == "Ask"


async def test_a_restart_that_the_kubelet_has_tried_is_withdrawn():
    state = {"is_stuck": False}
    shop = PresetShop(lambda _: {"accepts_probes": lambda: not state["is_stuck"]})
    probe = {"httpGet": {"path": "/healthz", "port": "http"}, "periodSeconds": 5, "failureThreshold": 8}
    shop.web.roll_out(container={"livenessProbe": probe})
    await shop.run(4000)
    state["is_stuck"] = True
    await shop.decide()
    await shop.run(900)
    assert "FixRefuted" in {plan.reason for plan in shop.status.rejected_plans or ()}
    assert shop.pages
    assert not shop.writes


async def propose_under_auto(patch, *, is_rejected=False):
    """Let the operator ask under the preset approve, switch to auto, and submit a patch of the Deployment."""
    shop = await PresetShop(if_edited(CRASH), preset=Preset.APPROVE, **SINGLE).settle()
    shop.web.roll_out(env={"EXTRA": "1"})
    await shop.decide()
    if is_rejected:
        shop.approve("Reject")
        await shop.run(30)
    spec = {"author": "bot", "reason": "it may help", "steps": [{"target": WEB, "patch": patch}]}
    shop.world.edit(kinds.REMEDIATION_POLICY, None, "shop", spec=build_policy(Preset.AUTO, "shop", ["shop"])["spec"])
    shop.world.apply(FIX_PROPOSAL, "shop", {"metadata": {"name": "fix"}, "spec": spec})
    await shop.run(120)
    return shop


async def test_a_proposal_that_equals_the_operators_plan_counts_as_that_plan():
    shop = await propose_under_auto(REMOVE_VARIABLE)
    assert shop.status.plan.fix_proposal.name == "fix"
    assert (shop.status.plan.autonomy.decision, len(shop.writes)) == ("Apply", 1)


async def test_a_proposal_that_also_changes_something_else_asks():
    shop = await propose_under_auto(REMOVE_VARIABLE.replace("env: null", "env: null, args: [--debug]"))
    assert shop.status.plan.fix_proposal.name == "fix"
    assert (shop.status.phase, shop.writes) == (Phase.AWAITING_APPROVAL, [])


async def test_a_proposal_does_not_apply_what_a_user_rejected():
    shop = await propose_under_auto(REMOVE_VARIABLE, is_rejected=True)
    assert not shop.writes


async def test_a_setting_that_ran_a_migration_is_not_reverted_alone():
    lines = ("Applying migration 0042_orders_v2... OK", "listening on :8080")
    shop = await PresetShop(if_edited({"error_ratio": 0.3, "start_lines": lines})).settle()
    edit_mode(shop)
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.way_back) == ("Ask", "Unsafe")
    assert "0042_orders_v2" in autonomy.reason


@pytest.mark.parametrize(("annotations", "decision"), [({}, "Ask"), ({"helm.sh/hook": "pre-upgrade"}, "Apply")])
async def test_a_setting_that_follows_a_migration_job_is_not_reverted_alone(annotations, decision):
    shop = await PresetShop(if_edited({"error_ratio": 0.3})).settle()
    image = "registry.example/flyway"
    shop.world.registry.publish(Image(image, frozenset("9"), lambda _: Behaviour(exit_after=5, exit=Exit(0))))
    pod = {"restartPolicy": "Never", "containers": [{"name": "task", "image": f"{image}:9"}]}
    metadata = {"name": "web-task", "annotations": annotations}
    shop.world.apply(kinds.JOB, "shop", {"metadata": metadata, "spec": {"template": {"metadata": {}, "spec": pod}}})
    await shop.run(600)
    edit_mode(shop)
    autonomy = await shop.decide()
    assert autonomy.decision == decision, autonomy
    assert ("web-task" in autonomy.reason) is (decision == "Ask")


async def test_a_revert_that_was_undone_does_not_return_in_another_plan():
    state = {"was_edited": False}

    def behave(context):
        is_edited = context.env["MODE"] != "fast"
        state["was_edited"] |= is_edited
        return {"error_ratio": 0.3 if is_edited else float(state["was_edited"])}

    shop = await PresetShop(behave).settle()
    edit_mode(shop)
    await shop.run(1500)
    assert [attempt.outcome for attempt in shop.status.execution.attempts] == ["Undone"]
    assert "RepeatedChange" in [concern.code for concern in shop.status.plan.autonomy.concerns]
