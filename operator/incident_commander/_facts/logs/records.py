"""Group log lines into multi-line records and count them by template."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace

from incident_commander._facts.logs import levels
from incident_commander._facts.logs.counting import Failures, RawLine, TemplateCounter
from incident_commander._facts.logs.failures import match_failure
from incident_commander._facts.logs.heads import Head, Kind
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.line_cache import Line, LineCache
from incident_commander._facts.logs.reading import Skipped
from incident_commander._facts.logs.summary import Limits, LogSummary, Template
from incident_commander._facts.logs.templates import templates_overlap
from incident_commander._facts.logs.times import find_time
from incident_commander._facts.redaction.lines import clean_line

_CAUSED = re.compile(r"(?:Caused by: |---> )(.+)")


class _State:
    """States of the stack trace parser."""

    __slots__ = ()
    NONE, PYTHON, HELD, PANIC, CATEGORY = range(5)


class Records:
    """An incremental parser that groups consecutive log lines into records."""

    def __init__(self, limits: Limits) -> None:
        self._limits = limits
        self._line_cache = LineCache(limits)
        self._failures = Failures(limits.failures)
        self._number = 0
        self._bytes = 0
        self._numbered = True
        self._state = _State.NONE
        self._held: list[bytes] = []
        self._chained = False
        """After "During handling of the above exception": the next traceback belongs to the same record."""
        self._after_file = False
        """After a frame of a Python traceback: its source follows, where that is known."""
        self._current: TemplateCounter | None = None
        self.is_first = False
        """Whether the current record is the first of its template."""
        self._record = 0
        """Number of the current record's first line."""
        self.opened = 0
        """Number of the current record's first line, including any traceback that precedes it."""
        self._held_from = 0
        self.level = Level.UNKNOWN
        """Level of the current record."""
        self.kind = Kind.BLANK
        """Kind of the most recently added line."""

    def skip(self, skipped: Skipped) -> None:
        """Handle unread input. Skipping whole lines closes the record and invalidates line numbers."""
        if not skipped.within_line:
            self._numbered = False
            self._state = _State.NONE
            self._end()

    def add(self, line: bytes) -> bool:
        """Parse the next line. Return False once the total byte limit is reached."""
        if self._bytes >= self._limits.total_bytes:
            return False
        self._number += 1
        self._bytes += len(line)
        line = line[: self._limits.line_bytes]
        parsed = self._line_cache.recall(line)
        kind = self.kind = parsed.head.kind
        if self._state is not _State.NONE:
            kind = self._classify_in_trace(parsed, line)
        if kind == Kind.START:
            self._begin(parsed, line)
        else:
            self._continue(parsed, kind, line)
        return True

    def _raw_line(self, line: bytes) -> RawLine:
        return RawLine(self._number, self._numbered, line)

    def _end(self) -> None:
        """Close the current record."""
        self._current, self.is_first = None, False

    def _begin(self, parsed: Line, line: bytes) -> None:
        """Start a new log record at this line, and count its template and any failure it reports."""
        head, counted = parsed.head, parsed.counter
        level = head.level
        self._record = self.opened = self._number
        self.level = level
        self._current, self.is_first = counted, counted is not None and not counted.count
        if counted is not None:
            counted.count += 1
            if counted.count == 1:
                counted.first = self._raw_line(line)
            counted.last_number, counted.last_line, counted.last_numbered = self._number, line, self._numbered
            if head.trace and not counted.trace:
                counted.trace_of = self._number
                counted.trace = list(head.trace)
                counted.cause = next((m[1] for t in reversed(head.trace) if (m := _CAUSED.match(t))), "")
        if parsed.failure is not None:
            self._failures.add(parsed.failure, self._record, self._raw_line(line))
        self._state = _State.PANIC if head.panics else _State.NONE

    def _classify_in_trace(self, parsed: Line, line: bytes) -> Kind:
        """Classify a line inside a stack trace and advance the parser state."""
        kind = parsed.head.kind
        if self._state in (_State.PYTHON, _State.HELD) and self._is_frame(kind, parsed.head.message):
            return Kind.INDENTED
        if self._state == _State.CATEGORY:
            self._state = _State.NONE
            if kind == Kind.INDENTED:
                head = parsed.head._replace(level=self.level)
                self._begin(Line(head, self._line_cache.count(head), parsed.failure, None), line)
                return Kind.BLANK
        elif self._state == _State.PYTHON and kind in (Kind.START, Kind.THROWN, Kind.CALL):
            self._state = _State.NONE
            self._set_cause(parsed.head.message)
            return Kind.CONTINUED
        elif self._state == _State.HELD and kind in (Kind.START, Kind.THROWN, Kind.CALL):
            self._state = _State.NONE
            head = parsed.head._replace(level=max(parsed.head.level, Level.ERROR))
            failure = parsed.failure or match_failure(head.message.decode("utf-8", "replace"))
            self._begin(Line(head, self._line_cache.count(head), failure, None), line)
            self.opened = self._held_from
            self._keep_trace(self._held)
            self._held = []
            return Kind.BLANK
        elif self._state == _State.PANIC:
            if kind == Kind.START and not levels.get_level(parsed.head.message) and not find_time(line[:40]):
                return Kind.CONTINUED
            if kind == Kind.CALL:
                return Kind.CONTINUED
            if kind in (Kind.START, Kind.THROWN):
                self._state = _State.NONE
        return kind

    def _is_frame(self, kind: Kind, message: bytes) -> bool:
        """Return True if the line is part of a Python traceback frame that has lost its indentation."""
        after_file, self._after_file = self._after_file, message.startswith(b'File "')
        return kind in (Kind.START, Kind.CALL) and (self._after_file or after_file or not message.strip(b"^~ "))

    def _continue(self, parsed: Line, kind: Kind, line: bytes) -> None:
        """Handle a line that may belong to a multi-line record: attach it, buffer it or start a new record."""
        if kind in (Kind.BLANK, Kind.UNREADABLE):
            return
        follows_error = self._current is not None and self.level >= Level.WARN and self._number == self._record + 1
        if kind == Kind.CATEGORY:
            self._end()
            self.level, self._state = parsed.head.level, _State.CATEGORY
            return
        if kind == Kind.CALL or (kind == Kind.THROWN and (parsed.head.panics or not follows_error)):
            self._begin(parsed, line)
            return
        if kind == Kind.TRACEBACK:
            if follows_error or self._chained:
                self._chained = False
                self._state = _State.PYTHON
            else:
                self._end()
                self._state, self._held = _State.HELD, []
                self._held_from = self._number
        if self._state == _State.HELD:
            if len(self._held) < self._limits.trace_lines:
                self._held.append(line)
            return
        if self._current is None:
            if kind in (Kind.INDENTED, Kind.CONTINUED) and self._number != self._record + 1:
                return
            self._begin(Line(parsed.head, self._line_cache.count(parsed.head), parsed.failure, None), line)
            return
        self._attach(parsed, kind, line)

    def _attach(self, parsed: Line, kind: Kind, line: bytes) -> None:
        """Add a continuation line to the current record's stack trace, and note any cause or failure in it."""
        if kind == Kind.THROWN or parsed.head.message.startswith((b"Caused by: ", b"---> ")):
            self._set_cause(parsed.head.message)
        self._keep_trace([line])
        self._chained = parsed.head.message.startswith((b"During handling of", b"The above exception"))
        if parsed.failure is not None and (self.level >= Level.WARN or self.level == Level.UNKNOWN):
            self._failures.add(parsed.failure, self._record, self._raw_line(line))

    def _keep_trace(self, lines: list[bytes]) -> None:
        """Append lines to the template's example stack trace, unless that comes from an earlier record or is full."""
        counted = self._current
        if counted is None:
            return
        if counted.trace_of == 0:
            counted.trace_of = self._record
        remaining = self._limits.trace_lines - len(counted.trace)
        if counted.trace_of == self._record and remaining > 0:
            counted.trace += [clean_line(line.decode("utf-8", "replace")) for line in lines[:remaining]]

    def _set_cause(self, message: bytes) -> None:
        """Store an exception message as the root cause of the template's example stack trace."""
        counted = self._current
        if counted is not None and counted.trace_of in (0, self._record):
            text = clean_line(message.decode("utf-8", "replace"))
            match = _CAUSED.match(text)
            counted.cause = match[1] if match else text

    def summary(self) -> LogSummary:
        """Summarise the lines added so far."""
        if self._state == _State.HELD and self._held:
            self._state = _State.NONE
            head = Head(Kind.START, Level.ERROR, self._held[0].strip())
            self._begin(Line(head, self._line_cache.count(head), None, None), self._held[0])
            self._keep_trace(self._held[1:])
        counted = [c for c in self._line_cache.list_counters() if c.count and c.first is not None]
        templates = {c.shape.number: c.template() for c in counted}
        errors = [c for c in counted if c.shape.level >= Level.ERROR]
        first = min(errors, key=lambda c: c.first.number if c.first else 0, default=None)
        return LogSummary(
            templates=tuple(sorted(templates.values(), key=lambda t: (-t.level, -t.count, t.text))),
            failures=self._failures.counts(),
            first_error=templates[first.shape.number] if first is not None else None,
        )


