"""Detect running pods that stopped logging after a thread crashed or a connection was lost."""

import re
from dataclasses import dataclass
from datetime import timedelta
from itertools import pairwise

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.logs.levels import is_exception_line
from incident_commander._facts.logs.times import find_time
from incident_commander._facts.snapshot.evidence import Log

_THREAD_EXCEPTION = re.compile(r"Exception in thread \"?(?P<name>[^\":]{1,80})")
"""Python's threading.excepthook, and Java's ThreadGroup.uncaughtException."""
_MIN_SILENCE_AFTER_CRASH = timedelta(minutes=5)


@dataclass(frozen=True, slots=True)
class DeadThread:
    """A crashed thread. ``reason`` is the exception line; ``minutes`` is how long the log has been silent."""

    name: str
    log: Log
    reason: str
    minutes: int


def find_dead_thread(case: Case, workload: Workload) -> DeadThread | None:
    """Return the uncaught thread exception after which a ready pod stopped logging. Requires log timestamps."""
    for pod in workload.ready:
        for log in case.logs(pod):
            starts = [n for n, line in enumerate(log.lines) if line.startswith("Exception in thread ")]
            match = _THREAD_EXCEPTION.match(log.lines[starts[-1]]) if starts and not log.previous else None
            if match is None:
                continue
            trace = log.lines[starts[-1] :]
            times = (find_time(line.encode("utf-8", "replace")) for line in reversed(log.lines[: starts[-1]]))
            last = next((at for at in times if at is not None), None)
            continues = any(find_time(line.encode("utf-8", "replace")) is not None for line in trace)
            if last is None or continues or case.now - last < _MIN_SILENCE_AFTER_CRASH:
                continue
            reason = next(
                (line for line in reversed(trace) if is_exception_line(line.encode("utf-8", "replace"))), trace[0]
            )
            return DeadThread(match["name"].strip(), log, reason, int((case.now - last).total_seconds() // 60))
    return None


@dataclass(frozen=True, slots=True)
class CutOff:
    """A lost connection. ``reason`` is the log line; ``minutes`` is how long the log has been silent."""

    log: Log
    reason: str
    minutes: int


def find_lost_connection(case: Case, workload: Workload) -> CutOff | None:
    """Return the lost connection after which a ready pod has been silent for much longer than usual."""
    for pod in workload.ready:
        for log in case.logs(pod):
            times = [at for line in log.lines if (at := find_time(line[:200].encode("utf-8", "replace"))) is not None]
            lost = next(
                (line for line in reversed(log.lines[-_MAX_TAIL_LINES:]) if _CONNECTION_LOST.search(line)), None
            )
            if log.previous or lost is None or len(times) < _MIN_TIMESTAMPS:
                continue
            gaps = [later - earlier for earlier, later in pairwise(times)]
            silent = case.now - times[-1]
            if silent > max(_MIN_SILENCE_AFTER_DISCONNECT, _MIN_GAP_FACTOR * max(gaps)):
                return CutOff(log, lost, int(silent.total_seconds() // 60))
    return None


_CONNECTION_LOST = re.compile(
    r"connection (?:to \S+ )?(?:was |is )?(?:lost|closed|reset)|lost connection|disconnected", re.IGNORECASE
)
_MAX_TAIL_LINES, _MIN_TIMESTAMPS = 40, 10
_MIN_SILENCE_AFTER_DISCONNECT, _MIN_GAP_FACTOR = timedelta(minutes=15), 3
