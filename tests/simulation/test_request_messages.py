"""The messages that a team receives under the preset auto, for each answer of the autonomy table."""

from incident_commander._adapters.destinations.content import build_content
from incident_commander.api.incident import Outcome
from tests.simulation.preset_shop import PresetShop

MIGRATION = 'Successfully applied 1 migration to schema "public", now at version v42'


async def release(**behaviour):
    shop = await PresetShop(lambda context: behaviour if context.tag == "2" else {}).settle()
    shop.web.roll_out(tag="2")
    await shop.decide()
    return shop


async def finish(shop, outcome=Outcome.REMEDIATED):
    """Return the event and text of each message."""
    assert await shop.run(1500, lambda: shop.status.outcome is outcome), shop.status.message
    await shop.run(10)
    return [notice.event for notice in shop.notices], [build_content(notice).text() for notice in shop.notices]


async def test_a_migration_is_quoted_once_and_the_second_vote_sends_nothing():
    shop = await release(error_ratio=0.3, start_lines=(MIGRATION, "listening on :8080"))
    await shop.run(60)
    shop.approve()
    events, (request, _) = await finish(shop)
    assert (events, shop.status.consensus.round) == (["ApprovalRequired", "Ended"], 2)
    assert (request.count(MIGRATION), "spec." in request) == (1, False)


async def test_an_unanswered_restart_escalates_and_promises_no_write():
    shop = await PresetShop(lambda _: {}).settle()
    shop.change_running_pods(accepts_probes=lambda: False)
    await shop.decide()
    events, (request, escalation) = await finish(shop, Outcome.EXPIRED)
    assert events == ["ApprovalRequired", "Escalated"]
    assert ("kubectl incident approve" in request, "after this page" in request) == (True, False)
    assert "not approved in time" in escalation


async def test_mild_harm_gets_one_message():
    shop = await release(delay_seconds=0.07)
    events, (offer,) = await finish(shop, Outcome.EXPIRED)
    assert (events, "kubectl incident approve" in offer) == (["Offered"], True)
