"""Flag failures that cannot be fixed in the cluster, such as an unpaid account."""

from dataclasses import replace

from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.known_errors import ALL, match_known_error
from incident_commander._facts.logs.gist import extract_message
from incident_commander.api.statement import CitationKind

_EXTERNAL_ERRORS = tuple(error for error in ALL if error.outside)
_MAX_QUOTE_LENGTH = 160


def flag_external_cause(finding: Finding) -> Finding:
    """Add the ``outside`` fact if the first cited log line is a known external failure.

    The fact is omitted if pods have yet to load changed configuration, which may hold a new key.
    """
    line = next((citation.value for citation in finding.evidence if citation.kind is CitationKind.LOG), "")
    match = match_known_error(_EXTERNAL_ERRORS, line)
    if match is None or "changedSinceStart" in finding.facts:
        return finding
    error = Remedy.of(finding.facts.get("remedy", "")).error  # empty if the advice is a plain string
    if not (error == match.error.name if error else finding.has_remedy(match.advice["remedy"])):
        return finding
    return replace(
        finding, facts={"outside": extract_message(line, _MAX_QUOTE_LENGTH, preferred=match.match.re), **finding.facts}
    )
