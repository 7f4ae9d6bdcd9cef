"""Claims that no volume satisfies: the one wish that is not met is told."""

from dataclasses import replace
from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    deployment,
    event,
    evidence,
    incident,
    meta,
    pending,
    replica_set,
    template,
)
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.facts.bundles.test_pasted import found

CLAIM: dict[str, Any] = {
    "accessModes": ["ReadWriteOnce"],
    "storageClassName": "",
    "resources": {"requests": {"storage": "1Gi"}},
}
VOLUME: dict[str, Any] = {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}}
FREE = {"phase": "Available"}
KEPT = {"namespace": "shop", "name": "data"}


def volume(name: str = "pv-1", labels: dict[str, str] | None = None, **spec: Any) -> Object:
    status = {"phase": "Bound"} if "claimRef" in spec else FREE
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": name, "labels": labels or {}},
        "spec": VOLUME | spec,
        "status": status,
    }


@pytest.mark.parametrize(
    ("wish", "given", "reason"),
    [
        ({"storageClassName": "fast"}, volume(storageClassName="slow"), "StorageClassMismatch"),
        ({"selector": {"matchLabels": {"disk": "ssd"}}}, volume(labels={"disk": "hdd"}), "SelectorMismatch"),
        ({"accessModes": ["ReadWriteMany"]}, volume(), "AccessModeMismatch"),
        ({"resources": {"requests": {"storage": "3Gi"}}}, volume(), "CapacityMismatch"),
        ({}, volume(claimRef={"namespace": "shop", "name": "other"}), "VolumeOccupied"),
        ({}, volume(claimRef=KEPT) | {"status": {"phase": "Released"}}, "VolumeReleased"),
        ({"volumeMode": "Block"}, volume(), "VolumeModeMismatch"),
        ({"volumeName": "pv-9"}, volume(), "VolumeMissing"),
    ],
)
@pytest.mark.parametrize("binding", ["Immediate", "WaitForFirstConsumer"])
def test_the_wish_that_is_not_met_is_the_reason(wish: dict[str, Any], given: Object, reason: str, binding: str) -> None:
    claim: Object = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": meta("data"),
        "spec": CLAIM | wish,
        "status": {"phase": "Pending"},
    }
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    db = deployment("db", replicas=1, ready=0, template=template("db", volumes=volumes))
    owner = replica_set(db, "6d4b75cb6d", replicas=1, ready=0)
    more: list[Object] = []
    if binding == "Immediate":
        waits = pending(owner, "abcde", "0/2 nodes are available: pod has unbound immediate PersistentVolumeClaims.")
        why = "no persistent volumes available for this claim and no storage class is set"
        said = event(claim, "FailedBinding", why)
    else:
        why = "0/2 nodes are available: 2 node(s) didn't find available persistent volumes to bind."
        waits = pending(owner, "abcde", why)
        more = [event(waits, "FailedScheduling", why)]
        said = event(claim, "WaitForFirstConsumer", "waiting for first consumer to be created before binding")
    found = diagnose(evidence(None, claim, given, db, owner, waits, said, *more), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts["reason"], top.facts["dependent"]) == (
        Cause.VOLUME_CLAIM_PENDING,
        reason,
        "Deployment/db",
    )
    assert top.confidence >= 85


def test_a_storage_class_that_does_not_exist_is_not_compared_with_volumes_of_others() -> None:
    claim: Object = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": meta("data"),
        "spec": CLAIM | {"storageClassName": "fast"},
        "status": {"phase": "Pending"},
    }
    said = event(claim, "ProvisioningFailed", 'storageclass.storage.k8s.io "fast" not found')
    taken = volume(storageClassName="slow", claimRef={"namespace": "shop", "name": "other"})
    seen = evidence(None, claim, taken, said)
    unread = {resource: found for resource, found in seen.objects.items() if resource != kinds.STORAGE_CLASS.resource}
    top = diagnose(replace(seen, objects=unread), incident(), NOW).hypotheses[0]
    assert (top.facts["reason"], "volume" in top.facts) == ("StorageClassMissing", False)
    assert "storage class fast does not exist" in top.summary


def test_a_claim_that_leaves_the_class_to_a_cluster_without_a_default_is_told_so() -> None:
    claim: Object = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": meta("data"),
        "spec": {name: value for name, value in CLAIM.items() if name != "storageClassName"},
        "status": {"phase": "Pending"},
    }
    said = event(claim, "FailedBinding", "no persistent volumes available for this claim and no storage class is set")
    fast = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"}}
    taken = volume(storageClassName="fast", claimRef={"namespace": "shop", "name": "other"})

    def reason(**metadata: Any) -> str:
        storage_class = {**fast, "metadata": {"name": "fast", **metadata}}
        return (
            diagnose(evidence(None, claim, taken, said, storage_class), incident(), NOW).hypotheses[0].facts["reason"]
        )

    assert reason() == "NoDefaultClass"
    assert reason(annotations={"storageclass.kubernetes.io/is-default-class": "true"}) != "NoDefaultClass"


