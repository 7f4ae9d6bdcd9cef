"""Check the times, numbers and names in a model's sentence against the data that it quotes. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator

from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander._reporting.llm import orders, wording

_TIMESTAMP = re.compile(r"\d{4}-\d\d-\d\dT?|(?<![\d.])\d?\d:\d\d(?::\d\d(?:[.,]\d+)?)?Z?(?!\d)")
_MONTHS = "January|February|March|April|May|June|July|August|September|October|November|December"
_DAY = r"(\d\d?)(?:st|nd|rd|th)?"
_DATE = re.compile(rf"\b(?:{_DAY} ({_MONTHS})|({_MONTHS}) {_DAY})(?:,? (\d{{4}}))?\b")
_SMALL_NUMBERS = "two|three|four|five|six|seven|eight|nine|ten|eleven|twelve"
_VALUES = {word: str(value) for value, word in enumerate(_SMALL_NUMBERS.split("|"), 2)}
_LARGE_NUMBER = re.compile(
    r"\b(?:(?:twen|thir|fou?r|fif|six|seven|eigh|nine)(?:teen|ty)|(?:dozen|hundred|thousand|[mb]illion)s?)\b"
)
_ADJECTIVES = (
    r"new|newest|old|same|other|first|second|last|latest|previous|current|only|whole|main|init|upstream|downstream|"
    r"(?:un)?(?:healthy|ready)|slow|wrong|failing|crashing|running|pending|existing|missing|remaining|calling|\w+ed"
)
_NAME_BEFORE_KIND = re.compile(
    rf"\bthe (?!(?:{_ADJECTIVES}) )([a-z]+) (?:service|deployment|statefulset|pod|container|database|namespace)s?\b"
)
_WORKLOAD_PREFIXES = tuple(f"{kind.kind}/" for kind in LONG_RUNNING_KINDS)


def find_sentence_flaw(sentence: str, facts: str, refs: Collection[str]) -> str:
    """Return why a sentence must be dropped, or an empty string. ``refs`` are the existing objects."""
    if wrong := next(_iter_unsupported(sentence, facts, refs), ""):
        return f"names {wrong}, which is not in the cited facts"
    return wording.find_flaw(_normalise_numbers(sentence), _normalise_numbers(facts)) or orders.find_objection(sentence)


def _iter_unsupported(sentence: str, facts: str, refs: Collection[str]) -> Iterator[str]:
    """Yield the times, and the names and numbers written as plain words, that the facts lack."""
    yield from (time for time in _TIMESTAMP.findall(sentence) if time.rstrip("TZ") not in facts)
    for date in _DATE.finditer(sentence):
        month = _MONTHS.split("|").index(date[2] or date[3]) + 1
        if date[0] not in facts and f"{date[5] or ''}-{month:02}-{int(date[1] or date[4]):02}" not in facts:
            yield date[0]
    workloads = {ref.rpartition("/")[2] for ref in refs if ref.startswith(_WORKLOAD_PREFIXES)}
    text = sentence.lower()
    words = [word for word in re.findall(r"[\w-]+", text) if word in workloads]
    words += _NAME_BEFORE_KIND.findall(text) + _LARGE_NUMBER.findall(text)
    yield from (word for word in words if word not in facts.lower())


def _normalise_numbers(text: str) -> str:
    """Write small numbers as digits. Remove times, whose digits would support almost any small number."""
    text = _DATE.sub(" ", _TIMESTAMP.sub(" ", text))
    return re.sub(r"[\w-]+", lambda word: _VALUES.get(word[0].lower(), word[0]), text)
