"""Kubernetes quantities (``500m``, ``1.5Gi``): exact parsing and formatting without floats.

Syntax: apimachinery ``pkg/api/resource`` ("Quantity"): a signed decimal number, then a binary suffix, a
decimal suffix, or an exponent.
"""

import re
from decimal import ROUND_CEILING, Decimal
from functools import lru_cache

_SYNTAX = re.compile(
    r"(?P<number>[+-]?(?:\d{1,40}(?:\.\d{0,40})?|\.\d{1,40}))"
    r"(?:(?P<suffix>[KMGTPE]i|[numkMGTPE])|[eE](?P<exponent>[+-]?\d{1,2}))?"
)
_BINARY = {"Ki": 1, "Mi": 2, "Gi": 3, "Ti": 4, "Pi": 5, "Ei": 6}
_DECIMAL = {"n": -9, "u": -6, "m": -3, "k": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18}
_MILLI = Decimal(1000)
_UNITS = ("", "Ki", "Mi", "Gi", "Ti")


@lru_cache(maxsize=1024)
def parse_quantity(text: str) -> Decimal:
    """Parse a quantity into its base unit (bytes, cores or a count). Raises ``ValueError`` if it is invalid."""
    match = _SYNTAX.fullmatch(text)
    if match is None or not text.isascii():
        raise ValueError(f"{text[:64]!r} is not a Kubernetes quantity; write for example 500m, 2, 512Mi or 1.5Gi")
    number = Decimal(match["number"])
    if match["suffix"] in _BINARY:
        return number * Decimal(1024) ** _BINARY[match["suffix"]]
    exponent = _DECIMAL[match["suffix"]] if match["suffix"] else int(match["exponent"] or 0)
    return number.scaleb(exponent)


def format_memory(size: int) -> str:
    """Format bytes in the largest binary unit that is exact: ``512Mi``, ``1536Mi``, ``1Gi``, ``1000``."""
    for suffix, power in reversed(_BINARY.items()):
        unit: int = 1024**power
        if size and size % unit == 0:
            return f"{size // unit}{suffix}"
    return str(size)


def format_cpu(cores: Decimal) -> str:
    """Format cores, rounded up to whole millicores as the API server does: ``250m``, ``2``, ``1500m``."""
    milli = int((cores * _MILLI).to_integral_value(ROUND_CEILING))
    return f"{milli}m" if milli % 1000 else str(milli // 1000)


def humanize_bytes(size: float) -> str:
    """Format bytes for display, with three significant digits and a binary unit."""
    amount, unit = abs(size), 0
    while amount >= 1000 and unit < len(_UNITS) - 1:
        amount, unit = amount / 1024, unit + 1
    sign = "-" if size < 0 else ""
    return f"{sign}{amount:.3g}{_UNITS[unit]}" if amount < 999.5 else f"{sign}{amount:.0f}{_UNITS[unit]}"
