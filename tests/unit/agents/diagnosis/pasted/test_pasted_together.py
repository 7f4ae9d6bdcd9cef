"""What no pasted piece says alone, and several do together; and what none of them says is not claimed."""

import pytest

from incident_agents._diagnosis.report.next_step import next_step
from incident_agents._diagnosis.report.people import get_avoid_advice
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.pasted.test_pasted_troubles import first

PODS = "$ kubectl get pods --show-labels\nNAME                   READY   STATUS             RESTARTS   AGE   LABELS\n"
WELL = "api-5b7c9d8f66-bq2bb   1/1     Running            0          12d   app=api\n"
ENDS = "api-6c8d7b9f54-x7k2p   0/1     CrashLoopBackOff   4          3m    app=api\n"
SETS = """$ kubectl get rs
NAME             DESIRED   CURRENT   READY   AGE
api-5b7c9d8f66   1         1         1       12d
api-6c8d7b9f54   1         1         0       3m
"""
LOG = "$ kubectl logs api-6c8d7b9f54-x7k2p --previous\n"


def test_the_ages_of_replica_sets_tell_a_release():
    found = first(SETS + PODS + WELL + ENDS)
    assert (found.cause, next_step(found).command) == (
        Cause.CRASH_AFTER_ROLLOUT,
        "kubectl rollout undo Deployment/api -n default",
    )


def test_without_them_nothing_is_said_against_a_rollback():
    found = first(f"{PODS}{WELL}{ENDS}{LOG}FATAL the pricing engine gave up\n")
    assert "rollout" not in found.summary
    assert "rollback" not in get_avoid_advice(found)


def test_the_error_counts_that_the_last_one_refers_to():
    said = "ERROR java.io.IOException: No space left on device\nERROR Shutdown: all log dirs in /data have failed\n"
    assert "No space left" in first(PODS + ENDS + LOG + said).summary


@pytest.mark.parametrize(("used", "pods", "full"), [(190, 6, True), (72, 6, False), (190, 4, False)])
def test_an_autoscaler_is_at_its_maximum_by_its_row(used, pods, full):
    table = f"""$ kubectl get hpa
NAME   REFERENCE        TARGETS         MINPODS   MAXPODS   REPLICAS   AGE
api    Deployment/api   {f"cpu: {used}%/70%":<16}2         6         {pods}          80d
"""
    assert (first(table + PODS + WELL).cause is Cause.HPA_AT_MAXIMUM) is full


@pytest.mark.parametrize(("port", "wrong"), [("web", True), ("http", False)])
def test_pods_of_a_table_have_the_ports_of_their_template(port, wrong):
    written = f"""```yaml
apiVersion: v1
kind: Service
metadata: {{name: api}}
spec: {{selector: {{app: api}}, ports: [{{port: 80, targetPort: {port}}}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{name: api}}
spec:
  selector: {{matchLabels: {{app: api}}}}
  template:
    metadata: {{labels: {{app: api}}}}
    spec: {{containers: [{{name: api, image: "api:1", ports: [{{name: http, containerPort: 8080}}]}}]}}
```
"""
    assert (first(written + PODS + WELL).cause is Cause.SERVICE_WRONG_PORT) is wrong


def test_a_description_without_names_of_ports_does_not_contradict_a_template_that_has_them():
    written = """```yaml
apiVersion: v1
kind: Service
metadata: {name: api}
spec: {selector: {app: api}, ports: [{port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api}
spec:
  template:
    metadata: {labels: {app: api}}
    spec: {containers: [{name: api, image: "api:1", ports: [{name: http, containerPort: 8080}]}]}
```
$ kubectl describe pod api-5b7c9d8f66-bq2bb
Name:             api-5b7c9d8f66-bq2bb
Namespace:        default
Labels:           app=api
Status:           Running
Containers:
  api:
    Image:          api:1
    Port:           8080/TCP
    State:          Running
    Ready:          True
    Restart Count:  0
"""
    assert first(written + PODS + WELL).cause is not Cause.SERVICE_WRONG_PORT
