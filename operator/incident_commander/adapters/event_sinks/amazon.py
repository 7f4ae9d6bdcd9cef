"""Audit events in Amazon's services. The service models of botocore say what requests look like."""

from __future__ import annotations

import re
from typing import Any

from incident_commander.adapters import aws
from incident_commander.errors import ConfigurationError, NotDelivered
from incident_commander.ports import Options

_SECONDS = 10.0
_NEVER = frozenset({"ValidationException", "InvalidArgument", "InvalidArgumentException", "EntityTooLarge"})
"""Refusals of this very event. All others may be mended: a right that is missing, a table that is not there yet."""
REGION = re.compile(r"[a-z]{2,4}(-[a-z]+)+-\d{1,2}", re.ASCII)


async def call(
    options: Options,
    service: str,
    region: str,
    operation: str,
    *,
    answers: frozenset[str] = frozenset(),
    read: aws.Read = dict,
    **told: Any,
) -> dict[str, Any] | None:
    """One request; its answer, or None for a refusal with one of the codes ``answers``. Raises ``NotDelivered``.

    ``read``: see ``aws.request``.
    """
    try:
        return await aws.request(options, service, region, operation, told, seconds=_SECONDS, read=read)
    except aws.ServiceError as error:
        if error.code in answers:
            return None
        raise NotDelivered(str(error), final=error.code in _NEVER) from error


def arn(options: Options, name: str, service: str, kind: str) -> tuple[str, str]:
    """The ARN that an option holds, and the region in it. Raises ``ConfigurationError``."""
    given = options.get(name, "")
    found = re.fullmatch(rf"arn:[a-z-]+:{service}:([a-z0-9-]+):\d{{12}}:{kind}/[\w.-]{{1,255}}", given, re.ASCII)
    if found is None:
        example = f"arn:aws:{service}:eu-central-1:123456789012:{kind}/incidents"
        raise ConfigurationError(f"{name} is {given!r}; it must be an ARN such as {example}")
    return given, found[1]
