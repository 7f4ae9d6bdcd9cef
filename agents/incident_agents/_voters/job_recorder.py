"""Read the logs of Jobs and hooks while they run, because Helm and Argo CD delete a hook as soon as it ends.

Only the lines that suggest a change of data are retained, with the pod's spec, which ties them to a workload.
"""

from collections.abc import Awaitable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import NamedTuple, Protocol

from incident_agents._diagnosis.reasons.migrations import list_migration_signs
from incident_commander._core.ports import Clock, Cluster, LogRef, Object
from incident_commander._core.ports.cluster import LOG_START, read_timed_log
from incident_commander._facts.collect.first_logs import parse_head
from incident_commander._facts.collect.scope import DEFAULT_LIMITS
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.listing import format_selector
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.snapshot.evidence import JobPod, Log, RecordedRuns
from incident_commander._facts.workloads.job_runs import summarise_job
from incident_commander._facts.workloads.pod_history import has_run
from incident_commander.api import kinds
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.errors import ClusterError, Forbidden, LogsUnavailable, NotFound

MAX_SIGNS = 6
_MIN_POLL_SECONDS, _MAX_HOOK_POLL_SECONDS, _MAX_POLL_SECONDS = 0.25, 1.0, 15.0
"""A hook's pod outlives its last line by a second or two. Other Jobs usually stay."""
_MAX_FOLLOWED_TIME = timedelta(minutes=30)
_RECHECK_INTERVAL = timedelta(seconds=30)
"""For a namespace's opt-in, and for a Job that is not followed."""
_MAX_JOBS, _MAX_PODS_PER_JOB, _MAX_LOOKUPS, _MAX_RECORDS = 16, 3, 5, 100
_WORKLOAD_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT)
_REDACTOR = Redactor()


