"""Redaction, sanitising and truncation of untrusted strings to fit an Incident."""

import re
from collections.abc import Mapping, Sequence

from incident_commander._facts.redaction.outbound import hide_by_name, redact

KEY_LIMIT = 256
TEXT_LIMIT = 1024
LABELS_LIMIT = 64
ANNOTATIONS_LIMIT = 32
ALERT_BYTES = 8 * 1024
"""The size limit of one recorded alert. Its strings are shortened until it fits."""
_LOOKAHEAD = 512
"""Characters scanned beyond the limit, so that a credential is recognised even if the cut divides it."""
OMITTED_KEY = "incidentcommander.io/omitted"
"""The annotation on a recorded alert that lists the dropped labels and annotations."""

_UNPRINTABLE = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ufeff\ud800-\udfff]")
"""Control characters except tab and newline, bidirectional overrides, and lone surrogates."""


def sanitize_text(text: str, limit: int = TEXT_LIMIT) -> str:
    """Redact credentials, replace control characters with U+FFFD, and truncate to ``limit`` characters.

    Truncated text ends with ``…[cut N characters]``.
    """
    text = redact(text[: limit + _LOOKAHEAD]) + text[limit + _LOOKAHEAD :]
    if len(text) <= limit:
        return _UNPRINTABLE.sub("\ufffd", text)
    length = limit - len(_format_cut_marker(len(text)))
    return _UNPRINTABLE.sub("\ufffd", text[:length]) + _format_cut_marker(len(text) - length)


def bounded_maps(
    labels: Mapping[str, str], annotations: Mapping[str, str], *, first: Sequence[str], reserved: int = 0
) -> tuple[dict[str, str], dict[str, str]]:
    """Return labels and annotations trimmed to an Incident's limits.

    Keys in ``first`` have priority, then the rest by name. ``reserved`` annotation slots are reserved. Dropped keys
    are listed in the annotation ``OMITTED_KEY``.
    """
    order = {name: index for index, name in enumerate(first)}

    def rank(name: str) -> tuple[int, str]:
        return order.get(name, len(first)), name

    ranked = sorted(labels, key=rank)
    kept_labels, omitted_labels = ranked[:LABELS_LIMIT], ranked[LABELS_LIMIT:]
    names = sorted(annotations, key=rank)
    max_annotations = ANNOTATIONS_LIMIT - reserved
    slots = max_annotations if not omitted_labels and len(names) <= max_annotations else max_annotations - 1
    kept_annotations, omitted = names[:slots], names[slots:]
    note = "; ".join(_describe_omitted(omitted_labels, "labels") + _describe_omitted(omitted, "annotations"))
    fitted_labels: dict[str, str] = {}
    fitted: dict[str, str] = {}
    for limit in (TEXT_LIMIT, 256, 64):
        fitted_labels = {
            sanitize_text(n, min(limit, KEY_LIMIT)): sanitize_text(hide_by_name(n, labels[n]), limit)
            for n in kept_labels
        }
        fitted = {
            sanitize_text(n, min(limit, KEY_LIMIT)): sanitize_text(hide_by_name(n, annotations[n]), limit)
            for n in kept_annotations
        }
        if note:
            fitted[OMITTED_KEY] = sanitize_text(note, limit)
        if estimate_size(fitted_labels, fitted) <= ALERT_BYTES:
            break
    return fitted_labels, fitted


def estimate_size(*maps: Mapping[str, str]) -> int:
    """Estimate the maps' size in bytes as UTF-8 JSON."""
    return sum(len("".join([*texts, *texts.values()]).encode()) + 6 * len(texts) for texts in maps)


def _describe_omitted(names: Sequence[str], noun: str) -> list[str]:
    return [f"{len(names)} {noun}: {', '.join(names)}"] if names else []


def _format_cut_marker(count: int) -> str:
    return f"…[cut {count} characters]"
