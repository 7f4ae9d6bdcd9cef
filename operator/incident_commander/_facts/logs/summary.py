"""Log summary types: templates with counts, the first error and dependency failures."""

from dataclasses import dataclass

from incident_commander._facts.logs.failures import Failure
from incident_commander._facts.logs.levels import Level


@dataclass(frozen=True, slots=True)
class Limits:
    """Resource limits for log parsing. Byte limits refer to the log text."""

    templates: int = 1000
    """Warnings and errors may exceed this by 25 %, so that verbose output cannot crowd them out."""
    failures: int = 200
    max_cache_entries: int = 20_000
    """Maximum entries in the parsed line cache, which is cleared when full."""
    max_cache_bytes: int = 24 * 1024 * 1024
    line_bytes: int = 64 * 1024
    total_bytes: int = 1024 * 1024 * 1024
    """Parsing stops after this many bytes."""
    trace_lines: int = 30


@dataclass(frozen=True, slots=True)
class Occurrence:
    """A log line and its position. ``line`` is 1-based, or None after a skipped section.

    ``position`` is the position among the lines that were read, and is always known.
    """

    line: int | None
    text: str
    position: int


@dataclass(frozen=True, slots=True)
class Template:
    """Records of one shape. ``trace``: the start of the first stack trace; ``cause``: its innermost exception."""

    text: str
    level: Level
    count: int
    first: Occurrence
    last: Occurrence
    trace: tuple[str, ...] = ()
    cause: str = ""


@dataclass(frozen=True, slots=True)
class FailureCount:
    """The number of records that report a failure, with the first and last occurrence."""

    failure: Failure
    count: int
    first: Occurrence
    last: Occurrence


@dataclass(frozen=True, slots=True)
class LogSummary:
    """A log in bounded space. ``templates``: worst level first, then most frequent first."""

    templates: tuple[Template, ...]
    failures: tuple[FailureCount, ...]
    """Most frequent first."""
    first_error: Template | None
    """The template of the first record at ERROR or above, in the order of the log."""
    new: tuple[Template, ...] = ()
    """Templates with no counterpart in the baseline; empty without a baseline."""
    compared: bool = False
