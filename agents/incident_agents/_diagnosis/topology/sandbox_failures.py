"""Classify pod sandbox and network setup failures from kubelet messages."""

import re

from incident_agents._diagnosis.symptoms.known_errors import match_product_error
from incident_agents._diagnosis.symptoms.platform_failures import Failure, load_failures, match_failure_mode
from incident_commander._facts.logs.gist import extract_message

_FAILURES = load_failures("sandbox", Failure)


def classify_sandbox_failure(message: str, node: str) -> Failure | None:
    """Classify a sandbox error message and return its description and advice for the node, or None if unknown."""
    match, signature = match_failure_mode(message, _FAILURES), match_product_error(message)
    if match is None:
        return (
            Failure("", f"node {node or '?'} reports: {extract_message(message)}", signature.advice["remedy"])
            if signature is not None
            else None
        )
    failure, captures = match
    values = {"node": node, **captures}
    summary, remedy = (text.format_map(values) for text in (failure.description, failure.remedy))
    if not node:  # a pasted Event may not name the node
        summary, remedy = (
            re.sub(r"node (?=[ ,.]|$)", "its node", text).removesuffix(" --field-selector spec.nodeName=")
            for text in (summary, remedy)
        )
    if signature is not None:
        summary, remedy = f"{summary}{signature.meaning}", signature.advice["remedy"]
    return Failure(failure.reason, summary, remedy)
