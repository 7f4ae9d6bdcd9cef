"""A single write to one object. The dry run and the real write use the same request."""

from dataclasses import dataclass, replace

from incident_commander._core.ports import ChangeHistory, Cluster, Object
from incident_commander._fixes.actions.authorship import get_authorship
from incident_commander._fixes.actions.send import fetch_object, send
from incident_commander._fixes.actions.write import build_apply_request, is_done, is_ours, written_address
from incident_commander._processes.executor.handover import release_fields
from incident_commander.api.custom_fields import PATCH_RESULT_UNKNOWN
from incident_commander.api.incident import StepOutcome, StepRecord
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import AlreadyExists, DisruptionRefused, Refusal


@dataclass(frozen=True, slots=True)
class Written:
    """The object's version after a write. The fields are empty after a deletion."""

    generation: int | None = None
    resource_version: str = ""
    warning: str = ""
    """Set if field ownership could not be returned."""


async def write(
    cluster: Cluster, step: Step, current: Object, *, dry_run: bool, history: ChangeHistory | None = None
) -> Written:
    """Apply a step to exactly the version of the object in ``current``.

    Raises ``Conflict`` when the object changed since ``current`` was read, ``Refusal`` (``DisruptionBudgetSpent``,
    ``NameTaken``), and other ``ClusterError``.
    """
    try:
        result = await send(
            cluster,
            build_apply_request(step, current),
            dry_run=dry_run,
            field_manager=FIELD_MANAGER_EXECUTOR,
            history=history,
        )
    except DisruptionRefused as error:
        raise Refusal("DisruptionBudgetSpent", f"{step.target} may not be evicted now: {error}") from error
    except AlreadyExists as error:
        raise Refusal(
            "NameTaken", f"{written_address(step)} already exists and was not created by this plan: {error}"
        ) from error
    return replace(_parse_write_result(result), warning="" if dry_run else await release_fields(cluster, step, result))


async def already_written(
    cluster: Cluster, step: Step | StepRecord, *, resumed: bool = True
) -> dict[str, object] | None:
    """Return the record fields for a step that was already executed, or None if there is no evidence of that.

    A write must be attributable to the executor, since another client may have made the same change. A deletion, or a
    patch that only removes fields, cannot be attributed. It is assumed to be the executor's only after a restart
    (``resumed``).
    """
    current = await fetch_object(cluster, written_address(step))
    if is_ours(step, current):
        generation = _parse_write_result(current or {}).generation if is_done(step, current) else None
        summary = step.summary if isinstance(step, Step) else step.message
        message = summary + await release_fields(cluster, step, current)
        return {
            "outcome": StepOutcome.APPLIED,
            "reason": "Applied",
            "message": message[:1024],
            "result_generation": generation,
        }
    if isinstance(step, StepRecord) and _may_be_consumed(step, current):
        message = (
            f"the executor was interrupted while patching {step.target}, whose operator may already have acted on the "
            "change; it is not repeated. Check the resource's status and Events"
        )
        return {"outcome": StepOutcome.FAILED, "reason": PATCH_RESULT_UNKNOWN, "message": message}
    if step.verb is Verb.CREATE or not is_done(step, current):
        return None
    if step.verb is Verb.PATCH:
        if not (resumed and current and get_authorship(step, current).only_removes):
            return None
        message = f"the fields of {step.target} were removed, either by this attempt or by another client"
        return {"outcome": StepOutcome.APPLIED, "reason": Reason.FOUND_DONE, "message": message}
    if resumed:
        message = f"{step.target} was deleted, either by this attempt or by another client"
        return {"outcome": StepOutcome.APPLIED, "reason": Reason.FOUND_DONE, "message": message}
    return {"outcome": StepOutcome.NO_OP, "reason": "GoneAlready", "message": f"{step.target} was already deleted"}


def _may_be_consumed(record: StepRecord, current: Object | None) -> bool:
    """Return True if a SetField patch may have been sent, and the resource's version does not rule out its success."""
    if record.action is not ActionName.SET_FIELD or not record.observed_resource_version:
        return False
    live, is_spec = _parse_write_result(current or {}), record.operations[0].path.startswith("/spec/")
    is_spec_unchanged = is_spec and live.generation is not None and live.generation == record.target.generation
    return live.resource_version != record.observed_resource_version and not is_spec_unchanged


def _parse_write_result(result: Object) -> Written:
    meta = result.get("metadata", {})
    return Written(meta.get("generation"), meta.get("resourceVersion", ""))
