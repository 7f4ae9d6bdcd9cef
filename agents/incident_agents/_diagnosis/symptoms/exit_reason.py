"""Find the log line that explains why a container exited, skipping shutdown messages and wrapper errors."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.known_errors import (
    ROUTINE_ERRORS,
    KnownError,
    KnownErrorMatch,
    match_known_error,
    prefilter_known_errors,
)
from incident_agents._diagnosis.symptoms.log_highlights import (
    COMPLAINT,
    find_top_error,
    is_shell_trace,
    is_uninformative,
    is_vague_error,
    is_wrapper_error,
    rank_log_lines,
)
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.errors import get_severity, is_success, states_reason
from incident_commander._facts.logs.failures import match_failure
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.heads import Kind, parse_head
from incident_commander._facts.logs.levels import Level, is_exception_line, parse_level_prefix
from incident_commander._facts.logs.system_errors import parse_system_error
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api.statement import Citation

_INFO_LEVELS = (Level.TRACE, Level.DEBUG, Level.INFO)
_FALLBACK = re.compile(
    r"[,;:.(-] ?(?:so |now |and )?(?:using|falling back|defaulting|continuing|ignoring|skipping|assuming"
    r"|starting (?:with|anew|from))\b",
    re.IGNORECASE,
)
"""Wording that shows that the application continued with a fallback."""
_MAX_TAIL_LINES = 400
"""How much of the end of a log is searched."""
_MAX_RECORD_DISTANCE = 6
"""A known fatal error explains an unrecognised exception that follows within this many log records."""
_STORAGE_ERRNOS = ("EIO", "ENOSPC", "EROFS", "ESTALE", "EDQUOT")
_STORAGE_TERMS = re.compile(r"(?i)\b(?:disk|i/o|storage|database|writ(?:e|ing))\b")


START_REASONS = frozenset({"StartError", "ContainerCannotRun", "RunContainerError", "CreateContainerError"})
"""The container never ran, so its termination message is the runtime's."""
_HEADING_SUFFIX = "---"
"""A line that ends in this is a heading for the message below it."""


@dataclass(frozen=True, slots=True)
class ExitReason:
    """Why a container exited. ``excerpt`` is a log excerpt; ``known_error`` is None if no known error matches."""

    citation: Citation
    excerpt: str
    known_error: KnownErrorMatch | None = None

    @property
    def error(self) -> KnownError | None:
        """The matching known error, if any."""
        return self.known_error.error if self.known_error is not None else None

    @property
    def captured_name(self) -> str:
        """The setting, option or library that the message names."""
        return self.known_error.captured_name if self.known_error is not None else ""

    @property
    def advice(self) -> dict[str, str]:
        """The ``remedy`` and ``avoid`` facts of the known error."""
        return self.known_error.advice if self.known_error is not None else {}

    @property
    def meaning(self) -> str:
        """The known error's explanation in parentheses, or an empty string."""
        return self.known_error.meaning if self.known_error is not None else ""

    @property
    def settled(self) -> bool:
        """Whether the error is known and local to the container, rather than caused by a dependency."""
        if self.error is None or not self.error.everyday:
            return self.error is not None
        failure = match_failure(self.citation.value)
        return failure is None or not failure.kind.remote


@dataclass(frozen=True, slots=True)
class _Line:
    text: str
    before: str
    """The preceding line, for messages that span two lines."""
    record: int
    level: Level
    is_fatal: bool


@dataclass(frozen=True, slots=True)
class _LineMatch:
    line: _Line
    result: KnownErrorMatch


def exit_reason(case: Case, pod: Object, container: str, limit: int) -> ExitReason | None:
    """Return a known error in the log, else the termination message, else the most severe log line.

    The excerpt has up to ``limit`` characters, or twice as many if no known error explains it.
    """
    reason = _find_last_reason(case, pod, container, limit)
    if reason is None or not case.evidence.pasted:
        return reason
    return next(filter(None, (_find_earlier_reason(log, reason, limit) for log in case.logs(pod, container))), reason)


def _find_earlier_reason(log: Log, last: ExitReason, limit: int) -> ExitReason | None:
    """Return an error just above the last one that supplies its missing reason.

    A vague error yields to any reason, and a library's storage error to that of the operating system.
    """
    quote = last.citation.value
    if quote not in log.lines or states_reason(quote):
        return None
    index = len(log.lines) - 1 - log.lines[::-1].index(quote)
    is_vague = last.error is None and is_vague_error(last.excerpt)
    for line in reversed(log.lines[max(0, index - _MAX_RECORD_DISTANCE) : index]):
        if is_success(line):
            break
        level, call = get_severity(line), parse_system_error(line)
        if Level.UNKNOWN < level < Level.ERROR or _is_recoverable(line, level) or is_shell_trace(line):
            continue
        is_storage = call is not None and call.errno in _STORAGE_ERRNOS and _STORAGE_TERMS.search(quote)
        if is_storage or (is_vague and (call or match_failure(line))):
            known = match_known_error([*prefilter_known_errors(line.lower()), *ROUTINE_ERRORS], line)
            return _build_reason(log, line, line, known, limit)
    return None


def _find_last_reason(case: Case, pod: Object, container: str, limit: int) -> ExitReason | None:
    for log in case.logs(pod, container):
        if (reason := _explain_known_error(log, limit)) is not None:
            return reason
    if (reason := _explain_termination_message(pod, container, limit)) is not None:
        return reason
    errors = rank_log_lines(case, pod, container, at_least=COMPLAINT)
    for log, line in [(log, line) for log, line in errors if not _is_recoverable(line, get_severity(line))][:1]:
        text = _get_full_message(log, line)
        return _build_reason(log, line, text, match_known_error(ROUTINE_ERRORS, text), limit)
    return None


