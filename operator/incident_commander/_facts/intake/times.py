"""Parsing of the timestamp formats that alert senders use.

RFC 3339 with or without fractions and zone, seconds to nanoseconds since 1970, what Go prints for a time
(``2026-01-31 12:00:00.5 +0100 CET m=+3.2``), and the dates of HTTP and mail.
"""

import re
from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime

UNKNOWN_START = datetime(1970, 1, 1, tzinfo=UTC)
"""A placeholder for a missing or unparsable start time, stable across repeated deliveries."""
_MAX_LENGTH = 64
_NUMBER = re.compile(r"[0-9]{9,19}(\.[0-9]+)?")
_GO = re.compile(r"(\S+ \S+) ([+-][0-9]{4})( .*)?")
_UNIT_THRESHOLDS = (1e17, 1e14, 1e11)
"""The smallest Unix times read as nanoseconds, microseconds and milliseconds. Lower values are seconds."""


def read_time(value: object) -> datetime | None:
    """Parse a timestamp to millisecond precision. Return None if it is invalid or Go's zero time.

    A time without a zone is assumed to be UTC (see ``has_zone``).
    """
    moment = _parse_value(value)
    if moment is None:
        return None
    try:
        moment = (moment if moment.tzinfo is not None else moment.replace(tzinfo=UTC)).astimezone(UTC)
    except OverflowError:
        return None
    return moment.replace(microsecond=moment.microsecond // 1000 * 1000) if moment > UNKNOWN_START else None


def has_zone(value: object) -> bool:
    """Return False if the value is a valid timestamp without a time zone."""
    moment = _parse_value(value)
    return moment is None or moment.tzinfo is not None


def _parse_value(value: object) -> datetime | None:
    if isinstance(value, str):
        return _parse_text(value[:_MAX_LENGTH].split("[", 1)[0].strip())  # Java adds the name of the zone in brackets
    if isinstance(value, (int, float)) and not isinstance(value, bool):
        return _parse_unix_time(float(value))
    return None


def _parse_text(text: str) -> datetime | None:
    """Parse an ISO 8601, Unix, Go or HTTP timestamp, or return None."""
    text = text.replace("/", "-") if text[4:5] == "/" else text
    try:
        return datetime.fromisoformat(text.upper())
    except ValueError:
        pass
    if _NUMBER.fullmatch(text):
        return _parse_unix_time(float(text))
    try:
        if go := _GO.fullmatch(text):
            return datetime.fromisoformat(go[1] + go[2])
        return parsedate_to_datetime(text)
    except ValueError, OverflowError:
        return None


def _parse_unix_time(number: float) -> datetime | None:
    """Convert a Unix time, inferring its unit (seconds to nanoseconds) from its magnitude."""
    for power, threshold in zip((9, 6, 3), _UNIT_THRESHOLDS, strict=True):
        if number >= threshold:
            number /= 10**power
            break
    try:
        return UNKNOWN_START + timedelta(seconds=number)
    except OverflowError, ValueError:
        return None
