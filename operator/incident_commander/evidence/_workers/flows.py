"""Compare each interval of a queue with the time before it, and classify the latest ones. Pure.

The shortfall is a worker's error ratio: the fraction of the messages that were due and were not consumed. Messages are
due if they arrive, or if they wait and the usual rate would have served them. One that leaves the queue without being
consumed, by a purge, a TTL or dead-lettering, is never served.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import groupby, pairwise
from statistics import fmean, median_low

from incident_commander.evidence._queues.counts import QueueInterval
from incident_commander.evidence._workers.health import QueueHealth, QueueState

MIN_SHORTFALL = 0.1
_BASELINE_INTERVALS, _MIN_BASELINE_INTERVALS, _RECENT_INTERVALS = 20, 3, 3
_MIN_MESSAGES, _IN_PROGRESS_SECONDS, _MAX_SPREADS = 10, 5, 3
"""A backlog is normal up to its usual level plus this many messages, seconds of work or usual fluctuations."""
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
    """Compare each interval with the normal ones before it. Intervals with unknown counts are left out."""
    flows: list[Flow] = []
    normal: deque[Flow] = deque(maxlen=_BASELINE_INTERVALS)
    for flow in _iter_counted(intervals):
        usual = fmean(earlier.consumed_rate for earlier in normal) if normal else 0.0
        flow = replace(
            flow,
            usual_rate=usual if len(normal) >= _MIN_BASELINE_INTERVALS else None,
            is_waiting=flow.backlog > _find_backlog_limit(flow, normal, usual),
            is_shrinking=any(flow.backlog < earlier.backlog for earlier in flows[-_RECENT_INTERVALS:]),
        )
        flows.append(flow)
        if flow.is_served and not flow.is_waiting:
            normal.append(flow)
    return flows


def _iter_counted(intervals: Sequence[QueueInterval]) -> Iterator[Flow]:
    for before, interval in pairwise(intervals):
        consumed, seconds = interval.consumed, interval.seconds
        if consumed is None or interval.backlog is None or before.backlog is None or not seconds:
            continue
        growth = interval.backlog - before.backlog
        arrived = max(interval.produced or 0, consumed + (interval.dead_lettered or 0) + growth, 0)
        lost = arrived - consumed - growth
        if lost < max(_MIN_MESSAGES, _MIN_LOSS_RATIO * (consumed + lost)):
            lost = 0
        rates = consumed / seconds, arrived / seconds, lost / seconds
        yield Flow(interval.end, seconds, interval.backlog, growth, *rates, consumers=interval.consumers)


def _find_backlog_limit(flow: Flow, normal: Sequence[Flow], usual_rate: float) -> float:
    """Return the largest normal backlog. A queue can have a standing one, such as the lag between two commits."""
    if not flow.consumed_rate:
        return _MIN_MESSAGES
    if not normal:
        is_level = abs(flow.growth) < MIN_SHORTFALL * flow.consumed_rate * flow.seconds
        return flow.backlog if is_level else max(_MIN_MESSAGES, _IN_PROGRESS_SECONDS * flow.consumed_rate)
    level, spread = median_low(f.backlog for f in normal), median_low(abs(f.growth) for f in normal)
    return level + max(_MIN_MESSAGES, _IN_PROGRESS_SECONDS * usual_rate, _MAX_SPREADS * spread)


def assess_queue(queue: str, intervals: Sequence[QueueInterval], now: float) -> QueueHealth:
    """Classify a queue at a Unix time, from the intervals that had ended by then."""
    known = [interval for interval in intervals if interval.end <= now]
    if not known:
        return QueueHealth(queue, QueueState.UNKNOWN)
    backlog, flows = known[-1].backlog or 0.0, measure_flows(known)
    if now - known[-1].end > max(_MAX_SILENT_SECONDS, _MAX_MISSED_SCRAPES * known[-1].seconds):
        return QueueHealth(queue, QueueState.BROKER_DOWN, backlog)
    if not flows or flows[-1].end < known[-1].end:
        return QueueHealth(queue, QueueState.UNKNOWN, backlog)
    if (latest := flows[-1]).is_served:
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
