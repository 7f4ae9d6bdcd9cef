"""Read log tails from a live cluster or whole logs from a recording, reporting unread parts as gaps."""

import asyncio
import os
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from incident_commander._core.ports import Cluster, LogRef, Recording
from incident_commander._core.ports.cluster import LOST_LOG, read_timed_log
from incident_commander._facts.collect.gaps import Gaps
from incident_commander._facts.collect.log_refusals import never_started, normalise_log_error
from incident_commander._facts.collect.request_budget import RequestBudget
from incident_commander._facts.collect.scope import Limits
from incident_commander._facts.logs import Excerpt, ExcerptLimits, build_excerpt, sample_lines
from incident_commander._facts.logs.stamps import strip_stamps
from incident_commander._facts.redaction.lines import MAX_LINE, numbered_lines
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.errors import LogsUnavailable, Unavailable

_MIN_RETAINED_BYTES = 8192
"""Minimum retention budget per log."""
_LINE_OVERHEAD_BYTES = 100
"""Memory used per line in addition to its text."""
_TRUNCATED_MESSAGE = f"lines longer than {MAX_LINE:,} characters were truncated"
_NODE_DETAIL = re.compile(r"\w://[0-9a-f]{16}|/var/log/pods/")
"""A container's runtime ID or the path of its log, neither of which the container knows."""


async def live_logs(
    refs: Sequence[LogRef],
    *,
    cluster: Cluster,
    calls: RequestBudget,
    limits: Limits,
    gaps: Gaps,
    on_response: Callable[[LogRef], None] = lambda _: None,
) -> list[Log]:
    """Fetch the tail of each log concurrently. ``on_response`` receives each log that was read or does not exist."""

    async def fetch(source: LogRef) -> str | None:
        """Fetch the tail of a container's log; return None if the container never started."""
        try:
            text = await read_timed_log(cluster, source, tail_lines=limits.log_lines, limit_bytes=limits.log_bytes)
        except LogsUnavailable as error:
            if not isinstance(error.__cause__, Unavailable):
                on_response(source)
            if never_started(str(error)):
                return None
            raise LogsUnavailable(normalise_log_error(str(error))) from error
        on_response(source)
        return text

    async def read(source: LogRef) -> Log | None:
        """Fetch and parse one log within the request budget; return None if it is unavailable."""
        text = await calls.run(format_log_name(source), lambda: fetch(source))
        return None if text is None else _parse_tail(source, text, limits, gaps)

    logs = await asyncio.gather(*(read(source) for source in refs))
    return [log for log in logs if log is not None]


async def read_log_baselines(
    tails: Sequence[Log], since: datetime, *, cluster: Cluster, calls: RequestBudget, limits: Limits
) -> list[Log]:
    """Fetch a window from ``since`` on for each log whose truncated tail begins later."""
    truncated = (log for log in tails if not log.previous and not log.numbers and log.times)
    refs = (LogRef(log.namespace, log.pod, log.container) for log in truncated if log.times[0] > since.timestamp())
    reads = (read_log_window(ref, since, cluster=cluster, calls=calls, limits=limits) for ref in refs)
    return [log for log in await asyncio.gather(*reads) if log.times]


