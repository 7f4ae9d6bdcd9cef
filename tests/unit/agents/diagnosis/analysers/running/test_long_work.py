"""Who counts towards the end of its work is left alone; who has stopped, failed or begun anew too often is not."""

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.analysers.running.test_crashes import rolled_out
from tests.unit.agents.diagnosis.builders import NOW, crash_looping, event, evidence, incident, log, running
from tests.unit.agents.diagnosis.builders import ended as ended_state

COPIED = ("copying the addresses", "10000 of 900000 rows copied", "20000 of 900000 rows copied")


def test_a_migration_that_gets_on_is_the_cause_and_no_restart_is_advised() -> None:
    web, objects = rolled_out(running(ready=False, age=300))
    found = diagnose(evidence(web, *objects, logs=[log(objects[3], *COPIED)]), incident(), NOW)
    top = found.hypotheses[0]
    assert top.cause is Cause.WORK_IN_PROGRESS
    assert top.confidence >= 80
    assert "20000 of 900000 rows copied" in top.summary


@pytest.mark.parametrize(
    "lines",
    [COPIED[:2], (*COPIED, "10000 of 900000 rows copied"), ("50 % done", "100 % done"), ("starting", "still starting")],
    ids=["one figure", "begun anew", "at its end", "no figure"],
)
def test_who_does_not_get_on_is_not_said_to(lines: tuple[str, ...]) -> None:
    web, objects = rolled_out(running(ready=False, age=300))
    found = diagnose(evidence(web, *objects, logs=[log(objects[3], *lines)]), incident(), NOW)
    assert Cause.WORK_IN_PROGRESS not in {h.cause for h in found.hypotheses}


def test_who_is_ended_again_and_again_will_not_reach_the_end() -> None:
    for status in (running(ready=False, restarts=4), crash_looping()):
        web, objects = rolled_out(status)
        found = diagnose(evidence(web, *objects, logs=[log(objects[3], *COPIED)]), incident(), NOW)
        assert Cause.WORK_IN_PROGRESS not in {h.cause for h in found.hypotheses}


def test_who_was_killed_for_its_memory_will_be_again() -> None:
    status = running(ready=False, restarts=1, age=30, lastState=ended_state(137, "OOMKilled"))
    web, objects = rolled_out(status)
    found = diagnose(evidence(web, *objects, logs=[log(objects[3], *COPIED)]), incident(), NOW)
    assert Cause.WORK_IN_PROGRESS not in {h.cause for h in found.hypotheses}


def test_who_is_ended_by_his_liveness_probe_needs_more_time_and_not_patience() -> None:
    web, objects = rolled_out(running(ready=False, restarts=1, age=30, lastState=ended_state(137, "Error", lived=60)))
    sick, probe = objects[3], {"httpGet": {"path": "/", "port": 8080}}
    sick["spec"]["containers"][0] |= {"livenessProbe": probe, "readinessProbe": probe}
    refused = 'probe failed: Get "http://10.244.1.5:8080/": dial tcp 10.244.1.5:8080: connect: connection refused'
    events = [
        event(sick, "Unhealthy", f"Liveness {refused}"),
        event(sick, "Unhealthy", f"Readiness {refused}"),
        event(sick, "Killing", "Container web failed liveness probe, will be restarted"),
    ]
    logs = [log(sick, *COPIED), log(sick, *COPIED, previous=True)]
    top = diagnose(evidence(web, *objects, *events, logs=logs), incident(), NOW).hypotheses[0]
    assert (top.cause, "startupProbe" in top.facts["remedy"]) == (Cause.PROBE_MISCONFIGURED, True)
