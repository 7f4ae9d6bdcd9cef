"""Run the check, fix and undo Jobs of a custom fix, each at most once.

A start is stored in the Incident first, and only the call that stored it creates the Job. A Job that is missing later
may have run, so it is never created again.
"""

from dataclasses import dataclass
from datetime import timedelta

import structlog

from incident_commander._core.ports import Clock, Cluster, Telemetry
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.send import read_stage_job
from incident_commander._fixes.actions.write import written_address
from incident_commander._fixes.guards.permission import format_allow_command
from incident_commander._processes.executor import journal, record
from incident_commander._processes.executor.check import GuardDeferred, verify_plan
from incident_commander._processes.executor.clearance import Clearance
from incident_commander._processes.executor.job_results import follow_run
from incident_commander._processes.executor.undo import explain_kept_fix, explain_late_undo
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome
from incident_commander.api.jobs import JOB_RESULT_UNKNOWN, JobResult, JobRun, JobStage, PlannedJob
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.reasons import Reason
from incident_commander.errors import AlreadyExists, Conflict, Forbidden, Invalid, Refusal, Throttled

_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class JobRunner:
    """Advances an attempt whose first step runs a Job template. The caller must hold the target's lock."""

    cluster: Cluster
    clock: Clock
    clearance: Clearance
    telemetry: Telemetry

    async def advance(self, incident: Incident, attempt: Attempt, job: PlannedJob) -> float | None:
        """Follow the running Job or start the next, and return the requeue delay. Raises ``ClusterError``."""
        try:
            if attempt.runs and attempt.runs[-1].result is JobResult.RUNNING:
                run, namespace = attempt.runs[-1], str(incident.metadata.namespace)
                deadline = run.started_at + timedelta(seconds=job.get_deadline_seconds(run.stage))
                current = await follow_run(self.cluster, namespace, run, deadline, self.clock.now())
                if current == run:
                    return record.CONTROLLER_POLL_SECONDS
                return await self._record_run(incident, attempt, current)
            if attempt.outcome is StepOutcome.INTENDED:
                return await self._start_next(incident, attempt, job)
            if attempt.outcome is StepOutcome.APPLIED and incident.status.phase is Phase.ROLLING_BACK:
                return await self._start_undo(incident, attempt, job)
        except Conflict:
            return 0.2
        return None

    async def _start_next(self, incident: Incident, attempt: Attempt, job: PlannedJob) -> float | None:
        """Start the check or the fix, if the certificate, the template and the guards still allow it."""
        try:
            if incident.status.phase is not Phase.EXECUTING or incident.status.consensus.round != attempt.round:
                raise Refusal(Reason.EXECUTION_TIMED_OUT, "the attempt was abandoned before the fix started")
            plan = await verify_plan(
                self.cluster, incident, self.clock.now(), fix_proposals=self.clearance.fix_proposals
            )
            if plan.digest != attempt.plan_digest:
                raise Refusal(Reason.PLAN_STALE, "the Incident's status has another plan")
            await self.clearance.clear_step(incident, plan, plan.steps[0])
            stage = JobStage.CHECK if job.check is not None and not attempt.runs else JobStage.FIX
            return await self._start(incident, attempt, job, stage)
        except (Refusal, GuardDeferred) as refusal:
            await self._finish(incident, attempt, StepOutcome.REFUSED, refusal.reason, str(refusal))
            return None

    async def _start_undo(self, incident: Incident, attempt: Attempt, job: PlannedJob) -> float | None:
        now = self.clock.now()
        obstacle = explain_late_undo(incident, attempt, now)
        if obstacle := obstacle or await explain_kept_fix(self.cluster, incident, attempt, now, self.clearance):
            if attempt.reason != Reason.NOT_TAKEN_BACK:
                update = {"reason": Reason.NOT_TAKEN_BACK.value, "message": obstacle}
                await self._store(incident, attempt.model_copy(update=update))
            return None
        if self.clearance.is_target_busy(attempt):
            return record.CONTROLLER_POLL_SECONDS
        try:
            undoing = attempt.model_copy(update={"outcome": StepOutcome.UNDOING})
            return await self._start(incident, undoing, job, JobStage.UNDO)
        except Refusal as refusal:
            await self._finish(incident, attempt, StepOutcome.UNDO_FAILED, refusal.reason, str(refusal))
            return None

    async def _start(self, incident: Incident, attempt: Attempt, job: PlannedJob, stage: JobStage) -> float | None:
        address = written_address(attempt.steps[0])
        body = await read_stage_job(self.cluster, address, job, stage)
        if stage is not JobStage.FIX:  # Clearance has dry-run the fix. Admission may judge another command differently.
            try:
                await self.cluster.create(
                    kinds.JOB, address.namespace, body, dry_run=True, field_manager=FIELD_MANAGER_EXECUTOR
                )
            except (AlreadyExists, Forbidden, Invalid) as error:
                raise Refusal("JobNotStarted", f"the {stage.lower()} Job could not be created: {error}") from error
        run = JobRun(stage=stage, name=fields.name(body), started_at=self.clock.now())
        execution = record.with_attempt(incident.status.execution, _with_run(attempt, run))
        # Not retried on a conflict: the Incident may have been claimed or closed, or another executor may have won.
        incident = await journal.store(self.cluster, incident, execution)
        try:
            created = await self.cluster.create(
                kinds.JOB, address.namespace, body, field_manager=FIELD_MANAGER_EXECUTOR
            )
            update = {"uid": fields.text(created, "metadata", "uid")}
        except (AlreadyExists, Conflict, Forbidden, Invalid, Throttled) as error:
            update = {"result": JobResult.NOT_STARTED, "detail": f"could not be created: {error}"[:700]}
        return await self._record_run(incident, attempt, run.model_copy(update=update))

    async def _record_run(self, incident: Incident, attempt: Attempt, run: JobRun) -> float | None:
        attempt = _with_run(attempt, run)
        if run.result is JobResult.RUNNING or (run.stage, run.result) == (JobStage.CHECK, JobResult.SUCCEEDED):
            await self._store(incident, attempt)
            return 0.2
        await self._finish(incident, attempt, *_decide_outcome(attempt, run))
        return None

    async def _finish(
        self, incident: Incident, attempt: Attempt, outcome: StepOutcome, reason: str, message: str
    ) -> None:
        now, step = self.clock.now(), attempt.steps[0]
        attempt = record.with_step(attempt, 0, outcome=outcome, reason=reason, message=message[:1024], finished_at=now)
        if outcome is StepOutcome.APPLIED:  # Only Escalate can follow.
            attempt = record.with_step(attempt, 1, outcome=outcome, reason="Escalated", finished_at=now)
        await self._store(incident, record.finish(attempt, outcome, reason, message, now))
        _log.info(message, incident=incident.key, step=step.name, action=step.action.value, outcome=outcome.value)
        self.telemetry.step_finished(step.action.value, outcome.value)

    async def _store(self, incident: Incident, attempt: Attempt) -> None:
        await journal.store_outcome(self.cluster, incident, record.with_attempt(incident.status.execution, attempt))


