"""The folders whose files go with a pod."""

import pytest

from incident_commander._facts.kube.storage import find_lost_folder
from incident_commander.api.names import ANNOTATION_DISPOSABLE_VOLUMES

EMPTY_DIR = {"emptyDir": {}}


def build_pod(folder, source=EMPTY_DIR, *, role="containers", restart=None, **mount):
    container = {"name": "app", "volumeMounts": [{"name": "files", "mountPath": folder, **mount}]}
    spec = {"containers": [{"name": "main"}], "volumes": [{"name": "files", **source}]}
    return {"metadata": {}, "spec": spec | {role: [container | {"restartPolicy": restart}]}}


def find(pod):
    return find_lost_folder(pod, {"spec": {"template": pod}})


@pytest.mark.parametrize("source", [EMPTY_DIR, {"emptyDir": {"medium": "Memory"}}, {"ephemeral": {}}])
@pytest.mark.parametrize("folder", ["/data", "/work", "/srv/bestellungen", "/var/www", "/templates", "/runtime"])
def test_an_unknown_folder_holds_data(folder, source):
    assert find(build_pod(folder, source)) == folder


@pytest.mark.parametrize("folder", ["/tmp", "/var/tmp", "/run", "/var/cache/nginx", "/home/app/.cache", "/dev/shm"])
def test_a_temporary_or_cache_folder_holds_none(folder):
    assert not find(build_pod(folder))


@pytest.mark.parametrize("source", ["persistentVolumeClaim", "hostPath", "configMap", "secret"])
def test_a_volume_that_outlasts_the_pod_is_not_lost(source):
    assert not find(build_pod("/data", {source: {}}))


def test_only_a_container_that_keeps_running_and_can_write_leaves_data():
    assert not find(build_pod("/data", readOnly=True))
    assert not find(build_pod("/data", role="initContainers"))
    assert find(build_pod("/data", role="initContainers", restart="Always")) == "/data"


@pytest.mark.parametrize(("listed", "lost"), [("files", ""), ("logs, files", ""), ("logs", "/data"), ("file", "/data")])
def test_the_owner_can_declare_a_volume_disposable(listed, lost):
    pod = build_pod("/data") | {"metadata": {"annotations": {ANNOTATION_DISPOSABLE_VOLUMES: listed}}}
    assert find(pod) == lost


def test_an_injected_volume_is_not_the_applications():
    workload = {"spec": {"template": {"spec": {"containers": [{"name": "main"}]}}}}
    assert not find_lost_folder(build_pod("/var/lib/istio/data"), workload)


def test_a_pod_without_a_workload_owns_all_of_its_volumes():
    pod = build_pod("/data")
    assert find_lost_folder(pod, pod) == "/data"
