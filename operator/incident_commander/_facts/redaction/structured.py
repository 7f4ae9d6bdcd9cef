"""Extract messages from structured log records, and shorten records without losing them.

JSON loggers (pino, winston, bunyan, zap, logrus, slog, zerolog, structlog, Serilog, logback) often write a long request
context before the message, so plain truncation would drop it.
"""

import json
import re
from collections.abc import Iterator
from typing import Any

from incident_commander._facts.redaction.redactor import Redactor

MAX_RECORD_LENGTH = 32 * 1024
"""Maximum length of a line that is parsed."""

_PREFIX = re.compile(r"[^{\"]{0,160}(?=\{\s*\")")
"""An optional prefix from the container runtime or logger: timestamp, stream, level."""
_ERRORS = ("err", "error", "exception", "exc", "cause", "@x", "innerException", "inner", "error.message", "attr")
_ERRORS_TEXT = (
    "error.message",
    "exception.message",
    "exception_message",
    "errorMessage",
    "error_message",
    "error_str",
    "detail",
)
_MESSAGES = ("message", "msg", "@m", "@mt", "event", "log", "text", "txt", "body", "reason")
_TRACE_KEYS = ("exc_info", "stack_trace", "stackTrace", "stack", "error.stack_trace", "exception.stacktrace")
_TRACES = re.compile(r"stack|trace|exc_info|backtrace", re.IGNORECASE)
_LOGFMT = re.compile(r'(?<!\S)([A-Za-z][\w.]{0,40})=("(?:[^"\\]|\\.)*"|[^\s"]*)')
_MAX_DEPTH = 6
_REDACTOR = Redactor()
_ELLIPSIS = "…"
_ESCAPED_ELLIPSIS_LENGTH = 6
"""Length of the ellipsis when escaped in JSON."""
_MIN_VALUE_LENGTH = 24
"""Minimum length to which a value is shortened."""


def get_message(line: str, limit: int = 400) -> str:
    """Return a structured record's messages, innermost error first, or the line itself if it is unstructured.

    The result is shortened in the middle to ``limit`` characters.
    """
    record = record_of(line)
    messages = list(dict.fromkeys(_extract_messages(record, 0))) if record is not None else []
    return truncate_middle("; ".join(messages) if messages else line.strip(), limit)


def list_message_lines(line: str) -> list[str]:
    """Return every line of a structured record's messages, errors first, or the line itself if unstructured."""
    record = record_of(line)
    texts = _walk_texts(record, 0) if record is not None else (line,)
    return [part.strip() for text in texts for part in text.splitlines() if part.strip()]


def truncate_middle(text: str, limit: int) -> str:
    """Shorten a text in the middle to ``limit``. Secrets are redacted first, since a cut secret is undetectable."""
    if len(text) <= limit or len(text := _REDACTOR.text(text)) <= limit:
        return text
    head = (limit - 1) * 2 // 3
    return f"{text[:head]}{_ELLIPSIS}{text[len(text) - (limit - 1 - head) :]}"


def shorten_json_record(line: str, limit: int) -> str | None:
    """Shorten a JSON log line to ``limit`` characters, preserving its keys and their order.

    Other fields and stack traces are shortened before messages, longest first. Returns None if the line is not JSON or
    cannot be shortened enough.
    """
    prefix, record = _split_json(line)
    if record is None:
        return None
    encoder = _Encoder(line)
    for min_length in (_MIN_VALUE_LENGTH, 8):
        for values in (
            _locate_other_fields(record, (dict, list)),
            _locate_traces(record, 0),
            _locate_other_fields(record, str),
            _locate_messages(record, 0),
        ):
            # Leave short values such as IDs and timestamps intact.
            long = [(at, key) for at, key in values if not isinstance(at[key], str) or len(at[key]) > 2 * min_length]
            for holder, key in sorted(long, key=lambda slot: -len(encoder.text(slot[0][slot[1]]))):
                excess = len(prefix) + len(encoder.text(record)) - limit
                if excess <= 0:
                    return prefix + encoder.text(record)
                holder[key] = _shrink_value(holder[key], excess, min_length)
    shown = prefix + encoder.text(record)
    return shown if len(shown) <= limit else None


class _Encoder:
    """A JSON encoder that reproduces the spacing and Unicode escaping of the original line."""

    def __init__(self, line: str) -> None:
        self._separators = (", ", ": ") if '": ' in line else (",", ":")
        self._ascii = "\\u" in line

    def text(self, value: Any) -> str:
        """Serialise a value as JSON with the configured separators and escaping."""
        return json.dumps(value, separators=self._separators, ensure_ascii=self._ascii)


def _shrink_value(value: Any, excess: int, min_length: int) -> Any:
    """Shorten a string by ``excess`` characters, down to ``min_length``. A list or dict becomes an ellipsis."""
    if not isinstance(value, str):
        return value if isinstance(value, (int, float)) or value is None else _ELLIPSIS
    return truncate_middle(value, max(min_length, len(value) - excess - _ESCAPED_ELLIPSIS_LENGTH))


