"""The time left for one resource of one target. This module does not import numpy."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import TYPE_CHECKING

from incident_commander._facts.forecasting.result import Prediction, Status
from incident_commander.api.quantity import humanize_bytes
from incident_commander.api.statement import Forecast

if TYPE_CHECKING:  # A dataclass evaluates its annotations, which would run a lazy import.
    from incident_commander._facts.forecasting.lifetimes import Lifetime

RESIZE_COOLDOWN_SECONDS = 6 * 3600
"""The assumed time until a storage provider accepts another resize of a volume."""
_SAFE_HORIZONS = 2
"""A risk passes only well beyond the horizon, so that an Incident does not flap."""


@dataclass(frozen=True, slots=True)
class SeriesRunway:
    """The forecast for one series. ``resized`` is True if its limit grew within the resize cooldown."""

    name: str
    prediction: Prediction
    current: float
    limit: float | None
    lowest: float
    resized: bool = False
    samples: tuple[float, ...] = ()
    """The recent values at 15-second steps, oldest first. A longer scrape interval repeats them."""
    oom_killed: bool = False
    """True if this container was recently OOM-killed at this limit, in any pod of the target."""
    is_collected: bool = False
    """True for a heap's size after garbage collection, which has no spikes and rises in steps."""
    labels: Mapping[str, str] = field(default_factory=dict, compare=False)
    lifetimes: Sequence[Lifetime] = field(default=(), compare=False)
    """The workload's containers, current and past, if the series was compared with them."""

    @property
    def headroom(self) -> float:
        """The amount left below the limit."""
        return max(0.0, (self.limit or 0) - self.current)

    @property
    def exhausted_at(self) -> float:
        """The expected exhaustion in Unix seconds, or infinity."""
        return self.prediction.exhaustion.expected if self.prediction.exhaustion else math.inf


@dataclass(frozen=True, slots=True)
class Runway:
    """The forecasts for a target's series, such as one per pod. ``gap`` describes missing data."""

    resource: str
    at: datetime
    horizon_seconds: float
    series: tuple[SeriesRunway, ...] = ()
    unit: str = ""
    gap: str = ""
    healthy: bool | None = None
    measures_target: bool = False
    """True for a built-in resource whose series were selected by the target's own name or pods."""
    claim_bytes: float = 0.0
    renewed: bool = False
    """True if the certificate in the Secret that the target mounts is valid well beyond the horizon."""

    @property
    def at_risk(self) -> SeriesRunway | None:
        """The series that runs out first, unless that is well beyond the horizon."""
        safe_after = self.at.timestamp() + _SAFE_HORIZONS * self.horizon_seconds
        return min((s for s in self.series if s.exhausted_at <= safe_after), key=lambda s: s.exhausted_at, default=None)

    @property
    def has_passed(self) -> bool:
        """Whether every series was measured and is safe."""
        return not self.missing_data and self.at_risk is None

    @property
    def missing_data(self) -> str:
        """The reason why a series has no forecast, or an empty string."""
        reasons = (s.prediction.reason.description for s in self.series if s.prediction.status is Status.NO_FORECAST)
        return self.gap or next(reasons, "")

    def to_forecast(self) -> Forecast:
        """Summarise the most urgent series for the Incident's status."""
        series = self.at_risk
        if series is None or (exhaustion := series.prediction.exhaustion) is None:
            message = f"no forecast for {self.resource}: {self.missing_data}"
            if self.has_passed:
                message = f"{self.resource} is not expected to run out within {format_runway(self.horizon_seconds)}"
            return Forecast(abstained=not self.has_passed, series=self.resource, message=message[:1024], at=self.at)
        times = (exhaustion.expected, exhaustion.earliest, exhaustion.latest)
        expected, low, high = (max(0, round(time - self.at.timestamp())) for time in times)
        name = f"{self.resource} of {series.name}"[:512] if series.name else self.resource
        message = f"{name} runs out in {format_runway(expected)}" if expected else f"{name} has run out"
        if low < high:
            message += f" (80% interval: {format_runway(low)} to {format_runway(high)})"
        current, limit = self._format(series.current if series.limit else None), self._format(series.limit)
        growth = series.prediction.growth_per_second
        return Forecast(
            abstained=False,
            series=name,
            current=current,
            limit=limit,
            headroom=repr(series.headroom),
            slope_per_hour=self._format(growth and growth * 3600),
            exhaustion_seconds=expected,
            exhaustion_low_seconds=low,
            exhaustion_high_seconds=high,
            at=self.at,
            message=f"{message}; {current} of {limit} used, {series.prediction.describe(self._format)}"
            if limit
            else message,
        )

    def _format(self, value: float | None) -> str:
        if value is None:
            return ""
        return humanize_bytes(value) if self.unit == "bytes" else f"{value:.6g}"


def format_runway(seconds: float) -> str:
    """Format a time span in minutes, hours or days."""
    if seconds < 5400:
        return f"{math.ceil(seconds / 60)} min"
    return f"{seconds / 3600:.1f} h" if seconds < 172800 else f"{seconds / 86400:.1f} days"
