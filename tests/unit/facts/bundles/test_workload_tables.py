"""Rows about what makes pods."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from tests.unit.facts.bundles.pastes import only

ALL = """\
$ kubectl get all -n shop
NAME                        DESIRED   CURRENT   READY   UP-TO-DATE   AVAILABLE   NODE SELECTOR   AGE
daemonset.apps/agent        3         2         2       3            2           disk=ssd        12d

NAME                  READY   UP-TO-DATE   AVAILABLE   AGE
deployment.apps/web   0/1     1            0           4d20h

NAME                             DESIRED   CURRENT   READY   AGE
replicaset.apps/web-6c849598b6   1         1         0       4d20h

NAME                  READY   AGE
statefulset.apps/db   1/2     4d20h

NAME                                      REFERENCE        TARGETS              MINPODS   MAXPODS   REPLICAS   AGE
horizontalpodautoscaler.autoscaling/web   Deployment/web   cpu: <unknown>/80%   1         5         1          3d

NAME                STATUS   COMPLETIONS   DURATION   AGE
job.batch/migrate   Failed   0/1           3d         3d

NAME                   SCHEDULE    TIMEZONE   SUSPEND   ACTIVE   LAST SCHEDULE   AGE
cronjob.batch/report   0 3 * * *   <none>     False     0        9h              200d
"""


@pytest.mark.parametrize(
    ("kind", "status"),
    [
        (kinds.DAEMON_SET, {"desiredNumberScheduled": 3, "numberReady": 2}),
        (kinds.DEPLOYMENT, {"readyReplicas": 0, "updatedReplicas": 1}),
        (kinds.REPLICA_SET, {"replicas": 1, "readyReplicas": 0}),
        (kinds.STATEFUL_SET, {"replicas": 2, "readyReplicas": 1}),
        (kinds.JOB, {"succeeded": 0, "conditions": [{"type": "Failed", "status": "True"}]}),
        (kinds.CRON_JOB, {"lastScheduleTime": "2026-06-22T22:00:00Z"}),
    ],
)
def test_each_says_how_many_there_are(kind: Kind, status: dict[str, object]) -> None:
    found = only(ALL, kind)
    assert found["metadata"]["namespace"] == "shop"
    assert found["status"].items() >= status.items()


def test_an_autoscaler_without_figures_cannot_scale() -> None:
    blind = only(ALL, kinds.HORIZONTAL_POD_AUTOSCALER)
    assert blind["status"]["conditions"][0]["type"] == "ScalingActive"
    seeing = only(ALL.replace("<unknown>/80%", "12%/80%      "), kinds.HORIZONTAL_POD_AUTOSCALER)
    assert "conditions" not in seeing["status"]


def test_a_wide_table_has_the_selector() -> None:
    wide = """\
NAME   READY   UP-TO-DATE   AVAILABLE   AGE   CONTAINERS   IMAGES   SELECTOR
web    1/1     1            1           4d    web          web:1    app=web
"""
    assert only(wide, kinds.DEPLOYMENT)["spec"]["selector"] == {"matchLabels": {"app": "web"}}
