"""All services keep the promises of ``PatternStore``, or say that they do not."""

from collections.abc import AsyncIterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web

from incident_commander._adapters.memory import DRIVERS
from incident_commander._core.ports import PatternStore
from incident_commander._reporting.formatting.seen_before import format_pattern_start
from incident_commander.api.pattern import Pattern
from incident_commander.errors import ConfigurationError, StoreError
from tests.unit.adapters.llm.service import refused
from tests.unit.adapters.memory.services import (
    SERVICES,
    WRITTEN,
    AgentCore,
    KnowledgeBase,
    OpenSearch,
    Remembering,
    S3Vectors,
)
from tests.unit.adapters.test_tls import authority, serving

PAGE = "# No space left\n\nDate: 2024-05-03\n\n## Resolution\nWe grew the volume.\n"


def past(uid: str, says: str) -> Pattern:
    return Pattern(uid=uid, namespace="shop", name=uid, began=datetime(2024, 5, 3, tzinfo=UTC), says=says)


def store(service: Remembering, folder: Path, key: str = "", **more: str) -> PatternStore:
    return service.reached(DRIVERS, folder, key, **more)


@pytest.fixture(params=SERVICES, ids=lambda service: service.type)
async def service(request: pytest.FixtureRequest) -> AsyncIterator[Remembering]:
    found: Remembering = request.param()
    async with found.serving():
        yield found


async def test_a_page_of_a_knowledge_base_is_read_as_a_post_mortem(tmp_path: Path) -> None:
    async with (service := KnowledgeBase()).serving():
        service.has(PAGE, "# No space left\n\nNobody knows when.\n", "# Another matter\n\nDate: 2024-05-03\n")
        found, undated = await store(service, tmp_path).nearest("no space left", 10)
        assert (format_pattern_start(found.pattern), format_pattern_start(undated.pattern)) == (
            "2024-05-03",
            "(undated)",
        )
        assert (found.pattern.says, found.pattern.links) == ("No space left", ["https://wiki.example/0"])
        assert found.pattern.tried[0].change == "We grew the volume."
        with pytest.raises(StoreError, match="data source"):
            await store(service, tmp_path).keep([past("a", "x")])


@pytest.mark.parametrize("kind", WRITTEN, ids=lambda service: service.type)
async def test_what_is_kept_is_found_replaced_and_forgotten(kind: type[Remembering], tmp_path: Path) -> None:
    async with (service := kind()).serving():
        service.has("what another agent remembers: no space left")
        memory = store(service, tmp_path)
        await memory.keep([past("a.1", "no space left"), past("b", "certificate expired")])
        await memory.keep([past("a.1", "no space left on db")])
        assert [one.pattern.says for one in await memory.nearest("no space left", 10)] == ["no space left on db"]
        assert sorted(one.uid for one in await memory.listed()) == ["a.1", "b"]
        await memory.forget(["a.1", "never-there"])
        assert not await memory.nearest("no space left", 10)
        assert [one.pattern.uid for one in await memory.nearest("certificate expired", 10)] == ["b"]


@pytest.mark.parametrize("trouble", ["busy", "broken"])
async def test_a_service_in_trouble_is_named(service: Remembering, trouble: str, tmp_path: Path) -> None:
    service.trouble = trouble
    with pytest.raises(StoreError, match=service.service):
        await store(service, tmp_path).nearest("no space left", 10)


async def test_a_wrong_key_is_told(service: Remembering, tmp_path: Path) -> None:
    with pytest.raises(StoreError, match=r"InvalidSignature|401"):
        await store(service, tmp_path, key="another").nearest("no space left", 10)


async def test_settings_are_checked_before_anything_is_asked(service: Remembering, tmp_path: Path) -> None:
    with pytest.raises(ConfigurationError, match="least is 'much'"):
        store(service, tmp_path, least="much")
    with pytest.raises(ConfigurationError, match=r"(region|url) is missing"):
        DRIVERS[service.type].check({})


class ManagedKnowledgeBase(KnowledgeBase):
    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if b"vectorSearchConfiguration" in body:
            return refused(
                "ValidationException", 400, "vectorSearchConfiguration is not supported for managed knowledge bases"
            )
        return super().answer(request, body)

    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        location = {"type": "S3", "s3Location": {"uri": "s3://wiki/db/disk full.md"}}
        return {
            "retrievalResults": [{"content": {"text": text}, "location": location, "score": 0.9} for text in self.pages]
        }


async def test_chunks_of_a_managed_knowledge_base_are_named_after_their_source(tmp_path: Path) -> None:
    async with (service := ManagedKnowledgeBase()).serving():
        service.has("## Resolution\nWe grew the volume.", "## Action items\nAdd an alert.\nDate: 2027-01-31")
        hits = [hit.pattern for hit in await store(service, tmp_path).nearest("disk", 10)]
    assert [(hit.says, format_pattern_start(hit)) for hit in hits] == [("disk full", "(undated)")] * 2
    assert hits[0].tried[0].change == "We grew the volume."
    assert hits[0].links == ["https://s3.console.aws.amazon.com/s3/object/wiki?prefix=db/disk%20full.md"]


@pytest.mark.parametrize(("failing", "version"), [("batchCreate", "old"), ("batchDelete", "new")])
async def test_interrupted_reimport_loses_no_record(failing: str, version: str, tmp_path: Path) -> None:
    async with (service := AgentCore()).serving():
        memory, update = store(service, tmp_path), [past(uid, "new") for uid in "abc"]
        await memory.keep([past(uid, "old") for uid in "abc"])
        service.trouble, service.broken_at = "busy", failing
        with pytest.raises(StoreError, match="repeat the import"):
            await memory.keep(update)
        assert [pattern.says for pattern in await memory.listed()] == [version] * 3
        service.trouble = ""
        await memory.keep(update)
    assert [text for _, text in service.records.values() if text] == [pattern.stored() for pattern in update]


@pytest.mark.parametrize("kind", [AgentCore, S3Vectors])
async def test_throttled_request_is_retried(
    kind: type[Remembering], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with (service := kind()).serving():
        failures, respond = [service.busy()], service.answer
        monkeypatch.setattr(service, "answer", lambda *request: failures.pop() if failures else respond(*request))
        memory = store(service, tmp_path)
        await memory.keep([past("a", "disk full")])
        assert len(await memory.listed()) == 1


async def test_oversized_filterable_metadata_names_the_index_setting(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with (service := S3Vectors()).serving():
        response = refused("ValidationException", 400, "Filterable metadata must have at most 2048 bytes")
        monkeypatch.setattr(service, "answer", lambda *_: response)
        with pytest.raises(StoreError, match="nonFilterableMetadataKeys"):
            await store(service, tmp_path).keep([past("a", "disk full")])


async def test_only_a_missing_opensearch_index_means_no_results(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with (service := OpenSearch()).serving():
        memory = service.reached(DRIVERS, tmp_path)
        assert not await memory.nearest("disk", 10)
        monkeypatch.setattr(service, "answer", lambda *_: web.Response(status=404, text="default backend"))
        with pytest.raises(StoreError, match="404"):
            await memory.nearest("disk", 10)


async def test_opensearch_trusts_a_private_ca(tmp_path: Path) -> None:
    ca, certificate = authority(tmp_path, "localhost")
    async with serving(certificate, b'{"hits": {"hits": []}}') as (url, _):
        options = {"url": url.replace("127.0.0.1", "localhost")}
        with pytest.raises(StoreError, match="certificate verify failed"):
            await DRIVERS["opensearch"].make(options).listed()
        assert not await DRIVERS["opensearch"].make(options | {"caFile": str(ca)}).listed()
