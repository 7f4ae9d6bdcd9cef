"""Parse timestamps in common log formats."""

import re
from datetime import UTC, datetime, timedelta, timezone

from incident_commander._lazy_regex import compile_lazily

_MONTHS = {
    name: number
    for number, name in enumerate(
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"], start=1
    )
}
_CLOCK = r"(?P<h>\d{2}):(?P<m>\d{2}):(?P<s>\d{2})(?:[.,](?P<f>\d{1,9}))?"
_ZONE = r"\s?(?P<z>Z|UTC|GMT|[+-]\d{2}:?\d{2})?"
_FORMS = tuple(
    re.compile(form)
    for form in (
        rf"(?P<Y>\d{{4}})[-/](?P<M>\d{{2}})[-/](?P<D>\d{{2}})[T ]{_CLOCK}{_ZONE}",
        rf"(?P<D>\d{{1,2}})[-/ ](?P<B>[A-Z][a-z]{{2}})[-/ ](?P<Y>\d{{4}})[: ]{_CLOCK}{_ZONE}",
    )
)
_CTIME = compile_lazily(rf"(?P<B>[A-Z][a-z]{{2}}) {{1,2}}(?P<D>\d{{1,2}}) {_CLOCK}{_ZONE} (?P<Y>20\d{{2}})\b")
"""The format of C's asctime, date(1) and Apache's error log."""
_EPOCH = re.compile(r'"?(?:ts|time|timestamp|@timestamp|t)"?[=:]\s?"?(?P<e>\d{10}(?:\d{3}|\d{6}|\d{9})?(?:\.\d+)?)\b')
_MAX_SEARCH_BYTES = 600


def find_time(line: bytes) -> datetime | None:
    """Return the first timestamp near the start of a line, or None if none includes a year.

    A timestamp without a time zone is taken as UTC, the default in containers.
    """
    match = _find_timestamp(line)
    if match is None:
        return None
    return parse_epoch(float(match["e"])) if match.re is _EPOCH else _parse_timestamp(match)


def has_time_zone(line: bytes) -> bool:
    """Return True if the line's timestamp has an explicit time zone or is a Unix time."""
    match = _find_timestamp(line)
    return match is not None and (match.re is _EPOCH or bool(match["z"]))


def _find_timestamp(line: bytes) -> re.Match[str] | None:
    text = line[:_MAX_SEARCH_BYTES].decode("ascii", "replace")
    matches = [match for form in _FORMS if (match := form.search(text)) is not None]
    return min(matches, key=lambda match: match.start()) if matches else _EPOCH.search(text) or _CTIME.search(text)


def parse_epoch(number: float) -> datetime | None:
    """Convert a Unix time, inferring its unit (s, ms, µs or ns) from its magnitude."""
    for unit in (1.0, 1e3, 1e6, 1e9):
        if 1e8 <= number / unit < 1e10:
            return datetime.fromtimestamp(number / unit, UTC)
    return None


def _parse_timestamp(match: re.Match[str]) -> datetime | None:
    part = match.groupdict()
    month = int(part["M"]) if part.get("M") else _MONTHS.get(part["B"], 0)
    micro = int((part["f"] or "0")[:6].ljust(6, "0"))
    clock = (int(part["h"]), int(part["m"]), int(part["s"]), micro)
    try:
        return datetime(int(part["Y"]), month, int(part["D"]), *clock, tzinfo=_parse_zone(part["z"])).astimezone(UTC)
    except ValueError, OverflowError:
        return None


def _parse_zone(text: str | None) -> timezone:
    if not text or text[0] not in "+-":
        return UTC
    digits = text[1:].replace(":", "")
    shift = timedelta(hours=int(digits[:2]), minutes=int(digits[2:]))
    return timezone(-shift if text[0] == "-" else shift)
