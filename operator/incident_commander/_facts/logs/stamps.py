"""Separate the timestamps that the kubelet adds on request (``kubectl logs --timestamps``) from log text."""

import re
from collections.abc import Sequence
from datetime import datetime

_PREFIX = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}(?:Z|[+-]\d\d:\d\d)(?: |$)")
_STAMP_START = re.compile(rb"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d")
"""Virtual kubelets differ in the precision that follows."""


def is_stamped(response: bytes, *, is_cut: bool) -> bool:
    """Return True if a response is empty, or begins and ends with a stamped line. A cut last line is exempt."""
    last_line = response.rstrip(b"\n").rpartition(b"\n")[2]
    return not response or bool(_STAMP_START.match(response) and (is_cut or _STAMP_START.match(last_line)))


def split_stamp(line: str) -> tuple[str, str]:
    """Return the line's kubelet prefix, which may be empty, and the rest."""
    end = match.end() if (match := _PREFIX.match(line)) else 0
    return line[:end], line[end:]


def strip_stamps(lines: Sequence[str]) -> tuple[Sequence[str], list[float]]:
    """Return the lines without kubelet prefixes, and their Unix times.

    If any non-empty line lacks a prefix, the application wrote the timestamps: nothing is stripped and no times are
    returned. The first line is exempt, because a byte limit may have cut it.
    """
    texts, times = [], list[float]()
    for index, line in enumerate(lines):
        prefix, text = split_stamp(line)
        texts.append(text)
        try:
            times.append(datetime.fromisoformat(prefix.rstrip()).timestamp())
        except ValueError:
            if index and line:
                return lines, []
            times += times[-1:]
    return (texts, times[:1] * (len(texts) - len(times)) + times) if times else (lines, [])
