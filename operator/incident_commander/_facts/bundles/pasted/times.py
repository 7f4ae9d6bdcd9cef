"""Times as kubectl prints them: in full, or how long ago."""

from datetime import datetime, timedelta

from incident_commander._facts.logs.times import find_time
from incident_commander.api.duration import parse_duration


def parse_age(text: str) -> timedelta | None:
    """Parse an age such as ``3d20h`` (apimachinery's HumanDuration). Return None for ``<unknown>`` and similar."""
    try:
        return parse_duration(text)
    except ValueError:
        return None


def normalise_timestamp(text: str) -> str | None:
    """Convert ``Tue, 22 Dec 2026 13:10:29 +0000`` to RFC 3339. Return None for invalid or zero times."""
    at = find_time(text.encode("ascii", "replace"))
    return format_timestamp(at) if at is not None and at.year > 1 else None


def format_timestamp(at: datetime) -> str:
    """Format a UTC time as RFC 3339."""
    return at.strftime("%Y-%m-%dT%H:%M:%SZ")
