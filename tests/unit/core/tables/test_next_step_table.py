"""The table of next steps, and the commands that it offers."""

from dataclasses import fields
from itertools import product
from typing import get_type_hints

import pytest

from incident_commander._adapters.destinations.content import build_content
from incident_commander._cli.work.targets import TARGETS
from incident_commander._core.tables.next_step.facts import Facts
from incident_commander._core.tables.next_step.table import NEXT_STEP_TABLE, NextStep
from incident_commander._core.tables.row import find_row
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._reporting.summary import suggest_manual_fix, summarise
from incident_commander._reporting.summary.options import suggest_trigger
from incident_commander._reporting.summary.steps import _WORDINGS
from incident_commander.api.attention import FinalCheck, FinalCheckResult
from incident_commander.api.causes import Cause
from incident_commander.api.hypothesis_check import HypothesisCheck
from incident_commander.api.incident import Phase, StepOutcome, TimelineEntry, Verification
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hypothesis, RejectedPlan
from tests.unit.cli.stage import applied, incident
from tests.unit.core.consensus.council import NOW, WEB
from tests.unit.reporting.views.test_summary_texts import CRASH, advise, escalate

REVERT = "kubectl incident revert 0123456789ab -n shop"
CHANGE = CRASH.model_copy(update={"facts": {"remedy": f"Revert it: {REVERT}", "revertCommand": REVERT}})
LOCATION = Hypothesis(cause=Cause.UNKNOWN, object=WEB, confidence=70, summary="it begins at web")
UNDO = "Roll it back: `kubectl rollout undo deployment/web -n shop`"
SUSPECT = advise(UNDO, Hypothesis(cause=Cause.HARMFUL_CHANGE, object=WEB, confidence=44, summary=""))


def test_every_step_can_be_chosen_and_has_a_wording():
    hints = get_type_hints(Facts)
    inputs = product(*(hints[field.name] for field in fields(Facts)))
    assert {find_row(NEXT_STEP_TABLE, Facts(*values)).rule for values in inputs} == set(NextStep) == set(_WORDINGS)


def test_a_specific_suspect_is_preferred_to_a_location():
    assert "`kubectl rollout undo deployment/web -n shop`" in suggest_manual_fix(incident(), [LOCATION, SUSPECT])


@pytest.mark.parametrize(
    "update", [{"confidence": 30}, {"checks": [HypothesisCheck(name="StillTrue", passed=False, message="")]}]
)
def test_an_unrelated_or_refuted_finding_gives_no_advice(update):
    step = suggest_manual_fix(incident(), [LOCATION, SUSPECT.model_copy(update=update)])
    assert ("kubectl logs deployment/web" in step, "undo" in step) == (True, False)


def test_no_logs_are_advised_for_a_pod_that_never_started():
    taint = CRASH.model_copy(update={"cause": Cause.UNSCHEDULABLE_TAINT, "facts": {}})
    step = summarise(escalate(taint, Reason.VERIFICATION_FAILED, execution=applied(StepOutcome.UNDONE))).next
    assert ("kubectl get events -n shop" in step, "kubectl logs" in step) == (True, False)


def test_a_change_that_the_operator_has_rolled_back_is_not_offered_again():
    assert REVERT in summarise(escalate(CHANGE)).next
    assert REVERT not in summarise(escalate(CHANGE, Reason.VERIFICATION_FAILED, execution=applied())).advice


def test_no_undo_is_offered_once_another_client_has_overwritten_the_fix():
    assert "incident undo" not in summarise(escalate(reason=Reason.CHANGED_SINCE, execution=applied())).advice


def test_a_runbook_that_does_not_apply_is_not_given_as_the_reason():
    rejected = [RejectedPlan(runbook="revert-edit", reason="MissingFact", message="the change journals lack it")]
    assert "journals" not in summarise(escalate(rejected_plans=rejected)).done


@pytest.mark.parametrize("kind", [kind.kind for kind, _ in TARGETS] + ["Cluster"])
def test_trigger_is_offered_for_the_kinds_that_it_supports(kind):
    assert bool(suggest_trigger(WEB.model_copy(update={"kind": kind}), "ic")) is (kind != "Cluster")


