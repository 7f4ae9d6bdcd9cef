"""The measurements that are made just before a page."""

from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from incident_commander._processes.coordinator.attention.lingering import is_namespace_deleted
from incident_commander._processes.coordinator.severity.decision import add_severe_harm
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._processes.coordinator.transition import Draft
from incident_commander.api.failure import CurrentFailure, FailureIdentity, OutageMode
from incident_commander.api.incident import Phase
from incident_commander.api.statement import Severity
from tests.unit.processes.coordinator.board import NOW, Board


@pytest.mark.parametrize("metadata", [{}, {"deletionTimestamp": "2026-01-05T09:00:00Z"}])
async def test_a_terminating_namespace_is_recognised(metadata):
    cluster = SimpleNamespace(get=AsyncMock(return_value={"metadata": metadata}))
    assert await is_namespace_deleted(cluster, Board().view().incident) is bool(metadata)


@pytest.mark.parametrize(
    ("phase", "read"),
    [(Phase.ESCALATED, Read.SEVERE_HARM), (Phase.AWAITING_APPROVAL, Read.SEVERE_HARM), (Phase.VOTING, None)],
)
def test_the_severity_is_measured_again_for_a_step_that_pages(phase, read):
    board = Board()
    board.voting()
    view = board.view()
    identity = FailureIdentity(observed_at=NOW, mode=OutageMode.DOWN, severity=Severity.WARNING)
    spec = view.incident.spec.model_copy(update={"severity": Severity.WARNING})
    status = view.incident.status.model_copy(update={"failure": CurrentFailure(identity=identity)})
    incident = view.incident.model_copy(update={"spec": spec, "status": status})
    view = replace(view, incident=incident, policy=None, target_object={})
    step = Draft(incident, NOW).set(phase=phase).build()
    assert add_severe_harm(view, step).lacks is read
    assert add_severe_harm(replace(view, has_fresh_harm=True), step).lacks is None
