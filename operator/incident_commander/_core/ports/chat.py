"""The port for buttons in chat messages."""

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


@dataclass(frozen=True, slots=True)
class Mention:
    """A question addressed to the app. ``thread`` is the ID that the destination returned for the first message."""

    chat: str
    person: str
    thread: str
    text: str


MentionHandler = Callable[[Mention, Callable[[str], Awaitable[None]]], Awaitable[str]]
"""Handles a question, given a function that posts in its thread. Returns a private reply, or an empty string."""


class Chat(Protocol):
    """A chat service that delivers button presses."""

    async def listen(self, answer: PressHandler) -> None:
        """Call ``answer`` for each press until cancelled. Raises ``ConfigurationError`` or ``NotListening``."""
        ...
