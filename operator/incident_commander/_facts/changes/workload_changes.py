"""The timeline of changes: what changed, when, by whom, and when it took effect. Pure."""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._facts.changes.edits import ChangeKind, EditReader, Interval, ObjectEdit
from incident_commander._facts.changes.helm_upgrade import MAX_UPGRADE_DURATION
from incident_commander._facts.changes.timeline import WINDOW
from incident_commander._facts.kube.authors import get_tool_name
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.text.excerpts import shorten
from incident_commander._facts.workloads.dependents import MAX_APPLY_GAP
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.statement import Citation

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
    def authors(self) -> str:
        """Every tool that made a part of the change, oldest first, such as ``Helm and kubectl set``."""
        names = dict.fromkeys(get_tool_name(edit.author) for edit in self.edits if edit.author)
        unknown = () if all(edit.author for edit in self.edits) else (get_tool_name(""),)  # A removal has no author.
        return " and ".join((*names, *unknown)) if len(names) > 1 else self.author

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
        clauses = [f"{e.object.short_ref} was {e.verb}{f' ({e.detail})' if e.detail else ''}" for e in self.edits]
        for index, edit in reversed([*enumerate(self.edits)][1:]):  # Omit whole details rather than cut one.
            if len(" and ".join(clauses)) > _MAX_DESCRIPTION_LENGTH:
                clauses[index] = f"{edit.object.short_ref} was {edit.verb}"
        shown, rest = len(clauses), ""
        while shown > 1 and len(" and ".join(clauses[:shown]) + rest) > _MAX_DESCRIPTION_LENGTH:
            shown -= 1
            rest = f" and {len(clauses) - shown} more {'edit was' if len(clauses) - shown == 1 else 'edits were'} made"
        if len(clauses[0] + rest) > _MAX_DESCRIPTION_LENGTH:
            first = self.edits[0]
            opening = f"{first.object.short_ref} was {first.verb}"
            clauses[0] = (
                f"{opening} ({shorten(first.detail, max(0, _MAX_DESCRIPTION_LENGTH - len(opening + rest) - 4))})"
            )
        return citing.redact_and_truncate(" and ".join(clauses[:shown]) + rest, _MAX_DESCRIPTION_LENGTH)


def list_changes(evidence: Evidence, window: timedelta = WINDOW) -> list[Change]:
    """Return the recent changes of existing workloads, their configuration and their routing, oldest first."""
    return build_changes(EditReader(evidence, evidence.captured_at - window).read())


def list_all_changes(evidence: Evidence, window: timedelta = WINDOW) -> list[Change]:
    """Return the recent changes, including all creations, deletions, policies and shared objects, oldest first."""
    return build_changes(EditReader(evidence, evidence.captured_at - window, is_complete=True).read())


class Partition:
    """Disjoint groups of the indexes below ``size``."""

    def __init__(self, size: int) -> None:
        self._parents = list(range(size))

    def join(self, first: int, second: int) -> None:
        """Merge the groups of two indexes."""
        low, high = sorted((self._find_root(first), self._find_root(second)))
        self._parents[high] = low

    def list_groups(self) -> list[list[int]]:
        """Return the sorted groups, ordered by their first index."""
        groups: dict[int, list[int]] = {}
        for index in range(len(self._parents)):
            groups.setdefault(self._find_root(index), []).append(index)
        return list(groups.values())

    def _find_root(self, index: int) -> int:
        while (parent := self._parents[index]) != index:
            self._parents[index] = self._parents[parent]
            index = parent
        return index


def build_changes(edits: Sequence[ObjectEdit]) -> list[Change]:
    """Join edits, given oldest first, into changes. Each is compared only with the last one of each source."""
    partition = Partition(len(edits))
    by_release: dict[Hashable, int] = {}
    by_workload: dict[str, dict[Hashable, int]] = {}
    configs: dict[str, list[int]] = {}
    for index, edit in enumerate(edits):
        linked = [n for ref in edit.workloads for n in by_workload.get(ref, {}).values()]
        linked = [n for n in linked if _is_same_apply(edits[n], edit)]
        if edit.kind is ChangeKind.RESTART:
            linked += (n for ref in edit.workloads for n in configs.get(ref, ()) if _is_loaded_by(edits[n], edit))
        if edit.helm_release:
            last, by_release[edit.deployed] = by_release.get(edit.deployed, index), index
            linked += [last] if edit.at - edits[last].at <= MAX_UPGRADE_DURATION else []
        for earlier in linked if edit.kind is not ChangeKind.JOB else ():
            if _is_own(edits[earlier]) == _is_own(edit):
                partition.join(earlier, index)
        for ref in edit.workloads:
            if not _affects_all(edit):
                by_workload.setdefault(ref, {})[_get_client(edit), edit.deployed] = index
            if edit.kind in (ChangeKind.CONFIG, ChangeKind.SECRET):
                configs.setdefault(ref, []).append(index)
    return [Change(tuple(edits[index] for index in group)) for group in partition.list_groups()]


def _is_same_apply(earlier: ObjectEdit, later: ObjectEdit) -> bool:
    """Return True if one client made two edits that affect the same workload, and not for two applications."""
    if _affects_all(later) or later.at - earlier.at > MAX_APPLY_GAP:
        return False
    clients, applications = {_get_client(earlier), _get_client(later)}, {earlier.deployed, later.deployed}
    return len(clients - {""}) <= 1 and len(applications - {None}) <= 1


def _affects_all(edit: ObjectEdit) -> bool:
    """Return True if the edit affects every workload, so that a common workload does not show a common origin."""
    return edit.is_shared or edit.kind in (ChangeKind.QUOTA, ChangeKind.NODE)


def _get_client(edit: ObjectEdit) -> str:
    """Each kubectl command has its own field manager, and a removal has none."""
    return "kubectl" if edit.author.startswith("kubectl") else edit.author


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
