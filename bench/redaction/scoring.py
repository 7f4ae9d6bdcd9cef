"""Compare a sample with its redacted files. Pure."""

import re
from collections import Counter
from collections.abc import Mapping

from bench.redaction.corpus import Sample, Secret

_MIN_LEAK_LENGTH = 6
_SETTING = re.compile(r"\s*+(?![#;*]|--|//|/\*|<!--)\S*?\w\S*?[\s=:]+\S*\w")
"""A line with a name and a value that is not a comment."""


def list_leaks(sample: Sample, redacted: Mapping[str, str]) -> list[Secret]:
    """Return the secrets of which six consecutive characters remain."""
    original, output = "\n".join(sample.original.values()), "\n".join(redacted.values())

    def is_leaked(value: str) -> bool:
        parts = (value[start : start + _MIN_LEAK_LENGTH] for start in range(len(value) - _MIN_LEAK_LENGTH + 1))
        return any(part in output and part not in original for part in parts)

    return [secret for secret in sample.secrets if is_leaked(secret.value)]


def list_settings(text: str) -> list[str]:
    """Return the lines that set a value. All count as harmless, even a package's example password."""
    return [line for line in text.split("\n") if _SETTING.match(line)]


def list_hidden_settings(sample: Sample, redacted: Mapping[str, str]) -> list[str]:
    """Return the package's own settings that were changed in any way."""
    return [
        line
        for key, text in sample.original.items()
        for line in (Counter(list_settings(text)) - Counter(redacted[key].split("\n"))).elements()
    ]
