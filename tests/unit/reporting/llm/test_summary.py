"""The draft of a post-incident text has its parts in order, and nothing without evidence."""

import json
from typing import Any

import pytest

from incident_commander._reporting.llm.comparison import COMPARISON
from incident_commander._reporting.llm.inquiry import Inquiry, InquiryContext
from incident_commander._reporting.llm.summary import SUMMARY
from incident_commander._reporting.llm.translation import TRANSLATION
from incident_commander.api.explanation import Part
from incident_commander.api.incident import Outcome, Phase
from tests.unit.reporting.llm.ended import ended, taken

GERMAN = InquiryContext("de")


def test_sentences_come_in_the_order_of_the_text_and_cite_what_happened() -> None:
    said = [("Prevention", "Test it.", [1]), ("Summary", "It was down.", [1, 2, 3]), ("Cause", "The moon.", [])]
    answer = {"sentences": [{"part": part, "sentence": text, "facts": facts} for part, text, facts in said]}
    found = taken(SUMMARY, json.dumps(answer), ended())
    kept = found.fields["summary"]
    assert [(one.part, one.text) for one in kept] == [(Part.SUMMARY, "It was down."), (Part.PREVENTION, "Test it.")]
    assert [fact.ref for fact in kept[0].evidence] == ["Incident/shop/web-crash"] * 2
    assert found.dropped == ["cites nothing: The moon."]


@pytest.mark.parametrize("inquiry", [SUMMARY, COMPARISON, TRANSLATION])
def test_of_what_closed_by_itself_nobody_writes_and_a_fix_that_is_only_recommended_concerns_people(
    inquiry: Inquiry[Any],
) -> None:
    outcomes = {
        Phase.RESOLVED: Outcome.REMEDIATED,
        Phase.ESCALATED: Outcome.ESCALATED,
        Phase.CLOSED: Outcome.SELF_HEALED,
    }
    fits = [
        phase for phase, outcome in outcomes.items() if inquiry.applies(ended(phase=phase, outcome=outcome), GERMAN)
    ]
    assert fits == [Phase.RESOLVED, Phase.ESCALATED]
    assert inquiry.applies(ended(phase=Phase.CLOSED, outcome=Outcome.RECOMMENDED), GERMAN)