@pytest.mark.parametrize(
    "marked",
    [
        "Restart it: `kubectl rollout restart deploy/a.b`. Then wait.",
        'Patch it: `kubectl patch svc/a -p \'{"a": "b, c. D"}\'`, then wait.',
        "It is deliberate (to undo it: `helm rollback shop -n shop`)",
        "Roll back: `helm rollback shop -n shop`",
    ],
)
def test_a_command_in_advice_is_marked_whole(marked):
    top = advise(marked)
    assert top.facts["remedy"] == marked.replace("`", "")
    assert summarise(escalate(top)).next.rstrip(".") == marked.rstrip(".")


def test_a_revert_names_every_object_that_it_changes():
    effects = "restores Deployment/web, deletes MutatingWebhookConfiguration/limits"
    offer = CHANGE.model_copy(update={"facts": CHANGE.facts | {"revertEffects": effects}})
    assert effects in summarise(escalate(offer)).next
    assert effects in summarise(incident(Phase.ESCALATED, hypotheses=[CRASH, offer], plan=None)).advice


def test_the_conclusion_of_a_verification_replaces_the_status_message():
    verification = Verification(attempt_id="1", conclusion="the fix did not help")
    status = {"execution": applied(), "verification": verification, "message": "failed. Check the target"}
    assert summarise(escalate(reason=Reason.VERIFICATION_FAILED, **status)).done.endswith(". The fix did not help.")


def test_a_target_that_was_healthy_before_the_escalation_is_not_called_down():
    down = CRASH.model_copy(update={"facts": {"controller": WEB.short_ref, "readyReplicas": "0"}})
    check = FinalCheck(result=FinalCheckResult.HEALTHY, pods="2 of 2 ready", alerts="resolved")
    assert "is down" in summarise(escalate(down)).problem
    assert "may have recovered" in summarise(escalate(down, final_check=check)).problem


def test_of_two_fixes_the_revert_is_the_step_and_the_other_an_option():
    top = advise("Recreate it: `kubectl expose deploy/web`")
    escalated = escalate(top, message=f"{CHANGE.facts['remedy']}. {top.facts['remedy']}")
    status = escalated.status.model_copy(update={"hypotheses": [top, CHANGE]})
    summary = summarise(escalated.model_copy(update={"status": status}))
    assert summary.next == f"Revert it: `{REVERT}`."
    assert summary.options == (
        "If the change must stay, fix its effect instead. Recreate it: `kubectl expose deploy/web`.",
    )


def test_an_approval_has_no_competing_revert_and_a_stored_reason_is_its_caution():
    plan = incident(Phase.AWAITING_APPROVAL).status.plan
    reason = f"it may not help: {CHANGE.summary}; the policy requires 1 (51 %, spec.limits.minHealthyPercent)"
    entry = TimelineEntry(at=NOW, actor="c", reason="ApprovalRequired", phase=Phase.AWAITING_APPROVAL, serial=1)
    plan = plan.model_copy(update={"approval_reason": reason})
    waiting = incident(Phase.AWAITING_APPROVAL, hypotheses=[CHANGE], plan=plan, timeline=[entry])
    assert summarise(waiting).caution == f"It may not help: {CHANGE.summary}; the policy requires 1."
    notice = build_notice(waiting, 1, "ApprovalRequired", NOW)
    assert (notice.revert_commands, REVERT in build_content(notice).text()) == ((REVERT,), False)


@pytest.mark.parametrize("confidence", [55, 88])
def test_a_change_behind_another_cause_is_named_and_offered_unless_that_cause_is_likely(confidence):
    escalated = escalate(top := CRASH.model_copy(update={"confidence": confidence, "facts": {}}))
    change = SUSPECT.model_copy(update={"summary": "Deployment/web was released"})
    status = escalated.status.model_copy(update={"hypotheses": [top, change]})
    summary = summarise(escalated.model_copy(update={"status": status}))
    assert summary.cause.endswith("Possible trigger: Deployment/web was released.")
    assert any("rollout undo" in option for option in summary.options) is (confidence == 55)


def test_without_a_cause_the_recent_changes_are_an_option():
    assert "`kubectl incident changes -n shop`" in summarise(escalate(LOCATION, Reason.CAUSE_UNKNOWN)).advice
