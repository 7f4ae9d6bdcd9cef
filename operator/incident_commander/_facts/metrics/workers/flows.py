"""Compare each interval of a queue with the time before it, and classify the latest ones. Pure.

The shortfall is a worker's error ratio: the fraction of the messages that were due and were not consumed. Messages are
due if they arrive, or if they wait and the usual rate would have served them. One that leaves the queue without being
consumed, by a purge, a TTL or dead-lettering, is never served.
"""

from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import groupby, pairwise
from statistics import fmean, median_low

from incident_commander._facts.metrics.queues.counts import MIN_MESSAGES, QueueInterval
from incident_commander._facts.metrics.queues.rhythm import merge_updates
from incident_commander._facts.metrics.workers.health import QueueHealth, QueueState

MIN_SHORTFALL = 0.1
_BASELINE_INTERVALS, _MIN_BASELINE_INTERVALS, _RECENT_INTERVALS = 20, 3, 3
_IN_PROGRESS_SECONDS, _MAX_SPREADS = 5, 3
"""A backlog is normal up to its usual level plus this many seconds of work or usual fluctuations."""
_MIN_UNEVEN_RATIO = 0.5
"""One interval may have half of the usual commits, if they fall unevenly between the scrapes."""
_MIN_LOSS_RATIO = 0.3
"""Less may be routine task failures, or counters that were sampled at different moments."""
_MIN_MISSED_MESSAGES = 15
_MAX_STALLED_RATIO = 0.1
_MIN_LASTING_SECONDS, _MIN_LASTING_SHORTFALL, _MIN_PERSISTENCE = 70, 0.2, 0.7
_MAX_SILENT_SECONDS, _MAX_MISSED_SCRAPES = 90, 3


@dataclass(frozen=True, slots=True)
class Flow:
    """One interval with known consumption. Rates are messages per second."""

    end: float
    seconds: float
    backlog: float
    growth: float
    consumed_rate: float
    arrival_rate: float
    lost_rate: float
    consumers: float | None
    unreported_seconds: float = 0.0
    is_committed: bool = False
    """Whether consumption shows only when offsets are committed."""
    usual_rate: float | None = None
    """None without enough normal intervals before this one."""
    is_waiting: bool = False
    """Whether the backlog is above its normal range."""
    is_shrinking: bool = False

    @property
    def shortfall(self) -> float:
        """The fraction of the due messages that were not consumed."""
        due = self.consumed_rate + self.lost_rate
        if self.is_waiting:
            if not self.consumed_rate:
                return 1.0
            due = max(due + max(self.growth, 0) / self.seconds, self.usual_rate or 0)
        return 1 - self.consumed_rate / due if due else 0.0

    @property
    def is_served(self) -> bool:
        """Whether the worker kept up, or reduced a backlog."""
        return self.shortfall < MIN_SHORTFALL and (self.is_shrinking or not self.is_waiting)


def measure_flows(intervals: Sequence[QueueInterval]) -> list[Flow]:
    """Compare each update of a queue with the normal ones before it. Those with unknown counts are left out."""
    flows: list[Flow] = []
    normal: deque[Flow] = deque(maxlen=_BASELINE_INTERVALS)
    before = None
    for counted in _iter_counted(merge_updates(intervals)):
        usual = _average([(earlier.consumed_rate, earlier.seconds) for earlier in normal]) if normal else 0.0
        flow = replace(
            counted,
            usual_rate=usual if len(normal) >= _MIN_BASELINE_INTERVALS else None,
            is_waiting=counted.backlog > _find_backlog_limit(counted, normal, usual),
            is_shrinking=any(counted.backlog < earlier.backlog for earlier in flows[-_RECENT_INTERVALS:]),
        )
        if before and flows[-1].is_served and flows[-1].is_waiting and not flow.is_served:
            flow = _even_out(before, flow)
        flows.append(flow)
        before = counted
        if flow.is_served and not flow.is_waiting:
            normal.append(flow)
    return flows


