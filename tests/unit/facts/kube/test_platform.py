"""Controllers of the platform are read while a pod waits for what they bring, and not otherwise."""

import pytest

from incident_commander._core.ports import Object
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.kube.platform import is_platform_controller, waits_for_platform
from incident_commander._facts.snapshot.evidence import build_target_ref
from tests.unit.agents.diagnosis.builders import NS, deployment, merged, node, pending, pod, replica_set
from tests.unit.facts.fakes import FakeClock, FakeCluster

WEB = deployment(replicas=1, ready=0)
RS = replica_set(WEB, "6d4b75cb6d", replicas=1, ready=0)


def elsewhere(name: str) -> list[Object]:
    made = deployment(name, replicas=1)
    own = replica_set(made, "5d8f", replicas=1, ready=1)
    return [merged(o, {"metadata": {"namespace": "kube-system"}}) for o in (made, own, pod(own, "aaaaa"))]


@pytest.mark.parametrize("waits", [True, False])
async def test_its_log_is_read_while_a_pod_has_no_node(waits: bool) -> None:
    mine = pending(RS, "abcde", "0/1 nodes are available") if waits else pod(RS, "abcde")
    name = "cloud-controller-manager-5d8f-aaaaa"
    others = [*elsewhere("cloud-controller-manager"), *elsewhere("dashboard")]
    cluster = FakeCluster(WEB, RS, mine, node(), *others, logs={(name, "cloud-controller-manager", False): "denied\n"})
    found = await gather(build_target_ref(WEB), cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
    assert [log.pod for log in found.logs if log.namespace == "kube-system"] == ([name] if waits else [])


def test_a_volume_is_waited_for_as_well_and_an_image_is_not() -> None:
    claim = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}
    assert waits_for_platform([pod(RS, "a", phase="Pending", volumes=[claim])])
    assert not waits_for_platform([pod(RS, "a", phase="Pending")])


def test_what_runs_on_each_node_is_none_of_them() -> None:
    own = merged(RS, {"kind": "DaemonSet", "metadata": {"name": "csi-controller"}})
    assert not is_platform_controller(pod(own, "abcde"))
    assert is_platform_controller(pod(merged(RS, {"metadata": {"name": "ebs-csi-controller"}}), "abcde"))
