"""What an Incident cost: measured, bounded, and never invented."""

from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._core.ports import Series
from incident_commander._reporting.history.impact import Signals, estimate_impact
from incident_commander.api.impact import ByHand
from incident_commander.api.meta import ObjectMeta, TargetRef
from incident_commander.api.policy import LabelSelector
from incident_commander.api.service_profile import Cost, Objective, ServiceProfile, ServiceProfileSpec, select_profile

BEGAN = datetime(2026, 3, 3, 12, tzinfo=UTC)
UNTIL = BEGAN + timedelta(minutes=10)
WEB = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")


def profile(name: str = "web", **spec: object) -> ServiceProfile:
    return ServiceProfile(metadata=ObjectMeta(name=name, namespace="shop"), spec=ServiceProfileSpec(**spec))


def series(values: list[float], *, before: int = 0, **labels: str) -> Series:
    """A value a minute, the first so many minutes before the alert."""
    start = BEGAN.timestamp() - 60 * before
    return Series(labels, [(start + 60 * n, value) for n, value in enumerate(values)])


WORTH = profile(
    users=400, cost=Cost(per_minute="100", currency="EUR", basis="turnover of 2025"), objective=Objective(percent="99")
)


def test_half_of_the_requests_for_ten_minutes_cost_five_minutes_of_outage() -> None:
    found = estimate_impact(BEGAN, UNTIL, Signals(60, errors=[series([0.5] * 10)]), WORTH)
    assert found.minutes is not None
    assert found.money is not None
    assert found.users is not None
    assert found.error_budget is not None
    assert (found.minutes.value, found.money.value, found.money.unit) == ("10.0", "500.00", "EUR")
    assert "turnover of 2025" in found.money.formula
    assert found.users.value == "200"
    assert float(found.error_budget.value) == pytest.approx(5 / 432 * 100, abs=0.1)


def test_without_a_profile_there_are_minutes_and_no_money() -> None:
    found = estimate_impact(BEGAN, UNTIL, Signals(60, errors=[series([0.5] * 10)]), None)
    assert found.minutes is not None
    assert (found.money, found.users, found.error_budget) == (None, None, None)
    assert "No ServiceProfile" in found.unknown[0]


@pytest.mark.parametrize("signals", [Signals(60), Signals(60, errors=[series([0.5] * 10)])])
def test_what_the_team_says_of_incidents_without_the_operator_is_kept(signals: Signals) -> None:
    told = ByHand(minutes="45", basis="our pager, 2025")
    assert estimate_impact(BEGAN, UNTIL, signals, profile(by_hand=told)).by_hand == told


def test_without_series_there_are_the_minutes_of_the_alert_which_may_have_hit_nobody() -> None:
    found = estimate_impact(BEGAN, UNTIL, Signals(60), WORTH)
    assert found.minutes is not None
    assert (found.minutes.value, found.minutes.low, found.minutes.source) == ("10.0", "0.0", "alert")
    assert found.money is None
    assert found.unknown


def test_what_users_felt_before_the_alert_counts_and_what_was_always_so_does_not() -> None:
    felt = estimate_impact(BEGAN, UNTIL, Signals(60, errors=[series([0, 0, 0.3, 0.3, 0.3, 0], before=4)]), None)
    assert felt.since == BEGAN - timedelta(minutes=2)
    always = estimate_impact(BEGAN, UNTIL, Signals(60, errors=[series([0.3] * 14, before=4)]), None)
    assert always.since == BEGAN


def test_a_pod_that_answers_little_counts_little() -> None:
    errors = [series([1.0] * 10, pod="a"), series([0.0] * 10, pod="b")]
    rate = [series([1.0] * 10, pod="a"), series([99.0] * 10, pod="b")]
    found = estimate_impact(BEGAN, UNTIL, Signals(60, errors=errors, rate=rate), WORTH)
    assert found.money is not None
    assert found.money.value == "10.00"


def test_when_no_pod_is_ready_all_is_lost_whether_or_not_requests_are_measured() -> None:
    found = estimate_impact(BEGAN, UNTIL, Signals(60, unready=[series([1.0] * 5 + [0.2] * 5)]), WORTH)
    assert found.minutes is not None
    assert found.money is not None
    assert (found.minutes.value, found.money.value) == ("5.0", "500.00")
    assert found.failed is None, "nobody counted requests"


def test_what_was_not_measured_widens_the_bounds() -> None:
    whole, half = ([0.5] * 10, [0.5] * 5)
    widths = []
    for values in (whole, half):
        money = estimate_impact(BEGAN, UNTIL, Signals(60, errors=[series(values)]), WORTH).money
        assert money is not None
        widths.append(float(money.high) - float(money.low))
    assert widths[1] > widths[0]


@given(st.lists(st.floats(0, 1), max_size=20), st.lists(st.floats(0, 1), max_size=20))
def test_each_figure_lies_within_its_bounds(errors: list[float], unready: list[float]) -> None:
    found = estimate_impact(
        BEGAN, UNTIL, Signals(60, errors=[series(errors)], unready=[series(unready, before=3)]), WORTH
    )
    for one in (found.minutes, found.failed, found.users, found.money, found.error_budget):
        assert one is None or float(one.low) <= float(one.value) <= float(one.high)


def test_the_profile_that_names_a_target_goes_before_one_that_selects_it() -> None:
    everything, chosen = profile("all"), profile("labels", selector=LabelSelector(match_labels={"app": "web"}))
    named, other = profile("named", targets=["Deployment/w*"]), profile("other", targets=["Deployment/db"])
    known = [everything, chosen, named, other]
    labels = {"app": "web"}
    assert select_profile(WEB, labels, known) is named
    assert select_profile(WEB, labels, [everything, chosen, other]) is chosen
    assert select_profile(WEB, {}, [everything, chosen, other]) is everything
    assert select_profile(WEB.model_copy(update={"namespace": "else"}), labels, known) is None


def test_a_full_outage_without_request_metrics_reports_no_failed_requests() -> None:
    result = estimate_impact(BEGAN, UNTIL, Signals(60, unready=[series([1.0] * 10)]), WORTH)
    assert result.failed is None
    assert "requests failed" not in result.model_dump_json()
