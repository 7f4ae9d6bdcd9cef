"""What an Incident cost, from what was measured while it lasted. Pure: no series, no statement."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from fnmatch import fnmatchcase

from incident_commander.api.impact import SOURCE_ALERT, SOURCE_INCIDENT, Estimate, Impact
from incident_commander.api.meta import TargetRef
from incident_commander.api.service_profile import ServiceProfile
from incident_commander.ports import Series

TOLERATED = 0.01
"""Share of requests that may fail without anybody noticing, where no objective says another."""
BEFORE = timedelta(minutes=30)
"""How long before the first alert users may have felt it."""
_MINUTE = 60.0
_LARGEST = 999_999_999_999_999.0


@dataclass(frozen=True, slots=True)
class Signals:
    """What was measured every ``step`` seconds. None: it was not asked, or nobody answered; empty: there is no data."""

    step: int
    errors: Sequence[Series] | None = None
    """Share of requests that failed, by who answered."""
    rate: Sequence[Series] = ()
    """Requests per second, by the same labels."""
    latency: Sequence[Series] = ()
    """Milliseconds."""
    unready: Sequence[Series] = ()
    """Share of the pods that were not ready."""


@dataclass(frozen=True, slots=True)
class _Moment:
    """``lost``: share of requests that failed; None where requests are not measured. ``felt``: users noticed."""

    at: float
    lost: float | None
    felt: bool
    has_requests: bool
    """True if ``lost`` comes from request metrics and is not inferred from pod readiness."""


def profile_of(
    target: TargetRef | None, labels: Mapping[str, str], known: Sequence[ServiceProfile]
) -> ServiceProfile | None:
    """The profile of a target: one that names it goes before one that selects it, and that before one for all."""
    if target is None:
        return None
    found = []
    for profile in known:
        spec, wanted = profile.spec, profile.spec.selector.match_labels
        named = any(fnmatchcase(target.short, glob) for glob in spec.targets)
        if (
            profile.metadata.namespace == target.namespace
            and (named or not spec.targets)
            and wanted.items() <= labels.items()
        ):
            found.append(((not named, -len(wanted), profile.metadata.name), profile))
    return min(found, key=lambda pair: pair[0])[1] if found else None


def impact(
    began: datetime, until: datetime, signals: Signals, profile: ServiceProfile | None, *, alerted: bool = True
) -> Impact:
    """From the first alert, or from before it where users felt it then already, until it was over."""
    name, by_hand = (profile.metadata.name, profile.spec.by_hand) if profile is not None else ("", None)
    moments = _felt_since(_moments(signals, profile), began.timestamp(), until.timestamp())
    if not moments:
        minutes = _estimate_unmeasured_minutes(began, until, alerted=alerted)
        why = "Requests and pods were not measured, so how much failed is not known."
        return Impact(since=began, until=until, minutes=minutes, profile=name, by_hand=by_hand, unknown=[why])
    felt = [moment for moment in moments if moment.felt]
    expected = max(len(moments), int((until.timestamp() - moments[0].at) / signals.step))
    missing = (expected - len(moments)) * signals.step / _MINUTE
    spent = len(felt) * signals.step / _MINUTE
    either = signals.step / _MINUTE if felt else 0.0
    since = datetime.fromtimestamp(moments[0].at, UTC) if felt else began
    has_requests = any(moment.has_requests for moment in moments)
    criterion = _noticed(profile) if has_requests else "no pod was ready"
    found = Impact(
        since=since,
        until=until,
        minutes=_estimate(
            spent,
            (max(0.0, spent - either), spent + either + missing),
            "min",
            f"{len(felt)} of {len(moments)} samples, {signals.step} s each, in which {criterion}",
            "Prometheus",
        ),
        profile=name,
        by_hand=by_hand,
    )
    shares = [moment.lost for moment in moments if moment.lost is not None]
    if not shares:
        return found.model_copy(update={"unknown": ["Nobody measures requests, so how many failed is not known."]})
    worst = max(moments, key=lambda moment: (moment.lost or 0.0, moment.has_requests))
    peak_text = f"{max(shares):.0%} of requests failed" if worst.has_requests else "no pod was ready"
    found = _worth(found, shares, signals.step, missing, profile, peak_text)
    if not all(moment.has_requests for moment in moments):
        why = "Request metrics do not cover the whole period; time without a ready pod counts as a full outage."
        return found.model_copy(update={"failed": None, "unknown": [*found.unknown, why]})
    return found


def _worth(
    found: Impact, shares: Sequence[float], step: int, missing: float, profile: ServiceProfile | None, peak_text: str
) -> Impact:
    """What follows from the share of requests that failed."""
    outage = sum(shares) * step / _MINUTE
    """Minutes in which all would have failed, to the same effect."""
    peak = max(shares)
    most = outage + missing * peak + step / _MINUTE * peak
    mean = sum(shares) / len(shares) * 100
    parts: dict[str, Estimate] = {
        "failed": _estimate(
            mean,
            (min(shares) * 100, peak * 100),
            "%",
            f"mean of {len(shares)} samples; the worst had {peak:.0%}",
            "Prometheus",
        )
    }
    unknown = []
    source = f"ServiceProfile {found.profile}"
    spec = profile.spec if profile is not None else None
    if spec is None:
        unknown.append("No ServiceProfile says how many use it, and what a minute costs.")
    if spec is not None and spec.users is not None:
        hit = spec.users * peak
        formula = f"{peak_text} at worst, with {spec.users} users at a time"
        parts["users"] = _estimate(hit, (spec.users * mean / 100, spec.users), "users", formula, source, places=0)
    if spec is not None and spec.cost is not None:
        price = float(spec.cost.per_minute)
        basis = f" ({spec.cost.basis})" if spec.cost.basis else ""
        formula = f"{spec.cost.per_minute} {spec.cost.currency} a minute{basis}, for {outage:.2f} min of full outage"
        bounds = (price * max(0.0, outage - step / _MINUTE * peak), price * most)
        parts["money"] = _estimate(price * outage, bounds, spec.cost.currency, formula, source, places=2)
    if spec is not None and spec.objective is not None:
        allowed = (100 - float(spec.objective.percent)) / 100 * spec.objective.window_days * 24 * 60
        if allowed > 0:
            formula = (
                f"{outage:.2f} min of full outage ÷ {allowed:.1f} min that {spec.objective.percent}% "
                f"in {spec.objective.window_days} days allow, with even traffic"
            )
            bounds = (outage / allowed * 100, most / allowed * 100)
            parts["error_budget"] = _estimate(outage / allowed * 100, bounds, "% of the error budget", formula, source)
    return found.model_copy(update={**parts, "unknown": unknown})


def _moments(signals: Signals, profile: ServiceProfile | None) -> list[_Moment]:
    """At each time of which anything is known."""
    objective = profile.spec.objective if profile is not None else None
    tolerated = (100 - float(objective.percent)) / 100 if objective is not None else TOLERATED
    slow = objective.max_latency_milliseconds if objective is not None else None
    weights = {_who(series): dict(series.points) for series in signals.rate}
    lost = _by_time(
        signals.errors or (), lambda series, at: weights.get(_who(series), {}).get(at, 0.0) if weights else 1.0
    )
    latency, unready = _by_time(signals.latency, _even), _by_time(signals.unready, _even)
    found = []
    for at in sorted({*lost, *unready}):
        nobody = unready.get(at, 0.0) >= 1.0
        share = 1.0 if nobody else lost.get(at)
        late = slow is not None and latency.get(at, 0.0) > slow
        found.append(
            _Moment(
                at,
                share,
                nobody or late or (share is not None and share > tolerated),
                share is not None and share == lost.get(at),
            )
        )
    return found


def _by_time(found: Sequence[Series], weight: Callable[[Series, float], float]) -> dict[float, float]:
    """The mean at each time, by how much each series counts."""
    sums: dict[float, tuple[float, float]] = {}
    for series in found:
        for at, value in series.points:
            counts, total = weight(series, at), sums.get(at, (0.0, 0.0))
            sums[at] = (total[0] + counts * value, total[1] + counts)
    return {at: total / counts for at, (total, counts) in sums.items() if counts > 0}


def _even(series: Series, at: float) -> float:
    return 1.0


def _who(series: Series) -> frozenset[tuple[str, str]]:
    return frozenset(series.labels.items())


def _felt_since(moments: Sequence[_Moment], began: float, until: float) -> list[_Moment]:
    """Those of the Incident: from the alert on, and as long before as users felt it without a break."""
    before = [moment for moment in moments if moment.at < began]
    first = next((place for place in range(len(before), 0, -1) if not before[place - 1].felt), None)
    # Felt for as long as is known: it was there before, and is not this Incident's alone.
    own = before[first:] if first is not None else []
    return [*own, *(moment for moment in moments if began <= moment.at <= until)]


def _noticed(profile: ServiceProfile | None) -> str:
    objective = profile.spec.objective if profile is not None else None
    share = f"{100 - float(objective.percent):.4g}%" if objective is not None else f"{TOLERATED:.0%}"
    slow = objective.max_latency_milliseconds if objective is not None else None
    late = f", or they took more than {slow} ms" if slow is not None else ""
    return f"more than {share} of requests failed{late}, or no pod was ready"


def _estimate_unmeasured_minutes(began: datetime, until: datetime, *, alerted: bool) -> Estimate:
    minutes = max(0.0, (until - began).total_seconds() / _MINUTE)
    period, source = ("the alert fired", SOURCE_ALERT) if alerted else ("the Incident was open", SOURCE_INCIDENT)
    return _estimate(
        minutes, (0.0, minutes), "min", f"time in which {period}; whether users felt it is not known", source
    )


def _estimate(
    value: float, bounds: tuple[float, float], unit: str, formula: str, source: str, *, places: int = 1
) -> Estimate:
    shown, low, high = (f"{min(max(0.0, number), _LARGEST):.{places}f}" for number in (value, *bounds))
    return Estimate(value=shown, low=low, high=high, unit=unit, formula=formula, source=source)
