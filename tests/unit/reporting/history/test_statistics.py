"""How often Runbooks and agents were right, and how sure that is."""

from collections import Counter
from datetime import timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.statistics import (
    Standing,
    compute_wilson_interval,
    iter_trials,
    score_agents,
    score_runbooks,
    select_unreliable_runbooks,
)
from incident_commander.api.pattern import Trial
from tests.unit.core.consensus.council import NOW


def record(*tried: Trial, outcome: str = "Remediated", **fields: object) -> Record:
    given_: dict[str, object] = {"runbook": "rollback", "began": NOW - timedelta(hours=1), "ended": NOW, **fields}
    return Record(uid="a", namespace="shop", name="web", tried=[*tried], outcome=outcome, **given_)


def trial(*, good: bool | None, runbook: str = "rollback") -> Trial:
    return Trial(action="RollbackRollout", helped=good, runbook=runbook)


@pytest.mark.parametrize(("good", "all_", "low", "high"), [(3, 3, 0.438, 1), (0, 4, 0, 0.490), (50, 100, 0.404, 0.596)])
def test_the_interval_is_that_of_the_textbook(good: int, all_: int, low: float, high: float) -> None:
    assert compute_wilson_interval(good, all_) == pytest.approx((low, high), abs=0.001)


@given(st.integers(0, 10_000), st.integers(0, 10_000))
def test_the_interval_holds_the_share_and_lies_between_0_and_1(good: int, bad: int) -> None:
    low, high = compute_wilson_interval(good, good + bad)
    assert 0 <= low <= high <= 1
    assert not good + bad or low - 1e-9 <= good / (good + bad) <= high + 1e-9


def test_a_runbook_is_judged_by_what_was_measured_and_by_what_people_did() -> None:
    found = score_runbooks(
        [
            record(trial(good=True)),
            record(trial(good=False), outcome="RolledBack"),
            record(trial(good=False), outcome="RolledBack", undone=True),
            record(trial(good=None), outcome="Inconclusive"),
            record(outcome="Recommended"),
            record(outcome="Rejected"),
            record(trial(good=False, runbook="restart"), trial(good=True)),
        ]
    )
    assert found == [Standing("rollback", right=2, wrong=2, undone=1, ignored=1), Standing("restart", wrong=1)]


def test_an_agent_is_right_that_was_against_what_did_not_help() -> None:
    votes = {"agreed": ["detection"], "objected": ["prediction"]}
    found = score_agents(
        [
            record(trial(good=False), outcome="RolledBack", **votes),
            record(trial(good=True), **votes),
            record(outcome="Recommended", **votes),
        ]
    )
    assert found == [Standing("detection", right=1, wrong=1), Standing("prediction", right=1, wrong=1)]


@pytest.mark.parametrize(("good", "bad", "surely"), [(0, 4, True), (0, 3, False), (1, 7, True), (4, 4, False)])
def test_a_runbook_is_doubted_that_surely_failed_more_often_than_it_helped(good: int, bad: int, surely: bool) -> None:
    past = [record(trial(good=True), cause="MemoryLeak")] * good + [record(trial(good=False), cause="MemoryLeak")] * bad
    past.append(record(trial(good=False), cause="BadCommand"))
    assert select_unreliable_runbooks(Counter(entry for pattern in past for entry in iter_trials(pattern))) == (
        {"MemoryLeak": frozenset({"rollback"})} if surely else {}
    )
