"""The durations of options, NotificationPolicies, PromQL and kubectl's tables."""

from datetime import timedelta

import pytest

from incident_commander.api.duration import parse_duration


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("0s", 0),
        ("300ms", 0.3),
        ("090s", 90),
        ("1h30m", 5400),
        ("1.5h", 5400),
        ("3d20h", 331_200),
        ("2w", 1_209_600),
        ("2y45d", 775 * 86400),
    ],
)
def test_the_parts_are_added(text: str, seconds: float) -> None:
    assert parse_duration(text) == timedelta(seconds=seconds)


@pytest.mark.parametrize("text", ["", "5", "h", "-5m", "5M", "1h 30m", "1h30", "5min", "<unknown>"])
def test_other_text_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match="is not a duration"):
        parse_duration(text)


@pytest.mark.parametrize("text", ["999999d", "9" * 400 + "s"], ids=["days", "infinite"])
def test_a_duration_that_would_overflow_a_date_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match="longer than 1000 years"):
        parse_duration(text)
