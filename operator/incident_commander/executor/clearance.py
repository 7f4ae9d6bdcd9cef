"""Judges plans one at a time, and reserves target and slot in the same moment. Everything is read before."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from datetime import timedelta
from typing import TypeVar

from incident_commander.actions.helm_drift import find_outdated_release
from incident_commander.api.incident import Attempt, Incident
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.executor import gather, record
from incident_commander.executor.check import Cleared, Reading, judge, prove, read_step, try_out
from incident_commander.executor.claims import Claims
from incident_commander.executor.cluster import one_look
from incident_commander.executor.ledger import Ledger
from incident_commander.guards.gather import read_runbook
from incident_commander.ports import ChangeHistory, Clock, Cluster

FRESH = timedelta(seconds=2)
"""What was read longer ago is read again before a write."""

R = TypeVar("R")
T = TypeVar("T")


class Clearance:
    """``gate`` is held while guards judge and the ledger takes the reservation: so limits are exact, and nobody waits
    for a request of another.
    """

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        ledger: Ledger,
        claims: Claims,
        gate: asyncio.Lock,
        operator_namespace: str,
        disabled_actions: frozenset[ActionName],
        history: ChangeHistory | None,
    ) -> None:
        self._cluster = cluster
        self._clock = clock
        self._ledger = ledger
        self._claims = claims
        self._gate = gate
        self._home = operator_namespace
        self._disabled = disabled_actions
        self._history = history

    async def of_plan(self, incident: Incident) -> tuple[Plan, Attempt, list[Cleared]]:
        """The proven plan, the attempt that target and slot are reserved for, and its steps.

        Raises ``HeldUp``, ``Denied``, ``Refusal`` (InvalidCertificate, PlanStale, ...) or ``ClusterError``.
        """

        async def read() -> tuple[Plan, list[Reading]]:
            look, claimed = one_look(self._cluster), incident.status.plan
            if claimed is not None:
                # Asked side by side, and believed in order: nothing counts before the certificate does.
                questions = (self._read_step(look, incident, claimed, step) for step in claimed.steps)
                beside = (gather.read_agents(look), read_runbook(look, claimed.runbook))
                about = (incident.spec.target_ref, claimed.object, *(step.target for step in claimed.steps))
                await asyncio.gather(
                    asyncio.gather(*questions, *beside, return_exceptions=True),
                    self._ledger.recall(filter(None, about)),
                )
            plan = await prove(look, incident, self._clock.now())
            return plan, [await self._read_step(look, incident, plan, step) for step in plan.steps]

        def decide(found: tuple[Plan, list[Reading]]) -> tuple[Plan, Attempt, list[Cleared]]:
            plan, readings = found
            cleared = [self._judge(reading, incident, plan) for reading in readings]
            attempt = record.new_attempt(incident, plan, self._clock.now())
            for index, checked in enumerate(cleared):
                release = find_outdated_release(checked.step, checked.target)
                attempt = record.with_step(attempt, index, helm_release=release)
            self._ledger.reserve(incident, attempt)
            return plan, attempt, cleared

        plan, attempt, cleared = await self._decide(read, decide)
        try:
            for one in cleared:
                await try_out(self._cluster, one)
        except BaseException:
            self._ledger.release(incident, attempt)
            raise
        return plan, attempt, cleared

    async def of_step(self, incident: Incident, plan: Plan, step: Step) -> Cleared:
        """A step of an attempt that is under way. Raises as ``of_plan`` does."""

        async def read() -> Reading:
            return await self._read_step(one_look(self._cluster), incident, plan, step)

        cleared = await self._decide(read, lambda found: self._judge(found, incident, plan))
        await try_out(self._cluster, cleared)
        return cleared

    def expired(self, cleared: Cleared) -> bool:
        """Whether it was judged too long ago to write now."""
        return self._clock.now() - cleared.at > FRESH

    async def _read_step(self, look: Cluster, incident: Incident, plan: Plan, step: Step) -> Reading:
        with_config = ActionName.REVERT_CHANGE not in self._disabled
        return await read_step(look, incident, plan, step, self._home, self._history, with_config=with_config)

    async def _decide(self, read: Callable[[], Awaitable[R]], decide: Callable[[R], T]) -> T:
        """Read, wait for the gate, and decide; what became old while waiting is read anew."""
        while True:
            found, asked = await read(), self._clock.now()
            async with self._gate:
                if self._clock.now() - asked <= FRESH:
                    return decide(found)

    def _judge(self, reading: Reading, incident: Incident, plan: Plan) -> Cleared:
        history, now = self._ledger.history(), self._clock.now()
        taken_over = self._claims.standing(now)
        return judge(reading, incident, plan, history, now, self._home, self._disabled, taken_over)
