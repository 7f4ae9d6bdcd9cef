"""Checks citations by rebuilding them from the evidence."""

from collections.abc import Iterable, Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.statement import Citation, CitationKind

_PREFIX_LENGTH = 12
"""Lines are filtered by a prefix of this length first, because redacting every line is slow."""


def unfounded(citation: Citation, evidence: Evidence) -> bool:
    """Return True if the evidence does not support the citation."""
    if citation.path == "spans":
        return all(citation.ref != f"trace {span.trace_id}" for span in evidence.spans)
    if citation.kind is CitationKind.METRIC:
        name = citation.ref if citation.path == SYMPTOM_QUERY else citation.path
        named = name in evidence.series or any(
            measured.query.name == citation.path for measured in evidence.metrics.values()
        )
        return not (named and any(c.isdigit() for c in citation.value))
    return all(made != citation for made in _rebuild_citations(citation, evidence))


def _rebuild_citations(citation: Citation, evidence: Evidence) -> Iterator[Citation]:
    if citation.kind is CitationKind.OBJECT:
        for objects in evidence.objects.values():
            yield from (citing.cite_object(o, citation.path) for o in objects if _is_cited(o, citation))
            yield from (citing.cite_entry(o, key, citation.value) for o, key in _entries(objects, citation))
    elif citation.kind is CitationKind.EVENT:
        yield from (citing.cite_event(event) for event in evidence.objects.get("events", ()))
    elif citation.kind is CitationKind.LOG:
        for log in (*evidence.logs, *evidence.baseline_logs):
            if f"/{log.pod}/{log.container}" in citation.ref:
                yield from (citing.cite_log(log, line) for line in _filter_by_prefix(log.lines, citation))
    elif citation.kind is CitationKind.NOTE:
        for note in evidence.notes:
            yield from (citing.cite_note(note, line) for line in _filter_by_prefix(note.lines, citation))
    else:
        yield from (citing.cite_alert(alert) for alert in evidence.alerts)


def _entries(objects: Iterable[Object], citation: Citation) -> Iterator[tuple[Object, str]]:
    """Yield the ConfigMap entries that contain the cited value."""
    for obj in objects:
        if citation.ref.startswith("ConfigMap/") and _is_cited(obj, citation):
            yield from ((obj, key) for key, text in fields.strings(obj, "data").items() if citation.value in text)


def _is_cited(obj: object, citation: Citation) -> bool:
    meta = obj.get("metadata") if isinstance(obj, dict) else None
    return isinstance(meta, dict) and citation.ref.endswith(str(meta.get("name")))


def _filter_by_prefix(lines: Iterable[str], citation: Citation) -> list[str]:
    """Return the lines that share the citation's prefix, or all lines if none does."""
    kept = list(lines)
    start = citation.value[:_PREFIX_LENGTH]
    return [line for line in kept if line.strip().startswith(start)] or kept
