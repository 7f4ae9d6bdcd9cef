"""Find the log lines behind a citation, and judge whether their error is ongoing."""

import re
from collections.abc import Sequence
from datetime import timedelta

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.symptoms.dead_threads import find_dead_thread
from incident_agents._diagnosis.symptoms.known_errors import match_known_error, prefilter_known_errors
from incident_agents._diagnosis.symptoms.store_errors import ERRORS
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.course import MAX_READ_DELAY, Course, assess_course, get_age, has_all_clear
from incident_commander._facts.logs.errors import get_severity, parse_http_status
from incident_commander._facts.logs.transcript import IndexedLog, LineGroup
from incident_commander.api import kinds
from incident_commander.api.statement import Citation, CitationKind


def assess_lines(case: Case, citations: Sequence[Citation]) -> Course:
    """Return the course of the most persistent cited log line."""
    return max(_assess_citation(case, citation.ref, citation.value) for citation in citations)


def is_cleared(case: Case, citation: Citation) -> bool:
    """Return True if the log explicitly reports the end of the cited error, after its last occurrence."""
    located = locate_quote(case, citation.ref, citation.value) if citation.kind is CitationKind.LOG else None
    return located is not None and has_all_clear(*located)


@cached_per_case
def _assess_citation(case: Case, ref: str, quote: str) -> Course:
    located = locate_quote(case, ref, quote)
    if located is None or located[0].log.sampled or located[0].log.previous:
        return Course.RECENT
    if is_in_force(case, *located):
        return Course.PERSISTENT
    return assess_course(*located, case.now, case.symptom_at, is_permanent=is_permanent(located[1][-1]))


def is_permanent(group: LineGroup) -> bool:
    """Return True for a known error from which the process does not recover."""
    known = match_known_error(prefilter_known_errors(group.low), group.line)
    return known is not None and known.error.for_good


@cached_per_case
def locate_quote(case: Case, ref: str, quote: str) -> tuple[IndexedLog, list[LineGroup]] | None:
    """Find the log and the lines behind a quotation, which may be redacted and truncated."""
    terms = set(re.findall(r"[a-z]{3,}", quote.lower()))
    source = Citation.model_construct(kind=CitationKind.LOG, ref=ref).source
    for log in case.evidence.logs:
        if source == ("Pod", log.namespace, log.pod, log.container, log.previous):
            parsed = case.listen(log)
            scored = [(sum(term in group.low for term in terms), group) for group in parsed.remarks]
            best = max((score for score, _ in scored), default=0)
            if groups := [
                group
                for score, group in scored
                if score >= 0.8 * best and parse_http_status(quote) in ("", parse_http_status(group.line))
            ]:
                return parsed, groups
    return None


def is_in_force(case: Case, log: IndexedLog, groups: Sequence[LineGroup]) -> bool:
    """Return True for a state that is logged once and has not ended: a dead thread, or a server's uncleared alarm."""
    pod = case.find(kinds.POD, log.log.namespace, log.log.pod)
    if pod is None or (workload := case.workload_of(pod)) is None:
        return False
    if (dead := find_dead_thread(case, workload)) and any(group.line == dead.reason for group in groups):
        return True
    return any(
        get_severity(group.line) >= Level.WARN
        and (get_age(log, group.last, case.now) or timedelta()) > MAX_READ_DELAY
        and not any(map(error.until.search, log.log.lines[group.last :]))
        for error in ERRORS
        if error.until is not None and error.kind == detect_datastore(workload)
        for group in groups
        if error.phrases.search(group.line)
    )
