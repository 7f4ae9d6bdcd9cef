"""Classify a log line as the start of a record, with level and message, or as a continuation."""

import enum
import json
import re
from typing import Any, NamedTuple

from incident_commander._facts.logs import levels
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.redaction.structured import unwrap_record
from incident_commander._lazy_regex import compile_lazily


class Kind(enum.IntEnum):
    """The role of a line in a multi-line log record."""

    START = 0
    """Begins a record."""
    THROWN = 1
    """An exception's type and message without a timestamp: belongs to an error just before it, or begins a record."""
    TRACEBACK = 2
    """Python's ``Traceback (most recent call last):``, whose exception comes last."""
    CATEGORY = 3
    """.NET's ``fail: Category[0]``, whose message is the next line."""
    INDENTED = 4
    CONTINUED = 5
    """A line that only occurs inside a record: ``Caused by:``, ``goroutine 1 [running]:``, ``DETAIL:``, ``}``."""
    CALL = 6
    """A function of a Go stack (``main.run(0x1, ...)``); a record of its own outside of one."""
    BLANK = 7
    UNREADABLE = 8
    """Binary."""


class Head(NamedTuple):
    """A parsed line. ``message`` is the input for templates; ``trace`` is a stack trace from a JSON field."""

    kind: Kind
    level: Level = Level.UNKNOWN
    message: bytes = b""
    trace: tuple[str, ...] = ()
    panics: bool = False
    """True for a Go or Rust panic, whose continuation lines may be unindented."""


_KUBELET = compile_lazily(rb"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{8,9}(?:Z|[+-]\d\d:\d\d) (?:std(?:out|err) [FP] )?")
STAMP = re.compile(
    rb"\[?(?:\d{4}[-/.]\d\d[-/.]\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:\s?(?:Z|UTC|GMT|[+-]\d\d:?\d\d))?"
    rb"|\d{1,2}[-/ ][A-Z][a-z]{2}[-/ ]\d{4}[: ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?: [+-]\d{4})?"
    rb"|[A-Z][a-z]{2} +\d{1,2} \d\d:\d\d:\d\d|\d\d:\d\d:\d\d(?:[.,]\d+)?)\]?:?\s*"
)
_ESCAPES = compile_lazily(rb"\x1b\[[0-?]*[ -/]*[@-~]")
_POSTGRES = compile_lazily(
    rb"(?:\[[\d-]+\] |\S+@\S+ )*(?:\[[\d-]+\] )?(STATEMENT|DETAIL|HINT|CONTEXT|QUERY|LOCATION):  "
)
_CONTINUED = compile_lazily(
    rb"Caused by: |Suppressed: |\.\.\. \d+ (?:more|common frames)|--- End of |---> |at \S+[.(]|goroutine \d+ \["
    rb"|created by \S+[./]|exit status \d|\[signal |During handling of the above|The above exception was the direct"
    rb"|#\d+ |Stack trace:|[}\])]+[;,]?$|note: run with `|note: Some details|stack (?:backtrace|traceback):|thrown in "
    rb"|from \S+:\d+:in "
)
_ERLANG_PREFIX = compile_lazily(rb"\[\w+\] <\d+\.\d+\.\d+> ?(?:$|(?= ))")
"""RabbitMQ writes each line of one report as a record, with the Erlang process before it."""
_CALL = compile_lazily(rb"[\w./\-*()\[\]{}$]+\([^()]*\)$")
_CATEGORY = compile_lazily(rb"(?:trce|dbug|info|warn|fail|crit): \S+\[\d+\]$")
_PANICS = (b"panic: ", b"fatal error: ", b"runtime: ", b"thread '")
_BINARY = bytes(set(range(32)) - {9, 10, 13, 27}) + b"\x7f"
_MAX_CONTROL_RATIO = 0.1

_MESSAGE = ("message", "msg", "log", "event", "@m", "text", "body")
_LEVEL = ("level", "severity", "error_severity", "lvl", "log.level", "@l", "levelname", "loglevel", "severityText")
_ERROR = ("error", "err", "exception", "cause", "reason", "@x", "error.message")
_TRACE = (
    "stack_trace",
    "stackTrace",
    "stack",
    "stacktrace",
    "exc_info",
    "exception.stacktrace",
    "error.stack_trace",
    "traceback",
)
_ACCESS = ("method", "path", "uri", "status", "status_code", "response_code", "response_flags", "upstream_cluster")
_HTTP_STATUS = compile_lazily(rb'HTTP/[\d.]+"?\s+([1-5])\d\d\b')
HAPROXY_STATUS = re.compile(rb"/\+?\d+ ([1-5])\d\d(?= \+?\d+ \S+ \S+ [A-Za-z-]{4} \d+/)")
"""HAProxy's HTTP log has the status between its timers and the size, cookies and termination state."""
_MAX_JSON_BYTES = 32 * 1024
_TRACE_LINES = 30


