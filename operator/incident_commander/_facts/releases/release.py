"""Select a workload's rollouts and configuration changes from the change timeline. Pure."""

import enum
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from itertools import pairwise

from incident_commander._core.ports import Object
from incident_commander._core.tables.attribution.facts import Content
from incident_commander._facts.changes.edits import ChangeKind, Interval, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change, list_changes
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import list_revisions
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref, reference
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander.api import kinds
from incident_commander.api.meta import format_time

BASELINE = timedelta(hours=1)
MAX_ANALYSIS = timedelta(minutes=30)
"""Every release has a final verdict this long after its start."""

_MAX_GENERATED_PREFIX_LENGTH = 58
_MAX_APPLY_DURATION = timedelta(seconds=30)
_DRAIN = timedelta(seconds=30)
_CONTENTS = {ChangeKind.RESTART: Content.RESTART, ChangeKind.JOB: Content.JOB}


class Role(enum.Enum):
    """Why a workload is judged for a change."""

    AFFECTED = enum.auto()
    """It was changed, or is known to depend on what was."""
    SIBLING = enum.auto()
    """It belongs to the same Helm release or application, whose addresses may be in a Secret."""
    NEIGHBOUR = enum.auto()
    """It only shares the namespace, so it is judged only if the team's probe of it fails."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Release:
    """A change as it reached one workload."""

    workload: Object = field(compare=False)
    at: datetime
    completed_at: datetime | None
    """When every pod had the change, or None if the rollout is incomplete."""
    description: str = ""
    change: Change | None = None
    """None for a rollout that only Prometheus recorded."""
    replica_set: str = ""
    start_margin: timedelta = timedelta(0)
    """How much later than ``at`` it may have started. The previous release is judged until then."""
    replaces_pods: bool = True
    superseded_at: datetime | None = None
    excluded: tuple[Interval, ...] = ()
    """Periods that are no baseline, because they ran a release that was rolled back."""
    held_until: datetime | None = None
    """No verdict is reached earlier."""
    path: frozenset[str] = frozenset()
    """The workloads whose requests the change can affect. Empty for the workload's own release."""
    role: Role = Role.AFFECTED
    expects_downtime: bool = False
    """Whether failures during the rollout are ignored, as they always are under ``Recreate``."""

    @property
    def content(self) -> Content:
        """The kind of difference that it made, as far as the attribution of a measured degradation depends on that."""
        return _CONTENTS.get(self.change.kind, Content.EDIT) if self.change else Content.EDIT

    @property
    def warm_up(self) -> timedelta:
        """How long the workload declares that a ready pod may still need."""
        return timedelta(seconds=fields.integer(self.workload, "spec", "minReadySeconds") or 0)

    @property
    def key(self) -> str:
        """An identifier that is unique among the workload's releases."""
        if self.path:
            return f"change-{format_time(self.at)}"
        edits = self.change.edits if self.change else ()
        revision = next((e.revision for e in reversed(edits) if e.revision and e.at == self.at), None)
        return f"revision-{revision.number}" if revision else format_time(self.at)

    @property
    def new_pod_prefix(self) -> str:
        """The start of the new pods' names, or empty if names do not distinguish them from the old pods."""
        prefix = f"{self.replica_set}-"
        return prefix if self.replica_set and len(prefix) <= _MAX_GENERATED_PREFIX_LENGTH else ""


def is_in_effect(edits: Sequence[ObjectEdit]) -> bool:
    """Return True if no edit was replaced.

    Upgrades in quick succession form one change, so only each object's last edit counts.
    """
    latest = {(str(edit.object), ChangeKind.RELEASE if edit.revision else edit.kind): edit for edit in edits}.values()
    return all(edit.is_current for edit in latest)


def list_workload_changes(evidence: Evidence, workload: Object, window: timedelta) -> list[Change]:
    """Return the timeline's rollouts of a workload and edits of its ConfigMaps and Secrets, oldest first."""
    # Without the other workloads, a shared ConfigMap takes effect only when this one loads it.
    alone = {k.resource: [workload] if k.kind == workload["kind"] else [] for k in (*LONG_RUNNING_KINDS, kinds.ROLLOUT)}
    changes = list_changes(replace(evidence, objects={**evidence.objects, **alone}), window)
    return [change for change in changes if _list_own_edits(change, workload)]


