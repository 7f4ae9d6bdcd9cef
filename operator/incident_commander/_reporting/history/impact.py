"""Estimates of an Incident's user impact and cost from metrics. Pure; missing data is reported as unknown."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from incident_commander._core.ports import Series
from incident_commander.api.impact import SOURCE_ALERT, SOURCE_INCIDENT, Estimate, Impact
from incident_commander.api.service_profile import ServiceProfile

DEFAULT_ERROR_RATIO = 0.01
"""The error ratio that is tolerated if the service has no objective."""
LOOKBACK = timedelta(minutes=30)
"""How far before the first alert to look for user impact."""
_MINUTE = 60.0
_MAX_ESTIMATE = 999_999_999_999_999.0
_UNCOUNTED = "Failed requests are not counted, because no known request metric covers this workload and period."
"""An alert's own series may still be plotted beside the impact, so this must not deny all metrics."""


@dataclass(frozen=True, slots=True)
class Signals:
    """Service metrics sampled every ``step`` seconds. None means not queried or unavailable; empty means no data."""

    step: int
    errors: Sequence[Series] | None = None
    """Error ratio per serving workload or pod."""
    rate: Sequence[Series] = ()
    """Requests per second, by the same labels."""
    latency: Sequence[Series] = ()
    """Latency in milliseconds."""
    unready: Sequence[Series] = ()
    """Fraction of pods that were not ready."""


@dataclass(frozen=True, slots=True)
class _Sample:
    """One sample. ``lost`` is the error ratio, None if unmeasured; ``affected`` is True if users were affected."""

    at: float
    lost: float | None
    affected: bool
    has_requests: bool
    """True if ``lost`` comes from request metrics and is not inferred from pod readiness."""


def estimate_impact(
    started_at: datetime, until: datetime, signals: Signals, profile: ServiceProfile | None, *, alerted: bool = True
) -> Impact:
    """Estimate the impact from the first alert, or from the earlier start of user impact, to ``until``."""
    name, by_hand = (profile.metadata.name, profile.spec.by_hand) if profile is not None else ("", None)
    samples = _select_incident_samples(_build_samples(signals, profile), started_at.timestamp(), until.timestamp())
    if not samples:
        minutes = _estimate_unmeasured_minutes(started_at, until, alerted=alerted)
        unknown = [_UNCOUNTED]
        return Impact(since=started_at, until=until, minutes=minutes, profile=name, by_hand=by_hand, unknown=unknown)
    affected = [sample for sample in samples if sample.affected]
    expected = max(len(samples), int((until.timestamp() - samples[0].at) / signals.step))
    missing = (expected - len(samples)) * signals.step / _MINUTE
    affected_minutes = len(affected) * signals.step / _MINUTE
    margin = signals.step / _MINUTE if affected else 0.0
    since = datetime.fromtimestamp(samples[0].at, UTC) if affected else started_at
    has_requests = any(sample.has_requests for sample in samples)
    criterion = _describe_impact_criterion(profile) if has_requests else "no pod was ready"
    result = Impact(
        since=since,
        until=until,
        minutes=_estimate(
            affected_minutes,
            (max(0.0, affected_minutes - margin), affected_minutes + margin + missing),
            "min",
            f"{len(affected)} of {len(samples)} samples, {signals.step} s each, in which {criterion}",
            "Prometheus",
        ),
        profile=name,
        by_hand=by_hand,
    )
    error_ratios = [sample.lost for sample in samples if sample.lost is not None]
    if not error_ratios:
        return result.model_copy(update={"unknown": [_UNCOUNTED]})
    worst = max(samples, key=lambda sample: (sample.lost or 0.0, sample.has_requests))
    peak_text = f"{max(error_ratios):.0%} of requests failed" if worst.has_requests else "no pod was ready"
    result = _add_estimates(result, error_ratios, signals.step, missing, profile, peak_text)
    if not all(sample.has_requests for sample in samples):
        caveat = "Request metrics do not cover the whole period; time without a ready pod counts as a full outage."
        return result.model_copy(update={"failed": None, "unknown": [*result.unknown, caveat]})
    return result


