"""Volumes that are not attached or mounted: each way has its own reason and advice."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.report.people import get_avoid_advice
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.analysers.infrastructure.test_components import waits
from tests.unit.agents.diagnosis.builders import ago, container, crash_looping, event, log, merged, meta, told
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import Shop, shop

MOUNT = 'MountVolume.SetUp failed for volume "pvc-1" : '
DEVICE = 'MountVolume.MountDevice failed for volume "pvc-1" : rpc error: code = Internal desc = '
ATTACH = 'AttachVolume.Attach failed for volume "pvc-1" : '
MULTI = 'Multi-Attach error for volume "pvc-1" Volume is already used by pod(s) orders-6d4b75cb6d-zzzzz'


def with_claim(pod: Object) -> Object:
    pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    return pod


def old_pod(made: Shop, node: str) -> Object:
    """The one that runs, of the same Deployment."""
    change = {"metadata": {**made.pods["orders"]["metadata"], "name": "orders-old"}, "spec": {"nodeName": node}}
    return with_claim(merged(made.pods["web"], change))


def meets(reason: str, *said: str) -> Shop:
    made = shop()
    waits(made, "orders")
    stuck = with_claim(made.pods["orders"])
    made.more += [event(stuck, reason, message, age=60 + n) for n, message in enumerate(said)]
    return made


@pytest.mark.parametrize(
    ("event_reason", "said", "reason", "advice"),
    [
        (
            "FailedAttachVolume",
            f"{ATTACH}CSINode node-b does not contain driver ebs.csi.aws.com",
            "VolumeDriverMissing",
            "DaemonSet of driver ebs.csi.aws.com",
        ),
        (
            "FailedMount",
            'MountVolume.MountDevice failed for volume "pvc-1" : kubernetes.io/csi: attacher.MountDevice failed to '
            "create newCsiDriverClient: driver name efs.csi.aws.com not found in the list of registered CSI drivers",
            "VolumeDriverMissing",
            "efs.csi.aws.com",
        ),
        (
            "FailedAttachVolume",
            f'{ATTACH}rpc error: code = NotFound desc = volume "vol-0abc" not found',
            "VolumeGone",
            "snapshot",
        ),
        (
            "FailedAttachVolume",
            f"{ATTACH}rpc error: code = ResourceExhausted desc = max number of volumes (8) already attached",
            "AttachmentsUsedUp",
            "Cordon node node-b",
        ),
        (
            "FailedMount",
            f"{MOUNT}mount failed: exit status 32\nOutput: mount.nfs: access denied by server while mounting nas:/x",
            "ExportRefused",
            "exports",
        ),
        (
            "FailedMount",
            f"{MOUNT}mount failed: exit status 32\nOutput: mount: /x: bad option; for several filesystems (e.g. nfs, "
            "cifs) you might need a /sbin/mount.<type> helper program.",
            "MountHelperMissing",
            "nfs-common",
        ),
        (
            "FailedMount",
            f"{DEVICE}'fsck' found errors on device /dev/nvme1n1 but could not correct them",
            "FileSystemDamaged",
            "fsck",
        ),
        (
            "FailedMount",
            f"{DEVICE}mount failed: wrong fs type, bad option, bad superblock on /dev/nvme1n1",
            "FileSystemStrange",
            "Do not format it",
        ),
        (
            "FailedMount",
            'MountVolume.SetUp failed for volume "s" : rpc error: code = Unknown desc = failed to get '
            'secretproviderclass shop/keys, error: SecretProviderClass.secrets-store.csi.x-k8s.io "keys" not found',
            "SecretProviderMissing",
            "Create SecretProviderClass keys",
        ),
        (
            "FailedMount",
            f"{MOUNT}mount.nfs: mounting nas:/models failed, reason given by server: No such file or directory",
            "ExportMissing",
            "Create the path",
        ),
    ],
)
def test_each_way_has_its_own_reason_and_advice(event_reason: str, said: str, reason: str, advice: str) -> None:
    found = meets(event_reason, said).diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.facts.get("reason")) == (Cause.VOLUME_MOUNT_FAILED, reason), told(found)
    assert advice in top.facts["remedy"]


def test_a_kubelet_that_only_waits_for_a_volume_says_so_after_a_while() -> None:
    said = "Unable to attach or mount volumes: unmounted volumes=[data], unattached volumes=[data]: timed out waiting"
    made = meets("FailedMount", said)
    made.pods["orders"]["metadata"]["creationTimestamp"] = ago(seconds=90)
    assert made.diagnose().hypotheses[0].confidence < CONFIDENCE_THRESHOLD
    made.pods["orders"]["metadata"]["creationTimestamp"] = ago(minutes=10)
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["claim"]) == (Cause.VOLUME_MOUNT_FAILED, "data")


def test_the_reason_is_told_before_the_kubelets_sum_of_it() -> None:
    late = "Unable to attach or mount volumes: unmounted volumes=[data]: timed out waiting for the condition"
    top = meets("FailedMount", late, f"{DEVICE}rbd image pool/csi-vol-1 is still being used").diagnose().hypotheses[0]
    assert top.facts["reason"] == "VolumeHeldElsewhere"


def test_a_rollout_that_waits_for_its_own_old_pod_is_told_how_to_go_on() -> None:
    made = meets("FailedAttachVolume", MULTI)
    made.more.append(old_pod(made, "node-a"))
    top = made.diagnose().hypotheses[0]
    assert "orders-old still uses it on node node-a and terminates only when the new pod is ready" in top.summary
    assert "strategy Recreate for Deployment/orders" in top.facts["remedy"]


def test_a_volume_that_a_pod_of_a_removed_node_holds_is_freed_by_deleting_that_pod() -> None:
    made = meets("FailedAttachVolume", MULTI)
    made.more.append(old_pod(made, "node-z"))
    assert made.diagnose().hypotheses[0].facts["remedy"].endswith("kubectl delete pod orders-old -n shop --force")


def test_where_a_volume_is_only_not_ready_its_storage_is_asked() -> None:
    volume = "pvc-7f84868f"
    made = meets("FailedAttachVolume", f'AttachVolume.Attach failed for volume "{volume}" : {volume} is not ready')
    made.logs.append(
        log(made.pods["db"], f"WARN no replica for {volume}: insufficient storage: disk a", container="db")
    )
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["reason"]) == (Cause.VOLUME_MOUNT_FAILED, "StorageFull")
    assert "Delete unused volumes" in top.facts["remedy"]


def test_a_node_that_alone_lacks_a_client_for_the_file_system_is_to_be_mended_itself() -> None:
    helper = f"{MOUNT}bad option; for several filesystems (e.g. nfs, cifs) you might need a /sbin/mount.<type> helper"
    alone = meets("FailedMount", helper).diagnose().hypotheses[0]
    assert (alone.cause, str(alone.object)) == (Cause.VOLUME_MOUNT_FAILED, "Deployment/shop/orders")

    made = meets("FailedMount", helper)
    made.more.append(old_pod(made, "node-a"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NODE_FAULTY, "Node/node-b")
    assert "kubectl cordon node-b" in top.facts["remedy"]


@pytest.mark.parametrize("bound", [False, True], ids=["of the pod itself", "of its claim"])
def test_a_file_server_that_does_not_answer_is_named(bound: bool) -> None:
    said = "Unable to attach or mount volumes: unmounted volumes=[data]: context deadline exceeded"
    made = meets("FailedMount", said)
    made.pods["orders"]["metadata"]["creationTimestamp"] = ago(minutes=10)
    nfs = {"nfs": {"server": "10.0.4.7", "path": "/exports"}}
    if bound:
        volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "pv-1"}, "spec": nfs}
        claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta("data")}
        made.more += [volume, {**claim, "spec": {"volumeName": "pv-1"}, "status": {"phase": "Bound"}}]
    else:
        made.pods["orders"]["spec"]["volumes"] = [{"name": "data", **nfs}]
    top = made.diagnose().hypotheses[0]
    assert "file server 10.0.4.7 does not respond in time" in top.summary
    assert "reachable from node node-b" in top.facts["remedy"]


def test_a_saved_journal_of_the_kubelet_says_what_a_volume_waits_for() -> None:
    late = (
        "Unable to attach or mount volumes: unmounted volumes=[data], unattached volumes=[]: context deadline exceeded"
    )
    made = meets("FailedMount", late)
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta("data")}
    made.more.append(claim | {"spec": {"volumeName": "pvc-7f84"}, "status": {"phase": "Bound"}})
    said = "kubelet[2114]: Setting volume ownership for /var/lib/kubelet/pods/1/volumes/pvc-7f84/mount and fsGroup set."
    top = made.diagnose(notes=[Note("kubelet.node-b", (said,))]).hypotheses[0]
    assert "fsGroupChangePolicy" in top.facts["remedy"]


def test_a_file_server_of_the_cluster_without_pods_is_the_cause() -> None:
    made = meets("FailedMount", f"{MOUNT}mount.nfs: Connection timed out")
    made.add("files", container("nfs", "nfs-server:2"), 2049)
    made.deployments["files"]["spec"]["replicas"] = 0
    del made.pods["files"]
    made.without_endpoints("files")
    address = made.services["files"]["spec"]["clusterIP"]
    made.pods["orders"]["spec"]["volumes"] = [{"name": "pvc-1", "nfs": {"server": address, "path": "/exports"}}]
    found = made.diagnose()
    assert (found.hypotheses[0].cause, str(found.hypotheses[0].object)) == (
        Cause.SCALED_TO_ZERO,
        "Deployment/shop/files",
    ), told(found)


def test_a_volume_that_nobody_uses_where_it_is_attached_is_released() -> None:
    made = meets("FailedAttachVolume", MULTI.replace("Volume is already used by pod(s) orders-6d4b75cb6d-zzzzz", "x"))
    spec = {"attacher": "disk", "nodeName": "node-a", "source": {"persistentVolumeName": "pvc-1"}}
    made.more.append(resource("storage.k8s.io/v1", "VolumeAttachment", "csi-1", spec=spec))
    top = made.diagnose().hypotheses[0]
    assert "attached to node node-a, though no pod there uses it" in top.summary
    assert "kubectl delete volumeattachment csi-1" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("said", "reason", "advice"),
    [
        ("/models is not a directory", "HostPathMissing", "Create /models on node node-b"),
        ("/run/crio/crio.sock is not a socket file", "HostSocketMissing", "Each runtime"),
    ],
)
def test_a_path_of_the_node_is_not_looked_for_at_a_file_server(said: str, reason: str, advice: str) -> None:
    said = f'MountVolume.SetUp failed for volume "host" : hostPath type check failed: {said}'
    facts = meets("FailedMount", said).diagnose().hypotheses[0].facts
    assert facts["reason"] == reason
    assert advice in facts["remedy"]
    assert "file server" not in facts["remedy"]


def test_a_node_whose_name_is_not_known_is_called_its_node() -> None:
    made = meets("FailedAttachVolume", f"{ATTACH}CSINode x does not contain driver disk.example.com")
    del made.pods["orders"]["spec"]["nodeName"]
    assert made.diagnose().hypotheses[0].facts["remedy"].count("a healthy pod on its node.") == 1


@pytest.mark.parametrize(
    ("said", "warned"),
    [
        (MULTI, True),
        (f"{MOUNT}something that nobody has heard of", True),
        (f"{MOUNT}driver name disk.example.com not found in the list of registered CSI drivers", False),
        ('MountVolume.SetUp failed for volume "host" : hostPath type check failed: /x is not a file', False),
        ('MountVolume.SetUp failed for volume "token" : something that nobody has heard of', False),
    ],
)
def test_two_writers_are_warned_of_only_where_another_node_may_have_the_volume(said: str, warned: bool) -> None:
    assert ("two nodes" in get_avoid_advice(meets("FailedMount", said).diagnose().hypotheses[0])) is warned


def test_a_driver_that_the_kubelet_does_not_know_may_run_and_register_elsewhere() -> None:
    said = f"{MOUNT}driver name nfs.csi.k8s.io not found in the list of registered CSI drivers"
    top = meets("FailedMount", said).diagnose().hypotheses[0]
    assert "nfs.csi.k8s.io is not registered" in top.summary
    assert "--root-dir" in top.facts["remedy"]


def test_a_volume_that_is_read_only_needs_no_other_owner() -> None:
    made = shop()
    pod = made.pods["orders"]
    pod["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    pod["status"]["containerStatuses"] = [crash_looping("orders")]
    made.logs = [log(pod, "FATAL open /data/wal: read-only file system", container="orders", previous=True)]
    top = made.diagnose().hypotheses[0]
    assert "dmesg" in top.facts["remedy"]
    pod["spec"]["containers"][0]["volumeMounts"][0]["readOnly"] = True
    assert "Remove readOnly from the mount at /data" in made.diagnose().hypotheses[0].facts["remedy"]


@pytest.mark.parametrize(
    ("reason", "cause"),
    [("FailedMount", Cause.VOLUME_MOUNT_FAILED), ("FailedCreatePodSandBox", Cause.POD_SANDBOX_FAILED)],
)
@pytest.mark.parametrize(("state", "age", "is_cause"), [("running", 50, False), ("terminated", 500, True)])
def test_a_set_up_error_is_over_once_an_init_container_starts(reason, cause, state, age, is_cause) -> None:
    made = meets(reason, f"{MOUNT}failed to fetch token")
    pod = made.pods["orders"]
    pod["spec"]["initContainers"] = [{"name": "migrate", "image": "orders:1"}]
    pod["status"]["initContainerStatuses"] = [{"name": "migrate", "state": {state: {"startedAt": ago(seconds=age)}}}]
    assert (cause in [hypothesis.cause for hypothesis in made.diagnose().hypotheses]) == is_cause


@pytest.mark.parametrize("progress", ["Pulling", "Pulled", "Created", "Started"])
@pytest.mark.parametrize(("age", "is_reported"), [(30, False), (90, True)])
def test_a_mount_error_ends_when_the_kubelet_proceeds_even_if_the_pod_status_lags(progress, age, is_reported):
    made = meets("FailedMount", f'{MOUNT}failed to fetch token: serviceaccounts "default" is forbidden')
    made.more.append(event(made.pods["orders"], progress, "container orders", kind="Normal", age=age))
    causes = [hypothesis.cause for hypothesis in made.diagnose().hypotheses]
    assert (Cause.VOLUME_PERMISSION_DENIED in causes) is is_reported
