"""A revert waits for approval if it could break a newer caller, or would only repeat a harmful restart."""

from dataclasses import replace

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_rehearsal.behaviour import Behaviour
from incident_rehearsal.dataplane._monitoring import RequestMonitoring
from incident_rehearsal.scenarios.scenario import Service
from tests.simulation.test_harmful_changes import CHANGES, Shop


def assert_waits(status, reason):
    assert (status.phase, status.execution.attempts) == (Phase.AWAITING_APPROVAL, []), status.message
    assert reason in f"{status.plan.approval_reason} {status.hypotheses[0].summary}"


@pytest.mark.parametrize("change", [Shop.release, CHANGES["config"][0]], ids=["release", "config"])
async def test_a_change_stays_under_a_caller_that_was_released_after_it(change):
    shop = Shop(monitoring=lambda: RequestMonitoring(for_seconds=180), revert_harmful_edits=True)
    status = await shop.run(lambda _: (change(shop), shop.world.clock.after(110, lambda: shop.web.roll_out(tag="2"))))
    assert_waits(status, "the caller Deployment/shop/web was released since")


async def test_an_upgraded_cache_is_not_emptied_a_second_time():
    shop = Shop()
    cache = Service(shop.world, "shop", "redis", lambda _: Behaviour(), ("1", "2"), 1, port=6379)
    cache.deploy()
    client = replace(shop.web, env={**shop.web.env, "SESSIONS": "redis:6379"})
    shop.patch(kinds.DEPLOYMENT, "web", spec=client.build_deployment()["spec"])

    def upgrade(_):
        cache.roll_out(tag="2")
        for _pod, container in shop.world.kubelet.running():
            if container.name == "web":
                container.behaviour = replace(container.behaviour, delay_seconds=0.9)

    assert_waits(await shop.run(upgrade), "the restart of Deployment/redis alone could explain it")
