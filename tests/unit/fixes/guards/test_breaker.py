"""The circuit breaker stops everything until a person closes it."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._fixes.guards.breaker import check_breaker, parse_breaker
from incident_commander._fixes.guards.guard import Breaker
from incident_commander.api.conditions import ConditionType, set_condition
from incident_commander.api.incident import Phase
from incident_commander.api.reasons import Reason
from tests.unit.fixes.guards.scene import NOW, scene


def test_open_stops_and_waiting_does_not_help() -> None:
    verdict = check_breaker(scene(breaker=Breaker(True, "3 of 5 undone")))
    assert (verdict.allowed, verdict.reason, verdict.retry_at) == (False, "BreakerTripped", None)
    assert "3 of 5 undone" in verdict.message


def test_closed_allows() -> None:
    assert check_breaker(scene()).allowed


def test_a_namespace_breaker_stops_only_its_namespace() -> None:
    assert check_breaker(scene(breaker=parse_breaker({"shop.state": "Tripped"}))).reason == "NamespaceBreakerTripped"
    assert check_breaker(scene(breaker=parse_breaker({"billing.state": "Tripped"}))).allowed


def test_incidents_of_other_namespaces_are_not_named() -> None:
    breaker = Breaker(True, "3 of the last 5 attempts failed or were undone: billing/web (Failed)")
    assert "billing" not in check_breaker(scene(breaker=breaker)).message


def test_a_manually_tripped_namespace_breaker_gives_its_own_reason() -> None:
    breaker = parse_breaker({"shop.state": "Tripped", "shop.reason": "database migration"})
    message = check_breaker(scene(breaker=breaker)).message
    assert "database migration" in message
    assert "failed" not in message


@pytest.mark.parametrize(
    ("scope", "reset_minute", "approved_minute", "is_allowed"),
    [
        ("", 5, 0, False),
        ("shop.", 5, 1, False),
        ("billing.", 5, 0, True),
        ("", -1, 0, True),
        ("", 5, 6, True),
        ("", 600, 0, True),
    ],
)
def test_a_plan_released_before_a_resume_is_stale(
    scope: str, reset_minute: int, approved_minute: int, is_allowed: bool
) -> None:
    reset_at, approved_at, now = (NOW + timedelta(minutes=minute) for minute in (reset_minute, approved_minute, 10))
    inputs = scene(now=now, breaker=parse_breaker({f"{scope}state": "Closed", f"{scope}resetAt": reset_at.isoformat()}))
    conditions = set_condition([], ConditionType.APPROVED, True, Reason.APPROVED, "", generation=1, now=approved_at)
    for phase, expected in ((Phase.AWAITING_APPROVAL, True), (Phase.EXECUTING, is_allowed)):
        status = inputs.incident.status.model_copy(update={"phase": phase, "conditions": conditions})
        incident = inputs.incident.model_copy(update={"status": status})
        assert check_breaker(replace(inputs, incident=incident)).allowed is expected
