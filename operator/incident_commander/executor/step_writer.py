"""Writes the steps of an attempt whose intent is stored, each checked again, and records what became of them."""

from __future__ import annotations

import structlog

from incident_commander.actions.ownership import OwnershipKind, ownership_of
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome, StepRecord
from incident_commander.api.plan import Plan, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Conflict, Refusal
from incident_commander.executor import gather, journal, record
from incident_commander.executor.check import Cleared, HeldUp
from incident_commander.executor.clearance import Clearance
from incident_commander.executor.write import already_written, write
from incident_commander.guards.claim import require_unclaimed
from incident_commander.ports import Clock, Cluster, Object, Telemetry

_log = structlog.get_logger(__name__)

WRITE_TRIES = 5
"""How often a write is tried anew when its target changes in between; each time all is checked again."""


class Overtaken(Exception):
    """The coordinator gave the attempt up, or another executor took it over: nothing more is written."""


class Carrying:
    """Who calls it holds the locks of the targets."""

    def __init__(self, cluster: Cluster, clock: Clock, clearance: Clearance, telemetry: Telemetry) -> None:
        self._cluster = cluster
        self._clock = clock
        self._clearance = clearance
        self._telemetry = telemetry

    async def carry_out(
        self, incident: Incident, plan: Plan, attempt: Attempt, cleared: Cleared | None
    ) -> float | None:
        """Write every step that is not written yet, then store the outcome.

        ``cleared``: the first one, judged just now; None for an attempt that another process may have begun.

        An eviction that has to wait for pods that moved before is asked for again later: answers in how many seconds.
        Raises ``Overtaken`` or ``ClusterError``; what was written until then is found again by reading.
        """
        before, resumed = attempt, cleared is None
        for index, step in enumerate(plan.steps):
            if attempt.steps[index].outcome is not StepOutcome.INTENDED:
                continue
            values = await self._step(incident, plan, step, cleared, resumed=resumed)
            cleared = None
            if record.worth_waiting(attempt, step, values, self._clock.now()):
                if attempt != before or attempt.reason != values["reason"]:
                    await self._store(incident, record.waiting(attempt, step, values, self._clock.now()))
                return record.EVICTION_PAUSE
            attempt = record.with_step(attempt, index, finished_at=self._clock.now(), **values)
            done = attempt.steps[index]
            _log.info(
                done.message,
                incident=incident.key,
                step=done.name,
                action=done.action.value,
                outcome=done.outcome.value,
            )
            if attempt.steps[index].outcome not in (StepOutcome.APPLIED, StepOutcome.NO_OP):
                break
        await self._conclude(incident, attempt)
        return None

    async def settle(self, incident: Incident, attempt: Attempt, refusal: Refusal) -> None:
        """End an attempt that may not go on: what it wrote stands there and is measured, or taken back."""
        refused = {"outcome": record.refused(refusal), "reason": refusal.reason, "message": str(refusal)[:1024]}
        for index, step in enumerate(attempt.steps):
            if step.outcome is not StepOutcome.INTENDED:
                continue
            values = await self._found(step)
            attempt = record.with_step(attempt, index, finished_at=self._clock.now(), **(values or refused))
        _log.warning(str(refusal), incident=incident.key, step="resume", reason=refusal.reason)
        await self._conclude(incident, attempt)

    async def _conclude(self, incident: Incident, attempt: Attempt) -> None:
        for done in attempt.steps:
            self._telemetry.step_finished(done.action.value, done.outcome.value)
        await self._store(incident, record.conclude(attempt, self._clock.now()))

    async def _store(self, incident: Incident, attempt: Attempt) -> None:
        """Other changes of the Incident do not matter. Raises ``Overtaken``: an attempt that the coordinator gave up
        meanwhile keeps its intent, and is taken back for that.
        """
        while True:
            try:
                execution = record.with_attempt(incident.status.execution, attempt)
                await journal.store(self._cluster, incident, execution)
                return
            except Conflict:
                incident = await self._still_wanted(incident)

    async def _step(
        self, incident: Incident, plan: Plan, step: Step, cleared: Cleared | None, *, resumed: bool
    ) -> dict[str, object]:
        """One step; answers the record's new fields."""
        if step.verb is Verb.NONE:
            return {"outcome": StepOutcome.APPLIED, "reason": "Escalated"}
        for _ in range(WRITE_TRIES):
            try:
                if cleared is None or self._clearance.expired(cleared):
                    done = await self._found(step, resumed=resumed)
                    if done is not None:
                        return done
                    cleared = await self._clearance.of_step(incident, plan, step)
                    require_unclaimed((await self._still_wanted(incident)).spec.claim)
                result = await write(self._cluster, cleared.step, cleared.target, dry_run=False)
            except Conflict:
                cleared = None
                continue
            except HeldUp as held:
                return {"outcome": StepOutcome.REFUSED, "reason": held.reason, "message": str(held)}
            except Refusal as refusal:
                if resumed and refusal.reason == Reason.PLAN_STALE:
                    message = f"after a restart: whether the change was made is not known, because {refusal}"
                    return {"outcome": StepOutcome.FAILED, "reason": "UnsureAfterRestart", "message": message[:1024]}
                return {"outcome": record.refused(refusal), "reason": refusal.reason, "message": str(refusal)[:1024]}
            return {
                **_APPLIED,
                "message": (step.summary + drift_of(cleared.target) + result.warning)[:1024],
                "result_generation": result.generation,
                "observed_resource_version": cleared.target["metadata"].get("resourceVersion", ""),
            }
        message = f"{step.target} changed {WRITE_TRIES} times while it was to be written"
        return {"outcome": StepOutcome.REFUSED, "reason": "TargetBusy", "message": message}

    async def _found(self, step: Step | StepRecord, *, resumed: bool = True) -> dict[str, object] | None:
        """The record's new fields for a step whose change stands there already, else None."""
        if step.verb is Verb.NONE:
            return {"outcome": StepOutcome.APPLIED, "reason": "Escalated"}
        return await already_written(self._cluster, step, resumed=resumed)

    async def _still_wanted(self, incident: Incident) -> Incident:
        """The Incident as it is now. Raises ``Overtaken`` when the attempt is not to be carried out any more."""
        found = await gather.read_incident(self._cluster, str(incident.metadata.namespace), incident.metadata.name)
        if found is not None and found.metadata.uid == incident.metadata.uid and found.status.phase is Phase.EXECUTING:
            attempt = record.attempt_of(found)
            if attempt is not None and attempt.outcome is StepOutcome.INTENDED:
                return found
        raise Overtaken(incident.key)


_APPLIED = {"outcome": StepOutcome.APPLIED, "reason": "Applied"}


def drift_of(target: Object) -> str:
    """What to record when the target was installed by Helm: the next upgrade may revert the change."""
    owner = ownership_of(target)
    if owner.kind is not OwnershipKind.HELM:
        return ""
    return f" (drift from {owner}: put it into the chart's values, or the next upgrade may revert it)"