def parse_head(line: bytes, *, unwrap: bool = True) -> Head:
    """Parse a log line without its line terminator. Never raises."""
    if is_binary(line):
        return Head(Kind.UNREADABLE)
    text = _ESCAPES.sub(b"", line) if b"\x1b" in line else line
    if prefix := _KUBELET.match(text):
        text = text[prefix.end() :]
    text = text.rstrip()
    if not text:
        return Head(Kind.BLANK)
    if text[:1] in b" \t":
        return Head(Kind.INDENTED, message=text.strip())
    if text[:1] == b"{" and len(text) <= _MAX_JSON_BYTES and (json_head := _parse_json(text, unwrap)) is not None:
        return json_head
    stamp = STAMP.match(text)
    return _parse_plain(text[stamp.end() :] if stamp is not None else text, stamped=stamp is not None)


def get_level(line: str) -> Level:
    """Return the level of a plain or JSON log line, skipping any leading timestamp."""
    raw = line.encode("utf-8", "replace")
    stamp = STAMP.match(raw)
    rest = raw[stamp.end() :] if stamp is not None else raw
    return parse_head(rest).level if rest.startswith(b"{") else levels.get_level(rest)


def _parse_plain(rest: bytes, *, stamped: bool) -> Head:
    """Classify a plain-text log line, such as a new record or a stack frame, and extract its level and message."""
    # A substring check is ten times cheaper than the regex that it guards.
    if _CONTINUED.match(rest) or (b":  " in rest and _POSTGRES.match(rest)):
        return Head(Kind.CONTINUED, message=rest)
    if rest.startswith(b"Traceback (most recent call last)"):
        return Head(Kind.TRACEBACK, message=rest)
    if not stamped:
        if rest.endswith(b"]") and _CATEGORY.match(rest):
            return Head(Kind.CATEGORY, levels.get_level(rest), rest)
        if levels.is_exception_line(rest):
            fatal = rest.startswith(_PANICS)
            return Head(Kind.THROWN, Level.FATAL if fatal else Level.ERROR, rest, panics=fatal)
        if rest.endswith(b")") and _CALL.match(rest):
            return Head(Kind.CALL, levels.get_level(rest), rest)
    if b"] <" in rest and (prefix := _ERLANG_PREFIX.match(rest)) is not None:
        message = rest[prefix.end() :].strip()
        return Head(Kind.INDENTED if message else Kind.BLANK, message=message)
    if b"HTTP/" in rest and (status := _HTTP_STATUS.search(rest) or HAPROXY_STATUS.search(rest)) is not None:
        shown = rest[: status.end(1)] + b"xx" + rest[status.end() :]
        # Access logs have no level, so derive it from the HTTP status.
        level = levels.get_level(rest) or (Level.ERROR if status[1] == b"5" else Level.UNKNOWN)
        return Head(Kind.START, level, shown)
    return Head(Kind.START, levels.get_level(rest), rest, panics=rest.startswith(_PANICS))


def _parse_json(text: bytes, unwrap: bool) -> Head | None:
    """Parse a JSON log record. Return None if the text is not a JSON object."""
    try:
        record = json.loads(text)
    except ValueError, RecursionError:
        return None
    if not isinstance(record, dict):
        return None
    record = unwrap_record(record)
    if unwrap and "stream" in record and isinstance(record.get("log"), str):
        return parse_head(record["log"].encode("utf-8", "replace"), unwrap=False)  # Docker's json-file
    message = _first_text_field(record, _MESSAGE)
    parts = [message] if message else [f"{key}={record[key]}" for key in _ACCESS if key in record]
    error = _first_text_field(record, _ERROR)
    if error and error not in message:
        parts.append(f"error={error.splitlines()[0]}")
    shown = " ".join(parts) or " ".join(f"{key}={value}" for key, value in list(record.items())[:16])
    trace = _first_text_field(record, _TRACE) or (error if "\n" in error else "")
    nested = record.get("log")
    level_values = [*map(record.get, _LEVEL), nested.get("level") if isinstance(nested, dict) else None]
    level = next((parsed for value in level_values if (parsed := levels.parse_level_value(value))), Level.UNKNOWN)
    lines = message.splitlines()[1:] + trace.splitlines()
    first = shown.split("\n", 1)[0].encode("utf-8", "replace")
    if level is Level.UNKNOWN and not any(key in record for key in _LEVEL):
        level = levels.get_level(first)
    return Head(Kind.START, level, first, tuple(lines[:_TRACE_LINES]))


def _first_text_field(record: dict[str, Any], keys: tuple[str, ...]) -> str:
    for key in keys:
        value = record.get(key)
        if isinstance(value, dict):
            nested = value.get("message") or value.get("msg") or value.get("stack") or value.get("stacktrace")
            kind = value.get("type") or value.get("name") or value.get("class")
            value = f"{kind}: {nested}" if kind and isinstance(nested, str) else nested
        if isinstance(value, list):
            value = "\n".join(str(item) for item in value[:_TRACE_LINES])
        if isinstance(value, str) and value:
            return value
    return ""


def is_binary(line: bytes) -> bool:
    """Return True if over a tenth of the line is control characters, or over a third is invalid UTF-8."""
    odd = len(line) - len(line.translate(None, _BINARY))
    if odd > _MAX_CONTROL_RATIO * len(line) and odd > 1:
        return True
    return not line.isascii() and is_garbled(line.decode("utf-8", "replace"))


def is_garbled(text: str) -> bool:
    """Return True if over a third of the decoded text is Unicode replacement characters."""
    return text.count("\ufffd") * 3 > len(text)
