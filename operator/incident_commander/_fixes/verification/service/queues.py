"""Judge a fix on its worker's queues. A shrinking backlog alone is no recovery. Pure."""

from collections.abc import Sequence, Set
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._facts.metrics.service.comparison import has_fewer_errors, score_requests
from incident_commander._facts.metrics.service.history import ServiceHistory, WorkloadHistory
from incident_commander._facts.metrics.symptoms.recovery import Course
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.metrics.workers.health import QueueHealth, QueueState
from incident_commander._fixes.verification.service.harm import Change, measure_before, measure_latest
from incident_commander._fixes.verification.symptom import QUEUE_OBSERVATION, SymptomVerdict, build_check
from incident_commander.api.incident import CheckResult

_MAX_TOLERATED_LOSS = 0.2
"""How much of its score a neighbour may lose to a worker that is catching up: half a second on a fast response."""
_ONSET_MARGIN = timedelta(seconds=30)
"""A failure is dated to the start of its first interval."""


def require_consumption(
    verdict: SymptomVerdict | None, queues: Sequence[Symptom], diagnosed: Set[str], written_at: datetime
) -> SymptomVerdict | None:
    """Lower a verdict, or supply one, unless the worker keeps up. ``queues`` are in order, worst first.

    The ``diagnosed`` queues showed the failure, so they must still be measured.
    """
    if verdict is not None and (verdict.check.result is CheckResult.FAIL or verdict.check.reason == Course.AWAITED):
        return verdict
    for symptom in queues:
        if symptom.queue and symptom.queue.is_awaited(written_at, QUEUE_OBSERVATION):
            return SymptomVerdict(build_check(Course.AWAITED, symptom.queue.describe_wait()))
        if symptom.queue and (course := _find_objection(symptom.queue, bool(symptom.fingerprint), written_at)):
            return SymptomVerdict(build_check(course, symptom.queue.describe()))
    if missing := diagnosed - {symptom.queue.queue for symptom in queues if symptom.queue}:
        return SymptomVerdict(build_check(Course.UNKNOWN, f"queue {min(missing)} has no metrics now"))
    return verdict


def _find_objection(health: QueueHealth, is_alerted: bool, written_at: datetime) -> Course | None:
    """Return the course of a queue that is not known to be served. One without an alert may be idle or in a burst."""
    if health.state is QueueState.STALLED or (health.state is QueueState.SLOWED and (is_alerted or health.is_lasting)):
        is_new = (health.failing_since or 0) >= (written_at - _ONSET_MARGIN).timestamp()
        if not health.is_lasting:
            return Course.UNKNOWN
        return Course.WORSE if is_new and not is_alerted else Course.UNCHANGED
    return Course.UNKNOWN if is_alerted and not (health.state.is_served and health.consumed_rate) else None


def is_catching_up(queues: Sequence[Symptom]) -> bool:
    """Return True if every alerted queue is served, and one still has a backlog."""
    states = {symptom.queue.state for symptom in queues if symptom.queue and symptom.fingerprint}
    return QueueState.CATCHING_UP in states and all(state.is_served for state in states)


def excuse_slowdowns(history: ServiceHistory, change: Change) -> ServiceHistory:
    """Leave out the other workloads that are at most slightly slower. Their extra load ends with the backlog."""

    def is_harmed(workload: WorkloadHistory) -> bool:
        own = ServiceHistory(history.now, workload)
        before, latest = measure_before(own, change).target, measure_latest(own).target
        old, new = (min(map(score_requests, w.requests), default=0.0) for w in (before, latest))
        return has_fewer_errors(latest, before) or old - new > _MAX_TOLERATED_LOSS

    return replace(history, callers=list(filter(is_harmed, history.callers)))
