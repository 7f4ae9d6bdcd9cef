"""``kubectl incident propose`` against the simulated operator."""

import asyncio
import shlex
from typing import Any

import pytest
from typer.testing import CliRunner

from incident_commander._cli.apps import plugin_app
from incident_commander._cli.work.session import CommandContext, Connection, Session
from incident_commander._processes.user_requests.fix_proposals.client import RealTimeClock
from incident_commander.api.incident import Phase
from tests.functional.docs.blocks import ROOT, blocks
from tests.simulation.test_fix_proposals import Shop


def connect(shop: Shop, monkeypatch: pytest.MonkeyPatch) -> Session:
    """While the command waits, virtual time passes and on-call approves."""

    async def sleep(_: Any, seconds: float) -> None:
        if any(incident.status.phase is Phase.AWAITING_APPROVAL for incident in shop.system.incidents()):
            shop.decide("Approve")
        await shop.wait(5 * seconds)

    monkeypatch.setattr(RealTimeClock, "sleep", sleep)
    monkeypatch.setattr(CommandContext, "username", lambda _: asyncio.sleep(0, "jane"))
    connection = Connection(shop.world.cluster(), "shop", lambda: asyncio.sleep(0))
    return Session(lambda _: asyncio.sleep(0, connection), shop.world.clock.now, "kubectl incident")


def test_the_manuals_fix_is_verified_after_a_wrong_one_is_undone(monkeypatch: pytest.MonkeyPatch) -> None:
    shop = asyncio.run(Shop().escalate())
    session, command = connect(shop, monkeypatch), next(blocks(ROOT / "docs/proposing-fixes.md")).text
    for value, code, mode in (("slow", 11, "fast"), ("safe", 0, "safe")):
        arguments = shlex.split(command.replace("\\\n", "").replace("safe", value))[2:]
        ran = CliRunner(env={"COLUMNS": "110"}).invoke(
            plugin_app(), arguments, "y\n", obj=session, catch_exceptions=False
        )
        assert (ran.exit_code, shop.mode) == (code, mode), ran.output
        assert f'+ "{value}"' in ran.output
        assert "serving pods" in ran.output
