"""Shared helpers for the AWS audit sinks."""

import re
from typing import Any

from incident_commander._adapters import aws
from incident_commander._core.ports import Options
from incident_commander.errors import ConfigurationError, NotDelivered

_TIMEOUT_SECONDS = 10.0
_PERMANENT_ERROR_CODES = frozenset(
    {"ValidationException", "InvalidArgument", "InvalidArgumentException", "EntityTooLarge"}
)
"""Errors caused by the event itself.

Others, such as a missing IAM permission or table, can be fixed and are retried.
"""
REGION = re.compile(r"[a-z]{2,4}(-[a-z]+)+-\d{1,2}", re.ASCII)


async def call(
    options: Options,
    service: str,
    region: str,
    operation: str,
    *,
    ignored_codes: frozenset[str] = frozenset(),
    read: aws.Read = dict,
    **arguments: Any,
) -> dict[str, Any] | None:
    """Send a request and return the response, or None if the error code is in ``ignored_codes``.

    Raises ``NotDelivered``. For ``read``, see ``aws.request``.
    """
    try:
        return await aws.request(options, service, region, operation, arguments, seconds=_TIMEOUT_SECONDS, read=read)
    except aws.ServiceError as error:
        if error.code in ignored_codes:
            return None
        raise NotDelivered(str(error), final=error.code in _PERMANENT_ERROR_CODES) from error


def parse_arn(options: Options, name: str, service: str, kind: str) -> tuple[str, str]:
    """Return the ARN in an option and its region. Raises ``ConfigurationError``."""
    value = options.get(name, "")
    match = re.fullmatch(rf"arn:[a-z-]+:{service}:([a-z0-9-]+):\d{{12}}:{kind}/[\w.-]{{1,255}}", value, re.ASCII)
    if match is None:
        example = f"arn:aws:{service}:eu-central-1:123456789012:{kind}/incidents"
        raise ConfigurationError(f"{name} is {value!r}; it must be an ARN such as {example}")
    return value, match[1]
