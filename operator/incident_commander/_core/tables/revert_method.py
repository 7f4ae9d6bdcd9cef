"""The table that chooses how one object of a change is reverted."""

from dataclasses import dataclass
from enum import Enum, Flag, auto

from incident_commander._core.tables.row import Row


class Record(Flag):
    """The result of previewing the revert on the change journal."""

    RESTORABLE = auto()
    REVERTED = auto()
    """The edits are no longer in effect, or changed no setting."""
    REFUSED = auto()
    """The journal lacks a value, or the object cannot return to its earlier state."""


class Shape(Flag):
    """The kind of edits that the object received."""

    RELEASE = auto()
    """They include the workload's current release."""
    REPLACED_RELEASE = auto()
    PLAIN_EDIT = auto()
    """The last edit, of fields that RevertChange reverts without recorded versions."""
    UNUSUAL_EDIT = auto()
    """The last edit, but of other fields, repeated or old."""
    OTHER = auto()


class Writer(Flag):
    """The identity that may make the write."""

    EXECUTOR = auto()
    USER = auto()


@dataclass(frozen=True, slots=True)
class WayFacts:
    """Everything that the table reads."""

    record: Record
    shape: Shape
    writer: Writer


class Way(Enum):
    """The method that reverts the object."""

    NOTHING = auto()
    COMMAND = auto()
    ROLL_BACK = auto()
    LAST_EDIT = auto()
    RESTORE = auto()
    RESTORE_IF_APPROVED = auto()
    ROLL_BACK_FURTHER = auto()
    MANUAL = auto()
    SUSPEND = auto()
    """For a running Job, which has no earlier state for the table to choose from."""


WAYS_BACK: tuple[Row[str, Way], ...] = (
    Row("Nothing of the change is left.", Way.NOTHING, Record.REVERTED),
    Row("The executor may not write the object.", Way.COMMAND, Record.RESTORABLE, Writer.USER),
    Row("The previous revision has the whole pod template.", Way.ROLL_BACK, Shape.RELEASE, Writer.EXECUTOR),
    Row("The previous version or manifest has every changed field.", Way.LAST_EDIT, Shape.PLAIN_EDIT, Writer.EXECUTOR),
    Row("No opt-in covers such an edit.", Way.RESTORE_IF_APPROVED, Record.RESTORABLE, Shape.UNUSUAL_EDIT),
    Row("The change journal has both states.", Way.RESTORE, Record.RESTORABLE),
    Row("Only a revision has the earlier state.", Way.ROLL_BACK_FURTHER, Shape.REPLACED_RELEASE, Writer.EXECUTOR),
    Row("The earlier state is unknown, or cannot be written.", Way.MANUAL),
)
