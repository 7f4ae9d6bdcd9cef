"""undo: what it writes, what it brings back and what else stops by it is told before anybody is asked."""

from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander import errors
from incident_commander._fixes.guards.attempt_record import to_text
from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander._fixes.guards.stored.attempts import ATTEMPTS_CONFIG_MAP
from incident_commander.api import kinds
from incident_commander.api.incident import CheckResult, Incident, Phase, StepOutcome, Verification
from incident_commander.api.plan import ActionName
from tests.unit.cli.stage import PLAN, Stage, applied, incident, words
from tests.unit.core.consensus.council import NOW, plan
from tests.unit.fixes.guards.scene import past

OPS = "incident-commander"


def standing() -> Incident:
    return incident(Phase.RESOLVED, execution=applied())


def test_shows_what_it_would_write_asks_and_records_who_asked() -> None:
    stage = Stage.of(standing())
    ran = stage.run("undo", "web-crash", "--reason", "wanted it", answer="y\n")
    assert ran.code == 0
    assert "Undo Deployment/shop/web: image 1 → 2" in words(ran.out)
    assert "To re-enable it: kubectl incident allow deployment/web -n shop" in words(ran.out)
    request = {"planDigest": PLAN.digest, "requester": "jane@example.com", "reason": "wanted it"}
    assert stage.cluster.patches[0][2]["spec"] == {"undo": request}


def test_without_a_yes_nothing_is_written() -> None:
    stage = Stage.of(standing())
    assert stage.run("undo", "web-crash", answer="n\n").code == 1
    assert stage.cluster.patches == []


def test_what_somebody_else_changed_since_is_not_asked_for() -> None:
    stage = Stage.of(standing())
    web = stage.cluster.objects[("deployments.apps", "shop", "web")]
    web["spec"]["template"]["spec"]["containers"][0]["image"] = "web:3"
    ran = stage.run("undo", "web-crash", "-y")
    assert (ran.code, stage.cluster.patches) == (1, [])
    assert "image is web:3, but web:1 was written" in words(ran.err)


def test_another_digest_is_refused() -> None:
    stage = Stage.of(standing())
    assert stage.run("undo", "web-crash", "-y", "--digest", plan("web:0").digest).code == 1
    assert stage.cluster.patches == []


@pytest.mark.parametrize(
    ("make", "said"),
    [
        (lambda: incident(Phase.CLOSED), "no fix was applied"),
        (lambda: incident(Phase.ESCALATED, execution=applied(StepOutcome.UNDONE)), "ended as Undone"),
        (lambda: incident(Phase.ROLLING_BACK, execution=applied()), "already being undone"),
        (lambda: incident(Phase.RESOLVED, execution=applied(undo_possible=False)), "can be undone"),
    ],
)
def test_when_there_is_nothing_to_undo_it_says_why(make: Callable[[], Incident], said: str) -> None:
    stage = Stage.of(make())
    ran = stage.run("undo", "web-crash", "-y")
    assert (ran.code, stage.cluster.patches) == (1, [])
    assert said in words(ran.err)


def after(others: int, **breaker: str) -> Stage:
    """So many others were taken back by ann in the last hour."""
    undone = [replace(past(StepOutcome.UNDONE, uid=f"i{n}"), undone_by="ann") for n in range(others)]
    at = NOW - timedelta(minutes=30)
    history = [replace(p, attempt=p.attempt.model_copy(update={"finished_at": at})) for p in undone]
    stage = Stage.of(standing())
    for name, data in ((ATTEMPTS_CONFIG_MAP, {"attempts": to_text(history, NOW)}), (BREAKER_CONFIG_MAP, breaker)):
        stage.cluster.put(kinds.CONFIG_MAP, {"metadata": {"name": name, "namespace": OPS}, "data": data})
    return stage


@pytest.mark.parametrize(
    ("stage", "before", "then"),
    [
        (after(0), "", ""),
        (
            after(1),
            "2 of 3 failed or undone fixes within 1 h: one more stops all fixes",
            "If the next",
        ),
        (
            after(2),
            "this stops all fixes in namespace shop, until the circuit breaker is reset",
            "The circuit breaker trips now",
        ),
        (after(2, resetAt="2026-03-01T11:45:00Z"), "", ""),
        (after(2, state="Tripped"), "", ""),
    ],
    ids=["first", "second", "third", "reset since", "open already"],
)
def test_what_it_means_for_all_other_fixes_is_said_before_and_after(stage: Stage, before: str, then: str) -> None:
    refused = words(stage.run("undo", "web-crash", answer="n\n").out)
    assert before in refused
    assert ("circuit breaker" in refused) is bool(before)
    done = words(stage.run("undo", "web-crash", "-y").out)
    assert then in done
    assert ("breaker reset --reason" in done) is bool(then)


def test_who_may_not_read_what_failed_lately_is_told_the_rule() -> None:
    stage = after(2)
    stage.cluster.refuse[("get", "configmaps")] = errors.Forbidden("no")
    ran = stage.run("undo", "web-crash", "-y")
    assert ran.code == 0
    assert "3 failed or undone fixes within 1 h stop all fixes in namespace shop" in words(ran.out)


@pytest.mark.parametrize(("found", "told"), [(CheckResult.PASS, True), (None, True), (CheckResult.FAIL, False)])
def test_that_it_brings_back_what_was_broken_is_said_unless_that_was_not_the_cause(
    found: CheckResult | None, told: bool
) -> None:
    did = applied()
    measured = Verification(attempt_id=did.attempts[0].id, result=found)
    stage = Stage.of(incident(Phase.RESOLVED, execution=did, verification=measured))
    ran = stage.run("undo", "web-crash", answer="n\n")
    said = "this reintroduces the original fault: the newest revision exits (suspected)"
    assert (said in words(ran.out)) is told


@pytest.mark.parametrize("action", [ActionName.SUSPEND_JOB, ActionName.ROLLBACK_ROLLOUT, ActionName.ABORT_ROLLOUT])
def test_only_a_temporary_fix_can_be_lifted(action: ActionName) -> None:
    execution = applied()
    (attempt,) = execution.attempts
    attempt.steps[0] = attempt.steps[0].model_copy(update={"action": action})
    verification = Verification(attempt_id=attempt.id, result=CheckResult.PASS)
    stage = Stage.of(incident(Phase.RESOLVED, execution=execution, verification=verification))
    code = stage.run("undo", "web-crash", "--lift", "-y").code
    lifts = [patch[2]["spec"]["undo"]["lift"] for patch in stage.cluster.patches]
    assert (code, lifts) == ((0, [True]) if action is ActionName.SUSPEND_JOB else (1, []))
