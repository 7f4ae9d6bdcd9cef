"""Find slow database statements in server and client logs."""

import re
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot.evidence import Log

_DURATIONS = (
    re.compile(r"\bduration: (?P<ms>\d{1,9})(?:\.\d+)? ms\b"),
    re.compile(r"# Query_time: (?P<s>\d{1,6})(?:\.\d+)?\s"),
    re.compile(r"\"(?:Slow query)\".{0,1500}\"durationMillis\": ?(?P<ms>\d{1,9})"),
    re.compile(
        r"slow (?:query|sql)\b.{0,80}?\b(?:took|duration|time|in|elapsed)[ :=]{1,3}(?P<ms>\d{1,9})(?:\.\d+)? ?m", re.I
    ),
    re.compile(r"\[(?P<ms>\d{1,9})\.\d+ms\] \[rows:"),
)
"""Formats of PostgreSQL, MySQL, MongoDB, Hibernate and similar libraries, and GORM."""
_DURATION_KEYWORDS = ("duration", "query_time", "slow query", "slow sql", "ms] [rows:")
_MIN_SLOW_MILLISECONDS = 1000
"""Faster statements are unlikely to cause timeouts."""
_MAX_LINES_PER_PATTERN = 200
"""Only the most recent lines are parsed for durations."""
_MIN_SLOW_STATEMENTS = 3
_MIN_DOMINANT_RATIO, _MIN_DOMINANT_COUNT = 0.8, 10
_COMMIT = re.compile(r": (?:COMMIT|END)\b", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Statements:
    """Slow statements. ``slowest`` is in milliseconds; ``lines`` holds the last two lines of each log.

    ``is_single_query`` means that nearly all differ only in numbers, so one query is slow rather than the whole
    database.
    """

    slowest: int = 0
    lines: tuple[tuple[Log, str], ...] = ()
    is_single_query: bool = False


@cached_per_case
def slow_statements(case: Case, workload: Workload) -> Statements:
    """Return the workload's recent slow statements. The result is empty if there are only a few."""
    slowest, lines, counts = 0, list[tuple[Log, str]](), list[int]()
    for parsed in case.listen_to(workload):
        log, slow_indices = parsed.log, list[int]()
        for group in parsed.iter_containing(_DURATION_KEYWORDS):
            indices = [
                p
                for p in group.indexes[-_MAX_LINES_PER_PATTERN:]
                if _parse_milliseconds(log.lines[p]) >= _MIN_SLOW_MILLISECONDS
            ]
            slow_indices += indices
            counts.append(0 if _COMMIT.search(group.line) else len(indices))
        if len(slow_indices) >= _MIN_SLOW_STATEMENTS and parsed.recency(max(slow_indices)) >= RECENCY_RECENT:
            slowest = max(slowest, *(_parse_milliseconds(log.lines[p]) for p in slow_indices))
            lines += [(log, log.lines[p]) for p in sorted(slow_indices)[-2:]]
    top_count = max(counts, default=0)
    return Statements(
        slowest, tuple(lines), bool(lines) and top_count >= max(_MIN_DOMINANT_COUNT, _MIN_DOMINANT_RATIO * sum(counts))
    )


def make_statement_ref(workload: Workload) -> str:
    """Return a pseudo-reference for the database's single slow statement, used to link findings."""
    return f"Statement/{workload.ref}"


def _parse_milliseconds(line: str) -> int:
    for pattern in _DURATIONS:
        if (match := pattern.search(line)) is not None:
            groups = match.groupdict()
            return int(groups["ms"]) if groups.get("ms") else 1000 * int(groups["s"])
    return 0
