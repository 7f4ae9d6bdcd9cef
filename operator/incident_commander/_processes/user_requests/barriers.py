"""Find the deployment marked ``never`` that a write with the user's credentials would go back across."""

from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from typing import NamedTuple

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.revision_records import read_revision_records
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import SAME_APPLY
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.workloads.barriers import (
    describe_barrier,
    has_barrier,
    has_barrier_since,
    is_return_forbidden,
    list_concerned_workloads,
)
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander._fixes.journal.memory import Memory
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.errors import Forbidden, NotFound

_UNREADABLE_NAMESPACE: Object = {"metadata": {"annotations": {ANNOTATION_ROLLBACK: "never"}}}
"""A default that the user cannot read is taken for the strictest one."""


class Reversal(NamedTuple):
    """One object's return to the state that it had before ``since``."""

    subject: Object
    result: Object | None
    since: datetime
    crossed: Sequence[Object] = ()
    """The object's manifests from then on."""


async def explain_barrier(
    cluster: Cluster, journal: Memory, reversals: Sequence[Reversal], objects: Objects, *, is_undo: bool
) -> str:
    """Return why the writes are forbidden, or an empty string. The undo of a revert crosses only later releases."""
    names = {fields.namespace(reversal.subject) for reversal in reversals}
    namespaces = {name: await _read_namespace(cluster, name) for name in sorted(names) if name}
    for reversal in reversals:
        subject, namespace = reversal.subject, namespaces.get(fields.namespace(reversal.subject))
        if not is_undo and has_barrier([subject, *reversal.crossed]):
            return describe_barrier(subject)
        for workload in list_concerned_workloads(subject, objects) or [subject]:
            revisions = await _read_revisions(cluster, journal, workload, objects)
            if not _is_barred(reversal, revisions, namespace, is_undo=is_undo):
                continue
            if namespace is _UNREADABLE_NAMESPACE and not _is_barred(reversal, revisions, None, is_undo=is_undo):
                return (
                    f"you may not get Namespace {fields.namespace(subject)}, whose default for "
                    f"{fields.text(workload, 'kind')}/{fields.name(workload)} may be {ANNOTATION_ROLLBACK}: never"
                )
            return describe_barrier(workload)
    return ""


def _is_barred(reversal: Reversal, revisions: RevisionHistory, namespace: Object | None, *, is_undo: bool) -> bool:
    if is_undo:
        return has_barrier_since(revisions, namespace, reversal.since + SAME_APPLY)
    destination = fields.mapping(reversal.result, "spec", "template")
    is_forbidden = is_return_forbidden(revisions, namespace, destination)
    return is_forbidden or has_barrier_since(revisions, namespace, reversal.since - SAME_APPLY)


async def _read_namespace(cluster: Cluster, name: str) -> Object | None:
    try:
        return await cluster.get(kinds.NAMESPACE, None, name)
    except NotFound:
        return None
    except Forbidden:
        return _UNREADABLE_NAMESPACE


async def _read_revisions(cluster: Cluster, journal: Memory, workload: Object, objects: Objects) -> RevisionHistory:
    """Return the workload's revisions, with the journals' records if the user may read them."""
    uid, kind = fields.text(workload, "metadata", "uid"), kinds.CONTROLLER_REVISION
    if fields.text(workload, "kind") in (kinds.STATEFUL_SET.kind, kinds.DAEMON_SET.kind):
        with suppress(Forbidden):
            objects = {**objects, kind.resource: await cluster.list(kind, fields.namespace(workload))}
    return RevisionHistory(workload, objects, (await read_revision_records(journal, [uid])).get(uid, {}))
