"""Read each write to one object from revisions, the change journal or ``managedFields``. Pure."""

from __future__ import annotations

import enum
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from functools import cached_property
from itertools import pairwise
from typing import NamedTuple

from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing
from incident_commander.evidence._workloads.backends import list_backend_names
from incident_commander.evidence._workloads.ownership import get_helm_release, selects_template
from incident_commander.evidence._workloads.writes import Write, find_scaling, list_writes
from incident_commander.evidence.changes import describe_differences, summarise_differences
from incident_commander.evidence.config_state import readiness_changed_at
from incident_commander.evidence.edited import ObjectChange, list_edits
from incident_commander.evidence.evidence import Evidence, build_target_ref, reference
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.authors import CREATION_WINDOW, last_alteration
from incident_commander.evidence.kube.mounts import Source, get_sources, is_updated_in_place, keys_read, pod_spec
from incident_commander.evidence.kube.revisions import Revision, has_same_template, list_revisions, pods_of_revision
from incident_commander.evidence.kube.selectors import matches_selector
from incident_commander.evidence.kube.topology import Topology
from incident_commander.ports import Object

_MAX_VOLUME_REFRESH = timedelta(minutes=2)
"""The kubelet's sync period plus its cache delay."""
_MAX_ROLLOUT = timedelta(minutes=10)
"""The default progress deadline."""
_MAX_ROLLOUT_PAUSE = timedelta(minutes=1)
"""A pod created later than this after the previous one became ready is a replacement, not part of the rollout."""
_MAX_REVISION_LAG = timedelta(minutes=2)
"""With the Recreate strategy, a ReplicaSet appears only after the old pods have stopped."""
_CONTROLLER_MANAGER = "kube-controller-manager"
_WORKLOAD_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT)


class ChangeKind(enum.Enum):
    """The kind of edit. A change of several objects has the first of their kinds in this order."""

    RELEASE = enum.auto()
    CONFIG = enum.auto()
    SECRET = enum.auto()
    SCALING = enum.auto()
    AUTOSCALER = enum.auto()
    SERVICE = enum.auto()
    ROUTE = enum.auto()
    NETWORK_POLICY = enum.auto()
    RESTART = enum.auto()


_EDITED_KINDS = {
    kinds.CONFIG_MAP: ChangeKind.CONFIG,
    kinds.SECRET: ChangeKind.SECRET,
    kinds.HORIZONTAL_POD_AUTOSCALER: ChangeKind.AUTOSCALER,
    kinds.SERVICE: ChangeKind.SERVICE,
    kinds.INGRESS: ChangeKind.ROUTE,
    kinds.HTTP_ROUTE: ChangeKind.ROUTE,
    kinds.NETWORK_POLICY: ChangeKind.NETWORK_POLICY,
}
_ACTIVE_ON_CREATION = (ChangeKind.ROUTE, ChangeKind.NETWORK_POLICY)


class Interval(NamedTuple):
    """A period in which a change was reaching the pods or their traffic."""

    start: datetime
    end: datetime


@dataclass(frozen=True, slots=True, kw_only=True)
class ObjectEdit:
    """One write to one object."""

    kind: ChangeKind
    object: TargetRef = field(hash=False)
    at: datetime
    author: str
    """The field manager, or empty if unknown."""
    verb: str
    """``released``, ``restarted``, ``scaled``, ``edited``, ``created`` or ``deleted``."""
    detail: str
    """The redacted differences, or empty if unknown."""
    citation: Citation = field(hash=False)
    workloads: frozenset[str]
    """The workloads, as ``Kind/namespace/name``, that run, read or receive traffic through the object."""
    effective: tuple[Interval, ...]
    """Empty for configuration that no pod has loaded."""
    is_current: bool
    """False if a later edit of the same kind replaced this one."""
    helm_release: str = ""
    revision: Revision | None = field(default=None, compare=False)
    previous_revision: Revision | None = field(default=None, compare=False)
    recorded: ObjectChange | None = field(default=None, compare=False)
    """The change journal's entry."""


