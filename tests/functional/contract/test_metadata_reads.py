"""Reads that only a real API server offers: an object's metadata alone, and a count."""

import pytest

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander.api import kinds
from incident_commander.errors import NotFound

pytestmark = pytest.mark.apiserver


@pytest.fixture
async def client(control_plane):
    cluster = await KubernetesCluster.connect(str(control_plane.kubeconfig))
    yield cluster
    await cluster.close()


async def test_metadata_is_that_of_the_object(client, fresh_namespace):
    stored = await client.create(kinds.CONFIG_MAP, fresh_namespace, {"metadata": {"name": "a"}, "data": {"a": "b"}})
    assert await client.get_metadata(kinds.CONFIG_MAP, fresh_namespace, "a") == stored["metadata"]
    with pytest.raises(NotFound):
        await client.get_metadata(kinds.CONFIG_MAP, fresh_namespace, "b")


async def count_and_list(client):
    """Return both numbers from a moment at which no other test created or deleted a pod."""
    for _ in range(50):
        before, count, after = await client.list(kinds.POD), await client.count(kinds.POD), await client.list(kinds.POD)
        if [pod["metadata"]["uid"] for pod in before] == [pod["metadata"]["uid"] for pod in after]:
            return count, len(after)
    pytest.fail("the cluster's pods kept changing")


async def test_a_count_equals_the_length_of_the_list(client, fresh_namespace):
    for index in range(4):
        count, length = await count_and_list(client)
        assert count == length
        pod = {"metadata": {"name": f"app-{index}"}, "spec": {"containers": [{"name": "app", "image": "app:1"}]}}
        await client.create(kinds.POD, fresh_namespace, pod)
