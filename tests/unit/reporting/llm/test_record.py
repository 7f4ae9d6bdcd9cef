"""Every answer is on record with what it cost, what it was sent, and what was dropped; secrets are not."""

from datetime import timedelta
from decimal import Decimal

from incident_commander._core.ports import Reply
from incident_commander._reporting.llm.explanation import EXPLANATION
from incident_commander._reporting.llm.inquiry import InquiryContext, ValidatedResponse
from incident_commander._reporting.llm.record import Exchange, compute_digest, is_inquiry_pending, record_exchange
from incident_commander._reporting.llm.summary import SUMMARY
from tests.unit.core.consensus.council import NOW
from tests.unit.reporting.llm.ended import ended
from tests.unit.reporting.llm.explained import explained


def test_costs_add_up_and_the_first_answer_stands_in_front() -> None:
    found = explained().status.explanation
    assert found is not None
    assert (found.model, found.prompt, found.cost) == ("model-explain", "explain/4", "0.012000")
    assert [answer.cost for answer in found.answers] == ["0.002000"] * 6
    assert found.answers[0].evidence == compute_digest(EXPLANATION.evidence(ended(), InquiryContext()))
    assert found.answers[0].dropped == ["cites nothing: Mars!"]


def test_what_was_answered_is_asked_again_only_after_another_end() -> None:
    once = explained()
    assert not is_inquiry_pending(once, SUMMARY)
    later = once.status.model_copy(update={"finished_at": NOW + timedelta(hours=1)})
    again = once.model_copy(update={"status": later})
    assert is_inquiry_pending(again, SUMMARY)
    reply = Reply("{}", "nova", 1, 1, Decimal(0), 1.0)
    found = record_exchange(
        again, Exchange(SUMMARY, "", reply, Decimal(1), NOW + timedelta(hours=2)), ValidatedResponse(), InquiryContext()
    )
    assert ([answer.model for answer in found.answers], found.claims, found.cost) == (["nova"], [], "1.012000")


def test_an_explanation_of_a_version_without_records_counts() -> None:
    once = explained()
    assert once.status.explanation is not None
    older = once.status.explanation.model_copy(update={"answers": []})
    before = once.model_copy(update={"status": once.status.model_copy(update={"explanation": older})})
    assert (is_inquiry_pending(before, EXPLANATION), is_inquiry_pending(before, SUMMARY)) == (False, True)


def test_a_secret_that_a_model_makes_up_is_not_kept() -> None:
    reply = Reply('{"claims": [{"sentence": "password=hunter2hunter2"}]}', "nova", 1, 1, Decimal(0), 1.0)
    found = record_exchange(
        ended(), Exchange(EXPLANATION, "", reply, Decimal(0), NOW), ValidatedResponse(), InquiryContext()
    )
    assert "hunter2" not in found.answers[0].said


def test_the_documents_that_a_product_names_are_kept_as_plain_text_without_secrets() -> None:
    sources = ("https://wiki.example/checkout", "Runbook\x1b[2J 7", "password=hunter2hunter2", *"abcd")
    reply = Reply("{}", "q-business/a", 1, 1, Decimal(0), 1.0, sources)
    kept = (
        record_exchange(
            ended(), Exchange(EXPLANATION, "", reply, Decimal(0), NOW), ValidatedResponse(), InquiryContext()
        )
        .answers[0]
        .sources
    )
    assert (len(kept), kept[0]) == (5, sources[0])
    assert not any("hunter2" in source or "\x1b" in source for source in kept)
