"""Execution of an attempt's steps: each is checked again, written and recorded."""

import structlog

from incident_commander._core.ports import Clock, Cluster, Object, Telemetry
from incident_commander._fixes.actions.ownership import OwnershipKind, causes_drift, get_ownership
from incident_commander._fixes.guards.claim import require_unclaimed
from incident_commander._fixes.guards.gather import read_fix_proposal
from incident_commander._processes.executor import gather, journal, record
from incident_commander._processes.executor.check import (
    Cleared,
    Denied,
    GuardDeferred,
    require_previous_restart_serving,
)
from incident_commander._processes.executor.clearance import Clearance
from incident_commander._processes.executor.write import already_written, write
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome, StepRecord
from incident_commander.api.plan import Plan, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Conflict, Refusal

_log = structlog.get_logger(__name__)

WRITE_TRIES = 5
"""Maximum tries for a write that conflicts. All checks are repeated on each try."""


class AttemptSuperseded(Exception):
    """The coordinator abandoned the attempt, or another executor took it over. No further writes are allowed."""


class StepWriter:
    """Writes the steps of an attempt. The caller must hold the target locks."""

    def __init__(self, cluster: Cluster, clock: Clock, clearance: Clearance, telemetry: Telemetry) -> None:
        self._cluster = cluster
        self._clock = clock
        self._clearance = clearance
        self._telemetry = telemetry

    async def execute(self, incident: Incident, plan: Plan, attempt: Attempt, cleared: Cleared | None) -> float | None:
        """Write the remaining steps, then store the outcome.

        ``cleared`` is the fresh clearance of the first step, or None when resuming. Returns a requeue delay in seconds
        if a step awaits a controller. Raises ``AttemptSuperseded`` or ``ClusterError``; completed writes are
        then rediscovered from the cluster.
        """
        before, resumed = attempt, cleared is None
        for index, step in enumerate(plan.steps):
            if attempt.steps[index].outcome is not StepOutcome.INTENDED:
                continue
            values = await self._execute_step(incident, plan, attempt, index, cleared, resumed=resumed)
            cleared = None
            if (delay := record.find_retry_delay(attempt, step, values, self._clock.now())) is not None:
                if attempt != before or attempt.reason != values["reason"]:
                    await self._store(incident, record.mark_waiting(attempt, step, values, self._clock.now()))
                return delay
            final = record.skip_refused_replacement(step, values, deployed=record.is_deployed(attempt))
            attempt = record.with_step(attempt, index, finished_at=self._clock.now(), **final)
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
        """Finish an attempt that may not continue, recording its completed writes for verification or undo."""
        refused = {"outcome": record.to_step_outcome(refusal), "reason": refusal.reason, "message": str(refusal)[:1024]}
        for index, step in enumerate(attempt.steps):
            if step.outcome is not StepOutcome.INTENDED:
                continue
            values = await self._find_applied(step) or record.skip_refused_replacement(
                step, refused, deployed=record.is_deployed(attempt)
            )
            attempt = record.with_step(attempt, index, finished_at=self._clock.now(), **values)
        _log.warning(str(refusal), incident=incident.key, step="resume", reason=refusal.reason)
        await self._conclude(incident, attempt)

    async def _conclude(self, incident: Incident, attempt: Attempt) -> None:
        """Count the step outcomes in the metrics, and store the attempt's overall outcome."""
        for done in attempt.steps:
            self._telemetry.step_finished(done.action.value, done.outcome.value)
        await self._store(incident, record.conclude(attempt, self._clock.now()))

    async def _store(self, incident: Incident, attempt: Attempt) -> None:
        """Store the attempt, retrying on unrelated changes to the Incident.

        Raises ``AttemptSuperseded`` if the coordinator abandoned the attempt, which then stays Intended and is undone.
        """
        while True:
            try:
                execution = record.with_attempt(incident.status.execution, attempt)
                await journal.store(self._cluster, incident, execution)
                return
            except Conflict:
                incident = await self.require_active_attempt(incident)

    async def _execute_step(
        self, incident: Incident, plan: Plan, attempt: Attempt, index: int, cleared: Cleared | None, *, resumed: bool
    ) -> dict[str, object]:
        """Execute one step and return the fields to update in its record."""
        step, intent = plan.steps[index], attempt.steps[index]
        if step.verb is Verb.NONE:
            return {"outcome": StepOutcome.APPLIED, "reason": "Escalated"}
        for _ in range(WRITE_TRIES):
            try:
                if cleared is None or self._clearance.expired(cleared):
                    done = await self._find_applied(intent if step.sets_field else step, resumed=resumed)
                    if done is not None:
                        return done
                    await require_previous_restart_serving(self._cluster, plan, index, self._clock.now())
                    cleared = await self._clearance.clear_step(incident, plan, step)
                    require_unclaimed((await self.require_active_attempt(incident)).spec.claim)
                    if index == 0 and not attempt.is_in_git:
                        await self._require_not_withdrawn(incident, plan)
                if step.sets_field and (done := await self._announce_patch(incident, attempt, index, cleared)):
                    return done
                result = await write(
                    self._cluster, cleared.step, cleared.target, dry_run=False, history=self._clearance.history
                )
            except Conflict:
                cleared = None
                continue
            except GuardDeferred as held:
                return {"outcome": StepOutcome.REFUSED, "reason": held.reason, "message": str(held)}
            except Refusal as refusal:
                if resumed and _may_hide_write(step, refusal):
                    message = f"the executor restarted and cannot determine whether the change was applied: {refusal}"
                    return {"outcome": StepOutcome.FAILED, "reason": "UnsureAfterRestart", "message": message[:1024]}
                return {
                    "outcome": record.to_step_outcome(refusal),
                    "reason": refusal.reason,
                    "message": str(refusal)[:1024],
                }
            drift = describe_drift(cleared.target) if causes_drift(step) else ""
            return {
                **_APPLIED,
                "message": (step.summary + drift + result.warning)[:1024],
                "result_generation": result.generation,
                "observed_resource_version": cleared.target["metadata"].get("resourceVersion", ""),
            }
        message = f"could not update {step.target} after {WRITE_TRIES} write conflicts"
        return {"outcome": StepOutcome.REFUSED, "reason": "TargetBusy", "message": message}

    async def _require_not_withdrawn(self, incident: Incident, plan: Plan) -> None:
        """Raise ``Refusal`` if the author retracted the fix while a restart or a GitOps pause delayed its write."""
        try:
            if plan.fix_proposal:
                await read_fix_proposal(self._cluster, incident, plan.fix_proposal, self._clock.now())
        except Refusal as refusal:
            if refusal.reason == "Withdrawn":  # The running attempt itself counts as AlreadyHandled.
                raise

    async def _announce_patch(
        self, incident: Incident, attempt: Attempt, index: int, cleared: Cleared
    ) -> dict[str, object] | None:
        """Store the version that a SetField patch requires, because an operator may erase every trace of the patch.

        Returns the record fields instead if an interrupted executor's patch may have arrived during the checks.
        """
        if attempt.steps[index].observed_resource_version and (done := await self._find_applied(attempt.steps[index])):
            return done
        version = cleared.target["metadata"]["resourceVersion"]
        await self._store(incident, record.with_step(attempt, index, observed_resource_version=version))
        return None

    async def _find_applied(self, step: Step | StepRecord, *, resumed: bool = True) -> dict[str, object] | None:
        """Return the record fields for a step that is already applied, otherwise None."""
        if step.verb is Verb.NONE:
            return {"outcome": StepOutcome.APPLIED, "reason": "Escalated"}
        return await already_written(self._cluster, step, resumed=resumed)

    async def require_active_attempt(self, incident: Incident) -> Incident:
        """Read the Incident again. Raises ``AttemptSuperseded`` if the attempt must no longer be executed."""
        current = await gather.read_incident(self._cluster, str(incident.metadata.namespace), incident.metadata.name)
        if (
            current is not None
            and current.metadata.uid == incident.metadata.uid
            and current.status.phase is Phase.EXECUTING
        ):
            attempt = record.find_attempt(current)
            if attempt is not None and attempt.outcome is StepOutcome.INTENDED:
                return current
        raise AttemptSuperseded(incident.key)


_APPLIED = {"outcome": StepOutcome.APPLIED, "reason": "Applied"}


def _may_hide_write(step: Step, refusal: Refusal) -> bool:
    """Return True if a change of the target may have overwritten the step's write.

    Guards run only on a target that still matches the plan, and a deletion or eviction cannot be overwritten.
    """
    has_target_changed = refusal.reason == Reason.PLAN_STALE and not isinstance(refusal, Denied)
    return has_target_changed and step.verb in (Verb.PATCH, Verb.CREATE)


def describe_drift(target: Object) -> str:
    """Return a drift warning if Helm manages the target, since the next upgrade may revert the change."""
    owner = get_ownership(target)
    if owner.kind is not OwnershipKind.HELM:
        return ""
    return f" (drift from {owner}: add the change to the chart's values, or the next upgrade may revert it)"
