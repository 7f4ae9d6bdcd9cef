"""One write to one object: dry-run first, then the same request for good."""

from __future__ import annotations

from dataclasses import dataclass, replace

from incident_commander.actions.send import look, send
from incident_commander.actions.write import is_done, is_ours, shows, to_do
from incident_commander.api.incident import StepOutcome, StepRecord
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import AlreadyExists, DisruptionRefused, Refusal
from incident_commander.executor.handover import hand_over
from incident_commander.ports import Cluster, Object


@dataclass(frozen=True, slots=True)
class Written:
    """The object right after the write; zero and empty when it was deleted."""

    generation: int | None = None
    resource_version: str = ""
    warning: str = ""
    """Set if field ownership could not be returned."""


async def write(cluster: Cluster, step: Step, current: Object, *, dry_run: bool) -> Written:
    """Ask the API server to make the step's change to ``current`` and to no later version of it.

    Raises ``Conflict`` when the object changed since ``current`` was read, ``Refusal`` (``DisruptionBudgetSpent``,
    ``NameTaken``), and other ``ClusterError``.
    """
    try:
        result = await send(cluster, to_do(step, current), dry_run=dry_run, field_manager=FIELD_MANAGER_EXECUTOR)
    except DisruptionRefused as error:
        raise Refusal("DisruptionBudgetSpent", f"{step.target} may not be evicted now: {error}") from error
    except AlreadyExists as error:
        raise Refusal("NameTaken", f"{shows(step)} exists already and is not of this plan: {error}") from error
    return replace(_written(result), warning="" if dry_run else await hand_over(cluster, step, result))


async def already_written(
    cluster: Cluster, step: Step | StepRecord, *, resumed: bool = True
) -> dict[str, object] | None:
    """What to record of a step that was carried out already; None: it was not, as far as can be told.

    Only what is proven to be our own write is claimed: somebody may have made the same change at the same moment. Of
    an object that is gone nothing tells who deleted it: after a restart it may have been us (``resumed``).
    """
    found = await look(cluster, shows(step))
    if is_ours(step, found):
        generation = _written(found or {}).generation if is_done(step, found) else None
        summary = step.summary if isinstance(step, Step) else step.message
        message = summary + await hand_over(cluster, step, found)
        return {
            "outcome": StepOutcome.APPLIED,
            "reason": "Applied",
            "message": message[:1024],
            "result_generation": generation,
        }
    if step.verb in (Verb.PATCH, Verb.CREATE) or not is_done(step, found):
        return None
    if resumed:
        message = f"{step.target} is gone; whether by this or by somebody else is not known"
        return {"outcome": StepOutcome.APPLIED, "reason": Reason.FOUND_DONE, "message": message}
    return {"outcome": StepOutcome.NO_OP, "reason": "GoneAlready", "message": f"{step.target} was gone before"}


def _written(result: Object) -> Written:
    meta = result.get("metadata", {})
    return Written(meta.get("generation"), meta.get("resourceVersion", ""))
