"""Only a proposed fix, whose remaining backends are measured, may stop a backend."""

from dataclasses import replace

import pytest

from tests.unit.fixes.actions.workloads import workload
from tests.unit.fixes.planning.case import find, policy, runbook, situation, situations


@pytest.mark.parametrize(("replicas", "refusals"), [("4", []), ("0", ["BelowHealthyFloor"])])
def test_a_runbook_cannot_stop_a_backend(replicas, refusals):
    backend = replace(situation(), other_backends=[workload(name="stable") | {"status": {"readyReplicas": 9}}])
    scale = runbook("scale", {"action": "ScaleWorkload", "parameters": {"replicas": replicas}})
    derived = find(scale, situations=situations(backend), policy=policy(actions=["ScaleWorkload"]))
    assert [declined.reason for declined in derived.declined] == refusals
