"""Replicas are skipped only if they cannot reveal another address or ConfigMap."""

import pytest

from incident_commander._facts.kube.mounts import skip_identical_replicas


def build_pod(token, owner="web", config="settings", **container):
    volumes = [{"name": token, "projected": {"sources": [{"configMap": {"name": config}}]}}]
    return {
        "owner": owner,
        "spec": {"containers": [{"volumeMounts": [{"name": token}], **container}], "volumes": volumes},
    }


SUB_PATH = {"volumeMounts": [{"name": "a", "subPath": "app.conf"}]}


@pytest.mark.parametrize(
    ("first", "second", "count"),
    [
        (build_pod("a"), build_pod("b"), 1),
        (build_pod("a"), build_pod("b", owner="cart"), 2),
        (build_pod("a", owner=None), build_pod("b", owner=None), 2),
        (build_pod("a"), build_pod("b", env=[{"name": "INJECTED", "value": "http://cart"}]), 2),
        (build_pod("a"), build_pod("a", **SUB_PATH), 2),
        (build_pod("a", **SUB_PATH), build_pod("a", config="other", **SUB_PATH), 2),
    ],
)
def test_only_identical_replicas_are_skipped(first, second, count):
    assert len(list(skip_identical_replicas([first, second], lambda pod: pod["owner"]))) == count
