"""A first member that waits for the others, and others that are made once it is ready."""

from dataclasses import replace
from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis.analysers.running.test_rollouts import NEW, stateful_set
from tests.unit.agents.diagnosis.builders import NOW, crash_looping, incident, log, running, told

ALONE = "[WARN ] cluster-manager not discovered or elected yet, an election requires at least 2 nodes"


def first_of_three(line: str = ALONE, status: dict[str, Any] | None = None, **spec: Any) -> Diagnosis:
    status = status or running(ready=False)
    made = stateful_set(status, hashed=NEW, **{"replicas": 3, **spec})
    [pod] = made.objects[kinds.POD.resource]
    return diagnose(replace(made, logs=(log(pod, "starting", *[line] * 5),)), incident(), NOW)


LEADER = "[info] <0.254.0> Waiting for Khepri leader for 30000 ms, 6 retries left"


@pytest.mark.parametrize("line", [ALONE, LEADER])
@pytest.mark.parametrize("status", [running(ready=False), crash_looping(code=1)], ids=["runs", "crashes"])
def test_both_wait_for_ever_and_the_way_out_keeps_the_data(status: dict[str, Any], line: str) -> None:
    found = first_of_three(line, status=status)
    top = found.hypotheses[0]
    assert (top.cause, top.facts["reason"]) == (Cause.ROLLOUT_STUCK, "WaitsForOthers"), told(found)
    assert "1 of 3 exist" in top.summary
    assert "--cascade=orphan" in top.facts["remedy"]


@pytest.mark.parametrize(
    "change",
    [{"podManagementPolicy": "Parallel"}, {"replicas": 1}, {"line": "waiting for the key of the disk"}],
    ids=["all start at once", "there are no others", "it waits for something else"],
)
def test_else_it_waits_for_nobody(change: dict[str, Any]) -> None:
    found = first_of_three(**change)
    stuck = [
        one for one in found.hypotheses if one.cause is Cause.ROLLOUT_STUCK and one.confidence >= CONFIDENCE_THRESHOLD
    ]
    assert stuck == []
