"""After a recovery, a new revision is a new outage and the same fault is a flap."""

import pytest

from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from tests.simulation.outage_shop import Shop


@pytest.mark.parametrize("recovers", [True, False])
async def test_the_same_fault_in_replacement_pods_is_one_page(recovers: bool) -> None:
    shop = Shop()
    await shop.run(600)
    for _ in range(3):
        shop.failing = True
        await shop.run(240)
        shop.failing = not recovers
        shop.replace_pods()
        await shop.run(360)
    assert len(shop.system.incidents()) == 1
    assert [notice.event for notice in shop.notices] == ["Escalated"]


@pytest.mark.parametrize("healthy_seconds", [90, 360])
async def test_a_bad_release_after_a_manual_fix_is_a_new_incident(healthy_seconds: int) -> None:
    shop = Shop()
    await shop.run(600)
    shop.failing = True
    await shop.run(150)
    (first,) = shop.system.incidents()
    assert first.status.phase is Phase.ESCALATED
    shop.failing = False
    shop.web.roll_out(tag="1.1")
    await shop.run(healthy_seconds)
    shop.web.roll_out(tag="missing")
    await shop.run(900)
    (second,) = (incident for incident in shop.system.incidents() if incident.key != first.key)
    assert second.status.outcome is Outcome.REMEDIATED, second.status.message
    assert shop.image_tag() == "1.1"


@pytest.mark.parametrize("second_tag", ["missing", "also-missing"])
async def test_a_second_bad_release_gets_its_own_recommendation(second_tag: str) -> None:
    shop = Shop(Mode.OBSERVE)
    await shop.run(600)
    for tag in ("missing", "1.1", second_tag):
        shop.web.roll_out(tag=tag)
        await shop.run(360)
    assert len({notice.uid for notice in shop.notices if notice.event == "Recommended"}) == 2


@pytest.mark.parametrize("phase", [Phase.VERIFYING, Phase.RESOLVED])
async def test_a_reapplied_release_pages_and_is_not_rolled_back_again(phase: Phase) -> None:
    shop = Shop()
    await shop.run(600)
    shop.web.roll_out(tag="missing")
    for _ in range(90):
        await shop.run(10)
        if any(incident.status.phase is phase for incident in shop.system.incidents()):
            break
    assert shop.image_tag() == "1.0"
    shop.web.roll_out(tag="missing")
    await shop.run(420)
    assert shop.image_tag() == "missing"
    (page,) = shop.pages()
    assert "re-applied the release" in page.message, [incident.status.message for incident in shop.system.incidents()]
    assert "re-enabled:" not in page.message, "the command is omitted, because it would be truncated"
    shop.replace_pods()
    await shop.run(300)
    assert shop.pages() == [page]
