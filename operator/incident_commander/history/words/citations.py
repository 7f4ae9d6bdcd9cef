"""Formatting of evidence sources."""

from __future__ import annotations

from incident_commander.api.statement import Citation, CitationKind
from incident_commander.api.stored_text import parse_series_ref
from incident_commander.ports.recording import UNNAMED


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
