"""Search megabytes of an earlier log for the errors of its tail, without parsing the other lines. Pure."""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice

from incident_commander._facts.logs.errors import get_severity, reports_failure
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.snapshot.evidence import Log

_MAX_SHAPES, _MAX_PHRASES, _MAX_MATCHES = 300, 16, 30
_HEX_DIGITS = b"0123456789abcdef"
_PHRASE = re.compile(r"\b[^\W\d]+(?:[ ,.'/-]+[^\W\d]+)*\b")
"""Words without a number or identifier among them."""


def list_error_phrases(tails: Iterable[Log]) -> list[str]:
    """Return a constant phrase from each distinct error or warning."""
    shapes = {line.encode(errors="replace").translate(None, _HEX_DIGITS): line for log in tails for line in log.lines}
    lines = sorted(shapes.values(), key=get_severity, reverse=True)[:_MAX_SHAPES]
    errors = (line for line in lines if get_severity(line) >= Level.WARN or reports_failure(line))
    phrases = (max((p for p in _PHRASE.findall(extract_message(e)) if p in e), key=len, default="") for e in errors)
    return list(dict.fromkeys(filter(None, phrases)))[:_MAX_PHRASES]


def search_lines(text: str, start: int, phrases: Sequence[str]) -> tuple[list[str], tuple[str, ...]]:
    """Return the whole lines after an offset that have a phrase, and the phrases for which they are complete.

    A frequent phrase is given up, since a short window shows its rate. The first and last line mark the period.
    """
    first, end = text.find("\n", start) + 1, text.rfind("\n")
    if not 0 < first < end:
        return [], ()
    starts, searched = {first, text.rfind("\n", 0, end) + 1}, []
    for phrase in phrases:
        matches = list(islice(_iter_line_starts(text, phrase, first, end), _MAX_MATCHES + 1))
        if len(matches) <= _MAX_MATCHES:
            starts.update(matches)
            searched.append(phrase)
    return [text[at : text.index("\n", at)] for at in sorted(starts)], tuple(searched)


def _iter_line_starts(text: str, phrase: str, start: int, end: int) -> Iterator[int]:
    while (at := text.find(phrase, start, end)) >= 0:
        yield text.rfind("\n", 0, at) + 1
        start = text.index("\n", at)
