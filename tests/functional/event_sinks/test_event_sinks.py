"""What every sink of audit events does, each with the product itself on loopback."""

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import asyncpg
import pytest
from botocore.exceptions import ClientError

from incident_commander._adapters.event_sinks import DRIVERS
from incident_commander._core.ports import AuditEvent, EventSink, StoredEvent
from incident_commander._reporting.audit.check import Chains
from incident_commander._reporting.audit.event import ENTRY, build_audit_event
from incident_commander.errors import NotDelivered
from tests.functional.event_sinks.shelves import SHELVES, BusyS3, InKinesis, InPostgresql, InS3, Shelf
from tests.unit.adapters.nobody import nobody
from tests.unit.reporting.audit.stories import Story

TEXT = "a \N{FIRE} \0 \u2028 \"quoted\" 'and' \\ <b> ${x} \n %s \x7f"


def events(uid: str = "u-web", size: int = 0) -> list[AuditEvent]:
    story = Story(uid).tell().tell().end().deliver()
    last = story.taken[-1]
    data = {"entry": {"serial": 4, "message": TEXT + "\N{FIRE}x" * (size // 2)}}
    return [
        *story.taken,
        build_audit_event(ENTRY, story.body(), last.number + 1, last.digest, "2026-01-05T12:00:00Z", "s", data),
    ]


def sink_of(shelf: Shelf, options: dict[str, str]) -> EventSink:
    driver = DRIVERS[shelf.type]
    assert options.keys() <= driver.settings.keys()
    return driver.make(options)


@pytest.fixture(params=SHELVES, ids=lambda shelf: shelf.type)
def shelf(request: pytest.FixtureRequest, tmp_path: Path) -> Shelf:
    made_: Shelf = request.param(tmp_path)
    return made_


@pytest.fixture
async def options(shelf: Shelf) -> AsyncIterator[dict[str, str]]:
    async with shelf.ready() as found:
        DRIVERS[shelf.type].check(found)
        yield found


async def kept(shelf: Shelf, sink: EventSink) -> list[StoredEvent]:
    if isinstance(shelf, InKinesis):
        records = shelf.stream.records
        return [StoredEvent(one["Sequence"], one["Data"].decode(), one["PartitionKey"]) for one in records]
    return [one async for one in sink.read()]


def test_every_driver_is_tried_here() -> None:
    assert sorted(shelf.type for shelf in SHELVES) == sorted(DRIVERS)


async def test_what_it_took_comes_back_whole_and_in_order(shelf: Shelf, options: dict[str, str]) -> None:
    sink = sink_of(shelf, options)
    given = [events("u-web"), events("u-db"), events("u-api", size=200_000)]

    async def bring(some: list[AuditEvent]) -> None:
        for event in some:
            assert await sink.append(event) == event.digest

    await asyncio.gather(*map(bring, given))
    found = await kept(shelf, sink)
    for some in given:
        assert [one.text for one in found if f'"id":"{some[0].incident}/' in one.text] == [one.text for one in some]
    chains = Chains()
    assert [one for event in found for one in chains.verify_event(replace(event, incident=""))] == []
    assert [*chains.end()] == []


async def test_an_event_that_comes_twice_is_there_once(shelf: Shelf, options: dict[str, str]) -> None:
    for event in events()[:2]:
        for _ in range(2):  # after a crash another process sends it again
            assert await sink_of(shelf, options).append(event) == event.digest
    assert len(await kept(shelf, sink_of(shelf, options))) == (2 if shelf.reads else 4)


async def test_nothing_is_replaced_and_who_tries_learns_what_is_there(shelf: Shelf, options: dict[str, str]) -> None:
    if not shelf.reads:
        pytest.skip("a stream has no keys")
    first = events()[0]
    await sink_of(shelf, options).append(first)
    other = replace(first, digest="sha256:" + "0" * 64, text="{}")
    assert await sink_of(shelf, options).append(other) == first.digest
    assert [one.text for one in await kept(shelf, sink_of(shelf, options))] == [first.text]


async def test_one_that_is_away_may_come_back(shelf: Shelf, options: dict[str, str]) -> None:
    with nobody() as address:
        sink = sink_of(shelf, shelf.away(options, address))
        with pytest.raises(NotDelivered) as problem:
            await sink.append(events()[0])
        assert not problem.value.final
        with pytest.raises(NotDelivered):
            await anext(sink.read())


async def test_a_refusal_in_between_changes_no_order(tmp_path: Path) -> None:
    shelf = InKinesis(tmp_path)
    shelf.stream.refuses = iter(["", "ProvisionedThroughputExceededException", "", "InternalFailureException"])
    async with shelf.ready() as options:
        sink = sink_of(shelf, options)
        for event in events():
            taken = ""
            while not taken:
                with contextlib.suppress(NotDelivered):
                    taken = await sink.append(event)
    found = [json.loads(one["Data"])["number"] for one in shelf.stream.records]
    assert found == [1, 2, 3, 4, 5]
    named = [one.get("SequenceNumberForOrdering") for one in shelf.stream.records]
    assert named == [None, *(one["Sequence"] for one in shelf.stream.records[:-1])]


@pytest.mark.parametrize(("conflicts", "taken"), [(2, True), (9, False)])
async def test_a_race_for_an_object_is_tried_again_but_not_for_ever(
    conflicts: int, taken: bool, tmp_path: Path
) -> None:
    busy, event = BusyS3(conflicts), events()[0]
    async with busy.serving():
        sink = DRIVERS["s3"].make({**busy.options(tmp_path, "k"), "bucket": "b-1", "region": "eu-central-1"})
        if taken:
            assert await sink.append(event) == event.digest
        else:
            with pytest.raises(NotDelivered, match="another client"):
                await sink.append(event)
    assert list(busy.objects) == (["/b-1/incidents/u-web/00000001.json"] if taken else [])


async def test_a_locked_object_cannot_be_deleted(tmp_path: Path) -> None:
    shelf = InS3(tmp_path)
    async with shelf.ready() as options:
        await sink_of(shelf, options).append(events()[0])
        client = shelf.client("s3")
        (found,) = client.list_object_versions(Bucket=shelf.name)["Versions"]
        with pytest.raises(ClientError, match="AccessDenied"):
            client.delete_object(Bucket=shelf.name, Key=found["Key"], VersionId=found["VersionId"])


async def test_with_the_grants_of_the_manual_nobody_changes_a_row(tmp_path: Path) -> None:
    shelf = InPostgresql(tmp_path)
    async with shelf.ready() as options:
        await sink_of(shelf, options).append(events()[0])
        writer = await asyncpg.connect(options["url"])
        for change in ("UPDATE {} SET event = '{{}}'", "DELETE FROM {}", "TRUNCATE {}", "DROP TABLE {}"):
            with pytest.raises(asyncpg.InsufficientPrivilegeError):
                await writer.execute(change.format(options["table"]))
        await writer.close()
