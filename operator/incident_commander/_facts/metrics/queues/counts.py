"""Read a queue's backlog, and count its messages in intervals that do not overlap."""

import math
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from itertools import chain, pairwise

from incident_commander._core.ports import Metrics, Query, Series
from incident_commander._facts.metrics.queues.sources import QueueSource
from incident_commander._facts.metrics.requests.counts import (
    MAX_GAP_SECONDS,
    MAX_INTERVALS,
    Scrape,
    deduplicate_scrapes,
)
from incident_commander._facts.metrics.requests.expressions import SCRAPE_LABELS, add_label
from incident_commander._facts.metrics.requests.sources import PROFILE, Matchers
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.promql.queue_catalogue import CLOUDWATCH_SECONDS, Exporter, Family, Metric, Shape, Terms
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher, Selector
from incident_commander.errors import QueryRefused

QUEUE_COUNTS = "queue_counts"
MIN_MESSAGES = 10
"""A backlog of this size is never a failure."""
_PART = "queue_part"
_PROCESS_LABELS = ("pod", "instance")
_MAX_COMMIT_SECONDS, _MAX_CACHE_SECONDS = 600, 60
_MAX_COUNT_SKEW = 3
"""How many messages may pass between the readings of two series in one scrape."""

_Points = dict[float, float]


@dataclass(frozen=True, slots=True)
class QueueInterval:
    """A queue's state at ``end``, and its messages since the previous interval. None means unknown."""

    end: float
    backlog: float | None = None
    """The messages that wait or are in progress."""
    consumed: float | None = None
    produced: float | None = None
    dead_lettered: float | None = None
    """The messages that failed or were rejected. They are not among ``consumed``."""
    consumers: float | None = None
    oldest_seconds: float | None = None
    seconds: float = 0.0
    """The time that the counts cover. It exceeds the step if scrapes are less frequent."""
    is_repeated: bool = False
    """Whether the scrape may have returned a cached backlog."""
    committed_ratio: float | None = None
    """The fraction of the active partitions whose offsets moved, each weighted by how often it does."""
    unreported_seconds: float = 0.0
    """How much consumption may be missing at ``end``, because it is reported less often than it is scraped."""
    period_seconds: int = 0
    """If set, the counts are estimated from the sums of a period of this length, and the backlog summarises it."""
    delay_seconds: int = 0
    """How long after ``end`` the interval may first be readable."""


async def read_queue(
    metrics: Metrics, source: QueueSource, start: datetime, end: datetime, step_seconds: int = 15
) -> list[QueueInterval]:
    """Return an interval for each step with a sample after ``start`` and by ``end``, in order.

    Steps are aligned, so every reader gets the same counts. A late sample is dated to the time that it describes.
    Sends one query. Raises ``MetricsUnavailable``.
    """
    query = build_queue_query(source, step_seconds)
    first, last = start.timestamp() // step_seconds + 1, end.timestamp() // step_seconds
    if last < first:
        return []
    if last - first >= MAX_INTERVALS:
        raise QueryRefused(f"cannot read a queue in more than {MAX_INTERVALS} intervals; use a longer step")
    since, until = (datetime.fromtimestamp(index * step_seconds, UTC) for index in (first, last))
    return build_intervals(source, await metrics.query_range(query, since, until, step_seconds), step_seconds)


def build_queue_query(source: QueueSource, step_seconds: int) -> Query:
    """Build the range query whose result ``build_intervals`` reads."""
    parts = _Expressions(source, step_seconds).iter_parts()
    return Query(QUEUE_COUNTS, " or ".join(add_label(part, _PART, name) for name, part in parts))


def _iter_counts(family: Family) -> Iterator[tuple[str, Sequence[Terms]]]:
    yield from (("consumed", family.consumed), ("produced", family.produced), ("dead", family.dead_lettered))


