"""Messages by Amazon's services."""

from __future__ import annotations

from typing import Any

from incident_commander.adapters import aws
from incident_commander.adapters.destinations import http
from incident_commander.errors import NotDelivered
from incident_commander.ports import Options


async def call(options: Options, service: str, region: str, operation: str, **arguments: Any) -> None:
    """Hand one over. Raises ``NotDelivered``."""
    try:
        await aws.request(options, service, region, operation, arguments, seconds=http.TIMEOUT_SECONDS)
    except aws.ServiceError as error:
        raise NotDelivered(str(error), final=not error.is_transient) from error
