"""A description of a pod alone tells for how long it has run, and whose it is."""

import pytest

from incident_commander.api import kinds
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import diagnosed
from tests.unit.facts.bundles.pastes import only


def described(labels: str = "app=till", replicas: str = "till-5f6b8d7c9d", restarts: int = 0) -> str:
    return f"""\
$ kubectl describe pod {replicas}-q7wzn
Name:           {replicas}-q7wzn
Namespace:      shop
Node:           node-a/10.1.0.3
Labels:         {labels}
Status:         Running
Controlled By:  ReplicaSet/{replicas}
Containers:
  till:
    Image:          till:2
    State:          Running
      Started:      Mon, 04 May 2026 10:00:00 +0000
    Ready:          False
    Restart Count:  {restarts}
Events:
  Type     Reason     Age                From     Message
  ----     ------     ----               ----     -------
  Warning  Unhealthy  5s (x99 over 20m)  kubelet  Readiness probe failed: connection refused
"""


def test_a_pod_has_run_for_as_long_as_its_probes_have_failed() -> None:
    assert only(described(), kinds.EVENT)["firstTimestamp"] == "2026-05-04T10:00:00Z"


def test_probes_may_have_failed_before_the_last_restart() -> None:
    assert only(described(restarts=3), kinds.EVENT)["firstTimestamp"] == "2026-05-04T09:40:00Z"


def test_the_name_of_a_replica_set_tells_its_deployment_where_the_label_was_left_out() -> None:
    assert only(described(), kinds.DEPLOYMENT)["metadata"]["name"] == "till"


@pytest.mark.parametrize("text", [described("rollouts-pod-template-hash=5f6b8d7c9d"), described(replicas="till-main")])
def test_a_replica_set_of_somebody_else_gets_no_deployment(text: str) -> None:
    assert "Deployment/" not in diagnosed(text).model_dump_json()
