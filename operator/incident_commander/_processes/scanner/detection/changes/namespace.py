"""One namespace's changes that await a verdict, and whether they must be dated again. Pure."""

from collections.abc import Iterable, Sequence, Set
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import NamedTuple

from incident_commander._core.ports import Object, Version
from incident_commander._facts.changes.workload_changes import list_all_changes
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.releases.gather import keep_request_sources
from incident_commander._facts.releases.paths import MAX_SPAN, list_bystander_changes, list_path_changes
from incident_commander._facts.releases.release import Release, Role
from incident_commander._facts.releases.screening import Screen
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander._processes.scanner.detection.release_watch import WINDOW
from incident_commander._processes.scanner.detection.rollbacks import has_canary_analysis
from incident_commander.api.detection import AlertDoubt

LOOKBACK = WINDOW + MAX_SPAN
"""Includes the start of a run of changes that reaches into the window."""
_REREAD_INTERVAL = timedelta(minutes=1)
_NEVER = datetime.min.replace(tzinfo=UTC)


class _Write(NamedTuple):
    namespace: str | None
    uid: str
    at: datetime
    order: int = 0


@dataclass(slots=True)
class Pending:
    """A run of changes on one service's path, with the objects that name the namespace's request metrics."""

    release: Release
    sources: Evidence
    analysed_at: datetime = _NEVER
    found: Set[AlertDoubt | None] = frozenset()
    """The kinds of finding in the last analysis."""
    checked: Set[AlertDoubt | None] = frozenset()
    """The kinds of finding that have been checked against a live read."""
    is_screened: bool = False
    """Whether it is a bystander that has yet to show any error, and is only screened."""

    @property
    def key(self) -> tuple[str, str]:
        """The service's reference, and an identifier that is unique among its changes."""
        return reference(self.release.workload), self.release.key


@dataclass(slots=True)
class NamespaceChanges:
    """The state that the detector keeps between looks."""

    name: str
    read_at: datetime = _NEVER
    pending: dict[tuple[str, str], Pending] = field(default_factory=dict)
    screen: Screen | None = None
    """The namespace's request metrics, while bystanders are screened."""
    _judged: set[tuple[str, str]] = field(default_factory=set)
    _writes: frozenset[_Write] = frozenset()
    _dated: frozenset[_Write] = frozenset()
    _is_settling: bool = False
    """Whether a change had not taken full effect at the last read."""

    def observe(self, versions: Sequence[Version], jobs: Iterable[Object], now: datetime) -> None:
        """Note the recent writes that the journals and the watch of Jobs show."""
        unscheduled = (job for job in jobs if not find_controller(job))
        writes = (
            *(_Write(version.namespace, version.uid, version.at, version.order) for version in versions),
            *(_Write(self.name, fields.name(job), fields.created(job) or _NEVER) for job in unscheduled),
        )
        self._writes = frozenset(write for write in writes if write.at >= now - WINDOW)

    def is_outdated(self, now: datetime) -> bool:
        """Return True after a new write, and regularly while a change is taking effect."""
        return bool(self._writes - self._dated) or (self._is_settling and now - self.read_at >= _REREAD_INTERVAL)

    @property
    def has_own_writes(self) -> bool:
        """Whether a new write is to one of the namespace's own objects."""
        return any(write.namespace == self.name for write in self._writes - self._dated)

    def skip(self) -> None:
        """Disregard the writes so far."""
        self._dated, self._is_settling, self.pending = self._writes, False, {}

    def update(self, evidence: Evidence, services: Iterable[str]) -> None:
        """Date the changes on these services' paths from a live read. Another tool's canary is left to that tool."""
        now, sources, wanted = evidence.captured_at, keep_request_sources(evidence), {*services}
        workloads = [workload for kind in LONG_RUNNING_KINDS for workload in evidence.list_objects(kind)]
        canaries = {reference(workload) for workload in workloads if has_canary_analysis(workload, workloads)}
        changes = [change for change in list_all_changes(evidence, LOOKBACK) if change.workloads.isdisjoint(canaries)]
        recent = (Pending(r, sources) for r in list_path_changes(evidence, changes) if r.at >= now - WINDOW)
        unlinked = list_bystander_changes(evidence, changes) if wanted else []
        others = (Pending(r, sources, is_screened=True) for r in unlinked if r.at >= now - WINDOW)
        found = {entry.key: entry for entry in (*others, *recent) if entry.key[0] in wanted}
        for key in found.keys() & self.pending.keys():
            found[key] = replace(self.pending[key], release=found[key].release, sources=sources)
            found[key].is_screened &= found[key].release.role is not Role.AFFECTED
        self._judged &= found.keys()
        self.pending = {key: entry for key, entry in found.items() if key not in self._judged}
        self._dated = self._writes
        self._is_settling = any(c.workloads and (not c.effective or c.effective[-1].end >= now) for c in changes)

    def finish(self, entry: Pending) -> None:
        """Note that a verdict was recorded."""
        del self.pending[entry.key]
        self._judged.add(entry.key)
