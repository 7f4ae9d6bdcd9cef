"""The circuit breaker opens when fixes come to no good, and what people take back is one of these."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._fixes.guards.attempt_record import compact_attempt
from incident_commander._fixes.guards.breaker import Breaker, parse_breaker
from incident_commander._processes.executor.breaker import (
    BreakerRule,
    find_trips,
    select_recent_attempts,
    simulate_undo,
)
from incident_commander.api.incident import StepOutcome
from tests.unit.fixes.guards.scene import NOW, past

RULE = BreakerRule()


def test_three_of_five_within_the_hour_trip_it_and_the_reason_names_who_took_them_back() -> None:
    by_ann = replace(past(StepOutcome.UNDONE, uid="a", minutes_ago=50), undone_by="ann")
    failed = past(StepOutcome.FAILED, uid="b", minutes_ago=20)
    good = [past(uid=f"g{n}", minutes_ago=30 + n) for n in (1, 2)]
    history = [by_ann, failed, *good]
    assert find_trips(history, Breaker(), now=NOW, rule=RULE) == {}
    history.append(past(StepOutcome.UNDONE, uid="c", minutes_ago=1))
    why = find_trips(history, Breaker(), now=NOW, rule=RULE)["shop"]
    assert why == (
        "3 of the last 5 attempts failed or were undone: shop/a (undone by ann), shop/b (Failed), shop/c (Undone)"
    )
    assert find_trips(history, Breaker(reset_at=NOW - timedelta(minutes=40)), now=NOW, rule=RULE) == {}


def test_what_is_about_to_be_undone_is_foreseen() -> None:
    stands = past(uid="a", minutes_ago=50)
    history = [stands, past(StepOutcome.UNDONE, uid="b", minutes_ago=20)]
    assert len(select_recent_attempts(history, now=NOW, reset_at=None, rule=RULE).failures) == 1
    after = simulate_undo(history, stands, NOW)
    assert [p.incident_uid for p in select_recent_attempts(after, now=NOW, reset_at=None, rule=RULE).failures] == [
        "b",
        "a",
    ]


@pytest.mark.parametrize(
    ("failed_in", "data", "expected"),
    [
        ("aaa", {}, {"a"}),
        ("aab", {}, set()),
        ("aaabbb", {"a.state": "Tripped"}, {"b"}),
        ("abc", {}, {None}),
        ("aaabc", {"a.state": "Closed", "a.resetAt": NOW.isoformat()}, set()),
    ],
)
def test_only_failures_across_namespaces_stop_the_cluster(
    failed_in: str, data: dict[str, str], expected: set[str | None]
) -> None:
    history = [
        replace(past(StepOutcome.UNDONE, minutes_ago=30 - n), incident=f"{namespace}/web-{n}")
        for n, namespace in enumerate(failed_in)
    ]
    assert set(find_trips(history, parse_breaker(data), now=NOW, rule=RULE)) == expected


def test_failed_fix_that_could_not_be_undone_is_a_failure() -> None:
    applied = past(uid="a", minutes_ago=5)
    kept = replace(applied, attempt=compact_attempt(applied.attempt.to_json() | {"reason": "NotTakenBack"}))
    assert select_recent_attempts([applied, kept], now=NOW, reset_at=None, rule=RULE).failures == [kept]


def test_failures_during_an_emergency_stop_still_trip_the_breaker() -> None:
    history = [past(StepOutcome.UNDONE, uid=uid, minutes_ago=5) for uid in "abc"]
    stopped = parse_breaker({"shop.state": "Tripped", "shop.trippedBy": "ann"})
    assert set(find_trips(history, stopped, now=NOW, rule=RULE)) == {"shop"}
