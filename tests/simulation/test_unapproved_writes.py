"""A policy with only a mode and its namespaces has every approval rule, and an unanswered page authorises nothing."""

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from tests.simulation.preset_shop import PresetShop

DATABASE = {"DATABASE_URL": "postgres://orders.db.example.com/orders"}


async def test_a_failing_major_upgrade_pages_and_is_not_rolled_back():
    shop = PresetShop(
        lambda c: {"error_ratio": 0.15 * (c.tag == "2.0")}, tags=("1.9", "2.0"), env=DATABASE, rollback=""
    )
    (await shop.settle()).web.roll_out(tag="2.0")
    autonomy = await shop.decide()
    assert (shop.status.action, shop.status.phase) == ("RollbackRollout", Phase.AWAITING_APPROVAL)
    assert autonomy.rule == "Undeclared"
    await shop.run(420)
    assert (bool(shop.pages), shop.writes) == (True, [])


async def test_hung_pods_are_not_restarted_after_a_page_without_a_response():
    shop = await PresetShop(lambda _: {}, env=DATABASE).settle()

    def list_pods():
        return sorted(pod["metadata"]["uid"] for pod in shop.world.api.store.scan(kinds.POD, "shop"))

    pods = list_pods()
    shop.change_running_pods(answer_seconds=60.0)
    autonomy = await shop.decide()
    assert (shop.status.action, autonomy.rule, bool(shop.pages)) == ("RestartRollout", "UnknownWayBack", True)
    await shop.run((shop.status.approval.expires_at - shop.world.clock.now()).total_seconds() + 60)
    assert (shop.status.phase, shop.writes, list_pods()) == (Phase.ESCALATED, [], pods)
