"""Search a workload's logs for repeated, recent matches."""

import re
from collections.abc import Collection

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.logs.matcher import Phrases
from incident_commander._facts.logs.rates import RecentHistory, Trend
from incident_commander._facts.logs.transcript import RECENCY_RECENT, IndexedLog, LineGroup
from incident_commander._facts.snapshot.evidence import Log

MIN_MATCHES = 2
"""Fewer matching lines are treated as noise."""


def find_recent_matches(
    case: Case, workload: Workload, patterns: Phrases, *, min_matches: int = MIN_MATCHES
) -> list[tuple[Log, str]]:
    """Return the last two matching lines of each of the workload's logs.

    A log needs at least ``min_matches`` matches, including one in its second half.
    """
    matches = []
    for parsed in case.listen_to(workload):
        hits = sorted(index for group in parsed.find_matching_groups(patterns) for index in group.indexes)
        if len(hits) >= min_matches and parsed.recency(hits[-1]) >= RECENCY_RECENT:
            matches += [(parsed.log, parsed.log.lines[index]) for index in hits[-2:]]
    return matches


def is_tolerated_error(case: Case, workload: Workload, lines: Collection[tuple[IndexedLog, LineGroup]]) -> bool:
    """Return True if the lines are chronic and no alert is firing for the workload."""
    if any(alerted is workload for _, alerted in find_workload_alerts(case)):
        return False
    return RecentHistory(log for log, _ in lines).assess_trend(lines) is Trend.CHRONIC


def find_last_match(
    case: Case, pod: Object, container: str | None, patterns: Phrases, *, unless: re.Pattern[str] | None = None
) -> tuple[Log, str] | None:
    """Return the last matching line in a pod's logs, regardless of age. The previous container is searched first.

    Lines that also match ``unless`` are ignored.
    """
    for log in case.logs(pod, container):
        matches = [
            r for r in case.listen(log).find_matching_groups(patterns) if unless is None or not unless.search(r.line)
        ]
        if matches:
            return log, matches[-1].line
    return None


def has_worker_timeouts(case: Case, workload: Workload) -> bool:
    """Return True if the server kills workers that time out, which can look like an OOM kill or an idle timeout.

    https://docs.gunicorn.org/en/stable/settings.html#timeout
    """
    return any(any(parsed.iter_containing(("worker timeout",))) for parsed in case.listen_to(workload))
