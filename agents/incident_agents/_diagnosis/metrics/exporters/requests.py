"""Convert request histograms, summaries and counters from libraries, meshes and gateways into readings."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise

import numpy as np

from incident_agents._diagnosis.case import group_by
from incident_agents._diagnosis.metrics.exporters.series import (
    ByMetric,
    Conversions,
    Labels,
    Reading,
    Recorded,
    build_reading,
    divide_series,
    group_by_subject,
    sum_rates,
)
from incident_agents._diagnosis.metrics.measures import Measure, get_millisecond_factor
from incident_commander._facts.metrics.requests.catalogue import (
    FAMILIES,
    GRPC_FAILURE_NAMES,
    GRPC_FAILURE_NUMBERS,
    Status,
)
from incident_commander._lazy_regex import compile_lazily

_REQUEST_METRIC = compile_lazily(r"http|rpc|request|response|_rq(?:_|$)|handling|latency", re.IGNORECASE)
_EXCLUDED_METRIC = compile_lazily(
    r"client|^(?:apiserver|etcd|kubelet|workqueue|rest_client|scheduler|scrape|prometheus|go|jvm|process|storage|cloud)_"
    r"|_(?:size|bytes)(?:_|$)|in_flight|active",
    re.IGNORECASE,
)
_PART = compile_lazily(r"_(?P<part>bucket|sum|count)$")
_COUNTER = compile_lazily(
    r"(?:requests?|handled|response|responses|_rq|_rq_xx|requests_received|calls)(?:_total)?$", re.IGNORECASE
)
_STATUSES = (
    *(status for family in FAMILIES for status in family.statuses),
    Status("outcome", "SERVER_ERROR"),
    Status("grpc_status", GRPC_FAILURE_NUMBERS),
)
_ANY_FAILURE = f"5..|SERVER_ERROR|failure|{GRPC_FAILURE_NAMES}|ResourceExhausted"
_FAILURES = {
    s.label: re.compile(f"{s.failure}|{_ANY_FAILURE}|{8 if s.failure == GRPC_FAILURE_NUMBERS else 0}")
    for s in _STATUSES
}
"""By status label. A bundle may hold any metric, so every spelling is accepted. Diagnosis also counts overload (gRPC
status 8) and broken connections (HTTP status 0)."""
_QUANTILE = 0.9


_Family = defaultdict[str, list[Recorded]]
"""The series of one histogram or summary, keyed by bucket, sum, count or quantile."""


def iter_request_readings(metrics: ByMetric) -> Conversions:
    """Yield request rate and error ratio readings, plus latency for histograms and summaries."""
    families: dict[str, _Family] = {}
    for metric, series in metrics.items():
        part = _PART.search(metric)
        base = metric[: part.start()] if part is not None else metric
        quantile = part is None and any("quantile" in s.labels for s in series)
        if not _REQUEST_METRIC.search(base) or _EXCLUDED_METRIC.search(base):
            continue
        if part is not None or quantile:
            family = families.setdefault(base, defaultdict(list))
            family[part["part"] if part is not None else "quantile"] += series
        elif _COUNTER.search(metric) and _is_counter(metric, series):
            yield [metric], list(_derive_rates(series))
    for base, family in families.items():
        if family.keys() & {"bucket", "quantile", "count"}:
            names = [base if part == "quantile" else f"{base}_{part}" for part in family]
            counted = family["count"] or [s for s in family["bucket"] if _upper_bound(s) == float("inf")]
            yield names, [*_derive_latencies(base, family), *_derive_rates(counted)]


def _is_counter(metric: str, series: Sequence[Recorded]) -> bool:
    """Return True if the metric only increases, apart from resets. A name without ``_total`` may be a rate."""
    if metric.endswith("_total"):
        return True
    steps = [b[1] - a[1] for s in series for a, b in pairwise(s.series.points)]
    return sum(step < 0 for step in steps) * 20 <= len(steps)


def _derive_latencies(base: str, family: _Family) -> Iterator[Reading]:
    """Yield each subject's latency: the mean if sum and count exist, otherwise p90 or the nearest quantile."""
    unit = get_millisecond_factor(base)
    sums, counts, buckets, quantiles = (
        group_by_subject(family[part]) for part in ("sum", "count", "bucket", "quantile")
    )
    for subject in dict.fromkeys((*sums, *buckets, *quantiles)):
        points: list[tuple[float, float]] = []
        source: Recorded | None = None
        if subject in sums and subject in counts:
            points, source = divide_series(sum_rates(sums[subject]), sum_rates(counts[subject])), sums[subject][0]
        elif subject in buckets:
            points, source = _histogram_quantile(buckets[subject]), buckets[subject][-1]
        elif subject in quantiles:
            source = min(quantiles[subject], key=lambda s: abs(_parse_number(s.labels.get("quantile")) - _QUANTILE))
            points = list(source.series.points)
        if source is not None and points:
            factor = unit or (1e3 if _is_in_seconds(buckets.get(subject, ())) else 1.0)
            scaled = [(t, v * factor) for t, v in points]
            yield build_reading([source], Measure.LATENCY, scaled, "ms")


def _is_in_seconds(buckets: Sequence[Recorded]) -> bool:
    """Return True if the bucket bounds of a histogram without a unit are plausible as seconds."""
    finite = [b for s in buckets if (b := _upper_bound(s)) != float("inf")]
    return bool(finite) and max(finite) <= 120 and min(finite) < 1


def _derive_rates(series: Sequence[Recorded]) -> Iterator[Reading]:
    """Yield each workload's request rate and, if the counters have a status label, its error ratio."""
    for group in group_by_subject(series).values():
        if not (total := sum_rates(group)):
            continue
        yield build_reading(group, Measure.REQUESTS, total, "requests per second")
        errors = [s for s in group if _is_error(s.labels)]
        if any(key in s.labels for s in group for key in _FAILURES):
            failed = dict(sum_rates(errors))
            yield build_reading(
                errors or group, Measure.ERRORS, [(t, failed.get(t, 0.0) / v) for t, v in total if v > 0], "ratio"
            )


def _is_error(labels: Labels) -> bool:
    """Return True if the HTTP or gRPC status label shows a server-side failure or a broken connection."""
    return any(_FAILURES[key].fullmatch(value) for key, value in labels.items() if key in _FAILURES)


def _upper_bound(bucket: Recorded) -> float:
    return _parse_number(bucket.labels.get("le"))


def _parse_number(text: str | None) -> float:
    try:
        return float((text or "").replace("+Inf", "inf"))
    except ValueError:
        return float("inf")


def _histogram_quantile(series: Sequence[Recorded]) -> list[tuple[float, float]]:
    """Compute p90 per interval by linear interpolation within buckets, like ``histogram_quantile``."""
    by_bound = group_by(series, _upper_bound)
    bounds = sorted(by_bound)
    if len(bounds) < 2 or bounds[-1] != float("inf"):
        return []
    bucket_rates = [dict(sum_rates(by_bound[b])) for b in bounds]
    points = []
    for at, total in sorted(bucket_rates[-1].items()):
        if total <= 0:
            continue
        cumulative = np.maximum.accumulate([g.get(at, 0.0) for g in bucket_rates])
        n = int(np.searchsorted(cumulative, _QUANTILE * total))
        if n >= len(bounds) - 1:
            points.append((at, bounds[-2]))
            continue
        low, below = (bounds[n - 1], float(cumulative[n - 1])) if n else (0.0, 0.0)
        within = float(cumulative[n]) - below
        points.append((at, low + (bounds[n] - low) * ((_QUANTILE * total - below) / within if within > 0 else 1.0)))
    return points
