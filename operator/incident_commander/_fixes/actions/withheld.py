"""References that stand for configuration values in a plan. Pure.

A string becomes ``{"$withheld": [part, ...]}``. Each part is a literal line or ``{"digest", "lines", "salt"}`` for a
run of lines. A reference is an object where Kubernetes expects a string, so the API server rejects an unresolved one.
"""

import hmac
from collections.abc import Callable, Collection, Iterator, Sequence
from difflib import SequenceMatcher
from typing import Any

from incident_commander._facts.redaction.settings import HIDDEN_VALUE
from incident_commander.errors import Refusal

KEY = "$withheld"
_DIGEST_LENGTH = 32

Reference = dict[str, list[Any]]


def is_reference(value: object) -> bool:
    """Return True if the value is a reference: digests that a plan stores instead of sensitive text."""
    parts = value.get(KEY) if isinstance(value, dict) else None
    return isinstance(parts, list) and all(isinstance(part, str) or _is_line_digest(part) for part in parts)


def _is_line_digest(part: object) -> bool:
    """Return True if this part of a reference is a digest of consecutive lines, not literal text."""
    return isinstance(part, dict) and isinstance(part.get("salt"), str) and isinstance(part.get("lines"), int)


def has_references(value: object) -> bool:
    """Return True if the JSON value contains a digest reference to withheld text."""
    return bool(map_references(value, lambda _: None) != value)


def build_digest_reference(text: str, salt: str) -> Reference:
    """Return a salted digest reference that a plan can store instead of the text."""
    return {KEY: [_digest_lines(text.split("\n"), salt)]}


def refer_to_shared_lines(text: str, other: str, salt: str) -> Reference | str:
    """Return the text with references for the lines that ``other`` also has."""
    lines = text.split("\n")
    parts = _list_parts(lines, other.split("\n"), salt)
    return text if parts == lines else {KEY: parts}


def _list_parts(lines: list[str], others: list[str], salt: str) -> list[Any]:
    parts: list[Any] = []
    for change, start, end, _, _ in SequenceMatcher(None, lines, others, autojunk=False).get_opcodes():
        run = lines[start:end]
        parts += [_digest_lines(run, salt)] if change == "equal" and any(run) else run
    return parts


def count_shared_ends(text: str, other: str) -> tuple[int, int]:
    """Return how many leading lines two texts share, and how many trailing lines after those."""
    return count_shared_items(text.split("\n"), other.split("\n"))


def count_shared_items(left: Sequence[object], right: Sequence[object]) -> tuple[int, int]:
    """Return how many leading items two lists share, and how many trailing items after those."""
    size = min(len(left), len(right))
    head = next((n for n in range(size) if left[n] != right[n]), size)
    return head, next((n for n in range(size - head) if left[-1 - n] != right[-1 - n]), size - head)


def refer_around_edit(text: str, other: str, salt: str) -> Reference | str:
    """Like ``refer_to_shared_lines``, but repeated lines cannot make the lines before or after the edit literal."""
    return refer_around_edits([(text, other)], salt)


def refer_around_edits(sections: Sequence[tuple[str, str]], salt: str) -> Reference | str:
    """Apply ``refer_around_edit`` to consecutive sections of a text, each paired with its counterpart."""
    text = "\n".join(section for section, _ in sections)
    parts = [part for section, other in sections for part in _list_parts_around_edit(section, other, salt)]
    return text if parts == text.split("\n") else {KEY: parts}


def _list_parts_around_edit(text: str, other: str, salt: str) -> list[Any]:
    lines, others, (head, tail) = text.split("\n"), other.split("\n"), count_shared_ends(text, other)
    first, last = lines[:head], lines[len(lines) - tail :]
    edited = _list_parts(lines[head : len(lines) - tail], others[head : len(others) - tail], salt)
    return _list_parts(first, first, salt) + edited + _list_parts(last, last, salt)


def _digest_lines(lines: list[str], salt: str) -> dict[str, object]:
    """Return the salted digest and line count that identify the lines without revealing them."""
    digest = hmac.digest(salt.encode(), "\n".join(lines).encode("utf-8", "surrogatepass"), "sha256")
    return {"digest": digest.hex()[:_DIGEST_LENGTH], "lines": len(lines), "salt": salt}


def matches(reference: Any, text: str) -> bool:
    """Return True if the reference stands for exactly this text."""
    lines, start = text.split("\n"), 0
    for part in reference[KEY]:
        end = start + (1 if isinstance(part, str) else part["lines"])
        run = lines[start:end]
        if not (run == [part] if isinstance(part, str) else _digest_lines(run, part["salt"]) == part):
            return False
        start = end
    return start == len(lines)


def resolve(value: Any, sources: object) -> Any:
    """Replace references with the matching text in ``sources``, any JSON. Raises ``Refusal`` (``ValueUnavailable``)."""
    texts = [text.split("\n") for text in set(iter_strings(sources))]
    return map_references(
        value,
        lambda ref: "\n".join(
            part if isinstance(part, str) else _find_lines_by_digest(part, texts) for part in ref[KEY]
        ),
    )


def _find_lines_by_digest(part: dict[str, Any], texts: Collection[list[str]]) -> str:
    """Return the consecutive lines in ``texts`` that match the digest, or raise ``Refusal``."""
    for lines in texts:
        for start in range(len(lines) - part["lines"] + 1):
            run = lines[start : start + part["lines"]]
            if _digest_lines(run, part["salt"]) == part:
                return "\n".join(run)
    raise Refusal(
        "ValueUnavailable",
        "the plan refers to a value that is no longer in the target or its revisions (see spec.revisionHistoryLimit);"
        " apply the manifest that has it instead",
    )


def mask_references(value: Any) -> Any:
    """Replace references to withheld text with redaction markers, for output to users."""
    return map_references(value, lambda ref: "\n".join(p if isinstance(p, str) else HIDDEN_VALUE for p in ref[KEY]))


def map_references(value: Any, replace: Callable[[Reference], object]) -> Any:
    """Return the JSON value with each reference replaced."""
    if is_reference(value):
        return replace(value)
    if isinstance(value, dict):
        return {key: map_references(child, replace) for key, child in value.items()}
    return [map_references(item, replace) for item in value] if isinstance(value, list) else value


def iter_strings(value: object) -> Iterator[str]:
    """Yield every string value in a JSON value."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        for child in value.values() if isinstance(value, dict) else value:
            yield from iter_strings(child)
