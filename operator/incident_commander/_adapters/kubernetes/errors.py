"""Mapping of API server responses to ``ClusterError`` types."""

import json
import re
from collections.abc import Mapping
from typing import Any

from incident_commander import errors
from incident_commander.api.names import GROUP

_DEFAULT_RETRY_SECONDS = 1.0
_MAX_MESSAGE_LENGTH = 1000
_UNAPPLIED_PATCH = "the server rejected our request due to an error in our request"
"""The kube-apiserver message for any failed JSON Patch, whether a ``test`` failed or a path is missing."""


def error_from_response(
    request: str, status: int, headers: Mapping[str, str], body: bytes, *, guarded: bool = False
) -> errors.ClusterError:
    """Return the error for an HTTP status of 400 or higher.

    ``request`` prefixes the message ("PATCH /apis/..."). ``guarded`` marks a JSON Patch with ``test`` operations, whose
    failure means that the object changed since it was read.
    """
    api_status = parse_status_object(body)
    reason = str(api_status.get("reason") or "Unknown")
    message = f"{request}: {status} {reason}: {_extract_message(api_status, body)}"
    if status == 429 and _has_cause(api_status, "DisruptionBudget"):
        return errors.DisruptionRefused(message)
    if status == 429 or (status == 503 and "Retry-After" in headers):
        return errors.Throttled(message, retry_after=_retry_after(headers, api_status))
    if status == 404 and not api_status and f"/apis/{GROUP}/" in request:
        return errors.NotFound(f"{message}; its CRD is not installed: incident-commander crds apply")
    if status == 404:
        return errors.NotFound(message)
    if status == 409:
        return errors.AlreadyExists(message) if reason == "AlreadyExists" else errors.Conflict(message, reason=reason)
    if status == 410:
        return errors.Conflict(message, status=410, reason="Expired")
    if status in (401, 403):
        return errors.Forbidden(message, status=status, reason=reason)
    if status >= 500:
        return errors.Unavailable(message, status=status, reason=reason)
    if guarded and _patch_did_not_apply(api_status):
        return errors.Conflict(message, status=status, reason="PreconditionFailed")
    return errors.Invalid(message, status=status, reason=reason)


def _patch_did_not_apply(api_status: Mapping[str, Any]) -> bool:
    """Return True if a ``Status`` reports a JSON Patch that could not be applied, such as a failed ``test``."""
    message = str(api_status.get("message", ""))
    return _UNAPPLIED_PATCH in message or ("testing" in message and "failed" in message)


def _has_cause(api_status: Mapping[str, Any], reason: str) -> bool:
    """Return True if ``Status.details.causes`` includes the reason."""
    details = api_status.get("details")
    causes = details.get("causes") if isinstance(details, dict) else None
    return any(isinstance(cause, dict) and cause.get("reason") == reason for cause in causes or ())


def parse_status_object(body: bytes) -> dict[str, Any]:
    """Parse a ``Status`` object. Return an empty dict for other bodies, such as proxied responses."""
    try:
        document = json.loads(body)
    except ValueError:
        return {}
    return document if isinstance(document, dict) and document.get("kind") == "Status" else {}


def _extract_message(api_status: Mapping[str, Any], body: bytes) -> str:
    text = str(api_status.get("message") or body.decode("utf-8", "replace").strip() or "no message")
    # If a patched object cannot be decoded, the message quotes all of it, with any credentials, before the cause.
    text = re.sub(r'patch: Invalid value: "(?:[^"\\]|\\.)*+": ', "patch: ", text)
    return text if len(text) <= _MAX_MESSAGE_LENGTH else text[:_MAX_MESSAGE_LENGTH] + "…"


def _retry_after(headers: Mapping[str, str], api_status: Mapping[str, Any]) -> float:
    """Return the retry delay in seconds. An HTTP date, which kube-apiserver never sends, gives the default."""
    details = api_status.get("details")
    value = headers.get("Retry-After") or (details.get("retryAfterSeconds") if isinstance(details, dict) else None)
    try:
        return max(0.0, float(value)) if value is not None else _DEFAULT_RETRY_SECONDS
    except TypeError, ValueError:
        return _DEFAULT_RETRY_SECONDS
