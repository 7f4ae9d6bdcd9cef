"""The line that says whether something like it was there before."""

from datetime import UTC, datetime, timedelta

from incident_commander._core.ports import Similar
from incident_commander._reporting.formatting.seen_before import iter_similar_rows
from incident_commander.api.pattern import Pattern

THEN = datetime(2026, 11, 1, tzinfo=UTC)
CACHE = Pattern(
    uid="a",
    namespace="",
    name="2026-11-01-cache",
    began=THEN,
    says="Cache of the web shop was broken",
    cause="CacheMemoryExhausted",
    links=["https://wiki.example/cache"],
    source="post-mortems",
)
CRASH = Pattern(
    uid="b", namespace="shop", name="crash", began=THEN + timedelta(days=9), says="it exits", cause="CrashLoop"
)


def test_the_most_alike_is_named_and_not_the_newest() -> None:
    [(_, said), (_, link)] = iter_similar_rows([Similar(CACHE, 0.9, ()), Similar(CRASH, 0.5, ())])
    assert said == "2 times, the most similar 2026-11-01: Cache of the web shop was broken"
    assert link == "https://wiki.example/cache"


def test_an_incident_is_named_with_the_time_and_its_cause() -> None:
    assert [*iter_similar_rows([Similar(CRASH, 0.9, ())])] == [
        ("Seen before", "once 2026-11-10 00:00:00Z as shop/crash: CrashLoop")
    ]
    exported = CRASH.model_copy(update={"source": "other clusters"})
    assert next(iter_similar_rows([Similar(exported, 0.9, ())]))[1].endswith("as shop/crash: CrashLoop")


def test_nothing_is_said_of_what_is_new() -> None:
    assert not [*iter_similar_rows([])]
