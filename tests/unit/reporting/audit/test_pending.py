"""A sink gets each entry once and in order, and the whole Incident when it has ended."""

import json
from datetime import timedelta

from incident_commander._reporting.audit.event import ENTRY, RECORD
from incident_commander._reporting.audit.pending import (
    MAX_SINK_WAIT,
    MIN_SNAPSHOT_INTERVAL,
    SNAPSHOT_DELAY,
    has_pending_events,
    list_pending_sinks,
    next_audit_step,
)
from incident_commander.api.names import LABEL_ARCHIVED
from tests.unit.reporting.audit.stories import Story


def types(story: Story) -> list[str]:
    return [json.loads(event.text)["type"] for event in story.taken]


def test_an_event_has_what_cloudevents_ask_for_and_names_the_one_before() -> None:
    first, second = (json.loads(event.text) for event in Story().tell().tell().deliver().taken)
    required = {"id": "u-web/2", "source": "incident-commander", "specversion": "1.0", "type": ENTRY}
    assert required.items() <= second.items()
    assert (second["subject"], second["previousdigest"]) == ("shop/web", first["digest"])
    assert second["data"]["entry"]["serial"] == 2


def test_the_whole_incident_follows_a_moment_after_its_end_and_again_when_it_changed() -> None:
    story = Story().tell().end().deliver(wait=False)
    assert types(story) == [ENTRY, ENTRY]
    ended = story.now
    story.deliver()
    assert (types(story)[-1], story.now - ended) == (RECORD, SNAPSHOT_DELAY)
    assert not has_pending_events(story.body(), story.mark)
    story.status = story.status.model_copy(update={"story": "what it was about"})
    recorded = story.now
    story.deliver()
    assert (len(story.taken), story.now - recorded) == (4, MIN_SNAPSHOT_INTERVAL)
    whole = json.loads(story.taken[-1].text)["data"]["incident"]
    assert whole["status"]["story"] == "what it was about"
    assert "recorded" not in whole["status"]


def test_an_incident_that_finishes_again_is_recorded_without_the_rate_limit() -> None:
    story = Story().tell().end().deliver()
    story.now += timedelta(seconds=1)
    finished_again = story.end().now
    story.deliver()
    assert (types(story)[-1], story.now - finished_again) == (RECORD, SNAPSHOT_DELAY)


def test_the_same_event_is_made_when_it_is_not_known_whether_the_sink_took_it() -> None:
    story = Story().tell().tell()
    again = [next_audit_step(story.body(), story.mark, "s", story.now + timedelta(hours=hours)) for hours in (0, 5)]
    assert again[0] == again[1]


def test_what_a_full_timeline_dropped_meanwhile_is_counted() -> None:
    story = Story().tell().deliver()
    for _ in range(80):
        story.tell()
    assert story.deliver().lost == 81 - 64


def test_an_ended_incident_is_kept_for_a_sink_that_lacks_it_but_not_for_ever() -> None:
    story = Story().tell().end()
    assert list_pending_sinks(story.body(), ["file"], story.now) == ["file"]
    assert list_pending_sinks(story.body(), ["file"], story.now + MAX_SINK_WAIT + timedelta(seconds=1)) == []
    archived = story.body()
    archived["metadata"]["labels"] = {LABEL_ARCHIVED: "true"}
    assert list_pending_sinks(archived, ["file"], story.now) == [], "a new sink is not told of what was over before"
    assert list_pending_sinks(story.deliver().body(), ["file"], story.now) == []
