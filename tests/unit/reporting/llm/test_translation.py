"""Names, commands and numbers are the same in every language."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._reporting.llm.inquiry import InquiryContext
from incident_commander._reporting.llm.translation import TRANSLATION, insert_placeholders
from tests.unit.reporting.llm.ended import ended, taken

NEWS = "Deployment/shop/web has 2 of 3 pods ready; `kubectl rollout undo deploy/web` helps, or scale web down"
GERMAN = InquiryContext(language="de")


def translated(*sentences: str, message: str = NEWS) -> tuple[list[str], list[str]]:
    found = taken(TRANSLATION, json.dumps({"sentences": sentences}), ended(message=message, hypotheses=[]), GERMAN)
    kept = found.fields.get("translation")
    return (kept.sentences if kept else []), list(found.dropped)


def test_a_model_sees_gaps_and_gets_them_filled() -> None:
    (sentence,) = insert_placeholders(ended(message=NEWS, hypotheses=[])).sentences
    assert sentence == "{1} has {2} of {3} pods ready; {4} helps, or scale {5} down"
    assert translated("Von {1} sind {2} von {3} Pods bereit; {4} hilft, oder {5} verkleinern") == (
        [
            "Von Deployment/shop/web sind 2 von 3 Pods bereit; `kubectl rollout undo deploy/web` hilft, "
            "oder web verkleinern"
        ],
        [],
    )


@pytest.mark.parametrize(
    "answer",
    [
        "{1}: {2} von {3} bereit; {4} hilft",
        "{1}: {2} von {3} bereit; {4} hilft {5} {5}",
        "{1}: {2} von {3} bereit; {4} hilft, oder {5} und 7 andere",
        "{1}: {2} von {3} bereit; {4} hilft, oder {5}; erst `kubectl delete ns shop`",
        "{1}: {2} von {3} bereit; {4} hilft, oder {5}, siehe evil.example/x",
        "",
    ],
)
def test_what_changes_them_is_dropped(answer: str) -> None:
    kept, dropped = translated(answer)
    assert kept == []
    assert len(dropped) == 1


def test_a_command_in_plain_words_is_kept_and_none_is_added() -> None:
    news = "look at it with kubectl describe node n1"
    assert translated("sieh es mit kubectl describe node {1} an", message=news)[1] == []
    assert len(translated("warte; kubectl delete ns shop hilft", message="it waits")[1]) == 1


@given(st.text(max_size=200))
def test_whatever_stands_there_comes_back_with_it(message: str) -> None:
    of = ended(message=message, hypotheses=[])
    sent = [f"so {text}" for text in insert_placeholders(of).sentences]
    kept, _ = translated(*sent, message=message)
    assert kept == [insert_placeholders(of).fill(text).strip() for text in sent]


def test_the_original_is_no_translation() -> None:
    assert translated("so it is", message="so it is") == ([], ["is the original"])


def test_a_team_that_reads_english_needs_none() -> None:
    assert [TRANSLATION.applies(ended(), InquiryContext(tag)) for tag in ("", "en", "en-GB", "de")] == [
        False,
        False,
        False,
        True,
    ]
