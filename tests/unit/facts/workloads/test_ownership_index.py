"""The model's indexes agree with the way a namespace was generated, and cost linear time."""

import random
from datetime import UTC, datetime

import pytest

from incident_commander._facts.kube import ownership
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.graph.build import select_configured_calls
from incident_commander._facts.workloads.possible_calls import PossibleCalls
from incident_commander._facts.workloads.topology import Topology
from incident_commander._processes.scanner.detection.workloads import list_workloads
from incident_commander.api import kinds

ADDRESSES = ("http://{}", "{}:80", "{}.shop.svc", "redis://user@{}.shop:6379/0")


def generate_namespace(seed, size):
    """Return objects, and each Deployment's pod names and callee. Some ReplicaSets are unread or orphaned."""
    rng, objects, members, callees = random.Random(seed), {}, {}, {}

    def add(kind, name, owner=None, labels=None, **spec):
        references = [owner[0].body(name=owner[1], uid=owner[2], controller=True)] if owner else []
        metadata = {"name": name, "namespace": "shop", "uid": name, "labels": labels, "ownerReferences": references}
        objects.setdefault(kind.resource, []).append(kind.body(metadata=metadata, spec=spec))

    names = ["app" + "-x" * index for index in range(size)]
    for name in names:
        labels, members[name], callees[name] = {"chart": "shop", "app": name}, set(), rng.choice(names)
        spec = {"containers": [{"args": [rng.choice(ADDRESSES).format(callees[name])]}]}
        add(kinds.DEPLOYMENT, name, template={"metadata": {"labels": labels}, "spec": spec})
        add(kinds.SERVICE, name, selector=labels)
        for hashed, uid in (("x", name), ("y", rng.choice([name, "", "former", None]))):
            replica_set, hashed_labels = f"{name}-{hashed}", labels | {"pod-template-hash": hashed}
            if uid is not None:
                add(kinds.REPLICA_SET, replica_set, (kinds.DEPLOYMENT, name, uid))
            for pod in (f"{replica_set}-0", f"{replica_set}-1"):
                add(kinds.POD, pod, (kinds.REPLICA_SET, replica_set, replica_set), hashed_labels, **spec)
                members[name] |= {pod} if uid != "former" else set()
    rng.shuffle(objects["pods"])
    return objects, members, callees


@pytest.mark.parametrize("seed", range(10))
def test_planning_diagnosis_and_the_detector_find_the_same_pods_and_calls(seed):
    objects, members, callees = generate_namespace(seed, 6)
    topology = Topology(objects)
    calls = select_configured_calls(topology).edges
    for workload in list_workloads(objects, datetime.now(UTC)):
        obj, name = workload.object, workload.object["metadata"]["name"]
        expected = [pod for pod in objects["pods"] if pod["metadata"]["name"] in members[name]]
        assert workload.pods == topology.pods_of(obj) == ownership.Ownership(objects).pods_of(obj) == expected
        assert {call.service["metadata"]["name"] for call in calls if call.origin == reference(obj)} == {callees[name]}
        assert PossibleCalls(topology).callees[reference(obj)] == {f"Deployment/shop/{callees[name]}"}


def test_selectors_that_share_a_label_test_only_their_own_pods(monkeypatch):
    objects, tested = generate_namespace(0, 20)[0], []
    monkeypatch.setattr(ownership, "selects", lambda _, labels: tested.append(labels))
    topology = Topology(objects)
    for service in objects["services"]:
        topology.pods_of(service)
    assert len(tested) == len(objects["pods"])
