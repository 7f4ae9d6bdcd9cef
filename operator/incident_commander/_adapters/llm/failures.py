"""The meaning of a provider's error response."""

import re

from incident_commander.errors import ModelFailure

_MAX_ERROR_LENGTH = 300
_FAILURES = {
    400: ModelFailure.PARAMETER,
    401: ModelFailure.KEY,
    402: ModelFailure.QUOTA,
    403: ModelFailure.KEY,
    404: ModelFailure.MODEL,
    413: ModelFailure.CONTEXT_WINDOW,
    422: ModelFailure.PARAMETER,
    429: ModelFailure.TRANSIENT,
    501: ModelFailure.PARAMETER,
}
_MESSAGES = (
    (400, r"context (size|length|window)|(input|prompt) is too long", ModelFailure.CONTEXT_WINDOW),
    (400, r"model identifier is invalid|invalid model", ModelFailure.MODEL),
    (400, r"valid API key", ModelFailure.KEY),
    (429, r"insufficient_quota", ModelFailure.QUOTA),
    (0, r"locate credentials", ModelFailure.KEY),
)
"""Failures that only the message distinguishes from others with the same status. Status 0 means no response."""


def classify_error(status: int, message: str) -> ModelFailure:
    """Return the meaning of an HTTP error status and its message."""
    for known_status, pattern, failure in _MESSAGES:
        if status == known_status and re.search(pattern, message, re.IGNORECASE):
            return failure
    return _FAILURES.get(status, ModelFailure.TRANSIENT if status >= 500 else ModelFailure.OTHER)


def quote_error(text: str, key: str) -> str:
    """Return the beginning of a provider's error message on one line, without the API key, which some repeat."""
    return " ".join((text.replace(key, "[API key]") if key else text).split())[:_MAX_ERROR_LENGTH]
