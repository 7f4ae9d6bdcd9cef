"""Handling of chat buttons by the coordinator's Lease holder."""

import asyncio
import contextlib
from collections.abc import Mapping
from functools import partial

import structlog

from incident_commander._adapters.chat.slack import SlackButtons
from incident_commander._adapters.text_files import read_text_file
from incident_commander._core.ports import Chat, Cluster, PressHandler
from incident_commander._core.ports.chat import MentionHandler
from incident_commander._processes.notifier.decisions.decisions import Decisions
from incident_commander._processes.notifier.decisions.people import parse_user_mapping
from incident_commander._processes.runtime.destinations import read_destinations
from incident_commander._processes.runtime.drivers import read_yaml
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.process import Process
from incident_commander.errors import ConfigurationError, IncidentCommanderError
from incident_commander.settings import PREFIX, Settings
lazy from incident_commander._processes.notifier.questions import Questions
lazy from incident_commander._processes.runtime.investigator_client import connect_investigator

_BUTTONS_OPTION = "appTokenFile"
"""The destination option that enables buttons."""
_POLL_SECONDS = 1.0
_PAUSE_SECONDS = 30.0
"""The delay before reconnecting to a chat after a failure."""

_log = structlog.get_logger(__name__)


def add_decisions(process: Process, cluster: Cluster, lease: LeaseHold) -> None:
    """Start a button listener for each destination that enables buttons."""
    decisions = Decisions(cluster, process.person, partial(read_chat_users, process.settings), process.clock)
    on_mention = _build_mention_handler(process, cluster) if process.settings.investigator_url else None
    entries, _ = read_destinations(process.settings)
    for name, entry in entries.items():
        if _BUTTONS_OPTION in entry.options:
            process.serve(
                partial(
                    listen, name, SlackButtons(entry.options, on_mention), decisions.handle_press, lease, process.stop
                )
            )


def _build_mention_handler(process: Process, cluster: Cluster) -> MentionHandler | None:
    investigator = connect_investigator(process.settings, cluster, process.clock)
    return Questions(cluster, investigator, partial(read_chat_users, process.settings)).answer if investigator else None


def read_chat_users(settings: Settings) -> Mapping[tuple[str, str], str]:
    """Read the mapping of chat users to Kubernetes users. May raise ``ConfigurationError``."""
    file = settings.notify_people_file
    if file is None:
        return {}
    try:
        return parse_user_mapping(read_yaml(read_text_file(file)))
    except (OSError, ConfigurationError) as error:
        raise ConfigurationError(f"{PREFIX}NOTIFY_PEOPLE_FILE: {file}: {error}") from error


async def listen(name: str, chat: Chat, handler: PressHandler, lease: LeaseHold, stop: asyncio.Event) -> None:
    """Receive button presses while the Lease is held, until ``stop``. Chat errors are logged and retried."""
    while not stop.is_set():
        if not lease.is_held():
            await _wait(stop, _POLL_SECONDS)
            continue
        listening = asyncio.create_task(chat.listen(handler))
        while lease.is_held() and not stop.is_set() and not listening.done():
            await asyncio.wait({listening}, timeout=_POLL_SECONDS)
        listening.cancel()
        (result,) = await asyncio.gather(listening, return_exceptions=True)
        if isinstance(result, Exception):
            defect = None if isinstance(result, IncidentCommanderError) else result
            _log.error(
                "Cannot receive chat button presses; retrying", destination=name, problem=str(result), exc_info=defect
            )
            await _wait(stop, _PAUSE_SECONDS)


async def _wait(stop: asyncio.Event, seconds: float) -> None:
    with contextlib.suppress(TimeoutError):
        await asyncio.wait_for(stop.wait(), seconds)
