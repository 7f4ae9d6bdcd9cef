"""Checks of cited values against live objects, the only evidence that can be re-verified exactly."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api.statement import Citation, CitationKind

_PLAIN_PATH = re.compile(r"[A-Za-z][A-Za-z0-9]*(\[[0-9]+\])*(\.[A-Za-z][A-Za-z0-9]*(\[[0-9]+\])*)*")
_STEP = re.compile(r"[A-Za-z][A-Za-z0-9]*|[0-9]+")
_ABSENT = frozenset(
    {"", "null", "none", "<none>", "nil", "absent", "unset", "not set", "missing", "not present"}
    | {"0", "false", '""', "[]", "{}"}
)
"""How an absent field may be cited. The API leaves out fields with the zero value of their type."""

MAX_CITED_VALUE_LENGTH = 64
"""Maximum length of a value cited in a vote. An Incident stores each vote's envelope three times."""


class _MissingField:
    """The field does not exist."""


def find_contradiction(citation: Citation, objects: Mapping[str, Object]) -> str | None:
    """Return how the live object contradicts a citation, or None if there is no proof that it does.

    ``objects`` maps ``Kind/namespace/name`` to the current object, which must still have the cited resourceVersion. The
    agent gets the benefit of the doubt for paths other than plain ``a.b[0].c``, lists, maps, redacted values, and prose
    around the correct value.
    """
    if citation.kind is not CitationKind.OBJECT or not citation.resource_version:
        return None
    obj = objects.get(citation.ref)
    if obj is None or not _PLAIN_PATH.fullmatch(citation.path):
        return None
    if obj.get("metadata", {}).get("resourceVersion") != citation.resource_version:
        return None
    actual = _get_value(obj, citation.path)
    if _matches_value(citation.value.strip(), actual):
        return None
    actual_text = "does not exist" if isinstance(actual, _MissingField) else f"is {str(actual)[:200]!r}"
    return (
        f"{citation.ref} at resourceVersion {citation.resource_version}: {citation.path} {actual_text}, "
        f"not {citation.value[:200]!r}"
    )


def select_refutable_citation(evidence: Sequence[Citation]) -> list[Citation]:
    """Select the citation for a vote: the first that the API server could refute, with its value truncated.

    The full evidence is stored once, in the statement that it belongs to.
    """
    exact = (citation for citation in evidence if citation.kind is CitationKind.OBJECT and citation.resource_version)
    return [citation.model_copy(update={"value": _truncate_value(citation.value)}) for citation in exact][:1]


def _truncate_value(value: str) -> str:
    """Truncate a cited value, unless only dots would remain, which would be read as an ellipsis."""
    short = value[:MAX_CITED_VALUE_LENGTH]
    return short if short.strip(" .…") else value


def _get_value(obj: Object, path: str) -> Any:
    value: Any = obj
    for step in _STEP.findall(path):
        if isinstance(value, Mapping) and step in value:
            value = value[step]
        elif isinstance(value, list) and step.isdigit() and int(step) < len(value):
            value = value[int(step)]
        else:
            return _MissingField()
    return value


def _matches_value(claimed: str, actual: Any) -> bool:
    """Return False only if the value that an agent cited clearly contradicts the live value."""
    lower = claimed.lower()
    if "redacted" in lower or isinstance(actual, (Mapping, list, float)):
        return True
    if actual is None or isinstance(actual, _MissingField):
        return lower in _ABSENT
    if isinstance(actual, bool):
        return lower not in ("true", "false") or (lower == "true") is actual
    if isinstance(actual, int):
        return re.search(rf"(?<![0-9.]){actual}(?![0-9])", claimed) is not None
    text, shortened = str(actual).strip(), claimed.rstrip("….")
    return text in claimed or (shortened != "" and shortened in text)
