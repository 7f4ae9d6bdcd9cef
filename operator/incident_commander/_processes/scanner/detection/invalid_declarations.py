"""Post a warning Event on each workload that gets a rollback declaration other than safe, ask or never."""

from collections.abc import Collection, Sequence
from contextlib import suppress

import structlog

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.declaration_sources import explain_invalid_value
from incident_commander._facts.workloads.declarations import find_invalid_value
from incident_commander._processes.scanner.detection.workloads import Workload
from incident_commander._reporting.history.events import build_object_event
from incident_commander.api import kinds
from incident_commander.errors import AlreadyExists, ClusterError

EVENT_REASON = "InvalidRollbackDeclaration"
_log = structlog.get_logger(__name__)


async def report_invalid_declarations(
    cluster: Cluster, workloads: Sequence[Workload], checked: Collection[str]
) -> set[str]:
    """Warn once for each revision of one namespace's workloads, and return the next call's ``checked``.

    The detector may not watch Namespaces, so it notices an invalid default with the next deployment.
    """
    keyed = {_identify(workload): workload for workload in workloads}
    if not (due := {key: workload for key, workload in keyed.items() if key not in checked}):
        return set(keyed)
    try:
        listed = await cluster.list(kinds.NAMESPACE, fields=f"metadata.name={fields.namespace(workloads[0].object)}")
        for key, workload in due.items():
            await _warn(cluster, workload, next(iter(listed), None), key)
    except ClusterError as error:  # Detection does not depend on the warning.
        _log.warning("Rollback declarations were not checked", error=str(error))
        return keyed.keys() - due.keys()
    return set(keyed)


def _identify(workload: Workload) -> str:
    revision = next((revision.number for revision in workload.revisions), 1)
    return f"{fields.text(workload.object, 'metadata', 'uid')}/{revision}/{find_invalid_value(workload.object)!r}"


async def _warn(cluster: Cluster, workload: Workload, namespace: Object | None, key: str) -> None:
    if message := explain_invalid_value(workload.object, namespace):
        target = build_target_ref(workload.object)
        event = build_object_event(target.to_json(), EVENT_REASON, message, key=key, now=workload.now, warning=True)
        with suppress(AlreadyExists):  # Created before a restart.
            await cluster.create(kinds.EVENT, target.namespace, event)