def list_releases(evidence: Evidence, workload: Object, window: timedelta = MAX_ANALYSIS) -> list[Release]:
    """Return the releases that started in the ``window`` before the capture, oldest first."""
    changes = list_workload_changes(evidence, workload, window + BASELINE)
    releases = link_releases([r for change in changes for r in _split_change(evidence, workload, change)])
    return [release for release in releases if release.at >= evidence.captured_at - window]


def link_releases(releases: Sequence[Release]) -> list[Release]:
    """Sort releases, end each at the next one, and exclude those that the operator reverted from later baselines."""
    ordered = sorted(releases, key=lambda release: release.at)
    reverted = [
        Interval(bad.at, (fix.completed_at if fix.replaces_pods and fix.completed_at else fix.at) + _DRAIN)
        for bad, fix in pairwise(ordered)
        if fix.change and fix.change.is_own
    ]
    return [
        replace(
            release,
            superseded_at=ordered[index].at + ordered[index].start_margin if index < len(ordered) else None,
            excluded=(*release.excluded, *(period for period in reverted if period.end <= release.at)),
        )
        for index, release in enumerate(ordered, 1)
    ]


def _list_own_edits(change: Change, workload: Object) -> list[ObjectEdit]:
    judged = (ChangeKind.RELEASE, ChangeKind.RESTART, ChangeKind.CONFIG, ChangeKind.SECRET)
    return [edit for edit in change.edits if edit.kind in judged and reference(workload) in edit.workloads]


def _split_change(evidence: Evidence, workload: Object, change: Change) -> Iterator[Release]:
    """Yield each rollout of a change, and its configuration edits if pods loaded them without a rollout."""
    edits = [edit for edit in _list_own_edits(change, workload) if edit.effective]
    common = Release(workload=workload, at=change.at, completed_at=None, description=change.description, change=change)
    first = min(edits, key=lambda edit: edit.effective[0], default=None)
    if first and all(e.at - first.effective[0].start > _MAX_APPLY_DURATION for e in edits if e.revision):
        start, end = first.effective[0]
        yield replace(common, at=start, completed_at=end, replaces_pods=start != first.at)
    for edit in sorted(edits, key=lambda edit: edit.revision.number if edit.revision else 0):
        if edit.revision:
            yield replace(
                common,
                at=edit.at,
                completed_at=_find_completion(evidence, workload, edit),
                replica_set=edit.revision.name if edit.revision.source.get("kind") == "ReplicaSet" else "",
                excluded=tuple(_list_withdrawn_periods(evidence, workload, edit)),
            )


def _find_completion(evidence: Evidence, workload: Object, rollout: ObjectEdit) -> datetime | None:
    if rollout.revision and rollout.revision.name != list_revisions(workload, evidence.objects)[0].name:
        return rollout.effective[0].end
    # Unlike the replica counts, this condition is unaffected by later scaling and readiness.
    progressing = fields.condition(workload, "Progressing")
    updated = fields.moment(progressing, "lastUpdateTime")
    if progressing.get("reason") == "NewReplicaSetAvailable" and updated and updated >= rollout.at:
        return updated
    is_complete = assess_workload_health(build_target_ref(workload), evidence.objects).rollout_complete
    return rollout.effective[0].end if is_complete else None


def _list_withdrawn_periods(evidence: Evidence, workload: Object, rollout: ObjectEdit) -> Iterator[Interval]:
    """Yield the lifetime of each ReplicaSet that was rolled back to the one that this rollout replaces."""
    previous = rollout.previous_revision
    if previous is None or previous.since is None:
        return
    # A retry reuses its ReplicaSet, which does not record when the first attempt ended.
    created = fields.created(rollout.revision.source) if rollout.revision else None
    if created and max(previous.since, rollout.at - MAX_ANALYSIS) < created < rollout.at - _DRAIN:
        yield Interval(created, rollout.at - _DRAIN)
    for revision in list_revisions(workload, evidence.objects):
        if revision.number < previous.number and revision.since and revision.since > previous.since:
            writes = (fields.moment(e, "time") for e in fields.items(revision.source, "metadata", "managedFields"))
            yield Interval(revision.since, min(max(filter(None, writes), default=revision.since) + _DRAIN, rollout.at))
