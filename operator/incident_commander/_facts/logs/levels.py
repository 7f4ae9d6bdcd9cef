"""Detect the severity level of a log record in common logging formats."""

import enum
import re
from collections.abc import Mapping

from incident_commander._lazy_regex import compile_lazily


class Level(enum.IntEnum):
    """Log levels, numbered as in pino and bunyan. UNKNOWN means that the record has no level."""

    UNKNOWN = 0
    TRACE = 10
    DEBUG = 20
    INFO = 30
    WARN = 40
    ERROR = 50
    FATAL = 60

    __hash__ = int.__hash__  # Enum.__hash__ is slow, and levels are hashed for every line


_LEVEL_NAMES: Mapping[bytes, Level] = {
    **dict.fromkeys((b"trace", b"trce", b"verbose", b"verb", b"finest", b"finer", b"all"), Level.TRACE),
    **dict.fromkeys((b"debug", b"dbug", b"debug1", b"debug2", b"fine", b"dbg", b"d"), Level.DEBUG),
    **dict.fromkeys(
        (b"info", b"information", b"informational", b"notice", b"note", b"inf", b"config", b"i", b"system"), Level.INFO
    ),
    **dict.fromkeys((b"warn", b"warning", b"wrn", b"w"), Level.WARN),
    **dict.fromkeys((b"error", b"err", b"fail", b"severe", b"eror", b"e"), Level.ERROR),
    **dict.fromkeys(
        (b"fatal", b"critical", b"crit", b"panic", b"emerg", b"emergency", b"alert", b"dpanic", b"ftl", b"f", b"c"),
        Level.FATAL,
    ),
}

_LOGFMT = compile_lazily(rb'(?:^|[\s{,])"?(?:level|lvl|severity|loglevel)"?[=:]\s*"?([A-Za-z]+)', re.IGNORECASE)
_BRACKETED = compile_lazily(
    rb"[\[<(|]\s?(trace|debug|info|notice|note|warn|warning|error|err|fatal|critical|crit|alert|emerg|panic|system)\s?[\]>)|]",
    re.IGNORECASE,
)
_UPPER = compile_lazily(
    rb"(?<![\w.])(TRACE|DEBUG\d?|INFO|NOTICE|WARN|WARNING|ERROR|ERR|SEVERE|FATAL|CRITICAL|CRIT|PANIC|EMERG)(?![\w.(=])"
)
_DOTNET = compile_lazily(rb"(trce|dbug|info|warn|fail|crit): ")
_LOWER = compile_lazily(  # may follow the command name (https://www.gnu.org/prep/standards/, "Errors")
    rb"(?:[\w./-]{1,60}: (?=[A-Za-z]{4,8}: ))?"
    rb"(trace|debug|info|notice|warn|warning|error|err|fatal|critical|panic)(?:\[[^\]]*\])?:? ",
    re.IGNORECASE,
)
_LETTER = compile_lazily(rb"([EWIFD])(?:\d{4}(?:\d\d)? |, \[)|\s([EWIFD])\s")
_BRACKETED_LETTER = compile_lazily(rb"(?:\S+ ){0,3}\[([EWIFD])\] ")  # may follow a timestamp and the source location
_THROWN = compile_lazily(
    rb"(?:[\w$]+[./:])*[\w$]*(?:Exception|Error|Throwable|Failure)\b(?=:|$| \(|\s*\[)"
    rb"|(?:panic|fatal error): |thread '[^']*'(?: \(\d+\))? panicked at |PHP Fatal error|Unhandled exception|Uncaught |"
    rb"Exception in thread |Unhandled Rejection|\S+:\d+:in [`']|\S*lua(?:jit|[\d.]*): \S+:\d+: "
)

SEARCHED = 160
"""Leading bytes searched for a level; later words belong to the message."""


def parse_level_name(word: bytes) -> Level:
    """Return the level for a name such as ``warn`` or ``ERROR``, or UNKNOWN."""
    return _LEVEL_NAMES.get(word.lower(), Level.UNKNOWN)


def parse_level_value(value: object) -> Level:
    """Return the level for a structured field's value: a name, or a pino or bunyan number."""
    if isinstance(value, bool) or value is None:
        return Level.UNKNOWN
    if isinstance(value, (int, float)):
        return max((level for level in Level if level <= value), default=Level.UNKNOWN)
    return parse_level_name(str(value).encode("utf-8", "replace"))


def get_level(head: bytes) -> Level:
    """Return the level in a record's first line, which must have its timestamp removed."""
    text = head[:SEARCHED]
    if match := _DOTNET.match(text):
        return parse_level_name(match[1])
    if b"PHP message: " in text and _PHP_FATAL.search(text):
        return Level.ERROR
    low = text.lower()
    if (b"level" in low or b"lvl" in low or b"severity" in low) and (match := _LOGFMT.search(text)):
        return parse_level_name(match[1])
    if match := _LETTER.match(text):
        return parse_level_name(match[1] or match[2])
    if match := _BRACKETED.search(text):
        return parse_level_name(match[1])
    if text != low and (match := _UPPER.search(text)):
        return parse_level_name(match[1])
    if is_exception_line(text):
        return Level.ERROR
    if match := _LOWER.match(text) or _BRACKETED_LETTER.match(text):
        return parse_level_name(match[1])
    return Level.UNKNOWN


_RELAYED = compile_lazily(rb"(ERROR|FATAL|PANIC|SEVERE|CRITICAL):? ")


_PHP_FATAL = compile_lazily(rb"PHP message: (?:PHP )?(?:Fatal|Uncaught)")
"""Fatal script errors, which PHP-FPM logs at NOTICE like all script output."""


def parse_level_prefix(message: bytes) -> Level:
    """Return the level that starts a message, as when a subprocess's errors are forwarded at INFO."""
    match = _RELAYED.match(message)
    return parse_level_name(match[1]) if match is not None else Level.UNKNOWN


def is_exception_line(text: bytes) -> bool:
    """Return True if the line starts an exception or panic report."""
    return _THROWN.match(text) is not None