def _explain_known_error(log: Log, limit: int) -> ExitReason | None:
    if (match := _find_known_error(log)) is None:
        return None
    matched_text = match.result.match.string
    text = match.line.text if matched_text in match.line.text else matched_text
    return _build_reason(log, match.line.text, text, match.result, limit)


def _explain_termination_message(pod: Object, name: str, limit: int) -> ExitReason | None:
    """Read the termination message as a log: with ``FallbackToLogsOnError`` it is the end of one."""
    container = pods.container(pod, name)
    path, state = (container.termination() if container else None) or ("", {})
    log = Log(fields.namespace(pod), fields.name(pod), name, True, tuple(fields.text(state, "message").splitlines()))
    if state.get("exitCode") == 0 or fields.text(state, "reason") in START_REASONS:
        return None
    lines = [line.text for line in _parse_lines(log.lines) if line.level not in _INFO_LEVELS and line.text.strip()]
    if not lines:
        return None
    text = _get_full_message(log, find_top_error(log) or lines[-1])
    reason = _explain_known_error(log, limit) or _build_reason(
        log, text, text, match_known_error(ROUTINE_ERRORS, text), limit
    )
    return replace(reason, citation=citing.cite_object(pod, f"{path}.message"))


def _is_recoverable(text: str, level: Level) -> bool:
    """Return True if a non-fatal line reports a fallback, such as "using defaults", so it did not cause the exit."""
    return level < Level.FATAL and _FALLBACK.search(text) is not None


def _build_reason(log: Log, line: str, text: str, match: KnownErrorMatch | None, limit: int) -> ExitReason:
    excerpt = extract_message(text, limit, preferred=match.match.re) if match else extract_message(text, 2 * limit)
    return ExitReason(citing.cite_log(log, line), excerpt, match)


def _get_full_message(log: Log, line: str) -> str:
    """Return the message for an error line, using the next line if this one only introduces it."""
    index = max(n for n, text in enumerate(log.lines) if text == line) if line in log.lines else len(log.lines)
    following = next((text for text in log.lines[index + 1 : index + 3] if text.strip()), "")
    if (
        not following
        or is_uninformative(following)
        or parse_head(following.encode("utf-8", "replace")).level in _INFO_LEVELS
    ):
        return line
    if line.endswith(":"):
        return f"{line} {following}"
    return following if is_wrapper_error(line) or line.endswith(_HEADING_SUFFIX) else line


def _find_known_error(log: Log) -> _LineMatch | None:
    """Return the known error that best explains the exit, unless an unrelated fatal error follows it."""
    tail = log.lines[-_MAX_TAIL_LINES:]
    candidates = prefilter_known_errors("\n".join(tail).lower())
    matches: list[_LineMatch] = []
    last_fatal_record = 0
    for line in _parse_lines(tail) if candidates else ():
        if (line_match := _match_line(candidates, line)) is not None:
            matches.append(line_match)
        elif line.is_fatal and not (is_uninformative(line.text) or is_wrapper_error(line.text)):
            last_fatal_record = line.record + (
                _MAX_RECORD_DISTANCE if match_known_error(ROUTINE_ERRORS, line.text) is not None else 0
            )
    overriding = [
        error for error in ROUTINE_ERRORS if any(match.result.error.unless == error.name for match in matches)
    ]
    matches += [
        _LineMatch(line, override)
        for line in (_parse_lines(tail) if overriding else ())
        if (override := match_known_error(overriding, line.text))
    ]
    names = {match.result.error.name for match in matches}
    matches = [match for match in matches if match.result.error.unless not in names]
    severe = [match for match in matches if match.line.level is not Level.WARN] or matches
    recent = [match for match in severe if match.line.record >= last_fatal_record - _MAX_RECORD_DISTANCE]
    same_error = [match for match in matches if recent and match.result.error is recent[-1].result.error]
    return min(
        reversed(same_error),
        key=lambda match: (is_wrapper_error(match.line.text), match.result.error.get_pattern_index(match.result.match)),
        default=None,
    )


def _match_line(candidates: list[KnownError], line: _Line) -> _LineMatch | None:
    """Match a log line against known errors, including messages that begin on the previous line.

    Lines that report a fallback never match. Lines below warning level match only errors known to be logged there.
    """
    if _is_recoverable(line.text, line.level):
        return None
    if line.level in _INFO_LEVELS:
        candidates = [error for error in candidates if error.quiet]
    match = match_known_error(candidates, line.text)
    if match is None and line.before:
        match = match_known_error(candidates, f"{line.before} {line.text}")
        if match is not None and not match.match.start() < len(line.before) < match.match.end():
            return None
    return _LineMatch(line, match) if match is not None else None


def _parse_lines(tail: Sequence[str]) -> Iterator[_Line]:
    """Yield each line with the index and level of its log record."""
    level, record, before = Level.UNKNOWN, 0, ""
    for text in tail:
        if is_shell_trace(text):
            continue
        head = parse_head(text.encode("utf-8", "replace"))
        if head.kind in (Kind.START, Kind.THROWN, Kind.CATEGORY):
            level, record = max(head.level, parse_level_prefix(head.message)), record + 1
        is_fatal = head.kind is Kind.THROWN or level is Level.FATAL or is_exception_line(head.message)
        yield _Line(text, before, record, level, is_fatal)
        before = text
