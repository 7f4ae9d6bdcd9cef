"""Where messages to people and other tools go."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from typing import Protocol, runtime_checkable


@dataclass(frozen=True, slots=True)
class Notice:
    """What people are told of an Incident. Texts are data: a destination shows them as text, whatever they look like.

    ``event``: ``ApprovalRequired``, ``Escalated``, ``Recommended``, or one of those that only a ``NotificationPolicy``
    asks for: ``Opened``, ``Acting``, ``Undone``, ``Claimed``, ``Reminder``, ``Ended``, ``Digest``.
    ``Silenced`` acknowledges a page, and ``Recovered`` resolves one that outlasted its Incident.
    ``act_by``: until when a decision counts.
    """

    event: str
    namespace: str
    name: str
    uid: str
    severity: str
    phase: str
    outcome: str
    target: str
    alert: str
    cause: str
    message: str
    plan: str
    plan_digest: str
    policy: str
    at: datetime
    act_by: datetime | None = None
    wanted: str = ""
    """What is wanted of people, or what happens next without them."""
    evidence: tuple[str, ...] = ()
    changes: tuple[str, ...] = ()
    """What the plan changes, a line for each field: ``path: before → after``."""
    changed: tuple[str, ...] = ()
    """What was changed last, by whom, and how long before the first alert: the target first."""
    votes: str = ""
    impact: str = ""
    links: tuple[tuple[str, str], ...] = ()
    """Name and address: the dashboard, the runbook, the report."""
    decisions: tuple[str, ...] = ()
    """What a person can decide now: ``Approve``, ``Reject``, ``Undo``, ``Claim``, ``Release``, ``Snooze``."""
    test: bool = False
    """There is no such Incident: somebody tries the destination."""
    blast_radius: str = ""
    """Everything the plan affects, in one line."""
    informational: bool = False
    """True for a digest in which no Incident needs a human. It must not page."""
    cluster: str = ""
    """The installation's ``clusterLabels``, such as ``cluster=east``."""


class Destination(Protocol):
    """Takes messages: a chat, a pager, a webhook."""

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """Hand over one message, within seconds. Raises ``NotDelivered``.

        ``key`` is the same whenever the same message is sent: a receiver that knows it already may drop it.
        ``thread`` is what the destination answered to the message before about the same Incident; empty: this is the
        first. The answer names where the story goes on, in at most 256 characters; empty where it has no such place.
        """
        ...


@dataclass(frozen=True, slots=True)
class File:
    """A file as people get it. Its name and title are ours."""

    name: str
    media_type: str
    content: bytes
    title: str


@runtime_checkable
class TakesFiles(Protocol):
    """A destination where a file can stand beside the story."""

    async def attach(self, file: File, notice: Notice, key: str, thread: str) -> None:
        """Add the report about an Incident to its thread, within seconds. Raises ``NotDelivered``.

        ``notice``: what the report is about, for who reads the message alone.
        """
        ...


class Notifier(Protocol):
    """What programs gave to an earlier release's coordinator. Messages go to a ``Destination`` now."""

    def tell(self, notice: Notice) -> None:
        """Take one message to be sent."""
        ...
