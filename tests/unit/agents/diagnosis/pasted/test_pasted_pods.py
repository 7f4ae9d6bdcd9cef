"""Tables and descriptions leave out much of a pod: what follows from them is told, and nothing else."""

from datetime import UTC, datetime

import pytest

from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api.kinds import POD
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis.builders import is_healthy

NOW = datetime(2026, 12, 22, 16, 30, tzinfo=UTC)


def diagnosed(text: str) -> Diagnosis:
    return diagnose_bundle(build_bundle([("paste", text.encode())], NOW)).diagnosis


def table(*rows: tuple[str, str, str]) -> Diagnosis:
    """Of each pod the end of its name, its status and its age."""
    lines = [
        f"cart-5f6b8d7c9d-{end}   {int(status == 'Running')}/1     {status:<30}0          {age}\n"
        for end, status, age in rows
    ]
    return diagnosed(f"$ kubectl get pods\n{'NAME':<24}READY   {'STATUS':<30}RESTARTS   AGE\n{''.join(lines)}")


@pytest.mark.parametrize("status", ["Evicted", "ContainerStatusUnknown", "Init:ContainerStatusUnknown", "NodeShutdown"])
@pytest.mark.parametrize("end", ["q7w2z", "old01"])
class TestAPodThatHasEnded:
    def test_long_ago_is_no_illness_beside_one_that_runs(self, end: str, status: str) -> None:
        assert is_healthy(table(("m4n5p", "Running", "20d"), (end, status, "31d")))

    def test_is_one_where_no_other_runs(self, end: str, status: str) -> None:
        assert not is_healthy(table((end, status, "31d")))

    def test_is_one_where_it_is_young(self, end: str, status: str) -> None:
        assert not is_healthy(table(("m4n5p", "Running", "20d"), (end, status, "12m")))

    def test_is_one_where_another_has_just_taken_its_place(self, end: str, status: str) -> None:
        assert not is_healthy(table(("m4n5p", "Running", "12m"), (end, status, "31d")))


DESCRIBED = """\
$ kubectl describe pod cart-5f6b8d7c9d-m4n5p
Name:           cart-5f6b8d7c9d-m4n5p
Namespace:      default
Start Time:     Tue, 22 Dec 2026 09:00:00 +0000
Labels:         app=cart
                pod-template-hash=5f6b8d7c9d
Status:         Running
Controlled By:  ReplicaSet/cart-5f6b8d7c9d
Containers:
  cart:
    Image:          cart:3
"""
GATED = f"""{DESCRIBED}\
    State:          Running
      Started:      Tue, 22 Dec 2026 09:00:04 +0000
    Ready:          True
    Restart Count:  0
Readiness Gates:
  Type                   Status
  example.com/balanced   {{gate}}
Conditions:
  Type                   Status
{{condition}}\
  Ready                  False
  ContainersReady        True
QoS Class:      BestEffort
"""


@pytest.mark.parametrize(("gate", "condition"), [("False", "  example.com/balanced   False\n"), ("<none>", "")])
def test_a_readiness_gate_that_keeps_ready_containers_from_serving_is_named(gate: str, condition: str) -> None:
    top = diagnosed(GATED.format(gate=gate, condition=condition)).hypotheses[0]
    assert "readiness gate example.com/balanced" in top.summary
    assert top.evidence


def test_a_readiness_gate_is_given_time_after_the_start() -> None:
    events = """\
Events:
  Type    Reason   Age   From     Message
  ----    ------   ----  ----     -------
  Normal  Started  20s   kubelet  Started container cart
"""
    assert "readiness gate" not in diagnosed(GATED.format(gate="<none>", condition="") + events).hypotheses[0].summary


def test_a_container_is_not_called_injected_where_no_template_is_known() -> None:
    top = diagnosed(f"""{DESCRIBED}\
    State:          Waiting
      Reason:       CrashLoopBackOff
    Last State:     Terminated
      Reason:       OOMKilled
      Exit Code:    137
    Ready:          False
    Restart Count:  4
    Limits:
      memory:  64Mi
QoS Class:      Burstable
""").hypotheses[0]
    assert "memory" in top.summary
    assert "injected" not in top.summary


def test_a_node_that_refuses_a_sandbox_and_has_no_name_here_is_called_its_node() -> None:
    top = diagnosed("""\
$ kubectl get events
LAST SEEN   TYPE      REASON                   OBJECT     MESSAGE
20s         Warning   FailedCreatePodSandBox   pod/cart   Failed to create pod sandbox: Aborting journal on device sda1
""").hypotheses[0]
    assert "its node has a file system that became read-only" in top.summary
    assert "kubectl drain NODE" in top.facts["remedy"]


@pytest.mark.parametrize("ready", ["0/5000", "5000/1"])
def test_a_container_count_from_a_misaligned_row_is_capped(ready):
    text = f"NAME    READY    STATUS             RESTARTS   AGE\nweb-0   {ready}   CrashLoopBackOff   8          1h"
    (pod,) = build_bundle([("paste", text.encode())], NOW).objects(POD)
    assert len(pod["status"]["containerStatuses"]) == 100
