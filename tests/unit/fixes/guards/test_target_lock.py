"""One attempt at a time on one target."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._fixes.guards.target_lock import check_target_lock
from incident_commander.api.incident import StepOutcome
from incident_commander.api.plan import Verb
from tests.unit.fixes.guards.scene import NOW, past, scene


@pytest.mark.parametrize("outcome", list(StepOutcome))
def test_an_open_incident_holds_the_lock_while_its_attempt_stands(outcome: StepOutcome) -> None:
    verdict = check_target_lock(scene(history=[past(outcome, terminal=False)]))
    holds = outcome in (StepOutcome.INTENDED, StepOutcome.APPLIED, StepOutcome.UNDOING)
    assert verdict.allowed is not holds
    assert verdict.retry_at == (NOW + timedelta(seconds=30) if holds else None)


def test_what_is_half_written_holds_it_until_it_is_taken_back() -> None:
    half = past(StepOutcome.APPLIED, terminal=False)
    half = replace(half, attempt=half.attempt.model_copy(update={"outcome": StepOutcome.FAILED}))
    assert not check_target_lock(scene(history=[half])).allowed


def test_it_is_free_otherwise() -> None:
    assert check_target_lock(scene(history=[past(terminal=True)])).allowed
    assert check_target_lock(scene(history=[past(terminal=False, target_uid="another")])).allowed
    assert check_target_lock(scene(history=[past(terminal=False, uid="uid-inc")])).allowed
    assert check_target_lock(scene(history=[past(terminal=False, verb=Verb.NONE)])).allowed
