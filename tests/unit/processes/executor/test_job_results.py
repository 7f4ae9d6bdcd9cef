"""The result of a custom fix whose Job does not finish by itself."""

from datetime import UTC, datetime, timedelta
from unittest.mock import AsyncMock

import pytest

from incident_commander._processes.executor.job_results import follow_run
from incident_commander.api.jobs import JobRun

START = datetime(2026, 1, 1, tzinfo=UTC)
RUN = JobRun(stage="Fix", name="fix-1", uid="1", started_at=START)


async def follow(run, seconds, status, **metadata):
    cluster = AsyncMock()
    cluster.get.return_value = {
        "metadata": {"uid": "1"},
        "spec": {"template": {"spec": {"containers": [{"name": "fix"}]}}},
    }
    pod = {
        "metadata": {"ownerReferences": [{"uid": "1"}], **metadata},
        "spec": {"containers": [{"name": "proxy"}, {"name": "fix"}]},
        "status": status,
    }
    cluster.list.return_value, cluster.logs.return_value = [pod] if status else [], "done"
    return await follow_run(cluster, "shop", run, START + timedelta(seconds=300), START + timedelta(seconds=seconds))


def build_status(name="fix", **state):
    return {"containerStatuses": [{"name": name, "state": state}]}


@pytest.mark.parametrize(("code", "result"), [(0, "Succeeded"), (1, "Failed"), (137, "Unknown")])
async def test_an_injected_sidecar_does_not_hide_the_exit_code(code, result):
    run = await follow(RUN, 20, build_status(terminated={"exitCode": code}))
    assert (run.result, run.log) == (result, "done")


@pytest.mark.parametrize(("name", "metadata"), [("proxy", {}), ("fix", {"deletionTimestamp": "2026-01-01T00:00:10Z"})])
async def test_the_exit_of_a_sidecar_or_a_deleted_pod_is_no_success(name, metadata):
    assert await follow(RUN, 20, build_status(name, terminated={"exitCode": 0}), **metadata) == RUN


@pytest.mark.parametrize(
    ("status", "hint"),
    [
        (None, "ResourceQuota"),
        ({"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]}, "Unschedulable"),
        (build_status(waiting={"reason": "ImagePullBackOff"}), "ImagePullBackOff"),
    ],
)
async def test_the_reason_for_a_pod_that_does_not_start_outlives_the_pod(status, hint):
    waiting = await follow(RUN, 40, status)
    assert await follow(waiting, 50, build_status(running={})) == RUN
    overdue = await follow(waiting, 400, None)
    assert overdue.result == "Unknown"
    assert hint in overdue.detail
