"""While somebody has taken the Incident over nothing is written; that passes, and says nothing against the plan."""

from dataclasses import replace

import pytest

from incident_commander._fixes.guards.chain import BEFORE_APPROVAL, evaluate, first_denial, waiting_until
from incident_commander._fixes.guards.claim import check_claims, require_unclaimed
from incident_commander._fixes.guards.guard import GuardInput
from incident_commander.api.incident import Claim
from incident_commander.errors import Refusal
from tests.unit.fixes.guards.scene import NOW, scene

CLAIM = Claim(by="ann", at=NOW)


def taken_over() -> GuardInput:
    given = scene()
    spec = given.incident.spec.model_copy(update={"claim": CLAIM})
    return replace(given, incident=given.incident.model_copy(update={"spec": spec}))


def test_who_works_on_it_is_named_and_it_is_asked_again() -> None:
    assert check_claims(scene()).allowed
    judged = evaluate(taken_over())
    denial = first_denial(judged)
    assert denial is not None
    assert (denial.guard, denial.reason) == ("claim", "TakenOver")
    assert denial.message.startswith("ann has claimed this Incident")
    until = waiting_until(judged)
    assert until is not None
    assert until > NOW


def test_plans_are_made_all_the_same() -> None:
    assert first_denial(evaluate(taken_over(), BEFORE_APPROVAL)) is None


def test_a_fresh_look_refuses_as_well() -> None:
    require_unclaimed(None)
    with pytest.raises(Refusal, match="ann has claimed this Incident"):
        require_unclaimed(CLAIM)
