"""What an Incident cost: each figure with its formula, its source and how far it may be off."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Text, Timestamp

Number = Annotated[str, Field(pattern=r"^[0-9]{1,15}(\.[0-9]{1,6})?$")]
"""A decimal number as text: no floats are stored."""
SOURCE_ALERT, SOURCE_INCIDENT = "alert", "Incident"


class Estimate(Model):
    """A figure that was worked out."""

    value: Number
    """The figure."""
    low: Number
    """It is no less than this."""
    high: Number
    """It is no more than this."""
    unit: ShortText
    """What is counted: min, users, % of the error budget, or a currency."""
    formula: Text
    """How it was worked out, with the numbers."""
    source: ShortText
    """What it rests on."""

    @property
    def is_measured(self) -> bool:
        """False if the value is only the duration of the alert or the Incident."""
        return self.source not in (SOURCE_ALERT, SOURCE_INCIDENT)


class ByHand(Model):
    """How long it takes people to mend an incident on their own. What was avoided is held against that."""

    minutes: Number
    """From the first alert until all is well; half of the incidents took longer."""
    basis: Annotated[str, Field(min_length=1, max_length=256)]
    """Whose incidents these were, of what time, and where that is written. It stands beside what follows from it."""


class Impact(Model):
    """What it cost. What is not known is left out, and no number is made up."""

    since: Timestamp
    """When users began to feel it, as far as that was measured; else when the first alert began to fire."""
    until: Timestamp
    """When that ended, or when it was looked at last."""
    end_unconfirmed: bool | None = None
    """True if the alerts do not show when the outage ended: they resolved during a scrape gap, or the target was not
    seen to recover.
    """
    minutes: Estimate | None = None
    """For how long it was felt."""
    failed: Estimate | None = None
    """Which share of the requests of that time failed."""
    users: Estimate | None = None
    """How many people were hit."""
    money: Estimate | None = None
    """What it cost."""
    error_budget: Estimate | None = None
    """How much of the error budget it used up."""
    profile: ShortText = ""
    """Name of the ServiceProfile that says what a minute costs."""
    by_hand: ByHand | None = None
    """What that profile says of people who mend it on their own."""
    unknown: Annotated[list[Text], Field(max_length=8)] = []
    """What could not be worked out, and why."""
