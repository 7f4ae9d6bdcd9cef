"""When simultaneous failures stop a plan, and when one escalation covers another Incident."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from incident_commander.api.incident import Incident, Phase
from incident_commander.api.statement import Severity
from incident_commander.coordinator.failures import Correlation, Failure
from incident_commander.coordinator.phases.common_cause import continue_correlation, is_shared
from incident_commander.coordinator.suppression import notifies_for
from incident_commander.coordinator.view import CoordinatorSettings, View

NOW = datetime(2026, 3, 1, 12, tzinfo=UTC)
OWN = Failure("b/crash", "Deployment/b/api", NOW, "Exiting", frozenset(), Severity.WARNING, frozenset({"sre"}), NOW)


@pytest.mark.parametrize(
    ("modes", "stops_revert", "stops_restart"),
    [
        (["Unready"], False, False),
        (["Exiting"], True, False),
        (["Unready"] * 2, True, False),
        (["Exiting"] * 2, True, True),
    ],
)
def test_a_revert_is_stopped_by_less_evidence(modes, stops_revert, stops_restart):
    peers = [replace(OWN, workload=f"Deployment/{n}/api", mode=mode) for n, mode in enumerate(modes)]
    assert is_shared(OWN, peers, reverts=True) is stops_revert
    assert is_shared(OWN, peers, reverts=False) is stops_restart


@pytest.mark.parametrize(
    ("difference", "expected"),
    [
        ({}, True),
        ({"silenced": True}, False),
        ({"severity": Severity.INFO}, False),
        ({"audience": frozenset({"billing"})}, False),
        ({"recovered_at": NOW - timedelta(minutes=2)}, True),
        ({"recovered_at": NOW - timedelta(minutes=11)}, False),
    ],
)
def test_an_escalation_covers_only_what_it_notifies_for(difference, expected):
    assert notifies_for(replace(OWN, incident="a/crash", escalated=True, **difference), OWN, NOW) is expected


def test_exactly_one_of_two_waiting_incidents_escalates():
    peer = replace(OWN, incident="a/crash")
    assert notifies_for(peer, OWN, NOW) != notifies_for(OWN, peer, NOW)


@pytest.mark.parametrize(
    ("diagnosis", "phase", "cause"),
    [
        ("", Phase.PLANNING, "DependencyDown"),
        ("same", Phase.PLANNING, "ApplicationError"),
        ("other", Phase.ESCALATED, "ApplicationError"),
    ],
)
def test_grouping_stops_the_plan_but_does_not_hide_a_specific_diagnosis(diagnosis, phase, cause):
    status = {"phase": "Planning", "cause": "ApplicationError", "deadline": NOW - timedelta(seconds=1)}
    incident = Incident.model_validate({"metadata": {"name": "crash"}, "spec": {}, "status": status})
    peers = [replace(OWN, workload=name, escalated=True, diagnosis="same") for name in "xy"]
    correlation = Correlation(replace(OWN, diagnosis=diagnosis), peers, 0)
    view = View(now=NOW, incident=incident, settings=CoordinatorSettings(), correlation=correlation)
    after = continue_correlation(view).status
    assert (after.phase, after.cause) == (phase, cause)
