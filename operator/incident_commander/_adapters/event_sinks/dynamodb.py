"""Amazon DynamoDB audit sink: one item per event, written conditionally to prevent overwrites."""

import gzip
from collections.abc import AsyncIterator, Mapping
from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.event_sinks import amazon
from incident_commander._core.ports import AuditEvent, Driver, Options, StoredEvent

_MAX_UNCOMPRESSED_BYTES = 300_000
"""Larger events are compressed, because a full Incident can approach the 400 KB item limit."""
_ALREADY_EXISTS_CODES = frozenset({"ConditionalCheckFailedException"})


class Table:
    """``ports.EventSink``."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def append(self, event: AuditEvent) -> str:
        """Store an audit event unless its key exists, and return the stored digest. Raises ``NotDelivered``."""
        text = event.text.encode()
        key = {"incident": {"S": event.incident}, "number": {"N": str(event.number)}}
        attribute: dict[str, Any] = (
            {"B": gzip.compress(text)} if len(text) > _MAX_UNCOMPRESSED_BYTES else {"S": event.text}
        )
        response = await self._call(
            "put_item",
            Item={**key, "digest": {"S": event.digest}, "event": attribute},
            ConditionExpression="attribute_not_exists(incident)",
        )
        if response is not None:
            return event.digest
        existing = await self._call("get_item", Key=key, ConsistentRead=True, ProjectionExpression="digest") or {}
        return str(existing.get("Item", {}).get("digest", {}).get("S", ""))

    async def read(self) -> AsyncIterator[StoredEvent]:
        """Yield all audit events. Scans are unordered, so each Incident's events are queried separately."""
        incidents: dict[str, None] = {}
        async for item in self._paginate("scan", ProjectionExpression="incident"):
            incidents.setdefault(item["incident"]["S"])
        for incident in incidents:
            values = {":incident": {"S": incident}}
            async for item in self._paginate(
                "query", KeyConditionExpression="incident = :incident", ExpressionAttributeValues=values
            ):
                number = int(item["number"]["N"])
                yield StoredEvent(f"item {incident} {number}", _decode_event(item.get("event", {})), incident, number)

    async def _paginate(self, operation: str, **arguments: Any) -> AsyncIterator[Mapping[str, Any]]:
        start: dict[str, Any] = {}
        while True:
            page = await self._call(operation, ConsistentRead=True, **arguments, **start) or {}
            for item in page.get("Items", ()):
                yield item
            if not (last := page.get("LastEvaluatedKey")):
                return
            start = {"ExclusiveStartKey": last}

    async def _call(self, operation: str, **arguments: Any) -> dict[str, Any] | None:
        """Call a DynamoDB operation on the audit table. Return None if the item to write already exists."""
        table, region = _parse_table_arn(self._options)
        return await amazon.call(
            self._options,
            "dynamodb",
            region,
            operation,
            ignored_codes=_ALREADY_EXISTS_CODES,
            TableName=table,
            **arguments,
        )


def _decode_event(attribute: Mapping[str, Any]) -> str:
    """Return the event text in an attribute, or an empty string if it is corrupt."""
    try:
        return str(attribute["S"]) if "S" in attribute else gzip.decompress(attribute["B"]).decode()
    except KeyError, OSError, EOFError, ValueError:
        return ""


def _parse_table_arn(options: Options) -> tuple[str, str]:
    return amazon.parse_arn(options, "table", "dynamodb", "table")


def _check(options: Options) -> None:
    """Validate the DynamoDB audit sink's options. Raises ``ConfigurationError``."""
    aws.check(options)
    _parse_table_arn(options)


_SETTINGS = {
    "table": "the table's ARN; its keys are incident (text, partition) and number (number, sort)",
    **aws.SETTINGS,
}
DRIVER: Driver[Table] = Driver("dynamodb", _SETTINGS, Table, _check, ("table",))
