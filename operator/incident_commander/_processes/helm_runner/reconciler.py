"""Run each cleared Helm rollback at most once, and report its result in an annotation that the executor records.

Helm's and the API server's errors can quote a Secret, so none is reported or logged.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

import structlog

from incident_commander._core.ports import Clock, Cluster, PatchType
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.executor import record
from incident_commander._processes.executor.delegated import RUNNER_TIMEOUT
from incident_commander._processes.executor.gather import read_incident
from incident_commander._processes.helm_runner.account import Account, Borrow
from incident_commander._processes.helm_runner.authority import Authority
from incident_commander._processes.helm_runner.unlock import unlock_release
from incident_commander._processes.user_requests.helm.rollback import (
    Rollback,
    RollbackIncomplete,
    format_command,
    prepare_rollback,
)
from incident_commander.api import kinds
from incident_commander.api.delegation import HELM_RUNNER, RollbackReport, RollbackState
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome
from incident_commander.api.names import ANNOTATION_HELM_ROLLBACK
from incident_commander.api.reasons import Reason
from incident_commander.errors import AccessDenied, ClusterError, Conflict, Forbidden, HelmFailed, Refusal
from incident_commander.settings import Settings

_log = structlog.get_logger(__name__)
_RETRY_SECONDS, _ERROR_RETRY_SECONDS = 0.2, 3.0
_MAX_RETRY_TIME = RUNNER_TIMEOUT / 2


def rollback_interest(body: Mapping[str, Any]) -> object:
    """Return the ID of the last attempt if it uses a lent account, or else None."""
    attempts = fields.items(body, "status", "execution", "attempts")[-1:]
    return next((a.get("id") for a in attempts if fields.text(a, "steps", 0, "delegation", "account")), None)


@dataclass(frozen=True, slots=True)
class HelmRunner:
    """The reconciler. ``cluster`` is the runner's own identity."""

    cluster: Cluster
    clock: Clock
    settings: Settings
    borrow: Borrow

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Start a due rollback, or clean up after an interrupted one. Raises ``ClusterError``; the caller retries."""
        incident = await read_incident(self.cluster, namespace, name)
        attempt = next(reversed(incident.status.execution.attempts), None) if incident else None
        if incident is None or attempt is None or (delegation := attempt.lent_rollback) is None:
            return None
        account = self.borrow(namespace, delegation.account or "", delegation.helm_release or "")
        report = incident.find_rollback_report(attempt)
        if report and report.state is RollbackState.STARTED:
            is_complete = await unlock_release(account, report.revision)
            await self._report(incident, _build_result(report, account, "" if is_complete else "it was interrupted"))
        elif report is None and _is_due(incident, attempt):
            return await self._start(incident, attempt, account)
        return None

    async def _start(self, incident: Incident, attempt: Attempt, account: Account) -> float | None:
        try:
            rollback, current = await self._prepare(incident, attempt, account)
        except (Refusal, AccessDenied, Forbidden, HelmFailed) as error:
            await self._report(incident, _build_refusal(attempt, account, error))
            return None
        except ClusterError as error:
            if self.clock.now() - attempt.started_at < _MAX_RETRY_TIME:
                return _ERROR_RETRY_SECONDS
            problem = f"the API server keeps failing its requests (status {error.status}); check the admission webhooks"
            await self._report(incident, _build_refusal(attempt, account, Refusal("DryRunFailed", problem)))
            return None
        started = RollbackReport(
            attempt=attempt.id,
            state=RollbackState.STARTED,
            revision=rollback.revisions.current.revision + 1,
            to_revision=rollback.revisions.wanted.revision,
            is_server_side=rollback.revisions.wanted.is_server_side,
        )
        try:  # Fails if the executor has given up, or anything else has changed since the last check.
            await self._report(current, started, resourceVersion=current.metadata.resource_version)
        except Conflict:
            return _RETRY_SECONDS
        try:
            await rollback.run()
        except RollbackIncomplete as error:
            await unlock_release(account, started.revision)
            await self._report(incident, _build_result(started, account, error.summary))
        except (Refusal, Forbidden, HelmFailed) as error:
            await self._report(incident, _build_refusal(attempt, account, error))
        else:
            await self._report(incident, _build_result(started, account))
        return None

    async def _prepare(self, incident: Incident, attempt: Attempt, account: Account) -> tuple[Rollback, Incident]:
        """Return the checked rollback, and the version of the Incident that allows it."""
        helm, now = account.helm, self.clock.now
        journal = Memory(self.cluster, now, self.settings.namespace)
        authority = Authority(account.combine_reads(self.cluster), journal, self.settings)
        plan = await authority.authorise(incident, now())
        is_own = all(step.target.namespace == helm.namespace for step in plan.steps)
        if not is_own or (plan.digest, plan.steps[0].delegation) != (attempt.plan_digest, attempt.lent_rollback):
            raise Refusal("PlanDiffers", "the attempt is not the certified rollback of a release in this namespace")
        namespace = await self.cluster.get(kinds.NAMESPACE, None, helm.namespace)
        rollback = await prepare_rollback(account.cluster, helm, plan, plan.steps, is_undo=False)
        if rollback is None:
            raise Refusal(Reason.PLAN_STALE, f"Helm release {helm.release} already has that state")
        await authority.require_covered(incident, plan, rollback, namespace, now())
        # The dry run takes time, in which a user may have pressed the emergency stop or claimed the Incident.
        current = await read_incident(self.cluster, helm.namespace, incident.metadata.name)
        if current is None or not _is_due(current, attempt) or await authority.authorise(current, now()) != plan:
            raise Refusal(Reason.PLAN_STALE, "the Incident no longer wants the rollback")
        return rollback, current

    async def _report(self, incident: Incident, report: RollbackReport, **precondition: str | None) -> None:
        report = report.model_copy(update={"message": redact(report.message)[:1024]})
        annotations = {ANNOTATION_HELM_ROLLBACK: report.model_dump_json()}
        patch, meta = {"metadata": {**precondition, "annotations": annotations}}, incident.metadata
        await self.cluster.patch(
            kinds.INCIDENT, meta.namespace, meta.name, patch, patch_type=PatchType.MERGE, field_manager=HELM_RUNNER
        )
        _log.info("Helm rollback", incident=incident.key, state=report.state.value, result=report.message)


def _is_due(incident: Incident, attempt: Attempt) -> bool:
    current = record.find_attempt(incident)
    is_open = current is not None and (current.id, current.outcome) == (attempt.id, StepOutcome.INTENDED)
    return is_open and incident.status.phase is Phase.EXECUTING


def _build_result(started: RollbackReport, account: Account, problem: str = "") -> RollbackReport:
    helm, revision = account.helm, started.to_revision
    if not problem:
        message = f"rolled Helm release {helm.release} back to revision {revision} as ServiceAccount {account.name}"
        return started.model_copy(update={"state": RollbackState.DONE, "message": message})
    command = format_command(helm, revision, is_server_side=started.is_server_side)
    message = f"the rollback of Helm release {helm.release} is incomplete: {problem}. Check it, and run `{command}`"
    return started.model_copy(update={"state": RollbackState.INCOMPLETE, "message": message})


def _build_refusal(attempt: Attempt, account: Account, error: Exception) -> RollbackReport:
    helm = account.helm
    reason, problem = "AccountDenied", f"ServiceAccount {account.name} may not {error}"
    if isinstance(error, Refusal):
        reason, problem = error.reason, str(error)
    elif isinstance(error, HelmFailed) and not error.is_forbidden:
        reason, problem = "HelmFailed", f"Helm cannot read release {helm.release}; see `helm history {helm.release}`"
    elif not isinstance(error, AccessDenied):
        problem = (
            f"ServiceAccount {account.name} is not lent to {HELM_RUNNER}, or may not read the release and its "
            f"objects; run `incident-commander doctor -n {helm.namespace}`"
        )
    return RollbackReport(attempt=attempt.id, state=RollbackState.REFUSED, reason=reason, message=problem)
