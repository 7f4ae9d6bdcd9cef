"""A voter compares a plan with the one that it would have proposed itself."""

from unittest.mock import AsyncMock, Mock

import pytest

from incident_agents._voters import judge
from incident_agents._voters.agent import Ballot
from incident_agents._voters.judge import compare_with_candidates
from incident_agents._voters.preflight import Rulebook
from incident_agents._voters.review import Review
from incident_commander._fixes.planning.planner import Candidates
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander.api.causes import Cause
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason, VoteReason
from incident_commander.api.statement import Decision
from tests.unit.agents.voters.board import a_case
from tests.unit.fixes.planning.case import FACTS, NOW, find, hypothesis, incident, policy, situation, situations

RUNBOOKS = builtin_runbooks()


def found(cause: Cause, *names: str) -> Candidates:
    books = [book for book in RUNBOOKS if book.metadata.name in names]
    return find(*books, hypotheses=[hypothesis(cause)])


def said(plan: Plan, mine: Candidates) -> str | None:
    book = Rulebook(NOW, incident(), situations(situation()), [policy()])
    ballot = compare_with_candidates(a_case(incident()), plan, mine, RUNBOOKS, book)
    return ballot.reason if ballot is not None else None


def test_the_same_remedy_is_the_same_plan_though_another_cause_led_to_it() -> None:
    [plan] = found(Cause.VOLUME_PERMISSION_DENIED, "rollback-unfit-release").plans
    assert said(plan, found(Cause.CRASH_AFTER_ROLLOUT, "rollback-bad-rollout")) is None


def test_another_remedy_is_another_plan() -> None:
    [plan] = found(Cause.VOLUME_PERMISSION_DENIED, "rollback-unfit-release").plans
    other = found(Cause.MEMORY_LIMIT_TOO_LOW, "raise-memory-limit")
    assert (len(other.plans), said(plan, other)) == (1, VoteReason.OTHER_PLAN)


def test_a_plan_is_verified_as_its_own_runbook_says() -> None:
    [plan] = found(Cause.VOLUME_PERMISSION_DENIED, "rollback-unfit-release").plans
    [mine] = found(Cause.CRASH_AFTER_ROLLOUT, "rollback-bad-rollout").plans
    lax = mine.model_copy(update={"verification": mine.verification.model_copy(update={"alert_resolved": False})})
    assert said(plan, Candidates((lax,), ())) is None
    weakened = plan.model_copy(update={"verification": lax.verification})
    assert said(weakened, Candidates((lax,), ())) == Reason.PLAN_STALE


@pytest.mark.parametrize(("has_same_patch", "reason"), [(True, None), (False, VoteReason.OTHER_PLAN)])
def test_the_patch_decides_and_not_the_steps_name_or_parameters(has_same_patch, reason) -> None:
    [plan] = found(Cause.VOLUME_PERMISSION_DENIED, "rollback-unfit-release").plans
    [mine] = found(Cause.CRASH_AFTER_ROLLOUT, "rollback-bad-rollout").plans
    operations = mine.steps[0].operations if has_same_patch else []
    step = mine.steps[0].model_copy(update={"name": "other", "parameters": {}, "operations": operations})
    assert said(plan, Candidates((mine.model_copy(update={"steps": [step, *mine.steps[1:]]}),), ())) == reason


def test_a_plan_may_tell_people_besides_and_may_not_keep_it_from_them() -> None:
    leak = hypothesis(Cause.DATABASE_CONNECTIONS_EXHAUSTED, facts={"ownPool": "true", "dependency": "db"})
    told = find(*(book for book in RUNBOOKS if book.metadata.name == "restart-connection-leak"), hypotheses=[leak])
    hung = hypothesis(Cause.APP_NOT_ANSWERING, facts={**FACTS, "changedSinceStart": "true"})
    silent = find(*(b for b in RUNBOOKS if b.metadata.name == "restart-unresponsive-workload"), hypotheses=[hung])
    assert (said(told.plans[0], silent), said(silent.plans[0], told)) == (None, VoteReason.OTHER_PLAN)


@pytest.mark.parametrize(
    ("reason", "decision"), [(VoteReason.CAUSE_UNKNOWN, None), (VoteReason.CAUSE_NOT_SUPPORTED, Decision.ABSTAIN)]
)
async def test_a_voter_without_logs_confirms_a_change_only_if_it_sees_no_other_cause(reason, decision, monkeypatch):
    [plan] = found(Cause.CRASH_AFTER_ROLLOUT, "rollback-bad-rollout").plans
    voter = judge.Judge(Mock(diagnosis=AsyncMock(return_value=(None, None))), None, None, [], relies_on_readers=True)
    own = Review(Ballot(Decision.REJECT, reason, "-"), read_logs=False)
    monkeypatch.setattr(voter, "_check_own_evidence", AsyncMock(return_value=own))
    monkeypatch.setattr(voter, "_rederive_plan", AsyncMock(return_value=Review(None, read_logs=False)))
    monkeypatch.setattr(judge, "confirm_reported_change", lambda *_: hypothesis(Cause.HARMFUL_CHANGE))
    objection = await voter.objection(a_case(incident()), plan.model_copy(update={"cause": Cause.HARMFUL_CHANGE}))
    assert (objection and objection.decision) is decision
