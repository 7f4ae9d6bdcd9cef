"""Suggest a next step from the failure's error, when no analyser finds a cause."""

import re
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.complaints.collection import Complaint
from incident_agents._diagnosis.complaints.relevance import (
    DUPLICATE_KEY,
    score_message,
)
from incident_agents._diagnosis.complaints.settings import find_mentioned_setting
from incident_agents._diagnosis.complaints.signs import find_affected_refs
from incident_agents._diagnosis.failure.errors import choose_error
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH
from incident_agents._diagnosis.symptoms.known_errors import advise_on_message
from incident_agents._diagnosis.symptoms.log_errors import assess_lines, is_cleared
from incident_commander._facts.logs.course import Course
from incident_commander._facts.logs.gist import extract_message
from incident_commander.api.stored_text import defuse_commands

_MAX_QUOTE_LENGTH = 130
_COLUMN_GAP, _MAX_CELLS = re.compile(r" {2,}"), 10


@dataclass(frozen=True, slots=True)
class Lead:
    """The error message to investigate first, with its score and advice."""

    error: Complaint
    weight: float
    remedy: str

    @property
    def description(self) -> str:
        """The message and its source, as a clause for a summary."""
        source = f"{self.error.subject} reports" if self.error.subject is not None else "most relevant message"
        return f"{source}: {extract_message(self.error.message)}"


@cached_per_case
def find_lead(case: Case) -> Lead | None:
    """Return the failure's error with its advice."""
    return _add_remedy(case, choose_error(case))


def find_lead_for(case: Case, refs: frozenset[str], min_score: float) -> Lead | None:
    """Return the error of the given objects' failure with its advice."""
    return _add_remedy(case, choose_error(case, refs, min_score=min_score))


def _add_remedy(case: Case, error: Complaint | None) -> Lead | None:
    return Lead(error, score_message(case, error), suggest_remedy(case, error)) if error else None


def suggest_remedy(case: Case, complaint: Complaint) -> str:
    """Return the known error's remedy, or else a quotation and the setting that the message refers to."""
    workload, quoted = case.by_ref.get(str(complaint.subject)), quote_message(complaint.message)
    is_healthy = workload is not None and workload.ready and workload.ref not in find_affected_refs(case)
    if is_healthy and not case.alerts and assess_lines(case, [complaint.citation]) is Course.HANDLED:
        return f"The pod is ready and has logged a success since, so the error may be resolved. {quoted}"
    if is_cleared(case, complaint.citation):
        return "A later log line reports that the error has ended. Check that it does not recur."
    if advice := advise_on_message(complaint.message):
        return advice["remedy"]
    if DUPLICATE_KEY.search(complaint.message):
        return f"{quoted} If a client inserts the row twice by mistake, use an upsert."
    location = find_mentioned_setting(case, workload, complaint.message) if workload is not None else ""
    with_location = f"{quoted} Check {location}."
    return with_location if location and len(with_location) <= MAX_FACT_LENGTH else quoted


def quote_message(message: str) -> str:
    """Return the next step for a message whose wording alone does not justify a specific remedy."""
    cells = _COLUMN_GAP.split(message)
    if len(message) > _MAX_QUOTE_LENGTH and len(cells) > _MAX_CELLS:  # a table or progress meter precedes the error
        message = f"{cells[0]} … {' '.join(cells[-2:])}"
    return defuse_commands(f'Investigate this message: "{extract_message(message, _MAX_QUOTE_LENGTH)}".')
