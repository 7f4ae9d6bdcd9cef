"""The types that kubectl gives to unquoted YAML scalars and to keys (go-yaml v2, through sigs.k8s.io/yaml)."""

import math
import re
from decimal import Decimal

import yaml

Scalar = str | int | float | bool | None

_WORDS = {
    spelling: value
    for words, value in (("y yes true on", True), ("n no false off", False), ("~ null", None))
    for word in words.split()
    for spelling in (word, word.title(), word.upper())
} | {"": None}
_NOT_FINITE = re.compile(r"[-+]?\.(inf|Inf|INF)|\.(nan|NaN|NAN)")
_INTEGER = re.compile(r"[-+]?(0[xX][0-9a-fA-F]+|0[oO][0-7]+|0[bB][01]+|(?P<octal>0[0-7]*)|[1-9][0-9]{0,19})")
_FLOAT = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?")
_FRACTION = re.compile(r"\.[0-9]+(_[0-9]+)*([eE][-+]?[0-9]+(_[0-9]+)*)?")
_YAML_1_1 = yaml.resolver.Resolver()


def resolve_scalar(text: str) -> Scalar:
    """Return the value of an unquoted scalar. Dates and base-60 numbers such as ``12:30`` are strings."""
    if text in _WORDS:
        return _WORDS[text]
    if _NOT_FINITE.fullmatch(text):
        return float(text.replace(".", ""))
    if text[0] not in "+-0123456789" and not _FRACTION.fullmatch(text):
        return text
    digits = re.sub("^0b([-+])", r"\g<1>0b", text.replace("_", ""))  # go-yaml also accepts a sign after 0b.
    if match := _INTEGER.fullmatch(digits):
        number = int(digits, 8 if match["octal"] else 0)
        if -(2**63) <= number < (2**63 if digits[0] == "+" else 2**64):
            return number
    return float(digits) if _FLOAT.fullmatch(digits) and math.isfinite(float(digits)) else text


def resolve_stored_scalar(text: str) -> Scalar:
    """Like ``resolve_scalar``, but keep the strings that PyYAML writes without quotes, such as ``y`` and ``12e345``.

    This project's exports, and stored patches, rely on that.
    """
    tag = _YAML_1_1.resolve(yaml.ScalarNode, text, (True, False))
    return text if tag == _YAML_1_1.DEFAULT_SCALAR_TAG else resolve_scalar(text)


def convert_float(number: float) -> int | float:
    """Return a whole number as an integer, as Go's JSON does. Raises ``ValueError`` for infinity and NaN."""
    if not math.isfinite(number):
        raise ValueError("a number is out of range")
    return int(Decimal(repr(number))) if number.is_integer() and abs(number) < 2**63 else number


def format_key(key: object) -> str:
    """Return a mapping's key as a string. Raises ``ValueError`` for null and for collections."""
    if isinstance(key, str):
        return key
    if isinstance(key, int):
        return str(key).lower()
    if isinstance(key, float):
        return f"{key:g}"
    raise ValueError(
        "a key is null" if key is None else "'{{' starts a mapping; quote the value, or render the template first"
    )
