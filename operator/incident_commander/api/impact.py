"""The impact of an Incident: estimates with their formulas, sources and bounds."""

from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Text, Timestamp

Number = Annotated[str, Field(pattern=r"^[0-9]{1,15}(\.[0-9]{1,6})?$")]
"""A decimal number as text: no floats are stored."""
SOURCE_ALERT, SOURCE_INCIDENT = "alert", "Incident"


class Estimate(Model):
    """An estimated value with its bounds and derivation."""

    value: Number
    """The estimated value."""
    low: Number
    """Lower bound."""
    high: Number
    """Upper bound."""
    unit: ShortText
    """Unit: min, users, % of the error budget, or a currency."""
    formula: Text
    """The calculation, with its input values."""
    source: ShortText
    """The data source."""

    @property
    def is_measured(self) -> bool:
        """False if the value is only the duration of the alert or the Incident."""
        return self.source not in (SOURCE_ALERT, SOURCE_INCIDENT)


class ByHand(Model):
    """Baseline time for manual recovery, used to estimate avoided downtime."""

    minutes: Number
    """Median minutes from the first alert to recovery."""
    basis: Annotated[str, Field(min_length=1, max_length=256)]
    """Source of the baseline: which incidents, over what period. Shown with every derived estimate."""


class Impact(Model):
    """Estimated impact of the Incident. Unknown values are omitted."""

    since: Timestamp
    """Measured start of the user impact or, if unknown, the time the first alert fired."""
    until: Timestamp
    """End of the impact, or the time of the last measurement."""
    end_unconfirmed: bool | None = None
    """True if the alerts do not show when the outage ended: they resolved during a scrape gap, or the target was not
    seen to recover.
    """
    minutes: Estimate | None = None
    """Duration of the user impact."""
    failed: Estimate | None = None
    """Proportion of requests that failed during the impact."""
    users: Estimate | None = None
    """Number of affected users."""
    money: Estimate | None = None
    """Financial cost."""
    error_budget: Estimate | None = None
    """Error budget consumed."""
    profile: ShortText = ""
    """Name of the ServiceProfile that supplied the cost per minute."""
    by_hand: ByHand | None = None
    """The ServiceProfile's manual recovery baseline."""
    unknown: Annotated[list[Text], Field(max_length=8)] = []
    """Values that could not be estimated, with reasons."""
