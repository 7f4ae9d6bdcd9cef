"""After a fix that is useless, partial, blocked or overwritten, the next plan or the page follows at once."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase, StepOutcome
from incident_rehearsal._simulator.behaviour import Exit
from tests.simulation.release_shop import BAD, CRASH, ERRORS, HELM, KUBECTL, ReleaseShop, when_changed
from tests.simulation.test_last_working_state import admit_within_quota

UNKNOWN_MODE = {"exit_after": 1.0, "exit": Exit(1, ("FATAL: unknown MODE turbo",))}
ONE_PER_NODE = {"labelSelector": {"matchLabels": {"app": "web"}}, "topologyKey": "kubernetes.io/hostname"}


async def apply_first_fix(shop):
    await shop.wait_for(Phase.AWAITING_APPROVAL, Phase.VERIFYING)
    if shop.status.phase is Phase.AWAITING_APPROVAL:
        shop.approve()
        await shop.wait_for(Phase.VERIFYING)


async def await_page(shop, seconds):
    count = len(shop.pages)
    assert await shop.run(seconds, lambda: len(shop.pages) > count), shop.status.message
    return shop.texts[-1]


def select(shop, label):
    shop.edit(kinds.SERVICE, "web", {"spec": {"selector": {"app": label}}}, manager="config-sync")


async def test_an_edit_that_the_first_fault_hid_is_reverted_next_without_a_cooldown():
    shop = ReleaseShop(
        lambda _, context: UNKNOWN_MODE if context.env["MODE"] == "turbo" else {},
        manager=KUBECTL,
        strategy="Recreate",
    )
    await shop.settle()
    shop.release("web", tag="missing")
    await shop.run(20)
    shop.edit(kinds.CONFIG_MAP, "web", {"data": {"MODE": "turbo"}}, manager="kubectl-edit")
    await apply_first_fix(shop)
    assert "unknown MODE turbo" in await await_page(shop, 90)
    shop.approve()
    assert await shop.run(30, lambda: shop.settings["MODE"] == "fast")
    await shop.wait_for(Phase.RESOLVED)
    assert (len(shop.system.incidents()), shop.status.outcome, shop.tags) == (1, Outcome.REMEDIATED, {"web": "1"})


def fail_with_any_edit(_, context):
    return ERRORS if context.tag == "2" or "EXTRA" in context.env or context.env["MODE"] == "turbo" else {}


EDITS = {
    "image": lambda shop: shop.release("web", tag="2"),
    "variable": lambda shop: shop.release("web", env=BAD),
    "setting": lambda shop: shop.edit(kinds.CONFIG_MAP, "web", {"data": {"MODE": "turbo"}}, manager="kubectl-edit"),
    "selector": lambda shop: select(shop, "wbe"),
}


async def break_twice(shop, second, seconds):
    """Release the second image and make another edit, at two requests a second. Then apply the first fix."""
    await shop.run(10)
    shop.change_pods("users", requests_per_second={"web": 2})
    await shop.settle()
    EDITS["image"](shop)
    await shop.run(seconds)
    EDITS[second](shop)
    await apply_first_fix(shop)


@pytest.mark.parametrize(
    ("manager", "second", "seconds"), [(HELM, "variable", 70), (KUBECTL, "setting", 40), (KUBECTL, "selector", 40)]
)
async def test_requests_that_outlast_a_revert_lead_to_the_next_within_90_seconds(manager, second, seconds):
    shop = ReleaseShop(fail_with_any_edit, manager=manager)
    await break_twice(shop, second, seconds)
    assert await shop.run(90, lambda: shop.find(Phase.VOTING)), shop.status.message
    await shop.wait_for(Phase.AWAITING_APPROVAL)
    shop.approve()
    assert await shop.run(200, lambda: shop.status.recovery), shop.status.message
    assert (shop.tags, shop.get_env("web"), shop.settings["MODE"]) == ({"web": "1"}, {}, "fast")
    assert [attempt.outcome for attempt in shop.writes] == [StepOutcome.APPLIED] * 2


async def test_a_revert_that_warms_up_makes_no_suspect_of_a_later_edit():
    shop = ReleaseShop(lambda _, context: ERRORS if context.tag == "2" else {}, manager=KUBECTL)
    await break_twice(shop, "setting", 40)
    for step in range(30):
        shop.change_pods("web", error_ratio=0.88**step if step < 29 else 0)
        assert not await shop.run(5, lambda: shop.status.phase is not Phase.VERIFYING), shop.status.message
    assert await shop.run(200, lambda: shop.status.recovery), shop.status.message
    assert (shop.settings["MODE"], len(shop.writes)) == ("turbo", 1)


async def test_a_useless_revert_is_followed_by_the_right_one_without_a_cooldown():
    shop = await ReleaseShop(when_changed(web=ERRORS), manager=KUBECTL).settle()
    shop.release("web", tag="2")
    await shop.run(15)
    shop.edit(kinds.SERVICE, "web", {"spec": {"sessionAffinity": "ClientIP"}}, manager="kubectl-edit")
    await apply_first_fix(shop)
    assert shop.status.plan.steps[0].target.kind == "Service"
    await await_page(shop, 105)
    shop.approve()
    assert await shop.run(10, lambda: shop.tags == {"web": "1"})


@pytest.mark.parametrize("behaviour", [ERRORS, CRASH], ids=["errors", "crash"])
async def test_a_faulty_pod_that_blocks_its_replacement_is_named_and_the_fix_stays(behaviour):
    shop = await ReleaseShop(when_changed(web=behaviour), manager=KUBECTL, replicas=1).settle()
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [ONE_PER_NODE]}}
    in_place, surge = ({"strategy": {"rollingUpdate": {"maxSurge": n, "maxUnavailable": 1 - n}}} for n in (0, 1))
    shop.edit(kinds.DEPLOYMENT, "web", {"spec": in_place | {"template": {"spec": {"affinity": affinity}}}})
    await shop.run(1500)
    shop.release("web", tag="2")
    await shop.run(6)
    shop.edit(kinds.DEPLOYMENT, "web", {"spec": surge}, manager="kubectl-edit")
    await apply_first_fix(shop)
    page = await await_page(shop, 90)
    (name,) = (pod["metadata"]["name"] for pod in shop.world.api.store.scan(kinds.POD, "shop") if _is_faulty(pod))
    assert f"kubectl delete pod {name} -n shop" in shop.status.message
    assert f"blocked by the old pod {name}" in page
    assert (shop.tags, shop.status.verification.effect) == ({"web": "1"}, None)
    assert shop.writes[0].outcome is StepOutcome.APPLIED


def _is_faulty(pod):
    return pod["spec"]["containers"][0]["image"].endswith("web:2")


@pytest.mark.parametrize(("label", "seconds"), [("wbe", 20), ("other", 60)], ids=["same value", "third value"])
async def test_a_writer_that_overwrites_the_fix_is_named_at_once(label, seconds):
    shop = await ReleaseShop(lambda *_: {}, manager=KUBECTL).settle()
    select(shop, "wbe")
    await apply_first_fix(shop)
    await shop.run(8)
    select(shop, label)
    page = await await_page(shop, seconds)
    assert "config-sync at" in shop.status.message
    assert "config-sync" in page.partition("Done:")[2]


async def test_a_release_that_is_applied_again_after_its_rollback_pages_at_once():
    shop = await ReleaseShop(when_changed(web={"error_ratio": 0.4})).settle()
    shop.release("web", tag="2")
    await apply_first_fix(shop)
    await shop.run(20)
    shop.release("web", tag="2")
    assert "helm" in (await await_page(shop, 20)).partition("Done:")[2]
    await shop.run(300)
    assert (shop.tags, len(shop.writes)) == ({"web": "2"}, 0)


@pytest.mark.parametrize(("tag", "is_fixed"), [("3", True), ("1", False)], ids=["good release", "manual rollback"])
async def test_a_good_release_ends_the_block_of_an_overwritten_fix(tag, is_fixed):
    shop = await ReleaseShop(when_changed(web=CRASH), tags=("1", "2", "3")).settle()
    shop.release("web", tag="2")
    await apply_first_fix(shop)
    shop.release("web", tag="2")
    await shop.wait_for(Phase.ESCALATED)
    await shop.run(60)
    shop.release("web", tag=tag)
    await shop.run(1200)
    shop.release("web", env=BAD)
    await shop.run(400)
    assert shop.get_env("web") == ({} if is_fixed else BAD)


async def test_a_quota_that_leaves_no_room_for_the_fixed_pod_is_named_and_the_fix_stays(monkeypatch):
    def behave(_, context):
        return ERRORS if context.env["MODE"] == "turbo" else {}

    shop = await ReleaseShop(behave, manager=KUBECTL, policy={"mode": "Approve"}).settle()
    monkeypatch.setattr("incident_rehearsal._simulator.apiserver.admit_pod", admit_within_quota)
    hard = {"pods": str(len(list(shop.world.api.store.scan(kinds.POD, "shop"))))}
    shop.world.apply(kinds.RESOURCE_QUOTA, "shop", {"metadata": {"name": "team"}, "spec": {"hard": hard}})
    await shop.run(1500)
    shop.edit(kinds.CONFIG_MAP, "web", {"data": {"MODE": "turbo"}}, manager="kubectl-edit")
    for name in shop.list_ready_pods("web"):
        shop.world.api.delete(kinds.POD, "shop", name)
    await apply_first_fix(shop)
    page = await await_page(shop, 100)
    assert "ResourceQuota team has no room" in page, page
    assert (shop.settings["MODE"] != "turbo", shop.writes[0].outcome) == (True, StepOutcome.APPLIED)


@pytest.mark.parametrize("replicas", [3, 5], ids=["same size", "scaled up"])
async def test_pods_that_lose_readiness_together_page_and_do_not_bring_a_bad_release_back(replicas):
    vendor = {"is_up": True}

    def behave(_, context):
        return {"accepts_probes": lambda: vendor["is_up"], "error_ratio": 0.4 * (context.tag == "2"), "ready_after": 18}

    shop = await ReleaseShop(behave, manager=KUBECTL, replicas=3).settle()
    rolling = {"strategy": {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}}
    shop.edit(kinds.DEPLOYMENT, "web", {"spec": rolling})
    await shop.run(1500)
    shop.release("web", tag="2")
    await apply_first_fix(shop)
    pods = shop.world.api.store
    assert await shop.run(300, lambda: not any(map(_is_faulty, pods.scan(kinds.POD, "shop"))))
    vendor["is_up"] = False
    shop.edit(kinds.DEPLOYMENT, "web", {"spec": {"replicas": replicas}}, manager="kube-controller-manager")
    await await_page(shop, 345)
    await shop.run(60)
    assert shop.tags == {"web": "1"}, shop.status.message
    assert "lost readiness at the same moment" in str(shop.status.timeline)
