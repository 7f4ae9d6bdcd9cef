"""Amazon S3, and what speaks its protocol: an object for each event, which is written only where there is none.

https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html has the answers: 412 where there is one,
409 where another request is writing it.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from typing import Any

from incident_commander.adapters import aws
from incident_commander.adapters.event_sinks import amazon
from incident_commander.adapters.options import required
from incident_commander.errors import ConfigurationError, NotDelivered
from incident_commander.ports import AuditEvent, Driver, KeptEvent, Options

_THERE = frozenset({"PreconditionFailed"})
_RACE = frozenset({"ConditionalRequestConflict"})
_TRIES = 3
_AT_ONCE = 16
"""Objects that are read at the same time."""


class Bucket:
    """``ports.EventSink``."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._prefix = options.get("prefix", "incidents/")

    async def append(self, event: AuditEvent) -> str:
        """See ``ports.EventSink``."""
        key = f"{self._prefix}{event.incident}/{event.number:08d}.json"
        for _ in range(_TRIES):
            answer = await self._call(
                "put_object",
                answers=_THERE | _RACE,
                Key=key,
                Body=event.text.encode(),
                ContentType="application/cloudevents+json",
                IfNoneMatch="*",
                Metadata={"digest": event.digest},
                **self._lock(),
            )
            if answer is not None:
                return event.digest
            there = await self._call("head_object", answers=frozenset({"404"}), Key=key)
            if there is not None:
                return str(there.get("Metadata", {}).get("digest", ""))
        raise NotDelivered(f"{key} is being written by somebody else")

    async def read(self) -> AsyncIterator[KeptEvent]:
        """See ``ports.EventSink``. Keys are listed in their order."""
        more: dict[str, Any] = {}
        while True:
            page = await self._call("list_objects_v2", Prefix=self._prefix, **more) or {}
            keys = [found["Key"] for found in page.get("Contents", ())]
            for start in range(0, len(keys), _AT_ONCE):
                for kept in await asyncio.gather(*(self._get(key) for key in keys[start : start + _AT_ONCE])):
                    yield kept
            if not page.get("IsTruncated"):
                return
            more = {"ContinuationToken": page["NextContinuationToken"]}

    async def _get(self, key: str) -> KeptEvent:
        incident, _, name = key.removeprefix(self._prefix).rpartition("/")
        number = name.removesuffix(".json")
        answer = await self._call("get_object", Key=key, read=lambda found: {"text": found["Body"].read()}) or {}
        text = answer["text"].decode(errors="replace")
        return KeptEvent(key, text, incident, int(number) if number.isascii() and number.isdigit() else 0)

    def _lock(self) -> dict[str, Any]:
        """Nobody, not even the account's owner, deletes it before its time."""
        days = int(self._options.get("lockDays", "0"))
        until = datetime.now(UTC) + timedelta(days=days)
        return {"ObjectLockMode": "COMPLIANCE", "ObjectLockRetainUntilDate": until} if days else {}

    async def _call(
        self, operation: str, *, answers: frozenset[str] = frozenset(), **told: Any
    ) -> dict[str, Any] | None:
        region, bucket = required(self._options, "region"), required(self._options, "bucket")
        return await amazon.call(self._options, "s3", region, operation, answers=answers, Bucket=bucket, **told)


def _check(options: Options) -> None:
    aws.check(options)
    required(options, "bucket")
    region, days = required(options, "region"), options.get("lockDays", "0")
    if "url" not in options and not amazon.REGION.fullmatch(region):
        raise ConfigurationError(f"region is {region!r}; it must be one such as eu-central-1")
    if not (days.isascii() and days.isdigit() and int(days) <= 36500):
        raise ConfigurationError(f"lockDays is {days!r}; it must be a number of days up to 36500, or left out")


_SETTINGS = {
    "bucket": "the bucket's name",
    "region": "the bucket's region",
    "prefix": "how the names of objects begin; `incidents/` if left out",
    "lockDays": "for how many days nobody can delete or replace an event (Object Lock, mode COMPLIANCE), which the "
    "bucket must allow; left out: what the bucket does by default",
    **aws.SETTINGS,
}
DRIVER: Driver[Bucket] = Driver("s3", _SETTINGS, Bucket, _check, ("bucket", "region"))
