"""Texts of the past are ordered by their meaning, too, and only those that were compared."""

from datetime import UTC, datetime, timedelta

from hypothesis import given
from hypothesis import strategies as st

from incident_commander._core.ports import Similar
from incident_commander._reporting.history.meaning import rerank_by_embedding, select_embedding_candidates
from incident_commander.api.explanation import MAX_COMPARED
from incident_commander.api.pattern import Pattern

THEN = datetime(2025, 1, 1, tzinfo=UTC)


def pattern(uid: str, says: str = "", days: int = 0) -> Pattern:
    return Pattern(uid=uid, namespace="", name=uid, began=THEN + timedelta(days=days), says=says or uid)


def found(uid: str, share: float) -> Similar:
    return Similar(pattern(uid), share, ())


def test_of_two_that_share_as_many_words_the_one_that_means_the_same_comes_first() -> None:
    both = [found("certificate", 0.21), found("disk", 0.2)]
    assert [one.pattern.uid for one in rerank_by_embedding(both, {"certificate": 0, "disk": 90})] == [
        "disk",
        "certificate",
    ]


def test_many_common_words_count_more_than_a_meaning() -> None:
    both = [found("certificate", 0.4), found("disk", 0.2)]
    assert rerank_by_embedding(both, {"certificate": 0, "disk": 100}) == both


@given(st.lists(st.floats(0, 1), max_size=9), st.dictionaries(st.integers(0, 8).map(str), st.integers(0, 100)))
def test_what_was_not_compared_keeps_its_place_and_nothing_is_lost(shares: list[float], near: dict[str, int]) -> None:
    before = [found(str(place), share) for place, share in enumerate(shares)]
    after = rerank_by_embedding(before, near)
    assert sorted(one.pattern.uid for one in after) == [one.pattern.uid for one in before]
    assert all(new is old for new, old in zip(after, before, strict=True) if old.pattern.uid not in near)


def test_the_nearest_texts_that_were_there_before_it_are_worth_a_look() -> None:
    to = pattern("now", "disk of the database full", days=1)
    many = [pattern(f"full-{place}", "disk of the database full today") for place in range(MAX_COMPARED)]
    later, other = pattern("later", "disk of the database full", days=2), pattern("mails", "queue without consumers")
    assert select_embedding_candidates(to, [other, later, pattern("disk", "disk database"), *many, to]) == [to, *many]
