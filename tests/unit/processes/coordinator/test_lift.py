"""The outcome of an Incident whose temporary fix was lifted."""

import pytest

from incident_commander._processes.coordinator.phases.execution import _finish_lifted
from incident_commander._processes.coordinator.transition import Draft
from incident_commander.api.incident import Alert, Phase, TimelineEntry
from tests.unit.cli.stage import incident
from tests.unit.core.consensus.council import NOW


@pytest.mark.parametrize(
    ("before", "alert", "after"),
    [
        ("Escalated", "firing", "Escalated"),
        ("Escalated", "resolved", "Remediated"),
        ("Prevented", "resolved", "Prevented"),
    ],
)
def test_a_lift_ends_an_escalation_only_after_its_alerts_resolve(before, alert, after):
    lifted = incident(
        Phase.ROLLING_BACK, timeline=[TimelineEntry(at=NOW, actor="coordinator", reason=before, outcome=before)]
    )
    spec = lifted.spec.model_copy(update={"alerts": [Alert(fingerprint="ab", labels={}, starts_at=NOW, status=alert)]})
    assert _finish_lifted(Draft(lifted.model_copy(update={"spec": spec}), NOW), "lifted").status.outcome == after
