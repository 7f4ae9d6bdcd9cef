"""Whose pods are that came without their owners."""

from incident_commander.api import kinds
from tests.unit.facts.bundles.pastes import objects

TABLES = """\
$ kubectl get sts,ds,job,pod
NAME                  READY   AGE
statefulset.apps/db   1/1     4d

NAME                   DESIRED   CURRENT   READY   UP-TO-DATE   AVAILABLE   NODE SELECTOR   AGE
daemonset.apps/agent   1         1         1       1            1           <none>          12d

NAME                COMPLETIONS   DURATION   AGE
job.batch/migrate   0/1           3m         3m

NAME                READY   STATUS    RESTARTS   AGE
pod/db-0            1/1     Running   0          4d
pod/agent-x7k2p     1/1     Running   0          4d
pod/migrate-6tq7q   0/1     Error     0          3m
pod/tools-0         1/1     Running   0          4d
"""


def test_pods_belong_to_the_controller_that_their_name_begins_with() -> None:
    owners = [one["metadata"].get("ownerReferences", [{}])[0].get("kind") for one in objects(TABLES, kinds.POD)]
    assert owners == ["StatefulSet", "DaemonSet", "Job", None]
