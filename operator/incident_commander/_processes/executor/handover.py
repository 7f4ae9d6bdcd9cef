"""Return field ownership after a step or its undo."""

import structlog

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._fixes.actions.deployers.release import hand_over_fields
from incident_commander._fixes.actions.json_patch import is_target
from incident_commander._fixes.actions.restore.span import recreates_target
from incident_commander._fixes.actions.write import written_address
from incident_commander.api.incident import StepRecord
from incident_commander.api.names import ANNOTATION_MADE_BY
from incident_commander.api.plan import Step, Verb

_log = structlog.get_logger(__name__)


async def release_fields(cluster: Cluster, step: Step | StepRecord, current: Object | None) -> str:
    """Release the fields of an object that the step patched, or that it re-created and no controller owns.

    Safe to repeat. Returns a warning to append to the step's message if the API server rejects the request. Raises
    ``ClusterError`` on a transient failure, so that the step is resumed.
    """
    if current is None:
        return ""
    patched = step.verb is Verb.PATCH and not step.subresource and is_target(step, current)
    recreated = (
        (step.verb is Verb.DELETE or recreates_target(step))
        and not is_target(step, current)
        and ANNOTATION_MADE_BY in fields.mapping(current, "metadata", "annotations")
        and find_controller(current) is None
    )
    if not patched and not recreated:
        return ""
    if warning := await hand_over_fields(cluster, written_address(step), current, recreated=recreated):
        _log.warning(warning, target=str(step.target))
    return warning and f" ({warning})"