def _split_json(line: str) -> tuple[str, dict[str, Any] | None]:
    """Split a log line into its text prefix and its JSON object, which is None if there is none."""
    prefix = _PREFIX.match(line)
    if prefix is None or len(line) > MAX_RECORD_LENGTH:
        return "", None
    try:
        record = json.loads(line[prefix.end() :], strict=False)
    except ValueError, RecursionError:
        return "", None
    return prefix[0], record if isinstance(record, dict) else None


def record_of(line: str) -> dict[str, Any] | None:
    """Parse a line as JSON, or as logfmt with a message field. Return None if it is neither."""
    _, record = _split_json(line)
    record = unwrap_record(record) if record is not None else None
    if record is None and len(line) <= MAX_RECORD_LENGTH and _LOGFMT.match(line):
        pairs = {key: _unquote(value) for key, value in _LOGFMT.findall(line)}
        record = pairs if not pairs.keys().isdisjoint(("msg", "message", "err", "error")) else None
    return record


def unwrap_record(record: dict[str, Any]) -> dict[str, Any]:
    """Unwrap a forwarded record, such as a PostgreSQL record logged by CloudNativePG."""
    inner = record.get("record")
    return inner if isinstance(inner, dict) and record.get("msg") == "record" else record


def _unquote(value: str) -> str:
    try:
        return str(json.loads(value, strict=False)) if value.startswith('"') else value
    except ValueError:
        return value.strip('"')


def _walk_texts(record: dict[str, Any], depth: int) -> Iterator[str]:
    """Yield the strings in a log record's error and message fields, including nested ones."""
    for key in (*_ERRORS, *_ERRORS_TEXT, *_MESSAGES):
        value = record.get(key)
        for item in value[:3] if isinstance(value, list) else (value,):
            if isinstance(item, dict) and depth < _MAX_DEPTH:
                yield from _walk_texts(item, depth + 1)
            elif isinstance(item, str):
                yield item


def _extract_messages(record: dict[str, Any], depth: int) -> Iterator[str]:
    """Yield a record's messages, starting with nested errors and causes."""
    if depth > _MAX_DEPTH:
        return
    for key in _ERRORS:
        yield from _extract_error(record.get(key), depth)
    for key in _TRACE_KEYS:
        if (
            isinstance(value := record.get(key), str)
            and value.strip()
            and _root_cause(value) != value.split("\n", 1)[0]
        ):
            yield _root_cause(value)
    for key in (*_ERRORS_TEXT, *_MESSAGES):
        if isinstance(value := record.get(key), str) and value.strip():
            yield _root_cause(value)


def _root_cause(text: str) -> str:
    """Return the root cause line of a stack trace, or the first line of other text.

    If the first line ends in a colon, the last line is appended.
    """
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    if lines[0].startswith("Traceback "):
        return lines[-1]
    causes = [line.removeprefix("Caused by: ") for line in lines if line.startswith("Caused by: ")]
    if causes:
        return causes[-1]
    # In a list of attempts, the last one has the final error.
    return f"{lines[0]} {lines[-1]}" if lines[0].endswith(":") and len(lines) > 1 else lines[0]


def _extract_error(value: Any, depth: int) -> Iterator[str]:
    """Yield the messages in a log record's error field, which may be a string, a list or an object."""
    if isinstance(value, dict):
        yield from _extract_messages(value, depth + 1)
    elif isinstance(value, list):
        for item in value[:3]:
            yield from _extract_error(item, depth + 1)
    elif isinstance(value, str) and value.strip():
        yield _root_cause(value)


Place = tuple[Any, Any]
"""A dict or list, and a key or index into it."""


def _is_message_key(key: str) -> bool:
    return key in _MESSAGES or key in _ERRORS or key in _ERRORS_TEXT


def _locate_other_fields(record: dict[str, Any], kinds: type | tuple[type, ...]) -> list[Place]:
    candidates = ((key, value) for key, value in record.items() if isinstance(value, kinds) and _is_long(value))
    return [(record, key) for key, _ in candidates if not _is_message_key(key) and not _TRACES.search(key)]


def _is_long(value: Any) -> bool:
    """Return True if a JSON value is worth shortening: a list, a dict or a long string."""
    return isinstance(value, (dict, list)) or (isinstance(value, str) and len(value) > _MIN_VALUE_LENGTH)


def _locate_traces(record: dict[str, Any], depth: int) -> list[Place]:
    """Locate stack traces, and the long non-message fields of nested errors."""
    slots: list[Place] = []
    for key, value in record.items():
        if _TRACES.search(key) or (depth and not _is_message_key(key) and _is_long(value)):
            slots.append((record, key))
        elif key in _ERRORS and isinstance(value, dict) and depth < _MAX_DEPTH:
            slots += _locate_traces(value, depth + 1)
    return slots


def _locate_messages(record: dict[str, Any], depth: int) -> list[Place]:
    """Return the (parent dict, key) of each long message field in a log record."""
    slots: list[Place] = []
    for key, value in record.items():
        if not _is_message_key(key):
            continue
        if isinstance(value, dict) and depth < _MAX_DEPTH:
            slots += _locate_messages(value, depth + 1)
        elif _is_long(value):
            slots.append((record, key))
    return slots
