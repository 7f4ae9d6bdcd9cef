"""The Jobs that a journal has seen. Helm and Argo CD delete a hook as soon as it has run. Pure.

They are stored beside the revision records, under one key per namespace. Earlier releases ignore and drop those keys.
"""

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta

from pydantic import AwareDatetime, TypeAdapter, ValidationError

from incident_commander._core.ports import Object
from incident_commander._core.ports.job_runs import JobHistory, JobRun
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.job_runs import summarise_job
from incident_commander.api.meta import format_time

RETENTION = timedelta(hours=25)
"""Longer than any change can be reverted."""
MAX_STORED_BYTES = 96 * 1024
"""Fits beside the packs and the revision records in one ConfigMap."""
MAX_UNWATCHED_TIME = timedelta(seconds=15)
"""Enough to list again after a watch has expired. Few hooks are created, run and deleted sooner."""
_MAX_RUNS = 50
"""Per namespace."""
_HEARTBEAT_INTERVAL, _STALE_AFTER = timedelta(minutes=5), timedelta(minutes=6)
_WATCHED_KEY, _PREFIX = "jobs", "jobs."
_STORED = TypeAdapter(tuple[AwareDatetime | None, list[JobRun]])
"""The end of the last run that a limit discarded, and the remaining runs."""


class JobLog:
    """One journal's record of Jobs."""

    def __init__(self, stored: Mapping[str, str]) -> None:
        """Resume from the stored keys. Jobs count as unwatched until ``record_listing``."""
        parsed = {key.removeprefix(_PREFIX): _parse(text) for key, text in stored.items() if key.startswith(_PREFIX)}
        self._namespaces = {namespace: log for namespace, log in parsed.items() if log is not None}
        self._watched_since: datetime | None = None
        self._watched_until, self._is_listed = datetime.min.replace(tzinfo=UTC), False
        starts = (run.ended_at or run.started_at for _, runs in self._namespaces.values() for run in runs)
        self._last_event_at = max(starts, default=datetime.min.replace(tzinfo=UTC))
        self._confirmed_at, self._is_connected = self._last_event_at, True
        self.is_changed = _WATCHED_KEY in stored

    def record(self, job: Object, now: datetime, *, is_deleted: bool = False) -> None:
        """Record a listed, changed or deleted Job."""
        self._last_event_at = now
        if (run := summarise_job(job)) is None:
            return
        if is_deleted and run.ended_at is None:
            run = run._replace(ended_at=now.replace(microsecond=0))
        lost_until, runs = self._namespaces.get(fields.namespace(job), (None, []))
        if run in runs or _is_expired(run, now) or (lost_until and run.ended_at and run.ended_at <= lost_until):
            return
        runs = [*(other for other in runs if other[:2] != run[:2] and not _is_expired(other, now)), run]
        runs.sort(key=lambda other: other.ended_at or now)
        if len(runs) > _MAX_RUNS:
            lost_until = runs.pop(0).ended_at or now
        self._namespaces[fields.namespace(job)] = lost_until, runs
        self.is_changed = True

    def record_listing(self, existing: Collection[tuple[str | None, str]], now: datetime) -> None:
        """Record that all Jobs were listed. Unless they were watched until just before, any may have come and gone."""
        is_continuous = now - self._watched_until <= MAX_UNWATCHED_TIME
        self._watched_until, self._is_listed = now, True
        self._last_event_at = now = now.replace(microsecond=0)
        for namespace, (_, runs) in self._namespaces.items():
            runs[:] = [r if r.ended_at or (namespace, r.name) in existing else r._replace(ended_at=now) for r in runs]
        self._watched_since = self._watched_since if is_continuous else now
        self._confirmed_at, self.is_changed = now, True

    def record_progress(self, now: datetime) -> None:
        """Record that the watch has delivered every event until now."""
        self._watched_until = now

    def confirm(self, now: datetime) -> None:
        """Renew the stored claim that Jobs are being watched. The journal's heartbeat may be in another ConfigMap."""
        if self._is_listed and now - self._confirmed_at >= _HEARTBEAT_INTERVAL:
            self._last_event_at, self._confirmed_at, self.is_changed = now, now, True

    def set_connected(self, is_connected: bool) -> None:
        """Record whether the watch is open. It resumes where it stopped, so a pause leaves no gap afterwards."""
        self.is_changed |= is_connected != self._is_connected
        self._is_connected = is_connected

    def interrupt(self) -> None:
        """Record that the watch has failed. The next listing decides whether that leaves a gap."""
        self._is_listed, self.is_changed = False, self.is_changed or self._is_listed

    def serialise(self) -> dict[str, str]:
        """Return the keys to store. If they do not fit, the namespaces with the oldest runs are evicted."""
        texts, size, now = {}, 0, self._last_event_at
        latest = {name: max(r.ended_at or now for r in runs) for name, (_, runs) in self._namespaces.items() if runs}
        for ended_at, name in sorted(((at, name) for name, at in latest.items()), reverse=True):
            text = _STORED.dump_json(self._namespaces[name]).decode()
            if now - ended_at > RETENTION:
                del self._namespaces[name]
            elif (size := size + len(name) + len(text)) > MAX_STORED_BYTES:
                del self._namespaces[name]
                self._watched_since = self._watched_since and max(self._watched_since, ended_at)
            else:
                texts[_PREFIX + name] = text
        if self._watched_since is not None and self._is_listed and self._is_connected:
            texts[_WATCHED_KEY] = f"{format_time(self._watched_since)}/{format_time(self._confirmed_at)}"
        return texts


def parse_jobs(stored: Mapping[str, str], namespace: str, now: datetime) -> JobHistory:
    """Return one journal's Jobs of a namespace."""
    if (log := _parse(stored.get(_PREFIX + namespace, "[null,[]]"))) is None:
        return JobHistory()
    lost_until, runs = log
    since, until = map(fields.parse_moment, stored.get(_WATCHED_KEY, "").partition("/")[::2])
    if since is None or until is None or now - until > _STALE_AFTER:
        return JobHistory(runs)
    return JobHistory(runs, max(since, lost_until or since))


def merge_jobs(journals: Sequence[JobHistory]) -> JobHistory:
    """Combine the journals. Either can add a Job, and one that kept watching covers the other's downtime."""
    runs = dict.fromkeys(run for journal in journals for run in journal.runs)
    return JobHistory(tuple(runs), min(filter(None, (journal.complete_since for journal in journals)), default=None))


def _parse(text: str) -> tuple[datetime | None, list[JobRun]] | None:
    """Parse a stored key, which is untrusted. Return None if it is invalid."""
    with suppress(ValidationError):
        lost_until, runs = _STORED.validate_json(text)
        if all(at is None or at.tzinfo for run in runs for at in (run.started_at, run.ended_at)):
            return lost_until, runs[:_MAX_RUNS]
    return None


def _is_expired(run: JobRun, now: datetime) -> bool:
    return run.ended_at is not None and now - run.ended_at > RETENTION
