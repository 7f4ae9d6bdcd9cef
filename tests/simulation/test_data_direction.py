"""After a migration, a proposed image may go forward but not back, and neither may its undo."""

import json

import pytest

from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FixVerdict
from incident_rehearsal._simulator.behaviour import Behaviour
from tests.simulation.test_fix_proposals import CRASH, Shop

MIGRATION = ("Running migrations:", "Applying orders.0042_drop_total... OK")


class MigratingShop(Shop):
    """One workload whose image 1.1 logs ``lines`` and crashes. Image 1.2 works, and 1.0 crashes during the fault."""

    tags = ("1.0", "1.1", "1.2")

    def __init__(self, lines=MIGRATION):
        self.lines = lines
        super().__init__()

    def _run(self, context):
        if context.tag == "1.1":
            return Behaviour(start_lines=self.lines, exit_after=20.0, exit=CRASH)
        return Behaviour() if context.tag == "1.2" else super()._run(context)

    @property
    def tag(self):
        template = self.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]
        return template["spec"]["containers"][0]["image"].rpartition(":")[2]

    def set_image(self, tag):
        pod = {"containers": [{"name": "web", "image": f"{self.web.repository}:{tag}"}]}
        patch = json.dumps({"spec": {"template": {"spec": pod}}})
        return {"target": {"kind": "Deployment", "name": "web"}, "patch": patch}


async def test_only_an_earlier_image_is_refused_after_a_migration_that_must_not_be_rolled_back():
    shop = await MigratingShop().wait(660)
    shop.web.roll_out(tag="1.1", change="do not roll back")
    await shop.until(lambda: shop.system.incidents() and shop.system.settled())
    assert "DataMigrated" in {plan.reason for plan in shop.incident.status.rejected_plans}

    shop.submit(shop.set_image("1.0"), name="back")
    refused = await shop.finish("back")
    assert (refused.verdict, refused.reason) == (FixVerdict.REFUSED, "DataMigrated")

    await shop.propose(shop.set_image("1.2"), name="forward")
    assert "migrated" in shop.incident.status.plan.approval_reason
    shop.decide("Approve")
    assert ((await shop.finish("forward")).verdict, shop.tag) == (FixVerdict.REMEDIATED, "1.2")


async def test_an_earlier_image_is_marked_as_unsafe_after_a_migration():
    shop = await MigratingShop().wait(660)
    shop.web.roll_out(tag="1.1")
    await shop.until(lambda: shop.system.incidents() and shop.system.settled())
    await shop.propose(shop.set_image("1.0"))
    plan = shop.incident.status.plan
    assert (plan.autonomy.way_back, "0042_drop_total" in plan.approval_reason, shop.tag) == ("Unsafe", True, "1.1")


@pytest.mark.parametrize(("lines", "tag"), [(MIGRATION, "1.1"), (("starting",), "1.0")])
async def test_a_failed_image_is_undone_unless_it_logged_a_migration(lines, tag):
    shop = await MigratingShop(lines).escalate()
    await shop.apply(shop.set_image("1.1"))
    await shop.wait(60)
    status = shop.incident.status
    assert shop.tag == tag
    assert ("0042_drop_total" in status.message and shop.incident.undo_command in status.message) is (tag == "1.1")
