"""Counters for log templates and failures, with example lines."""

from dataclasses import dataclass

from incident_commander._facts.logs.failures import Failure, FailureKind
from incident_commander._facts.logs.summary import FailureCount, Occurrence, Template
from incident_commander._facts.logs.templates import Shape
from incident_commander._facts.redaction.lines import clean_line


@dataclass(slots=True)
class RawLine:
    """A raw log line and its position."""

    number: int
    numbered: bool
    line: bytes

    def occurrence(self) -> Occurrence:
        """Convert the line to a sanitised Occurrence."""
        shown = clean_line(self.line.decode("utf-8", "replace"))
        return Occurrence(self.number if self.numbered else None, shown, self.number)


class TemplateCounter:
    """One template's count. ``trace_of``: number of the record whose trace is kept; 0 while there is none."""

    __slots__ = ("cause", "count", "first", "last_line", "last_number", "last_numbered", "shape", "trace", "trace_of")

    def __init__(self, shape: Shape) -> None:
        self.shape = shape
        self.count = 0
        self.first: RawLine | None = None
        self.last_number = 0
        self.last_numbered = True
        self.last_line = b""
        self.trace: list[str] = []
        self.trace_of = 0
        self.cause = ""

    def template(self) -> Template:
        """Convert the counter to an immutable Template."""
        first = self.first or RawLine(self.last_number, self.last_numbered, self.last_line)
        return Template(
            text=clean_line(self.shape.text),
            level=self.shape.level,
            count=self.count,
            first=first.occurrence(),
            last=RawLine(self.last_number, self.last_numbered, self.last_line).occurrence(),
            trace=tuple(self.trace),
            cause=self.cause,
        )


class Failures:
    """A counter that records each failure once per log record, using the most specific line."""

    def __init__(self, limit: int) -> None:
        self._max_failures = limit
        self._seen: dict[Failure, list[RawLine]] = {}
        self._counts: dict[Failure, int] = {}
        self._record = 0
        self._record_failures: list[Failure] = []

    def add(self, failure: Failure, record: int, seen: RawLine) -> None:
        """Count a failure reported in the record that starts at line ``record``."""
        if record != self._record:
            self._record, self._record_failures = record, []
        for earlier in self._record_failures:
            if earlier == failure or (earlier.kind is failure.kind and not failure.dependency) or _is_generic(failure):
                return
        for earlier in list(self._record_failures):
            if (earlier.kind is failure.kind and not earlier.dependency) or _is_generic(earlier):
                self._retract(earlier)
        if failure not in self._counts and len(self._counts) >= self._max_failures:
            return
        self._record_failures.append(failure)
        self._counts[failure] = self._counts.get(failure, 0) + 1
        examples = self._seen.setdefault(failure, [seen, seen])
        examples[1] = seen

    def counts(self) -> tuple[FailureCount, ...]:
        """Return the failure counts, most frequent first."""
        totals = [
            FailureCount(failure, count, self._seen[failure][0].occurrence(), self._seen[failure][1].occurrence())
            for failure, count in self._counts.items()
        ]
        return tuple(sorted(totals, key=lambda f: (-f.count, f.first.line or 0, f.failure.kind, f.failure.dependency)))

    def _retract(self, failure: Failure) -> None:
        """Remove a failure that was counted for the current log record."""
        self._record_failures.remove(failure)
        self._counts[failure] -= 1
        if not self._counts[failure]:
            del self._counts[failure], self._seen[failure]


def _is_generic(failure: Failure) -> bool:
    """Return True for a bare "unavailable" failure, which any other failure in the record supersedes."""
    return failure.kind is FailureKind.UNAVAILABLE and not failure.dependency
