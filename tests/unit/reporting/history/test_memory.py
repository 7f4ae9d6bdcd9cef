"""What is remembered of an Incident, and which past ones it is like."""

from datetime import timedelta

import pytest

from incident_commander._reporting.formatting.seen_before import describe_trial, summarise_successes
from incident_commander._reporting.history.memory import build_pattern, build_search_pattern, rank_visible_incidents
from incident_commander.api.causes import Cause
from incident_commander.api.incident import (
    Alert,
    AlertStatus,
    CheckResult,
    Incident,
    Outcome,
    Phase,
    StepOutcome,
    UndoRequest,
    Verification,
)
from incident_commander.api.pattern import Pattern, Trial
from incident_commander.api.statement import Hypothesis
from tests.unit.cli.stage import PLAN, applied, incident
from tests.unit.core.consensus.council import NOW


def past(uid: str, days: int, **fields: object) -> Pattern:
    return Pattern(uid=uid, namespace="shop", name=uid, began=NOW - timedelta(days=days), **fields)


def ended(step: StepOutcome, measured: CheckResult | None, **spec: object) -> Incident:
    did = applied(step)
    verification = Verification(attempt_id=did.attempts[0].id, result=measured)
    of = incident(Phase.RESOLVED, outcome=Outcome.REMEDIATED, execution=did, verification=verification)
    return of.model_copy(update={"spec": of.spec.model_copy(update=spec)})


@pytest.mark.parametrize(
    ("step", "measured", "by_a_person", "helped"),
    [
        (StepOutcome.APPLIED, CheckResult.PASS, False, True),
        (StepOutcome.APPLIED, CheckResult.FAIL, False, False),
        (StepOutcome.APPLIED, CheckResult.INCONCLUSIVE, False, None),
        (StepOutcome.APPLIED, None, False, None),
        (StepOutcome.UNDONE, CheckResult.FAIL, False, False),
        (StepOutcome.UNDONE, CheckResult.PASS, True, None),
        (StepOutcome.UNDONE, CheckResult.FAIL, True, False),
        (StepOutcome.UNDO_FAILED, CheckResult.PASS, True, True),
    ],
)
def test_a_fix_helped_only_where_that_was_measured(
    step: StepOutcome, measured: CheckResult | None, by_a_person: bool, helped: bool | None
) -> None:
    undo = UndoRequest(plan_digest=PLAN.digest, requester="ann", reason="password=hunter2hunter2 was in it")
    pattern = build_pattern(ended(step, measured, **({"undo": undo} if by_a_person else {})))
    assert pattern is not None
    assert [trial.helped for trial in pattern.tried] == [helped]
    assert [trial.taken_back for trial in pattern.tried] == [by_a_person and step is StepOutcome.UNDONE]
    assert "hunter2" not in pattern.reason


def test_the_same_cause_elsewhere_is_more_alike_than_another_one_on_the_same_workload() -> None:
    now = past("now", 0, target="Deployment/web", cause="ImageNotFound", alerts=["Waiting"])
    found = rank_visible_incidents(
        now,
        [
            past("other-cause", 1, target="Deployment/web", cause="MemoryLeak", alerts=["Killed"]),
            past("elsewhere", 2, target="Deployment/cart", cause="ImageNotFound", alerts=["Waiting"]),
            past("again", 3, target="Deployment/web", cause="ImageNotFound", alerts=["Waiting"]),
            past("later", -1, target="Deployment/web", cause="ImageNotFound", alerts=["Waiting"]),
        ],
    )
    assert [one.pattern.uid for one in found] == ["again", "elsewhere"]
    assert found[1].common == ["cause ImageNotFound", "alert Waiting"]


def test_without_a_cause_what_the_program_said_finds_it() -> None:
    says = "relation orders does not exist"
    now = past("now", 0, target="Deployment/web", alerts=["CrashLooping"], says=says)
    others = [past(f"other-{n}", n, alerts=["CrashLooping"], says="connection refused by host") for n in range(1, 9)]
    found = rank_visible_incidents(
        now, [*others, past("same", 30, alerts=["CrashLooping"], says=says, cause="SchemaMissing")]
    )
    assert [one.pattern.uid for one in found] == ["same"]


def test_without_a_cause_it_is_asked_for_by_what_its_alert_says() -> None:
    of = ended(StepOutcome.APPLIED, None, description="No space left on device")
    unknown = [Hypothesis(cause=Cause.UNKNOWN, confidence=10, summary="the evidence names no cause")]
    question = build_search_pattern(
        of.model_copy(update={"status": of.status.model_copy(update={"hypotheses": unknown})})
    )
    assert question is not None
    assert ("No space left" in question.text, "evidence" in question.text) == (True, False)


def test_an_alert_of_any_name_can_be_remembered() -> None:
    long = Alert(fingerprint="f", status=AlertStatus.FIRING, labels={"alertname": "Down" * 99}, starts_at=NOW)
    pattern = build_pattern(ended(StepOutcome.APPLIED, None, alerts=[long]))
    assert pattern is not None
    assert pattern.alerts[0].startswith("DownDown")


def test_what_is_made_up_for_one_object_marks_nothing() -> None:
    def one(uid: str, days: int, pod: str, config: str) -> Pattern:
        return past(uid, days, says=f"pod {pod} finds no node", around=[f"ConfigMap/shop/web-{config}"])

    [found] = rank_visible_incidents(
        one("now", 0, "web-965cfc778-wrkcz", "7f8h9k2m4b"), [one("a", 1, "web-x7rkq", "t5ggbf872k")]
    )
    assert found.share == 1
    assert found.common == ["evidence ConfigMap/shop/web", "message text"]


def test_nothing_is_like_an_incident_of_which_nothing_is_known() -> None:
    assert rank_visible_incidents(past("now", 0), [past("a", 1), past("b", 2, cause="MemoryLeak")]) == []


def test_what_helped_is_counted_once_for_each_incident_and_never_guessed() -> None:
    def one(*helped: bool | None) -> Pattern:
        return past(
            str(helped), 1, cause="MemoryLeak", tried=[Trial(action="RestartRollout", helped=h) for h in helped]
        )

    found = rank_visible_incidents(past("now", 0, cause="MemoryLeak"), [one(False, True), one(False), one(None), one()])
    assert summarise_successes(found) == "RestartRollout helped 1 of 2 times"


def test_what_a_person_took_back_is_told_and_is_no_success() -> None:
    undone = Trial(action="RollbackRollout", change="image 2 → 1", taken_back=True)
    found = rank_visible_incidents(
        past("now", 0, cause="MemoryLeak"), [past("a", 1, cause="MemoryLeak", tried=[undone])]
    )
    assert summarise_successes(found) == "users undid RollbackRollout once"
    assert describe_trial(undone) == "RollbackRollout (image 2 → 1): undone by a user"
