"""The executor accepts an approval only if admission has checked the permissions that the certified plan needs."""

from dataclasses import replace

import pytest

from incident_commander._core.consensus.digest import with_digest
from incident_commander._fixes.guards.approval import check_approval
from incident_commander._fixes.planning.approval.permissions import list_required_permissions
from incident_commander._processes.executor.record import new_attempt
from incident_commander._processes.user_requests.rules import Action, DecisionRequest, evaluate_decision
from incident_commander.api.incident import ApprovalState, Execution, Phase, StepOutcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Op, Operation, Verb
from tests.unit.fixes.guards.scene import NOW, incident, scene


def build_removal(namespace="shop", **changes):
    """Return a plan that deletes a new NetworkPolicy, and claims to need no approval."""
    plan = scene().plan
    step = {
        "action": ActionName.REVERT_CHANGE,
        "target": TargetRef(api_version="networking.k8s.io/v1", kind="NetworkPolicy", namespace=namespace, name="lock"),
        "parameters": {"versions": "none..1a2b3c4d"},
        "verb": Verb.DELETE,
        "operations": [Operation(op=Op.REMOVE, path="")],
    }
    return with_digest(plan.model_copy(update={"steps": [plan.steps[0].model_copy(update=step | changes)]}))


def await_approval(plan, approval=None):
    stored = incident(plan=plan, approval=ApprovalState(plan_digest=plan.digest, expires_at=NOW.replace(hour=13)))
    status = stored.status.model_copy(update={"phase": Phase.AWAITING_APPROVAL})
    return stored.model_copy(update={"status": status, "spec": stored.spec.model_copy(update={"approval": approval})})


def approve(plan, earlier=None):
    request = DecisionRequest(Action.APPROVE, "ann", plan.digest)
    return evaluate_decision(await_approval(plan, earlier), request, NOW).value


def judge(plan, approval):
    stored = await_approval(plan, approval)
    return check_approval(replace(scene(), plan=plan, step=plan.steps[0], incident=stored))


def test_mode_auto_does_not_replace_the_approver():
    plan = build_removal()
    assert "the approver must have permission to delete" in judge(plan, None).message
    assert judge(plan, approve(plan)).reason == "Approved"


@pytest.mark.parametrize("field", [None, "verb", "group", "resource", "namespace", "name"])
def test_an_approval_that_lists_another_permission_is_refused(field):
    plan = build_removal()
    listed = field and [approve(plan).permissions[0].model_copy(update={field: "other"})]
    verdict = judge(plan, approve(plan).model_copy(update={"permissions": listed}))
    assert (verdict.allowed, "does not show that ann may delete" in verdict.message) == (False, True)


def test_a_creation_needs_the_permission_for_any_name():
    (needed,) = list_required_permissions(build_removal(verb=Verb.CREATE, parameters={"versions": "1a2b3c4d..none"}))
    assert str(needed) == "create networkpolicies.networking.k8s.io in namespace shop"


def test_an_ordinary_approval_lists_nothing_and_clears_an_earlier_list():
    assert "permissions" not in approve(scene().plan).to_json()
    assert approve(scene().plan, approve(build_removal())).to_json()["permissions"] == []


def execute(plan):
    attempt = new_attempt(incident(plan=plan), plan, NOW).model_copy(
        update={"outcome": StepOutcome.APPLIED, "round": 1}
    )
    return incident(plan=plan, execution=Execution(attempts=[attempt]))


@pytest.mark.parametrize(
    ("verb", "needed"),
    [(Verb.DELETE, ("create", "")), (Verb.CREATE, ("delete", "lock")), (Verb.PATCH, ("patch", "lock"))],
)
def test_an_undo_is_valid_only_with_the_permission_for_the_opposite_write(verb, needed):
    plan = build_removal(verb=verb)
    stored = execute(plan)
    undo = evaluate_decision(stored, DecisionRequest(Action.UNDO, "ann", plan.digest), NOW).value
    assert [(listed.verb, listed.name) for listed in undo.permissions] == [needed]
    for listed in (undo.permissions, None, [undo.permissions[0].model_copy(update={"verb": "get"})]):
        spec = stored.spec.model_copy(update={"undo": undo.model_copy(update={"permissions": listed})})
        is_valid = stored.model_copy(update={"spec": spec}).undo_asked(stored.status.execution.attempts[0])
        assert is_valid is (listed is undo.permissions)
