"""Build citations that identify the source of each piece of evidence.

A field's value is read from the cited path, so it matches the object at that resourceVersion. If the value was
sanitised or redacted, the citation has no resourceVersion.
"""

import json
import re
from collections.abc import Mapping
from typing import Any

from incident_commander._core.ports import Object, Query, Series, Span
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.names import holds_secret
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.redaction.settings import mask_field, split_path
from incident_commander._facts.redaction.structured import shorten_json_record, truncate_middle
from incident_commander._facts.snapshot.evidence import Log, Note, reference
from incident_commander.api.incident import Alert
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.api.stored_text import format_series_ref

MAX_VALUE = 600
"""Characters of a cited value: enough for a scheduler's or a registry's message."""

_STEP = re.compile(r"([A-Za-z][A-Za-z0-9]*)|\[([0-9]{1,6})\]")


_REDACTOR = Redactor()


def redact_and_truncate(text: str, limit: int = MAX_VALUE, *, keep_end: bool = False) -> str:
    """Return untrusted text as one printable, redacted line of at most ``limit`` characters.

    A long JSON record is reduced to its message fields. Use ``keep_end`` for errors, whose cause comes last.
    """
    redacted = _REDACTOR.text(clean_line(text))
    if len(redacted) > limit and (short := shorten_json_record(redacted, limit)) is not None:
        return short
    return truncate_middle(redacted, limit) if keep_end else redacted[:limit]


def format_setting(name: str, value: Any, limit: int = MAX_VALUE) -> str:
    """Format the value of the field at path ``name`` on one line, hiding configuration that is not clearly harmless."""
    text = _serialize(mask_field(split_path(name), value))
    key = name.removesuffix(".value").rstrip("]").rsplit("[", 1)[-1]
    return _REDACTOR.hide(text, "named") if holds_secret(key, text) else redact_and_truncate(text, limit)


def _serialize(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value, sort_keys=True, default=str)


def _mask_at(obj: Object, path: str) -> Any:
    """Return the value at a field path with secrets masked.

    The variable's name or the preceding command argument helps to decide whether the value is a secret.
    """
    if argument := re.fullmatch(r"(.*\.(?:args|command))\[(\d+)\]", path):
        return fields.value(_mask_at(obj, argument[1]), int(argument[2]))
    steps, value = split_path(path), value_at(obj, path)
    if path.endswith(".value") and (name := fields.text(value_at(obj, path.removesuffix(".value")), "name")):
        if holds_secret(name, _serialize(value)):
            return _REDACTOR.hide(_serialize(value), "named")
        steps[-2] = name
    return mask_field(steps, value)


def value_at(obj: Object, path: str) -> Any:
    """Return the value at a path such as ``spec.containers[0].image``, or None."""
    steps = [int(index) if index else key for key, index in _STEP.findall(path)]
    return fields.value(obj, *steps)


def cite_object(obj: Object, path: str) -> Citation:
    """Cite a field of an object."""
    raw = _serialize(value_at(obj, path))
    shown = redact_and_truncate(_serialize(_mask_at(obj, path)), keep_end=path.endswith(".message"))
    version = fields.text(obj, "metadata", "resourceVersion")
    exact = shown == raw.strip()
    return Citation(
        kind=CitationKind.OBJECT,
        ref=clean_line(reference(obj))[:1024],
        path=path[:1024],
        value=shown,
        resource_version=version[:256] if version and exact else None,
    )


def cite_entry(obj: Object, key: str, text: str, within: str = "data") -> Citation:
    """Cite an excerpt of a map entry. Evidence retains only a hash of the rest of a ConfigMap value."""
    return Citation(
        kind=CitationKind.OBJECT,
        ref=clean_line(reference(obj))[:1024],
        path=clean_line(f"{within}.{key}")[:1024],
        value=redact_and_truncate(text),
    )


def cite_event(event: Object) -> Citation:
    """Cite an Event by its involved object, reason and message."""
    involved = fields.mapping(event, "involvedObject")
    parts = (fields.text(involved, key) for key in ("kind", "namespace", "name"))
    return Citation(
        kind=CitationKind.EVENT,
        ref=clean_line("/".join(part for part in parts if part))[:1024],
        path=clean_line(fields.text(event, "reason"))[:256],
        value=redact_and_truncate(fields.text(event, "message"), keep_end=True),
    )


def cite_metric(query: Query, value: str) -> Citation:
    """Cite a query and its result. ``value`` includes the unit."""
    return Citation(kind=CitationKind.METRIC, ref=query.promql[:1024], path=query.name[:256], value=value[:MAX_VALUE])


def cite_log(log: Log, line: str) -> Citation:
    """Cite a container log line, with its line number if known."""
    previous = ":previous" if log.previous else ""
    ref = clean_line(f"Pod/{log.namespace}/{log.pod}/{log.container}{previous}")[:1024]
    number = log.number_of(line)
    return Citation(
        kind=CitationKind.LOG,
        ref=ref,
        path=f"line {number}" if number else "",
        value=redact_and_truncate(line, keep_end=True),
    )


def cite_note(note: Note, line: str) -> Citation:
    """Cite a line of another tool's saved output."""
    value = redact_and_truncate(line, keep_end=True)
    return Citation(kind=CitationKind.NOTE, ref=clean_line(note.name)[:1024], value=value)


def cite_series(name: str, series: Series, value: str) -> Citation:
    """Cite a recorded series by name and labels. ``value`` includes the unit."""
    ref = clean_line(format_series_ref(name, series.labels))[:1024]
    return Citation(kind=CitationKind.METRIC, ref=ref, path=clean_line(name)[:256], value=value[:MAX_VALUE])


def cite_span(span: Span, value: str) -> Citation:
    """Cite a statistic of spans, with the ID of a trace that shows it. ``value`` includes the unit."""
    ref = clean_line(f"trace {span.trace_id}")
    return Citation(kind=CitationKind.METRIC, ref=ref, path="spans", value=redact_and_truncate(value))


def cite_alert(alert: Alert) -> Citation:
    """Cite an alert by its summary and description, or by its labels if it has neither."""
    summary, description = (alert.annotations.get(name, "").strip() for name in ("summary", "description"))
    heading = [summary.rstrip(".")] if summary and summary not in description else []
    text = "; ".join(filter(None, [*heading, description])) or _format_labels(alert.labels)
    return Citation(
        kind=CitationKind.ALERT, ref=clean_line(alert.name)[:1024], path="", value=redact_and_truncate(text)
    )


def _format_labels(labels: Mapping[str, str]) -> str:
    """Format labels in Prometheus notation."""
    return "{" + ", ".join(f'{key}="{text}"' for key, text in sorted(labels.items())) + "}"