@dataclass(frozen=True, slots=True)
class _Expressions:
    source: QueueSource
    step: int

    def iter_parts(self) -> Iterator[tuple[str, str]]:
        """Yield the name and PromQL of each part of the query."""
        family, (waiting, *in_progress) = self.source.family, self.source.family.backlog
        backlog = self._format_gauge(waiting)
        if family.liveness:
            alive = self._format_current((Matcher(METRIC_NAME, "=", family.liveness), *self.source.scope))
            backlog += f" or 0 * max({alive} == 1)"
        yield "clock", "vector(time())"
        yield "backlog", backlog
        yield "previous", f"max(timestamp({_format(self.source.select(waiting))} offset {self.step}s))"
        yield from ((f"in_progress/{metric.name}", self._format_gauge(metric)) for metric in in_progress)
        for name, gauge in (("consumers", family.consumers), ("oldest", family.oldest)):
            if gauge:
                yield name, self._format_gauge(gauge)
        counters = [m for _, options in _iter_counts(family) for terms in options for m in terms]
        yield from ((metric.name, self._format_count(metric)) for metric in counters)
        if family.partition_label:
            yield "committed", self._format_commits(family.consumed[0][0])
        firsts = [terms[0] for _, options in _iter_counts(family) for terms in options]
        selectors = map(self.source.select, (waiting, *firsts))
        continued = " or ".join(f"{self._format_current(s)} and {self._format_previous(s)}" for s in selectors)
        yield "continued", f"count {self._format_grouping()} ({continued})"

    def _format_current(self, matchers: Matchers) -> str:
        return f"last_over_time({_format(matchers)}[{self.step}s])"

    def _format_previous(self, matchers: Matchers) -> str:
        return f"last_over_time({_format(matchers)}[{MAX_GAP_SECONDS}s] offset {self.step}s)"

    def _format_grouping(self) -> str:
        return f"by ({tree.format_names(*_PROCESS_LABELS, *SCRAPE_LABELS)})"

    def _format_gauge(self, metric: Metric) -> str:
        """Add up the partitions. Several exporters or scrapes repeat the same value."""
        family, current = self.source.family, self._format_current(self.source.select(metric))
        if metric.shape is Shape.TIMESTAMP:
            return f"time() - min({current} > 0) >= 0"
        if family.name == PROFILE:
            return f"max(sum {self._format_grouping()} ({current} >= 0))"
        return f"sum(max by ({family.partition_label}) ({current} >= 0))"

    def _format_commits(self, offset: Metric) -> str:
        selector, total = self.source.select(offset), f"sum {self._format_grouping()}"
        commits = f"changes({_format(selector)}[{_MAX_COMMIT_SECONDS}s])"
        moved = f"{self._format_current(selector)} != bool {self._format_previous(selector)}"
        return f"{total} ({commits} * ({moved})) / {total} ({commits})"

    def _format_count(self, metric: Metric) -> str:
        selector = self.source.select(metric)
        current, previous = self._format_current(selector), self._format_previous(selector)
        if metric.shape is Shape.PERIOD_SUM:
            return self._format_gauge(metric)
        if metric.shape is Shape.OFFSET:
            return f"sum {self._format_grouping()} (clamp_min(({current} >= 0) - ({previous} >= 0), 0))"
        # A series that is new or was reset has counted from zero.
        return f"sum {self._format_grouping()} ({current} - {previous} >= 0 or {current})"


def _format(matchers: Matchers) -> str:
    return tree.format_node(Selector(matchers))


def build_intervals(source: QueueSource, results: Sequence[Series], step_seconds: int) -> list[QueueInterval]:
    """Convert the result of ``build_queue_query``. There is one interval for each step with a backlog."""
    family, parts = source.family, _merge_parts(source.family, results)
    stamps, period = parts["previous"].values(), source.period_seconds
    is_backdated = bool(period and stamps) and not any(stamp % CLOUDWATCH_SECONDS for stamp in stamps)
    samples = period / CLOUDWATCH_SECONDS if family.backlog[0].shape is Shape.SUMMED_GAUGE else 1
    intervals: list[QueueInterval] = []
    for at in sorted(parts["backlog"]):
        if at in parts["previous"] and at not in parts["continued"] and family.consumed:
            continue  # The counters of this step's scrape are duplicates, or have just been relabelled.
        if is_backdated and parts["previous"].get(at) == at - step_seconds and step_seconds < CLOUDWATCH_SECONDS:
            continue  # Prometheus 2 includes a sample at the start of a range.
        scraped = math.ceil(parts["previous"].get(at, 0) / step_seconds) * step_seconds
        since = intervals[-1].end if intervals else scraped
        backlog = parts["backlog"][at] + sum(parts[f"in_progress/{m.name}"].get(at, 0) for m in family.backlog[1:])
        interval = QueueInterval(
            at,
            backlog / samples,
            consumers=parts["consumers"].get(at),
            oldest_seconds=parts["oldest"].get(at),
            period_seconds=period,
            delay_seconds=source.delay_seconds,
        )
        if at - since <= max(MAX_GAP_SECONDS + period, step_seconds):
            consumed, produced, dead = (
                _count(source, options, parts, since, at) for _, options in _iter_counts(family)
            )
            is_unattended = interval.consumers == 0 and all(before.consumers == 0 for before in intervals[-1:])
            if consumed and is_unattended and family.consumed[0][0].shape is Shape.OFFSET:
                consumed = None  # Only a reset moves the offsets of a group without members.
            interval = replace(
                interval,
                consumed=consumed,
                produced=produced,
                dead_lettered=dead,
                seconds=at - since,
                committed_ratio=parts["committed"].get(at),
            )
            if intervals and not is_backdated:
                interval = replace(interval, is_repeated=_is_repeated(intervals, interval))
        intervals.append(interval)
    # CloudWatch's timestamp is the start of a period. A scrape's is later than the period's end.
    shift = min([period, *(i.seconds for i in intervals if i.seconds)]) if is_backdated else -source.delay_seconds
    return [replace(interval, end=interval.end + shift) for interval in intervals] if shift else intervals


