"""The port for notification destinations."""

from dataclasses import dataclass
from datetime import datetime
from typing import Protocol, runtime_checkable


@dataclass(frozen=True, slots=True)
class Summary:
    """An Incident in four statements: what is wrong, why, what the operator did, and what to do next."""

    problem: str
    cause: str
    done: str
    next: str
    subject: str = ""
    """The name of the cause or alert, for a title."""
    options: tuple[str, ...] = ()
    """A user's other options, one sentence each."""
    opinion: str | None = None
    """A language model's unchecked second opinion on the plan that awaits approval. It has no commands."""
    reason: str | None = None
    """The one reason why the plan needs a user, or why it is applied without one."""
    caution: str | None = None
    """The evidence against the offered fixes. Show it wherever ``next`` or ``options`` are shown."""

    @property
    def rows(self) -> tuple[tuple[str, str], ...]:
        """The labelled parts that precede the next step."""
        optional = ("Opinion", self.opinion), ("Why", self.reason), ("Caution", self.caution)
        rows = ("Problem", self.problem), ("Cause", self.cause), ("Done", self.done)
        return (*rows, *((label, text) for label, text in optional if text))

    @property
    def steps(self) -> tuple[str, ...]:
        """The caution, the next step and the options, for an output without ``rows``."""
        return (*([f"Caution: {self.caution}"] if self.caution else []), self.next, *self.options)

    @property
    def advice(self) -> str:
        """The reason, followed by ``steps``."""
        return " ".join(filter(None, (self.reason, *self.steps)))


@dataclass(frozen=True, slots=True)
class Escalation(Summary):
    """The summary of an escalated Incident. Its next step includes the caution and the options."""

    @classmethod
    def of(cls, summary: Summary) -> Escalation:
        """Convert a summary."""
        return cls(summary.problem, summary.cause, summary.done, summary.advice, summary.subject)


@dataclass(frozen=True, slots=True)
class Notice:
    """A notification about an Incident. Destinations must render its strings as plain text, never as markup.

    ``event``: ``ApprovalRequired``, ``Escalated``, ``Recommended``, or one of those that only a ``NotificationPolicy``
    asks for: ``Opened``, ``Acting``, ``Undone``, ``Claimed``, ``Reminder``, ``Ended``, ``Digest``.
    ``Offered`` replaces ``ApprovalRequired`` and ``Recommended`` for mild harm, and must not page.
    ``Silenced`` acknowledges a page, and ``Recovered`` resolves one that outlasted its Incident.
    ``act_by``: the deadline for a decision.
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
    """The action required of the recipient, or the next automatic step."""
    evidence: tuple[str, ...] = ()
    changes: tuple[str, ...] = ()
    """The plan's changes, a line for each field: ``path: before → after``."""
    changed: tuple[str, ...] = ()
    """Recent changes, the target's first, with their author and time before the first alert."""
    votes: str = ""
    impact: str = ""
    links: tuple[tuple[str, str], ...] = ()
    """Name and address: the dashboard, the runbook, the report."""
    decisions: tuple[str, ...] = ()
    """The available decisions: ``Approve``, ``Reject``, ``Undo``, ``Claim``, ``Release``, ``Snooze``."""
    test: bool = False
    """True for a test message about a fictitious Incident."""
    blast_radius: str = ""
    """Everything the plan affects, in one line."""
    informational: bool = False
    """True for a digest in which no Incident needs a human, and for a fix for mild harm. It must not page."""
    cluster: str = ""
    """The installation's ``clusterLabels``, such as ``cluster=east``."""
    new_failure: bool = False
    """True if the Incident's open page is about an earlier failure, so that its acknowledgement must not apply."""
    revert_commands: tuple[str, ...] = ()
    """The commands with which a user reverts the suspected change. They must not be truncated."""
    proposed_by: str = ""
    """The author of a proposed fix. ``changes`` is then its whole diff or empty, and must not be truncated."""
    proposer_claim: str = ""
    """The author's unchecked reason, with markup and addresses defused."""
    diff_omitted: bool = False
    """True if the diff of a proposed fix cannot be shown, so the message must not offer an approval."""
    escalation: Escalation | None = None
    """Set while the Incident is escalated. Show it instead of ``message`` and ``wanted``."""
    summary: Summary | None = None
    """Set if the notice is about the Incident's current state. Show it instead of the three fields it replaces:
    ``message``, ``wanted`` and ``escalation``.
    """
    change_cause: str = ""
    """The ``kubernetes.io/change-cause`` that the last change wrote, with markup and addresses defused."""


class Destination(Protocol):
    """A receiver of notifications, such as a chat, pager or webhook."""

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """Send one message within seconds, or raise ``NotDelivered``.

        ``key`` is an idempotency key. ``thread`` is the value returned for the Incident's previous message, or empty
        for the first. Return a thread ID of up to 256 characters, or an empty string if threads are unsupported.
        """
        ...


@dataclass(frozen=True, slots=True)
class File:
    """A file attachment. The operator generates its name and title."""

    name: str
    media_type: str
    content: bytes
    title: str


@runtime_checkable
class TakesFiles(Protocol):
    """A destination that supports file attachments."""

    async def attach(self, file: File, notice: Notice, key: str, thread: str) -> None:
        """Attach an Incident report to its thread within seconds, or raise ``NotDelivered``.

        ``notice`` gives context to readers who see only this message.
        """
        ...
