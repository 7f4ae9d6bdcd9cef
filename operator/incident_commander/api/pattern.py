"""A compact summary of an Incident, retained after the Incident is deleted."""

from datetime import UTC, datetime
from typing import Annotated

from pydantic import Field, ValidationError

from incident_commander.api.meta import Model, Percent, ShortText, Text, Timestamp

MAX_PATTERN_NAMES = 5
"""Maximum number of alerts, and of related objects, in a pattern."""
MAX_TRIALS = 3
MAX_LINKS = 3
MAX_MEMORY_MATCHES = 3
UNDATED = datetime(1970, 1, 1, tzinfo=UTC)
"""``began`` of a search hit whose date is unknown. It sorts before every Incident."""


OTHER_CLUSTERS = "other clusters"
"""The ``source`` of records exported from another cluster."""


class Trial(Model):
    """A remediation that was attempted for an Incident."""

    action: ShortText
    """Name of the action."""
    change: ShortText = ""
    """Description of the change."""
    helped: bool | None = None
    """None if the result is unknown or a user undid the change."""
    taken_back: bool = False
    """True if a user requested an undo, regardless of the result."""
    runbook: ShortText = ""
    """Name of the Runbook. Empty for a manual fix."""


class Pattern(Model):
    """A searchable summary of an Incident. Only add fields, because year-old records must stay readable."""

    uid: ShortText
    """Unique ID of the record."""
    namespace: ShortText
    """Namespace of the Incident. Empty for a post-mortem that all namespaces may see."""
    name: ShortText
    """Name of the Incident or document."""
    began: Timestamp
    """Time of the first alert."""
    alerts: Annotated[list[ShortText], Field(max_length=MAX_PATTERN_NAMES)] = []
    """Names of the alerts."""
    target: ShortText = ""
    """``Kind/name``."""
    around: Annotated[list[ShortText], Field(max_length=MAX_PATTERN_NAMES)] = []
    """Other objects cited in the diagnosis."""
    cause: ShortText = ""
    """Category of the cause."""
    confidence: Percent = 0
    """Confidence in the cause."""
    is_confirmed: bool | None = None
    """True if the cause was confirmed, for example by a verified revert."""
    says: ShortText = ""
    """One-sentence summary of the cause, or the application's error message."""
    tried: Annotated[list[Trial], Field(max_length=MAX_TRIALS)] = []
    """Attempted fixes."""
    outcome: ShortText = ""
    """Empty while the Incident is open."""
    reason: ShortText = ""
    """The reason that a user gave for their decision."""
    correction: ShortText | None = None
    """A user's correction of the cause."""
    story: Text = ""
    """Summary of the post-mortem."""
    links: Annotated[list[ShortText], Field(max_length=MAX_LINKS)] = []
    """Links to further details."""
    source: ShortText = ""
    """Origin of an imported record. Empty for this cluster's Incidents."""

    @property
    def title(self) -> str:
        """The title of an imported document. Empty for Incidents, where ``says`` holds the diagnosis."""
        return self.says if self.source not in ("", OTHER_CLUSTERS) else ""

    @property
    def cause_label(self) -> str:
        """The cause, marked as confirmed unless a user has corrected it."""
        return f"{self.cause}, confirmed" if self.is_confirmed and not self.correction else self.cause

    @property
    def text(self) -> str:
        """The text indexed for keyword search."""
        parts = (*self.alerts, self.target, self.cause, self.says, self.story, *self.around)
        return "\n".join(filter(None, parts))

    def stored(self) -> str:
        """Serialise the Pattern fields as JSON, excluding those of subclasses."""
        return self.model_dump_json(by_alias=True, exclude_defaults=True, include={*Pattern.model_fields})


class MemoryMatch(Model):
    """A similar past incident."""

    record: Pattern
    """The record in the store."""
    percent: Percent
    """Similarity in percent."""


class MemorySearch(Model):
    """The result of searching the configured memory store. It is only displayed."""

    at: Timestamp
    """Time of the search."""
    matches: Annotated[list[MemoryMatch], Field(max_length=MAX_MEMORY_MATCHES)] = []
    """Matches, most similar first."""
    failed: bool = False
    """True if the store was unavailable. The coordinator logs the error."""


def parse_pattern(text: str) -> Pattern | None:
    """Parse a stored pattern. Return None for unrelated data or an incompatible newer format."""
    try:
        return Pattern.model_validate_json(text)
    except ValidationError:
        return None
