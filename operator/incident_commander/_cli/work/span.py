"""Parse durations such as 30m, 2h and 1d."""

import re
from datetime import timedelta

from incident_commander._cli.work.failure import CommandError, ExitCode

_UNITS = {"s": "seconds", "m": "minutes", "h": "hours", "d": "days"}


def parse_duration_option(text: str, option: str, operation: str) -> timedelta:
    """Parse a duration option. Raises ``CommandError`` for the operation ``operation``."""
    match = re.fullmatch(r"(\d{1,6})([smhd])", text.strip())
    if match is None:
        advice = f"use for example {option} 30m, 2h or 1d; the units are s, m, h and d"
        raise CommandError(operation, f"invalid duration {text!r} for {option}", advice, ExitCode.USAGE)
    return timedelta(**{_UNITS[match[2]]: int(match[1])})
