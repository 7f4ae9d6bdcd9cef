"""Rejections, failed attempts and loops are counted per target revision, across Incidents."""

from dataclasses import replace

import pytest

from incident_commander._facts.intake.revision import revision_digest
from incident_commander._fixes.guards.approval import check_approval
from incident_commander._fixes.guards.attempt_record import from_text, to_text
from incident_commander._fixes.guards.attempts import check_max_attempts
from incident_commander._fixes.guards.loop import check_loop
from incident_commander.api.incident import StepOutcome
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from tests.unit.fixes.actions.workloads import workload
from tests.unit.fixes.guards.scene import NOW, past, scene


def edit_workload(field):
    entry = {"manager": "helm", "operation": "Update", "time": "2026-03-04T11:30:00Z"}
    return workload(managedFields=[entry | {"fieldsV1": {"f:spec": {field: {}}}}])


@pytest.mark.parametrize(
    ("guard", "history"),
    [
        (check_loop, [past(uid="a"), past(uid="b")]),
        (check_max_attempts, [past(StepOutcome.UNDONE, uid=uid) for uid in "ab"]),
        (check_approval, [replace(past(StepOutcome.REFUSED), rejected_by="ann")]),
    ],
    ids=["loop", "failures", "rejection"],
)
@pytest.mark.parametrize(
    ("target", "revision", "allowed"),
    [
        (workload(), "old", False),
        (edit_workload("f:replicas"), "old", False),
        (edit_workload("f:template"), revision_digest(workload()), False),
        (edit_workload("f:template"), "old", True),
        (workload(annotations={ANNOTATION_ALLOWED_SINCE: "2026-03-04T11:30:00Z"}), "old", True),
    ],
    ids=["changed by the operator", "scaled", "same release again", "new release", "allowed again"],
)
def test_stored_decisions_last_until_a_new_release(guard, history, target, revision, allowed):
    stored = from_text(to_text([replace(entry, revision=revision) for entry in history], NOW))
    assert guard(scene(target=target, history=stored)).allowed is allowed
