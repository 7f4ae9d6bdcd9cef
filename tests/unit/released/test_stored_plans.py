"""Plans that earlier releases signed still verify, and none of them is executed on a weaker answer than today's."""

import json
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from incident_commander._core.consensus.audit import audit
from incident_commander._core.consensus.digest import plan_digest
from incident_commander._fixes.guards.approval import check_approval
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.incident import Approval, ApprovalState, Incident
from incident_commander.api.plan import Plan
from tests.unit.core.consensus.council import Council
from tests.unit.fixes.guards.scene import NOW, incident, scene

PLANS = json.loads(Path(__file__).with_name("stored_plans.json").read_text())
"""Plans from before the autonomy table."""
INCIDENTS = json.loads(Path(__file__).with_name("stored_answers.json").read_text())
"""Incidents whose plan mode Auto applied: without ``safeFixes``, with it, and after an unanswered request."""
AGENTS = Council(4).agents


def read_incident(name, **approval):
    stored = INCIDENTS[name]
    status = stored["status"] | ({"approval": stored["status"]["approval"] | approval} if approval else {})
    return Incident.model_validate(stored | {"status": status})


def is_verified(stored):
    return all(finding.passed for finding in audit(stored, AGENTS, None))


def build_inputs(autonomy, approval_reason):
    """Return a harmless write in mode Auto, whose request is open and whose wait ended a minute ago."""
    given = scene()
    update = {"autonomy": autonomy, "approval_reason": approval_reason, "issued_at": NOW - timedelta(minutes=6)}
    plan = given.plan.model_copy(update=update)
    times = {"applies_at": NOW - timedelta(minutes=1), "expires_at": NOW + timedelta(minutes=9)}
    return replace(given, plan=plan, incident=incident(approval=ApprovalState(plan_digest=plan.digest, **times)))


@pytest.mark.parametrize("name", PLANS)
def test_a_plan_without_an_answer_keeps_its_digest(name):
    plan = Plan.model_validate(PLANS[name]["plan"])
    assert plan_digest(plan) == plan.digest


@pytest.mark.parametrize("name", INCIDENTS)
def test_an_executed_plan_keeps_its_digest_and_its_certificate(name):
    stored = read_incident(name)
    assert stored.status.plan.to_json() == INCIDENTS[name]["status"]["plan"]
    assert plan_digest(stored.status.plan) == stored.status.plan.digest
    assert is_verified(stored)


@pytest.mark.parametrize("update", [{"appliesAt": "2026-03-01T12:10:00Z"}, {"waitCancelled": "ann snoozed it"}])
def test_a_write_before_the_end_of_its_wait_does_not_verify(update):
    assert not is_verified(read_incident("ask-then-apply", **update))


@pytest.mark.parametrize(
    ("name", "update"),
    [
        ("unsigned", {"safe_fixes": True}),
        ("unsigned", {"with_safe_fixes": None}),
        ("safe-fix", {"safe_fixes": False}),
        ("ask-then-apply", {"decision": AutonomyDecision.APPLY}),
    ],
)
def test_an_answer_cannot_be_edited_into_a_signed_permission(name, update):
    plan = read_incident(name).status.plan
    assert plan_digest(plan.model_copy(update={"autonomy": plan.autonomy.model_copy(update=update)})) != plan.digest


@pytest.mark.parametrize("approval_reason", [None, "", "only the timing links them"])
@pytest.mark.parametrize("name", [None, "unsigned", "ask-then-apply"])
def test_only_an_approval_executes_a_plan_without_a_signed_permission(name, approval_reason):
    inputs = build_inputs(name and read_incident(name).status.plan.autonomy, approval_reason)
    assert check_approval(inputs).reason == "NotApproved"
    approval = Approval(plan_digest=inputs.plan.digest, decision="Approve", approver="ann")
    approved = inputs.incident.model_copy(
        update={"spec": inputs.incident.spec.model_copy(update={"approval": approval})}
    )
    assert check_approval(replace(inputs, incident=approved)).reason == "Approved"


def test_a_signed_permission_still_needs_no_approval():
    assert check_approval(build_inputs(read_incident("safe-fix").status.plan.autonomy, None)).reason == "NotNeeded"
