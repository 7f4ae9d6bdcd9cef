"""Trip the circuit breaker of a namespace or of the cluster. Resets are manual."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, PatchType
from incident_commander._facts.kube import fields
from incident_commander._fixes.guards.guard import Breaker, PastAttempt
from incident_commander._fixes.guards.past_attempts import FAILURE_OUTCOMES, has_failed
from incident_commander._fixes.guards.stops import (
    BREAKER_CONFIG_MAP,
    StopRecord,
    encode_stop,
    parse_stops,
    scope_key,
    select_scope,
)
from incident_commander.api import kinds
from incident_commander.api.incident import StepOutcome
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import ATTEMPTS_FAILED
from incident_commander.errors import AlreadyExists, Conflict, NotFound

_MAX_CONFLICT_RETRIES = 4
_SUCCESS_OUTCOMES = frozenset({StepOutcome.APPLIED})


@dataclass(frozen=True, slots=True)
class BreakerRule:
    """The trip threshold: ``failures`` of the last ``attempts`` attempts within ``window`` failed or were undone."""

    failures: int = 3
    attempts: int = 5
    window: timedelta = timedelta(hours=1)


@dataclass(frozen=True, slots=True)
class RecentAttempts:
    """The recent attempts, and the failures among them. An undo requested by a user is treated as a failure."""

    last: Sequence[PastAttempt]
    failures: Sequence[PastAttempt]


def select_recent_attempts(
    history: Sequence[PastAttempt], *, now: datetime, reset_at: datetime | None, rule: BreakerRule
) -> RecentAttempts:
    """Return the most recent finished attempts within the window and since the last reset."""
    since = now - rule.window
    if reset_at is not None:
        since = max(since, reset_at)
    finished = sorted(
        (p for p in history if p.attempt.finished_at is not None and p.attempt.finished_at > since),
        key=lambda p: p.attempt.finished_at or now,
    )
    last = [p for p in finished if p.attempt.outcome in FAILURE_OUTCOMES | _SUCCESS_OUTCOMES][-rule.attempts :]
    return RecentAttempts(last, list(filter(has_failed, last)))


def select_attempts(
    history: Sequence[PastAttempt], state: Breaker, scope: str | None, *, now: datetime, rule: BreakerRule
) -> RecentAttempts:
    """Select the attempts that count towards a namespace's breaker, or the cluster's if ``scope`` is None.

    The cluster's breaker counts only the latest failure of each namespace, so one team cannot trip it. Proposed fixes
    count towards no breaker, so a proposer can neither trip one nor dilute the Runbooks' failures.
    """

    def is_after_reset(past: PastAttempt) -> bool:
        reset_at = state.namespaces.get(_get_namespace(past), Breaker()).reset_at
        return reset_at is None or (past.attempt.finished_at or now) > reset_at

    history = [past for past in history if not past.attempt.fix_proposal]
    attempts = sorted(filter(is_after_reset, history), key=lambda past: past.attempt.finished_at or now)
    if scope is None:
        failures = {_get_namespace(past): past for past in attempts if has_failed(past)}
        attempts = [*(past for past in attempts if not has_failed(past)), *failures.values()]
    else:
        attempts = [past for past in attempts if _get_namespace(past) == scope]
    return select_recent_attempts(attempts, now=now, reset_at=state.reset_at, rule=rule)


def find_trips(
    history: Sequence[PastAttempt], state: Breaker, *, now: datetime, rule: BreakerRule
) -> dict[str | None, str]:
    """Return the reason for each breaker that must trip, by namespace. The cluster's key is None."""
    recent = [past for past in history if now - (past.attempt.finished_at or now) < rule.window]
    failing = sorted({_get_namespace(past) for past in recent if has_failed(past)})
    breakers: dict[str | None, Breaker] = {name: state.namespaces.get(name, Breaker()) for name in failing}
    breakers[None] = state
    return {
        scope: reason
        for scope, breaker in breakers.items()
        if not is_tripped_by_failures(breaker)
        and (reason := _explain_trip(select_attempts(recent, state, scope, now=now, rule=rule), rule))
    }


def is_tripped_by_failures(breaker: Breaker) -> bool:
    """Return True if the breaker is tripped other than by emergency stops, which must not hide failed fixes."""
    return any(not stop.by for stop in breaker.stops) if breaker.stops else breaker.tripped


def _get_namespace(past: PastAttempt) -> str:
    return past.incident.partition("/")[0]


def _explain_trip(recent: RecentAttempts, rule: BreakerRule) -> str | None:
    """Describe the failed attempts if there are enough to trip the circuit breaker, otherwise return None."""
    if len(recent.failures) < rule.failures:
        return None
    names = ", ".join(f"{p.incident} ({_describe_outcome(p)})" for p in recent.failures)
    return f"{len(recent.failures)} of the last {len(recent.last)} {ATTEMPTS_FAILED}: {names}"[:1000]


def simulate_undo(history: Sequence[PastAttempt], undone: PastAttempt, now: datetime) -> list[PastAttempt]:
    """Return the history as it would be after undoing the given attempt."""
    others = [p for p in history if (p.incident_uid, p.attempt.id) != (undone.incident_uid, undone.attempt.id)]
    attempt = undone.attempt.model_copy(update={"outcome": StepOutcome.UNDONE, "finished_at": now})
    return [*others, replace(undone, attempt=attempt)]


def _describe_outcome(past: PastAttempt) -> str:
    if past.attempt.reason == Reason.NOT_TAKEN_BACK:
        return "failed and left in place"
    undone = past.undone_by and past.attempt.outcome is StepOutcome.UNDONE
    return f"undone by {past.undone_by}" if undone else past.attempt.outcome.value


async def trip(cluster: Cluster, namespace: str, reason: str, now: datetime, scope: str | None = None) -> None:
    """Trip the breaker of the namespace ``scope``, or of the cluster. ``namespace`` is the operator's."""
    stop = StopRecord("", now, reason)
    for _ in range(_MAX_CONFLICT_RETRIES):
        with suppress(Conflict, AlreadyExists):
            return await _add_stop(cluster, namespace, stop, scope)
    return await _add_stop(cluster, namespace, stop, scope)


async def _add_stop(cluster: Cluster, namespace: str, stop: StopRecord, scope: str | None) -> None:
    address = (kinds.CONFIG_MAP, namespace, BREAKER_CONFIG_MAP)
    try:
        stored = await cluster.get(*address)
    except NotFound:
        initial = {scope_key(key, scope): value for key, value in encode_stop({}, stop).items() if value is not None}
        body = {"metadata": {"name": BREAKER_CONFIG_MAP, "namespace": namespace}, "data": initial}
        await cluster.create(kinds.CONFIG_MAP, namespace, body, field_manager=FIELD_MANAGER_EXECUTOR)
        return
    current = select_scope(fields.strings(stored, "data"), scope)
    if any(not other.by for other in parse_stops(current)):
        return  # A concurrent undo has tripped it.
    data = encode_stop(current, stop)
    patch = {
        "metadata": {"resourceVersion": fields.text(stored, "metadata", "resourceVersion")},
        "data": {scope_key(key, scope): value for key, value in data.items()},
    }
    await cluster.patch(*address, patch, patch_type=PatchType.MERGE, field_manager=FIELD_MANAGER_EXECUTOR)
