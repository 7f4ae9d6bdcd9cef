"""Select the most relevant error message when no analyser finds a cause, and suggest a next step."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable
from dataclasses import dataclass

from incident_agents.diagnosis.case import Case, cached_per_case
from incident_agents.diagnosis.complaints.collection import Complaint, Source, collect_error_messages
from incident_agents.diagnosis.complaints.settings import find_mentioned_setting
from incident_agents.diagnosis.complaints.signs import extract_features, find_affected_refs, sum_weights
from incident_agents.diagnosis.confidence import MAX_REMARK_CONFIDENCE
from incident_agents.diagnosis.finding import MAX_FACT_LENGTH
from incident_agents.diagnosis.localise.ranking import localise
from incident_agents.diagnosis.symptoms.explained_alerts import find_unexplained_alerts
from incident_agents.diagnosis.symptoms.known_errors import advise_on_message
from incident_agents.diagnosis.symptoms.log_errors import assess_lines, is_cleared
from incident_commander.api.stored_text import defuse_commands
from incident_commander.evidence.kube import fields
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs._course import Course
from incident_commander.evidence.logs.gist import extract_message

_FAILURE_FEATURES = frozenset(("outdated", "taken", "excess", "mismatch", "refusal", "absent", "requirement", "left"))
_DUPLICATE_KEY = re.compile(
    r"duplicate key (?:value|error|row|in object)|duplicate entry .{1,200} for key|unique constraint .{0,80}"
    r"(?:failed|violated)",
    re.IGNORECASE,
)
_SESSION_ERROR = re.compile(
    r"violates (?:foreign key|not-null|check) constraint|canceling (?:autovacuum task|statement due to user request)"
    r"|terminating connection due to idle|could not (?:receive data from|send data to) client"
    r"|unexpected EOF on client connection|aborted connection \d+ to db",
    re.IGNORECASE,
)
"""Client errors that a healthy database logs routinely, as it does duplicate keys."""
_RECORD_TIME = re.compile(r".{0,12}\d\d:\d\d:\d\d")
"""A leading timestamp, which distinguishes a log record from a table or a client's warning."""
_MAX_QUOTE_LENGTH = 130
_COLUMN_GAP, _MAX_CELLS = re.compile(r" {2,}"), 10
_MIN_SCORE_ALERTED, _MIN_SCORE_PASTED, _MIN_SCORE_DEFAULT = -0.5, -0.3, 1.0
"""Score thresholds with an unexplained alert, for pasted input, and otherwise."""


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
    """Return the highest-scoring message above the threshold, which is lower for alerts and pasted input."""
    min_score = (
        _MIN_SCORE_ALERTED
        if find_unexplained_alerts(case)
        else _MIN_SCORE_PASTED
        if case.evidence.pasted
        else _MIN_SCORE_DEFAULT
    )
    related = (message for message in collect_error_messages(case) if not is_unrelated_node(case, message.citation.ref))
    errors = (message for message in related if _indicates_problem(extract_features(case, message)))
    relevant = (m for m in errors if not _is_routine_database_error(case, m) and not _is_unrelated_notice(case, m))
    return _select_best(case, relevant, min_score) or _find_pasted_warning(case)


def _find_pasted_warning(case: Case) -> Lead | None:
    """Return the best warning or error of a pasted node log at any score, unless all workloads are healthy."""
    if not case.evidence.pasted or (case.workloads and all(w.health.healthy for w in case.workloads)):
        return None
    warnings = (m for m in collect_error_messages(case) if m.source is Source.NOTE and m.level >= Level.WARN)
    return _select_best(case, (m for m in warnings if _RECORD_TIME.match(m.citation.value)), -math.inf)


def _is_unrelated_notice(case: Case, complaint: Complaint) -> bool:
    """Return True for an unaffected workload's log line below error level, if the problem was localised elsewhere."""
    if (
        complaint.source is not Source.LOG
        or complaint.level >= Level.ERROR
        or complaint.refs & find_affected_refs(case)
    ):
        return False
    return any(
        s.confidence > MAX_REMARK_CONFIDENCE and s.workload.ref not in complaint.refs for s in localise(case)[:1]
    )


def is_unrelated_node(case: Case, ref: str) -> bool:
    """Return True for a node that is not the Incident's target and runs none of its unhealthy pods."""
    if case.incident is None or not ref.startswith("Node/") or ref == str(case.evidence.target):
        return False
    affected = (pod for workload, pod in case.unhealthy_pods if workload.ref in case.target_refs)
    return all(ref != f"Node/{fields.text(pod, 'spec', 'nodeName')}" for pod in affected)


def find_lead_for(case: Case, refs: frozenset[str], min_score: float) -> Lead | None:
    """Return the best actionable message about the given objects. Pasted lines without a source also qualify."""
    related = (
        message
        for message in collect_error_messages(case)
        if message.refs & refs or (case.evidence.pasted and not message.refs)
    )
    specific = (
        message
        for message in related
        if message.source is not Source.CONDITION or "symptom" not in extract_features(case, message)
    )
    return _select_best(
        case,
        [
            message
            for message in specific
            if extract_features(case, message) & _FAILURE_FEATURES and not _has_ended(case, message)
        ],
        min_score,
    )


def _has_ended(case: Case, complaint: Complaint) -> bool:
    """Return True for a line that an unaffected workload stopped logging long ago."""
    is_unaffected = complaint.source is Source.LOG and not complaint.refs & find_affected_refs(case)
    return is_unaffected and assess_lines(case, [complaint.citation]) is Course.ENDED


def _indicates_problem(signs: frozenset[str]) -> bool:
    """Return True if a message's features indicate a problem.

    Log lines below warning level (``calm``) and tool output (``in-note``) need explicit failure wording.
    """
    return bool(signs & _FAILURE_FEATURES) or not signs & {"calm", "in-note"}


def _is_routine_database_error(case: Case, complaint: Complaint) -> bool:
    """Return True for an occasional statement or session error from a ready database, with no visible impact."""
    workload = case.by_ref.get(str(complaint.subject))
    if (
        workload is None
        or not workload.ready
        or extract_features(case, complaint) & {"known", "often", "alerted", "felt"}
    ):
        return False
    return is_routine_database_message(complaint.message)


def is_routine_database_message(message: str) -> bool:
    """Return True for a statement or session error that a healthy database logs about its clients."""
    return any(pattern.search(message) for pattern in (_DUPLICATE_KEY, _SESSION_ERROR))


def _select_best(case: Case, complaints: Iterable[Complaint], min_score: float) -> Lead | None:
    """Return the highest-scoring error message with its advice, or None if no score exceeds ``min_score``."""
    scored = [(sum_weights(extract_features(case, message)), message) for message in complaints]
    weight, best = max(scored, key=lambda pair: pair[0], default=(min_score, None))
    return Lead(best, weight, suggest_remedy(case, best)) if best is not None and weight > min_score else None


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
    if _DUPLICATE_KEY.search(complaint.message):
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
