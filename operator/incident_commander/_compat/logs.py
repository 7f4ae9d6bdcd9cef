"""Deprecated log matchers and summaries."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta

from incident_commander._facts.logs.failures import FailureKind
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.matcher import SEARCHED, strip_quoted_text
from incident_commander._facts.logs.records import _find_new_templates
from incident_commander._facts.logs.summary import LogSummary, Template
from incident_commander._facts.logs.transcript import IndexedLog
from incident_commander.api.causes import Cause

_HOUR, _WINDOW, _MIN_SPAN = timedelta(hours=1), timedelta(minutes=30), timedelta(seconds=10)
RARE_RECORDS = 200
RARE_SHARE = 0.001
_NUMERIC_LEVELS = (
    (60, Level.FATAL),
    (50, Level.ERROR),
    (40, Level.WARN),
    (30, Level.INFO),
    (20, Level.DEBUG),
    (10, Level.TRACE),
)


class AnyCase:
    """A wrapper around a compiled pattern."""

    def __init__(self, pattern: re.Pattern[str]) -> None:
        self._pattern = pattern

    def search(self, line: str) -> re.Match[str] | None:
        """Return the first match in the line."""
        return self._pattern.search(line)

    def found(self, line: str) -> bool:
        """Return True if the line matches."""
        return self.search(line) is not None


class Words:
    """A log pattern with the literal substrings that a matching line may contain."""

    __slots__ = ("_pattern", "pieces")

    def __init__(self, pattern: re.Pattern[str], pieces: tuple[str, ...]) -> None:
        self._pattern = AnyCase(pattern)
        self.pieces = pieces

    def search(self, line: str) -> re.Match[str] | None:
        """Return the first match in the line."""
        return self._pattern.search(line[:SEARCHED])

    def match(self, line: str) -> re.Match[str] | None:
        """Return the first match, ignoring text that the line only quotes."""
        line = line[:SEARCHED]
        if not self._pattern.found(line) or (
            (unquoted := strip_quoted_text(line)) is not line and not self._pattern.found(unquoted)
        ):
            return None
        return self._pattern.search(line)


@dataclass(frozen=True, slots=True)
class Sign:
    """A log pattern that indicates a database failure, and the pattern that ends it."""

    cause: Cause
    kind: str
    words: Words
    over: Words | None = None


@dataclass(frozen=True, slots=True)
class Pattern:
    """A log pattern for one kind of failure."""

    kind: FailureKind
    hint: str
    form: re.Pattern[str] | None = None
    system: str = ""


@dataclass(frozen=True, slots=True)
class Unread:
    """Counts of the parts of a log that were skipped."""

    skipped_bytes: int = 0
    stopped: bool = False
    cut_lines: int = 0
    cut_bytes: int = 0
    binary_lines: int = 0
    untemplated: int = 0
    uncounted_failures: int = 0

    @property
    def complete(self) -> bool:
        """True if nothing was skipped."""
        return self == Unread()

    def words(self) -> tuple[str, ...]:
        """Describe the result."""
        messages = (
            (self.skipped_bytes, f"{self.skipped_bytes:,} bytes were not read"),
            (self.stopped, "reading stopped at the limit; the log is longer"),
            (self.cut_lines, f"{self.cut_lines:,} lines were too long and were cut ({self.cut_bytes:,} bytes)"),
            (self.binary_lines, f"{self.binary_lines:,} lines are binary and were not interpreted"),
            (self.untemplated, f"{self.untemplated:,} records exceeded the template limit and were only counted"),
            (self.uncounted_failures, f"{self.uncounted_failures:,} failures of further dependencies were omitted"),
        )
        return tuple(words for amount, words in messages if amount)


def rare_of(summary: LogSummary) -> tuple[Template, ...]:
    """Return the rare warning and error templates of a log."""
    records = sum(template.count for template in summary.templates)
    if records < RARE_RECORDS:
        return ()
    max_count = max(1, int(records * RARE_SHARE))
    return tuple(t for t in summary.templates if t.count <= max_count and t.level >= Level.WARN)


def of_number(number: float) -> Level:
    """Convert a numeric pino or Bunyan log level."""
    return next((level for threshold, level in _NUMERIC_LEVELS if number >= threshold), Level.UNKNOWN)


def missing_in(templates: Sequence[Template], other: Sequence[Template]) -> tuple[Template, ...]:
    """Return the templates that have no counterpart in ``other``."""
    return _find_new_templates(other, templates)


def compute_hourly_rates(log: IndexedLog, indexes: Sequence[int]) -> tuple[float, float]:
    """Return the hourly rate of the given lines before and during the log's last 30 minutes.

    The earlier rate is zero if the log is too short to measure it.
    """
    span, end = log._span, log._end_time
    before = span - _WINDOW
    if end is None or before < _WINDOW / 2:
        return 0.0, len(indexes) * _HOUR / max(min(span, _WINDOW), _MIN_SPAN)
    recent = sum(1 for index in indexes if (at := log.get_timestamp(index)) is not None and end - at < _WINDOW)
    return (len(indexes) - recent) * _HOUR / before, recent * _HOUR / _WINDOW
