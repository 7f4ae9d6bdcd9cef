"""A limited number of attempts in any sliding hour."""

from dataclasses import replace
from datetime import timedelta

from hypothesis import given
from hypothesis import strategies as st

from incident_commander._fixes.guards.hourly_budget import check_hourly_budget
from incident_commander.api.incident import StepOutcome
from tests.unit.fixes.guards.scene import NOW, past, policy, scene


@given(st.lists(st.integers(0, 119), max_size=8), st.integers(1, 4))
def test_the_next_one_may_start_when_enough_of_them_are_an_hour_old(minutes: list[int], limit: int) -> None:
    history = [past(uid=f"i{n}", minutes_ago=m) for n, m in enumerate(minutes)]
    rule = policy(limits={"maxPerHour": limit, "maxPerNamespacePerHour": 100})
    verdict = check_hourly_budget(scene(policy=rule, history=history))
    assert verdict.allowed is (sum(m < 60 for m in minutes) < limit)
    if verdict.retry_at is not None:
        assert NOW < verdict.retry_at <= NOW + timedelta(hours=1)
        assert check_hourly_budget(scene(policy=rule, history=history, now=verdict.retry_at)).allowed
        just_before = verdict.retry_at - timedelta(seconds=1)
        assert not check_hourly_budget(scene(policy=rule, history=history, now=just_before)).allowed


def test_attempts_that_wrote_nothing_do_not_count() -> None:
    history = [past(o, uid=o.value, minutes_ago=1) for o in (StepOutcome.REFUSED, StepOutcome.NO_OP)]
    assert check_hourly_budget(scene(policy=policy(limits={"maxPerHour": 1}), history=history)).allowed


def test_one_namespace_cannot_spend_the_whole_budget() -> None:
    own = [past(uid=f"i{n}", minutes_ago=n) for n in range(10)]
    verdict = check_hourly_budget(scene(history=own))
    assert "maxPerNamespacePerHour" in verdict.message
    assert verdict.retry_at == NOW + timedelta(minutes=51)
    assert check_hourly_budget(scene(history=[replace(entry, incident="shop-2/web") for entry in own])).allowed
    assert check_hourly_budget(scene(history=own, policy=policy(limits={"maxPerNamespacePerHour": 11}))).allowed
