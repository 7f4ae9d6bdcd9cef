"""A store of one's own: what is found, what outlasts a restart, and what is gone when it is deleted."""

import sqlite3
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

import pytest

pytest.importorskip("tantivy", reason="an extra: pip install 'incident-commander[memory]'")

from incident_commander._adapters.memory.embedded import EmbeddedStore
from incident_commander._facts.text.search.texts import find_similar_texts
from incident_commander.api.pattern import Pattern
from incident_commander.errors import StoreError


def past(uid: str, says: str, **fields: object) -> Pattern:
    return Pattern(uid=uid, namespace="shop", name=uid, began=datetime(2024, 5, 3, tzinfo=UTC), says=says, **fields)


PAST = (
    past("disk", "no space left on device while PostgreSQL writes"),
    past("image", "ImagePullBackOff: the tag does not exist"),
    past("pool", "remaining connection slots are reserved for superusers"),
)


def written(folder: Path) -> bytes:
    return b"".join(file.read_bytes() for file in folder.rglob("*") if file.is_file())


def of_index(folder: Path, names: str) -> list[Path]:
    found = [*folder.glob(f"memory.db-index/*/{names}")]
    assert found
    return found


@pytest.fixture
def store(tmp_path: Path) -> Iterator[EmbeddedStore]:
    store = EmbeddedStore(tmp_path / "memory.db")
    yield store
    store.close()


@pytest.fixture
async def many(store: EmbeddedStore) -> EmbeddedStore:
    """Of so many that they are searched by an index."""
    other = (past(f"oven-{number}", f"oven {number % 7 * 'very '} cold, bread not baked") for number in range(5010))
    await store.keep([*PAST, *other])
    return store


async def found(store: EmbeddedStore, text: str) -> list[str]:
    return [one.pattern.uid for one in await store.nearest(text, 10)]


async def test_the_nearest_comes_first_and_what_has_nothing_in_common_does_not_come(store: EmbeddedStore) -> None:
    assert await found(store, "no space left") == []
    await store.keep(PAST)
    assert await found(store, "No space left on this device") == ["disk"]
    assert await found(store, "does the image and its tag exist?") == ["image"]
    assert await found(store, "") == []


async def test_what_happened_often_is_found_as_surely_as_what_happened_once(store: EmbeddedStore) -> None:
    await store.keep([*PAST, *(past(f"pool-{number}", PAST[2].says) for number in range(20))])
    assert len(await found(store, "FATAL: remaining connection slots are reserved")) == 10


@pytest.mark.parametrize("text", ["No space left on this device", "does the image and its tag exist?", "Sunday"])
async def test_an_index_of_many_finds_what_is_found_without_one(many: EmbeddedStore, text: str) -> None:
    without = sorted(find_similar_texts(text, await many.listed()), key=lambda one: one.share, reverse=True)
    there = await many.nearest(text, 10)
    assert [one.pattern.uid for one in there[:1]] == [one.pattern.uid for one in without[:1]]
    assert [(one.common, one.share) for one in there[:1]] == [(one.common, one.share) for one in without[:1]]


async def test_an_index_of_many_knows_what_was_replaced_and_forgotten(many: EmbeddedStore) -> None:
    assert await found(many, "chimney") == []
    await many.keep([past("new", "the chimney was blocked"), past("old", "the chimney was blocked")])
    assert {*await found(many, "blocked chimney")} == {"new", "old"}
    await many.keep([past("new", "somebody swept the roof")])
    await many.forget(["old"])
    assert await found(many, "blocked chimney") == []
    assert await found(many, "swept roof") == ["new"]


async def test_the_next_command_makes_no_index_again(many: EmbeddedStore, tmp_path: Path) -> None:
    many.index()
    (made,) = of_index(tmp_path, "meta.json")
    before = made.read_bytes()
    with closing(EmbeddedStore(tmp_path / "memory.db")) as again:
        assert await found(again, "No space left on this device") == ["disk"]
    assert made.read_bytes() == before, "each segment has an ID of its own"


async def test_an_index_that_is_damaged_is_made_again(many: EmbeddedStore, tmp_path: Path) -> None:
    many.index()
    for file in of_index(tmp_path, "*.term"):
        file.unlink()  # tantivy's reload thread may be reading the mapped file, so truncating it can raise SIGBUS
        file.write_bytes(b"cut")
    with closing(EmbeddedStore(tmp_path / "memory.db")) as again:
        assert await found(again, "No space left on this device") == ["disk"]


async def test_what_another_process_changed_is_found(many: EmbeddedStore, tmp_path: Path) -> None:
    assert await found(many, "blocked chimney") == []
    with closing(EmbeddedStore(tmp_path / "memory.db")) as other:
        await other.keep([past("new", "the chimney was blocked")])
    assert await found(many, "blocked chimney") == ["new"]


async def test_no_index_stays_with_the_words_of_what_is_forgotten(many: EmbeddedStore, tmp_path: Path) -> None:
    many.index()
    assert (tmp_path / "memory.db-index").exists()
    await many.forget(["pool"])
    assert not (tmp_path / "memory.db-index").exists()


async def test_long_texts_are_ordered_exactly_though_the_index_rounds_their_length(many: EmbeddedStore) -> None:
    await many.keep([past(f"long-{more}", "chimney " * 9, story="ash " * (143 + more)) for more in range(15, -1, -1)])
    assert await found(many, "chimney") == [f"long-{more}" for more in range(10)]


async def test_what_was_kept_outlasts_a_restart(store: EmbeddedStore, tmp_path: Path) -> None:
    await store.keep(PAST)
    store.close()
    again = EmbeddedStore(tmp_path / "memory.db")
    assert await again.listed() == [*PAST]
    assert (await found(again, "tag does not exist"))[0] == "image"
    again.close()


async def test_one_that_comes_again_takes_the_place_of_the_old_one(store: EmbeddedStore) -> None:
    await store.keep(PAST)
    await store.keep([past("disk", "certificate has expired"), past("disk", "certificate has expired at noon")])
    assert len(store) == 3
    assert (await found(store, "certificate expired"))[0] == "disk"
    assert "disk" not in await found(store, "no space left on device")


async def test_nothing_of_what_is_forgotten_stays_in_the_files(store: EmbeddedStore, tmp_path: Path) -> None:
    await store.keep(PAST)
    assert b"PostgreSQL" in written(tmp_path)
    await store.forget(["disk", "never-there"])
    assert "disk" not in await found(store, "no space left on device")
    assert len(store) == 2
    assert b"PostgreSQL" not in written(tmp_path)


def test_what_is_no_store_is_told_and_left_as_it_is(tmp_path: Path) -> None:
    (tmp_path / "notes.md").write_text("# Notes\n" * 100)
    with pytest.raises(StoreError, match=r"notes\.md cannot be opened: file is not a database"):
        EmbeddedStore(tmp_path / "notes.md")
    assert (tmp_path / "notes.md").read_text() == "# Notes\n" * 100


def test_a_store_of_a_newer_version_is_not_touched(tmp_path: Path) -> None:
    with sqlite3.connect(tmp_path / "memory.db") as db:
        db.execute("PRAGMA user_version=99")
    db.close()
    with pytest.raises(StoreError, match="newer version"):
        EmbeddedStore(tmp_path / "memory.db")
