"""Pods that lose readiness after a change end its verification, however many newer pods have yet to become ready."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._facts.workloads.health.crashing import describe_persistent_failures
from incident_commander.api import kinds
from incident_commander.api.meta import format_time

WRITTEN_AT = datetime(2026, 1, 5, 9, tzinfo=UTC)
WORKLOAD = kinds.STATEFUL_SET.body(metadata={"namespace": "shop", "name": "web", "uid": "1"}, spec={})


def build_pod(name, created, changed, *, is_ready=False):
    created_at, changed_at = (format_time(WRITTEN_AT + timedelta(seconds=seconds)) for seconds in (created, changed))
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web", "uid": "1", "controller": True}
    container = {"name": "web", "ready": is_ready, "restartCount": 0, "state": {"running": {"startedAt": created_at}}}
    condition = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": changed_at}
    return kinds.POD.body(
        metadata={"namespace": "shop", "name": name, "creationTimestamp": created_at, "ownerReferences": [owner]},
        spec={"containers": [{"name": "web"}]},
        status={"phase": "Running", "conditions": [condition], "containerStatuses": [container]},
    )


@pytest.mark.parametrize(
    ("seconds", "is_ready", "has_failed"), [(390, False, True), (370, False, False), (390, True, False)]
)
def test_a_stall_counts_while_no_added_pod_is_ready(seconds, is_ready, has_failed):
    members = [build_pod("web-0", 5, 80), build_pod("web-1", 350, 350, is_ready=is_ready)]
    objects = {kinds.STATEFUL_SET.resource: [WORKLOAD], kinds.POD.resource: members}
    now = WRITTEN_AT + timedelta(seconds=seconds)
    assert bool(describe_persistent_failures(WORKLOAD, objects, WRITTEN_AT, now)) == has_failed
