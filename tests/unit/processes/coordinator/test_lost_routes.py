"""An alert's own request rate shows whether a fix dropped all traffic."""

import pytest

from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._processes.coordinator.served.routes import has_traffic_stopped


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param([5, 5, 5], [2, 0, 0, 0], True, id="stopped"),
        pytest.param([5, 5, 5], [2, 0, 0, 1], False, id="resumed"),
        pytest.param([5, 5, 5], [2], False, id="no-samples"),
        pytest.param([5, 0, 5], [2, 0, 0, 0], False, id="bursts"),
        pytest.param([0.1, 0.1, 0.1], [0, 0, 0, 0], False, id="sparse"),
    ],
)
def test_only_steady_traffic_that_falls_to_zero_has_stopped(before, after, expected):
    traffic = tuple((30.0 * index, rate) for index, rate in enumerate([*before, *after]))
    symptom = Symptom("a", "latency", "latency", Quantity.LATENCY, 1, 0.25, 15, 60, (), traffic)
    assert has_traffic_stopped(symptom, 60) is expected
