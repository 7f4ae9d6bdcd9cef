"""What a table says of pods that end, or that their node has refused."""

from datetime import UTC, datetime

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.tables import parse_table_objects
from incident_commander._facts.kube import pods


def listed(status: str) -> Object:
    lines = ["NAME   READY   STATUS         RESTARTS   AGE", f"db-0   0/1     {status:<15}0          2m"]
    return parse_table_objects(lines, None, "shop", datetime(2026, 12, 22, tzinfo=UTC))[1][0]


def test_a_pod_for_which_its_node_had_no_room_has_failed() -> None:
    assert listed("OutOfmemory")["status"] == {"phase": "Failed", "reason": "OutOfmemory"}


def test_a_pod_that_is_called_terminating_is_being_deleted() -> None:
    assert pods.is_terminating(listed("Terminating"))
    assert not pods.is_terminating(listed("Running"))