def _average(rates: Sequence[tuple[float, float]]) -> float:
    """Return the mean of rates, each with its duration."""
    return fmean([rate for rate, _ in rates], [seconds for _, seconds in rates])


def _even_out(before: Flow, flow: Flow) -> Flow:
    """Share the counts of two intervals of a shrinking backlog, if that explains why the later one fell short."""
    seconds = before.seconds + flow.seconds
    even = replace(
        flow,
        consumed_rate=_average([(f.consumed_rate, f.seconds) for f in (before, flow)]),
        growth=(before.growth + flow.growth) * flow.seconds / seconds,
    )
    return even if even.is_served and flow.consumed_rate >= _MIN_UNEVEN_RATIO * (flow.usual_rate or 0) > 0 else flow


def _iter_counted(intervals: Sequence[QueueInterval]) -> Iterator[Flow]:
    for before, interval in pairwise(intervals):
        consumed, seconds = interval.consumed, interval.seconds
        if consumed is None or interval.backlog is None or before.backlog is None or not seconds:
            continue
        growth = interval.backlog - before.backlog
        arrived = max(interval.produced or 0, consumed + (interval.dead_lettered or 0) + growth, 0)
        # A cached backlog still falls by the messages that were consumed in the interval before.
        surplus = 0 if before.produced is None else (before.consumed or 0) - before.produced
        lost = arrived - consumed - growth - max(0, surplus)
        if interval.period_seconds:  # Such a backlog is out of step with the counts, so these must confirm a loss.
            lost = min(lost, *((i.produced or 0) - (i.consumed or 0) for i in (before, interval)))
        if lost < max(MIN_MESSAGES, _MIN_LOSS_RATIO * (consumed + lost)):
            lost = 0
        rates = consumed / seconds, arrived / seconds, lost / seconds
        yield Flow(
            interval.end,
            seconds,
            interval.backlog,
            growth,
            *rates,
            consumers=interval.consumers,
            unreported_seconds=interval.unreported_seconds,
            is_committed=interval.committed_ratio is not None,
        )


def _find_backlog_limit(flow: Flow, normal: Sequence[Flow], usual_rate: float) -> float:
    """Return the largest normal backlog. A queue can have a standing one, such as the lag between two commits."""
    if not flow.consumed_rate:
        return MIN_MESSAGES
    seconds = _IN_PROGRESS_SECONDS + max(f.unreported_seconds for f in (flow, *normal))
    uncommitted = flow.is_committed * flow.seconds * (usual_rate or flow.consumed_rate)
    if not normal:
        is_level = abs(flow.growth) < MIN_SHORTFALL * flow.consumed_rate * flow.seconds
        return flow.backlog if is_level else max(MIN_MESSAGES, seconds * flow.consumed_rate, uncommitted)
    level, spread = median_low(f.backlog for f in normal), median_low(abs(f.growth) for f in normal)
    # The lag between two commits is half of its peak on average.
    return level + max(MIN_MESSAGES, seconds * usual_rate, _MAX_SPREADS * spread, min(uncommitted, 2 * level))


def assess_queue(queue: str, intervals: Sequence[QueueInterval], now: float) -> QueueHealth:
    """Classify a queue as of its newest update. ``now`` is a Unix time, and shows whether its samples have stopped."""
    known = [interval for interval in intervals if interval.end <= now]
    if not known:
        return QueueHealth(queue, QueueState.UNKNOWN)
    newest, flows = known[-1], measure_flows(known)
    if now - newest.end > newest.delay_seconds + max(_MAX_SILENT_SECONDS, _MAX_MISSED_SCRAPES * newest.seconds):
        return QueueHealth(queue, QueueState.BROKER_DOWN, newest.backlog or 0.0, is_silent=True)
    if not flows or any(interval.consumed is None for interval in known if interval.end > flows[-1].end):
        return QueueHealth(queue, QueueState.UNKNOWN, newest.backlog or 0.0)
    # A commit reports the work since the previous one, and an exporter may cache it for as long again.
    first = flows[-_RECENT_INTERVALS:][0] if flows[-1].is_committed else flows[-1]
    return replace(
        _assess_flows(queue, flows),
        measured=(first.end - first.seconds, flows[-1].end),
        pace_seconds=median_low(flow.seconds for flow in flows[-_RECENT_INTERVALS:]),
        delay_seconds=newest.delay_seconds,
    )


