"""The released selection keeps a whole call chain, although collection now omits its distant parts."""

import pytest

from incident_commander._compat.narrowing import select_unrelated
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds


def add_application(objects, name, calls=""):
    metadata = {"name": name, "namespace": "shop", "uid": name, "generation": 1}
    template = {
        "metadata": {"labels": {"app": name, "pod-template-hash": name}},
        "spec": {"containers": [{"name": "app", "env": [{"name": "URL", "value": f"http://{calls}"}]}]},
    }
    counts = dict.fromkeys(("replicas", "updatedReplicas", "availableReplicas", "readyReplicas"), 100)
    body = {"spec": {"replicas": 100, "template": template}, "status": counts | {"observedGeneration": 1}}
    owned = {
        "uid": f"{name}-1",
        "annotations": {"deployment.kubernetes.io/revision": "1"},
        "ownerReferences": [
            {"apiVersion": "apps/v1", "kind": "Deployment", "name": name, "uid": name, "controller": True}
        ],
    }
    for kind, obj in (
        (kinds.DEPLOYMENT, {"metadata": metadata, **body}),
        (kinds.REPLICA_SET, {"metadata": metadata | owned, **body}),
        (kinds.SERVICE, {"metadata": metadata | {"uid": f"{name}-2"}, "spec": {"selector": {"app": name}}}),
    ):
        objects.setdefault(kind.resource, []).append(kind.body(**obj))


@pytest.mark.parametrize("position", [0, 11])
def test_indirect_callers_and_dependencies_and_five_peers_are_kept(position):
    objects = {}
    for index in range(12):
        add_application(objects, f"chain{index}", f"chain{index + 1}")
    for index in range(7):
        add_application(objects, f"other{index}")
    skipped = select_unrelated(objects[kinds.DEPLOYMENT.resource][position], objects, Topology(objects))
    assert [obj["metadata"]["name"] for obj in skipped] == ["other5", "other6"]
