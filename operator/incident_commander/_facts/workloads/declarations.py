"""Read the owner's declaration of whether a deployment may be rolled back. Pure."""

from collections.abc import Iterable, Iterator
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._core.ports.revision_records import Observed
from incident_commander._core.tables.autonomy.way_back_facts import Declaration
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions_order import identify_template, is_rollback
from incident_commander._facts.redaction.trim import iter_annotations
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander.api.names import ANNOTATION_ROLLBACK

BARRIERS = {Declaration.ASK: Observed.DECLARED_ASK, Declaration.NEVER: Observed.DECLARED_NEVER}
"""The values that stay with a deployment, and how the journals record them."""
_VALUES = {"safe": Declaration.SAFE, "ask": Declaration.ASK, "never": Declaration.NEVER}


def read_declaration(obj: Object | None) -> Declaration:
    """Return the value on an object or on its pod template, whichever is stricter."""
    return find_strictest(_VALUES.get(text, Declaration.ASK) for text in _iter_values(obj))


def find_invalid_value(obj: Object | None) -> str | None:
    """Return a value that counts as ``ask`` because it is none of the three."""
    return next((text for text in _iter_values(obj) if text not in _VALUES), None)


def resolve_declaration(workload: Object, namespace: Object | None, deployed_at: datetime | None = None) -> Declaration:
    """Return the workload's value, or else its Namespace's.

    A default of ``safe`` that was written after ``deployed_at`` may have replaced a barrier, so it counts as ``ask``.
    """
    if (own := read_declaration(workload)) is not Declaration.NONE:
        return own
    default = read_declaration(namespace)
    is_later = deployed_at is not None and any(at > deployed_at for at in _iter_write_times(namespace))
    return Declaration.ASK if default is Declaration.SAFE and is_later else default


def find_strictest(declarations: Iterable[Declaration]) -> Declaration:
    """Return the value that allows least, or ``NONE`` if there is none."""
    return max(declarations, key=lambda declaration: declaration.value, default=Declaration.NONE)


def list_barriers(objects: Iterable[Object]) -> list[Declaration]:
    """Return each ``ask`` and ``never`` on these objects, such as revisions or recorded versions."""
    return [declaration for declaration in map(read_declaration, objects) if declaration in BARRIERS]


def list_crossed_barriers(history: RevisionHistory, destination: Object) -> list[Declaration]:
    """Return each ``ask`` and ``never`` that came with a pod template which the workload first used after this one.

    A revision copies its workload's annotations. The journals' records outlast that copy and the revision itself.
    """
    wanted = identify_template(destination)
    order = [*history.introduced, wanted]
    crossed = [r for r in history.revisions if is_rollback(identify_template(r.template), wanted, order)]
    recorded = [history.records.get(identify_template(r.template).digest, Observed.NOTHING) for r in crossed]
    return [
        *list_barriers(obj for r in crossed for obj in (r.source, r.template)),
        *(declaration for declaration, flag in BARRIERS.items() if any(flag in record for record in recorded)),
    ]


def format_declare_command(workload: str, namespace: str) -> str:
    """Return the command that declares a workload, given as ``Kind/name``, safe to roll back."""
    return f"kubectl annotate -n {namespace} {workload.lower()} {ANNOTATION_ROLLBACK}=safe"


def _iter_values(obj: Object | None) -> Iterator[str]:
    return (text for _, key, text in iter_annotations(obj or {}) if key == ANNOTATION_ROLLBACK)


def _iter_write_times(namespace: Object | None) -> Iterator[datetime]:
    for entry in fields.items(namespace, "metadata", "managedFields"):
        is_owner = f"f:{ANNOTATION_ROLLBACK}" in fields.mapping(entry, "fieldsV1", "f:metadata", "f:annotations")
        if is_owner and (at := fields.moment(entry, "time")):
            yield at
