"""Records of causes are complete, and what is made from them is up to date."""

import pytest

from generators import runbooks
from incident_commander._fixes.planning.template import list_references
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.statement import MAX_FACTS


def test_the_runbooks_that_hand_over_to_people_are_made_from_the_records() -> None:
    lying = {file.name: file.read_text(encoding="utf-8") for file in runbooks.FOLDER.glob("escalate-*.yaml")}
    assert lying == runbooks.runbooks(), "make generate"


def test_no_two_pieces_of_advice_share_a_name() -> None:
    advice = {cause.record.advice for cause in Cause}
    assert len({one.name for one in advice}) == len(advice)


@pytest.mark.parametrize("cause", Cause)
def test_a_hypothesis_has_room_for_all_facts_of_its_cause(cause: Cause) -> None:
    assert len(KNOWN[cause]) <= MAX_FACTS


@pytest.mark.parametrize("cause", Cause)
def test_what_a_fact_may_say_is_explained_of_facts_that_the_cause_has(cause: Cause) -> None:
    assert cause.record.values.keys() <= set(cause.record.facts.split())


@pytest.mark.parametrize("cause", [cause for cause in Cause if cause.record.next_steps])
def test_a_next_step_names_only_facts_that_the_cause_has(cause: Cause) -> None:
    named = {name for text in cause.record.next_steps for name in list_references(text)}
    assert {name.removeprefix("facts.") for name in named if name.startswith("facts.")} <= KNOWN[cause]
