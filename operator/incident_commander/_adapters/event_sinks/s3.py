"""Audit sink for S3-compatible storage: one object per event, never overwritten.

A conditional write returns 412 if the object exists and 409 on a concurrent write:
https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html
"""

import asyncio
from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.event_sinks import amazon
from incident_commander._adapters.options import require_option
from incident_commander._core.ports import AuditEvent, Driver, Options, StoredEvent
from incident_commander.errors import ConfigurationError, NotDelivered

_ALREADY_EXISTS_CODES = frozenset({"PreconditionFailed"})
_CONFLICT_CODES = frozenset({"ConditionalRequestConflict"})
_MAX_ATTEMPTS = 3
_MAX_CONCURRENT_READS = 16
"""Objects that are read at the same time."""


class Bucket:
    """``ports.EventSink``."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._prefix = options.get("prefix", "incidents/")

    async def append(self, event: AuditEvent) -> str:
        """Store an audit event unless its key exists, and return the stored digest. Raises ``NotDelivered``."""
        key = f"{self._prefix}{event.incident}/{event.number:08d}.json"
        for _ in range(_MAX_ATTEMPTS):
            response = await self._call(
                "put_object",
                ignored_codes=_ALREADY_EXISTS_CODES | _CONFLICT_CODES,
                Key=key,
                Body=event.text.encode(),
                ContentType="application/cloudevents+json",
                IfNoneMatch="*",
                Metadata={"digest": event.digest},
                **self._build_lock_arguments(),
            )
            if response is not None:
                return event.digest
            existing = await self._call("head_object", ignored_codes=frozenset({"404"}), Key=key)
            if existing is not None:
                return str(existing.get("Metadata", {}).get("digest", ""))
        raise NotDelivered(f"{key} is being written by another client")

    async def read(self) -> AsyncIterator[StoredEvent]:
        """Yield the audit events under the S3 prefix in key order."""
        continuation: dict[str, Any] = {}
        while True:
            page = await self._call("list_objects_v2", Prefix=self._prefix, **continuation) or {}
            keys = [entry["Key"] for entry in page.get("Contents", ())]
            for start in range(0, len(keys), _MAX_CONCURRENT_READS):
                for event in await asyncio.gather(
                    *(self._get(key) for key in keys[start : start + _MAX_CONCURRENT_READS])
                ):
                    yield event
            if not page.get("IsTruncated"):
                return
            continuation = {"ContinuationToken": page["NextContinuationToken"]}

    async def _get(self, key: str) -> StoredEvent:
        incident, _, name = key.removeprefix(self._prefix).rpartition("/")
        number = name.removesuffix(".json")
        response = await self._call("get_object", Key=key, read=lambda result: {"text": result["Body"].read()}) or {}
        text = response["text"].decode(errors="replace")
        return StoredEvent(key, text, incident, int(number) if number.isascii() and number.isdigit() else 0)

    def _build_lock_arguments(self) -> dict[str, Any]:
        """Return the Object Lock arguments. In compliance mode, even the root user cannot delete an object early."""
        days = int(self._options.get("lockDays", "0"))
        until = datetime.now(UTC) + timedelta(days=days)
        return {"ObjectLockMode": "COMPLIANCE", "ObjectLockRetainUntilDate": until} if days else {}

    async def _call(
        self, operation: str, *, ignored_codes: frozenset[str] = frozenset(), **arguments: Any
    ) -> dict[str, Any] | None:
        """Call an S3 operation on the audit bucket. Return None if the error code is in ``ignored_codes``."""
        region, bucket = require_option(self._options, "region"), require_option(self._options, "bucket")
        return await amazon.call(
            self._options, "s3", region, operation, ignored_codes=ignored_codes, Bucket=bucket, **arguments
        )


def _check(options: Options) -> None:
    """Validate the S3 audit sink's options. Raises ``ConfigurationError``."""
    aws.check(options)
    require_option(options, "bucket")
    region, days = require_option(options, "region"), options.get("lockDays", "0")
    if "url" not in options and not amazon.REGION.fullmatch(region):
        raise ConfigurationError(f"region is {region!r}; it must be an AWS Region such as eu-central-1")
    if not (days.isascii() and days.isdigit() and int(days) <= 36500):
        raise ConfigurationError(f"lockDays is {days!r}; it must be a number of days up to 36500, or left out")


_SETTINGS = {
    "bucket": "the bucket's name",
    "region": "the bucket's region",
    "prefix": "object key prefix; defaults to `incidents/`",
    "lockDays": (
        "retention in days (Object Lock, COMPLIANCE mode); requires Object Lock on the bucket and defaults to the "
        "bucket's retention"
    ),
    **aws.SETTINGS,
}
DRIVER: Driver[Bucket] = Driver("s3", _SETTINGS, Bucket, _check, ("bucket", "region"))
