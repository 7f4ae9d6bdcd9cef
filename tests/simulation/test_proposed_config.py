"""A proposed ConfigMap patch, followed by a restart of its reader."""

from incident_commander.api import kinds
from incident_commander.api._fix_proposal import FixVerdict
from incident_rehearsal.behaviour import Behaviour
from tests.simulation.test_fix_proposals import Shop

PATCH = {"target": {"kind": "ConfigMap", "name": "settings"}, "patch": "data: {COLOUR: blue}"}
RESTART = {"target": {"kind": "Deployment", "name": "web"}, "action": "RestartRollout"}


async def test_the_undo_restores_the_data_before_it_replaces_the_pods():
    started = []

    class ObservedShop(Shop):
        def _run(self, context):
            started.append(context.env["COLOUR"])
            return Behaviour()

    shop = await ObservedShop().wait(300)
    status = await shop.apply(PATCH, RESTART)
    assert status.verdict is FixVerdict.NO_HARM, status.message
    shop.withdraw()
    await shop.wait(120)
    assert started == ["red", "red", "blue", "blue", "red", "red"], shop.status().message
    assert shop.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"] == {"COLOUR": "red"}
    shop.submit(RESTART, PATCH, name="reversed")
    assert (await shop.finish("reversed")).reason == "StepOrder"