class EditReader:
    """The edits in one Evidence snapshot."""

    def __init__(self, evidence: Evidence, since: datetime) -> None:
        self._evidence, self._since = evidence, since
        self._topology = Topology(evidence.objects)
        self._workloads = {reference(obj): obj for kind in _WORKLOAD_KINDS for obj in evidence.list_objects(kind)}
        self._journal: dict[str, list[ObjectChange]] = {}
        for entry in list_edits(evidence.versions):
            self._journal.setdefault(entry.ref, []).append(entry)

    def read(self) -> list[ObjectEdit]:
        """Return the edits, oldest first."""
        edits = [rollout for rollouts in self._rollouts.values() for rollout in rollouts]
        edits += (scaling for workload in self._workloads.values() for scaling in self._read_scalings(workload))
        for kind in _EDITED_KINDS:
            live = {reference(obj): obj for obj in self._evidence.list_objects(kind)}
            recorded = (ref for ref, entries in self._journal.items() if entries[0].version.kind == kind)
            for ref in {*live, *recorded}:
                edits += self._read_object(kind, live.get(ref), self._journal.get(ref, []))
        return sorted((e for e in edits if e.at >= self._since), key=lambda e: (e.at, e.kind.value, str(e.object)))

    @cached_property
    def _rollouts(self) -> dict[str, list[ObjectEdit]]:
        return {ref: list(self._read_rollouts(workload)) for ref, workload in self._workloads.items()}

    def _read_rollouts(self, workload: Object) -> Iterator[ObjectEdit]:
        """Yield the workload's releases and restarts, newest first."""
        owned = {k.resource: self._topology.list_owned(workload, k) for k in (kinds.REPLICA_SET, kinds.POD)}
        revisions, is_current = list_revisions(workload, {**self._evidence.objects, **owned}), True
        if revisions and revisions[0].reactivated:  # The age of a reused revision does not date its rollout.
            written = (at for at, _ in self._list_template_writes(workload)[:1])
            revisions[0] = replace(revisions[0], since=max(filter(None, (revisions[0].since, *written)), default=None))
        for new, old in pairwise(revisions):
            is_restart = has_same_template(new, old)
            if new.since is not None and new.since >= self._since:
                at, author = self._find_template_write(workload, new.since)
                members = pods_of_revision(new, owned[kinds.POD.resource])
                yield ObjectEdit(
                    kind=ChangeKind.RESTART if is_restart else ChangeKind.RELEASE,
                    object=build_target_ref(workload),
                    at=at,
                    author=author,
                    verb="restarted" if is_restart else "released",
                    detail="" if is_restart else ", ".join(describe_differences(old.template, new.template)),
                    citation=citing.cite_object(new.source, "metadata.creationTimestamp"),
                    workloads=frozenset({reference(workload)}),
                    effective=(Interval(at, self._find_rollout_end(new.since, members)),),
                    is_current=is_current,
                    helm_release=_get_helm_release(workload, author),
                    revision=new,
                    previous_revision=old,
                )
            is_current = is_current and is_restart

    def _list_template_writes(self, workload: Object) -> list[tuple[datetime, str]]:
        """Return the time and field manager of each recorded write to the pod template, newest first."""
        return [
            (entry.version.at, entry.version.by)
            for entry in self._journal.get(reference(workload), ())
            if any(difference.path.startswith("spec.template") for difference in entry.differences)
        ]

    def _find_template_write(self, workload: Object, revised_at: datetime) -> tuple[datetime, str]:
        """Return the time and field manager of the write that produced a revision."""
        managed = [
            (at, fields.text(entry, "manager"))
            for entry in fields.items(workload, "metadata", "managedFields")
            if (at := fields.moment(entry, "time")) and not entry.get("subresource")
        ]
        writes = (
            (at, author)
            for at, author in (*self._list_template_writes(workload), *managed)
            if author != _CONTROLLER_MANAGER and -CREATION_WINDOW <= revised_at - at <= _MAX_REVISION_LAG
        )
        at, author = min(writes, key=lambda write: abs(revised_at - write[0]), default=(revised_at, ""))
        return min(at, revised_at), author

    def _find_rollout_end(self, start: datetime, members: Sequence[Object]) -> datetime:
        """Return when the last pod of a rollout became ready, or an estimate if its pods are gone."""
        end = start
        for pod in sorted(members, key=lambda pod: fields.created(pod) or start):
            if (created := fields.created(pod) or start) > end + _MAX_ROLLOUT_PAUSE:
                break
            ready_at = readiness_changed_at(pod) or created
            ready_at = ready_at if pods.is_ready(pod) else self._evidence.captured_at
            end = max(end, ready_at if ready_at - created <= _MAX_ROLLOUT else created)
        return end if members else start + _MAX_ROLLOUT_PAUSE

    def _read_scalings(self, workload: Object) -> Iterator[ObjectEdit]:
        """Yield replica changes, except an autoscaler's: those follow the load."""
        is_current = True
        for entry in self._journal.get(reference(workload), ()):
            version, scaled = entry.version, find_scaling(entry)
            if scaled is None:
                continue
            if scaled.after == 0 or not (version.by == _CONTROLLER_MANAGER or self._topology.autoscalers(workload)):
                added = [p for p in self._topology.pods_of(workload) if (fields.created(p) or version.at) >= version.at]
                yield ObjectEdit(
                    kind=ChangeKind.SCALING,
                    object=build_target_ref(workload),
                    at=version.at,
                    author=version.by,
                    verb="scaled",
                    detail=f"from {scaled.before} to {scaled.after} replicas",
                    citation=citing.cite_object(workload, "spec.replicas"),
                    workloads=frozenset({reference(workload)}),
                    effective=(
                        Interval(version.at, self._find_rollout_end(version.at, added) if added else version.at),
                    ),
                    is_current=is_current,
                    helm_release=_get_helm_release(workload, version.by),
                    recorded=entry,
                )
            is_current = False

    def _read_object(self, kind: Kind, live: Object | None, entries: Sequence[ObjectChange]) -> Iterator[ObjectEdit]:
        """Yield the edits of an object that is not a workload, newest first."""
        for index, write in enumerate(_select_writes(live, entries)):
            at, author, verb, entry = write.at, write.author, write.verb, write.recorded
            if at < self._since or (verb == "created" and _EDITED_KINDS[kind] not in _ACTIVE_ON_CREATION):
                continue
            obj, last = live or _build_stub(entries[0]), last_alteration(live)
            # An object that was installed together with a workload did not change it.
            affected = [
                workload
                for workload in self._find_affected(kind, obj, entry)
                if verb != "created" or (fields.created(workload) or at) + _MAX_ROLLOUT_PAUSE < at
            ]
            if verb == "created" and not affected:
                continue
            effective = {Interval(at, at)}
            if kind in (kinds.CONFIG_MAP, kinds.SECRET):
                effective = {i for w in affected for i in self._list_loads(w, (kind, fields.name(obj)), at)}
            yield ObjectEdit(
                kind=_EDITED_KINDS[kind],
                object=build_target_ref(obj),
                at=at,
                author=author,
                verb=verb,
                detail=", ".join(summarise_differences(entry.differences)) if entry else "",
                citation=citing.cite_object(obj, last.path if last is not None and not index else "metadata.name"),
                workloads=frozenset(map(reference, affected)),
                effective=tuple(sorted(effective)),
                is_current=not index,
                helm_release=_get_helm_release(obj, author),
                recorded=entry,
            )

    def _find_affected(self, kind: Kind, obj: Object, entry: ObjectChange | None) -> list[Object]:
        """Return the workloads that depend on the object before or after an edit."""
        namespace, source = fields.namespace(obj), (kind, fields.name(obj))
        local = [workload for workload in self._workloads.values() if fields.namespace(workload) == namespace]
        if kind in (kinds.CONFIG_MAP, kinds.SECRET):
            keys = {d.key for d in entry.differences} if entry and not entry.version.redacted else set()
            readers = ((w, keys_read(pod_spec(w), source)) for w in local if source in get_sources(w))
            return [workload for workload, read in readers if read is None or not keys or read & keys]
        if kind == kinds.HORIZONTAL_POD_AUTOSCALER:
            return list(filter(None, [self._topology.scale_target(obj)]))
        states = [v.content for v in (entry.before, entry.version) if v and v.content] if entry else [obj]
        if kind == kinds.NETWORK_POLICY:
            labelled = [(w, fields.strings(w, "spec", "template", "metadata", "labels")) for w in local]
            selectors = [fields.mapping(state, "spec", "podSelector") for state in states]
            return [w for w, labels in labelled if any(matches_selector(labels, s) for s in selectors)]
        if kind != kinds.SERVICE:
            names = {name for state in states for name in list_backend_names(state)}
            states = list(filter(None, (self._topology.find(kinds.SERVICE, namespace, name) for name in names)))
        return [w for w in local if any(selects_template(state, w) for state in states)]

    def _list_loads(self, workload: Object, source: Source, at: datetime) -> Iterator[Interval]:
        """Yield the periods in which the workload's pods may have loaded an edit: a volume refresh, then a start."""
        later = [edit for edit in self._rollouts[reference(workload)] if edit.at >= at - CREATION_WINDOW]
        if is_updated_in_place(pod_spec(workload), source):
            replaced_at = (max(at, rollout.effective[0].end) for rollout in later[-1:])
            yield Interval(at, min((at + _MAX_VOLUME_REFRESH, *replaced_at)))
        if later:
            yield from later[-1].effective
            return
        starts = [
            (start, pod)
            for pod in self._topology.pods_of(workload)
            for container in pods.containers(pod)
            if (start := fields.moment(container.status, "state", "running", "startedAt")) and start >= at
        ]
        if starts:
            first = min(start for start, _ in starts)
            yield Interval(first, self._find_rollout_end(first, [pod for _, pod in starts]))


def _select_writes(live: Object | None, entries: Sequence[ObjectChange]) -> Iterator[Write]:
    """Yield the recorded writes, preceded by the last one if the journal lacks that.

    A write whose only visible differences are in metadata is omitted, even if some values are redacted.
    """
    versions = [*(entry.version for entry in entries), *(entry.before for entry in entries[-1:] if entry.before)]
    writes = list_writes(live, versions)
    if writes and writes[0].verb == "edited" and (not entries or versions[0].at < writes[0].at - CREATION_WINDOW):
        yield writes[0]
    elif not entries and (created := fields.created(live)):
        yield Write(created, "", "created")
    for write in writes:
        if write.recorded and (
            write.alters_behaviour or (write.alters_behaviour is None and not write.recorded.differences)
        ):
            yield write


def _build_stub(entry: ObjectChange) -> Object:
    """Rebuild an object that was deleted, or that only the change journal shows."""
    version, content = entry.version, entry.version.content or {}
    identity = {"name": version.name, "namespace": version.namespace, "uid": version.uid or None}
    return version.kind.body(metadata=fields.mapping(content, "metadata") | identity, spec=content.get("spec"))


def _get_helm_release(obj: Object, author: str) -> str:
    return get_helm_release(obj) if "helm" in author else ""