def _is_repeated(earlier: Sequence[QueueInterval], interval: QueueInterval) -> bool:
    """Return True if no series has changed, or the backlog should have. RabbitMQ caches it, but not its counters."""
    before = earlier[-1]
    if before.backlog != interval.backlog:
        return False
    if (interval.backlog or 0) > MIN_MESSAGES and interval.produced is not None and not interval.period_seconds:
        expected = interval.backlog or 0  # Walk back, and compare each earlier backlog with what the counts imply.
        for later, older in pairwise(chain([interval], reversed(earlier))):
            expected -= (later.produced or 0) - (later.consumed or 0) - (later.dead_lettered or 0)
            if abs(expected - (older.backlog or 0)) > _MAX_COUNT_SKEW:
                return True
            if interval.end - older.end >= _MAX_CACHE_SECONDS:
                break
    # An unchanged counter adds nothing, and an unchanged sum keeps its rate.
    pairs = (before.consumed, interval.consumed), (before.produced, interval.produced), (0, interval.dead_lettered)
    scale = interval.seconds / before.seconds if interval.period_seconds and before.seconds else 0
    return all(math.isclose((a or 0) * scale, b or 0) for a, b in pairs)


def _merge_parts(family: Family, results: Sequence[Series]) -> Mapping[str, _Points]:
    """Return each part's values by time, counting a message once however often its exporter is scraped."""
    # VictoriaMetrics replaces the points of the last 30 s by copies of an earlier one, which then shows the wrong time.
    copied = {at for s in results if s.labels.get(_PART) == "clock" for at, value in s.points if abs(at - value) >= 1}
    counted = {m.name for _, options in _iter_counts(family) for terms in options for m in terms}
    per_scrape = set() if family.period_seconds else {*counted, "committed", "continued"}
    parts: dict[str, _Points] = defaultdict(dict)
    processes: dict[tuple[str, ...], dict[tuple[str, ...], Scrape]] = defaultdict(lambda: defaultdict(dict))
    for series in results:
        name = series.labels.get(_PART, "")
        points = {at: value for at, value in series.points if math.isfinite(value) and at not in copied}
        if name not in per_scrape:
            parts[name] |= points
            continue
        process, scrape = (tuple(series.labels.get(n, "") for n in names) for names in (_PROCESS_LABELS, SCRAPE_LABELS))
        scrapes = processes[() if family.exporter is Exporter.STANDALONE else process]
        for at, value in points.items():
            scrapes[(*process, *scrape)].setdefault(at, {})[name] = value
    for scrapes in processes.values():
        # After a monitoring outage or a relabelling, series look new but hold the totals of a lifetime.
        continued = {key: {at: row for at, row in rows.items() if "continued" in row} for key, rows in scrapes.items()}
        for at, row in _follow_one_scrape(continued).items():
            for name, value in row.items():
                parts[name][at] = parts[name].get(at, 0.0) + value
    return parts


def _follow_one_scrape(scrapes: Mapping[tuple[str, ...], Scrape]) -> Scrape:
    """Deduplicate the scrapes. Another scrape's step right next to the followed one's repeats its messages."""
    followed = scrapes[min(scrapes, key=lambda key: (-len(scrapes[key]), key))]
    times = sorted(followed)
    period = min((later - earlier for earlier, later in pairwise(times)), default=0)
    return {
        at: row
        for at, row in deduplicate_scrapes(scrapes).items()
        if not times or at in followed or not times[0] - period < at < times[-1] + period
    }


def _count(
    source: QueueSource, options: Sequence[Terms], parts: Mapping[str, _Points], since: float, at: float
) -> float | None:
    """Return the messages that the first option with series counted after ``since`` and by ``at``."""
    family = source.family
    terms = next((terms for terms in options if any(parts[metric.name] for metric in terms)), None)
    if terms is None and options is family.consumed and source.has_consumption:
        terms = options[0]
    if terms is None:
        return None
    values = [value for metric in terms for time, value in parts[metric.name].items() if since < time <= at]
    if terms[0].shape is Shape.PERIOD_SUM:
        return values[-1] * (at - since) / source.period_seconds if values else None
    # The exporter of the backlog drops a counter with its channel or worker. A client's counter may just be unscraped.
    is_dropped = terms[0].shape is Shape.COUNTER and family.exporter is not Exporter.CLIENTS
    return math.fsum(values) if values or (is_dropped and at in parts["continued"]) else None
