"""The scope of a failure is what the failing requests or pods share, and the working ones do not."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.failure.scope import describe_scope
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from tests.unit.agents.diagnosis.builders import (
    NOW,
    NS,
    crash_looping,
    deployment,
    evidence,
    log,
    merged,
    node,
    pod,
    replica_set,
)

WEB = deployment(revision=2, ready=1)
OLD, NEW = replica_set(WEB, "old"), replica_set(WEB, "new", revision=2)
NODES = [merged(node(n), {"metadata": {"labels": {"topology.kubernetes.io/zone": n[0]}}}) for n in ("a1", "a2", "b1")]


@pytest.mark.parametrize(
    ("failing", "working", "revision", "expected"),
    [
        ("a1 a1", "a2 b1", NEW, "all 2 failing pods are on node a1"),
        ("a1 a2", "b1", NEW, "all 2 failing pods are in zone a"),
        ("a1", "b1", OLD, "only pods of revision 2 fail"),
        ("a1 a1", "a1 b1", NEW, ""),
        ("a1 a1", "", NEW, ""),
        ("a1", "b1", NEW, ""),
    ],
)
def test_failing_pods_are_compared_with_working_ones(failing, working, revision, expected):
    members = [pod(NEW, f"f{n}", crash_looping(), nodeName=name) for n, name in enumerate(failing.split())]
    members += [pod(revision, f"w{n}", nodeName=name) for n, name in enumerate(working.split())]
    scope = describe_scope(build_case(evidence(WEB, OLD, NEW, *members, *NODES), None, NOW))
    assert scope.partition(",")[0] == expected


@pytest.mark.parametrize(("status", "expected"), [(200, "only requests to /v1/orders/* fail"), (503, "")])
def test_the_route_comes_from_the_access_log(status, expected):
    member, now = pod(NEW, "a"), NOW.timestamp()
    lines = [line for n in range(20) for line in (f"GET /v1/orders/{n}?user=kim 500", f"GET /cart {status}")]
    logs = [replace(log(member, *lines), times=tuple(now - 40 + n for n in range(40)))]
    points = [(now - ago, 0.5 * (ago < 120)) for ago in range(600, -1, -15)]
    errors = Symptom("", "m", "m", Quantity.ERROR_RATIO, 1, None, 15, 60, points, [(at, 1) for at, _ in points])
    symptoms = [replace(errors, labels={"namespace": NS, "job": "web"})]
    assert (
        describe_scope(build_case(replace(evidence(WEB, NEW, member, logs=logs), symptoms=symptoms), None, NOW))
        == expected
    )
