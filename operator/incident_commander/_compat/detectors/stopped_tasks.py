"""Detection of a background task that stopped while its process keeps running."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta
from itertools import pairwise

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.symptoms import known_errors
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.logs import Level, match_failure
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.levels import get_level
from incident_commander._facts.logs.matcher import Phrases
from incident_commander._facts.logs.transcript import IndexedLog, LineGroup
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_TASK_STOPPED = Phrases(
    [
        "(?:consumer|subscri(?:ber|ption)|worker|channel|listener|watch(?:er)?|reflector|poller|receiver|stream|task"
        "|loop)"
        r"\b.{0,80}\b(?:shut ?down|stopped|exited|exiting|ended|closed|cancell?ed|halt(?:ed|ing)|gave up|died)\b",
    ]
)
_MIN_OCCURRENCES, _MIN_SILENCE, _MIN_GAP_FACTOR = 6, timedelta(minutes=30), 4
"""A routine message must have occurred this often, then be absent this long and for this multiple of its longest
gap.
"""
_MIN_ACTIVE_PERIOD = timedelta(minutes=5)
_CONFIDENCE = 66


@dataclass(frozen=True, slots=True)
class _StoppedTask:
    parsed_log: IndexedLog
    stop_message: LineGroup
    work: LineGroup
    silent: timedelta


def check_stopped_tasks(case: Case) -> Iterator[Finding]:
    """Yield a finding for each ready workload whose routine log activity ceased when a task stopped."""
    for workload in case.workloads:
        logs = (parsed_log for parsed_log in case.listen_to(workload) if workload.ready and not parsed_log.log.previous)
        if (
            task := next((stopped for parsed_log in logs for stopped in _find_stopped_tasks(parsed_log)), None)
        ) is not None:
            yield _build_finding(workload, task)


def _find_stopped_tasks(parsed_log: IndexedLog) -> Iterator[_StoppedTask]:
    """Yield routine log messages that ceased before a warning that a task had stopped."""
    stop_messages = [
        entry
        for entry in parsed_log.find_matching_groups(_TASK_STOPPED)
        if entry.count < _MIN_OCCURRENCES
        and _is_warning_or_failure(parsed_log, entry)
        and parsed_log.get_timestamp(entry.last)
    ]
    for work in parsed_log.remarks if stop_messages else ():
        silent = (
            _measure_silence(parsed_log, work)
            if work.count >= _MIN_OCCURRENCES and _log_level(parsed_log, work) < Level.WARN
            else None
        )
        stop_message = (
            next((entry for entry in stop_messages if entry.last > work.last), None) if silent is not None else None
        )
        if silent is not None and stop_message is not None:
            yield _StoppedTask(parsed_log, stop_message, work, silent)


def _measure_silence(parsed_log: IndexedLog, work: LineGroup) -> timedelta | None:
    """Return how long a routine message has been absent from the log, or None if such a gap is normal."""
    times = [at for index in work.indexes if (at := parsed_log.get_timestamp(index)) is not None]
    log_end = parsed_log.get_timestamp(len(parsed_log.log.lines) - 1)
    if log_end is None or len(times) < _MIN_OCCURRENCES or times[-1] - times[0] < _MIN_ACTIVE_PERIOD:
        return None
    longest_gap = max(later - earlier for earlier, later in pairwise(times))
    silent = log_end - times[-1]
    return silent if silent >= max(_MIN_SILENCE, _MIN_GAP_FACTOR * longest_gap) else None


def _is_warning_or_failure(parsed_log: IndexedLog, entry: LineGroup) -> bool:
    return _log_level(parsed_log, entry) >= Level.WARN or match_failure(entry.line) is not None


def _log_level(parsed_log: IndexedLog, remark: LineGroup) -> Level:
    """Return the level of the line or of the multi-line record that contains it, whichever is higher."""
    return max(get_level(line.encode("utf-8", "replace")) for line in (remark.line, parsed_log.heading(remark.last)))


def _build_finding(workload: Workload, task: _StoppedTask) -> Finding:
    """Build the finding for a running container whose background task has stopped."""
    log, line = task.parsed_log.log, task.stop_message.line
    signature = known_errors.match_known_error(known_errors.prefilter_known_errors(task.stop_message.low), line)
    minutes = int(task.silent.total_seconds() // 60)
    restart = f"kubectl rollout restart {workload.kind}/{workload.name} -n {workload.namespace}"
    follow_up = (
        f" Then: {signature.advice['remedy']}" if signature is not None else " Make its liveness probe detect this."
    )
    return build_workload_finding(
        Cause.APPLICATION_ERROR,
        workload,
        list(workload.ready),
        log.container,
        confidence=_CONFIDENCE,
        summary=(
            f"container {log.container} is running, but one of its tasks has stopped: {extract_message(line, 200)}; "
            f"its routine activity has been missing for {minutes} min: {extract_message(task.work.line, 100)}"
        ),
        evidence=[citing.cite_log(log, line), citing.cite_log(log, task.work.line)],
        facts={"remedy": f"Restart it: {restart}.{follow_up}"[:256]},
    )
