"""Who failed lately, or is too slow, is asked last; the rest keep their order."""

from datetime import UTC, datetime

from incident_commander._reporting.llm.health import AVOIDED, Health

NOW = datetime(2026, 12, 22, tzinfo=UTC)
NAMES = ["first", "second", "third"]


def test_a_model_that_failed_is_asked_last_for_a_while() -> None:
    health = Health()
    health.failed("first", NOW)
    assert health.ordered(NAMES, NOW, 30) == ["second", "third", "first"]
    assert health.ordered(NAMES, NOW + AVOIDED, 30) == NAMES
    health.record_success("first", 1)
    assert health.ordered(NAMES, NOW, 30) == NAMES


def test_one_that_is_too_slow_for_a_question_is_asked_after_those_that_are_not() -> None:
    health = Health()
    health.record_success("first", 20)
    health.failed("second", NOW)
    assert health.ordered(NAMES, NOW, 10) == ["third", "first", "second"]
    assert health.ordered(NAMES, NOW, 30) == ["first", "third", "second"]


def test_one_slow_answer_is_forgiven_by_several_fast_ones() -> None:
    health = Health()
    for seconds in (2, 30, 2, 2, 2, 2):
        health.record_success("first", seconds)
    assert health.ordered(NAMES, NOW, 10) == NAMES
