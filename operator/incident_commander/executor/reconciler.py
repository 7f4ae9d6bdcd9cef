"""The executor: the only identity that writes to workloads, and only what a certificate proves.

Level-triggered. An intent is stored before the first write and the outcome after the last, so that a crash at any point
resumes without acting twice.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

import structlog

from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import Attempt, GuardResult, Incident, Phase, StepOutcome
from incident_commander.api.plan import ActionName
from incident_commander.api.reasons import Reason
from incident_commander.errors import Conflict, Refusal, Unavailable
from incident_commander.executor import breaker, gather, journal, record
from incident_commander.executor.check import Denied, HeldUp, prove
from incident_commander.executor.claims import Claims
from incident_commander.executor.clearance import FRESH, Clearance
from incident_commander.executor.cluster import in_charge
from incident_commander.executor.ledger import Ledger
from incident_commander.executor.locks import Locks
from incident_commander.executor.step_writer import Carrying, Overtaken
from incident_commander.executor.undo import note_undone, take_back
from incident_commander.guards.gather import read_breaker
from incident_commander.ports import ChangeHistory, Clock, Cluster, Telemetry, Uncounted

_log = structlog.get_logger(__name__)

KEEP_SECONDS = 2.0
"""How often the ledger is looked after."""


@dataclass(frozen=True, slots=True)
class ExecutorSettings:
    """Where the operator lives, what is never done, and when the breaker trips."""

    operator_namespace: str = "incident-commander"
    disabled_actions: frozenset[ActionName] = frozenset()
    breaker: breaker.BreakerRule = field(default_factory=breaker.BreakerRule)


class Executor:
    """Reconciles Incidents, different ones side by side; one target is written to by one of them at a time.

    ``_gate`` is held while guards judge and the ledger takes a reservation, and while nothing else is done: so locks,
    budgets and limits are exact. There is one executor: ``term`` answers which time it is that this process holds the
    Lease, and 0 while it does not. Nothing is written then.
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
        self._telemetry: Telemetry = telemetry or Uncounted()
        self._clock = clock
        self._settings = settings or ExecutorSettings()
        self._term = term
        self._cluster = in_charge(cluster, lambda: bool(self._term()), lambda obj: self.ledger.note(obj))
        home, disabled = self._settings.operator_namespace, self._settings.disabled_actions
        self.ledger = Ledger(self._cluster, clock, home)
        self.claims = Claims()
        self._loaded = 0
        self._loading = asyncio.Lock()
        self._gate = asyncio.Lock()
        self._incidents, self._targets = Locks(), Locks()
        self._clearance = Clearance(self._cluster, clock, self.ledger, self.claims, self._gate, home, disabled, history)
        self._carrying = Carrying(self._cluster, clock, self._clearance, self._telemetry)
        self.wake: Callable[[str, str], None] | None = None
        """Called for an Incident whose turn has come, before the time that ``reconcile`` answered."""
        self._queued: dict[tuple[str, str], None] = {}

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Do what the Incident's phase asks for; answers in how many seconds to look again.

        Raises ``ClusterError`` when the API server does not answer usefully; the caller retries.
        """
        async with self._incidents.hold([f"{namespace}/{name}"]):
            try:
                incident = await gather.read_incident(self._cluster, namespace, name)
            except Refusal as refusal:
                _log.error("Incident cannot be understood and is left alone", problem=str(refusal))
                return None
            if incident is None:
                self.ledger.gone(f"{namespace}/{name}")
                return None
            phase = incident.status.phase
            if phase is Phase.EXECUTING:
                return await self._execute(incident)
            if phase is Phase.ROLLING_BACK or (phase.terminal and _abandoned(incident)):
                return await self._take_back(incident)
            if phase.terminal and _undo_given_up(incident):
                await note_undone(self._cluster, self._clock, incident)
            return None

    async def keep_ledger(self) -> float:
        """Load it when the Lease was taken, and store what others read of it; answers when to come again."""
        await self._know_the_past()
        await self.ledger.save()
        return KEEP_SECONDS

    async def _know_the_past(self) -> None:
        async with self._loading:
            term = self._term()
            if not term:
                raise Unavailable("the executor's Lease is not held any more", reason="NotInCharge")
            if self._loaded != term:
                await self.ledger.load()
                self._loaded = term

    async def _execute(self, incident: Incident) -> float | None:
        attempt = record.attempt_of(incident)
        if attempt is not None and attempt.outcome is not StepOutcome.INTENDED:
            return None
        await self._know_the_past()
        try:
            again = await (self._begin(incident) if attempt is None else self._resume(incident, attempt))
        except Overtaken:
            again = 0.0
        except HeldUp as held:
            if any(guard.reason == Reason.TOO_MANY_AT_ONCE for guard in held.guards):
                self._queued[str(incident.metadata.namespace), incident.metadata.name] = None
                return await self._wait(incident, held)
            again = await self._wait(incident, held)
        self._next()
        return again

    async def _begin(self, incident: Incident) -> float | None:
        """Judge the plan, reserve its targets, store the intent, and write."""
        try:
            plan, attempt, cleared = await self._clearance.of_plan(incident)
        except Denied as denied:
            return await self._refuse(incident, denied, denied.guards)
        except Refusal as refusal:
            return await self._refuse(incident, refusal, ())
        execution = record.with_attempt(incident.status.execution, attempt)
        found = [guard for guard in cleared[-1].guards if guard.message]
        execution = execution.model_copy(update={"guards": found[:32]})
        try:
            stored = await journal.store(self._cluster, incident, execution)
        except Conflict:
            self.ledger.release(incident, attempt)
            return 0.0
        async with self._targets.hold(_targets(attempt)):
            return await self._carrying.carry_out(stored, plan, attempt, cleared[0])

    async def _resume(self, incident: Incident, attempt: Attempt) -> float | None:
        """Go on with an attempt whose intent is stored: perhaps this process', perhaps that of one before."""
        async with self._targets.hold(_targets(attempt)):
            try:
                plan = await prove(self._cluster, incident, self._clock.now())
            except Refusal as refusal:
                await self._carrying.settle(incident, attempt, refusal)
                return None
            return await self._carrying.carry_out(incident, plan, attempt, None)

    async def _take_back(self, incident: Incident) -> float | None:
        """Undo the last attempt. Waits for nobody but who is writing to the same target at this moment."""
        asked = self._clock.now()
        async with self._targets.hold(_targets(*incident.status.execution.attempts[-1:])):
            if self._clock.now() - asked > FRESH:
                return 0.0
            for step in await take_back(self._cluster, self._clock, incident):
                self._telemetry.step_finished(step.action.value, step.outcome.value)
        self._next()
        await self._trip_if_needed()
        return None

    def _next(self) -> None:
        """A slot may be free: let the one try that has waited for the longest."""
        if self.wake is not None and self._queued:
            key = next(iter(self._queued))
            del self._queued[key]
            self.wake(*key)

    async def _wait(self, incident: Incident, held: HeldUp) -> float | None:
        """Record once what holds it up, and come back."""
        execution, now = incident.status.execution, self._clock.now()
        said = [(guard.guard, guard.reason) for guard in execution.guards if not guard.allowed]
        known = said == [(guard.guard, guard.reason) for guard in held.guards if not guard.allowed]
        if not known or execution.waiting_until is None or execution.waiting_until <= now:
            execution = execution.model_copy(update={"waiting_until": held.until, "guards": held.guards[:32]})
            try:
                await journal.store(self._cluster, incident, execution)
            except Conflict:
                return 0.2
            self._count_denials(held.guards, "Waiting")
        return max(1.0, (held.until - now).total_seconds())

    async def _refuse(self, incident: Incident, refusal: Refusal, guards: Sequence[GuardResult]) -> float | None:
        """Record that nothing was done, and why."""
        now = self._clock.now()
        _log.warning(str(refusal), incident=incident.key, step="check", reason=refusal.reason)
        self._count_denials(guards, "Refused")
        consensus, plan = incident.status.consensus, incident.status.plan
        attempt = record.refused_attempt(incident, now)
        attempt = record.finish(attempt, record.refused(refusal), refusal.reason, str(refusal), now)
        if consensus.round == 0 or plan is None:
            return None
        execution = record.with_attempt(incident.status.execution, attempt)
        if guards:
            execution = execution.model_copy(update={"guards": list(guards)[:32]})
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
        namespace, now = self._settings.operator_namespace, self._clock.now()
        state, _ = await read_breaker(self._cluster, namespace)
        if state.tripped:
            return
        await self._know_the_past()
        trips = breaker.find_trips(self.ledger.history(), state, now=now, rule=self._settings.breaker)
        for scope, reason in trips.items():
            await breaker.trip(self._cluster, namespace, reason, now, scope)


def _targets(*attempts: Attempt) -> list[str]:
    """What they write to, as names of locks."""
    return [step.target.uid or str(step.target) for attempt in attempts for step in attempt.steps]


def _abandoned(incident: Incident) -> bool:
    """An attempt was under way when the coordinator gave up: nobody measures it, so it is taken back."""
    attempts = incident.status.execution.attempts
    return bool(attempts) and attempts[-1].outcome in (StepOutcome.INTENDED, StepOutcome.UNDOING)


def _undo_given_up(incident: Incident) -> bool:
    """The coordinator asked for an undo and was answered nothing in time."""
    attempts = incident.status.execution.attempts
    resolved = find_condition(incident.status.conditions, ConditionType.RESOLVED)
    given_up = resolved is not None and resolved.reason == Reason.UNDO_FAILED
    return given_up and bool(attempts) and attempts[-1].outcome is StepOutcome.APPLIED
