"""Hourly, daily and monthly (UTC) spending caps for language models, per cluster and per namespace."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from decimal import Decimal

from pydantic import BaseModel, ConfigDict


class Period(enum.StrEnum):
    """A budget period."""

    HOUR = "hour"
    DAY = "day"
    MONTH = "month"

    def get_key(self, at: datetime) -> str:
        """Return the sortable key of the period that contains the time."""
        return at.astimezone(UTC).strftime(_FORMATS[self])


_FORMATS = {Period.HOUR: "%Y-%m-%dT%H", Period.DAY: "%Y-%m-%d", Period.MONTH: "%Y-%m"}


@dataclass(frozen=True, slots=True)
class Amount:
    """Money and tokens."""

    dollars: Decimal = Decimal(0)
    tokens: int = 0

    def __add__(self, other: Amount) -> Amount:
        return Amount(self.dollars + other.dollars, self.tokens + other.tokens)

    def __sub__(self, other: Amount) -> Amount:
        return Amount(self.dollars - other.dollars, self.tokens - other.tokens)


class Spent(BaseModel):
    """The stored usage for one period."""

    model_config = ConfigDict(frozen=True)

    period: str
    dollars: Decimal
    tokens: int
    told: bool = False
    """Whether reaching the cap has been reported."""
    cap: Decimal | None = None
    """The cap in US dollars at the last request. For display only."""


Account = Mapping[Period, Spent]
OTHERS = "*"
"""The key of the default caps for unlisted namespaces."""


@dataclass(frozen=True, slots=True)
class Limits:
    """Spending caps. ``reserve`` is the percentage of each cap reserved for Critical Incidents."""

    caps: Mapping[Period, Amount]
    reserve: int
    namespaces: Mapping[str, Mapping[Period, Amount]] = field(default_factory=dict)
    """Per-namespace caps, applied in addition to the cluster caps."""

    def within(self, namespace: str) -> Limits | None:
        """Return a namespace's limits, or None if it has none."""
        caps = self.namespaces.get(namespace, self.namespaces.get(OTHERS))
        return Limits(caps, self.reserve) if caps else None


@dataclass(frozen=True, slots=True)
class Reached:
    """A cap that blocks a request, with the reason."""

    period: Period
    reason: str
    max_cost: str
    """The request's maximum cost."""
    reported: bool
    """Whether this has already been reported."""


DEFAULT = Limits(
    {
        Period.HOUR: Amount(Decimal(5), 1_250_000),
        Period.DAY: Amount(Decimal(10), 4_000_000),
        Period.MONTH: Amount(Decimal(50), 20_000_000),
    },
    reserve=20,
)


def find_exceeded_cap(
    limits: Limits, spent: Account, wanted: Amount, at: datetime, *, critical: bool
) -> Reached | None:
    """Return the first LLM spending cap that the request would exceed, or None."""
    percent = 100 if critical else 100 - limits.reserve
    reserve_note = "" if critical or not limits.reserve else f", of which {limits.reserve} % are for Critical Incidents"
    for period, cap in limits.caps.items():
        usage = cost = ""
        current = _get_current_usage(spent.get(period), period.get_key(at))
        if (current.dollars + wanted.dollars) * 100 > cap.dollars * percent:
            usage, cost = f"{current.dollars:f} of {cap.dollars} US dollars", f"{wanted.dollars:f} dollars"
        elif (current.tokens + wanted.tokens) * 100 > cap.tokens * percent:
            usage, cost = f"{current.tokens} of {cap.tokens} tokens", f"{wanted.tokens} tokens"
        if usage:
            return Reached(period, f"{usage} of this {period} are spent{reserve_note}", cost, current.told)
    return None


def add_usage(spent: Account, change: Amount, at: datetime) -> dict[Period, Spent]:
    """Return the account with ``change`` applied at the given time. Superseded periods are not updated."""
    account = dict(spent)
    for period in Period:
        stored, current = spent.get(period), period.get_key(at)
        if stored is None or stored.period <= current:
            now = _get_current_usage(stored, current)
            dollars, tokens = max(Decimal(0), now.dollars + change.dollars), max(0, now.tokens + change.tokens)
            account[period] = now.model_copy(update={"dollars": dollars, "tokens": tokens})
    return account


def mark_cap_reported(spent: Account, period: Period, at: datetime) -> dict[Period, Spent]:
    """Return the account with the period's cap marked as reported."""
    return {
        **spent,
        period: _get_current_usage(spent.get(period), period.get_key(at)).model_copy(update={"told": True}),
    }


def drop_expired_periods(spent: Account, at: datetime) -> dict[Period, Spent]:
    """Return the account without expired periods."""
    return {period: usage for period, usage in spent.items() if usage.period >= period.get_key(at)}


def _get_current_usage(known: Spent | None, period: str) -> Spent:
    return known if known is not None and known.period == period else Spent(period=period, dollars=Decimal(0), tokens=0)
