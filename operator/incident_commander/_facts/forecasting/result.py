"""The result of a forecast. This module does not import numpy."""

import enum
from collections.abc import Callable
from dataclasses import dataclass


class Status(enum.StrEnum):
    """The state of a resource, most urgent first."""

    EXHAUSTED = "Exhausted"
    WARNING = "Warning"
    """Exhaustion within the horizon is likely enough to alert on."""
    WATCH = "Watch"
    """Exhaustion is forecast, but is too distant or too uncertain to alert on."""
    NO_FORECAST = "NoForecast"
    """The samples support no conclusion. Never treat this as healthy."""
    STABLE = "Stable"


class Reason(enum.StrEnum):
    """The pattern behind a forecast, or why there is none."""

    AT_LIMIT = "AtLimit"
    GROWTH = "Growth"
    CYCLE = "Cycle"
    DEADLINE = "Deadline"
    SAWTOOTH = "Sawtooth"
    LEVELS_OFF = "LevelsOff"
    NO_GROWTH = "NoGrowth"
    ERRATIC = "Erratic"
    TOO_FEW_SAMPLES = "TooFewSamples"
    RECENT_RESET = "RecentReset"
    STALE = "Stale"
    NO_LIMIT = "NoLimit"

    @property
    def description(self) -> str:
        """A short phrase for display."""
        return _DESCRIPTIONS[self]


_DESCRIPTIONS = {
    Reason.AT_LIMIT: "at the limit",
    Reason.GROWTH: "steady growth",
    Reason.CYCLE: "daily or weekly peak",
    Reason.DEADLINE: "fixed expiry time",
    Reason.SAWTOOTH: "resets before the limit",
    Reason.LEVELS_OFF: "expected to level off",
    Reason.NO_GROWTH: "no steady growth",
    Reason.ERRATIC: "erratic near the limit",
    Reason.TOO_FEW_SAMPLES: "too few samples",
    Reason.RECENT_RESET: "too few samples since a reset",
    Reason.STALE: "no recent samples",
    Reason.NO_LIMIT: "no limit",
}


class Precedent(enum.StrEnum):
    """The outcome of earlier rises in the workload's other containers."""

    NONE = "None"
    """No container has levelled off, reset or crashed, so this is the workload's first known rise."""
    LEVELLED_OFF = "LevelledOff"
    PASSED = "Passed"
    """They levelled off or reset, but this one has passed their level."""
    CRASHED = "Crashed"


_PRECEDENTS = {
    Precedent.NONE: "no earlier container shows where it ends",
    Precedent.LEVELLED_OFF: "others stayed below {level}",
    Precedent.PASSED: "others stayed below {level}",
    Precedent.CRASHED: "containers crashed at {level}",
}


@dataclass(frozen=True, slots=True)
class Exhaustion:
    """The time at which the limit is reached and its 80 % interval, in Unix seconds."""

    expected: float
    earliest: float
    latest: float


@dataclass(frozen=True, slots=True)
class Prediction:
    """The forecast for one series. ``exhaustion`` is set for Exhausted, Warning and Watch.

    ``growth_per_second`` is in the unit of the series, and is set if the reason is Growth. ``level`` is the usage at
    which the ``precedent`` occurred.
    """

    status: Status
    reason: Reason
    exhaustion: Exhaustion | None = None
    growth_per_second: float | None = None
    precedent: Precedent | None = None
    level: float | None = None

    def describe(self, format_amount: Callable[[float], str]) -> str:
        """Return the pattern and its precedent as a short phrase."""
        if self.precedent is None:
            return self.reason.description
        return f"{self.reason.description}; {_PRECEDENTS[self.precedent].format(level=format_amount(self.level or 0))}"
