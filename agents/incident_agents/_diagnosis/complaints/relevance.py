"""Filter error messages by their wording and source, for a failure that has no rate to compare with."""

import re

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.complaints.collection import Complaint, Source, collect_error_messages
from incident_agents._diagnosis.complaints.signs import extract_features, find_affected_refs, sum_weights
from incident_agents._diagnosis.confidence import MAX_REMARK_CONFIDENCE
from incident_agents._diagnosis.localise.ranking import localise
from incident_agents._diagnosis.symptoms.explained_alerts import find_unexplained_alerts
from incident_agents._diagnosis.symptoms.log_errors import assess_lines
from incident_commander._facts.kube import fields
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.course import Course

_FAILURE_FEATURES = frozenset(("outdated", "taken", "excess", "mismatch", "refusal", "absent", "requirement", "left"))
DUPLICATE_KEY = re.compile(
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
_MIN_SCORE_ALERTED, _MIN_SCORE_PASTED, _MIN_SCORE_DEFAULT = -0.5, -0.3, 1.0
"""Score thresholds with an unexplained alert, for pasted input, and otherwise."""


def list_relevant(case: Case) -> list[Complaint]:
    """Return the messages that score above the threshold, which is lower for alerts and pasted input."""
    unalerted = _MIN_SCORE_PASTED if case.evidence.pasted else _MIN_SCORE_DEFAULT
    min_score = _MIN_SCORE_ALERTED if find_unexplained_alerts(case) else unalerted
    related = (message for message in collect_error_messages(case) if not is_unrelated_node(case, message.citation.ref))
    errors = (message for message in related if _indicates_problem(extract_features(case, message)))
    relevant = (m for m in errors if not _is_routine_database_error(case, m) and not _is_unrelated_notice(case, m))
    return [m for m in relevant if score_message(case, m) > min_score] or _list_pasted_warnings(case)


def list_actionable(case: Case, refs: frozenset[str], min_score: float) -> list[Complaint]:
    """Return the messages that give a reason about these objects. Pasted lines without a source also qualify."""
    related = (m for m in collect_error_messages(case) if m.refs & refs or (case.evidence.pasted and not m.refs))
    specific = (m for m in related if m.source is not Source.CONDITION or "symptom" not in extract_features(case, m))
    failures = (m for m in specific if extract_features(case, m) & _FAILURE_FEATURES and not _has_ended(case, m))
    return [message for message in failures if score_message(case, message) > min_score]


def score_message(case: Case, message: Complaint) -> float:
    """Return how relevant a message seems from its wording and source."""
    return sum_weights(extract_features(case, message))


def _list_pasted_warnings(case: Case) -> list[Complaint]:
    """Return the warnings and errors of a pasted node log at any score, unless all workloads are healthy."""
    if not case.evidence.pasted or (case.workloads and all(w.health.healthy for w in case.workloads)):
        return []
    warnings = (m for m in collect_error_messages(case) if m.source is Source.NOTE and m.level >= Level.WARN)
    return [message for message in warnings if _RECORD_TIME.match(message.citation.value)]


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
    return any(pattern.search(message) for pattern in (DUPLICATE_KEY, _SESSION_ERROR))
