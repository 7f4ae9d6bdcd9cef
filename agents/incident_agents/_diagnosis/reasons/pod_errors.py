"""Explain an unresponsive pod or component with a known error from its logs or events."""

from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.reason import Reason
from incident_agents._diagnosis.symptoms.known_errors import (
    KnownError,
    KnownErrorMatch,
    match_known_error,
    prefilter_known_errors,
)
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.transcript import RECENCY_CURRENT, IndexedLog
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_SYMPTOM_CAUSES = {
    Cause.APP_NOT_ANSWERING,
    Cause.NETWORK_PLUGIN_DOWN,
    Cause.KUBE_PROXY_DOWN,
    Cause.CONTROL_PLANE_DOWN,
    Cause.ROLLOUT_STUCK,
}
_MAX_QUOTE_LENGTH = 220


def explain_known_pod_error(case: Case, finding: Finding) -> Reason | None:
    """Return the first known error in the logs or events of the finding's unhealthy pods."""
    slow_start = finding.cause is Cause.PROBE_MISCONFIGURED and finding.facts.get("problem") == "Timing"
    stuck = finding.cause is Cause.ROLLOUT_STUCK and "remedy" in finding.facts  # already explained
    if (finding.cause not in _SYMPTOM_CAUSES and not slow_start) or stuck:
        return None
    refs = dict.fromkeys((*(item.source.object_ref for item in finding.evidence), *sorted(finding.affected)))
    candidates = (case.find(kinds.POD, *ref.split("/")[1:3]) for ref in refs if ref.startswith("Pod/"))
    is_node_finding = finding.object is not None and finding.object.kind == "Node"
    for pod in (pod for pod in candidates if pod is not None and case.is_unhealthy(pod)):
        if is_node_finding and not fields.flag(pod, "spec", "hostNetwork"):
            continue  # affected by the node fault, not its source
        result = next(_iter_known_errors(case, pod), None)
        if result is not None:
            excerpt, citation, error = result
            return Reason(f"{fields.name(pod)} reports: {excerpt}{error.meaning}", (citation,), error.advice["remedy"])
    return None


def _iter_known_errors(case: Case, pod: Object) -> Iterator[tuple[str, Citation, KnownErrorMatch]]:
    for log in case.logs(pod):
        parsed = case.listen(log)
        for line, match in _iter_recent_errors(parsed):
            yield extract_message(line, _MAX_QUOTE_LENGTH, preferred=match.match.re), citing.cite_log(log, line), match
    for event in case.events(pod):
        message = fields.text(event, "message")
        if (event_match := match_known_error(prefilter_known_errors(message.lower()), message)) is not None:
            yield (
                extract_message(message, _MAX_QUOTE_LENGTH, preferred=event_match.match.re),
                citing.cite_event(event),
                event_match,
            )


def _iter_recent_errors(parsed: IndexedLog) -> Iterator[tuple[str, KnownErrorMatch]]:
    """Yield the known errors that the log still reports, newest first."""
    candidates: list[KnownError] = prefilter_known_errors(parsed.substring_index)
    for group in reversed(list(parsed.iter_containing([text for error in candidates for text in error.phrases.texts]))):
        match = match_known_error(candidates, group.line) if parsed.recency(group.last) >= RECENCY_CURRENT else None
        if match is not None:
            yield group.line, match
