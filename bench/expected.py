"""Parses a case's ``expected.yaml`` and scores a diagnosis against it."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, fields
from pathlib import Path
from typing import Any

import yaml

Groups = tuple[tuple[str, ...], ...]


class Unusable(Exception):
    """An invalid ``expected.yaml``. The message names the file and the problem."""


@dataclass(frozen=True, slots=True)
class Expected:
    """The expected result. One keyword from each group in ``says`` and ``do`` must match."""

    title: str = ""
    source: tuple[str, ...] = ()
    healthy: bool = False
    cause: str = ""
    objects: tuple[str, ...] = ()
    says: Groups = ()
    do: Groups = ()
    harmful: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Answer:
    """The diagnosis of a case, as displayed to users."""

    verdict: str
    cause: str = ""
    object: str = ""
    headline: str = ""
    """The cause with its object, the summary, and the line that is quoted."""
    advice: str = ""
    """The advice for the first cause."""
    all_advice: str = ""
    """The advice for every reported cause, excluding what to avoid."""
    to_change: str = ""
    """The object to change, if it differs from ``object``."""
    confidence: int = 0


@dataclass(frozen=True, slots=True)
class Marks:
    """The score of one diagnosis. None means that the measure does not apply to the case."""

    cause: bool | None
    advice: bool | None
    silent: bool | None
    missed: tuple[str, ...]
    """The expectations that were not met."""
    harmful: tuple[str, ...]


def read(path: Path) -> Expected:
    """Parse the file, or raise ``Unusable``. A scalar is accepted for a list; unknown keys are rejected."""
    try:
        document = yaml.safe_load(path.read_text(encoding="utf-8-sig"))
    except (OSError, UnicodeDecodeError, yaml.YAMLError) as error:
        raise Unusable(f"{path}: {' '.join(str(error).split())}") from error
    if not isinstance(document, dict):
        raise Unusable(f"{path}: expected a mapping with the keys {', '.join(_KEYS)}")
    if unknown := [str(key) for key in document if key not in _KEYS]:
        raise Unusable(f"{path}: {', '.join(unknown)}: unknown key; valid keys are {', '.join(_KEYS)}")
    healthy = document.get("healthy") or False
    if not isinstance(healthy, bool):
        raise Unusable(f"{path}: healthy is {healthy!r}; expected true or false")
    if not healthy and not document.get("says") and not document.get("objects"):
        raise Unusable(f"{path}: nothing to score; set healthy, says or objects")
    return Expected(
        title=_text(path, document, "title") or path.parent.name,
        source=_words(path, document, "source"),
        healthy=healthy,
        cause=_text(path, document, "cause"),
        objects=_words(path, document, "objects"),
        says=_groups(path, document, "says"),
        do=_groups(path, document, "do"),
        harmful=_words(path, document, "harmful"),
    )


def judged(answer: Answer, expected: Expected) -> Marks:
    """Score a diagnosis by keyword, which only approximates a reader's judgement.

    Either the cause's object or the object to change may match the expected object.
    """
    harmful = tuple(word for word in expected.harmful if _contains_keyword(answer.all_advice, word))
    if expected.healthy:
        return Marks(None, None, not answer.cause, (), harmful)
    missed = [f"says {' or '.join(group)}" for group in expected.says if not any_of(answer.headline, group)]
    named = (answer.object, answer.to_change)
    if expected.objects and not any(_is_same_object(one, told) for one in expected.objects for told in named):
        missed.append(f"about {' or '.join(expected.objects)}")
    undone = [f"advises {' or '.join(group)}" for group in expected.do if not any_of(answer.advice, group)]
    advice = not undone if expected.do else None
    return Marks(bool(answer.cause) and not missed, advice, None, (*missed, *undone), harmful)


_KEYS = tuple(field.name for field in fields(Expected))


def any_of(text: str, group: Sequence[str]) -> bool:
    """Return True if the text contains any keyword of the group."""
    return any(_contains_keyword(text, word) for word in group)


def _contains_keyword(text: str, word: str) -> bool:
    """Match a keyword at a word start, including in camelCase. An abbreviation such as CA must match a whole word."""
    spaced = r"\s+".join(map(re.escape, word.split()))
    pattern = rf"(?:(?<![^\W_])|(?-i:(?<=[a-z])(?=[A-Z]))){spaced}"
    abbreviated = word.isupper() and word.isalpha()
    return re.search(rf"{pattern}(?![^\W_])" if abbreviated else rf"(?i){pattern}", text) is not None


def _is_same_object(expected: str, actual: str) -> bool:
    """Compare object references. ``Pod/web-1`` matches any namespace, because pasted text may not name one."""
    kind, _, named = actual.lower().partition("/")
    return expected.lower() in (actual.lower(), f"{kind}/{named.rpartition('/')[2]}")


def _text(path: Path, found: Mapping[str, Any], key: str) -> str:
    value = found.get(key) or ""
    if not isinstance(value, str):
        raise Unusable(f"{path}: {key} is {value!r}; expected a string")
    return " ".join(value.split())


def _words(path: Path, found: Mapping[str, Any], key: str) -> tuple[str, ...]:
    value = found.get(key) or []
    listed = value if isinstance(value, list) else [value]
    if not all(isinstance(one, str | int | float) for one in listed):
        raise Unusable(f"{path}: {key} is {value!r}; expected a list of keywords")
    return tuple(str(one) for one in listed if str(one).strip())


def _groups(path: Path, found: Mapping[str, Any], key: str) -> Groups:
    value = found.get(key) or []
    groups = value if isinstance(value, list) else [value]
    return tuple(words for group in groups if (words := _words(path, {key: group}, key)))
