"""Find the first start of a release's new images, and judge whether a log covers it. Pure.

An application migrates its data once, at the first start of a new version, and later starts log nothing about it. The
kubelet serves only the newest file of the current container and of the one before it.
"""

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from itertools import takewhile
from typing import NamedTuple

from incident_commander._core.ports import LogRef, Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.revisions import Revision, list_upgraded_containers, pods_of_revision
from incident_commander._facts.snapshot.evidence import Log, RecordedRuns, RunRecords
from incident_commander._facts.workloads.pod_history import has_run
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander.api import kinds

_MAX_POD_CREATION_DELAY = timedelta(minutes=1)
"""If a release's oldest pod was created later than this, its first pods are assumed to be deleted."""
_DEFAULT_GRACE_SECONDS = 30
_MIN_STARTUP, _MAX_STARTUP = timedelta(seconds=15), timedelta(minutes=10)
"""The bounds of a start-up, which otherwise ends when the pod becomes ready."""
_ROTATION_INTERVAL_SECONDS = 10
"""The kubelet's default ``containerLogMonitorInterval``."""
_MIN_ROTATED_BYTES = 1024 * 1024
"""A tenth of the default ``containerLogMaxSize``, because the missing part's rate is only estimated."""
_CREATED_POD = re.compile(r"Created pod: (\S+)")


class LogGap(NamedTuple):
    """Why the log of a first start rules nothing out."""

    message: str
    is_lost: bool = True
    """Whether the log could not be read at all, as opposed to being rotated or cut."""


@dataclass(frozen=True, slots=True)
class FirstStart:
    """A run of a container in one of the pods that may have migrated data, by default its first."""

    pod: Object
    container: pods.Container
    run: int = 0
    """The container's restart count during that run."""

    @property
    def key(self) -> tuple[str, str]:
        """The container's key in ``RunRecords``."""
        return fields.text(self.pod, "metadata", "uid"), self.container.name

    @property
    def state(self) -> Object:
        """The ``running`` or ``terminated`` state of that run. Empty if the pod's status does not have it."""
        states = {0: ("state", "lastState"), 1: ("lastState",)}.get(self._later_runs, ()) if self.ref else ()
        return next(filter(None, (fields.mapping(self.container.status, s, p) for s in states for p in _PHASES)), {})

    def list_unrecorded(self, records: RunRecords) -> list[FirstStart]:
        """Return the runs that only the kubelet's logs can vouch for.

        A run that fails before it reaches the database leaves the migration to the next one, so all of them count.
        """
        count, restarts = records.get(self.key, RecordedRuns()).count, self.container.restarts
        if not 0 < count <= restarts + 1:  # A node's reboot can reset the restart count.
            return [self]
        return [replace(self, run=run) for run in range(count, restarts + 1)[:2]]

    @property
    def ref(self) -> LogRef | None:
        """The log of that run, or None if the kubelet has deleted it."""
        if self._later_runs > 1 or (self._later_runs and self._is_waiting):
            return None
        return LogRef(*self._place, bool(self._later_runs))

    def select_logs(self, logs: Iterable[Log]) -> list[Log]:
        """Return the parts of that run's log."""
        ref = self.ref
        own = [log for log in logs if ref and (log.namespace, log.pod, log.container) == self._place]
        # Until the next restart, both the current and the previous log are those of the run that has exited.
        is_only_run = self._is_waiting or not self.container.restarts
        return [log for log in own if is_only_run or log.previous == bool(self._later_runs)]

    def find_gap(self, tails: Iterable[Log], heads: Iterable[Log] = ()) -> LogGap | None:
        """Return why the logs do not cover the whole start-up, or None if they do."""
        start = f"start {self.run + 1}" if self.run else "the first start"
        subject = f"the log of {start} of container {self.container.name}"
        if self.ref is None:
            return LogGap(f"{subject} is gone after {self.container.restarts} restarts")
        tail, head = (next(iter(self.select_logs(logs)), None) for logs in (tails, heads))
        log = head or tail
        if log is None:
            return LogGap(f"{subject} was not read")
        if head is None and log.is_partial:
            return LogGap(f"only the end of {subject} was read", is_lost=False)
        if gap := self._find_late_beginning(log, subject):
            return gap
        if log.is_partial and not self._covers_startup(log, tail):
            return LogGap(f"{subject} was cut before the start-up had ended", is_lost=False)
        return None

    @property
    def _place(self) -> tuple[str, str, str]:
        return fields.namespace(self.pod), fields.name(self.pod), self.container.name

    @property
    def _later_runs(self) -> int:
        return self.container.restarts - self.run

    @property
    def _is_waiting(self) -> bool:
        return "waiting" in fields.mapping(self.container.status, "state")

    @property
    def _started_at(self) -> datetime | None:
        return fields.moment(self.state, "startedAt")

    def _find_late_beginning(self, log: Log, subject: str) -> LogGap | None:
        """Compare the first line's time with the container's start, because the API does not report a rotation."""
        if not log.times or (started := self._started_at) is None:
            return None
        delay = log.times[0] - started.timestamp()
        if delay <= _ROTATION_INTERVAL_SECONDS:
            return None
        rate = sum(map(len, log.lines)) / max(log.times[-1] - log.times[0], _ROTATION_INTERVAL_SECONDS)
        if rate * delay >= _MIN_ROTATED_BYTES:
            return LogGap(f"{subject} was rotated", is_lost=False)
        if log.times[0] <= self._date_startup_end(started).timestamp():
            return None
        return LogGap(f"{subject} begins {delay:.0f} s late, so it may have been rotated")

    def _covers_startup(self, head: Log, tail: Log | None) -> bool:
        if not head.times or (started := self._started_at) is None:
            return False
        meets_tail = tail is not None and bool(tail.times) and tail.times[0] < head.times[-1]
        return meets_tail or head.times[-1] >= self._date_startup_end(started).timestamp()

    def _date_startup_end(self, started: datetime) -> datetime:
        return max(started + _MIN_STARTUP, min(filter(None, (_date_readiness(self.pod), started + _MAX_STARTUP))))


