"""Detect progress counters in a log."""

import re
from collections.abc import Sequence

_PROGRESS = re.compile(r"\b(?P<done>\d{1,9}) ?(?:/|of) ?(?P<all>\d{1,9})\b|(?<![\d.])(?P<percent>\d{1,2}) ?%")
_RETRY = re.compile(r"\b(?:attempts?|retry|retries|retrying|tries)\b", re.IGNORECASE)
_MAX_TAIL_LINES = 40


def find_progress_line(lines: Sequence[str]) -> str:
    """Return the last progress line if the counter is advancing and incomplete, otherwise an empty string."""
    work = (line for line in lines[-_MAX_TAIL_LINES:] if not _RETRY.search(line[:500]))  # A retry is no progress.
    matches = [(line, m) for line in work for m in _PROGRESS.finditer(line[:500]) if m["all"] != "0"]
    ratios = [int(m["done"]) / int(m["all"]) if m["all"] else int(m["percent"]) / 100 for _, m in matches]
    is_advancing = len(ratios) > 1 and ratios == sorted(ratios) and ratios[0] < ratios[-1] < 1
    return matches[-1][0] if is_advancing else ""
