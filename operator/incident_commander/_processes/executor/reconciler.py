"""The executor: the only identity that writes to workloads, and only with a valid certificate.

Level-triggered. An intent is stored before the first write and the outcome after the last, so that a crash at any point
resumes without acting twice.
"""

import asyncio
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime

import structlog

from incident_commander._core.ports import ChangeHistory, Clock, Cluster, NullTelemetry, Telemetry
from incident_commander._fixes.guards.gather import read_breaker
from incident_commander._fixes.guards.past_attempts import is_in_progress
from incident_commander._fixes.guards.recent_verdict import is_verdict_outdated
from incident_commander._processes.executor import breaker, gather, journal, record
from incident_commander._processes.executor.check import Denied, GuardDeferred, verify_plan
from incident_commander._processes.executor.claims import Claims
from incident_commander._processes.executor.clearance import MAX_READ_AGE, Clearance
from incident_commander._processes.executor.cluster import restrict_writes_to_leader
from incident_commander._processes.executor.delegated import follow_delegated
from incident_commander._processes.executor.gitops.context import GitContext, GitOpsSettings
from incident_commander._processes.executor.gitops.delivery import GitDelivery
from incident_commander._processes.executor.gitops.sources import SourceReader
from incident_commander._processes.executor.jobs import JobRunner
from incident_commander._processes.executor.ledger import Ledger
from incident_commander._processes.executor.locks import Locks
from incident_commander._processes.executor.partial_undo.run import undo_partly
from incident_commander._processes.executor.step_writer import AttemptSuperseded, StepWriter
from incident_commander._processes.executor.undo import explain_late_undo, note_undone, undo_last_attempt
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS, CustomFields
from incident_commander.api.gitops import Delivery
from incident_commander.api.incident import Attempt, GuardResult, Incident, Phase, StepOutcome
from incident_commander.api.jobs import PlannedJob
from incident_commander.api.plan import ActionName
from incident_commander.api.reasons import Reason
from incident_commander.errors import Conflict, Refusal, Unavailable

_log = structlog.get_logger(__name__)

LEDGER_SAVE_SECONDS = 2.0
"""Interval between saves of the ledger."""
_VERDICT_POLL_SECONDS = 5.0


@dataclass(frozen=True, slots=True)
class ExecutorSettings:
    """The operator's namespace, the disabled actions and the circuit breaker threshold."""

    operator_namespace: str = "incident-commander"
    disabled_actions: frozenset[ActionName] = frozenset()
    breaker: breaker.BreakerRule = field(default_factory=breaker.BreakerRule)
    gitops: GitOpsSettings = field(default_factory=GitOpsSettings)
    custom_fields: CustomFields = NO_CUSTOM_FIELDS
    reverts_objects: bool = False
    fix_proposals: bool = False


