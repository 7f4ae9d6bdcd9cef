"""Parsers for the values of action parameters. Each raises ``ValueError`` with advice on what to write instead."""

from collections.abc import Callable
from decimal import Decimal

from incident_commander.api.quantity import parse_quantity

_MAX_DIGITS = 9
MIN_MEMORY_LIMIT = "6Mi"
"""The smallest limit that Docker accepts, because the container runtime itself needs that much to start a process."""


def parse_count(text: str) -> int:
    """Parse a non-negative integer without a sign."""
    if not _is_unsigned_integer(text):
        raise ValueError("write a whole number without a sign, for example 3")
    return int(text)


def parse_increment(text: str) -> int:
    """Parse the number of replicas to add."""
    if not _is_unsigned_integer(text) or int(text) == 0:
        raise ValueError("write a whole number above zero without a sign, for example 1")
    return int(text)


def parse_percent(text: str) -> int:
    """Parse an increase in percent, which at most doubles a value."""
    if not _is_unsigned_integer(text) or not 1 <= int(text) <= 100:
        raise ValueError("write a whole number from 1 to 100 without + or %, for example 25")
    return int(text)


def parse_amount(text: str) -> Decimal:
    """Parse a positive quantity. Kubernetes ignores a leading plus sign, but an author means an increase by it."""
    advice = "write the new total as a quantity above zero without a sign, for example 500m, 2, 512Mi or 1.5Gi"
    try:
        amount = parse_quantity(text)
    except ValueError:
        raise ValueError(advice) from None
    if amount <= 0 or text.startswith("+"):
        raise ValueError(advice)
    return amount


def parse_memory(text: str, minimum: str = MIN_MEMORY_LIMIT) -> Decimal:
    """Parse an amount of memory, and refuse one so small that its unit must be missing or wrong."""
    if (amount := parse_amount(text)) < parse_quantity(minimum):
        raise ValueError(f"write at least {minimum}, for example 512Mi; without a unit it means bytes, and m is not Mi")
    return amount


def build_choice_parser(*choices: str) -> Callable[[str], str]:
    """Return a parser that accepts only the given values."""

    def parse(text: str) -> str:
        if text not in choices:
            raise ValueError(f"write {' or '.join(choices)}")
        return text

    return parse


def _is_unsigned_integer(text: str) -> bool:
    return text.isascii() and text.isdigit() and len(text) <= _MAX_DIGITS
