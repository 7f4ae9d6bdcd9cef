"""The timeline of changes: what changed, when, by whom, and when it took effect. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander.api.meta import TargetRef
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing
from incident_commander.evidence._workloads.edits import ChangeKind, EditReader, Interval, ObjectEdit
from incident_commander.evidence.changes import WINDOW
from incident_commander.evidence.evidence import Evidence
from incident_commander.evidence.helm_upgrade import MAX_UPGRADE_DURATION
from incident_commander.evidence.kube.authors import get_tool_name

__all__ = ["Change", "ChangeKind", "Interval", "ObjectEdit", "list_all_changes", "list_changes"]

_MAX_APPLY_DURATION = timedelta(seconds=10)
_MAX_DESCRIPTION_LENGTH = 360


@dataclass(frozen=True, slots=True)
class Change:
    """Edits that were applied together, oldest first. They are suspected and reverted together."""

    edits: tuple[ObjectEdit, ...]

    @property
    def main_edit(self) -> ObjectEdit:
        """The edit that gives the change its kind."""
        return min(self.edits, key=lambda edit: edit.kind.value)

    @property
    def kind(self) -> ChangeKind:
        """The kind of the main edit."""
        return self.main_edit.kind

    @property
    def at(self) -> datetime:
        """The time of the first write."""
        return self.edits[0].at

    @property
    def author(self) -> str:
        """The tool that made the change, such as ``kubectl apply``."""
        return get_tool_name(self.main_edit.author)

    @property
    def is_own(self) -> bool:
        """Whether this operator made the change."""
        return _is_own(self.main_edit)

    @property
    def is_current(self) -> bool:
        """Whether no later edit has replaced a part of the change."""
        return all(edit.is_current for edit in self.edits)

    @property
    def objects(self) -> tuple[TargetRef, ...]:
        """The objects that were written."""
        return tuple({str(edit.object): edit.object for edit in self.edits}.values())

    @property
    def workloads(self) -> frozenset[str]:
        """The directly affected workloads, as ``Kind/namespace/name``."""
        return frozenset(ref for edit in self.edits for ref in edit.workloads)

    @property
    def callers(self) -> frozenset[str]:
        """The workloads that call a changed Service, or a created or deleted workload."""
        return frozenset(ref for edit in self.edits for ref in edit.callers)

    @property
    def effective(self) -> tuple[Interval, ...]:
        """The disjoint periods in which the change took effect, oldest first. Empty if no pod has loaded it."""
        merged: list[Interval] = []
        for interval in sorted(interval for edit in self.edits for interval in edit.effective):
            if merged and interval.start <= merged[-1].end:
                merged[-1] = Interval(merged[-1].start, max(merged[-1].end, interval.end))
            else:
                merged.append(interval)
        return tuple(merged)

    @property
    def citations(self) -> tuple[Citation, ...]:
        """One citation for each edit."""
        return tuple(edit.citation for edit in self.edits)

    @property
    def description(self) -> str:
        """A redacted clause, such as ``Deployment/web was scaled (from 4 to 1 replicas)``."""
        clauses = (f"{e.object.short_ref} was {e.verb}{f' ({e.detail})' if e.detail else ''}" for e in self.edits)
        return citing.redact_and_truncate(" and ".join(clauses), _MAX_DESCRIPTION_LENGTH)


def list_changes(evidence: Evidence, window: timedelta = WINDOW) -> list[Change]:
    """Return the recent changes of existing workloads, their configuration and their routing, oldest first."""
    return _build_changes(EditReader(evidence, evidence.captured_at - window).read())


def list_all_changes(evidence: Evidence, window: timedelta = WINDOW) -> list[Change]:
    """Return the recent changes, including all creations, deletions, policies and shared objects, oldest first."""
    return _build_changes(EditReader(evidence, evidence.captured_at - window, is_complete=True).read())


def _build_changes(edits: Sequence[ObjectEdit]) -> list[Change]:
    return [Change(tuple(edits[index] for index in sorted(group))) for group in sorted(_group_edits(edits), key=min)]


def _group_edits(edits: Sequence[ObjectEdit]) -> list[set[int]]:
    """Partition the indexes of the edits into changes."""
    groups: list[set[int]] = []
    for index, edit in enumerate(edits):
        linked = {
            n
            for n, earlier in enumerate(() if edit.kind is ChangeKind.JOB else edits[:index])
            if _is_own(earlier) == _is_own(edit) and (_is_same_apply(earlier, edit) or _is_loaded_by(earlier, edit))
        }
        joined = {index}.union(*(group for group in groups if group & linked))
        groups = [*(group for group in groups if not group & linked), joined]
    return groups


def _is_same_apply(earlier: ObjectEdit, later: ObjectEdit) -> bool:
    if earlier.helm_release and earlier.helm_release == later.helm_release:
        return later.at - earlier.at <= MAX_UPGRADE_DURATION and earlier.object.namespace == later.object.namespace
    if any(edit.is_shared or edit.kind in (ChangeKind.QUOTA, ChangeKind.NODE) for edit in (earlier, later)):
        return False  # These affect every workload, so a common workload does not show a common origin.
    if later.at - earlier.at > _MAX_APPLY_DURATION or earlier.workloads.isdisjoint(later.workloads):
        return False
    # Each kubectl command has its own field manager, and a removal has none.
    return len({"kubectl" if e.author.startswith("kubectl") else e.author for e in (earlier, later)} - {""}) <= 1


def _is_loaded_by(config: ObjectEdit, restart: ObjectEdit) -> bool:
    """Return True if the restart is a reader's first rollout after a ConfigMap or Secret edit."""
    return (
        restart.kind is ChangeKind.RESTART
        and config.kind in (ChangeKind.CONFIG, ChangeKind.SECRET)
        and restart.workloads <= config.workloads
        and restart.effective[0] in config.effective
    )


def _is_own(edit: ObjectEdit) -> bool:
    return edit.author == FIELD_MANAGER_EXECUTOR
