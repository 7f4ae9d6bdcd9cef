"""Messages explain why mode Auto did not act."""

import asyncio

import pytest

from incident_commander._adapters.destinations.content import build_content
from incident_commander._core.ports import Notice
from incident_commander._processes.notifier.messages import build_notice as notice_of
from incident_commander.api import kinds
from tests.simulation.test_deliberate_edits import Shop
from tests.simulation.test_undo_of_releases import roll_back_release
from tests.unit.cli.stage import Stage, words


def build_notice(shop: Shop, event: str) -> Notice:
    (incident,) = shop.system.incidents()
    entry = next(entry for entry in reversed(incident.status.timeline) if entry.phase is not None)
    return notice_of(incident, entry.serial, event, shop.world.clock.now())


async def run_command(shop: Shop, command: str) -> str:
    (incident,) = shop.system.incidents()
    result = await asyncio.to_thread(Stage.of(incident).run, command, incident.metadata.name)
    return words(result.out + result.err)


async def test_approval_request_gives_its_reason() -> None:
    shop = Shop()
    await shop.upgrade("1.0", DB_HOST="down.db.example")
    reason = await shop.expect_approval_request()
    message = build_content(build_notice(shop, "ApprovalRequired")).message
    assert reason.replace("/shop/", "/")[1:] in message.replace("`", "")
    assert "UTC ()" not in await run_command(shop, "report")


@pytest.mark.parametrize(("key", "command"), [("state", "incident resume"), ("shop.state", "resume -n shop")])
async def test_escalation_names_the_tripped_breaker(key: str, command: str) -> None:
    shop = Shop()
    breaker = {"metadata": {"name": "incident-commander-circuit-breaker"}, "data": {key: "Tripped"}}
    shop.world.apply(kinds.CONFIG_MAP, "incident-commander", breaker)
    await shop.edit(CURRENCY="EURO")
    await shop.settle()
    assert command in build_notice(shop, "Escalated").wanted


async def test_undo_command_explains_an_irreversible_rollback() -> None:
    assert "revisionHistoryLimit is 0" in await run_command(await roll_back_release(0), "undo")


async def test_escalation_after_an_undo_has_no_truncated_command() -> None:
    shop = await roll_back_release(10)
    (first,) = shop.system.incidents()
    undo = {"planDigest": first.status.consensus.plan_digest, "requester": "ada"}
    shop.world.edit(kinds.INCIDENT, "shop", first.metadata.name, spec=first.spec.to_json() | {"undo": undo})
    await shop.system.engine.run(seconds=300)
    (second,) = (incident for incident in shop.system.incidents() if incident.key != first.key)
    advice = second.status.message
    assert "ada" in advice
    assert "…" not in advice
