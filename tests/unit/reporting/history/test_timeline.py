"""An entry of the timeline keeps its name, whatever a full list drops."""

from datetime import UTC, datetime
from itertools import pairwise

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._reporting.history.feed import list_new_entries
from incident_commander._reporting.history.timeline import MAX_TIMELINE_ENTRIES, append_entry, last_serial
from incident_commander.api.incident import IncidentStatus, TimelineEntry

NOW = datetime(2026, 1, 5, 12, tzinfo=UTC)


def entry(message: str) -> TimelineEntry:
    return TimelineEntry(at=NOW, actor="coordinator", reason="Planned", message=message)


def story(entries: int) -> list[TimelineEntry]:
    timeline: list[TimelineEntry] = []
    for number in range(1, entries + 1):
        timeline = append_entry(timeline, entry(f"entry {number}"))
    return timeline


def test_the_number_of_an_entry_stays_when_others_are_dropped() -> None:
    timeline = story(100)
    assert len(timeline) == MAX_TIMELINE_ENTRIES
    assert [one.message for one in timeline] == [f"entry {one.serial}" for one in timeline]
    assert (timeline[15].serial, timeline[16].serial, timeline[-1].serial) == (16, 53, 100)


def test_each_entry_has_the_digest_of_the_one_before_as_it_is_stored() -> None:
    stored = [TimelineEntry.model_validate(one.to_json()) for one in story(100)]
    follows = [(a, b) for a, b in pairwise(stored) if b.serial == (a.serial or 0) + 1]
    assert len(follows) == MAX_TIMELINE_ENTRIES - 2, "all but where entries are missing"
    assert all(b.previous_digest == compute_digest(a.to_json()) for a, b in follows)
    assert stored[0].previous_digest is None


def test_a_story_that_an_earlier_release_began_goes_on_counting() -> None:
    timeline = append_entry([entry("one"), entry("two")], entry("three"))
    assert [one.serial for one in timeline] == [None, None, 3]
    assert last_serial([entry("one"), entry("two")]) == 2


def test_what_a_write_adds_to_a_full_timeline_is_news() -> None:
    before = IncidentStatus(timeline=story(MAX_TIMELINE_ENTRIES))
    after = IncidentStatus(timeline=append_entry(before.timeline, entry("the end")))
    assert [one.message for one in list_new_entries(before, after)] == ["the end"]
    assert list_new_entries(after, after) == []
