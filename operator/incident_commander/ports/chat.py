"""Where people press buttons beside messages."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Protocol


@dataclass(frozen=True, slots=True)
class Press:
    """A button that somebody pressed. ``person`` is who, as the chat itself vouches for it; ``called`` is a mere text.

    ``decision``: ``Approve``, ``Reject``, ``Undo``, ``Claim``, ``Release`` or ``Snooze``.
    """

    chat: str
    person: str
    called: str
    decision: str
    namespace: str
    name: str
    plan_digest: str = ""
    """Of the plan that the message was about."""
    uid: str = ""
    """The Incident's UID; empty for buttons sent by earlier releases."""
    cluster: str = ""
    """The cluster labels of the installation that sent the message, for display only."""


Answer = Callable[[Press], Awaitable[str]]
"""Sees to a press; what is to be told to who pressed, and to nobody else."""


class Chat(Protocol):
    """A chat whose buttons are listened to."""

    async def listen(self, answer: Answer) -> None:
        """Hand over each press, until it is cancelled. Raises ``ConfigurationError``, ``NotListening``."""
        ...
