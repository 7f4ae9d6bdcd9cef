"""The part of a dependency's change that other namespaces of its group may see. Pure."""

from dataclasses import dataclass

from incident_commander._core.tables.attribution.facts import Content
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.redaction.tenancy import OTHER_NAMESPACE
from incident_commander.api.statement import Citation, CitationKind

ServiceKey = tuple[str, str]
"""The namespace and name of a Service."""


@dataclass(frozen=True, slots=True)
class SharedChange:
    """A dependency's change, from ``withhold_values``, and the calls that lead to it."""

    change: Change
    content: Content
    caller: str
    """The workload that makes the first call, as ``Kind/namespace/name``."""
    route: tuple[ServiceKey, ...]
    """The called Services in order. The last one is the changed dependency."""
    is_down: bool
    """Whether that Service is missing or has no ready endpoint."""

    def describe(self) -> str:
        """State the change, such as ``Deployment/ledger in namespace bank was released (revision 2)``."""
        edit = self.change.main_edit
        detail = f" (revision {edit.detail})" if edit.detail else ""
        verb = "scaled to zero" if self.content is Content.STOP and edit.kind is ChangeKind.SCALING else edit.verb
        return f"{edit.object.short_ref} in namespace {edit.object.namespace} was {verb}{detail}"


def withhold_values(change: Change) -> Change:
    """Copy only the objects, times, tools and revision numbers, so that no output can quote a value or a key."""
    return Change(
        tuple(
            ObjectEdit(
                kind=edit.kind,
                object=edit.object,
                at=edit.at,
                author=edit.author,
                verb=edit.verb,
                detail=str(edit.revision.number) if edit.revision else "",
                citation=Citation(kind=CitationKind.OBJECT, ref=str(edit.object), value=OTHER_NAMESPACE),
                workloads=edit.workloads,
                effective=edit.effective,
                is_current=edit.is_current,
                is_shared=True,
            )
            for edit in change.edits
        )
    )
