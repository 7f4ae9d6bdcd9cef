"""A recorded Incident says the same again without a model, and shows where today's checks would differ."""

from incident_commander._reporting.llm.playback import replay_explanation
from tests.unit.reporting.llm.ended import ended
from tests.unit.reporting.llm.explained import explained


def test_it_says_the_same_again() -> None:
    once = explained()
    assert once.status.explanation is not None
    assert replay_explanation(once) == once.status.explanation
    assert replay_explanation(ended()) is None


def test_an_answer_that_would_not_pass_today_is_dropped_with_the_reason() -> None:
    once = explained()
    assert once.status.explanation is not None
    first, *others = once.status.explanation.answers
    spoilt = once.status.explanation.model_copy(
        update={"answers": [first.model_copy(update={"said": '{"claim": "old form"}'}), *others]}
    )
    found = replay_explanation(
        once.model_copy(update={"status": once.status.model_copy(update={"explanation": spoilt})})
    )
    assert found is not None
    assert (found.claims, found.answers[0].used) == ([], 0)
    assert found.answers[0].dropped == ["does not match the current schema"]
    assert found.hypotheses == once.status.explanation.hypotheses
