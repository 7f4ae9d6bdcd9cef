"""The circuit breaker stops everything until a person closes it."""

from incident_commander.guards.breaker import check_breaker, parse_breaker
from incident_commander.guards.guard import Breaker
from tests.unit.guards.scene import scene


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
