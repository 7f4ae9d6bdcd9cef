"""Read the log of each run of a new image when it exits, before the kubelet deletes it.

The first restart is immediate, and the next exit deletes the first log, long before an Incident exists. Each log reader
records for itself and only in memory, so it trusts no other component, and knows nothing after a restart.

Agents may list pods but not watch them. They poll for Pending pods, and then for the pods of those releases and Jobs.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from fnmatch import fnmatchcase
from functools import partial
from typing import NamedTuple

import structlog

from incident_agents._diagnosis.reasons.migrations import list_migration_signs
from incident_agents._voters.job_recorder import MAX_SIGNS, FollowedJob, JobRecorder, PodLister, list_redacted_signs
from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.cluster import LOG_START, read_timed_log
from incident_commander._facts.collect.first_logs import parse_head
from incident_commander._facts.collect.scope import DEFAULT_LIMITS
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.listing import format_selector
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.snapshot.evidence import Log, RecordedRuns
from incident_commander._facts.workloads.first_starts import FirstStart, find_latest_upgrade
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander._fixes.planning.policy import parse_stored_policy
from incident_commander.api import kinds
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.policy import PolicyMatch
from incident_commander.errors import ClusterError, LogsUnavailable

DISCOVERY_SECONDS = 0.5
_MIN_POLL_SECONDS, _MAX_POLL_SECONDS = 0.25, 4.0
"""The log of an instant crash lasts for about one second. From the second restart on, the backoff is at least 10 s."""
_PODS_PER_SECOND = 100
"""Longer lists are polled less often."""
_RETRY_SECONDS = 5.0
_RECHECK_INTERVAL = timedelta(seconds=30)
"""For the policies, and for a revision that is not followed."""
_MAX_IMAGE_AGE, _MAX_FOLLOWED_TIME = timedelta(hours=1), timedelta(hours=24)
_MAX_QUIET_TIME = timedelta(minutes=15)
"""Longer than the longest backoff."""
_MAX_RELEASES, _MAX_PODS_PER_RELEASE, _MAX_LOOKUPS = 32, 20, 5
_MAX_RECORDS = 1000
_SCHEDULED_AND_PENDING = "status.phase=Pending,spec.nodeName!="
_ABOUT_TO_START = ("", "ContainerCreating", "PodInitializing")
_REVISION_KINDS = {
    kinds.DEPLOYMENT: kinds.REPLICA_SET,
    kinds.ROLLOUT: kinds.REPLICA_SET,
    kinds.STATEFUL_SET: kinds.CONTROLLER_REVISION,
    kinds.DAEMON_SET: kinds.CONTROLLER_REVISION,
}
_OWNER_KINDS = frozenset({kinds.REPLICA_SET, *_REVISION_KINDS})
_log = structlog.get_logger(__name__)


class _RevisionKey(NamedTuple):
    controller_uid: str
    revision_hash: str


@dataclass(slots=True)
class Release:
    """A revision with a new image, whose pods are being polled."""

    key: _RevisionKey
    namespace: str
    selector: str | None
    containers: frozenset[str]
    found_at: datetime
    changed_at: datetime
    """When one of its containers was last seen to start or exit."""
    runs: frozenset[tuple[object, ...]] = frozenset()
    poll_bounds: tuple[float, float] = (_MIN_POLL_SECONDS, _MIN_POLL_SECONDS)
    """The shortest and longest interval that suit the state of its containers, in seconds."""

    def choose_poll_seconds(self, now: datetime) -> float | None:
        """Return a fraction of the latest run's age, since the next run is about as long. None ends the polls."""
        if now - self.changed_at > _MAX_QUIET_TIME or now - self.found_at > _MAX_FOLLOWED_TIME:
            return None
        shortest, longest = self.poll_bounds
        return max(shortest, min(longest, (now - self.changed_at).total_seconds() / 4))


