"""The chain: all are asked, the first denial is the reason, waiting helps only if it helps with every one."""

from datetime import timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._fixes.guards.chain import CHAIN, evaluate, first_denial, waiting_until
from incident_commander._fixes.guards.guard import Breaker, GuardVerdict
from incident_commander.api.incident import StepOutcome
from incident_commander.api.plan import ActionName
from tests.unit.fixes.guards.scene import NOW, past, pod_scene, scene

NAMES = [
    "enabled", "opt-in", "scope", "deny-list", "policy", "prevention", "blast-radius", "undone",
    "target-lock", "cooldown", "release-grace", "attempts", "concurrency",
    "hourly-budget", "min-healthy", "disruption-budget", "freeze", "circuit-breaker", "loop", "gitops", "claim",
    "approval", "recent-votes",
]  # fmt: skip


def test_every_guard_is_asked_in_order_and_a_plain_write_is_allowed() -> None:
    judged = evaluate(scene())
    assert [j.guard for j in judged] == NAMES == [name for name, _ in CHAIN]
    assert [j for j in judged if not j.allowed] == []
    assert first_denial(judged) is None
    assert waiting_until(judged) is None


def test_all_denials_are_recorded_and_the_first_is_the_reason() -> None:
    judged = evaluate(scene(policy=None, breaker=Breaker(True, "too many"), namespace=None))
    denied = [j.guard for j in judged if not j.allowed]
    assert denied == ["opt-in", "policy", "circuit-breaker", "approval"]
    first = first_denial(judged)
    assert first is not None
    assert first.guard == "opt-in"
    assert first.to_result().message == first.message


def test_an_escalation_is_held_up_by_nothing() -> None:
    judged = evaluate(scene(ActionName.ESCALATE, policy=None, namespace=None, breaker=Breaker(True)))
    assert [(j.guard, j.allowed) for j in judged] == [("nothing-written", True)]


@given(st.lists(st.tuples(st.booleans(), st.none() | st.integers(0, 900)), max_size=6))
def test_waiting_ends_when_the_last_of_them_passes_or_is_pointless(said: list[tuple[bool, int | None]]) -> None:
    judged = [
        GuardVerdict(allowed, "R", "", None if after is None else NOW + timedelta(seconds=after))
        for allowed, after in said
    ]
    denied = [after for allowed, after in said if not allowed]
    until = waiting_until(judged)
    if not denied or None in denied:
        assert until is None
    else:
        assert until == NOW + timedelta(seconds=max(a for a in denied if a is not None))


@pytest.mark.parametrize("ready", [True, False])
def test_a_sick_pod_may_be_replaced_by_default(ready: bool) -> None:
    judged = evaluate(pod_scene(ready=ready))
    assert first_denial(judged) is None


def test_an_attempt_of_another_incident_holds_this_one_up_for_a_while() -> None:
    judged = evaluate(scene(history=[past(StepOutcome.APPLIED, terminal=False, minutes_ago=1)]))
    assert [j.guard for j in judged if not j.allowed] == ["target-lock", "cooldown"]
    assert waiting_until(judged) == NOW + timedelta(minutes=4)
