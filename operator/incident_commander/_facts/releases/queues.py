"""Judge the release of a worker, which has no requests, by the consumption of its queues."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Metrics
from incident_commander._facts.metrics.workers.flows import assess_queue
from incident_commander._facts.metrics.workers.gather import find_queues, read_history
from incident_commander._facts.metrics.workers.health import QueueHealth
from incident_commander._facts.releases.judge import find_deadline
from incident_commander._facts.releases.passing import MIN_OBSERVATION
from incident_commander._facts.releases.release import Release
from incident_commander._facts.releases.verdict import Analysis, Reason, Verdict

_MARGIN = timedelta(minutes=1)
"""A failure is dated to the start of its first interval, and new pods need time to connect."""


async def analyse_worker_release(
    cluster: Cluster, metrics: Metrics, release: Release, now: datetime
) -> Analysis | None:
    """Return None if no consumption is counted. Raises ``ClusterError`` or ``MetricsUnavailable``."""
    end, queues = min(now, find_deadline(release)), []
    for source in await find_queues(cluster, metrics, release.workload, end):
        if source.has_consumption:
            intervals = await read_history(metrics, source, release.at, end)
            queues.append(assess_queue(source.queue, intervals, end.timestamp()))
    return judge_queues(release, queues, end) if queues else None


def judge_queues(release: Release, queues: Sequence[QueueHealth], at: datetime) -> Analysis:
    """Judge the queues' state at one time. An idle queue shows nothing. Pure."""
    completed_at = release.completed_at or at
    earliest, latest = (release.at - _MARGIN).timestamp(), (completed_at + _MARGIN).timestamp()
    measured = [queue for queue in queues if not queue.is_awaited(completed_at, _MARGIN)]
    for queue in measured if release.completed_at and at >= completed_at + _MARGIN else ():
        if queue.state.is_worker_failure and queue.is_lasting and earliest <= (queue.failing_since or 0) <= latest:
            return Analysis(Verdict.REGRESSED, Reason.CONSUMPTION_FELL, queue.describe(), decided_at=at)
    if failing := [queue for queue in queues if not queue.state.is_served]:
        reason, message = Reason.INCONCLUSIVE, failing[0].describe()
    elif at < completed_at + MIN_OBSERVATION:
        reason, message = Reason.OBSERVING, "a pass needs five minutes after the change has reached every pod"
    elif awaited := [queue for queue in queues if queue.is_awaited(completed_at, MIN_OBSERVATION)]:
        reason, message = Reason.INCONCLUSIVE, awaited[0].describe_wait()
    elif busy := [queue for queue in queues if queue.consumed_rate]:
        return Analysis(Verdict.GOOD, Reason.NO_REGRESSION, busy[0].describe(), decided_at=at)
    else:
        reason, message = Reason.LOW_TRAFFIC, "its queues are idle"
    if at < find_deadline(release):
        return Analysis(Verdict.PENDING, reason, message)
    return Analysis(Verdict.NOT_JUDGED, reason, message, decided_at=at)