class RunRecorder:
    """One agent's readings of new images' logs, in the opted-in workloads that a policy matches."""

    def __init__(self, cluster: Cluster, clock: Clock, list_pods: PodLister) -> None:
        self._cluster, self._clock, self._list_pods = cluster, clock, list_pods
        self.records: dict[tuple[str, str], RecordedRuns] = {}
        """The ``RunRecords``, least recently extended first."""
        self._jobs = JobRecorder(cluster, clock, list_pods, self.records)
        self._releases: dict[_RevisionKey, Release] = {}
        self._checked_at: dict[_RevisionKey, datetime] = {}
        self._matches: list[PolicyMatch] = []
        self._policies_read_at = datetime.min.replace(tzinfo=UTC)
        self._rejected: set[tuple[str, str]] = set()
        """The containers whose next log was cut or rotated, so that it is not read again."""

    async def run(self, stop: asyncio.Event) -> None:
        """Record until ``stop`` is set. Each release has its own task, so a slow kubelet delays no other."""
        tasks: set[asyncio.Task[None]] = set()

        def start(step: Callable[[], Awaitable[float | None]]) -> None:
            tasks.add(task := asyncio.create_task(self._repeat(step)))
            task.add_done_callback(tasks.discard)

        start(partial(self.discover, lambda release: start(partial(self.poll, release))))
        try:
            await stop.wait()
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    async def _repeat(self, step: Callable[[], Awaitable[float | None]]) -> None:
        seconds: float | None = 0.0
        is_failing = False
        while seconds is not None:
            await self._clock.sleep(seconds)
            try:
                seconds, is_failing = await step(), False
            except Exception as error:  # noqa: BLE001 a missed log costs an approval, and must not stop the agent
                if not is_failing:
                    _log.warning("Cannot record the logs of new images; retrying", error=repr(error))
                seconds, is_failing = _RETRY_SECONDS, True

    async def discover(self, follow: Callable[[Release | FollowedJob], None]) -> float:
        """Pass each new release or Job to ``follow``, which must poll it. Return the seconds until the next call."""
        now = self._clock.now()
        if now - self._policies_read_at >= _RECHECK_INTERVAL:
            policies = map(parse_stored_policy, await self._cluster.list(kinds.REMEDIATION_POLICY))
            self._matches, self._policies_read_at = [p.spec.match for p in policies], now
        if not self._matches:
            return _RECHECK_INTERVAL.total_seconds()
        pending = await self._list_pods(fields=_SCHEDULED_AND_PENDING)
        self._checked_at = {key: at for key, at in self._checked_at.items() if now - at < _RECHECK_INTERVAL}
        newest_first = sorted(filter(self._is_selected, pending), key=_get_creation_time, reverse=True)
        candidates = {key: pod for pod in newest_first if (key := _identify_revision(pod))}
        for key in [k for k in candidates if k not in self._releases and k not in self._checked_at][:_MAX_LOOKUPS]:
            self._checked_at[key] = now
            with suppress(ClusterError):
                if release := await self._find_release(key, candidates[key]):
                    if len(self._releases) >= _MAX_RELEASES:
                        del self._releases[min(self._releases.values(), key=lambda other: other.changed_at).key]
                    self._releases[key] = release
                    follow(release)
        for job in await self._jobs.discover(newest_first):
            follow(job)
        return max(DISCOVERY_SECONDS, len(pending) / _PODS_PER_SECOND)

    async def poll(self, release: Release | FollowedJob) -> float | None:
        """Record the release's runs that have exited. Return the seconds until the next call, or None to stop."""
        if isinstance(release, FollowedJob):
            return await self._jobs.poll(release)
        now = self._clock.now()
        if self._releases.get(release.key) is not release:
            return None
        listed = await self._list_pods(release.namespace, labels=release.selector)
        members = sorted((pod for pod in listed if _identify_revision(pod) == release.key), key=_get_creation_time)
        starts = [
            FirstStart(pod, container)
            for pod in members[:_MAX_PODS_PER_RELEASE]
            for container in pods.containers(pod)
            if container.name in release.containers
        ]
        runs = frozenset((start.key, start.container.restarts, start.container.running) for start in starts)
        if runs != release.runs:
            release.runs, release.changed_at = runs, now
        release.poll_bounds = _bound_poll_seconds(starts, len(listed))
        for start in starts:
            with suppress(ClusterError, LogsUnavailable):
                await self._record_next_run(start)
        if (seconds := release.choose_poll_seconds(now)) is None:
            self._releases.pop(release.key, None)
        return seconds

    def _is_selected(self, pod: Object) -> bool:
        patterns = (pattern for match in self._matches for pattern in match.namespaces or ("*",))
        return any(fnmatchcase(fields.namespace(pod), pattern) for pattern in patterns)

    async def _find_release(self, key: _RevisionKey, pod: Object) -> Release | None:
        """Return the pod's release if its image is new and its workload is opted in."""
        namespace, workload, kind = fields.namespace(pod), pod, kinds.POD
        while kind in (kinds.POD, kinds.REPLICA_SET):
            owner = find_controller(workload)
            owner_kind = owner and kinds.find_kind(owner.api_version, owner.kind)
            if not owner or not owner_kind or owner_kind == kind or owner_kind not in _OWNER_KINDS:
                return None
            kind, workload = owner_kind, await self._cluster.get(owner_kind, namespace, owner.name)
        label = _read_managed_label(workload) or _read_managed_label(
            await self._cluster.get(kinds.NAMESPACE, None, namespace)
        )
        if label != "true":
            return None
        selector, revision_kind, now = format_selector(workload), _REVISION_KINDS[kind], self._clock.now()
        revisions = await self._cluster.list(revision_kind, namespace, labels=selector)
        objects = {revision_kind.resource: revisions, kinds.POD.resource: [pod]}
        upgrade = find_latest_upgrade(RevisionHistory(workload, objects), objects)
        if upgrade is None or not upgrade.pods or now - (upgrade.since or now) > _MAX_IMAGE_AGE:
            return None
        return Release(key, namespace, selector, frozenset(upgrade.containers), now, now)

    async def _record_next_run(self, first: FirstStart) -> None:
        """Extend a container's record by one run. A record never skips a run, so a missed one ends it."""
        record = self.records.get(first.key, RecordedRuns())
        start = FirstStart(first.pod, first.container, record.count)
        if first.key in self._rejected or (log := await self._read_exited_run(start)) is None:
            return
        redacted = list_redacted_signs(log)
        # Redaction may remove the very word that raised the doubt.
        is_whole = not log.is_partial and not start.find_gap((), [log]) and all(map(list_migration_signs, redacted))
        signs = tuple(dict.fromkeys((*record.signs, *redacted)))[:MAX_SIGNS]
        self.records.pop(first.key, None)
        self.records[first.key] = RecordedRuns(record.count + is_whole, signs)
        if not is_whole:
            self._rejected.add(first.key)
        if len(self.records) > _MAX_RECORDS:
            del self.records[oldest := next(iter(self.records))]
            self._rejected.discard(oldest)

    async def _read_exited_run(self, start: FirstStart) -> Log | None:
        """Return the run's log if it has exited and the response is certainly its own.

        The API selects only "current" or "previous", which mean other runs after a restart. So the pod must not have
        moved on by the end of the read. Its status may lag, so the log must also begin before the run's exit.
        """
        ref, finished_at, max_bytes = (
            start.ref,
            fields.moment(start.state, "finishedAt"),
            DEFAULT_LIMITS.first_log_bytes,
        )
        if ref is None or finished_at is None:
            return None
        text = await read_timed_log(self._cluster, ref, limit_bytes=max_bytes, since=LOG_START)
        pod = await self._cluster.get(kinds.POD, ref.namespace, ref.pod)
        container = pods.container(pod, ref.container)
        later = container and FirstStart(pod, container, start.run)
        if not later or (later.key, later.ref) != (start.key, ref):
            return None
        log = parse_head(ref, text, max_bytes)
        # The status has whole seconds.
        return None if log.times and log.times[0] >= finished_at.timestamp() + 1 else log


def _bound_poll_seconds(starts: Sequence[FirstStart], listed_pods: int) -> tuple[float, float]:
    early = [start.container for start in starts if start.container.restarts < 2]
    is_creating = any(not c.running and c.termination() is None and c.waiting in _ABOUT_TO_START for c in early)
    shortest = max(_MIN_POLL_SECONDS if early else _MAX_POLL_SECONDS, listed_pods / _PODS_PER_SECOND)
    return shortest, _MIN_POLL_SECONDS if is_creating else _MAX_POLL_SECONDS


def _identify_revision(pod: Object) -> _RevisionKey | None:
    owner, revision_hash = find_controller(pod), pods.get_revision_hash(pod)
    return _RevisionKey(owner.uid, revision_hash) if owner and revision_hash else None


def _read_managed_label(obj: Object) -> str:
    return fields.text(obj, "metadata", "labels", LABEL_MANAGED)


def _get_creation_time(pod: Object) -> str:
    return fields.text(pod, "metadata", "creationTimestamp")
