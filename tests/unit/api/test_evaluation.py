"""What an alert's state proves, by what Grafana says of it."""

from datetime import UTC, datetime

import pytest

from incident_commander.api.evaluation import confirms_recovery, is_measured
from incident_commander.api.incident import Alert


def alert(status: str, reason: str | None = None, name: str = "Orders fail") -> Alert:
    annotations = {} if reason is None else {"grafana_state_reason": reason}
    at = datetime(2026, 5, 1, tzinfo=UTC)
    return Alert(fingerprint="f", status=status, labels={"alertname": name}, annotations=annotations, starts_at=at)


def test_an_end_without_a_reason_proves_that_the_condition_holds_no_more() -> None:
    assert confirms_recovery(alert("resolved"))
    assert confirms_recovery(alert("resolved", ""))


@pytest.mark.parametrize(
    "reason", ["Updated", "Paused", "RuleDeleted", "MissingSeries", "NoData", "Error", "NoData, KeepLast", "Later"]
)
def test_an_end_for_another_reason_proves_nothing(reason: str) -> None:
    assert not confirms_recovery(alert("resolved", reason))


@pytest.mark.parametrize("name", ["DatasourceNoData", "DatasourceError"])
def test_that_a_data_source_answers_again_says_nothing_about_what_it_measures(name: str) -> None:
    assert not confirms_recovery(alert("resolved", name=name))
    assert not is_measured(alert("firing", name=name))


def test_an_alert_that_fires_has_no_end() -> None:
    assert not confirms_recovery(alert("firing"))


def test_an_alert_that_fires_for_want_of_an_answer_was_not_measured() -> None:
    assert not is_measured(alert("firing", "Error"))
    assert not is_measured(alert("firing", "NoData"))
    assert is_measured(alert("firing"))


def test_one_that_keeps_its_state_for_want_of_an_answer_was_measured_before() -> None:
    assert is_measured(alert("firing", "Error, KeepLast"))
