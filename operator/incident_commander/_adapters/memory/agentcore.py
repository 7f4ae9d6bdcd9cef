"""Long-term memory of Amazon Bedrock AgentCore: each Incident is a record in a namespace of its own."""

import hashlib
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from datetime import UTC, datetime
from functools import partial
from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.memory.relevance import SETTINGS, parse_min_score
from incident_commander._adapters.options import require_option
from incident_commander._core.ports import Driver, Options, Similar
from incident_commander.api.pattern import Pattern, parse_pattern
from incident_commander.errors import StoreError

_SETTINGS = {
    "region": "AWS Region, for example eu-central-1",
    "memory": "memory ID, for example incidents-AbCdEf1234",
    **SETTINGS,
    **aws.SETTINGS,
}
_NAMESPACE_PREFIX = "/incident-commander"
_TIMEOUT_SECONDS = 20.0
_BATCH_SIZE, _MAX_RESULTS, _MAX_QUERY_LENGTH = 100, 100, 10_000
"""AgentCore API limits."""


class AgentCoreMemory:
    """``ports.PatternStore``."""

    def __init__(self, options: Options, now: Callable[[], datetime] = lambda: datetime.now(UTC)) -> None:
        self._options = options
        self._now = now

    async def nearest(self, text: str, most: int) -> Sequence[Similar]:
        """Search for past incidents similar to the text, dropping matches below the minimum score."""
        criteria = {"searchQuery": text[:_MAX_QUERY_LENGTH], "topK": min(most, _MAX_RESULTS)}
        response = await self._call("retrieve_memory_records", namespacePath=_NAMESPACE_PREFIX, searchCriteria=criteria)
        records = _newest(response["memoryRecordSummaries"])
        scored = ((parse_pattern(item["content"]["text"]), item.get("score", 0.0)) for item in records)
        return [
            Similar(item, score, ())
            for item, score in scored
            if item is not None and score >= parse_min_score(self._options)
        ]

    async def listed(self) -> Sequence[Pattern]:
        """Return all past incidents in the store."""
        texts = [record["content"]["text"] for record in _newest(await self._list_records())]
        return [*filter(None, map(parse_pattern, texts))]

    async def keep(self, patterns: Sequence[Pattern]) -> None:
        """Store past incidents by UID. A record is deleted only after its replacement has been written."""
        previous, written = await self._list_ids(), 0
        unique = list({pattern.uid: pattern for pattern in patterns}.values())
        try:
            for batch in _split_batches(unique):
                await self._create(batch)
                written += len(batch)
                await self._delete([record for pattern in batch for record in previous[_namespace(pattern.uid)]])
        except StoreError as error:
            progress = f"{written} of {len(unique)} records are confirmed written and none was lost"
            raise StoreError(f"{error}; {progress}: repeat the import") from error

    async def forget(self, uids: Collection[str]) -> None:
        """Delete the past incidents with these UIDs from the store."""
        if uids:
            ids = await self._list_ids()
            await self._delete([record for uid in uids for record in ids.pop(_namespace(uid), [])])

    async def _list_records(self) -> list[dict[str, Any]]:
        list_page = partial(self._call, "list_memory_records", namespacePath=_NAMESPACE_PREFIX, maxResults=_MAX_RESULTS)
        return await aws.all_pages(list_page, "memoryRecordSummaries")

    async def _list_ids(self) -> defaultdict[str, list[str]]:
        """Return the IDs of all records by namespace."""
        ids: defaultdict[str, list[str]] = defaultdict(list)
        for record in await self._list_records():
            for namespace in record["namespaces"]:
                ids[namespace].append(record["memoryRecordId"])
        return ids

    async def _create(self, patterns: Sequence[Pattern]) -> None:
        records = [
            {
                "requestIdentifier": _hash_uid(pattern.uid),
                "namespaces": [_namespace(pattern.uid)],
                "content": {"text": pattern.stored()},
                "timestamp": self._now(),
            }
            for pattern in patterns
        ]
        response = await self._call("batch_create_memory_records", records=records)
        if failed := response["failedRecords"]:
            raise StoreError(
                f"{len(failed)} of {len(records)} records were not stored: {failed[0].get('errorMessage', '')}"
            )

    async def _delete(self, ids: Sequence[str]) -> None:
        for start in range(0, len(ids), _BATCH_SIZE):
            records = [{"memoryRecordId": record} for record in ids[start : start + _BATCH_SIZE]]
            response = await self._call("batch_delete_memory_records", records=records)
            if failed := response["failedRecords"]:
                raise StoreError(f"{len(failed)} records were not deleted: {failed[0].get('errorMessage', '')}")

    async def _call(self, operation: str, **arguments: Any) -> dict[str, Any]:
        """Call an AgentCore operation on the configured memory. Raises ``StoreError``."""
        options = self._options
        request = {"memoryId": options["memory"], **arguments}
        try:
            return await aws.request(
                options,
                "bedrock-agentcore",
                options["region"],
                operation,
                request,
                seconds=_TIMEOUT_SECONDS,
                attempts=aws.STORE_ATTEMPTS,
            )
        except aws.ServiceError as error:
            raise StoreError(str(error)) from error


def _newest(records: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    """Drop superseded records, which an interrupted import leaves behind."""
    by_age = sorted(records, key=lambda record: record["createdAt"])
    newest = {tuple(record["namespaces"]): record for record in by_age}
    return [record for record in records if newest[tuple(record["namespaces"])] is record]


def _namespace(uid: str) -> str:
    return f"{_NAMESPACE_PREFIX}/{_hash_uid(uid)}"


def _hash_uid(uid: str) -> str:
    """Hash a UID into a namespace segment, which must not contain dots."""
    return hashlib.sha256(uid.encode()).hexdigest()[:32]


def _split_batches(patterns: Sequence[Pattern]) -> Iterator[Sequence[Pattern]]:
    for start in range(0, len(patterns), _BATCH_SIZE):
        yield patterns[start : start + _BATCH_SIZE]


def _check(options: Options) -> None:
    """Validate the AgentCore Memory store's options. Raises ``ConfigurationError``."""
    require_option(options, "region")
    require_option(options, "memory")
    parse_min_score(options)
    aws.check(options)


DRIVER: Driver[AgentCoreMemory] = Driver("agentcore-memory", _SETTINGS, AgentCoreMemory, _check)
