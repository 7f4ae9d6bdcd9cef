"""Read each write to one object from revisions, the change journal or ``managedFields``. Pure."""

import enum
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from functools import cached_property
from itertools import pairwise
from typing import NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.changes.differences import describe_differences, diff_values, summarise_differences
from incident_commander._facts.changes.edited import MAX_REPLACEMENT_DELAY, ObjectChange, is_shared, list_edits
from incident_commander._facts.changes.writes import Write, find_scaling, list_writes
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.authors import CREATION_WINDOW, last_alteration, last_edit
from incident_commander._facts.kube.mounts import Source, is_updated_in_place, pod_spec
from incident_commander._facts.kube.revisions import Revision, has_same_template, list_revisions, pods_of_revision
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref, reference
from incident_commander._facts.workloads.applications import Application, Tool, find_application
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.dependents import CLUSTER_DNS, WORKLOAD_KINDS, Dependents, build_stub
from incident_commander._facts.workloads.operands import is_custom, is_owned_by, is_reconciliation
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation

_MAX_VOLUME_REFRESH = timedelta(minutes=2)
"""The kubelet's sync period plus its cache delay."""
_MAX_ROLLOUT = timedelta(minutes=10)
"""The default progress deadline."""
_MAX_ROLLOUT_PAUSE = timedelta(minutes=1)
"""A pod created later than this after the previous one became ready is a replacement, not part of the rollout."""
_MAX_REVISION_LAG = timedelta(minutes=2)
"""With the Recreate strategy, a ReplicaSet appears only after the old pods have stopped."""
_NODE_LIFECYCLE = re.compile(r"spec\.unschedulable|node\.kubernetes\.io/|ClusterAutoscaler|karpenter\.sh/")
"""Cordons, node conditions and the removal of a node have their own causes and fixes."""
_CONTAINER_FIELD = re.compile(
    r"^containers\[(?P<container>[^\]]*)\]\.(?:env\[(?P<variable>[^\]]*)\](?:\.value)?|(?P<field>\S+)):(?= )"
)
_VARIABLE = re.compile(r'\{"name": "[^"]*", "value": ("[^"]*")\}')
_CONTROLLER_MANAGER = "kube-controller-manager"
_REVISED_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT)


class ChangeKind(enum.Enum):
    """The kind of edit. A change of several objects has the first of their kinds in this order."""

    RELEASE = enum.auto()
    WORKLOAD = enum.auto()
    """A workload's creation or deletion, or an edit that no revision shows."""
    CONFIG = enum.auto()
    SECRET = enum.auto()
    SCALING = enum.auto()
    AUTOSCALER = enum.auto()
    SERVICE = enum.auto()
    ROUTE = enum.auto()
    NETWORK_POLICY = enum.auto()
    QUOTA = enum.auto()
    ACCESS = enum.auto()
    ADMISSION = enum.auto()
    NAMESPACE = enum.auto()
    PRIORITY = enum.auto()
    DNS = enum.auto()
    NODE = enum.auto()
    RESOURCE = enum.auto()
    """An edit of a custom resource whose kind the change journal records."""
    JOB = enum.auto()
    """The run of a Job. The timeline has only those that no CronJob started."""
    RESTART = enum.auto()
    EFFECT = enum.auto()
    """A controller's write in a suspected change of its custom resource. The timeline has it under its own kind."""


UNREVERTED_KINDS = (ChangeKind.RESTART, ChangeKind.EFFECT)
"""The parts of a change that its revert does not write."""


