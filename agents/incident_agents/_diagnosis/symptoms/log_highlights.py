"""Select the most informative log lines to quote as evidence."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from itertools import islice

from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs import Level, LogSummary, Template, match_failure, summarise
from incident_commander._facts.logs.errors import get_severity, has_error_wording, states_reason
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.levels import is_exception_line
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api.statement import Citation

_FRAME_PREFIXES = ('File "', "at ")
"""A stack frame without its exception line is not worth quoting."""

_STACK = re.compile(
    r"\bat \S+[.(]|File \"|:\d+:in |\.[a-z]{1,4}:\d+\b|\w(?:Error|Exception)\b|Caused by: |goroutine \d|^ *#\d"
)
"""Distinguishes stack traces from banners and tables, which are also indented."""

_SHUTDOWN, _WRAPPER = get_phrases("Farewell"), get_phrases("StartFailed")
_FOLLOW_UP = get_phrases("FollowUpError")
_BARE_FAILURE = re.compile(r"(?i)\b(?:fail(?:ed|ure)|error \w+ing|unable to|could ?n[o']t|exit(?:ed|ing)?)\b")
_MAX_VAGUE_WORDS = 8

_WEIGHTS = {Level.FATAL: 8, Level.ERROR: 5, Level.WARN: 2}
_FAILURE_WEIGHT, _ERROR_WORDING_WEIGHT = 4, 3
_EXCEPTION_BONUS, _NEW_LINE_BONUS, _FIRST_ERROR_BONUS = 2, 1, 1


WARNING, COMPLAINT = 2, 3
"""Thresholds for ``at_least``: any suspicious line, or only lines that report a failure."""


@dataclass(frozen=True, slots=True)
class _ScoredLine:
    weight: int
    at: int
    log: Log
    line: str


def is_fatal_line(line: str) -> bool:
    """Return True if the line reports an exception or a panic, or has a fatal log level."""
    return is_exception_line(line.encode("utf-8", "replace")) or get_severity(line) >= Level.FATAL


def quote(
    case: Case, pod: Object, container: str | None = None, *, limit: int = 2, at_least: int = WARNING
) -> list[Citation]:
    """Cite the highest-scoring lines of a pod's logs."""
    return [citing.cite_log(log, line) for log, line in rank_log_lines(case, pod, container, at_least=at_least)[:limit]]


def rank_log_lines(
    case: Case, pod: Object, container: str | None = None, *, at_least: int = WARNING
) -> list[tuple[Log, str]]:
    """Return a pod's distinct log lines by descending score, later lines first among ties.

    The first error scores higher, as do lines that a healthy replica does not log.
    """
    scored = [
        entry
        for log in case.logs(pod, container)
        for entry in case.memoize(
            ("scored lines", id(log)),
            lambda log=log: list(_score_lines(log, _get_baseline(case, pod, log))),  # type: ignore[misc]
        )
    ]
    # Among ties, prefer the previous container's log.
    scored.sort(key=lambda entry: (-entry.weight, not entry.log.previous, -entry.at))
    lines: dict[str, _ScoredLine] = {}
    for entry in scored:
        if entry.weight >= at_least:
            lines.setdefault(entry.line, entry)
    return [(entry.log, entry.line) for entry in lines.values()]


def cite_last_lines(case: Case, pod: Object, container: str | None = None) -> list[Citation]:
    """Cite the last text line of each of a pod's logs, for containers that exited or hung without an error.

    A shell error near the end takes precedence, because buffered standard output can appear after it.
    """
    citations = []
    for log in case.logs(pod, container):
        text = (
            line for line in reversed(log.lines) if line.strip() and "\ufffd" not in line and not is_shell_trace(line)
        )
        if latest := list(islice(text, _MAX_TAIL_LINES)):
            citations.append(citing.cite_log(log, next(filter(_SHELL.match, latest), latest[0])))
    return citations


_MAX_TAIL_LINES = 4
_WORD = re.compile(r"[^\W\d_]{2}")
_TRACED = re.compile(r"\++ \S")
"""POSIX, sh: PS4 is "+ " unless it is set; bash repeats its first character for each level."""
_SHELL = re.compile(r"(?:/\S{1,60}/)?(?:ba|da|a|k|z)?sh: \S")


def cite_top_errors(case: Case) -> list[Citation]:
    """Cite the three highest-scoring error lines of all logs, without using pod information."""
    scored = [entry for log in case.evidence.logs for entry in _score_lines(log, None) if entry.weight >= COMPLAINT]
    return [citing.cite_log(entry.log, entry.line) for entry in sorted(scored, key=lambda entry: -entry.weight)[:3]]


def find_top_error(log: Log) -> str:
    """Return the log's most severe error line, the last among equals, or an empty string."""
    errors = ((entry.weight, entry.at, entry.line) for entry in _score_lines(log, None) if entry.weight >= COMPLAINT)
    return max(errors, default=(0, 0, ""))[2]


