"""Times as kubectl prints them: in full, or how long ago."""

import re
from datetime import datetime, timedelta

from incident_commander._facts.logs.times import find_time

_UNITS = {"y": 365 * 86400, "d": 86400, "h": 3600, "m": 60, "s": 1}
_AGO = re.compile(r"(?:\d+y)?(?:\d+d)?(?:\d+h)?(?:\d+m)?(?:\d+s)?")
_PART = re.compile(r"(\d+)([ydhms])")


def parse_age(text: str) -> timedelta | None:
    """Parse an age such as ``3d20h`` (apimachinery's HumanDuration). Return None for ``<unknown>`` and similar."""
    if not text or _AGO.fullmatch(text) is None:
        return None
    return timedelta(seconds=sum(int(n[:6]) * _UNITS[unit] for n, unit in _PART.findall(text)))


def normalise_timestamp(text: str) -> str | None:
    """Convert ``Tue, 22 Dec 2026 13:10:29 +0000`` to RFC 3339. Return None for invalid or zero times."""
    at = find_time(text.encode("ascii", "replace"))
    return format_timestamp(at) if at is not None and at.year > 1 else None


def format_timestamp(at: datetime) -> str:
    """Format a UTC time as RFC 3339."""
    return at.strftime("%Y-%m-%dT%H:%M:%SZ")
