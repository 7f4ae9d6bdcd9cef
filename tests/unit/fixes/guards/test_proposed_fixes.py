"""A proposer gains no permission, and its failures limit only its own fixes."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.tables.autonomy.facts import Author
from incident_commander._fixes.guards.approval import check_approval
from incident_commander._fixes.guards.attempt_record import compact_attempt
from incident_commander._fixes.guards.chain import BEFORE_APPROVAL, evaluate
from incident_commander._fixes.guards.guard import Breaker, PastAttempt
from incident_commander._fixes.guards.undone_by_person import compute_pre_image_digests
from incident_commander._processes.executor.breaker import BreakerRule, find_trips
from incident_commander._processes.executor.record import new_attempt
from incident_commander.api.incident import StepOutcome
from incident_commander.api.plan import ActionName, FixProposalRef
from tests.unit.core.consensus.answers import build_answer
from tests.unit.fixes.guards.scene import NOW, incident, policy, scene
from tests.unit.fixes.guards.test_approver_permissions import approve, await_approval


def scale(replicas=5):
    related = {"horizontalpodautoscalers.autoscaling": []}
    return scene(ActionName.SCALE_WORKLOAD, related=related, parameters={"replicas": str(replicas)})


def set_env():
    return scene(ActionName.SET_ENV, parameters={"name": "MODE", "value": "safe"})


def propose(inputs, author="bot", uid="new", approval_reason=None, **plan):
    ref = FixProposalRef(name="fix", uid=uid, author=author, reason="it helps")
    plan |= build_answer(approval_reason, author=Author.TEAM)
    proposed = inputs.plan.model_copy(update={"runbook": "fix-proposal", "fix_proposal": ref, **plan})
    return replace(inputs, plan=with_digest(proposed))


def record(inputs, count, outcome=StepOutcome.UNDONE, *, minutes_ago=1, alerts=("f1",), undone_by=""):
    at, history = NOW - timedelta(minutes=minutes_ago), []
    for uid in map(str, range(count)):
        attempt = new_attempt(incident(fingerprints=alerts), propose(inputs, uid=uid).plan, at)
        stored = attempt.model_copy(update={"outcome": outcome, "finished_at": at}).to_json()
        before = compute_pre_image_digests(stored["steps"]) if undone_by else ()
        history.append(PastAttempt(uid, f"shop/{uid}", True, compact_attempt(stored), undone_by, before))
    return history


def list_denials(inputs, history):
    return [v.reason for v in evaluate(replace(inputs, history=history), BEFORE_APPROVAL) if not v.allowed]


@pytest.mark.parametrize(
    ("build", "author", "runs"), [(scale, "bot", True), (scale, "x", False), (set_env, "bot", False)]
)
def test_auto_needs_a_listed_author_and_a_low_risk_step(build, author, runs):
    inputs = replace(propose(build(), author), policy=policy(autoProposers=["bot"]))
    assert check_approval(inputs).allowed is runs


@pytest.mark.parametrize(("build", "author", "needed"), [(scale, "bot", 0), (scale, "ann", 1), (set_env, "bot", 1)])
def test_a_risky_step_and_self_approval_need_the_write_permission(build, author, needed):
    inputs = propose(build(), author)
    approval = approve(inputs.plan)
    assert [str(p) for p in approval.permissions or ()] == ["patch deployments.apps/web in namespace shop"] * needed
    assert check_approval(replace(inputs, incident=await_approval(inputs.plan, approval))).allowed
    unchecked = await_approval(inputs.plan, approval.model_copy(update={"permissions": None}))
    assert check_approval(replace(inputs, incident=unchecked)).allowed is not bool(needed)


def test_only_the_undo_of_a_risky_step_needs_the_write_permission():
    steps = [new_attempt(incident(), propose(build()).plan, NOW).steps[0] for build in (scale, set_env)]
    assert [step.undo_permission and step.undo_permission.verb for step in steps] == [None, "patch"]


def test_the_cooldown_follows_only_a_fix_that_is_still_applied():
    assert list_denials(propose(scale(6)), record(scale(), 1)) == []
    assert list_denials(propose(scale(6)), record(scale(), 1, StepOutcome.APPLIED)) == ["Cooldown"]


def test_only_an_approved_fix_skips_the_cooldown_after_a_runbooks_undo():
    history = [replace(p, attempt=p.attempt.model_copy(update={"fix_proposal": None})) for p in record(scale(), 1)]
    assert list_denials(propose(scale(6)), history) == ["Cooldown"]
    assert list_denials(propose(scale(6), approval_reason="proposed"), history) == []


@pytest.mark.parametrize(
    ("author", "failures", "successes", "runs"),
    [("bot", 2, 0, True), ("bot", 3, 0, False), ("ann", 3, 0, True), ("bot", 3, 2, False), ("bot", 3, 3, True)],
)
def test_an_author_who_keeps_failing_needs_approval(author, failures, successes, runs):
    history = record(scale(), successes, StepOutcome.APPLIED) + record(scale(), failures, minutes_ago=600)
    inputs = replace(propose(scale(), author), policy=policy(autoProposers=[author]), history=history)
    assert check_approval(inputs).allowed is runs


def test_attempts_are_counted_by_author_and_loops_by_write():
    failures = record(scale(), 2)
    assert list_denials(propose(scale(6)), failures) == ["AttemptsExhausted"]
    assert list_denials(propose(scale(6), "ann"), failures) == ["AttemptsExhausted"]
    assert list_denials(propose(scale(6), "ann", approval_reason="proposed"), failures) == []
    assert list_denials(propose(scale(), "ann", approval_reason="proposed"), failures) == ["LoopDetected"]


def test_failed_proposals_do_not_stop_runbooks():
    failures = record(scale(), 5)
    assert list_denials(scale(), failures) == []
    assert find_trips(failures, Breaker(), now=NOW, rule=BreakerRule()) == {}
    assert list_denials(propose(scale(6), "ann", approval_reason="proposed"), failures) == ["HourlyBudgetSpent"]


@pytest.mark.parametrize(("alerts", "denials"), [((), []), (("f1",), ["LoopDetected"])])
def test_repeated_restarts_are_a_loop_only_if_an_alert_recurs(alerts, denials):
    history = record(scene(), 3, StepOutcome.APPLIED, minutes_ago=120, alerts=alerts)
    assert list_denials(propose(scene()), history) == denials


def test_a_proposal_is_not_replayed_in_another_incident():
    assert list_denials(propose(scale(), uid="0"), record(scale(), 1)) == ["AlreadyHandled"]


def test_a_users_undo_blocks_the_same_fields_unless_a_user_approves():
    undone = record(scale(), 1, undone_by="ann")
    assert list_denials(scale(6), undone) == list_denials(propose(scale(6)), undone) == ["UndoneByPerson"]
    assert list_denials(propose(scene()), undone) == ["UndoneByPerson"]
    assert list_denials(scene(), undone) == list_denials(propose(scale(6), approval_reason="proposed"), undone) == []


def test_proposed_fixes_count_towards_the_hourly_budget_and_obey_a_stop():
    assert list_denials(scale(), record(scale(), 10)) == ["HourlyBudgetSpent"]
    for breaker in (Breaker(tripped=True), Breaker(namespaces={"shop": Breaker(tripped=True)})):
        (denial,) = list_denials(replace(propose(scale()), breaker=breaker), [])
        assert denial.endswith("BreakerTripped")


def test_a_saved_fix_repeats_a_reverted_change_only_with_approval_and_never_after_an_undo(monkeypatch):
    monkeypatch.setattr(type(scale().plan), "is_standing_fix", True)
    approved = replace(scale(), plan=scale().plan.model_copy(update=build_answer("it has no diagnosis")))
    (undone,) = record(scale(), 1, StepOutcome.APPLIED, minutes_ago=120, undone_by="ann")
    reverted = replace(undone, undone_by="")
    assert list_denials(approved, [reverted]) == []
    assert list_denials(approved, [undone]) == list_denials(scale(), [reverted]) == ["UndoneByPerson"]
