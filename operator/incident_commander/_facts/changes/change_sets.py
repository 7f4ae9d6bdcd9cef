"""Group changes into change sets: all that one Helm upgrade, Argo CD sync, Flux reconciliation or apply wrote. Pure."""

import enum
from collections.abc import Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.helm_upgrade import MAX_UPGRADE_DURATION
from incident_commander._facts.changes.workload_changes import Change, Partition
from incident_commander._facts.workloads.applications import Application, index_applications
from incident_commander._facts.workloads.dependents import MAX_APPLY_GAP, WORKLOAD_KINDS
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

_CONTROLLERS = frozenset({"kube-controller-manager", "kubelet"})


class Basis(enum.StrEnum):
    """The evidence that the writes of a change set came from one deployment."""

    OWNERSHIP = "Ownership"
    """The objects belong to one application, and its tool wrote them."""
    TIME = "Time"
    """One field manager wrote them within seconds. Two users of ``kubectl`` would look the same."""


@dataclass(frozen=True, slots=True)
class ChangeSet:
    """The changes that one deployment made in one namespace, oldest first."""

    changes: tuple[Change, ...]

    def __str__(self) -> str:
        """Name the deployment, as in ``Helm release shop at 09:11:30Z``."""
        return f"{self.application or self.changes[0].author} at {self.at:%H:%M:%S}Z"

    @property
    def edits(self) -> tuple[ObjectEdit, ...]:
        """All writes, oldest first."""
        return tuple(sorted((edit for change in self.changes for edit in change.edits), key=lambda edit: edit.at))

    @property
    def at(self) -> datetime:
        """The time of the first write."""
        return self.changes[0].at

    @property
    def application(self) -> Application | None:
        """The application whose own tool made the deployment, or None for any other client."""
        return next((e.deployed for change in self.changes for e in change.edits if e.deployed), None)

    @property
    def basis(self) -> Basis:
        """Whether ownership metadata or only the time joins the changes."""
        return Basis.OWNERSHIP if self.application else Basis.TIME

    @property
    def objects(self) -> tuple[TargetRef, ...]:
        """The objects that were written."""
        return Change(self.edits).objects

    @property
    def workloads(self) -> frozenset[str]:
        """The directly affected workloads, as ``Kind/namespace/name``."""
        return frozenset(ref for change in self.changes for ref in change.workloads)


def list_change_sets(changes: Iterable[Change]) -> list[ChangeSet]:
    """Partition changes, such as those of ``list_all_changes``, into change sets, oldest first.

    A write without an author, such as the removal of a field, joins only a deployment of its own application.
    """
    ordered = sorted(changes, key=lambda change: change.at)
    partition, latest = Partition(len(ordered)), dict[Hashable, tuple[int, ObjectEdit]]()
    origins = [(index, _select_origin(change)) for index, change in enumerate(ordered)]
    for index, edit in sorted(((n, e) for n, edits in origins for e in edits), key=lambda entry: entry[1].at):
        key = _identify_source(edit)
        earlier_index, earlier = latest.get(key, (index, edit))
        if edit.at - earlier.at <= (MAX_UPGRADE_DURATION if earlier.deployed and edit.deployed else MAX_APPLY_GAP):
            partition.join(earlier_index, index)
        # A write without an author neither prolongs nor interrupts a deployment.
        if edit.author or not earlier.deployed or edit.at - earlier.at > MAX_UPGRADE_DURATION:
            latest[key] = index, edit
    return [ChangeSet(tuple(ordered[index] for index in group)) for group in partition.list_groups()]


class Siblings:
    """The workloads and Services of each application, whether or not a deployment changed them."""

    def __init__(self, objects: Mapping[str, Sequence[Object]]) -> None:
        listed = (obj for kind in (*WORKLOAD_KINDS, kinds.SERVICE) for obj in objects.get(kind.resource, ()))
        self._members = index_applications(listed)

    def list_members(self, application: Application | None) -> Sequence[Object]:
        """Return the application's workloads and Services."""
        return self._members.get(application, ()) if application else ()

    def list_for_edits(self, edits: Iterable[ObjectEdit]) -> list[Object]:
        """Return the workloads and Services of the edited objects' applications, whichever client edited them."""
        return [obj for each in dict.fromkeys(edit.application for edit in edits) for obj in self.list_members(each)]


def _select_origin(change: Change) -> list[ObjectEdit]:
    """Return the edits that show which deployment made the change. They all have the same source."""
    edits = [edit for edit in change.edits if _can_be_deployed(edit)] if not change.is_own else []
    first = min(edits, key=lambda edit: (not edit.deployed, not edit.author, edit.kind.value), default=None)
    return [edit for edit in edits if first and _identify_source(edit) == _identify_source(first)]


def _can_be_deployed(edit: ObjectEdit) -> bool:
    is_known = bool(edit.author or edit.tracked_by) and edit.author not in _CONTROLLERS
    return is_known and bool(edit.object.namespace) and not edit.is_shared and edit.kind is not ChangeKind.JOB


def _identify_source(edit: ObjectEdit) -> Hashable:
    """Return a key that differs between two applications, and between an application's tool and other clients."""
    return (
        edit.tracked_by if edit.deployed or not edit.author else (edit.object.namespace, edit.author, edit.tracked_by)
    )
