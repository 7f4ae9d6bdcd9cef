"""Durations as Prometheus and kubectl write them, such as ``90s``, ``1h30m`` or ``3d20h``."""

import re
from datetime import timedelta

_UNIT_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 7 * 86400, "y": 365 * 86400}
_PART = re.compile(rf"([0-9]+(?:\.[0-9]+)?)({'|'.join(_UNIT_SECONDS)})")
_DURATION = re.compile(f"(?:{_PART.pattern})+")
_MAX_YEARS = 1000
"""Adding a longer duration to a date, or subtracting it, could overflow."""


def parse_duration(text: str) -> timedelta:
    """Parse a duration. Raises ``ValueError``."""
    if not _DURATION.fullmatch(text):
        raise ValueError(f"{text!r} is not a duration, such as 5m")
    seconds = sum(float(number) * _UNIT_SECONDS[unit] for number, unit in _PART.findall(text))
    if seconds > _MAX_YEARS * _UNIT_SECONDS["y"]:
        raise ValueError(f"{text!r} is longer than {_MAX_YEARS} years")
    return timedelta(seconds=seconds)
