"""Crashing workloads without an Incident, dated from pod status."""

import pytest

from incident_commander._processes.coordinator.relations.unready_workloads import _estimate_crash_onsets
from tests.unit.processes.scanner.test_detection_rules import AT, at, running


@pytest.mark.parametrize(
    ("unready_at", "restarts", "last_run", "reason", "onsets"),
    [
        pytest.param(900, 4, (973, 974), "Error", [900, 900], id="unready since the first exit"),
        pytest.param(1055, 5, (1054, 1055), "Error", [740, 900], id="ready between exits"),
        pytest.param(900, 4, (973, 974), "OOMKilled", [], id="OOM kills"),
        pytest.param(0, 4, (73, 74), "Error", [], id="never ready"),
        pytest.param(156, 5, (155, 156), "Error", [], id="never ready for long"),
        pytest.param(370, 2, (250, 370), "Error", [], id="exits at a fixed age"),
        pytest.param(900, 1, (0, 5), "Error", [], id="old restart"),
    ],
)
def test_only_crashes_that_may_have_an_external_cause_are_dated(unready_at, restarts, last_run, reason, onsets):
    terminated = {"reason": reason, "startedAt": at(last_run[0]), "finishedAt": at(last_run[1])}
    container = {"name": "app", "restartCount": restarts, "lastState": {"terminated": terminated}}
    status = running(False, unready_at) | {"containerStatuses": [container]}
    pod = {"metadata": {"creationTimestamp": AT}, "status": status}
    assert [onset.isoformat() for onset in _estimate_crash_onsets([pod])] == list(map(at, onsets))
