"""A real API server answers the run recorder's poll for starting pods from its watch cache."""

import asyncio

import pytest

from incident_agents._voters.run_recorder import _SCHEDULED_AND_PENDING
from incident_commander._core.ports import PatchType
from incident_commander.api.kinds import POD
from tests.functional.contract.sides import pod
from tests.functional.contract.test_metadata_reads import client  # noqa: F401

pytestmark = pytest.mark.apiserver


async def test_only_scheduled_pending_pods_are_listed(client, fresh_namespace):  # noqa: F811
    for name, node in (("unscheduled", ""), ("running", "node-1"), ("starting", "node-1")):
        body = pod(name)
        await client.create(POD, fresh_namespace, body | {"spec": body["spec"] | {"nodeName": node}})
    status = {"status": {"phase": "Running"}}
    await client.patch(POD, fresh_namespace, "running", status, patch_type=PatchType.MERGE, subresource="status")
    for _ in range(100):
        listed = await client.list_from_watch_cache(POD, fields=_SCHEDULED_AND_PENDING)
        names = [item["metadata"]["name"] for item in listed if item["metadata"]["namespace"] == fresh_namespace]
        if names == ["starting"]:
            break
        await asyncio.sleep(0.05)
    assert names == ["starting"]
