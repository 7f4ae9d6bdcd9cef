"""A fix does not pass while a workload that it affects has begun to fail."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._fixes.verification.bystanders import check_bystanders
from incident_commander.api.blast_radius import AffectedWorkload, Dependency
from incident_commander.api.incident import CheckResult
from incident_commander.api.meta import format_time

WRITTEN_AT = datetime(2026, 1, 1, tzinfo=UTC)


@pytest.mark.parametrize(
    ("dependency", "is_ready", "expected"),
    [
        (Dependency.READER, True, CheckResult.PASS),
        (Dependency.READER, False, CheckResult.FAIL),
        (Dependency.CALLER, False, CheckResult.INCONCLUSIVE),
    ],
)
def test_only_a_reader_of_the_written_configuration_fails_the_fix(dependency, is_ready, expected):
    created, changed = (format_time(WRITTEN_AT + timedelta(minutes=minutes)) for minutes in (-60, 1))
    ready = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": created if is_ready else changed}
    metadata = {"name": "api", "namespace": "shop", "uid": "1", "creationTimestamp": created}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "status": {"phase": "Running", "conditions": [ready]},
    }
    bystander = AffectedWorkload(kind="Pod", namespace="shop", name="api", dependency=dependency, healthy=True)
    check = check_bystanders([bystander], {"pods": [pod]}, WRITTEN_AT, WRITTEN_AT + timedelta(minutes=5))
    assert check.result is expected
