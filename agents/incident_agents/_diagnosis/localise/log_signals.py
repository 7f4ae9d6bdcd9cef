"""Signals from log templates that are new, have vanished or became more frequent."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import partial

import numpy as np

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.localise.shifts import MIN_AFTER, Quantity, Signal
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.heads import Kind, parse_head
from incident_commander._facts.logs.rates import find_contiguous_start
from incident_commander._facts.logs.templates import Miner, Shape
from incident_commander._facts.logs.transcript import IndexedLog
from incident_commander._facts.metrics.series.samples import Array
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api.statement import Citation

_ERROR_RATE = Quantity("rate of a logged error", "logs", "failing", "per minute", 12.0, 3.0, is_inherited=True)
_NEW_ERROR = Quantity("an error is logged", "logs", "failing", "%", 0.05, 3.0, is_inherited=True, is_binary=True)
_NEW = Quantity("a message is logged", "logs", None, "%", 0.05, 6.0, 0.25, is_binary=True)
_VANISHED = Quantity("a usual message is missing", "logs", None, "%", 0.1, 3.0, 0.25, is_binary=True)
_BUCKET_SECONDS, _BUCKETS = 5, 720
_MAX_TEMPLATES, _MAX_PARSED_TIMESTAMPS, _MAX_QUOTE_LENGTH = 200, 400, 160


def iter_log_signals(case: Case) -> Iterator[Signal]:
    """Yield signals for the templates of each container, pooled over the workload's current and former pods."""
    resolve = get_subject_resolver(case).resolve_workload
    windows = (log for log in case.evidence.baseline_logs if not log.phrases)
    logs = (log for log in (*windows, *case.evidence.logs) if log.lines and not log.sampled)
    for (subject, _), group in group_by(logs, lambda log: (resolve(log.namespace, log.pod), log.container)).items():
        if subject:
            yield from _count_templates(case, subject, group)


def _count_templates(case: Case, subject: str, logs: Sequence[Log]) -> Iterator[Signal]:
    """Count each template per time bucket. Buckets that no log covers are unknown, not zero."""
    edges = case.evidence.captured_at.timestamp() + _BUCKET_SECONDS * np.arange(-_BUCKETS, 1.0)
    miner, coverage = Miner(_MAX_TEMPLATES), np.zeros(_BUCKETS)
    occurrences: dict[Shape, list[Array]] = defaultdict(list)
    examples: dict[Shape, tuple[Log, str]] = {}
    for log in logs:
        parsed = case.listen(log)
        times = _get_line_times(parsed)
        if not (times > 0).any():
            continue
        is_open = not log.previous and all(log is not other for other in case.evidence.baseline_logs)
        coverage += (edges[1:] > times[times > 0].min()) & (is_open | (edges[:-1] <= times.max()))
        for group in parsed.remarks:
            head = parse_head(group.line.encode("utf-8", "replace"))
            if head.kind in (Kind.START, Kind.THROWN) and (shape := miner.get_template(head.message, head.level)):
                occurrences[shape].append(times[list(group.indexes)])
                examples[shape] = log, group.line
    covered = coverage > 0
    for shape, parts in occurrences.items():
        counts = np.histogram(np.concatenate(parts), edges)[0][covered] / coverage[covered]
        present = np.sign(counts)
        if present.sum() < MIN_AFTER:
            continue
        errors = {_NEW_ERROR: present, _ERROR_RATE: counts * 60 / _BUCKET_SECONDS}
        message = parse_head(citing.redact_and_truncate(examples[shape][1]).encode()).message.decode(errors="replace")
        for quantity, values in (
            errors if shape.level >= Level.ERROR else {_NEW: present, _VANISHED: 1 - present}
        ).items():
            cite = partial(_cite_line, *examples[shape])
            yield Signal(subject, quantity, edges[:-1][covered], values, cite, message[:_MAX_QUOTE_LENGTH])


def _get_line_times(parsed: IndexedLog) -> Array:
    """Return each line's Unix time, or 0 if it is unknown or in a part of the log that was only sampled."""
    log, count = parsed.log, len(parsed.log.lines)
    times = np.array(log.times, dtype=np.float64)
    if not log.times:
        stride = 1 + count // _MAX_PARSED_TIMESTAMPS
        stamps = map(parsed.get_timestamp, range(0, count, stride)) if parsed.started_at else [None] * count
        times = np.repeat([at.timestamp() if at else 0.0 for at in stamps], stride)[:count]
    times[: find_contiguous_start(parsed)] = 0
    return times


def _cite_line(log: Log, line: str, _description: str) -> Citation:
    return citing.cite_log(log, line)
