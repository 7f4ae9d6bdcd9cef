"""Send the request that returns field ownership after a write or an undo."""

from __future__ import annotations

import structlog

from incident_commander.actions._restore.span import recreates_target
from incident_commander.actions.handover import executor_paths, handover_patch
from incident_commander.actions.json_patch import is_target
from incident_commander.actions.send import fetch_object, send
from incident_commander.actions.write import Write, written_address
from incident_commander.api.incident import StepRecord
from incident_commander.api.names import ANNOTATION_MADE_BY, FIELD_MANAGER_HANDOVER
from incident_commander.api.plan import Step, Verb
from incident_commander.errors import ClusterError, Conflict, Forbidden, Invalid, NotFound
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.owners import find_controller
from incident_commander.ports import Cluster, Object

_log = structlog.get_logger(__name__)

MAX_HANDOVER_TRIES = 10


async def release_fields(cluster: Cluster, step: Step | StepRecord, current: Object | None) -> str:
    """Release the executor's fields of a step's target. Safe to repeat.

    Returns a warning to append to the step's message if the API server rejects the request: the write itself remains
    valid. Raises ``ClusterError`` on a transient failure, so that the step is resumed.
    """
    problem = "the object kept changing"
    for _ in range(MAX_HANDOVER_TRIES):
        if current is None or (request := _build_request(step, current)) is None:
            return ""
        try:
            await send(cluster, request, dry_run=False, field_manager=FIELD_MANAGER_HANDOVER)
        except (Conflict, NotFound):
            current = await fetch_object(cluster, request.at)
            continue
        except ClusterError as error:
            if not executor_paths(current):
                return ""  # The write only removed fields, so nothing can conflict.
            if not isinstance(error, Forbidden | Invalid):
                raise
            problem = error.reason
            break
        return ""
    _log.warning("field ownership was not returned", target=str(step.target), problem=problem)
    return f" (field ownership was not returned: {problem}; the next server-side apply may need --force-conflicts)"


def _build_request(step: Step | StepRecord, current: Object) -> Write | None:
    """Build the patch that gives up the executor's ``managedFields`` ownership, or return None if none is needed.

    It applies to an object that the step patched, or one without a controller that was recreated to undo a deletion.
    """
    patched = step.verb is Verb.PATCH and not step.subresource and is_target(step, current)
    recreated = (
        (step.verb is Verb.DELETE or recreates_target(step))
        and not is_target(step, current)
        and ANNOTATION_MADE_BY in fields.mapping(current, "metadata", "annotations")
        and find_controller(current) is None
    )
    patch = handover_patch(current, recreated=recreated) if patched or recreated else []
    return Write(Verb.PATCH, written_address(step), patch) if patch else None
