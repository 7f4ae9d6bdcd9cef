"""Users' notes on an Incident, and the decision that it needs no more attention."""

from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Text, Timestamp

MAX_NOTES = 32


class Note(Model):
    """A user's note (kubectl incident note). It appears in the report and never affects remediation."""

    by: ShortText
    """Name of the author. Must match the authenticated user."""
    at: Timestamp
    """Time of the note."""
    text: Annotated[str, Field(min_length=1, max_length=1024)]
    """The note, as plain text."""
    incomplete_plan: ShortText | None = None
    """The digest of a plan whose Helm rollback did not do what it showed. Its result refutes no cause."""


class Closure(Model):
    """A user's confirmation that a finished Incident needs no more attention (kubectl incident close)."""

    by: ShortText
    """Name of the closing user. Must match the authenticated user."""
    at: Timestamp
    """Time of the decision. An alert that starts firing later needs attention again."""
    serial: Annotated[int, Field(ge=0)]
    """Serial number of the timeline entry with the outcome that the user saw. A later outcome is not closed."""
    reason: Text = ""
    """The resolution, for the report."""
