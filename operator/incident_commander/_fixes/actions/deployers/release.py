"""Send the request that returns field ownership, after a write by the executor or by ``kubectl incident revert``."""

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.handover import executor_paths, handover_patch
from incident_commander._fixes.actions.send import fetch_object, send
from incident_commander._fixes.actions.write import Address, Write
from incident_commander.api.names import FIELD_MANAGER_HANDOVER
from incident_commander.api.plan import Verb
from incident_commander.errors import ClusterError, Conflict, Forbidden, Invalid, NotFound

MAX_HANDOVER_TRIES = 10


async def hand_over_fields(cluster: Cluster, at: Address, written: Object, *, recreated: bool = False) -> str:
    """Release the written fields of an object. Safe to repeat.

    Returns a warning if the API server rejects the request: the write itself remains valid. Raises ``ClusterError`` on
    a transient failure.
    """
    current, uid = written, fields.text(written, "metadata", "uid")
    for _ in range(MAX_HANDOVER_TRIES):
        if not (patch := handover_patch(current, recreated=recreated)):
            return ""
        try:
            await send(cluster, Write(Verb.PATCH, at, patch), dry_run=False, field_manager=FIELD_MANAGER_HANDOVER)
        except Conflict, NotFound:
            current = await fetch_object(cluster, at) or {}
            if fields.text(current, "metadata", "uid") == uid:
                continue
        except ClusterError as error:
            if not executor_paths(current):
                return ""  # The write only removed fields, so nothing can conflict.
            if not isinstance(error, Forbidden | Invalid):
                raise
            return describe_failed_handover(error.reason)
        return ""
    return describe_failed_handover("the object kept changing")


def describe_failed_handover(problem: str) -> str:
    """Return the warning for a write whose fields still belong to its own field manager."""
    return f"field ownership was not returned: {problem}; the next server-side apply may need --force-conflicts"
