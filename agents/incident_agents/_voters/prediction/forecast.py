"""Forecasts derived from usage series. Pure."""

import math
from dataclasses import dataclass

from incident_agents._voters.prediction.trend import MIN_POINTS, Trend, fit_trend
from incident_agents._voters.prediction.usage import UsageSeries, list_usage_series
from incident_agents._voters.wording import format_duration
from incident_commander._facts.forecasting.forecaster import forecast_usage
from incident_commander._facts.forecasting.result import Reason
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.causes import Cause
from incident_commander.api.quantity import humanize_bytes
from incident_commander.api.statement import Citation, CitationKind, Diagnosis, Forecast

HORIZON_SECONDS = 24 * 3600.0
"""Linear extrapolation is unreliable beyond this horizon."""
MIN_USAGE_RATIO = 0.5
"""A series that is not growing and is below this fraction of its limit gets no forecast."""
_MEMORY_CAUSES = frozenset({Cause.MEMORY_LEAK, Cause.MEMORY_LIMIT_TOO_LOW})
_VOLUME_CAUSES = frozenset({Cause.VOLUME_FULL})


@dataclass(frozen=True, slots=True)
class Outlook:
    """A usage series, its trend (None with too few points) and the seconds until it reaches its limit.

    ``earliest`` and ``latest`` bound the interval. None means not within a day.
    """

    usage: UsageSeries
    trend: Trend | None
    expected: float | None = None
    earliest: float | None = None
    latest: float | None = None

    @property
    def uncertain(self) -> bool:
        """Whether the slope's sign is uncertain while the worst case reaches the limit within a day."""
        return self.trend is not None and not self.trend.sign_is_certain and self.earliest is not None


def project_usage(usage: UsageSeries, limit: float | None = None) -> Outlook:
    """Project when the series reaches ``limit``, which defaults to its current limit."""
    fit = fit_trend(usage.points)
    if fit is None:
        return Outlook(usage, None)
    headroom = (usage.limit if limit is None else limit) - fit.level
    return Outlook(
        usage,
        fit,
        _seconds_until_full(headroom, fit.slope),
        _seconds_until_full(headroom, fit.high),
        _seconds_until_full(headroom, fit.low),
    )


def choose(evidence: Evidence, diagnosis: Diagnosis | None) -> Outlook | None:
    """Return the most urgent outlook, preferring the resource named by the top hypothesis.

    Return None if no series is near a limit or approaching one.
    """
    causes = {h.cause for h in diagnosis.hypotheses[:1]} if diagnosis is not None else set()
    outlooks = [project_usage(d) for d in list_usage_series(evidence)]
    if causes & (_MEMORY_CAUSES | _VOLUME_CAUSES):
        is_memory = bool(causes & _MEMORY_CAUSES)
        outlooks = [o for o in outlooks if bool(o.usage.container) == is_memory] or outlooks
    else:
        outlooks = [
            o
            for o in outlooks
            if o.usage.limit_reached or o.usage.usage_ratio >= MIN_USAGE_RATIO or o.expected is not None
        ]
    return min(outlooks, key=_rank_urgency) if outlooks else None


def build_forecast(evidence: Evidence, diagnosis: Diagnosis | None) -> Forecast | None:
    """Return the Forecast, or None if no series is relevant to the Incident."""
    projection = choose(evidence, diagnosis)
    if projection is None:
        return None
    usage, fit = projection.usage, projection.trend
    citation = Citation(
        kind=CitationKind.METRIC,
        ref=usage.query[:1024],
        path=usage.ref[:1024],
        value=f"{usage.current:.0f} bytes of {usage.limit:.0f}",
    )
    base = Forecast(
        abstained=True,
        series=usage.name[:1024],
        current=humanize_bytes(usage.current),
        limit=humanize_bytes(usage.limit),
        evidence=[citation],
    )
    now = usage.points[-1][0]
    prediction = forecast_usage(usage.points, usage.limit, now=now, horizon_seconds=HORIZON_SECONDS)
    if (exhaustion := prediction.exhaustion) and (rate := prediction.growth_per_second):
        times = (exhaustion.expected, exhaustion.earliest, exhaustion.latest)
        projection = Outlook(usage, fit, *(at - now if at - now <= HORIZON_SECONDS else None for at in times))
        return _complete_forecast(base, projection, rate, f"growing by {_format_hourly_rate(rate)}")
    if prediction.reason is Reason.SAWTOOTH and not usage.limit_reached:
        message = f"{usage.name} is at {base.current} of {base.limit} and {prediction.reason.description}"
        return base.model_copy(update={"abstained": False, "message": message})
    # The trend that votes use also covers short series and crash loops, because it pools samples across restarts.
    if fit is None:
        message = f"{usage.name} has {len(usage.points)} samples; a trend needs {MIN_POINTS} consecutive samples"
        return base.model_copy(update={"message": message})
    slopes = (
        f"{_format_hourly_rate(fit.slope)} ({_format_hourly_rate(fit.low)} to {_format_hourly_rate(fit.high)} at 95 %)"
    )
    if projection.uncertain:
        message = f"{usage.name}: the trend {slopes} over {fit.points} points could be rising or falling"
        return base.model_copy(update={"message": message, "slope_per_hour": _format_hourly_rate(fit.slope)})
    return _complete_forecast(base, projection, fit.slope, slopes)


def _complete_forecast(base: Forecast, projection: Outlook, slope: float, growth: str) -> Forecast:
    return base.model_copy(
        update={
            "abstained": False,
            "slope_per_hour": _format_hourly_rate(slope),
            "exhaustion_seconds": _truncate_seconds(projection.expected),
            "exhaustion_low_seconds": _truncate_seconds(projection.earliest),
            "exhaustion_high_seconds": _truncate_seconds(projection.latest),
            "message": (
                f"{base.series} is at {base.current} of {base.limit}, {growth}: {_describe_exhaustion(projection)}"
            ),
        }
    )


def _seconds_until_full(headroom: float, slope: float) -> float | None:
    """Return the seconds until growth uses up the headroom, or None if that does not happen within a day."""
    if headroom <= 0:
        return 0.0
    if slope <= 0 or headroom / slope > HORIZON_SECONDS or not math.isfinite(headroom / slope):
        return None
    return headroom / slope


def _rank_urgency(projection: Outlook) -> tuple[float, bool, float]:
    """Return a sort key: soonest exhaustion first, then series that already hit their limit, then the fullest."""
    seconds_left = projection.expected if projection.expected is not None else math.inf
    return seconds_left, not projection.usage.limit_reached, -projection.usage.usage_ratio


def _describe_exhaustion(projection: Outlook) -> str:
    if projection.expected is None:
        return "the limit is not reached within a day"
    if projection.expected == 0:
        return "the limit is reached"
    soonest = format_duration(projection.earliest) if projection.earliest is not None else "?"
    latest = format_duration(projection.latest) if projection.latest is not None else "more than a day"
    return f"the limit is reached in {format_duration(projection.expected)} ({soonest} to {latest})"


def _format_hourly_rate(slope: float) -> str:
    return f"{humanize_bytes(slope * 3600)}/h"


def _truncate_seconds(seconds: float | None) -> int | None:
    return None if seconds is None else int(seconds)
