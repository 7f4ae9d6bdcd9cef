"""A rollout that reuses a ReplicaSet or ControllerRevision is dated by the rollout, not by the object's creation."""

from datetime import timedelta

import pytest

from incident_commander._facts.kube.revisions import list_revisions
from tests.unit.agents.diagnosis.builders import NOW, deployment, pod, replica_set

HISTORY = {"deployment.kubernetes.io/revision-history": "2"}


@pytest.mark.parametrize(
    ("number", "annotations", "progress_age", "pod_age", "expected_age"),
    [
        pytest.param(4, HISTORY, 60, 60, 60, id="applied again"),
        pytest.param(4, {}, 60, 60, 60, id="annotation removed"),
        pytest.param(4, HISTORY, 60, 660, 660, id="progress deadline exceeded"),
        pytest.param(4, HISTORY, 3000, 60, 3000, id="reused, then a pod was replaced"),
        pytest.param(4, {}, 7190, 60, 7200, id="not reused, a pod was replaced"),
        pytest.param(2, {}, 60, 60, 7200, id="never reused"),
    ],
)
def test_replica_set(number, annotations, progress_age, pod_age, expected_age):
    web = deployment(revision=number)
    progressed = (NOW - timedelta(seconds=progress_age)).isoformat()
    web["status"]["conditions"] = [{"type": "Progressing", "lastUpdateTime": progressed}]
    old, new = (
        replica_set(web, "old", revision=number - 1, age=90_000),
        replica_set(web, "new", revision=number, age=7200),
    )
    new["metadata"]["annotations"] |= annotations
    objects = {"replicasets.apps": [old, new], "pods": [pod(new, "aaaaa", age=pod_age)]}
    assert list_revisions(web, objects)[0].since == NOW - timedelta(seconds=expected_age)


def test_controller_revision():
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "u", "controller": True}
    metadata = {
        "creationTimestamp": "2020-01-01T00:00:00Z",
        "ownerReferences": [owner],
        "managedFields": [{"manager": "kube-controller-manager", "time": NOW.isoformat()}],
    }
    database = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "uid": "u"}}
    assert (
        list_revisions(database, {"controllerrevisions.apps": [{"metadata": metadata, "revision": 3}]})[0].since == NOW
    )
