"""The JSON report's fields."""

from incident_agents._diagnosis.report.document import _convert_cause
from incident_commander.api.statement import Brief, Hypothesis


def test_the_escalation_brief_is_omitted():
    hypothesis = Hypothesis(cause="Unknown", confidence=0, summary="Traffic rose.", brief=Brief(symptom="traffic"))
    assert "brief" not in _convert_cause(hypothesis).to_json()
