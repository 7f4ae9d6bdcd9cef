"""Whoever removes, changes or moves one event is found, and the event is named."""

import functools
import json
from collections.abc import Iterable
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from incident_commander._core.ports import AuditEvent, StoredEvent
from incident_commander._reporting.audit.check import Chains, Finding
from incident_commander._reporting.audit.event import compute_digest
from incident_commander.api.incident import AuditSinkStatus
from tests.unit.reporting.audit.stories import Story, kept

few = settings(max_examples=40)  # each looks at some twenty events
_SHAPES = ("..e", ".e.e", "e", "...", "..ee.", ".")
"""An Incident goes on (.), or ends (e) and may begin again."""


@functools.cache
def told(uid: str, shape: str) -> Story:
    story = Story(uid)
    for what in shape:
        (story.end() if what == "e" else story.tell()).deliver()
    return story.tell().deliver()


def stories() -> st.SearchStrategy[list[Story]]:
    shapes = st.lists(st.sampled_from(_SHAPES), min_size=1, max_size=3)
    return shapes.map(lambda found: [told(f"u-{place}", shape) for place, shape in enumerate(found)])


def mixed(draw: st.DrawFn, found: list[Story]) -> list[AuditEvent]:
    """Events of several Incidents as a file has them: those of each in their order."""
    queues = [list(story.taken) for story in found]
    order = draw(st.permutations([place for place, queue in enumerate(queues) for _ in queue]))
    return [queues[place].pop(0) for place in order]


def findings(events: Iterable[StoredEvent], taken: dict[str, AuditSinkStatus] | None = None) -> list[Finding]:
    chains = Chains()
    return [one for event in events for one in chains.verify_event(event)] + list(chains.end(taken))


def marks(found: list[Story]) -> dict[str, AuditSinkStatus]:
    return {story.uid: story.mark for story in found}


@few
@given(st.data(), stories(), st.booleans())
def test_what_nobody_touched_has_no_findings_also_where_events_came_twice(
    data: st.DataObject, found: list[Story], keyed: bool
) -> None:
    events = mixed(data.draw, found)
    twice = [*events, data.draw(st.sampled_from(events))]
    assert findings([kept(one, keyed=keyed) for one in twice], marks(found)) == []


@few
@given(st.data(), stories(), st.booleans())
def test_any_event_that_is_removed_is_named(data: st.DataObject, found: list[Story], keyed: bool) -> None:
    events = mixed(data.draw, found)
    gone = events.pop(data.draw(st.integers(0, len(events) - 1)))
    named = findings([kept(one, keyed=keyed) for one in events], marks(found))
    assert [(one.uid, one.number) for one in named if one.tampered] == [(gone.incident, gone.number)]


@few
@given(st.data(), stories())
def test_without_the_cluster_any_but_the_last_is_named(data: st.DataObject, found: list[Story]) -> None:
    events = mixed(data.draw, found)
    last = {story.uid: len(story.taken) for story in found}
    gone = data.draw(st.sampled_from([one for one in events if one.number < last[one.incident]]))
    events.remove(gone)
    assert (gone.incident, gone.number) in {(one.uid, one.number) for one in findings(map(kept, events))}


def places(value: Any, path: tuple[str | int, ...] = ()) -> Iterable[tuple[str | int, ...]]:
    """Of every text and number in it."""
    if isinstance(value, dict | list):
        for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
            yield from places(inner, (*path, key))
    else:
        yield path


def changed(data: st.DataObject, event: AuditEvent) -> dict[str, Any]:
    """The event with another value somewhere."""
    body: dict[str, Any] = json.loads(event.text)
    *path, last = data.draw(st.sampled_from(list(places(body))))
    inner: Any = body
    for key in path:
        inner = inner[key]
    inner[last] = data.draw(st.text() | st.integers(-5, 99) | st.none() | st.just(["x"]))
    return body


@few
@given(st.data(), stories(), st.booleans())
def test_any_event_that_is_changed_is_named(data: st.DataObject, found: list[Story], keyed: bool) -> None:
    events = mixed(data.draw, found)
    place = data.draw(st.integers(0, len(events) - 1))
    was = events[place]
    body = changed(data, was)
    lines = [kept(one, keyed=keyed) for one in events]
    lines[place] = StoredEvent("line", json.dumps(body), lines[place].incident, lines[place].number)
    if body == json.loads(was.text):
        assert findings(lines, marks(found)) == []
    else:
        named = {(one.uid, one.number) for one in findings(lines, marks(found))}
        assert (was.incident, was.number) in named


@few
@given(st.data(), stories())
def test_a_change_with_a_new_digest_is_named_too(data: st.DataObject, found: list[Story]) -> None:
    events = mixed(data.draw, found)
    place = data.draw(st.integers(0, len(events) - 1))
    was = events[place]
    body = json.loads(was.text)
    body["data"]["lie"] = "it was somebody else"
    body["digest"] = compute_digest(body)
    lines = [kept(one) for one in events]
    lines[place] = StoredEvent("line", json.dumps(body))
    named = findings(lines, marks(found))
    assert [(one.uid, one.number) for one in named if one.tampered] == [(was.incident, was.number)]


@few
@given(st.data(), stories(), st.booleans())
def test_two_that_changed_places_are_found(data: st.DataObject, found: list[Story], keyed: bool) -> None:
    story = data.draw(st.sampled_from(found))
    one, other = sorted(data.draw(st.lists(st.integers(0, len(story.taken) - 1), min_size=2, max_size=2, unique=True)))
    lines = [kept(event, keyed=keyed) for event in story.taken]
    if keyed:  # the keys stay, and the contents change places
        texts = lines[one].text, lines[other].text
        lines[one] = StoredEvent("row", texts[1], lines[one].incident, lines[one].number)
        lines[other] = StoredEvent("row", texts[0], lines[other].incident, lines[other].number)
    else:
        lines[one], lines[other] = lines[other], lines[one]
    named = {found.number for found in findings(lines, {story.uid: story.mark})}
    assert named & {one + 1, other + 1}
    assert named <= set(range(one + 1, other + 2))


@pytest.mark.parametrize("text", ["", "{", "[]", "{}", '{"id": "u/1"}', '{"id": "u/x", "number": 1}', "[" * 100_000])
def test_what_is_no_event_is_told_by_its_place(text: str) -> None:
    (one,) = findings([StoredEvent("line 7", text)])
    assert (one.incident, one.what[:24]) == ("line 7", "not a valid audit event:")


def test_a_number_that_no_event_can_have_costs_no_memory() -> None:
    (event,) = Story().tell().deliver().taken
    body = json.loads(event.text) | {"number": 10**15, "id": f"u-web/{10**15}"}
    body["digest"] = compute_digest(body)
    (one,) = findings([StoredEvent("line 1", json.dumps(body))])
    assert one.number == 10**15


def test_an_end_that_was_cut_is_suspected_once_others_came_later() -> None:
    story, later = Story().tell().end().deliver(), Story("u-db")
    later.now = story.now.replace(hour=20)
    events = [*story.taken[:-1], *later.tell().deliver().taken]
    (one,) = findings(map(kept, events))
    assert (one.uid, one.number) == ("u-web", 3)


def test_what_a_sink_never_got_is_no_fraud() -> None:
    story = Story().tell().deliver()
    for _ in range(80):
        story.tell()
    (one,) = findings(map(kept, story.deliver().taken))
    assert not one.tampered
    assert "entries 2 to 18" in one.what or "never delivered" in one.what