def _add_estimates(
    result: Impact,
    error_ratios: Sequence[float],
    step: int,
    missing: float,
    profile: ServiceProfile | None,
    peak_text: str,
) -> Impact:
    """Add the estimates that derive from the error ratio: failed requests, users, cost and error budget."""
    outage = sum(error_ratios) * step / _MINUTE
    """The equivalent duration of a full outage, in minutes."""
    peak = max(error_ratios)
    max_outage = outage + missing * peak + step / _MINUTE * peak
    mean = sum(error_ratios) / len(error_ratios) * 100
    parts: dict[str, Estimate] = {
        "failed": _estimate(
            mean,
            (min(error_ratios) * 100, peak * 100),
            "%",
            f"mean of {len(error_ratios)} samples; the worst had {peak:.0%}",
            "Prometheus",
        )
    }
    unknown = []
    source = f"ServiceProfile {result.profile}"
    spec = profile.spec if profile is not None else None
    if spec is None:
        unknown.append("No ServiceProfile defines the number of users or the cost per minute.")
    if spec is not None and spec.users is not None:
        affected_users = spec.users * peak
        formula = f"{peak_text} at worst, with {spec.users} users at a time"
        parts["users"] = _estimate(
            affected_users, (spec.users * mean / 100, spec.users), "users", formula, source, places=0
        )
    if spec is not None and spec.cost is not None:
        price = float(spec.cost.per_minute)
        basis = f" ({spec.cost.basis})" if spec.cost.basis else ""
        formula = f"{spec.cost.per_minute} {spec.cost.currency} a minute{basis}, for {outage:.2f} min of full outage"
        bounds = (price * max(0.0, outage - step / _MINUTE * peak), price * max_outage)
        parts["money"] = _estimate(price * outage, bounds, spec.cost.currency, formula, source, places=2)
    if spec is not None and spec.objective is not None:
        allowed = (100 - float(spec.objective.percent)) / 100 * spec.objective.window_days * 24 * 60
        if allowed > 0:
            formula = (
                f"{outage:.2f} min of full outage ÷ {allowed:.1f} min that {spec.objective.percent}% "
                f"in {spec.objective.window_days} days allow, with even traffic"
            )
            bounds = (outage / allowed * 100, max_outage / allowed * 100)
            parts["error_budget"] = _estimate(outage / allowed * 100, bounds, "% of the error budget", formula, source)
    return result.model_copy(update={**parts, "unknown": unknown})


def _build_samples(signals: Signals, profile: ServiceProfile | None) -> list[_Sample]:
    """Return one sample for each timestamp that has error or readiness data."""
    objective = profile.spec.objective if profile is not None else None
    tolerated = (100 - float(objective.percent)) / 100 if objective is not None else DEFAULT_ERROR_RATIO
    max_latency = objective.max_latency_milliseconds if objective is not None else None
    weights = {_get_label_set(series): dict(series.points) for series in signals.rate}
    error_ratios = _average_by_time(
        signals.errors or (),
        lambda series, at: weights.get(_get_label_set(series), {}).get(at, 0.0) if weights else 1.0,
    )
    latency, unready = (
        _average_by_time(signals.latency, _weigh_equally),
        _average_by_time(signals.unready, _weigh_equally),
    )
    samples = []
    for at in sorted({*error_ratios, *unready}):
        none_ready = unready.get(at, 0.0) >= 1.0
        ratio = 1.0 if none_ready else error_ratios.get(at)
        too_slow = max_latency is not None and latency.get(at, 0.0) > max_latency
        samples.append(
            _Sample(
                at,
                ratio,
                none_ready or too_slow or (ratio is not None and ratio > tolerated),
                ratio is not None and ratio == error_ratios.get(at),
            )
        )
    return samples


def _average_by_time(all_series: Sequence[Series], weight: Callable[[Series, float], float]) -> dict[float, float]:
    """Return the weighted mean of the series at each timestamp."""
    sums: dict[float, tuple[float, float]] = {}
    for series in all_series:
        for at, value in series.points:
            factor, total = weight(series, at), sums.get(at, (0.0, 0.0))
            sums[at] = (total[0] + factor * value, total[1] + factor)
    return {at: total / factor for at, (total, factor) in sums.items() if factor > 0}


def _weigh_equally(series: Series, at: float) -> float:
    return 1.0


def _get_label_set(series: Series) -> frozenset[tuple[str, str]]:
    return frozenset(series.labels.items())


def _select_incident_samples(samples: Sequence[_Sample], started_at: float, until: float) -> list[_Sample]:
    """Return the samples from the alert onwards, plus the unbroken run of affected samples before it."""
    before = [sample for sample in samples if sample.at < started_at]
    first = next((index for index in range(len(before), 0, -1) if not before[index - 1].affected), None)
    # Impact that fills the whole lookback predates this Incident and is not attributed to it.
    lead_in = before[first:] if first is not None else []
    return [*lead_in, *(sample for sample in samples if started_at <= sample.at <= until)]


def _describe_impact_criterion(profile: ServiceProfile | None) -> str:
    objective = profile.spec.objective if profile is not None else None
    threshold = f"{100 - float(objective.percent):.4g}%" if objective is not None else f"{DEFAULT_ERROR_RATIO:.0%}"
    max_latency = objective.max_latency_milliseconds if objective is not None else None
    latency_clause = f", or they took more than {max_latency} ms" if max_latency is not None else ""
    return f"more than {threshold} of requests failed{latency_clause}, or no pod was ready"


def _estimate_unmeasured_minutes(started_at: datetime, until: datetime, *, alerted: bool) -> Estimate:
    minutes = max(0.0, (until - started_at).total_seconds() / _MINUTE)
    period, source = ("the alert fired", SOURCE_ALERT) if alerted else ("the Incident was open", SOURCE_INCIDENT)
    return _estimate(minutes, (0.0, minutes), "min", f"time in which {period}; user impact is unknown", source)


def _estimate(
    value: float, bounds: tuple[float, float], unit: str, formula: str, source: str, *, places: int = 1
) -> Estimate:
    """Build an Estimate with its value and bounds clamped and formatted to ``places`` decimals."""
    shown, low, high = (f"{min(max(0.0, number), _MAX_ESTIMATE):.{places}f}" for number in (value, *bounds))
    return Estimate(value=shown, low=low, high=high, unit=unit, formula=formula, source=source)
