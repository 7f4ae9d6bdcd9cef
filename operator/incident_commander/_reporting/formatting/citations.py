"""Formatting of evidence sources."""

import re

from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.logs.errors import has_error_wording, is_error_line, parse_http_status
from incident_commander._facts.logs.gist import extract_message
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation, CitationKind, Hypothesis
from incident_commander.api.stored_text import parse_series_ref

_MAX_QUOTE_LENGTH, _MIN_OVERLAP = 300, 30
_REQUEST_LINE = re.compile(r'"([A-Z]+ \S{1,100}) HTTP/[\d.]+"')


def describe_source(citation: Citation) -> str:
    """Describe a citation's source, for example ``log of Pod/shop/web-1/web, line 4711``."""
    is_named = UNNAMED not in (citation.source.name, citation.source.container)
    match citation.kind:
        case CitationKind.LOG:
            of = f" of {citation.ref}" if is_named else ""
            return f"log{of}{f', {citation.path}' if citation.path else ''}"
        case CitationKind.EVENT:
            return f"event {citation.path} about {citation.ref}"
        case CitationKind.METRIC:
            # Show a recorded series with its labels, but a query by name, because it can be very long.
            labelled = parse_series_ref(citation.ref)[0] == citation.path
            return f"metric {citation.ref if labelled else citation.path or citation.ref}"
        case CitationKind.ALERT:
            return f"alert {citation.ref}"
        case CitationKind.NOTE:
            return f"note {citation.ref} {citation.path}".rstrip()
        case _:
            return (f"{citation.ref} {citation.path}" if is_named else citation.path).strip()


def quote_error(citation: Citation) -> str:
    """Quote a cited message without its timestamp and logger. A failed request keeps its status."""
    message, status = extract_message(citation.value, len(citation.value)), parse_http_status(citation.value)
    request = _REQUEST_LINE.search(message)
    if status and (request or status not in message) and not has_error_wording(message):
        return f"a request {f'({request[1]}) ' if request else ''}that failed with HTTP status {status}"
    while (
        citation.kind is CitationKind.EVENT
        and len(message) > _MAX_QUOTE_LENGTH
        and len(inner := message.partition(": ")[2]) >= _MIN_OVERLAP
    ):
        message = inner  # A wrapped error ends with its root cause.
    message = message if len(message) <= _MAX_QUOTE_LENGTH else extract_message(message, _MAX_QUOTE_LENGTH)
    return f'"{message}"' + (f" with HTTP status {status}" if status and status not in message else "")


def find_error(hypothesis: Hypothesis, shown: str) -> Citation | None:
    """Return the error that belongs to the failure, unless the text ``shown`` already quotes it."""
    explanation = hypothesis.explanation
    errors = list(filter(None, [explanation.error])) if explanation else _list_stored_errors(hypothesis)
    messages = (extract_message(error.value).rstrip(".") for error in errors)
    is_quoted = any(text[:_MIN_OVERLAP] in shown or text[-_MIN_OVERLAP:] in shown for text in messages)
    is_quoted = is_quoted or any(quote_error(error) in shown for error in errors)
    return None if is_quoted else next(iter(errors), None)


def _list_stored_errors(hypothesis: Hypothesis) -> list[Citation]:
    """Return the logged errors and Events of a cause that an earlier release stored without an explanation."""
    evidence = [] if hypothesis.cause is Cause.UNKNOWN else hypothesis.evidence
    logged = [c for c in evidence if c.kind is CitationKind.LOG and is_error_line(c.value)]
    return logged + [c for c in evidence if c.kind is CitationKind.EVENT]