class Executor:
    """Reconciles Incidents concurrently, with at most one writer per target.

    ``_gate`` serialises guard evaluation and reservation, which makes locks, budgets and limits exact. ``term`` returns
    this process's leadership term, or 0 if it does not hold the Lease, in which case nothing is written.
    """

    def __init__(
        self,
        *,
        cluster: Cluster,
        clock: Clock,
        settings: ExecutorSettings | None = None,
        telemetry: Telemetry | None = None,
        term: Callable[[], int] = lambda: 1,
        history: ChangeHistory | None = None,
    ) -> None:
        self._telemetry: Telemetry = telemetry or NullTelemetry()
        self._clock = clock
        self._settings = settings or ExecutorSettings()
        self._term = term
        self._cluster = restrict_writes_to_leader(
            cluster, lambda: bool(self._term()), lambda obj: self.ledger.note(obj)
        )
        namespace, disabled = self._settings.operator_namespace, self._settings.disabled_actions
        self.ledger = Ledger(self._cluster, clock, namespace)
        self.claims = Claims()
        self._loaded_term = 0
        self._load_lock = asyncio.Lock()
        self._gate = asyncio.Lock()
        self._incident_locks, self._targets = Locks(), Locks()
        self._clearance = Clearance(
            self._cluster,
            clock,
            self.ledger,
            self.claims,
            self._gate,
            namespace,
            disabled,
            history,
            self._settings.custom_fields,
            self._settings.reverts_objects,
            self._settings.fix_proposals,
        )
        self._step_writer = StepWriter(self._cluster, clock, self._clearance, self._telemetry)
        git = self.git = GitContext(self._cluster, clock, self._settings.gitops)
        self._jobs = JobRunner(self._cluster, clock, self._clearance, self._telemetry)
        self.sources = SourceReader(git)
        self.delivery = GitDelivery(git, self._clearance, self._step_writer)
        self.wake: Callable[[str, str], None] | None = None
        """Callback that requeues a waiting Incident early when a slot becomes free."""
        self._queued: dict[tuple[str, str], None] = {}

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Execute or undo according to the Incident's phase, and return the requeue delay in seconds.

        Raises ``ClusterError`` if an API request fails; the caller retries.
        """
        async with self._incident_locks.hold([f"{namespace}/{name}"]):
            try:
                incident = await gather.read_incident(self._cluster, namespace, name)
            except Refusal as refusal:
                _log.error("Skipping an Incident that cannot be parsed", problem=str(refusal))
                return None
            if incident is None:
                self.ledger.record_deletion(f"{namespace}/{name}")
                return None
            delay = await self._advance(incident)
            if not _needs_follow_up(incident):
                return delay
            current = await gather.read_incident(self._cluster, namespace, name)
            poll = await self.delivery.follow(current) if current and _needs_follow_up(current) else None
            return poll if delay is None else delay

    async def _advance(self, incident: Incident) -> float | None:
        phase = incident.status.phase
        for last in incident.status.execution.attempts[-1:]:
            if last.job and (
                phase is Phase.ROLLING_BACK or last.outcome in (StepOutcome.INTENDED, StepOutcome.UNDOING)
            ):
                return await self._run_jobs(incident, last, last.job)
        started = [last for last in incident.status.execution.attempts[-1:] if last.outcome is StepOutcome.INTENDED]
        for attempt in incident.undo_attempts[-1:] if phase is Phase.ROLLING_BACK else started:
            if attempt.is_delegated:
                return await self._observe_approver(incident, attempt)
        if phase is Phase.EXECUTING:
            if _needs_follow_up(incident) and record.find_attempt(incident) is None:
                return record.CONTROLLER_POLL_SECONDS  # The previous attempt's pause and request end first.
            return await self._execute(incident)
        if phase is Phase.ROLLING_BACK or (phase.terminal and _has_abandoned_attempt(incident)):
            return await self._undo(incident)
        if phase.terminal and _has_undo_timed_out(incident):
            await note_undone(self._cluster, self._clock, incident)
        return None

    async def _run_jobs(self, incident: Incident, attempt: Attempt, job: PlannedJob) -> float | None:
        """Advance a custom fix or its undo. A running Job is followed in every phase."""
        await self._ensure_ledger_loaded()
        async with self._targets.hold(_list_lock_names(attempt)):
            delay = await self._jobs.advance(incident, attempt, job)
        if delay is None:
            self._wake_next()
            await self._trip_if_needed()
        return delay

    async def _observe_approver(self, incident: Incident, attempt: Attempt) -> float | None:
        """Record the writes that the approver makes, or their undo."""
        await self._ensure_ledger_loaded()
        delay = await follow_delegated(self._cluster, self._clearance.history, incident, attempt, self._clock.now())
        if delay is None:
            self._wake_next()
            await self._trip_if_needed()
        return delay

    async def sync_ledger(self) -> float:
        """Load the attempt history once per leadership term, save changes, and return the next delay in seconds."""
        await self._ensure_ledger_loaded()
        await self.ledger.save()
        return LEDGER_SAVE_SECONDS

    async def _ensure_ledger_loaded(self) -> None:
        """Load the attempt history once per leadership term, since another leader may have added to it.

        Raises ``Unavailable`` if this process does not hold the Lease.
        """
        async with self._load_lock:
            term = self._term()
            if not term:
                raise Unavailable("the executor no longer holds its Lease", reason="NotInCharge")
            if self._loaded_term != term:
                await self.ledger.load()
                self._loaded_term = term

    async def _execute(self, incident: Incident) -> float | None:
        """Start or resume the Incident's plan, and return the requeue delay in seconds, if any."""
        attempt = record.find_attempt(incident)
        if attempt is not None and attempt.outcome is not StepOutcome.INTENDED:
            return None
        await self._ensure_ledger_loaded()
        try:
            requeue_after = await (self._begin(incident) if attempt is None else self._resume(incident, attempt))
        except AttemptSuperseded:
            requeue_after = 0.0
        except GuardDeferred as deferral:
            if any(guard.reason == Reason.TOO_MANY_AT_ONCE for guard in deferral.guards):
                self._queued[str(incident.metadata.namespace), incident.metadata.name] = None
                return await self._wait(incident, deferral)
            requeue_after = await self._wait(incident, deferral)
        self._wake_next()
        return requeue_after

    async def _begin(self, incident: Incident) -> float | None:
        """Check the plan, reserve its targets, store the intent and execute the steps."""
        try:
            plan, attempt, cleared = await self._clearance.clear_plan(incident)
        except Denied as denied:
            return await self._refuse(incident, denied, denied.guards)
        except Refusal as refusal:
            return await self._refuse(incident, refusal, ())
        execution = record.with_attempt(incident.status.execution, attempt)
        guard_results = [guard for guard in cleared[-1].guards if guard.message]
        execution = execution.model_copy(update={"guards": guard_results[:32]})
        try:
            stored = await journal.store(self._cluster, incident, execution)
        except Conflict:
            self.ledger.release(incident, attempt)
            return 0.0
        async with self._targets.hold(_list_lock_names(attempt)):
            if plan.job or plan.is_delegated:
                return 0.0
            if plan.delivery:
                return await self.delivery.start(stored, plan, attempt, cleared[0])
            return await self._step_writer.execute(stored, plan, attempt, cleared[0])

    async def _resume(self, incident: Incident, attempt: Attempt) -> float | None:
        """Resume an attempt whose intent was stored by this process or a previous leader."""
        async with self._targets.hold(_list_lock_names(attempt)):
            if attempt.delivery and (delay := await self.delivery.await_deployment(incident, attempt)) is not None:
                return delay
            try:
                plan = await verify_plan(self._cluster, incident, self._clock.now(), self._clearance.history)
            except Refusal as refusal:
                await self._step_writer.settle(incident, attempt, refusal)
                return None
            if attempt.delivery and not record.is_deployed(attempt):
                return await self.delivery.start(incident, plan, attempt, None)
            return await self._step_writer.execute(incident, plan, attempt, None)

    async def _undo(self, incident: Incident) -> float | None:
        """Undo the last attempt, waiting only for a concurrent write to the same target."""
        requested_at = self._clock.now()
        async with self._targets.hold(_list_lock_names(*incident.undo_attempts[-1:])):
            if self._clock.now() - requested_at > MAX_READ_AGE:
                return 0.0
            if is_verdict_outdated(incident, requested_at) and not explain_late_undo(
                incident, incident.undo_attempts[-1], requested_at
            ):
                return await self._request_verdict(incident, requested_at)
            undo = (
                undo_partly
                if any(map(incident.is_partial_undo_due, incident.undo_attempts[-1:]))
                else undo_last_attempt
            )
            for step in await undo(self._cluster, self._clock, incident, self._clearance):
                self._telemetry.step_finished(step.action.value, step.outcome.value)
        self._wake_next()
        await self._trip_if_needed()
        return None

    async def _request_verdict(self, incident: Incident, now: datetime) -> float:
        """Record that the undo waits for the coordinator to measure the service again."""
        execution = incident.status.execution
        if execution.waiting_until is None or not is_verdict_outdated(incident, execution.waiting_until):
            with suppress(Conflict):
                await journal.store(self._cluster, incident, execution.model_copy(update={"waiting_until": now}))
        return _VERDICT_POLL_SECONDS

    def _wake_next(self) -> None:
        """Requeue the Incident that has waited longest for a concurrency slot."""
        if self.wake is not None and self._queued:
            key = next(iter(self._queued))
            del self._queued[key]
            self.wake(*key)

    async def _wait(self, incident: Incident, deferral: GuardDeferred) -> float | None:
        """Record the blocking guards if they have changed, and return the requeue delay in seconds."""
        execution, now = incident.status.execution, self._clock.now()
        recorded = [(guard.guard, guard.reason) for guard in execution.guards if not guard.allowed]
        unchanged = recorded == [(guard.guard, guard.reason) for guard in deferral.guards if not guard.allowed]
        if not unchanged or execution.waiting_until is None or execution.waiting_until <= now:
            execution = execution.model_copy(update={"waiting_until": deferral.until, "guards": deferral.guards[:32]})
            try:
                await journal.store(self._cluster, incident, execution)
            except Conflict:
                return 0.2
            self._count_denials(deferral.guards, "Waiting")
        return max(1.0, (deferral.until - now).total_seconds())

    async def _refuse(self, incident: Incident, refusal: Refusal, guards: Sequence[GuardResult]) -> float | None:
        """Record in the Incident's status that the plan was refused before any write, and why."""
        now = self._clock.now()
        _log.warning(str(refusal), incident=incident.key, step="check", reason=refusal.reason)
        self._count_denials(guards, "Refused")
        consensus, plan = incident.status.consensus, incident.status.plan
        attempt = record.refused_attempt(incident, now)
        attempt = record.finish(attempt, record.to_step_outcome(refusal), refusal.reason, str(refusal), now)
        if consensus.round == 0 or plan is None:
            return None
        execution = record.with_attempt(incident.status.execution, attempt)
        if guards:
            execution = execution.model_copy(update={"guards": list(guards)[:32]})
        if any(map(is_in_progress, self.ledger.history())):
            await self.ledger.save()  # The agents plan again at once, and must see a fix that made this plan stale.
        try:
            await journal.store(self._cluster, incident, execution)
        except Conflict:
            return 0.2
        return None

    def _count_denials(self, guards: Sequence[GuardResult], effect: str) -> None:
        for guard in guards:
            if not guard.allowed:
                self._telemetry.guard_refused(guard.guard, guard.reason, effect)

    async def _trip_if_needed(self) -> None:
        """Trip the cluster's or a namespace's circuit breaker if too many recent attempts failed."""
        namespace, now = self._settings.operator_namespace, self._clock.now()
        state, _ = await read_breaker(self._cluster, namespace)
        if breaker.is_tripped_by_failures(state):
            return
        await self._ensure_ledger_loaded()
        trips = breaker.find_trips(self.ledger.history(), state, now=now, rule=self._settings.breaker)
        for scope, reason in trips.items():
            await breaker.trip(self._cluster, namespace, reason, now, scope)


def _list_lock_names(*attempts: Attempt) -> list[str]:
    """Return the lock names for the attempts' targets."""
    return [step.target.uid or str(step.target) for attempt in attempts for step in attempt.steps]


def _needs_follow_up(incident: Incident) -> bool:
    return any(attempt.needs_follow_up for attempt in incident.status.execution.attempts[-1:])


def _has_abandoned_attempt(incident: Incident) -> bool:
    """Return True if the last attempt was left unfinished. It will not be verified, so it must be undone."""
    return any(
        attempt.outcome in (StepOutcome.INTENDED, StepOutcome.UNDOING) and attempt.delivery is not Delivery.PULL_REQUEST
        for attempt in incident.status.execution.attempts[-1:]
    )


def _has_undo_timed_out(incident: Incident) -> bool:
    """Return True if the coordinator timed out waiting for an undo."""
    attempts = incident.status.execution.attempts
    resolved = find_condition(incident.status.conditions, ConditionType.RESOLVED)
    undo_failed = resolved is not None and resolved.reason == Reason.UNDO_FAILED
    return undo_failed and any(
        a.outcome is StepOutcome.APPLIED and not (a.job or a.is_delegated) for a in attempts[-1:]
    )