_EDITED_KINDS = {
    kinds.CONFIG_MAP: ChangeKind.CONFIG,
    kinds.SECRET: ChangeKind.SECRET,
    kinds.HORIZONTAL_POD_AUTOSCALER: ChangeKind.AUTOSCALER,
    kinds.SERVICE: ChangeKind.SERVICE,
    kinds.INGRESS: ChangeKind.ROUTE,
    kinds.HTTP_ROUTE: ChangeKind.ROUTE,
    kinds.NETWORK_POLICY: ChangeKind.NETWORK_POLICY,
}
_ALL_KINDS = {
    **_EDITED_KINDS,
    **dict.fromkeys(WORKLOAD_KINDS, ChangeKind.WORKLOAD),
    **dict.fromkeys((kinds.RESOURCE_QUOTA, kinds.LIMIT_RANGE), ChangeKind.QUOTA),
    **dict.fromkeys((kinds.SERVICE_ACCOUNT, kinds.ROLE, kinds.ROLE_BINDING), ChangeKind.ACCESS),
    **dict.fromkeys((kinds.CLUSTER_ROLE, kinds.CLUSTER_ROLE_BINDING), ChangeKind.ACCESS),
    **dict.fromkeys((kinds.VALIDATING_WEBHOOK, kinds.MUTATING_WEBHOOK), ChangeKind.ADMISSION),
    kinds.NAMESPACE: ChangeKind.NAMESPACE,
    kinds.PRIORITY_CLASS: ChangeKind.PRIORITY,
    kinds.NODE: ChangeKind.NODE,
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
    """``released``, ``restarted``, ``scaled``, ``edited``, ``created``, ``re-created`` or ``deleted``."""
    detail: str
    """The redacted differences, or empty if unknown."""
    citation: Citation = field(hash=False)
    workloads: frozenset[str]
    """The workloads, as ``Kind/namespace/name``, that run, read or receive traffic through the object."""
    effective: tuple[Interval, ...]
    """Empty for configuration that no pod has loaded."""
    is_current: bool
    """False if a later edit of the same kind replaced this one."""
    application: Application | None = None
    """The application that the object belongs to, whichever client made this write."""
    revision: Revision | None = field(default=None, compare=False)
    previous_revision: Revision | None = field(default=None, compare=False)
    recorded: ObjectChange | None = field(default=None, compare=False)
    """The change journal's entry."""
    callers: frozenset[str] = frozenset()
    """The workloads that call this Service, or a Service of this created or deleted workload."""
    is_shared: bool = False
    """Whether the namespace's users may learn only that the object changed. ``recorded`` then has no content."""
    cause: tuple[str, datetime] | None = None
    """The ``key`` of the custom resource's edit to which a controller responded with this write."""

    @property
    def key(self) -> tuple[str, datetime]:
        """The object and the time."""
        return str(self.object), self.at

    @property
    def tracked_by(self) -> Application | None:
        """The object's application, if a deployment tool tracks it."""
        return self.application if self.application and self.application.tool is not Tool.NONE else None

    @property
    def deployed(self) -> Application | None:
        """The object's application, if that application's tool made this write."""
        return self.application if self.application and self.application.is_deployed_by(self.author) else None

    @property
    def helm_release(self) -> str:
        """The Helm release whose upgrade made this write, or an empty string."""
        return self.deployed.name if self.deployed and self.deployed.tool is Tool.HELM else ""


def build_job_run(job: Object, workload: Object, now: datetime) -> ObjectEdit | None:
    """Describe the start of a Job. ``workload`` is its CronJob, or the Job itself."""
    if (at := fields.created(job)) is None:
        return None
    started_at = fields.moment(job, "status", "startTime") or at
    # Kubernetes resets the start time when a Job is resumed, as a queued one is.
    is_resumed = started_at - at > _MAX_ROLLOUT_PAUSE and bool(fields.integer(job, "status", "active"))
    at = started_at if is_resumed else at
    failed_at = fields.moment(fields.condition(job, "Failed"), "lastTransitionTime")
    end = fields.moment(job, "status", "completionTime") or failed_at or now
    return ObjectEdit(
        kind=ChangeKind.JOB,
        object=build_target_ref(job),
        at=at,
        author=written.author if (written := last_edit(job)) else "",
        verb="created",
        detail="earlier, and resumed" if is_resumed else "",
        citation=citing.cite_object(job, "status.startTime" if is_resumed else "metadata.creationTimestamp"),
        workloads=frozenset({reference(workload)}),
        effective=(Interval(at, min(end, at + _MAX_ROLLOUT)),),
        is_current=True,
    )


class EditReader:
    """The edits in one Evidence snapshot. An object that was installed with its workloads did not change them.

    By default, these are the edits of existing workloads, their configuration and their routing. ``is_complete`` adds
    all creations and deletions, policies, shared objects and recorded custom resources.
    """

    def __init__(self, evidence: Evidence, since: datetime, *, is_complete: bool = False) -> None:
        self._evidence, self._since, self._is_complete = evidence, since, is_complete
        self._topology = Topology(evidence.objects)
        self._dependents = Dependents(evidence, self._topology)
        self._workloads = {reference(obj): obj for kind in _REVISED_KINDS for obj in evidence.list_objects(kind)}
        self._journal: dict[str, list[ObjectChange]] = {}
        for entry in list_edits(evidence.versions):
            self._journal.setdefault(entry.ref, []).append(entry)

    def read(self) -> list[ObjectEdit]:
        """Return the edits, oldest first."""
        edits = [rollout for rollouts in self._rollouts.values() for rollout in rollouts]
        edits += (scaling for workload in self._workloads.values() for scaling in self._read_scalings(workload))
        if self._is_complete:  # The journal shows other namespaces' workloads, without their content.
            edits = [edit for edit in (*edits, *self._read_jobs()) if self._is_local(edit.object.namespace)]
        for kind in _ALL_KINDS if self._is_complete else _EDITED_KINDS:
            live = {reference(obj): obj for obj in self._evidence.list_objects(kind)}
            recorded = (ref for ref, entries in self._journal.items() if entries[0].version.kind == kind)
            for ref in {*live, *recorded}:
                edits += self._read_object(kind, live.get(ref), self._journal.get(ref, []))
        for entries in self._journal.values() if self._is_complete else ():
            if (kind := entries[0].version.kind) not in _ALL_KINDS and is_custom(kind):
                causes = list(self._read_object(kind, None, entries))
                edits = [*(self._attribute_to_owner(edit, kind, causes) for edit in edits), *causes]
        return sorted((e for e in edits if e.at >= self._since), key=lambda e: (e.at, e.kind.value, str(e.object)))

    def list_recorded(self) -> list[ObjectChange]:
        """Return the journal's entries on the namespace and on what it depends on, as its users may see them."""
        entries = (entry for entries in self._journal.values() for entry in entries if entry.version.at >= self._since)
        return [entry.restrict_to(self._evidence.namespace) for entry in entries if self._is_relevant(entry)]

    def list_revisions(self, workload: Object) -> list[Revision]:
        """Return the workload's revisions, newest first, each dated by its rollout."""
        owned = {k.resource: self._topology.list_owned(workload, k) for k in (kinds.REPLICA_SET, kinds.POD)}
        revisions = list_revisions(workload, {**self._evidence.objects, **owned})
        if revisions and revisions[0].reactivated:  # The age of a reused revision does not date its rollout.
            written = (entry.version.at for entry in self._list_template_writes(workload)[:1])
            revisions[0] = replace(revisions[0], since=max(filter(None, (revisions[0].since, *written)), default=None))
        return revisions

    def _attribute_to_owner(self, edit: ObjectEdit, kind: Kind, causes: Sequence[ObjectEdit]) -> ObjectEdit:
        """Mark a controller's write to an object with the last edit of its owner. ``causes`` are newest first."""
        ref = edit.object
        for cause in causes:
            is_near = cause.workloads and cause.object.namespace in (None, ref.namespace)
            if is_near and not edit.deployed and is_reconciliation(edit.author, edit.at, cause.at):
                own_kind = kinds.find_kind_by_name(ref.kind)
                live = self._evidence.find(own_kind, ref.namespace, ref.name) if own_kind else None
                return replace(edit, cause=cause.key) if live and is_owned_by(live, kind, cause.object.name) else edit
        return edit

    def _is_local(self, namespace: str | None) -> bool:
        return self._evidence.namespace in (None, namespace)

    def _is_relevant(self, entry: ObjectChange) -> bool:
        kind, obj = entry.version.kind, _rebuild(entry)
        if self._is_local(entry.version.namespace) or entry.version.withheld or kind not in _ALL_KINDS:
            return True
        if kind == kinds.NODE:
            return True
        return bool(self._dependents.find_affected(kind, obj, entry) or self._dependents.find_callers(kind, obj, entry))

    @cached_property
    def _rollouts(self) -> dict[str, list[ObjectEdit]]:
        return {ref: list(self._read_rollouts(workload)) for ref, workload in self._workloads.items()}

    def _read_rollouts(self, workload: Object) -> Iterator[ObjectEdit]:
        """Yield the workload's releases and restarts, newest first."""
        is_current = True
        for new, old in pairwise(self.list_revisions(workload)):
            is_restart = has_same_template(new, old)
            if new.since is not None and new.since >= self._since:
                at, author = self._find_template_write(workload, new.since)
                members = pods_of_revision(new, self._topology.list_owned(workload, kinds.POD))
                yield ObjectEdit(
                    kind=ChangeKind.RESTART if is_restart else ChangeKind.RELEASE,
                    object=build_target_ref(workload),
                    at=at,
                    author=author,
                    verb="restarted" if is_restart else "released",
                    detail="" if is_restart else _describe_release(old.template, new.template),
                    citation=citing.cite_object(new.source, "metadata.creationTimestamp"),
                    workloads=frozenset({reference(workload)}),
                    effective=(Interval(at, self._find_rollout_end(new.since, members)),),
                    is_current=is_current,
                    application=find_application(workload, author),
                    revision=new,
                    previous_revision=old,
                    recorded=self._find_template_entry(workload, at, new),
                )
            is_current = is_current and is_restart

    def _list_template_writes(self, workload: Object) -> list[ObjectChange]:
        """Return the recorded edits of the pod template, newest first."""
        return [
            entry
            for entry in self._journal.get(reference(workload), ())
            if not entry.is_recreation and any(d.path.startswith("spec.template") for d in entry.differences)
        ]

    def _find_template_entry(self, workload: Object, at: datetime, revision: Revision) -> ObjectChange | None:
        """Return the journal's entry for a rollout. Edits of the same second are told apart by their content."""
        close = [e for e in self._list_template_writes(workload) if abs(e.version.at - at) <= CREATION_WINDOW]

        def count_differences(entry: ObjectChange) -> int:
            return len(list(diff_values(fields.mapping(entry.version.content, "spec", "template"), revision.template)))

        return min(close, key=count_differences, default=None)

    def _find_template_write(self, workload: Object, revised_at: datetime) -> tuple[datetime, str]:
        """Return the time and field manager of the write that produced a revision."""
        managed = [
            (at, fields.text(entry, "manager"))
            for entry in fields.items(workload, "metadata", "managedFields")
            if (at := fields.moment(entry, "time")) and not entry.get("subresource")
        ]
        recorded = ((entry.version.at, entry.version.by) for entry in self._list_template_writes(workload))
        writes = (
            (at, author)
            for at, author in (*recorded, *managed)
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
            if entry.is_recreation:
                return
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
                    application=find_application(workload, version.by),
                    recorded=entry,
                )
            is_current = False

    def _read_jobs(self) -> Iterator[ObjectEdit]:
        """Yield the Jobs that are neither scheduled nor part of the installation. Each acts for as long as it runs."""
        for job in self._evidence.list_objects(kinds.JOB):
            run = build_job_run(job, job, self._evidence.captured_at) if self._topology.top(job) is job else None
            if run and run.at > self._installed_at + _MAX_ROLLOUT_PAUSE:
                yield run

    def _read_object(self, kind: Kind, live: Object | None, entries: Sequence[ObjectChange]) -> Iterator[ObjectEdit]:
        """Yield the edits of an object other than its rollouts and scalings, newest first."""
        obj = live or _rebuild(entries[0])
        namespace, name, last = fields.namespace(obj), fields.name(obj), last_alteration(live)
        is_local = self._is_local(namespace)
        if not (is_local or self._is_complete):
            return
        is_dns = self._is_complete and (kind, namespace, name) in CLUSTER_DNS and self._evidence.namespace != namespace
        change_kind = ChangeKind.DNS if is_dns else _ALL_KINDS.get(kind, ChangeKind.RESOURCE)
        shared = is_shared(kind, namespace, self._evidence.namespace)
        writes = (w for w in _select_writes(live, entries) if not (is_local and self._is_read_elsewhere(kind, obj, w)))
        for index, write in enumerate(writes):
            at, verb, entry = write.at, write.verb, write.recorded
            if at < self._since or (
                verb == "created" and not self._is_complete and change_kind not in _ACTIVE_ON_CREATION
            ):
                continue
            if (dependents := self._find_dependents(kind, obj, write)) is None:
                continue
            affected, callers = dependents
            entry = entry and entry.restrict_to(self._evidence.namespace)
            yield ObjectEdit(
                kind=change_kind,
                object=build_target_ref(obj),
                at=at,
                author=write.author,
                verb=verb,
                detail=", ".join(summarise_differences(entry.differences)) if entry else "",
                citation=citing.cite_object(obj, last.path if last is not None and not index else "metadata.name"),
                workloads=frozenset(map(reference, affected)),
                effective=tuple(sorted(self._list_effects(change_kind, (kind, name), at, affected))),
                is_current=not index,
                application=None if shared and not is_local else find_application(obj, write.author),
                recorded=entry,
                callers=frozenset(map(reference, callers)),
                is_shared=shared,
            )

    def _is_read_elsewhere(self, kind: Kind, obj: Object, write: Write) -> bool:
        """Return True if a write may be only a rollout or a scaling."""
        if kind not in _REVISED_KINDS or write.verb != "edited":
            return False
        entry = write.recorded
        if entry is None or all(d.path.startswith(("spec.replicas", "metadata")) for d in entry.differences):
            return True
        return any(rollout.recorded == entry for rollout in self._rollouts.get(reference(obj), ()))

    def _find_dependents(self, kind: Kind, obj: Object, write: Write) -> tuple[list[Object], list[Object]] | None:
        """Return a write's affected workloads and callers, or None for an installation or an unrelated object."""

        def select(workloads: Sequence[Object]) -> list[Object]:
            return [
                workload
                for workload in workloads
                if self._is_local(fields.namespace(workload))
                and (self._is_complete or reference(workload) in self._workloads)
                and (write.verb != "created" or (fields.created(workload) or write.at) + _MAX_ROLLOUT_PAUSE < write.at)
            ]

        if kind == kinds.NODE and not _changes_placement(write):
            return None
        if write.verb == "created" and write.at <= self._installed_at + _MAX_ROLLOUT_PAUSE:
            return None
        affected = select(self._dependents.find_affected(kind, obj, write.recorded))
        callers = select(self._dependents.find_callers(kind, obj, write.recorded)) if self._is_complete else []
        is_local = self._is_local(fields.namespace(obj))
        if kind in WORKLOAD_KINDS and is_local:
            affected.append(obj)
        return (affected, callers) if affected or callers or (is_local and write.verb != "created") else None

    @cached_property
    def _installed_at(self) -> datetime:
        """The creation of the oldest workload."""
        created = map(fields.created, self._dependents.list_workloads(self._evidence.namespace))
        return min(filter(None, created), default=self._evidence.captured_at)

    def _list_effects(
        self, kind: ChangeKind, source: Source, at: datetime, affected: Sequence[Object]
    ) -> set[Interval]:
        """Return the periods in which an edit of ``source`` reached the affected workloads."""
        if kind in (ChangeKind.CONFIG, ChangeKind.SECRET):
            return {interval for workload in affected for interval in self._list_loads(workload, source, at)}
        if kind is ChangeKind.WORKLOAD:
            added = [p for w in affected for p in self._topology.pods_of(w) if (fields.created(p) or at) >= at]
            return {Interval(at, self._find_rollout_end(at, added))}
        return {Interval(at, at + _MAX_VOLUME_REFRESH if kind is ChangeKind.DNS else at)}

    def _list_loads(self, workload: Object, source: Source, at: datetime) -> Iterator[Interval]:
        """Yield the periods in which the workload's pods may have loaded an edit: a volume refresh, then a start."""
        later = [edit for edit in self._rollouts.get(reference(workload), ()) if edit.at >= at - CREATION_WINDOW]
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

    A write whose only visible differences are in metadata is omitted, even if some values are redacted. So is the
    deletion that begins a replacement.
    """
    versions = [*(entry.version for entry in entries), *(entry.before for entry in entries[-1:] if entry.before)]
    writes = list_writes(live, versions)
    if writes and writes[0].verb == "edited" and (not entries or versions[0].at < writes[0].at - CREATION_WINDOW):
        yield writes[0]
    elif not entries and (created := fields.created(live)):
        yield Write(created, "", "created")
    replaced_at = [write.at for write in writes if write.verb == "re-created"]
    for write in writes:
        if (entry := write.recorded) is None:
            continue
        if write.verb == "deleted" and any(write.at <= at <= write.at + MAX_REPLACEMENT_DELAY for at in replaced_at):
            continue
        # Even with the same manifest, a new UID replaces a workload's pods and invalidates an account's tokens.
        is_disruptive = entry.is_recreation and entry.version.kind in (*WORKLOAD_KINDS, kinds.SERVICE_ACCOUNT)
        if is_disruptive or write.alters_behaviour or (write.alters_behaviour is None and not entry.differences):
            yield write


def _changes_placement(write: Write) -> bool:
    """Return True for a recorded edit of a node's labels or taints. Its managedFields also change with its status."""
    differences = write.recorded.differences if write.recorded and write.verb == "edited" else ()
    return not all(_NODE_LIFECYCLE.search(repr(difference)) for difference in differences)


def _rebuild(entry: ObjectChange) -> Object:
    return build_stub(entry.before if entry.version.is_deletion and entry.before else entry.version)


def _describe_release(old: Object, new: Object) -> str:
    """List the differences between two pod templates, as in ``env MODE a → b``. A sole container is not named."""
    is_sole = len(fields.items(new, "spec", "containers")) == 1

    def shorten(match: re.Match[str]) -> str:
        field = f"env {match['variable']}" if match["variable"] else match["field"]
        return field if is_sole else f"container {match['container']} {field}"

    texts = (_CONTAINER_FIELD.sub(shorten, text) for text in describe_differences(old, new))
    return ", ".join(_VARIABLE.sub(r"\1", text) for text in texts)
