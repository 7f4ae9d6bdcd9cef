"""A detected failure that has healed by itself is reported again only if it is longer or worse."""

import pytest

from incident_commander.api.detection import DetectedFailure
from incident_rehearsal._simulator.detection import DETECTOR
from tests.simulation.preset_shop import PresetShop

OBSERVE = {"mode": "Observe"}


def count_alerts(shop, name):
    return sum(alert.name == name for incident in shop.system.incidents() for alert in incident.spec.alerts)


async def stall(shop, seconds):
    shop.change_running_pods(answer_status=503)
    await shop.run(seconds)
    shop.change_running_pods(answer_status=200)


@pytest.mark.parametrize(
    ("is_edited", "pauses", "alerts"),
    [(False, [150], 1), (False, [240], 2), (False, [150, 150], 2), (True, [150], 2)],
    ids=["same", "longer", "repeated", "repaired by a user"],
)
async def test_a_stall(is_edited, pauses, alerts):
    shop = await PresetShop(lambda _: {}, policy=OBSERVE).settle()
    await stall(shop, 150)
    assert count_alerts(shop, DetectedFailure.NO_ENDPOINTS) == 1
    if is_edited:
        shop.world.set_config("shop", "web", {"MODE": "slow"})
    await shop.run(800)
    shop.system.engine.stop(DETECTOR)
    shop.system.engine.start(DETECTOR)
    for seconds in pauses:
        await shop.run(90)
        await stall(shop, seconds)
    assert count_alerts(shop, DetectedFailure.NO_ENDPOINTS) == alerts


@pytest.mark.parametrize(("ratio", "alerts"), [(0.3, 1), (0.7, 2)], ids=["same", "worse"])
async def test_errors_after_each_release(ratio, alerts):
    ratios = {"1": 0, "2": 0.3, "3": ratio}
    shop = await PresetShop(lambda c: {"error_ratio": ratios[c.tag]}, policy=OBSERVE, tags=tuple(ratios)).settle()
    for tag, seconds in (("2", 1500), ("3", 200)):
        shop.web.roll_out(tag=tag)
        await shop.run(170)
        shop.change_running_pods(error_ratio=0)
        await shop.run(seconds)
        assert count_alerts(shop, DetectedFailure.REGRESSION) == (1 if tag == "2" else alerts)
