"""The only facts that the table of next steps may read. Each has its own type and exactly one value."""

from dataclasses import dataclass
from enum import Flag, auto


class Stage(Flag):
    """The event or action that the Incident waits for."""

    BLOCKED = auto()
    """No plan can be applied, because of an obstacle that a user must remove."""
    WORKING = auto()
    """The operator is diagnosing, planning, voting or writing."""
    VERIFYING = auto()
    """An applied fix is being verified."""
    TRYING = auto()
    """A page is open, and the operator tries a fix that rests on timing or may have a shared cause."""
    APPROVAL = auto()
    """A plan awaits approval."""
    OFFER = auto()
    """A plan for mild harm awaits approval, without a page."""
    REQUEST = auto()
    """The coordinator has asked for one thing, such as a merge or the release of a claim."""
    SHARED_CAUSE = auto()
    """The Incident belongs to a group of workloads that fail together."""
    UNDO_FAILED = auto()
    """An undo has failed or is overdue."""
    UNAPPLIED = auto()
    """A plan was only recommended, or not approved in time."""
    DECLINED = auto()
    """A user rejected or undid the fix, and the problem remains."""
    MANUAL = auto()
    """The Incident is escalated, its fix is overdue, or a user has claimed it."""
    FINISHED = auto()
    """The Incident has ended without an escalation."""
    CLOSED = auto()
    """A user has closed the Incident."""


class Diagnosis(Flag):
    """The state of the diagnosis."""

    NONE = auto()
    """No cause is suspected."""
    SUSPECT = auto()
    """The diagnosis suspects a cause."""
    RELATED = auto()
    """Another Incident has found the cause."""
    CORRECTED = auto()
    """A user has rated the diagnosis as wrong."""


class Fix(Flag):
    """The result of the operator's writes."""

    NONE = auto()
    """Nothing was written for the current failure."""
    HELPED = auto()
    """The service has improved with the fix."""
    INCOMPLETE = auto()
    """A diagnosis after the fix has found what remains."""
    HARMED = auto()
    """The fix made the service worse."""
    GUESSED = auto()
    """Only proposed fixes were tried, so the diagnosis's own advice is untested."""
    FAILED = auto()
    """The fix is not known to have helped or harmed."""


class Runbook(Flag):
    """Whether a Runbook has its own instructions for on-call."""

    ADVISES = auto()
    """It has."""
    SILENT = auto()
    """It has none, or no Runbook matched."""


class Revert(Flag):
    """Which change a command can still revert."""

    NONE = auto()
    """No command is known."""
    CAUSE = auto()
    """The change that the diagnosis suspects."""
    NEXT_SUSPECT = auto()
    """The change that ranks second."""


class FollowUp(Flag):
    """Whether an applied fix must still be lifted or made permanent."""

    DUE = auto()
    """It must."""
    NONE = auto()
    """Nothing remains to be done."""


@dataclass(frozen=True, slots=True)
class Facts:
    """The input of the table of next steps."""

    stage: Stage
    diagnosis: Diagnosis
    fix: Fix
    runbook: Runbook
    revert: Revert
    follow_up: FollowUp


AWAITING_APPROVAL = Stage.APPROVAL | Stage.OFFER