_PHASES = ("running", "terminated")


@dataclass(frozen=True, slots=True)
class Upgrade:
    """The containers that run another image than a revision that may be restored."""

    containers: Collection[str]
    since: datetime | None
    """When the first of the new images was rolled out."""
    pods: Sequence[Object]
    """The pods that have the new images, oldest first."""
    starts: Sequence[FirstStart]
    """The runs that began before any of these pods was ready. Any one of them may have taken the migration's lock."""
    loss: LogGap | None
    """Why the first pods may be missing."""

    def list_unrecorded(self, records: RunRecords) -> list[FirstStart]:
        """Return the runs of ``starts`` whose logs must still be read."""
        return [run for start in self.starts for run in start.list_unrecorded(records)]


def find_upgrade(
    history: RevisionHistory, restored: Revision | None, objects: Objects, containers: Collection[str] = ()
) -> Upgrade | None:
    """Describe the new images that a return to ``restored`` would replace, or return None if there are none.

    Without such a revision, as after a re-creation, ``containers`` names those that have a new image.
    """
    if not history.revisions or (restored is not None and history.is_rollback_from(restored.template)):
        return None
    newest = history.revisions[0]
    names = sorted(list_upgraded_containers(newest, restored) if restored else containers)
    if not names:
        return None
    same = list(takewhile(lambda r: not {*names} <= list_upgraded_containers(newest, r), history.revisions))
    members = sorted((p for r in same for p in pods_of_revision(r, history.all_pods)), key=_get_creation_time)
    ready_at = min(filter(None, map(_date_readiness, members)), default=None)
    first = [p for p in members if p is members[0] or ready_at is None or (fields.created(p) or ready_at) < ready_at]
    starts = [FirstStart(p, c) for p in first for c in pods.containers(p) if c.name in names and has_run(c)]
    has_started = any(history.has_started(name) for name in names)
    is_replaced = not starts or _has_replaced_pods(history.workload, same[-1], members, ready_at, objects)
    loss = LogGap("the first pod of the new image was replaced, and its log is gone")
    return Upgrade(names, same[-1].since, members, starts, loss if has_started and is_replaced else None)


def find_latest_upgrade(history: RevisionHistory, objects: Objects) -> Upgrade | None:
    """Describe the last change of the workload's images, or its installation if it has no earlier images."""
    if not history.revisions:
        return None
    newest = history.revisions[0]
    older = next((revision for revision in history.revisions if list_upgraded_containers(newest, revision)), None)
    names = [fields.text(spec, "name") for spec in pods.all_containers(fields.mapping(newest.template, "spec"))]
    return find_upgrade(history, older, objects, names)


def _has_replaced_pods(
    workload: Object, revision: Revision, members: Sequence[Object], ready_at: datetime | None, objects: Objects
) -> bool:
    """Return True if the oldest pod is too young to be the first, or an Event names a first pod that is gone."""
    delay = _MAX_POD_CREATION_DELAY
    if fields.text(revision.source, "kind") != "ReplicaSet":  # The old pod terminates first.
        grace = fields.integer(workload, "spec", "template", "spec", "terminationGracePeriodSeconds")
        delay += timedelta(seconds=_DEFAULT_GRACE_SECONDS if grace is None else grace)
    oldest = fields.created(members[0])
    if oldest is not None and revision.since is not None and oldest - revision.since > delay:
        return True
    existing = set(map(fields.name, members))
    for event in objects.get(kinds.EVENT.resource, ()):
        involved = fields.mapping(event, "involvedObject")
        if involved.get("name") == revision.name and fields.namespace(event) == fields.namespace(workload):
            created, at = _CREATED_POD.match(fields.text(event, "message")), fields.created(event)
            is_first = at is not None and (revision.since or at) <= at and (ready_at is None or at < ready_at)
            if created and is_first and created[1] not in existing:
                return True
    return False


def _date_readiness(pod: Object) -> datetime | None:
    return fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime") if pods.is_ready(pod) else None


def _get_creation_time(pod: Object) -> str:
    return fields.text(pod, "metadata", "creationTimestamp")
