"""Sending one write to the API server, for the executor and for the verification agent's dry runs."""

from typing import Any

from incident_commander._core.ports import ChangeHistory, Cluster, Object, PatchType, Propagation
from incident_commander._core.ports.cluster import StrictPatch
from incident_commander._fixes.actions.deployers.identify import find_previous_applier
from incident_commander._fixes.actions.handover import prepare_recreation
from incident_commander._fixes.actions.job_template import build_stage_job
from incident_commander._fixes.actions.json_patch import is_untouched
from incident_commander._fixes.actions.patch.result import check_dry_run, redact_rejection
from incident_commander._fixes.actions.value_sources import restore_values
from incident_commander._fixes.actions.write import Address, Write, is_done, written_address
from incident_commander.api import kinds
from incident_commander.api.incident import StepOutcome, StepRecord
from incident_commander.api.jobs import JobStage, PlannedJob
from incident_commander.api.names import GROUP
from incident_commander.api.plan import Step, Verb
from incident_commander.errors import ClusterError, NotFound

_PATCH_POLICY = f"patch-fields-only.{GROUP}"


async def fetch_object(cluster: Cluster, at: Address) -> Object | None:
    """Get the object at the address, or None if it does not exist."""
    try:
        obj = await cluster.get(at.kind, at.namespace, at.name)
    except NotFound:
        return None
    return at.kind.body(**obj)


async def read_stage_job(cluster: Cluster, fix: Address, job: PlannedJob, stage: JobStage) -> Object:
    """Build a custom fix's Job from its live template. Raises ``Refusal`` if the template has changed."""
    cron_job = await fetch_object(cluster, Address(kinds.CRON_JOB, fix.namespace, job.template))
    return build_stage_job(cron_job, job, stage, fix.name)


async def send(
    cluster: Cluster, write: Write, *, dry_run: bool, field_manager: str, history: ChangeHistory | None = None
) -> Object:
    """Send the write and return the stored object, or an empty one after a deletion.

    Dependants are deleted in the background; otherwise a pod on a lost node would block its Job's deletion forever.
    Raises ``Conflict`` if a precondition fails, any other ``ClusterError``, or ``Refusal`` (``ValueUnavailable``) if a
    withheld value is neither in the cluster nor in ``history``.
    """
    at = write.at
    body = await restore_values(cluster, at, write.body, history)
    if write.verb is Verb.PATCH:
        try:
            result = await cluster.patch(
                at.kind,
                at.namespace,
                at.name,
                StrictPatch(body) if write.proposed else body,
                patch_type=PatchType.JSON,
                subresource=write.subresource,
                dry_run=dry_run,
                field_manager=field_manager,
            )
        except ClusterError as error:
            if write.proposed:
                error.args = (redact_rejection(str(error)),)
                if dry_run and _PATCH_POLICY in str(error):
                    await _explain_mutation(cluster, at, body, write.proposed, field_manager)
            raise
        if write.proposed and dry_run:
            check_dry_run(*write.proposed, at.kind.body(**result))
        return result
    if write.verb is Verb.CREATE:
        body = await read_stage_job(cluster, at, write.job, JobStage.FIX) if write.job else body
        if write.recreates and history is not None:
            versions = await history.versions(at.kind, at.namespace, at.name)
            body = prepare_recreation(body, find_previous_applier(versions))
        return await cluster.create(at.kind, at.namespace, body, dry_run=dry_run, field_manager=field_manager)
    if write.verb is Verb.EVICT:
        await cluster.evict(
            at.namespace or "", at.name, uid=write.uid, resource_version=write.resource_version, dry_run=dry_run
        )
        return {}
    await cluster.delete(
        at.kind,
        at.namespace,
        at.name,
        uid=write.uid,
        resource_version=write.resource_version,
        propagation=Propagation.BACKGROUND,
        dry_run=dry_run,
    )
    return {}


async def _explain_mutation(
    cluster: Cluster, at: Address, body: Any, proposed: tuple[Step, Object], field_manager: str
) -> None:
    """Raise ``Invalid`` with the fields that a webhook changed, which the admission policy's denial does not name.

    The policy matches only strict requests, so another dry run shows the mutated object.
    """
    try:
        result = await cluster.patch(
            at.kind, at.namespace, at.name, body, patch_type=PatchType.JSON, dry_run=True, field_manager=field_manager
        )
    except ClusterError:
        return
    check_dry_run(*proposed, at.kind.body(**result))


async def is_in_effect(cluster: Cluster, step: StepRecord) -> bool:
    """Return True if undoing the step would change something."""
    if step.outcome not in (StepOutcome.APPLIED, StepOutcome.FAILED) or not step.undo_possible:
        return False
    if step.job:
        return True
    current = await fetch_object(cluster, written_address(step))
    return is_done(step, current) or (step.verb is Verb.PATCH and current is not None and is_untouched(step, current))
