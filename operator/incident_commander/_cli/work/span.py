"""Options that take a duration, such as 30m, 2h or 1d."""

from datetime import timedelta

from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander.api.duration import parse_duration


def parse_duration_option(text: str, option: str, operation: str) -> timedelta:
    """Parse a duration option. Raises ``CommandError`` for the operation ``operation``."""
    try:
        return parse_duration(text.strip())
    except ValueError as error:
        advice = f"use for example {option} 30m, 1h30m or 1d; the units are s, m, h, d, w and y"
        raise CommandError(operation, f"{option}: {error}", advice, ExitCode.USAGE) from None