@pytest.mark.parametrize(
    ("said", "waits"),
    [
        ("0/3 nodes are available: 3 node(s) exceed max volume count.", False),
        ("0/3 nodes are available: 3 pod has unbound immediate PersistentVolumeClaims.", True),
    ],
)
def test_a_claim_whose_pod_finds_no_node_for_another_reason_is_no_cause(said: str, waits: bool) -> None:
    claim: Object = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": meta("data"),
        "spec": CLAIM | {"storageClassName": "cloud"},
        "status": {"phase": "Pending"},
    }
    cloud = {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": "cloud"},
        "provisioner": "x",
    }
    mounts = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    web = deployment(replicas=1, ready=0, template=template("web", volumes=mounts))
    made = replica_set(web, "6d4b", replicas=1, ready=0)
    pod = pending(made, "abcde", said)
    found = diagnose(evidence(None, web, made, pod, claim, cloud, event(pod, "FailedScheduling", said)), None, NOW)
    assert any(h.cause is Cause.VOLUME_CLAIM_PENDING for h in found.hypotheses) is waits


def test_a_driver_that_nobody_installed_makes_no_volume() -> None:
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta("data")}
    claim |= {"spec": {"storageClassName": "gp2"}, "status": {"phase": "Pending"}}
    waits = "Waiting for a volume to be created either by the external provisioner 'ebs.csi.aws.com' or manually"
    class_ = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "gp2"}}
    network = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": meta("cni"), "spec": {}, "status": {}}
    made = shop()
    made.pods["db"]["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    made.more += [claim, event(claim, "ExternalProvisioning", waits), network]
    made.more.append(class_ | {"provisioner": "kubernetes.io/aws-ebs"})
    top = made.diagnose().hypotheses[0]
    assert (top.cause, "aws-ebs-csi-driver" in top.facts["remedy"]) == (Cause.VOLUME_CLAIM_PENDING, True)


WAITING = """$ kubectl describe pvc data-db-0
Name:          data-db-0
Namespace:     shop
StorageClass:  gp2
Status:        Pending
Events:
  Type    Reason                Age                 From                         Message
  ----    ------                ----                ----                         -------
  Normal  ExternalProvisioning  7s (x{} over 14m)  persistentvolume-controller  waiting for a volume to be created, \
either by external provisioner "ebs.csi.aws.com" or manually created by system administrator
"""


@pytest.mark.parametrize(("times", "missing"), [(48, True), (2, False)])
def test_a_driver_that_does_not_answer_for_long_is_told_by_the_claim_alone(times: int, missing: bool) -> None:
    assert ("Install the CSI driver ebs.csi.aws.com" in found(WAITING.format(times)).facts.get("remedy", "")) is missing


def test_a_pod_that_names_its_node_leaves_out_the_scheduler_for_whom_its_claim_waits() -> None:
    made = shop()
    spec = made.deployments["orders"]["spec"]["template"]["spec"]
    spec |= {"nodeName": "node-b", "volumes": [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}]}
    claim = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": meta("data"),
        "status": {"phase": "Pending"},
    }
    made.more += [
        claim,
        event(claim, "WaitForFirstConsumer", "waiting for first consumer to be created", kind="Normal"),
    ]
    top = made.diagnose().hypotheses[0]
    assert top.cause is Cause.VOLUME_CLAIM_PENDING
    assert "nodeSelector: kubernetes.io/hostname: node-b" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("answer", "told", "helps"),
    [
        (
            "rpc error: code = InvalidArgument desc = invalid access_mode, MULTI_NODE_MULTI_WRITER",
            "ReadWriteMany",
            "NFS",
        ),
        ("multi node access modes are only supported on rbd `block` type volumes", "ReadWriteMany", "ReadWriteOnce"),
        ("Only support ReadWriteOnce access mode", "ReadWriteMany", "ReadWriteOnce"),
        ("claim.Spec.Selector is not supported", "Selector", "spec.selector"),
        ("Invalid size (8GB) - Must be between 10GB and 10000GB.", "10GB", "at least 10GB"),
        ("requested volume size 1024 is less than the size 4096 for the source snapshot eve", "4096", "4096 bytes"),
        ("the array is on fire", "on fire", ""),
    ],
)
def test_a_driver_that_answers_is_not_missing_and_its_answer_is_the_reason(answer: str, told: str, helps: str) -> None:
    claim: Object = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": meta("data"),
        "spec": CLAIM | {"storageClassName": "quick"},
        "status": {"phase": "Pending"},
    }
    quick = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "quick"}}
    waits = "Waiting for a volume to be created either by the external provisioner 'disk.example.com' or manually"
    events = [
        event(claim, "ExternalProvisioning", waits, kind="Normal"),
        event(claim, "ProvisioningFailed", f'failed to provision volume with StorageClass "quick": {answer}'),
    ]
    top = diagnose(evidence(claim, quick, *events), incident(), NOW).hypotheses[0]
    assert told in top.summary
    assert helps in top.facts.get("remedy", "")
    assert "Install" not in top.facts.get("remedy", "")
