"""Detection of containers that a probe kills during a slow startup, caused by data processing or a lowered CPU
limit.
"""

import re
from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import islice, takewhile

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.reasons.limit_origins import Origin, find_limit_origin
from incident_agents._diagnosis.reasons.migration_mentions import find_data_change
from incident_agents._diagnosis.symptoms.log_highlights import COMPLAINT, is_harmless_warning, rank_log_lines
from incident_agents._diagnosis.symptoms.probe_details import (
    FailingProbe,
    iter_listening_ports,
    listening_ports,
    passed_before_kill,
)
from incident_agents._diagnosis.symptoms.progress import find_progress_line
from incident_agents._diagnosis.topology import stores
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.times import find_time
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api.quantity import format_cpu
from incident_commander.api.statement import Citation

_MIGRATION, _STARTUP_TASK = get_phrases("Migrating"), get_phrases("LongStart", "SeriesReplayed")
_UNAVAILABLE = get_phrases("Unavailable")
_AVOID_DURING_MIGRATION = "a restart or rollback during the migration: the data is only partly migrated"
_AVOID_DURING_RECOVERY = "a restart, which starts recovery again, or deleting its log or volume: recovery needs them"
_TAIL_LINES = 8
"""Number of final log lines searched for the interrupted task."""
_MIN_PROGRESS_LINES, _MAX_SILENCE = 4, timedelta(seconds=25)
"""This many lines, the last of them this close to the kill, indicate that startup was progressing."""
_FINISHED = re.compile(r"\b(?:done|finished|completed?|succe\w+)\b", re.IGNORECASE)
_SHUTDOWN_MESSAGE = re.compile(r"SIGTERM|signal 15|shutting down|terminated", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class SlowStart:
    """An interrupted startup.

    ``description`` follows the probe's name in the summary. ``migrates`` marks a migration, during which neither
    version can use the data.
    """

    confidence: int
    description: str
    remedy: str
    citations: tuple[Citation, ...] = ()
    avoid: str = ""
    migrates: bool = False


def explain_slow_start(case: Case, failing: FailingProbe) -> SlowStart | None:
    """Explain a probe kill by slow startup.

    Return None if the container was serving, logged errors or shows no reason.
    """
    name = failing.container.name
    if failing.probe == "readiness" or passed_before_kill(failing):
        return None
    log = next((log for log in case.logs(failing.pod, name) if log.lines), None)
    if log is None or _has_logged_errors(case, failing):
        return None
    if listening := list(iter_listening_ports(case, failing.pod, name)):
        return _find_task_behind_open_port(failing, log, {line for _, _, line in listening})
    limit_origin = find_limit_origin(case, failing.workload, failing.pod, failing.container, "cpu")
    if limit_origin is not None and limit_origin.before is not None:
        return _describe_throttled_start(failing, limit_origin)
    return _find_interrupted_task(failing, log)


def _has_logged_errors(case: Case, failing: FailingProbe) -> bool:
    """Return True if the container logged errors other than warnings, progress or "not ready yet" responses."""
    errors = rank_log_lines(case, failing.pod, failing.container.name, at_least=COMPLAINT)
    benign_checks = (_STARTUP_TASK.match, _MIGRATION.match, _UNAVAILABLE.match, is_harmless_warning)
    return any(not any(is_benign(line) for is_benign in benign_checks) for _, line in errors)


def was_killed_before_listening(case: Case, failing: FailingProbe) -> bool:
    """Return True if the container was killed before listening and logged no errors, so it hangs or starts slowly."""
    name = failing.container.name
    has_logs = any(log.lines for log in case.logs(failing.pod, name))
    return has_logs and not (
        passed_before_kill(failing) or listening_ports(case, failing.pod, name) or _has_logged_errors(case, failing)
    )


def describe_startup_task(case: Case, failing: FailingProbe) -> str:
    """Return the running container's latest startup progress line. Empty if there is none or it logged errors."""
    log = next((log for log in case.logs(failing.pod, failing.container.name) if not log.previous), None)
    if log is None or pods.was_oom_killed(failing.pod) or _has_logged_errors(case, failing):
        return ""
    last = next((line for line in reversed(log.lines[-3:]) if _MIGRATION.match(line) or _STARTUP_TASK.match(line)), "")
    return extract_message(last, 160) if last else ""


def _describe_throttled_start(failing: FailingProbe, limit_origin: Origin) -> SlowStart:
    """Describe a probe kill of a container whose lowered CPU limit slows its startup."""
    limit = fields.quantity(failing.container.spec, "resources", "limits", "cpu")
    current, previous = (format_cpu(amount) for amount in (limit, limit_origin.before) if amount is not None)
    arguments = f"{failing.workload.short_ref} -n {failing.workload.namespace} -c {failing.container.name}"
    advice = (
        limit_origin.remedy or f"Restore its CPU limit: `kubectl set resources {arguments} --limits=cpu={previous}`"
    )
    return SlowStart(
        estimate(Basis.OBSERVED, "reason for the delay"),
        f"kills the container before it has started: startup is slower with its CPU limit of {current}, "
        f"{limit_origin.description}",
        f"{advice}. Or allow a slow start with a startupProbe." if not limit_origin.remedy else advice,
        limit_origin.citations,
        avoid="a restart: startup will be just as slow",
    )


def _find_task_behind_open_port(failing: FailingProbe, log: Log, listening: Collection[str]) -> SlowStart | None:
    """Find a migration that began after the port was opened, and that is still the last thing in the log."""
    later = takewhile(lambda line: line not in listening, reversed(log.lines[-_TAIL_LINES:]))
    last = next((line for line in later if not _SHUTDOWN_MESSAGE.search(line[:500])), "")
    if _MIGRATION.match(last) and find_data_change([last]) and not _FINISHED.search(last[:500]):
        return _describe_interrupted_task(failing, log, last, migrates=True)
    return None


def _find_interrupted_task(failing: FailingProbe, log: Log) -> SlowStart | None:
    tail = log.lines[-_TAIL_LINES:]
    if not failing.has_spec:  # Nor is the start time known, so it may have run for hours after a finished task.
        tail = tuple(takewhile(lambda line: not _FINISHED.search(line[:500]), reversed(tail)))[::-1]
    for pattern in (_MIGRATION, _STARTUP_TASK):
        for line in reversed(tail):
            if pattern.match(line):
                return _describe_interrupted_task(failing, log, line, migrates=pattern is _MIGRATION)
    terminated = log.previous or any(_SHUTDOWN_MESSAGE.search(line[:500]) for line in log.lines[-3:])
    if (terminated and find_progress_line(log.lines)) or _was_making_progress(failing, log):
        return _describe_interrupted_task(failing, log, "", migrates=False)
    return None


def _describe_interrupted_task(failing: FailingProbe, log: Log, line: str, *, migrates: bool) -> SlowStart:
    """Describe a probe kill of a container that was still making startup progress."""
    detail = (
        f", interrupting a startup task: {extract_message(line, 160)}"
        if line
        else " listening, although it is making progress"
    )
    remedy = (
        f"Give container {failing.container.name} a startupProbe that allows enough time (periodSeconds 10 and "
        "failureThreshold 180 allow 30 minutes). The liveness probe starts only after it passes."
    )
    if failing.probe == "startup":
        remedy = (
            f"Raise failureThreshold of the startup probe of container {failing.container.name} to allow 30 minutes."
        )
    return SlowStart(
        estimate(Basis.OBSERVED, line),
        f"kills the container before it has started{detail}",
        remedy,
        (citing.cite_log(log, line),) if line else (),
        avoid=_AVOID_DURING_MIGRATION
        if migrates
        else _AVOID_DURING_RECOVERY
        if stores.detect_datastore(failing.workload)
        else "a restart: its progress would be lost",
        migrates=migrates,
    )


def _was_making_progress(failing: FailingProbe, log: Log) -> bool:
    """Return True if the container logged steadily until it was killed."""
    finished_at = fields.moment(failing.container.status, "lastState", "terminated", "finishedAt")
    times = [at for line in islice(reversed(log.lines), _TAIL_LINES) if (at := _parse_timestamp(line)) is not None]
    if not log.previous or finished_at is None or len(times) < _MIN_PROGRESS_LINES:
        return False
    return timedelta(0) <= finished_at - times[0] <= _MAX_SILENCE and times[0] - times[-1] > _MAX_SILENCE


def _parse_timestamp(line: str) -> datetime | None:
    return find_time(line[:80].encode("utf-8", "replace"))
