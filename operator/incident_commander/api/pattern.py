"""What an Incident was like, as it is remembered when the Incident is gone."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Annotated

from pydantic import Field, ValidationError

from incident_commander.api.meta import Model, Percent, ShortText, Text, Timestamp

MOST_NAMES = 5
"""Alerts of a pattern, and objects around it."""
MOST_TRIALS = 3
MOST_LINKS = 3
UNDATED = datetime(1970, 1, 1, tzinfo=UTC)
"""``began`` of a search hit whose date is unknown. It sorts before every Incident."""


OTHER_CLUSTERS = "other clusters"
"""Source of what was exported there."""


class Trial(Model):
    """Something that was done about an Incident."""

    action: ShortText
    """Entry of the catalogue of actions."""
    change: ShortText = ""
    """What it wrote, in words."""
    helped: bool | None = None
    """None: nobody can tell, or a person took it back."""
    taken_back: bool = False
    """A person had it taken back, whatever it had done."""
    runbook: ShortText = ""
    """That it came out of; empty where people did it."""


class Pattern(Model):
    """What an Incident was like. Fields are only added: those of a year ago are read, too."""

    uid: ShortText
    namespace: ShortText
    name: ShortText
    began: Timestamp
    """Its first alert."""
    alerts: Annotated[list[ShortText], Field(max_length=MOST_NAMES)] = []
    target: ShortText = ""
    """``Kind/name``."""
    around: Annotated[list[ShortText], Field(max_length=MOST_NAMES)] = []
    """Other objects that the diagnosis rests on."""
    cause: ShortText = ""
    confidence: Percent = 0
    """Of the cause."""
    says: ShortText = ""
    """The cause in a sentence, or what the program itself said."""
    tried: Annotated[list[Trial], Field(max_length=MOST_TRIALS)] = []
    outcome: ShortText = ""
    """Empty: it is not over."""
    reason: ShortText = ""
    """What people gave as the reason of their decision."""
    story: Text = ""
    """What people wrote about it: a post-mortem, in short."""
    links: Annotated[list[ShortText], Field(max_length=MOST_LINKS)] = []
    """Where more is to be read."""
    source: ShortText = ""
    """What it was imported from; empty: an Incident of this cluster."""

    @property
    def title(self) -> str:
        """What people call it. Empty of an Incident: it ``says`` what a program or the diagnosis did."""
        return self.says if self.source not in ("", OTHER_CLUSTERS) else ""

    @property
    def text(self) -> str:
        """By which words it is found among many."""
        said = (*self.alerts, self.target, self.cause, self.says, self.story, *self.around)
        return "\n".join(filter(None, said))

    def stored(self) -> str:
        """As JSON text, without what records have beside it."""
        return self.model_dump_json(by_alias=True, exclude_defaults=True, include={*Pattern.model_fields})


def pattern_in(text: str) -> Pattern | None:
    """What was stored so; None: it is of somebody else, or of a later version that this one does not understand."""
    try:
        return Pattern.model_validate_json(text)
    except ValidationError:
        return None
