"""Abridged and filtered pastes keep their symptom, even if no known error matches."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._facts.redaction.trim import trim
from incident_commander.api import kinds
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import diagnosed
from tests.unit.facts.bundles.pastes import objects, only

POD = "tram-7d9f8c6b5d-x2k4q"
ROW = f"{POD}   0/1   CrashLoopBackOff   5   8m\n"
STATE = "    Last State:  Terminated\n      Reason:  Error\n      Message:  "
REASON = "timetable 12 was written for a different depot"


@pytest.mark.parametrize(
    "above",
    [
        "",
        ROW + "\n",
        ROW + "$ kdp tram | grep -A5 Last\n",
        ROW + f"$ kubectl describe pod {POD}\n[...]\n",
        ROW + ROW.replace("x2k4q", "b7n5z") + "$ kubectl describe pods\n...\n",
    ],
    ids=["alone", "no command", "alias", "named", "replicas"],
)
@pytest.mark.parametrize(
    "message",
    [f"{REASON}\n...", f"loading\nstep: two\n{REASON}\n\n      Exit Code:  3", "route 7, " * 300 + REASON],
    ids=["abridged", "multi-line", "long"],
)
def test_termination_message_is_quoted(above, message):
    assert REASON in diagnosed(f"{above}{STATE}{message}\n").hypotheses[0].summary


def test_fragment_is_not_attributed_to_one_of_several_crashing_workloads():
    pods = objects(f"{ROW}{ROW.replace('tram', 'taxi')}\n{STATE}{REASON}\n", kinds.POD)
    assert [pod["metadata"]["name"] for pod in pods if REASON in str(pod)] == ["unnamed"]


@pytest.mark.parametrize("above", ["", f"$ pods | grep tram\n{POD}   0/1   Evicted   0   8m\n"])
@pytest.mark.parametrize("level", "IWE")
def test_kubelet_warning_without_a_signature_is_quoted(above, level):
    line = f"{level}0623 06:59:00.120331    812 kubelet_pods.go:77] Failed to sync the timetable\n"
    assert ("timetable" in diagnosed(above + line).hypotheses[0].summary) is (level != "I")


def test_end_of_a_long_fatal_line_is_quoted():
    log = f"$ kubectl logs {POD}\n2026-06-23T06:59:00Z FATAL {'route 7, ' * 400}{REASON}\n"
    assert REASON in diagnosed(ROW + log).hypotheses[0].summary


@pytest.mark.parametrize(
    ("reason", "age", "is_cited"),
    [
        ("CgroupV1", "2m", False),
        ("SwapCheck", "9m", False),
        ("SwapCheck", "2m", True),
    ],
)
def test_kubelet_startup_warning_is_not_a_lead(reason, age, is_cited):
    text = f"""NAME     STATUS   ROLES    AGE   VERSION
rack-2   Ready    <none>   9d    v1.31.0

LAST SEEN   TYPE      REASON      OBJECT        MESSAGE
9m          Normal    Starting    node/rack-2   Starting kubelet.
{age}          Warning   {reason:9}   node/rack-2   this kernel feature is deprecated