class PodLister(Protocol):
    """A list of pods that is cheap enough to poll. It may lag."""

    def __call__(
        self, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> Awaitable[Sequence[Object]]: ...


class _Reading(NamedTuple):
    """The latest response for a container's log."""

    length: int = 0
    digest: int = hash("")
    earlier_signs: tuple[Log, ...] = ()
    """The signs in text that the response no longer had, such as that of an earlier run."""
    is_long: bool = False
    """Whether the log has outgrown one response, so that its tail is read from now on."""
    is_final: bool = False


@dataclass(slots=True)
class FollowedJob:
    """A Job, or a hook that is a bare pod, whose pods are being polled."""

    uid: str
    namespace: str
    label_selector: str | None
    field_selector: str | None
    labels: dict[str, str]
    is_hook: bool
    found_at: datetime
    readings: dict[tuple[str, str], _Reading] = field(default_factory=dict)

    def choose_poll_seconds(self, now: datetime) -> float | None:
        """Return a fraction of the Job's age. None ends the polls."""
        if (age := now - self.found_at) > _MAX_FOLLOWED_TIME:
            return None
        longest = _MAX_HOOK_POLL_SECONDS if self.is_hook else _MAX_POLL_SECONDS
        return max(_MIN_POLL_SECONDS, min(longest, age.total_seconds() / 4))


class JobRecorder:
    """One agent's readings of Jobs' logs, in the namespaces that have an opted-in workload. It adds to ``records``."""

    def __init__(
        self, cluster: Cluster, clock: Clock, list_pods: PodLister, records: dict[tuple[str, str], RecordedRuns]
    ) -> None:
        self._cluster, self._clock, self._list_pods, self._records = cluster, clock, list_pods, records
        self._jobs: dict[str, FollowedJob] = {}
        self._ignored: set[str] = set()
        self._is_managed: dict[str, bool] = {}
        self._rechecked_at = datetime.min.replace(tzinfo=UTC)

    async def discover(self, pending: Sequence[Object]) -> list[FollowedJob]:
        """Return the new Jobs of these Pending pods, which the caller must poll."""
        if (now := self._clock.now()) - self._rechecked_at >= _RECHECK_INTERVAL:
            self._ignored, self._is_managed, self._rechecked_at = set(), {}, now
        candidates = {uid: pod for pod in pending if (uid := _identify_job(pod))}
        jobs = []
        for uid in [uid for uid in candidates if uid not in self._jobs and uid not in self._ignored][:_MAX_LOOKUPS]:
            self._ignored.add(uid)
            with suppress(ClusterError):
                if (job := await self._find_job(uid, candidates[uid])) and self._make_room(job):
                    self._ignored.discard(uid)  # A retry is followed again.
                    self._jobs[uid] = job
                    jobs.append(job)
        return jobs

    async def poll(self, job: FollowedJob) -> float | None:
        """Record what the Job's pods have logged so far. Return the seconds until the next call, or None to stop."""
        if self._jobs.get(job.uid) is not job:
            return None
        listed = await self._list_pods(job.namespace, labels=job.label_selector, fields=job.field_selector)
        members = [pod for pod in listed if _identify_job(pod) == job.uid]
        members.sort(key=lambda pod: fields.text(pod, "metadata", "creationTimestamp"))
        for pod in members[-_MAX_PODS_PER_JOB:]:
            for container in filter(has_run, pods.containers(pod)):
                with suppress(ClusterError, LogsUnavailable):
                    await self._record(job, pod, container)
        seconds = None if all(map(pods.is_finished, members)) else job.choose_poll_seconds(self._clock.now())
        if seconds is None and self._jobs.get(job.uid) is job:
            del self._jobs[job.uid]
        return seconds

    def _make_room(self, job: FollowedJob) -> bool:
        """Drop the oldest Job if too many are followed. Return False if an ordinary Job would displace a hook."""
        if len(self._jobs) < _MAX_JOBS:
            return True
        oldest = min(self._jobs.values(), key=lambda other: (other.is_hook, other.found_at))
        if oldest.is_hook and not job.is_hook:
            return False
        del self._jobs[oldest.uid]
        self._ignored.add(oldest.uid)
        return True

    async def _find_job(self, uid: str, pod: Object) -> FollowedJob | None:
        """Return the pod's Job, unless it is a test hook, an ordinary run of a CronJob or in another namespace."""
        namespace, owner = fields.namespace(pod), find_controller(pod)
        if namespace not in self._is_managed:
            self._is_managed[namespace] = await self._has_managed_workload(namespace)
        if not self._is_managed[namespace]:
            return None
        job = await self._cluster.get(kinds.JOB, namespace, owner.name) if owner else pod
        if (run := summarise_job(job)) is None or not (owner or run.hook):
            return None
        by_label = format_selector(job) if owner else None
        by_name = None if owner else f"metadata.name={fields.name(pod)}"
        labels = fields.strings(job, "metadata", "labels")
        return FollowedJob(uid, namespace, by_label, by_name, labels, bool(run.hook), self._clock.now())

    async def _has_managed_workload(self, namespace: str) -> bool:
        labels = fields.strings(await self._cluster.get(kinds.NAMESPACE, None, namespace), "metadata", "labels")
        if labels.get(LABEL_MANAGED) == "true":
            return True
        for kind in _WORKLOAD_KINDS:
            with suppress(NotFound, Forbidden):
                if await self._cluster.list(kind, namespace, labels=f"{LABEL_MANAGED}=true"):
                    return True
        return False

    async def _record(self, job: FollowedJob, pod: Object, container: pods.Container) -> None:
        """Judge the log again as a whole, because a later line may report that there was nothing to migrate."""
        key = fields.text(pod, "metadata", "uid"), container.name
        if (last := job.readings.get(key, _Reading())).is_final:
            return
        ref, max_bytes = LogRef(job.namespace, fields.name(pod), container.name, False), DEFAULT_LIMITS.first_log_bytes
        text = await read_timed_log(
            self._cluster, ref, limit_bytes=max_bytes, since=None if last.is_long else LOG_START
        )
        is_extension = hash(text[: last.length]) == last.digest
        earlier = last.earlier_signs if is_extension else self._records.get(key, RecordedRuns()).signs
        is_long = last.is_long or len(text.encode("utf-8", "replace")) >= max_bytes
        is_final = pods.is_finished(pod) and is_long == last.is_long
        job.readings[key] = _Reading(len(text), hash(text), earlier, is_long, is_final)
        if is_extension and len(text) == last.length:
            return
        signs = tuple(dict.fromkeys((*earlier, *list_redacted_signs(parse_head(ref, text, max_bytes)))))[:MAX_SIGNS]
        self._records.pop(key, None)
        if signs:
            self._records[key] = RecordedRuns(signs=signs, job_pod=JobPod(_trim_pod(pod, job.labels), job.is_hook))
            for old in [k for k, record in self._records.items() if record.job_pod][:-_MAX_RECORDS]:
                del self._records[old]


def list_redacted_signs(log: Log) -> list[Log]:
    """Return ``list_migration_signs`` in the form in which they may be retained."""
    return [replace(sign, lines=(_REDACTOR.text(sign.lines[0]),)) for sign in list_migration_signs(log)]


def _identify_job(pod: Object) -> str:
    """Return the UID of the pod's Job, its own if it has no controller, or else an empty string."""
    if (owner := find_controller(pod)) is None:
        return fields.text(pod, "metadata", "uid")
    return owner.uid if owner.kind == kinds.JOB.kind else ""


def _trim_pod(pod: Object, job_labels: dict[str, str]) -> Object:
    metadata = {key: fields.text(pod, "metadata", key) for key in ("namespace", "name", "uid", "creationTimestamp")}
    labels = job_labels | fields.strings(pod, "metadata", "labels")
    return kinds.POD.body(metadata={**metadata, "labels": labels}, spec=fields.mapping(pod, "spec"))
