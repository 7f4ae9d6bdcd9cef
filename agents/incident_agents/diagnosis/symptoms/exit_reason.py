"""The line that says why a program ended: among louder ones, before its farewell, and not what only wraps it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.symptoms.known_errors import EVERYDAY, KnownError, Told, first_of, possible_in
from incident_agents.diagnosis.symptoms.log_highlights import COMPLAINT, empty, traced, weightiest, wraps
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing
from incident_commander.evidence.evidence import Log
from incident_commander.evidence.logs.failures import failure_in
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.heads import Kind, head_of, level_in
from incident_commander.evidence.logs.levels import Level, relayed, thrown
from incident_commander.ports import Object

_CALM = (Level.TRACE, Level.DEBUG, Level.INFO)
_INSTEAD = re.compile(
    r"[,;:.(-] ?(?:so |now |and )?(?:using|falling back|defaulting|continuing|ignoring|skipping|assuming"
    r"|starting (?:with|anew|from))\b",
    re.IGNORECASE,
)
"""What a program lacked and could do without: it went on."""
_TAIL = 400
"""Lines before the end in which the reason is looked for."""
_NEAR = 6
"""Records: what is known to end programs is the reason for what is thrown so soon after it, if that says no other."""


_RULE = "---"
"""At the end of a line: what is said stands below."""


@dataclass(frozen=True, slots=True)
class ExitReason:
    """Why a container ended. ``said`` is short; ``known`` is None where nobody knows what it means."""

    cited: Citation
    said: str
    known: Told | None = None

    @property
    def error(self) -> KnownError | None:
        """What it means, where that is known."""
        return self.known.error if self.known is not None else None

    @property
    def named(self) -> str:
        """The setting, option or library that it names."""
        return self.known.named if self.known is not None else ""

    @property
    def advice(self) -> dict[str, str]:
        """What to do about it, as facts."""
        return self.known.advice if self.known is not None else {}

    @property
    def meaning(self) -> str:
        """What it comes to, where its words do not say it."""
        return self.known.meaning if self.known is not None else ""

    @property
    def settled(self) -> bool:
        """Whether it is known what it means, and that is nobody else's trouble."""
        if self.error is None or not self.error.everyday:
            return self.error is not None
        failure = failure_in(self.cited.value)
        return failure is None or not failure.kind.remote


@dataclass(frozen=True, slots=True)
class _Line:
    text: str
    before: str
    """The line above, where this one goes on with it."""
    record: int
    level: Level
    loud: bool


@dataclass(frozen=True, slots=True)
class _Known:
    line: _Line
    told: Told


def exit_reason(case: Case, pod: Object, container: str, limit: int) -> ExitReason | None:
    """What a container said last that tells why it ended; ``limit``: characters of ``said``."""
    for log in case.logs(pod, container):
        if (known := _known(log)) is not None:
            whole = known.told.said.string
            text = known.line.text if whole in known.line.text else whole
            return _understood(log, known.line.text, text, known.told, limit)
    complaints = weightiest(case, pod, container, at_least=COMPLAINT)
    for log, line in [(log, line) for log, line in complaints if not _went_on(line, level_in(line))][:1]:
        text = _announced(log, line)
        return _understood(log, line, text, first_of(EVERYDAY, text), limit)
    return None


def _went_on(text: str, level: Level) -> bool:
    return level < Level.FATAL and _INSTEAD.search(text) is not None


def _understood(log: Log, line: str, text: str, told: Told | None, limit: int) -> ExitReason:
    return ExitReason(citing.of_log(log, line), gist(text, limit, about=told.said.re if told else None), told)


def _announced(log: Log, line: str) -> str:
    """The line, with the next one where that says what it is about; or that alone where the line says nothing."""
    place = max(n for n, one in enumerate(log.lines) if one == line) if line in log.lines else len(log.lines)
    following = next((one for one in log.lines[place + 1 : place + 3] if one.strip()), "")
    if not following or empty(following) or head_of(following.encode("utf-8", "replace")).level in _CALM:
        return line
    if line.endswith(":"):
        return f"{line} {following}"
    return following if wraps(line) or line.endswith(_RULE) else line


def _known(log: Log) -> _Known | None:
    """The line with a known meaning that counts, unless something worse was thrown later."""
    tail = log.lines[-_TAIL:]
    possible = possible_in("\n".join(tail).lower())
    found: list[_Known] = []
    worse = 0
    for line in _lines(tail) if possible else ():
        if (known := _meaning(possible, line)) is not None:
            found.append(known)
        elif line.loud and not (empty(line.text) or wraps(line.text)):
            worse = line.record + (_NEAR if first_of(EVERYDAY, line.text) is not None else 0)
    wanted = [error for error in EVERYDAY if any(one.told.error.unless == error.name for one in found)]
    found += [_Known(line, told) for line in (_lines(tail) if wanted else ()) if (told := first_of(wanted, line.text))]
    names = {one.told.error.name for one in found}
    found = [one for one in found if one.told.error.unless not in names]
    sure = [one for one in found if one.line.level is not Level.WARN] or found
    near = [one for one in sure if one.line.record >= worse - _NEAR]
    alike = [one for one in found if near and one.told.error is near[-1].told.error]
    return min(
        reversed(alike), key=lambda one: (wraps(one.line.text), one.told.error.place(one.told.said)), default=None
    )


def _meaning(possible: list[KnownError], line: _Line) -> _Known | None:
    if _went_on(line.text, line.level):
        return None
    if line.level in _CALM:
        possible = [error for error in possible if error.quiet]
    found = first_of(possible, line.text)
    if found is None and line.before:
        found = first_of(possible, f"{line.before} {line.text}")
        if found is not None and not found.said.start() < len(line.before) < found.said.end():
            return None
    return _Known(line, found) if found is not None else None


def _lines(tail: Sequence[str]) -> Iterator[_Line]:
    """Each with the level of its record."""
    level, record, before = Level.UNKNOWN, 0, ""
    for text in tail:
        if traced(text):
            continue
        head = head_of(text.encode("utf-8", "replace"))
        if head.kind in (Kind.START, Kind.THROWN, Kind.CATEGORY):
            level, record = max(head.level, relayed(head.message)), record + 1
        loud = head.kind is Kind.THROWN or level is Level.FATAL or thrown(head.message)
        yield _Line(text, before, record, level, loud)
        before = text
