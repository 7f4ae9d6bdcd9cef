"""Count a source's requests in intervals that do not overlap.

``increase`` extrapolates and misses the first sample of a series, which holds a pod's first errors. These queries
subtract consecutive samples instead.
"""

import math
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from incident_commander._core.ports import Metrics, Query, Series
from incident_commander._facts.metrics.requests.catalogue import PROBE_STATUS, Shape
from incident_commander._facts.metrics.requests.expressions import add_label, format_settled, list_scrape_labels
from incident_commander._facts.metrics.requests.sources import WITH_CLIENT_ERRORS, Matchers, RequestSignal, Source
from incident_commander._facts.metrics.symptoms.tree import format_names
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher
from incident_commander.errors import QueryRefused

MAX_INTERVALS = 1440
MAX_GAP_SECONDS = 300
_PART = "request_part"

Scrape = dict[float, dict[str, float]]
"""The parts of the query's result for one scrape of one exporter, by time."""


@dataclass(frozen=True, slots=True)
class Interval:
    """The requests that were scraped in the step before ``end``. ``pod`` is empty if the source names no pods."""

    end: float
    pod: str
    requests: float
    failures: float
    latency_seconds: float = 0.0
    """The total duration of ``timed`` requests."""
    timed: float = 0.0
    client_errors: float = 0.0
    """The 4xx responses, which are not among ``requests``."""


async def read_counts(
    metrics: Metrics, source: Source, start: datetime, end: datetime, step_seconds: int = 15
) -> list[Interval]:
    """Return the intervals that end after ``start`` and by ``end``, in order. Steps without a scrape are omitted.

    Intervals end at multiples of the step, so every reader gets the same counts. Sends one query.
    Raises ``MetricsUnavailable``.
    """
    first, last = start.timestamp() // step_seconds + 1, end.timestamp() // step_seconds
    if last < first:
        return []
    if last - first >= MAX_INTERVALS:
        raise QueryRefused(f"cannot count requests in more than {MAX_INTERVALS} intervals; use a longer step")
    since, until = (datetime.fromtimestamp(index * step_seconds, UTC) for index in (first, last))
    promql = " or ".join(add_label(part, _PART, name) for name, part in _iter_parts(source, step_seconds))
    results = await metrics.query_range(Query("request_counts", promql), since, until, step_seconds)
    return _build_intervals(source, results)


def _iter_parts(source: Source, step: int) -> Iterator[tuple[str, str]]:
    labels = (source.pod_label, "instance", *list_scrape_labels(source))
    by = f"by ({format_names(*dict.fromkeys(filter(None, labels)))})"

    def current(matchers: Matchers, function: str = "last") -> str:
        return source.format_call(f"{function}_over_time", matchers, f"[{step}s]")

    def previous(matchers: Matchers) -> str:
        return source.format_call("last_over_time", matchers, f"[{MAX_GAP_SECONDS}s] offset {step}s")

    def increase(*selectors: Matchers) -> str:
        # The alternatives share their exclusions, which are too long to repeat.
        short = [tuple(m for m in selector if m.operator != "!~") for selector in selectors]
        served = tuple(m for m in selectors[0] if m.operator == "!~" or m.label == METRIC_NAME)
        # A series that is new or was reset has counted from zero.
        deltas = " or ".join(f"{current(s)} - {previous(s)} >= 0 or {current(s)}" for s in short)
        return f"sum {by} (({deltas}) and {current(served)})"

    everything = (Matcher(METRIC_NAME, "=", source.metric),)
    yield "clock", "vector(time())"
    yield "continued", f"count {by} ({current(everything)} and {previous(everything)})"
    if source.shape is Shape.PROBE:
        probes = current(source.requests, "count")
        yield "requests", f"sum {by} ({probes})"
        yield "failures", f"sum {by} ({probes} - {current(source.requests, 'sum')})"
        status = current((Matcher(METRIC_NAME, "=", PROBE_STATUS),))
        if not source.name.endswith(WITH_CLIENT_ERRORS):
            failed = f"{probes} - {current(source.requests, 'sum')}"
            yield "refused_probes", f"sum {by} (({failed}) and {status} >= 400 < 500)"
    else:
        yield "requests", increase(source.requests)
        yield "failures", increase(*source.failures)
        if source.client_errors:
            yield "client_errors", increase(*source.client_errors)
    if source.latency and RequestSignal.LATENCY in source.signals:
        if source.shape is Shape.COUNTERS:
            yield "latency", increase(source.latency)
            yield "timed", increase(source.timed)
        else:
            guard = f" and {format_settled(source)}" if source.shape is Shape.MOVING_AVERAGE else ""
            yield "gauge", f"max {by} ({current(source.latency, 'avg')}{guard})"


def _build_intervals(source: Source, results: Sequence[Series]) -> list[Interval]:
    exporters: dict[tuple[str, str], dict[tuple[str, ...], Scrape]] = defaultdict(lambda: defaultdict(dict))
    # VictoriaMetrics replaces the points of the last 30 s by copies of an earlier one, which then shows the wrong time.
    copied = {at for s in results if s.labels.get(_PART) == "clock" for at, value in s.points if abs(at - value) >= 1}
    for series in (series for series in results if series.labels.get(_PART) != "clock"):
        labels = series.labels
        scrapes = exporters[labels.get(source.pod_label, ""), labels.get("instance", "")]
        scrape = scrapes[tuple(labels.get(label, "") for label in list_scrape_labels(source))]
        for at, value in series.points:
            if math.isfinite(value) and at not in copied:
                scrape.setdefault(at, {})[labels.get(_PART, "")] = value
    monitored = {at for series in results if series.labels.get(_PART) == "continued" for at, _ in series.points}
    rows = defaultdict(list)
    for (pod, _), scrapes in exporters.items():
        for index, (at, parts) in enumerate(sorted(deduplicate_scrapes(scrapes).items())):
            # After a monitoring outage or a relabelling, series look new but hold the totals of a lifetime.
            is_new_exporter = index == 0 and any(0 <= at - seen <= MAX_GAP_SECONDS for seen in monitored)
            if "continued" in parts or is_new_exporter:
                rows[at, pod].append(_convert_parts(parts, source.seconds_per_unit))
    return [Interval(at, pod, *map(math.fsum, zip(*rows[at, pod], strict=True))) for at, pod in sorted(rows)]


def deduplicate_scrapes(scrapes: Mapping[tuple[str, ...], Scrape]) -> Scrape:
    """Follow the most complete scrape, and others only beyond its ends. Each sees a request at a different time."""
    merged: Scrape = {}
    for key in sorted(scrapes, key=lambda key: (-len(scrapes[key]), key)):
        first, last = min(merged, default=math.inf), max(merged, default=-math.inf)
        merged |= {at: parts for at, parts in scrapes[key].items() if not first <= at <= last}
    return merged


def _convert_parts(parts: Mapping[str, float], seconds_per_unit: float) -> tuple[float, ...]:
    requests, failures, latency, timed = (parts.get(name, 0.0) for name in ("requests", "failures", "latency", "timed"))
    refused = parts.get("refused_probes", 0.0)
    requests, failures = requests - refused, failures - refused
    if "gauge" in parts:
        latency, timed = parts["gauge"] * requests, requests
    return max(requests, failures), failures, latency * seconds_per_unit, timed, parts.get("client_errors", refused)