def _score_lines(log: Log, baseline: LogSummary | None) -> Iterator[_ScoredLine]:
    """Yield a scored line for each suspicious log template."""
    summary = summarise(log.lines, baseline=baseline)
    indices = {line: n for n, line in enumerate(log.lines)}
    for template in summary.templates:
        line = _select_line(template, log)
        weight = _score_line(template, line)
        if not weight or line.startswith(_FRAME_PREFIXES) or is_shell_trace(line):
            continue
        weight += _NEW_LINE_BONUS if summary.compared and template in summary.new else 0
        weight += _FIRST_ERROR_BONUS if template == summary.first_error else 0
        yield _ScoredLine(weight, indices.get(line, 0), log, line)
        if (origin := _find_first_exception(template)) and origin != line and origin in indices:
            yield _ScoredLine(max(weight, _score_line(template, origin)), indices[origin], log, origin)


def _select_line(template: Template, log: Log) -> str:
    """Return the innermost exception's line, or else the first line of the template's last record."""
    if template.cause:
        cause_line = next((line for line in reversed(log.lines) if template.cause in line), None)
        is_repeat = (
            cause_line is not None
            and cause_line.startswith(_REPEAT_PREFIX)
            and cause_line.removeprefix(_REPEAT_PREFIX) in template.last.text
        )
        if cause_line is not None and not is_repeat:
            return cause_line
    return template.last.text


_REPEAT_PREFIX = "Error: "
"""Command-line tools use this prefix to repeat an error that they already logged, often with less detail."""
_CHAINED = ("The above exception was", "During handling of the above")


def _find_first_exception(template: Template) -> str:
    """Return the first exception of a Python exception chain, since the last may not mention it."""
    if not any(line.startswith(_CHAINED) for line in template.trace):
        return ""
    return next((line for line in (template.last.text, *template.trace) if is_exception_line(line.encode())), "")


def _score_line(template: Template, line: str) -> int:
    """Score how well a line explains a failure. Shutdown messages score 0, and errors without a reason score low."""
    weight = _score_severity(template, line)
    if not weight or is_uninformative(line):
        return 0
    if is_wrapper_error(line):
        return min(weight, _ERROR_WORDING_WEIGHT)
    return max(weight, _WEIGHTS[Level.FATAL]) if extract_message(line).lower().startswith("fatal error") else weight


def is_uninformative(line: str) -> bool:
    """Return True if the line has no words or is a generic shutdown message."""
    message = extract_message(line)
    return _WORD.search(message) is None or _SHUTDOWN.search(message) is not None


def is_logged_by_ready_replica(case: Case, pod: Object, log: Log, line: str) -> bool:
    """Return True if the same container of a ready replica logs lines like this one."""
    summary = summarise([line], baseline=_get_baseline(case, pod, log))
    return summary.compared and not summary.new


def is_shell_trace(line: str) -> bool:
    """Return True if the line is shell trace output (``set -x``)."""
    return _TRACED.match(line) is not None


def is_harmless_warning(line: str) -> bool:
    """Return True for a warning that reports no failure, such as a deprecation notice."""
    warns = get_severity(line) is Level.WARN
    return warns and match_failure(line) is None and not has_error_wording(line)


def is_wrapper_error(line: str) -> bool:
    """Return True if the line reports a failed start, or the effect of an earlier error, without giving the reason."""
    return _WRAPPER.search(line) is not None or is_follow_up_error(line)


def is_follow_up_error(line: str) -> bool:
    """Return True if the line only reports the effect of an earlier error, such as an aborted transaction."""
    return _FOLLOW_UP.search(extract_message(line)) is not None


def is_vague_error(line: str) -> bool:
    """Return True for a short error that names what failed, but not why. A clause after a colon may be a reason."""
    message = extract_message(line)
    failure = _BARE_FAILURE.search(message)
    if states_reason(line) or len(message.split()) > _MAX_VAGUE_WORDS:
        return False
    if failure is None:
        return " " not in message or message.endswith(":")
    return is_vague_error(message[failure.end() :].partition(": ")[2])


def _score_severity(template: Template, line: str) -> int:
    """Score a log line by its level and failure wording, with a bonus for an exception or stack trace."""
    may_relay_error = Level.UNKNOWN < template.level < Level.WARN
    weight = _WEIGHTS.get(get_severity(template.last.text) if may_relay_error else template.level, 0)
    if template.cause or (template.trace and (weight or any(map(_STACK.search, template.trace)))):
        return max(weight, _WEIGHTS[Level.ERROR]) + _EXCEPTION_BONUS
    if match_failure(line) is not None:
        weight = max(weight, _FAILURE_WEIGHT)
    if template.level is Level.UNKNOWN and has_error_wording(line):
        weight = max(weight, _ERROR_WORDING_WEIGHT)
    return weight


def _get_baseline(case: Case, pod: Object, log: Log) -> LogSummary | None:
    """Return the log summary of the same container in a ready replica, for comparison."""
    workload = case.workload_of(pod)
    for sibling in workload.ready if workload is not None else ():
        if fields.name(sibling) == fields.name(pod):
            continue
        for other in case.logs(sibling, log.container):
            if not other.previous and other.lines:
                return case.memoize(("summary", id(other)), partial(summarise, other.lines))
    return None