async def read_log_window(
    ref: LogRef, since: datetime, *, cluster: Cluster, calls: RequestBudget, limits: Limits
) -> Log:
    """Fetch half a tail's bytes from ``since`` on. The log is empty if they are unavailable."""
    text = await calls.run(
        f"earlier {format_log_name(ref)}",
        lambda: read_timed_log(cluster, ref, limit_bytes=limits.log_bytes // 2, since=since),
    )
    log = parse_log(ref, (text or "").rpartition("\n")[0], limits.log_lines)  # the byte limit cuts the last line
    return replace(log, numbers=())


def is_kubelet_error(text: str) -> bool:
    """Return True if a log that was saved without timestamps is one line about the container, not by it."""
    return "\n" not in text.rstrip("\n") and _NODE_DETAIL.search(text) is not None


def _parse_tail(source: LogRef, text: str, limits: Limits, gaps: Gaps) -> Log:
    """Build a Log from a fetched tail. The API does not report truncation, so reaching a limit is taken as such."""
    complete = text.rstrip("\n").count("\n") + 1 < limits.log_lines
    if not complete:
        gaps.add(f"only the last {limits.log_lines:,} lines were read", format_log_name(source))
    elif len(text.encode("utf-8", "replace")) >= limits.log_bytes:
        complete, text = False, text.partition("\n")[2] or text
        gaps.add(f"only the last {limits.log_bytes:,} bytes were read", format_log_name(source))
    log = parse_log(source, text, limits.log_lines)
    if long := sum(len(line) == MAX_LINE for line in log.lines):
        gaps.add(_TRUNCATED_MESSAGE, f"{format_log_name(source)} ({long:,} lines)")
    return log if complete else replace(log, numbers=(), is_partial=True)


def parse_log(source: LogRef, text: str, max_lines: int) -> Log:
    """Build a Log from the last lines of a text, moving any kubelet timestamps to ``times``."""
    texts, all_times = strip_stamps(text.split("\n"))
    lines = dict(numbered_lines("\n".join(texts), max_lines))
    times = tuple(all_times[number - 1] for number in lines) if all_times else ()
    where = source.namespace, source.pod, source.container
    return Log(*where, source.previous, tuple(lines.values()), tuple(lines), times=times)


@dataclass(slots=True)
class _Budget:
    """The byte budget for the remaining logs. Each gets an equal part and passes on what it does not use."""

    logs: int
    read: int
    retained: int

    def get_portion(self, amount: int) -> int:
        """Return one log's equal portion of ``amount``."""
        return amount // max(1, self.logs)


def recorded_logs(recording: Recording, *, calls: RequestBudget, limits: Limits, gaps: Gaps) -> list[Log]:
    """Read every log in a recording from its start, within the byte and time limits."""
    sizes = {source: _read_size(recording, source, gaps) for source in recording.log_places()}
    waiting = sorted((size, n, source) for n, (source, size) in enumerate(sizes.items()) if size is not None)
    budget = _Budget(len(waiting), limits.log_files_bytes, limits.retained_log_bytes)
    logs: dict[LogRef, Log] = {}
    for size, _, source in waiting:
        try:
            log = _read_recorded_log(recording, source, size, budget, calls, limits, gaps)
            if not log.times and is_kubelet_error("\n".join(log.lines[:2])):
                gaps.add(LOST_LOG, format_log_name(source))
            else:
                logs[source] = log
        except (LogsUnavailable, OSError) as error:
            gaps.add(str(error), format_log_name(source))
        budget.logs -= 1
    return [logs[source] for source in sizes if source in logs]


def _read_size(recording: Recording, source: LogRef, gaps: Gaps) -> int | None:
    """Return a recorded log's size in bytes. If it is unreadable, record an evidence gap and return None."""
    try:
        with recording.log(source) as file:
            return file.seek(0, os.SEEK_END)
    except (LogsUnavailable, OSError) as error:
        gaps.add(str(error), format_log_name(source))
        return None


def _read_recorded_log(
    recording: Recording, source: LogRef, size: int, budget: _Budget, calls: RequestBudget, limits: Limits, gaps: Gaps
) -> Log:
    """Read an excerpt of a recorded log, using its portion of the remaining byte and time budgets."""
    max_read = min(limits.log_file_bytes, budget.get_portion(budget.read))
    max_retained = max(_MIN_RETAINED_BYTES, budget.get_portion(budget.retained))
    size_limit = ExcerptLimits(
        min(limits.log_lines, max_retained // (2 * _LINE_OVERHEAD_BYTES)), min(limits.log_bytes, max_retained * 2 // 3)
    )
    seconds = calls.seconds_left() / max(1, budget.logs)
    reserved_seconds = calls.seconds_left() - seconds
    with recording.log(source) as file:
        result = build_excerpt(
            sample_lines(file, size, max_bytes=max_read, has_time_left=lambda: calls.seconds_left() > reserved_seconds),
            size_limit,
        )
    budget.read -= min(size, max_read)
    budget.retained -= sum(map(len, result.lines)) + _LINE_OVERHEAD_BYTES * len(result.lines)
    _report_gaps(source, size, result, gaps)
    return Log(
        source.namespace,
        source.pod,
        source.container,
        source.previous,
        result.lines,
        result.numbers,
        times=result.times,
        is_partial=bool(result.omitted or result.skipped_bytes),
    )


def _report_gaps(source: LogRef, size: int, result: Excerpt, gaps: Gaps) -> None:
    """Record an evidence gap for each part of a log that was skipped, truncated or not analysed."""
    name = format_log_name(source)
    if result.skipped_bytes:
        read = size - result.skipped_bytes
        reason = "only the start, the end and samples in between were read"
        gaps.add(reason, f"{name} ({read:,} of {size:,} bytes)")
    if result.omitted:
        reason = "counted but not analysed; only the start, the end and the first record of each pattern were analysed"
        gaps.add(reason, f"{name} ({result.omitted:,} of {result.total:,} lines)")
    if result.binary:
        gaps.add(
            "skipped because the content is not UTF-8 text", f"{name} ({result.binary:,} of {result.total:,} lines)"
        )
    if result.truncated:
        gaps.add(_TRUNCATED_MESSAGE, f"{name} ({result.truncated:,} lines)")


def format_log_name(ref: LogRef) -> str:
    """Return the name of a log for use in gap messages."""
    return f"log of {ref.namespace}/{ref.pod}/{ref.container}{' (previous)' if ref.previous else ''}"
