"""A plan that acts on a forecast has a mode of its own, in the planner and at the guard."""

from dataclasses import replace

import pytest

from incident_commander._fixes.guards.prevention import check_prevention_enabled
from incident_commander._fixes.planning.prevention import check_prevention
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName
from incident_commander.api.prediction import PredictedSeries
from incident_commander.errors import Refusal
from tests.unit.core.consensus.answers import build_answer
from tests.unit.fixes.guards.scene import policy, scene


def predict(rules, approval_reason=None, **plan):
    given = scene(policy=rules)
    return replace(
        given,
        plan=given.plan.model_copy(
            update={"cause": Cause.EXHAUSTION_PREDICTED, **build_answer(approval_reason), **plan}
        ),
    )


@pytest.mark.parametrize(
    ("rules", "approval_reason", "allowed", "reason"),
    [
        (None, None, False, "PreventionDisabled"),
        (policy(prevention="Observe"), None, False, "PreventionDisabled"),
        (policy(), None, False, "PreventionNeedsApproval"),
        (policy(prevention="Approve"), "the policy requires it", True, "PreventionEnabled"),
        (policy(prevention="Auto"), None, True, "PreventionEnabled"),
    ],
)
def test_the_guard_follows_the_policy(rules, approval_reason, allowed, reason):
    verdict = check_prevention_enabled(predict(rules, approval_reason=approval_reason))
    assert (verdict.allowed, verdict.reason) == (allowed, reason)


@pytest.mark.parametrize(("resource", "allowed"), [("memory", True), ("jvm-heap", False), ("file-descriptors", False)])
def test_the_guard_does_not_extend_auto_to_heaps_and_descriptors(resource, allowed):
    given = predict(policy(prevention="Auto"))
    spec = given.incident.spec.model_copy(update={"prediction": PredictedSeries(resource=resource)})
    incident = given.incident.model_copy(update={"spec": spec})
    assert check_prevention_enabled(replace(given, incident=incident)).allowed is allowed


@pytest.mark.parametrize("approval_reason", [None, "it reverts a release"])
def test_the_guard_never_lets_a_rollback_run_without_approval(approval_reason):
    step = scene().step.model_copy(update={"action": ActionName.ROLLBACK_ROLLOUT})
    given = predict(policy(prevention="Auto"), steps=[step], approval_reason=approval_reason)
    assert check_prevention_enabled(given).allowed is bool(approval_reason)


def test_the_planner_refuses_only_a_preventive_plan_that_the_policy_turns_off():
    off = policy(prevention="Observe")
    ordinary, preventive = scene(), predict(off)
    assert check_prevention(ordinary.incident, ordinary.plan, off, [ordinary.target]) is None
    with pytest.raises(Refusal, match=r"spec\.prevention"):
        check_prevention(preventive.incident, preventive.plan, off, [preventive.target])
