"""Whoever holds the Lease listens to buttons, and nobody else; what goes wrong with a chat ends no process."""

import asyncio
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from incident_commander._core.ports import Press, PressHandler
from incident_commander._processes.runtime import deciding
from incident_commander.errors import ConfigurationError, NotListening
from incident_commander.settings import Settings


class Chat:
    """Counts who listens, and fails as it is told."""

    def __init__(self, *troubles: Exception) -> None:
        self.troubles, self.listening, self.times = list(troubles), 0, 0

    async def listen(self, answer: PressHandler) -> None:
        self.times += 1
        if self.troubles:
            raise self.troubles.pop(0)
        self.listening += 1
        try:
            await asyncio.Event().wait()
        finally:
            self.listening -= 1


async def nothing(press: Press) -> str:
    return ""


@pytest.fixture(autouse=True)
def at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(deciding, "_POLL_SECONDS", 0.001)
    monkeypatch.setattr(deciding, "_PAUSE_SECONDS", 0.001)


async def until(condition: Any) -> None:
    for _ in range(5000):
        if condition():
            return
        await asyncio.sleep(0.001)
    raise TimeoutError


async def test_it_is_listened_to_while_the_lease_is_held() -> None:
    chat, stop, lease = Chat(), asyncio.Event(), SimpleNamespace(is_held=lambda: held[0])
    held = [False]
    running = asyncio.create_task(deciding.listen("chat", chat, nothing, lease, stop))  # type: ignore[arg-type]
    await asyncio.sleep(0.01)
    assert chat.times == 0
    for times in (1, 2):
        held[0] = True
        await until(lambda: chat.listening == 1)
        held[0] = False
        await until(lambda: chat.listening == 0)
        assert chat.times == times
    stop.set()
    await asyncio.wait_for(running, 5)


async def test_it_is_tried_again_whatever_went_wrong() -> None:
    troubles = NotListening("invalid_auth"), ConfigurationError("no token"), ZeroDivisionError("a defect")
    chat, stop, lease = Chat(*troubles), asyncio.Event(), SimpleNamespace(is_held=lambda: True)
    running = asyncio.create_task(deciding.listen("chat", chat, nothing, lease, stop))  # type: ignore[arg-type]
    await until(lambda: chat.listening == 1)
    stop.set()
    await asyncio.wait_for(running, 5)
    assert (chat.times, chat.listening) == (4, 0)


def test_the_table_is_read_anew_each_time(tmp_path: Path) -> None:
    assert deciding.read_chat_users(Settings()) == {}
    file = tmp_path / "people.yaml"
    settings = Settings(notify_people_file=file)
    with pytest.raises(ConfigurationError, match="NOTIFY_PEOPLE_FILE"):
        deciding.read_chat_users(settings)
    for user in ("ann", "bob"):
        file.write_text(f"[{{user: {user}, slack: T1/U1}}]")
        assert deciding.read_chat_users(settings) == {("slack", "T1/U1"): user}
