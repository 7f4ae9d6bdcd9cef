"""A model orders past texts, and says nothing else about them."""

import json
from datetime import timedelta

import pytest

from incident_commander._reporting.llm.comparison import COMPARISON
from incident_commander._reporting.llm.inquiry import InquiryContext
from incident_commander.api.incident import Phase
from incident_commander.api.pattern import Pattern
from tests.unit.core.consensus.council import NOW
from tests.unit.reporting.llm.ended import ended, taken


def remembered(*texts: str) -> InquiryContext:
    """The first one is the Incident's own."""
    began = NOW - timedelta(days=9)
    return InquiryContext(
        patterns=[Pattern(uid=text[:3], namespace="", name="", began=began, says=text) for text in texts]
    )


def test_texts_are_sent_without_secrets_and_not_whole() -> None:
    now, *past = remembered("now", "one password=hunter2", "two").patterns
    sent = COMPARISON.evidence(
        ended(), InquiryContext(patterns=[now.model_copy(update={"story": "long " * 200}), *past])
    )
    assert len(texts := json.loads(sent)) == 3
    assert len(texts[0]) == 1000
    assert "hunter2" not in sent


def test_fewer_than_two_need_no_order_and_no_model() -> None:
    assert COMPARISON.evidence(ended(), remembered("now", "one")) == ""
    assert COMPARISON.evidence(ended(), InquiryContext()) == ""
    assert not COMPARISON.applies(ended(phase=Phase.DIAGNOSING), InquiryContext())


def test_each_text_gets_its_likeness_in_percent() -> None:
    found = taken(COMPARISON, '{"likenesses": [0.314, -0.2]}', ended(), remembered("now", "one", "two"))
    assert [(one.uid, one.percent) for one in found.fields["likenesses"]] == [("one", 31), ("two", 0)]


def test_a_text_that_the_guardrail_held_back_has_none_and_is_named() -> None:
    found = taken(COMPARISON, '{"likenesses": [null, 0.2]}', ended(), remembered("now", "one", "two"))
    assert [(one.uid, one.percent) for one in found.fields["likenesses"]] == [("two", 20)]
    assert (found.used, found.dropped) == (1, ["blocked by the guardrail: one"])


@pytest.mark.parametrize("answer", ['{"likenesses": [0.3]}', '{"likenesses": [1, 1, 1]}'])
def test_an_answer_about_other_texts_is_dropped(answer: str) -> None:
    found = taken(COMPARISON, answer, ended(), remembered("now", "one", "two"))
    assert (found.fields, len(found.dropped)) == ({}, 1)