def summarise(
    lines: Iterable[bytes | str | Skipped], *, baseline: LogSummary | None = None, limits: Limits | None = None
) -> LogSummary:
    """Summarise a log in a single pass. Malformed content never raises.

    ``lines`` may include terminators and ``Skipped`` markers. ``baseline`` is the summary of a healthy log, used to
    identify new templates.
    """
    records = Records(limits or Limits())
    for line in lines:
        if isinstance(line, Skipped):
            records.skip(line)
        elif not records.add(line if isinstance(line, bytes) else line.encode("utf-8", "replace")):
            break
    summary = records.summary()
    if baseline is None:
        return summary
    return replace(summary, new=_find_new_templates(baseline.templates, summary.templates), compared=True)


def _find_new_templates(baseline: Sequence[Template], templates: Sequence[Template]) -> tuple[Template, ...]:
    """Return the templates that have no similar template at the same level in the baseline."""
    shapes: dict[tuple[Level, int], list[list[bytes]]] = {}
    for template in baseline:
        tokens = template.text.encode().split()
        shapes.setdefault((template.level, len(tokens)), []).append(tokens)
    new = []
    for template in templates:
        tokens = template.text.encode().split()
        if not any(templates_overlap(tokens, known) for known in shapes.get((template.level, len(tokens)), ())):
            new.append(template)
    return tuple(new)
