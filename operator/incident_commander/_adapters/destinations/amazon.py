"""The AWS API call shared by the SNS and SES destinations."""

from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.destinations import http
from incident_commander._core.ports import Options
from incident_commander.errors import NotDelivered


async def call(options: Options, service: str, region: str, operation: str, **arguments: Any) -> None:
    """Call an AWS operation, and raise ``NotDelivered`` if it fails."""
    try:
        await aws.request(options, service, region, operation, arguments, seconds=http.TIMEOUT_SECONDS)
    except aws.ServiceError as error:
        raise NotDelivered(str(error), final=not error.is_transient) from error
