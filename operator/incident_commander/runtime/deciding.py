"""Buttons in chats are listened to by whoever holds the coordinator's Lease, where a destination says how."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Mapping
from functools import partial

import structlog

from incident_commander.adapters.chat.slack import SlackButtons
from incident_commander.errors import ConfigurationError, IncidentCommanderError
from incident_commander.notifier.decisions.decisions import Decisions
from incident_commander.notifier.decisions.people import people_of
from incident_commander.ports import Answer, Chat, Cluster
from incident_commander.runtime.destinations import read_destinations
from incident_commander.runtime.drivers import read_yaml
from incident_commander.runtime.lease import LeaseHold
from incident_commander.runtime.process import Process
from incident_commander.settings import PREFIX, Settings

_LISTENING = "appTokenFile"
"""The option of a destination by which its buttons are listened to."""
_LOOK_SECONDS = 1.0
_PAUSE_SECONDS = 30.0
"""Before a chat that could not be listened to is tried again."""

_log = structlog.get_logger("incident_commander.decisions")


def add_decisions(process: Process, cluster: Cluster, lease: LeaseHold) -> None:
    """Carry out what people decide in chats. Nothing runs where no destination is listened to."""
    decisions = Decisions(cluster, process.person, partial(people, process.settings), process.clock)
    entries, _ = read_destinations(process.settings)
    for name, found in entries.items():
        if _LISTENING in found.options:
            process.serve(partial(listen, name, SlackButtons(found.options), decisions.answer, lease, process.stop))


def people(settings: Settings) -> Mapping[tuple[str, str], str]:
    """Who may decide, as the file says now. Raises ``ConfigurationError``."""
    file = settings.notify_people_file
    if file is None:
        return {}
    try:
        return people_of(read_yaml(file.read_text(encoding="utf-8")))
    except (OSError, UnicodeDecodeError, ConfigurationError) as error:
        raise ConfigurationError(f"{PREFIX}NOTIFY_PEOPLE_FILE: {file}: {error}") from error


async def listen(name: str, chat: Chat, answer: Answer, lease: LeaseHold, stop: asyncio.Event) -> None:
    """Until ``stop``, and only while the Lease is held. No trouble of a chat ends the process."""
    while not stop.is_set():
        if not lease.held():
            await _wait(stop, _LOOK_SECONDS)
            continue
        listening = asyncio.create_task(chat.listen(answer))
        while lease.held() and not stop.is_set() and not listening.done():
            await asyncio.wait({listening}, timeout=_LOOK_SECONDS)
        listening.cancel()
        (ended,) = await asyncio.gather(listening, return_exceptions=True)
        if isinstance(ended, Exception):
            defect = None if isinstance(ended, IncidentCommanderError) else ended
            _log.error("Buttons are not listened to", destination=name, problem=str(ended), exc_info=defect)
            await _wait(stop, _PAUSE_SECONDS)


async def _wait(stop: asyncio.Event, seconds: float) -> None:
    with contextlib.suppress(TimeoutError):
        await asyncio.wait_for(stop.wait(), seconds)
