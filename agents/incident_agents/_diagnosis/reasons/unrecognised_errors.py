"""Quote the log of a pod that fails its HTTP probe when no known error matches."""

import re

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.reason import Reason
from incident_agents._diagnosis.symptoms.log_highlights import (
    cite_last_lines,
    is_logged_by_ready_replica,
    is_uninformative,
    rank_log_lines,
)
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind

_PROBE_HTTP_ERROR = re.compile(r"probe failed with statuscode: [45]\d\d")
_ACCESS_LOG = re.compile(r"\bHTTP/\d")
"""An access log line, which only repeats the probe result."""
_MAX_QUOTE_LENGTH = 220


def explain_unrecognised_error(case: Case, finding: Finding) -> Reason | None:
    """Return the pod's last error line as a possible reason, or else its last line if that is informative."""
    failed = (
        citation
        for citation in finding.evidence
        if citation.kind is CitationKind.EVENT and _PROBE_HTTP_ERROR.search(citation.value)
    )
    event = next(failed, None) if finding.cause is Cause.APP_NOT_ANSWERING else None
    pod = case.find(kinds.POD, event.source.namespace, event.source.name) if event is not None else None
    if pod is None:
        return None
    container = finding.facts.get("container")
    errors = {line for _, line in rank_log_lines(case, pod, container)}
    logs = [log for log in case.logs(pod, container) if not log.previous]
    latest = [(log, line) for log in logs for line in log.lines if line in errors][-1:]
    citations = [citing.cite_log(*entry) for entry in latest] or cite_last_lines(case, pod, container)[-1:]
    if not citations or _ACCESS_LOG.search(citations[0].value) or is_uninformative(citations[0].value):
        return None
    line = citations[0].value
    if any(is_logged_by_ready_replica(case, pod, log, line) for log in logs):
        return None
    # Prefer the whole line: a structured record's message may omit the subject.
    excerpt = line if len(line) <= _MAX_QUOTE_LENGTH else extract_message(line, _MAX_QUOTE_LENGTH)
    return Reason(f"{fields.name(pod)} reports: {excerpt}", (citations[0],), confirmed=False)