{ROW.replace("CrashLoopBackOff   5", "Running   0")}"""
    assert ("kernel feature" in str(diagnosed(text).hypotheses)) is is_cited


@pytest.mark.parametrize("probe", ["Readiness", "Liveness"])
@pytest.mark.parametrize("rows", [1, 30])
def test_end_of_probe_output_is_quoted(probe, rows):
    event = f"  Warning  Unhealthy  9s (x40 over 7m)  kubelet  {probe} probe failed: check   result\n"
    text = event + "  shard   12   ok\n" * rows + "  journal   sealed by operator\n"
    assert only(text, kinds.EVENT)["message"].endswith("sealed by operator")
    assert "sealed by operator" in diagnosed(text).hypotheses[0].summary


@pytest.mark.parametrize("command", ["$ pods | grep tram", "me@box:~$ ./triage.sh", "$ kubectl get po | tail -1"])
@pytest.mark.parametrize("columns", ["", "   10.1.0.4   rack-2", "   10.1.0.4   rack-2   <none>"])
def test_row_and_log_are_recognised_after_any_command(command, columns):
    top = diagnosed(f"{command}\n{ROW.rstrip()}{columns}\n2026-06-23T06:59:00Z FATAL {REASON}\n").hypotheses[0]
    assert top.object.name == "tram"
    assert REASON in top.summary


@pytest.mark.parametrize(
    ("names", "nodes", "status", "age", "is_named"),
    [
        ("tram taxi ship", "222", "ContainerCreating", "50m", True),
        ("tram taxi ship", "222", "Init:0/2", "2d", True),
        ("tram taxi ship", "222", "Terminating", "2d", True),
        ("tram taxi ship", "222", "ContainerCreating", "9s", False),
        ("tram taxi ship", "223", "ContainerCreating", "50m", False),
        ("tram tram tram", "222", "ContainerCreating", "50m", False),
    ],
)
def test_node_is_named_if_unrelated_pods_are_stuck_only_there(names, nodes, status, age, is_named):
    rows = (
        f"{name}-7d9f8c6b5d-x2k4{suffix}   0/1   {status}   0   {age}   <none>   rack-{node}\n"
        for name, node, suffix in zip(names.split(), nodes, "bcd", strict=True)
    )
    assert ("node rack-2" in diagnosed("".join(rows)).hypotheses[0].summary) is is_named


FLOOD = (
    "WARN flood stage disk watermark [95%] exceeded on [search-1], all indices on this node will be marked read-only"
)
CLEAR = "INFO high disk watermark [90%] no longer exceeded on [search-1]"
REFUSED = "ERROR database connection failed: dial tcp 10.1.0.9:5432: connect: connection refused"


@pytest.mark.parametrize(
    ("lines", "has_cause"),
    [
        ([FLOOD, CLEAR], False),
        ([FLOOD, CLEAR, FLOOD], True),
        ([FLOOD, CLEAR.replace("search-1", "search-2")], True),
        ([FLOOD, "INFO query cache cleared"], True),
        ([FLOOD, "INFO disk watermark block not cleared"], True),
        ([REFUSED, "INFO database connection restored"], False),
    ],
)
def test_all_clear_ends_only_its_own_error(lines, has_cause):
    log = "".join(f"2026-06-23T06:59:0{n}Z {line}\n" for n, line in enumerate(lines))
    assert (diagnosed(log).hypotheses[0].confidence >= CONFIDENCE_THRESHOLD) is has_cause


@pytest.mark.parametrize(("other", "is_named"), [("depot-2", True), ("depot-1", False)])
def test_workloads_that_fail_only_on_one_node_name_it(other, is_named):
    text = "NAME                    READY   STATUS             RESTARTS   AGE   NODE\n"
    for name in ("tram", "taxi", "boat"):
        text += f"{name}-7d9f8c6b5d-x2k4q   0/1     CrashLoopBackOff   5          8m    depot-1\n"
        text += f"{name}-7d9f8c6b5d-b7n5z   1/1     Running            0          2d    {other}\n"
    text += f"$ kubectl logs {POD}\nFATAL dial tcp tickets:5432: i/o timeout\n"
    assert ("on node depot-1" in diagnosed(text).hypotheses[0].summary) is is_named


@pytest.mark.parametrize(("age", "is_starting"), [("3h", False), ("20s", True)])
def test_the_age_of_an_unready_pod_dates_the_paste(age, is_starting):
    text = (
        f"NAME                    READY   STATUS    RESTARTS   AGE\n{POD}   0/1     Running   0          {age}\n"
        f"$ kubectl describe pod {POD}\nName:  {POD}\nNamespace:  default\nStatus:  Running\n"
        "Start Time:  Mon, 05 Jan 2026 09:00:00 +0000\nControlled By:  ReplicaSet/tram-7d9f8c6b5d\n"
        "Containers:\n  tram:\n    Image:  tram:1\n    State:  Running\n    Ready:  False\n"
        "Conditions:\n  Type    Status\n  Ready   False\n"
    )
    assert ("are starting" in diagnosed(text).hypotheses[0].summary) is is_starting


def test_an_aggregated_event_reads_like_a_single_one():
    message = f"(combined from similar events): Readiness probe failed: {REASON}"
    text = "LAST SEEN   TYPE      REASON      OBJECT       MESSAGE\n"
    text += f"5s          Warning   Unhealthy   pod/tram-0   {message}\n"
    assert REASON in diagnosed(text).hypotheses[0].summary
    assert trim(kinds.EVENT, {"message": message}, ())["message"].startswith("Readiness")
