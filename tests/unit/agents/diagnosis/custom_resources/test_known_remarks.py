"""Of all that a custom resource says, what is known to mean something is told."""

from incident_agents._diagnosis.engine import diagnose
from tests.unit.agents.diagnosis.builders import NOW, evidence, incident
from tests.unit.agents.diagnosis.custom_resources.builders import resource, says


def test_the_message_that_the_advice_rests_on_comes_before_those_that_count_attempts() -> None:
    conditions = [
        says("Stalled", "True", "RetriesExceeded", "gave it up after nine tries"),
        says("Ready", "False", "Failed", "nothing more will be attempted by us"),
        says("Released", "False", "Failed", "Unsupported Kafka.spec.kafka.version: 2.8.1"),
    ]
    thing = resource("a.example/v1", "Thing", "x", status={"conditions": conditions})
    assert "2.8.1" in diagnose(evidence(thing), incident(), NOW).hypotheses[0].summary
