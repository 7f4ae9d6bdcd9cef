"""Presses come over a WebSocket that we open; each is acknowledged at once, and answered to who pressed."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from incident_commander._adapters.chat.slack import DECISIONS, SlackButtons
from incident_commander._core.ports import Press
from incident_commander.errors import ConfigurationError, NotListening
from tests.unit.adapters.chat.socket_mode import SocketMode

VALUE = "shop/web-1/sha256:ab"
PRESS = Press("slack", "T1/U1", "ann", "Approve", "shop", "web-1", "sha256:ab")


@pytest.fixture
async def slack() -> AsyncIterator[SocketMode]:
    found = SocketMode()
    async with found.serving():
        yield found


@asynccontextmanager
async def listening(slack: SocketMode, folder: Path, seconds: float = 0) -> AsyncIterator[list[Press]]:
    heard: list[Press] = []

    async def answer(press: Press) -> str:
        heard.append(press)
        await asyncio.sleep(seconds)
        return f"<{press.decision}> & done"

    task = asyncio.create_task(SlackButtons(slack.options(folder)).listen(answer))
    try:
        yield heard
    finally:
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


async def test_a_press_is_handed_over_and_its_answer_told_to_who_pressed(slack: SocketMode, tmp_path: Path) -> None:
    async with listening(slack, tmp_path) as heard:
        await slack.press("approve", VALUE)
        assert await slack.told.get() == ("U1", "<Approve> & done")
        assert heard == [PRESS]


async def test_it_is_acknowledged_before_anything_is_done_about_it(slack: SocketMode, tmp_path: Path) -> None:
    async with listening(slack, tmp_path, seconds=60) as heard:
        await asyncio.wait_for(slack.press("approve", VALUE, times=20), 3)
        assert 0 < len(heard) < 20, "not all at the same time"


async def test_it_connects_anew_when_slack_asks_for_it(slack: SocketMode, tmp_path: Path) -> None:
    async with listening(slack, tmp_path):
        for connections in (1, 2, 3):
            await slack.press("undo", VALUE)
            await slack.told.get()
            assert slack.connections == connections
            await slack.refresh()


@pytest.mark.parametrize(
    ("action", "value"), [("approve", "shop/web"), ("approve", "//x"), ("approve", ""), ("open-dashboard", VALUE)]
)
async def test_what_is_no_decision_is_acknowledged_and_left_alone(
    slack: SocketMode, tmp_path: Path, action: str, value: str
) -> None:
    async with listening(slack, tmp_path) as heard:
        await slack.press(action, value)
        await slack.deliver("events_api", {"type": "event_callback", "event": {"type": "app_mention"}})
        await slack.deliver("interactive", {"type": "block_actions", "actions": "none", "user": None})
        await slack.press("approve", VALUE)
        await slack.told.get()
        assert heard == [PRESS]


async def test_people_of_another_workspace_are_told_apart(slack: SocketMode, tmp_path: Path) -> None:
    async with listening(slack, tmp_path) as heard:
        await slack.press("approve", VALUE, team="T2")
        await slack.told.get()
        assert heard[0].person == "T2/U1"


async def test_a_token_that_does_not_count_is_said(slack: SocketMode, tmp_path: Path) -> None:
    slack.app_token = "another"
    with pytest.raises(NotListening, match="invalid_auth"):
        await SlackButtons(slack.options(tmp_path)).listen(lambda press: asyncio.sleep(0, ""))
    (tmp_path / "app").unlink()
    with pytest.raises(ConfigurationError, match="appTokenFile"):
        await SlackButtons({**slack.options(tmp_path), "appTokenFile": "gone"}).listen(lambda _: asyncio.sleep(0, ""))


def test_every_decision_has_its_button() -> None:
    assert sorted(DECISIONS.values()) == ["Approve", "Claim", "Reject", "Release", "Snooze", "Undo"]
