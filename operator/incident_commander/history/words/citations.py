"""Formatting of evidence sources."""

from __future__ import annotations

from incident_commander.api.statement import Citation, CitationKind
from incident_commander.ports.recording import UNNAMED


def describe_source(citation: Citation) -> str:
    """Describe a citation's source, for example ``log of Pod/shop/web-1/web, line 4711``."""
    match citation.kind:
        case CitationKind.LOG:
            of = f" of {citation.ref}" if UNNAMED not in citation.ref else ""
            return f"log{of}{f', {citation.path}' if citation.path else ''}"
        case CitationKind.EVENT:
            return f"event {citation.path} about {citation.ref}"
        case CitationKind.METRIC:
            # Show a recorded series with its labels, but a query by name, because it can be very long.
            labelled = bool(citation.path) and citation.ref.startswith(f"{citation.path}{{")
            return f"metric {citation.ref if labelled else citation.path or citation.ref}"
        case CitationKind.ALERT:
            return f"alert {citation.ref}"
        case CitationKind.NOTE:
            return f"note {citation.ref} {citation.path}".rstrip()
        case _:
            return (f"{citation.ref} {citation.path}" if UNNAMED not in citation.ref else citation.path).strip()
