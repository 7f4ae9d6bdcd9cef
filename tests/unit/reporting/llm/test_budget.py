"""Caps of an hour, a day and a month hold in money and in tokens, and a part of them is kept for what is Critical."""

from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from decimal import Decimal

import pytest

from incident_commander._reporting.llm.budget import (
    OTHERS,
    Amount,
    Limits,
    Period,
    Spent,
    add_usage,
    drop_expired_periods,
    find_exceeded_cap,
    mark_cap_reported,
)

AT = datetime(2026, 12, 31, 23, 30, tzinfo=UTC)
CAPS = {
    Period.HOUR: Amount(Decimal(1), 1000),
    Period.DAY: Amount(Decimal(2), 5000),
    Period.MONTH: Amount(Decimal(3), 9000),
}
LIMITS = Limits(CAPS, reserve=20)


def refused(spent: Mapping[Period, Spent], wanted: Amount, at: datetime, *, critical: bool) -> str:
    found = find_exceeded_cap(LIMITS, spent, wanted, at, critical=critical)
    return found.reason if found else ""


@pytest.mark.parametrize(
    ("spent", "wanted", "critical", "said"),
    [
        (Amount(), Amount(Decimal("0.8"), 800), False, ""),
        (Amount(), Amount(Decimal("0.81"), 1), False, "0 of 1 US dollars of this hour"),
        (Amount(), Amount(Decimal("0.81"), 1), True, ""),
        (Amount(Decimal("0.5"), 700), Amount(Decimal(0), 101), False, "700 of 1000 tokens of this hour"),
        (Amount(Decimal("0.5"), 700), Amount(Decimal("0.6"), 1), True, "0.5 of 1 US dollars of this hour"),
    ],
)
def test_a_question_is_paid_for_only_within_its_cap(spent: Amount, wanted: Amount, critical: bool, said: str) -> None:
    assert refused(add_usage({}, spent, AT), wanted, AT, critical=critical).startswith(said)
    assert bool(said) == bool(refused(add_usage({}, spent, AT), wanted, AT, critical=critical))


def test_a_new_hour_begins_at_nothing_while_the_day_goes_on() -> None:
    known = add_usage({}, Amount(Decimal("1.5"), 100), AT - timedelta(hours=1))
    assert "this day" in refused(known, Amount(Decimal("0.6"), 1), AT, critical=True)
    assert refused(known, Amount(Decimal("0.8"), 1), AT + timedelta(hours=1), critical=False) == ""


def test_what_is_settled_late_changes_only_periods_that_go_on() -> None:
    aside = Amount(Decimal("0.5"), 500)
    known = add_usage(add_usage({}, aside, AT), Amount(Decimal("0.1"), 10), AT + timedelta(hours=1))
    assert add_usage(known, Amount() - aside, AT) == known


def test_people_who_know_of_a_cap_are_told_again_in_the_next_period_only() -> None:
    known = add_usage(mark_cap_reported({}, Period.HOUR, AT), Amount(Decimal(1), 1), AT)
    at_cap = find_exceeded_cap(LIMITS, known, Amount(Decimal(1), 1), AT, critical=True)
    assert at_cap is not None
    assert (at_cap.period, at_cap.reported) == (Period.HOUR, True)
    later = AT + timedelta(hours=1)
    again = find_exceeded_cap(
        LIMITS, add_usage(known, Amount(Decimal(1), 1), later), Amount(Decimal(1), 1), later, critical=True
    )
    assert again is not None
    assert not again.reported


def test_a_namespace_has_its_own_caps_or_those_of_the_others_or_none() -> None:
    little, much = {Period.DAY: Amount(Decimal(1), 1)}, {Period.DAY: Amount(Decimal(2), 2)}
    limits = Limits(CAPS, 20, {"shop": much, OTHERS: little})
    assert limits.within("shop") == Limits(much, 20)
    assert limits.within("web") == Limits(little, 20)
    assert LIMITS.within("shop") is None


def test_a_period_that_is_over_is_forgotten() -> None:
    known = add_usage({}, Amount(Decimal(1), 1), AT)
    assert drop_expired_periods(known, AT) == known
    assert drop_expired_periods(known, AT + timedelta(hours=1)) == {}  # of the year, too
