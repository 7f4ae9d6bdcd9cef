"""Pods that a scheduling gate holds back."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import ago, pending
from tests.unit.agents.diagnosis.shop import shop


@pytest.mark.parametrize(
    ("gate", "minutes", "blamed"),
    [("example.com/licence", 40, True), ("example.com/licence", 8, False), ("kueue.x-k8s.io/admission", 40, False)],
    ids=["forgotten", "just set", "a queue"],
)
def test_the_gate_is_named_and_is_a_cause_only_where_waiting_is_not_usual(gate, minutes, blamed):
    made = shop()
    owner = next(one for one in made.more if one["metadata"]["name"].startswith("web-"))
    made.pods["web"] = held = pending(owner, "abcde", "Scheduling is blocked due to non-empty scheduling gates")
    held["status"]["conditions"][0]["reason"] = "SchedulingGated"
    held["spec"]["schedulingGates"] = [{"name": gate}]
    held["metadata"]["creationTimestamp"] = ago(minutes=minutes)
    made.deployments["web"]["status"] |= {"readyReplicas": 0, "availableReplicas": 0}
    found = next(one for one in made.diagnose().hypotheses if one.cause is Cause.RECONCILIATION_PAUSED)
    assert gate in found.summary
    assert (found.confidence >= CONFIDENCE_THRESHOLD) is blamed
