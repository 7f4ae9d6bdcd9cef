"""Severity, as teams write it."""

import pytest

from incident_commander._facts.intake.severity import get_highest_severity, get_severity
from incident_commander.api.statement import Severity


@pytest.mark.parametrize(
    ("word", "expected"),
    [
        ("critical", Severity.CRITICAL),
        ("PAGE", Severity.CRITICAL),
        (" p1 ", Severity.CRITICAL),
        ("warning", Severity.WARNING),
        ("none", Severity.INFO),
        ("info", Severity.INFO),
        ("purple", Severity.WARNING),
        ("", Severity.WARNING),
    ],
)
def test_a_word_has_its_severity_and_an_unknown_one_is_a_warning(word: str, expected: Severity) -> None:
    assert get_severity({"severity": word}) is expected


def test_the_highest_counts() -> None:
    assert get_highest_severity([Severity.INFO, Severity.CRITICAL, Severity.WARNING]) is Severity.CRITICAL
    assert get_highest_severity([]) is Severity.INFO


def test_a_prefixed_label_applies_only_without_a_plain_one() -> None:
    assert get_severity({"sloth_severity": "page"}) is Severity.CRITICAL
    assert get_severity({"sloth_severity": "page", "severity": "info"}) is Severity.INFO