def _assess_flows(queue: str, flows: Sequence[Flow]) -> QueueHealth:
    latest, backlog = flows[-1], flows[-1].backlog
    if latest.is_served:
        state = QueueState.CATCHING_UP if latest.is_waiting else QueueState.STEADY
        return QueueHealth(queue, state, backlog, latest.consumed_rate, latest.usual_rate or 0, latest.arrival_rate)
    *earlier, failure = (list(run) for is_served, run in groupby(flows, lambda f: f.is_served) if not is_served)
    recent = (failure[1:] or failure)[-_RECENT_INTERVALS:]  # The first interval began before the failure.
    before = flows[: len(flows) - len(failure)][-_RECENT_INTERVALS:]
    consumers = [flow.consumers for flow in before if flow.consumers is not None]
    return QueueHealth(
        queue,
        _classify(failure, recent),
        backlog,
        consumed_rate=fmean(flow.consumed_rate for flow in recent),
        usual_rate=failure[0].usual_rate or 0,
        arrival_rate=fmean(flow.arrival_rate for flow in recent),
        failing_since=failure[0].end - failure[0].seconds,
        is_lasting=_is_lasting(failure, earlier),
        has_lost_consumers=latest.consumers is not None and latest.consumers < min(consumers, default=0),
        latest_arrival_rate=latest.arrival_rate,
    )


def _classify(failure: Sequence[Flow], recent: Sequence[Flow]) -> QueueState:
    """Tell a fall in consumption from a rise in arrivals. A burst may arrive at once, and its messages may be slow."""
    usual, seconds = failure[0].usual_rate, sum(flow.seconds for flow in failure)
    if usual is None or usual * seconds < _MIN_MISSED_MESSAGES:
        return QueueState.UNKNOWN
    consumed = fmean(flow.consumed_rate for flow in recent)
    if consumed <= _MAX_STALLED_RATIO * usual:
        is_frozen = len(failure) > 1 and not any(flow.arrival_rate or flow.consumed_rate for flow in failure[1:])
        return QueueState.BROKER_DOWN if is_frozen else QueueState.STALLED
    # A failed task may be published again, so lost messages are no sign of demand.
    demand = sum((flow.arrival_rate - flow.lost_rate) * flow.seconds for flow in failure) / seconds
    if usual - consumed > demand - usual:
        return QueueState.SLOWED if (usual - consumed) * seconds >= _MIN_MISSED_MESSAGES else QueueState.UNKNOWN
    return QueueState.OUTPACED


def _is_lasting(failure: Sequence[Flow], earlier: Sequence[Sequence[Flow]]) -> bool:
    """Weigh the intervals by their shortfall. One earlier failure may be an outage, but two are the worker's habit."""
    level = max(flow.shortfall for flow in failure[-_RECENT_INTERVALS:])
    if level < _MIN_LASTING_SHORTFALL or failure[-1].shortfall < _MIN_PERSISTENCE * level:
        return False
    pauses = sorted(sum(flow.seconds for flow in run) for run in earlier)[-2:-1]
    seconds = sum(flow.seconds * min(1, flow.shortfall / level) for flow in failure)
    return len(failure) >= _RECENT_INTERVALS and seconds >= max([_MIN_LASTING_SECONDS, *(2 * p for p in pauses)])
