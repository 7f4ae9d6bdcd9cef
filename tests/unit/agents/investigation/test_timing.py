"""An ended or unchanged failure costs no model request."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.verdict import Verdict
from incident_agents._investigation.recovery import has_recovered
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._processes.coordinator.investigations import Investigations
from incident_commander._processes.runtime import investigator
from incident_commander.api import kinds
from incident_commander.api.failure import CurrentFailure, FailureIdentity, OutageMode
from incident_commander.api.incident import AlertStatus, Outcome, Phase
from incident_commander.api.paging import Problem
from incident_commander.api.statement import Severity
from tests.unit.agents.investigation import test_service
from tests.unit.agents.investigation.harness import CLOCK, NOW
from tests.unit.agents.investigation.test_findings import open_with
from tests.unit.agents.investigation.test_service import build_incident

system = test_service.system
LATER = NOW + timedelta(seconds=31)


def build_failure(mode=OutageMode.DOWN, revision="a", severity=Severity.WARNING, **values):
    identity = FailureIdentity(observed_at=NOW, mode=mode, revision=revision, severity=severity)
    return CurrentFailure(identity=identity, **values)


def update(incident, part, **values):
    return incident.model_copy(update={part: getattr(incident, part).model_copy(update=values)})


async def reconcile(system, incident):
    system.cluster.put(kinds.INCIDENT, incident.to_json())
    return await Investigations(system.cluster, CLOCK, system.client).reconcile("shop", "web-crash")


async def read_incident(system):
    return type(build_incident()).model_validate(await system.cluster.get(kinds.INCIDENT, "shop", "web-crash"))


async def test_resolved_alerts_are_investigated_only_if_they_fire_again(system):
    firing = build_incident()
    alerts = [alert.model_copy(update={"status": AlertStatus.RESOLVED}) for alert in firing.spec.alerts]
    assert await reconcile(system, update(firing, "spec", alerts=alerts))
    assert not system.model.questions
    await reconcile(system, firing)
    assert system.model.questions


@pytest.mark.parametrize(
    "status", [{"problem": Problem(healthy_since=NOW)}, {"phase": Phase.CLOSED, "outcome": Outcome.INCONCLUSIVE}]
)
async def test_a_recovered_incident_is_not_investigated(system, status):
    await reconcile(system, update(build_incident(), "status", **status))
    assert not system.model.questions


async def test_a_recovery_that_the_alert_does_not_show_yet_is_free_and_not_stored(system, monkeypatch):
    monkeypatch.setattr(investigator, "has_recovered", lambda _: True)
    assert await reconcile(system, build_incident())
    stored = await read_incident(system)
    assert (stored.status.investigation, system.model.questions, await system.read_spent()) == (None, [], 0)


@pytest.mark.parametrize(
    ("status", "is_repeated"),
    [
        ({}, False),
        ({"failure": build_failure(severity=Severity.CRITICAL, changed_at=LATER)}, False),
        ({"failure": build_failure(revision="b", changed_at=LATER)}, True),
        ({"problem": Problem(resumed_at=LATER)}, True),
    ],
)
async def test_a_reopened_incident_is_investigated_again_only_for_another_failure(system, status, is_repeated):
    await reconcile(system, update(build_incident(), "status", failure=build_failure()))
    system.model.questions.clear()
    await reconcile(system, update(await read_incident(system), "status", started_at=LATER, **status))
    assert bool(system.model.questions) == is_repeated


@pytest.mark.parametrize(
    ("values", "verdict", "mode", "expected"),
    [
        ([0] * 20 + [0.9] * 12 + [0] * 2, Verdict.UNKNOWN, OutageMode.ALERT_ONLY, True),
        ([0] * 20 + [0.9] * 12 + [0.1] * 2, Verdict.UNKNOWN, OutageMode.ALERT_ONLY, False),
        ([0] * 20 + [0.9] * 14, Verdict.HEALTHY, OutageMode.DOWN, False),
        ([], Verdict.HEALTHY, OutageMode.DOWN, True),
        ([], Verdict.HEALTHY, OutageMode.ALERT_ONLY, False),
        ([], Verdict.UNKNOWN, OutageMode.DOWN, False),
    ],
)
async def test_only_a_measured_return_is_a_recovery(values, verdict, mode, expected):
    incident = update(build_incident(), "status", failure=build_failure(mode))
    points = [(NOW.timestamp() - 15 * age, value) for age, value in enumerate(reversed(values))][::-1]
    symptoms = [
        Symptom(alert.fingerprint, "errors", "errors", Quantity.ERROR_RATIO, 1, 0.05, 15, 60, points)
        for alert in incident.spec.alerts
        if points
    ]
    scope = await open_with(symptoms=symptoms, objects={})
    assert has_recovered(replace(scope, incident=incident, workup=replace(scope.workup, verdict=verdict))) == expected
