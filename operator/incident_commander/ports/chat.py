"""The port for buttons in chat messages."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Protocol


@dataclass(frozen=True, slots=True)
class Press:
    """A button press. ``person`` is the user ID authenticated by the chat; ``called`` is an untrusted display name.

    ``decision``: ``Approve``, ``Reject``, ``Undo``, ``Claim``, ``Release`` or ``Snooze``.
    """

    chat: str
    person: str
    called: str
    decision: str
    namespace: str
    name: str
    plan_digest: str = ""
    """The digest of the plan shown in the message."""
    uid: str = ""
    """The Incident's UID; empty for buttons sent by earlier releases."""
    cluster: str = ""
    """The cluster labels of the installation that sent the message, for display only."""


PressHandler = Callable[[Press], Awaitable[str]]
"""Handles a button press and returns a private reply to the user."""


class Chat(Protocol):
    """A chat service that delivers button presses."""

    async def listen(self, answer: PressHandler) -> None:
        """Call ``answer`` for each press until cancelled. Raises ``ConfigurationError`` or ``NotListening``."""
        ...
