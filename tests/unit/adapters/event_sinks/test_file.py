"""What a file is said to have is on disk, and half a line is nobody's event."""

import os
from pathlib import Path

import pytest

from incident_commander._adapters.event_sinks.file import File
from incident_commander.errors import NotDelivered
from tests.unit.reporting.audit.stories import Story


def lines(path: Path) -> list[str]:
    return path.read_text().splitlines()


def save(path: Path, text: str, encoding: str) -> None:
    path.write_text(text, encoding=encoding)


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "events.jsonl"


async def test_a_line_that_was_cut_is_taken_away_and_comes_again(path: Path) -> None:
    first, second = Story().tell().tell().deliver().taken
    await File({"path": str(path)}).append(first)
    for cut in (1, len(second.text) // 2, len(second.text)):  # without the line's end nobody was told of it
        with path.open("ab") as file:
            file.write(second.text.encode()[:cut])
        sink = File({"path": str(path)})
        assert await sink.append(first) == first.digest
        assert lines(path) == [first.text]
    assert await sink.append(second) == second.digest
    assert lines(path) == [first.text, second.text]


async def test_what_another_process_wrote_meanwhile_is_not_written_twice(path: Path) -> None:
    first, second = Story().tell().tell().deliver().taken
    one, other = File({"path": str(path)}), File({"path": str(path)})
    await one.append(first)
    await other.append(first)
    await other.append(second)
    await one.append(second)
    assert lines(path) == [first.text, second.text]


async def test_a_file_that_was_moved_away_is_begun_anew(path: Path) -> None:
    first, second = Story().tell().tell().deliver().taken
    sink = File({"path": str(path)})
    await sink.append(first)
    os.replace(path, f"{path}.old")
    await sink.append(second)
    assert lines(path) == [second.text]


async def test_a_full_disk_leaves_no_half_event(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    first, second = Story().tell().tell().deliver().taken
    sink = File({"path": str(path)})
    await sink.append(first)

    def full(_: int) -> None:
        raise OSError(28, "No space left on device")

    with monkeypatch.context() as patched:
        patched.setattr(os, "fsync", full)
        with pytest.raises(NotDelivered, match="No space left"):
            await sink.append(second)
    assert lines(path) == [first.text]
    assert await sink.append(second) == second.digest


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
async def test_a_copy_that_another_program_saved_has_the_same_events(path: Path, encoding: str) -> None:
    events = Story().tell().tell().deliver().taken
    save(path, "".join(f"{one.text}\n" for one in events), encoding)
    assert [kept.text async for kept in File({"path": str(path)}).read()] == [one.text for one in events]
