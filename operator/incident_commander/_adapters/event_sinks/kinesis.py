"""Write-only Amazon Kinesis audit sink.

``PutRecords`` can partially fail, which reorders events. Each event therefore uses ``PutRecord`` with the previous
event's sequence number.
"""

from collections import OrderedDict
from collections.abc import AsyncIterator
from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.event_sinks import amazon
from incident_commander._core.ports import AuditEvent, Driver, Options, StoredEvent
from incident_commander.errors import NotDelivered

_MAX_TRACKED_INCIDENTS = 10_000


class Stream:
    """``ports.EventSink``. After a crash, an Incident's last event may be sent twice; deduplicate by ``id``."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._last: OrderedDict[str, str] = OrderedDict()
        """The last sequence number by Incident UID."""

    async def append(self, event: AuditEvent) -> str:
        """Publish an audit event to Kinesis, ordered within its Incident, and return its digest."""
        stream, region = _parse_stream_arn(self._options)
        previous = self._last.get(event.incident)
        arguments: dict[str, Any] = {"SequenceNumberForOrdering": previous} if previous else {}
        arguments |= {"StreamARN": stream, "PartitionKey": event.incident, "Data": event.text.encode()}
        response = await amazon.call(self._options, "kinesis", region, "put_record", **arguments) or {}
        self._last[event.incident] = response["SequenceNumber"]
        self._last.move_to_end(event.incident)
        while len(self._last) > _MAX_TRACKED_INCIDENTS:
            self._last.popitem(last=False)
        return event.digest

    async def read(self) -> AsyncIterator[StoredEvent]:
        """Raise ``NotDelivered``, because this sink cannot read audit events back from Kinesis."""
        raise NotDelivered(
            "events cannot be read back from Kinesis; verify a copy stored by a consumer, such as a file"
        )
        yield  # makes it a generator


def _parse_stream_arn(options: Options) -> tuple[str, str]:
    return amazon.parse_arn(options, "stream", "kinesis", "stream")


def _check(options: Options) -> None:
    """Validate the Kinesis audit sink's options. Raises ``ConfigurationError``."""
    aws.check(options)
    _parse_stream_arn(options)


DRIVER: Driver[Stream] = Driver("kinesis", {"stream": "the stream's ARN", **aws.SETTINGS}, Stream, _check, ("stream",))