def _with_run(attempt: Attempt, run: JobRun) -> Attempt:
    runs = [*(earlier for earlier in attempt.runs if earlier.stage is not run.stage), run]
    return record.with_step(attempt, 0, runs=runs).model_copy(update={"reason": "JobRunning", "message": str(run)})


def _decide_outcome(attempt: Attempt, run: JobRun) -> tuple[StepOutcome, str, str]:
    """Return the outcome, reason and message of an attempt whose last Job has finished."""
    is_undo = run.stage is JobStage.UNDO
    if run.result is JobResult.SUCCEEDED:
        outcome = StepOutcome.UNDONE if is_undo else StepOutcome.APPLIED
        return outcome, outcome.value, str(run)
    if run.stage is JobStage.CHECK:
        return StepOutcome.REFUSED, "CheckFailed", f"{run}, so the fix was not started"
    if run.result is JobResult.NOT_STARTED:
        return StepOutcome.UNDO_FAILED if is_undo else StepOutcome.REFUSED, "JobNotStarted", str(run)
    outcome = StepOutcome.UNDO_FAILED if is_undo else StepOutcome.FAILED
    if run.result is JobResult.FAILED:
        return outcome, "JobFailed", f"{run}; read its log and check what it changed"
    command = format_allow_command(attempt.steps[0].target)
    return outcome, JOB_RESULT_UNKNOWN, f"{run} and is not retried; check what it changed, then run {command}"
