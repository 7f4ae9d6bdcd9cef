"""Typed fields are used where present; Incidents stored without them fall back to their text."""

import pytest

from incident_agents._diagnosis.remedy import Remedy
from incident_commander._fixes.guards.undone_by_person import find_manual_reverter
from incident_commander._reporting.formatting.citations import describe_source
from incident_commander._reporting.history.current import list_blocking_reasons, list_rejected_plans
from incident_commander.api import stored_text
from incident_commander.api.incident import Check, Incident, IncidentStatus
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation, CitationKind

OLD = (
    "Look at web. Not proposed: restart: BreakerTripped (the circuit breaker is open (by hand); nothing is done); "
    "roll-back: NotOptedIn (it lacks the la"
)


def test_rejected_plans_are_parsed_from_a_truncated_stored_message() -> None:
    plans = list_rejected_plans(Incident(status=IncidentStatus(message=OLD)))
    assert [(plan.runbook, plan.reason, plan.message) for plan in plans] == [
        ("restart", "BreakerTripped", "the circuit breaker is open (by hand); nothing is done"),
        ("roll-back", "NotOptedIn", "it lacks the la"),
    ]
    assert stored_text.strip_rejected_plans(OLD) == "Look at web."


def test_text_is_ignored_when_the_typed_field_is_set() -> None:
    assert list_blocking_reasons(Incident(status=IncidentStatus(message=OLD, rejected_plans=[]))) == set()


@pytest.mark.parametrize("step", [{"message": "helm had changed it back"}, {"message": "x", "revertedBy": "helm"}])
def test_the_reverting_client_is_read_from_either_form(step: dict[str, str]) -> None:
    assert find_manual_reverter({"steps": [{"reason": "ChangedBack", **step}]}) == "helm"


def test_the_claimant_is_parsed_from_a_stored_condition() -> None:
    assert stored_text.parse_claimant("ann has taken it over, and nothing is changed until it is handed back") == "ann"


def test_incident_names_are_removed_from_a_stored_breaker_reason() -> None:
    reason = "3 of the last 5 attempts failed or were undone"
    assert stored_text.strip_incident_names(f"{reason}: shop/web (Undone)") == reason


def test_quarantine_entries_keep_the_released_format() -> None:
    stored = "prediction: false citation: Pod/shop/web"
    assert stored_text.format_quarantine("prediction", "false citation: Pod/shop/web") == stored
    assert stored_text.parse_quarantined_agent(stored) == "prediction"


def test_check_names_round_trip() -> None:
    checks = [Check.model_construct(name=name, message="web: failing") for name in ("pods-ready", "errors")]
    stored = "pods-ready: web: failing; errors: web: failing"
    assert stored_text.format_checks(checks) == stored
    assert stored_text.strip_check_names(stored, checks) == "web: failing; web: failing"


def test_series_references_round_trip() -> None:
    labels, stored = {"route": "/a/{id},b", "pod": "web-1"}, 'errors{pod="web-1",route="/a/{id},b"}'
    assert stored_text.format_series_ref("errors", {"__name__": "errors_total", **labels}) == stored
    assert stored_text.parse_series_ref(stored) == ("errors", labels)


@pytest.mark.parametrize(
    ("ref", "expected"),
    [
        ("Pod/shop/unnamed/web", "log"),
        ("Pod/shop/web-1/unnamed:previous", "log"),
        ("Pod/shop/unnamed-users-1/web", "log of Pod/shop/unnamed-users-1/web"),
    ],
)
def test_only_a_placeholder_name_is_omitted_from_a_source(ref: str, expected: str) -> None:
    assert describe_source(Citation(kind=CitationKind.LOG, ref=ref)) == expected


@pytest.mark.parametrize("command", ["kubectl rollout undo deployment/web -n shop", ""])
def test_commands_in_advice_round_trip(command: str) -> None:
    stored = str(Remedy("Roll back", explanation="The image is missing.", command=command))
    done = [("rollout undo", TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web"))]
    assert stored_text.has_appended_command(stored) is stored_text.mentions_command(stored) is bool(command)
    assert stored_text.strip_commands(stored, done) == ("The image is missing." if command else stored)
