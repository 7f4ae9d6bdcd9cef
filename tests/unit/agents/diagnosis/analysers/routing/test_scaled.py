"""A workload at zero replicas: who misses it, and whether somebody may be at work."""

from dataclasses import replace

from incident_agents._diagnosis.engine import diagnose
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, event, meta, running
from tests.unit.agents.diagnosis.shop import shop


def stopped(*, felt=True):
    """No log is read, as by a voter."""
    made = shop()
    made.deployments["db"]["spec"]["replicas"] = 0
    del made.pods["db"]
    made.endpoints["db"], made.logs = (), []
    made.more.append(event(made.deployments["db"], "ScalingReplicaSet", "Scaled down replica set db-1 from 1 to 0"))
    if felt:
        status = made.pods["orders"]["status"]
        status["containerStatuses"] = [running("orders", ready=False)]
        status["conditions"] = [
            {**one, "status": "False"} if "Ready" in one["type"] else one for one in status["conditions"]
        ]
    return made


def top(made):
    found = diagnose(
        replace(made.evidence(), target=build_target_ref(made.deployments["orders"])), None, NOW
    ).hypotheses
    return next(one for one in found if one.cause is Cause.SCALED_TO_ZERO)


def test_a_sick_caller_misses_it_though_no_log_is_read():
    found = top(stopped())
    assert found.confidence >= 80
    assert (found.facts["missedBy"], found.facts.get("plannedWork")) == ("Deployment/orders", None)


def test_callers_that_are_well_do_not_miss_it():
    made = stopped(felt=False)
    assert all("missedBy" not in one.facts for one in diagnose(made.evidence(), None, NOW).hypotheses)


def test_a_job_that_was_started_beside_it_looks_like_planned_work():
    made = stopped()
    made.more.append({"apiVersion": "batch/v1", "kind": "Job", "metadata": meta("restore", age=60), "spec": {}})
    assert top(made).facts["plannedWork"] == "Job/shop/restore was started recently"
