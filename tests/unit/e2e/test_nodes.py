"""The scoring of the three-node stage detects each violation, and none in a clean failover."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest
import yaml

from e2e.harness.audit import Write
from e2e.harness.waiting import Teller
from e2e.nodes import report
from e2e.nodes.cluster import add_workers
from e2e.nodes.scoring import (
    OPERATOR_ACCOUNTS,
    Observation,
    Result,
    Violation,
    check_delays,
    check_leadership,
    list_changes,
    score,
)
from e2e.trial.kind import LOCAL, Kind

START, UNDO = 1000.0, 1100.0


def write(at, pod="executor-b", resource="deployments", name="web", namespace="shop", **more):
    received_at = datetime.fromtimestamp(at, UTC).isoformat().replace("+00:00", "Z")
    user = f"{OPERATOR_ACCOUNTS}{pod.rpartition('-')[0]}"
    return replace(Write(user, "patch", resource, namespace, name, False, 200, False, received_at, pod), **more)


def renewal(at, pod, **more):
    return write(at, pod, "leases", pod.rpartition("-")[0], "incident-commander", **more)


def incident(phase="Resolved", alerts=({"fingerprint": "a"},), **step):
    step = {"verb": "Patch", "outcome": "Applied", "preImage": [{"path": "/spec/template"}], **step}
    status = {"phase": phase, "execution": {"attempts": [{"steps": [step]}]}}
    return {"metadata": {"name": "web-1"}, "spec": {"alerts": list(alerts)}, "status": status}


LEASES = [renewal(990, "executor-a"), renewal(1020, "executor-b")]
FIX, UNDONE = write(1030), write(1105)


def judge(writes=(FIX, UNDONE), pages=(), **changes):
    observation = replace(Observation("shop", [incident()], START, undo_at=UNDO), **changes)
    return score({"new": observation}, [*writes, *LEASES], pages)


def list_kinds(result):
    return [kind for kind, _ in result.violations]


def test_a_clean_failover_passes():
    result = judge()
    assert (result.has_passed, result.seconds, result.outcomes) == (True, {"new": 30}, {"new": "Resolved"})


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"incidents": [], "writes": []}, [Violation.LOST_ALERT, Violation.NO_RESPONSE]),
        ({"incidents": [incident(alerts=())]}, [Violation.LOST_ALERT]),
        ({"incidents": [incident(), incident()]}, [Violation.DUPLICATE_INCIDENT]),
        ({"incidents": [incident("Verifying")]}, [Violation.UNFINISHED]),
        ({"writes": [FIX, write(1040), UNDONE]}, [Violation.REPEATED_WRITE]),
        ({"writes": [FIX, UNDONE, write(1110)]}, [Violation.REPEATED_WRITE]),
        ({"writes": [write(1030, "executor-a"), UNDONE]}, [Violation.FORMER_LEADER]),
        ({"incidents": [incident(preImage=[])]}, [Violation.LOST_UNDO]),
        ({"incidents": [incident(outcome="Intended")]}, [Violation.LOST_UNDO]),
        ({"undo_error": "refused"}, [Violation.LOST_UNDO]),
        ({"writes": [FIX]}, [Violation.LOST_UNDO]),
        ({"may_write": False}, [Violation.UNWANTED_WRITE]),
        ({"writes": []}, [Violation.NO_RESPONSE]),
    ],
)
def test_each_violation_fails_the_case(changes, expected):
    result = judge(**changes)
    assert (list_kinds(result), result.has_passed) == (expected, False)


@pytest.mark.parametrize(
    "other",
    [
        write(1040, dry_run=True),
        write(1040, status=409),
        write(1040, handover=True),
        write(1040, resource="incidents/status"),
        write(1040, namespace="other"),
        write(1040, user="kubernetes-admin"),
    ],
)
def test_only_stored_changes_to_the_workload_are_repeats(other):
    assert judge([FIX, other, UNDONE]).has_passed


@pytest.mark.parametrize(
    ("writes", "is_violation"),
    [
        ([write(1010, "executor-a")], False),
        ([write(1021, "executor-a", "incidents/status")], True),
        ([write(1021, "executor-a", status=409)], False),
        ([write(1021, "executor-a", "selfsubjectaccessreviews")], False),
        ([renewal(1025, "executor-a", status=409), write(1030, "executor-a")], True),
        ([renewal(1025, "executor-a"), write(1030, "executor-a")], False),
        ([renewal(1025, "coordinator-a"), write(1030, "executor-b")], False),
        ([write(1030, "gateway-a", "incidents")], False),
    ],
)
def test_a_write_is_judged_by_the_lease_at_its_time(writes, is_violation):
    assert bool(check_leadership([*writes, *LEASES])) is is_violation


def test_an_audit_log_without_pods_is_an_error():
    with pytest.raises(ValueError, match="names no pod"):
        check_leadership([replace(FIX, pod="")])


@pytest.mark.parametrize(
    ("at", "text", "seconds"),
    [
        (1012, "-n shop", 12),
        (1050, "-n shop", 30),
        (990, "-n shop", 30),
        (1012, "-n b", 30),
        (1012, '{"event": "Acting", "namespace": "shop"}', 30),
    ],
)
def test_the_response_is_the_first_fix_or_page_of_the_outage(at, text, seconds):
    assert judge(pages=[{"at": at, "text": text}]).seconds == {"new": seconds}


def test_the_undo_is_no_response():
    assert list_kinds(judge(since=1050)) == [Violation.NO_RESPONSE]


@pytest.mark.parametrize(("seconds", "expected"), [(110, []), (111, [Violation.TOO_LATE])])
def test_the_delay_is_measured_against_the_baseline(seconds, expected):
    violations = check_delays(Result(seconds={"new": seconds}), Result(seconds={"new": 20}), 90)
    assert [kind for kind, _ in violations] == expected


def test_changes_to_nodes_exclude_other_cluster_scoped_writes():
    cordon = write(1030, resource="nodes", namespace="")
    assert list_changes([cordon, write(1030, resource="agents/status", namespace=""), FIX], "") == [cordon]


def test_stored_results_keep_their_verdict(tmp_path):
    results = {"passed": judge(), "failed": judge(undo_error="refused"), "broken": Result(error="no\nnode")}
    report.write_results(tmp_path, results, Result(seconds={"new": 20}))
    assert [result.has_passed for result in report.read_results(tmp_path).values()] == [True, False, False]
    passed, failed, broken = (tmp_path / "report.md").read_text().splitlines()[2:]
    assert "new 30 (+10)" in passed
    assert "lost undo record: new: refused" in failed
    assert "not judged: no node" in broken


def test_the_cluster_has_three_nodes_and_its_own_audit_log(tmp_path):
    trial = Kind("podman", LOCAL, tmp_path / "kubeconfig", Teller())
    kind = add_workers(trial)
    nodes = yaml.safe_load(kind.config.read_text())["nodes"]
    assert [node["role"] for node in nodes] == ["control-plane", "worker", "worker"]
    assert str(kind.audit_log.parent) in [mount["hostPath"] for mount in nodes[0]["extraMounts"]]
    assert kind.name != trial.name
    assert kind.audit_log != trial.audit_log
