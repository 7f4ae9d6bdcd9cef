"""A question goes to the first model that may be paid for, answers, and keeps to the shape."""

from dataclasses import replace
from decimal import Decimal

import pytest

from incident_commander._core.ports import Telemetry
from incident_commander._reporting.llm.budget import Amount, Limits, Period
from incident_commander._reporting.llm.comparison import COMPARE
from incident_commander._reporting.llm.models import AllModelsFailed, Models
from incident_commander.errors import ModelFailure, NotAnswered
from tests.unit.reporting.llm.scripted import SAY, Scripted, ledger

GOOD = '{"word": "yes"}'


async def test_the_next_one_is_asked_when_one_fails_and_all_that_was_spent_is_told() -> None:
    silent, loose = Scripted(NotAnswered("too late", charged=True)), Scripted('{"wort": "ja"}')
    good, spare = Scripted(f"```json\n{GOOD}\n```", model="good"), Scripted(GOOD)
    models = {"silent": silent, "loose": loose, "good": good, "spare": spare}
    answered = await Models(models, {"say": list(models)}, ledger()).query(SAY, "[]", critical=False)
    assert (answered.response.word, answered.reply.model) == ("yes", "good")
    estimate = silent.asked[0].input_tokens + SAY.max_tokens
    paid = [(one.prompt, one.model, one.result, one.why, Decimal(one.cost)) for one in answered.failed_attempts]
    assert paid == [
        ("say/1", "silent", "Failed", "too late", Decimal(estimate) / 1_000_000),
        ("say/1", "loose", "Misshapen", "the response does not match the requested schema", Decimal("0.0011")),
    ]
    assert spare.asked == []


async def test_who_compares_texts_is_asked_that_alone_and_saves_nothing_beside_who_writes() -> None:
    near, writer, counted = Scripted('{"likenesses": []}', dollars="0"), Scripted(GOOD), Counted()
    near.embeds = True
    models = Models({"near": near, "writer": writer}, {}, ledger(), telemetry=counted)
    await models.query(SAY, "[]", critical=False)
    await models.query(COMPARE, "[]", critical=False)
    assert counted.asked == [("writer", "Answered"), ("near", "Answered")]
    assert counted.saved == 0


async def test_one_that_is_too_dear_is_passed_over_and_at_the_end_each_reason_is_told() -> None:
    dear, free = Scripted(GOOD, dollars="1000"), Scripted(GOOD, NotAnswered("gone"), dollars="0")
    limits = Limits({Period.HOUR: Amount(Decimal("0.01"), 100_000)}, reserve=0)
    models = Models({"dear": dear, "free": free}, {"say": ["dear", "free"]}, ledger(limits))
    assert (await models.query(SAY, "[]", critical=False)).reply.cost == 0
    with pytest.raises(NotAnswered, match=r"dear: 0.* of 0.01 US dollars of this hour .*; free: gone"):
        await models.query(SAY, "[]", critical=False)
    assert dear.asked == []


class Counted(Telemetry):
    def __init__(self) -> None:
        self.asked: list[tuple[str, str]] = []
        self.saved = 0.0

    def model_asked(self, task: str, model: str, result: str, seconds: float | None) -> None:
        self.asked.append((model, result))

    def model_read(self, task: str, model: str, read: int, wrote: int, *, saved: float) -> None:
        self.saved += saved


class Strict:
    """Objects to texts with this word in them."""

    def __init__(self, word: str) -> None:
        self.word = word

    async def objection(self, text: str, *, answer: bool) -> str:
        if self.word == "nobody there":
            raise NotAnswered(self.word)
        return f"{self.word} in {'answer' if answer else 'evidence'}" if self.word in text else ""


async def test_one_that_failed_is_asked_last_the_next_time() -> None:
    telemetry = Counted()
    ill, well = Scripted(NotAnswered("gone"), GOOD), Scripted(GOOD, GOOD, dollars="0.5")
    models = Models({"ill": ill, "well": well}, {"say": ["ill", "well"]}, ledger(), telemetry=telemetry)
    for _ in range(2):
        await models.query(SAY, "[]", critical=False)
    assert telemetry.asked == [("ill", "Failed"), ("well", "Answered"), ("well", "Answered")]
    assert telemetry.saved == pytest.approx(2 * 0.5 * 1100 / 1_000_000)


async def test_evidence_that_the_guardrail_holds_back_is_sent_to_nobody() -> None:
    for word, said in (("attack", "attack"), ("nobody there", "the guardrail is unavailable: nobody there")):
        model, telemetry = Scripted(GOOD), Counted()
        models = Models({"one": model}, {}, ledger(), Strict(word), telemetry)
        with pytest.raises(NotAnswered, match=f"the evidence is not sent: {said}"):
            await models.query(SAY, '["attack"]', critical=False)
        assert (model.asked, telemetry.asked) == ([], [("none", "Blocked")])


async def test_the_guardrail_is_not_paid_for_what_the_budget_refuses() -> None:
    class Paid(Strict):
        read = 0

        async def objection(self, text: str, *, answer: bool) -> str:
            self.read += 1
            return await super().objection(text, answer=answer)

    guardrail, models = Paid("attack"), {"one": Scripted(GOOD), "other": Scripted(GOOD)}
    nothing = Limits({Period.HOUR: Amount(Decimal(0), 0)}, reserve=0)
    with pytest.raises(AllModelsFailed) as refused:
        await Models(models, {}, ledger(nothing), guardrail).query(SAY, "[]", critical=False)
    assert ([one.result for one in refused.value.calls], guardrail.read) == (["NotPaid", "NotPaid"], 0)
    await Models(models, {}, ledger(), guardrail).query(SAY, "[]", critical=False)
    assert guardrail.read == 2, "the evidence once, and the answer"


async def test_an_answer_that_the_guardrail_holds_back_is_paid_and_dropped() -> None:
    rude, polite, telemetry = Scripted('{"word": "damn"}'), Scripted(GOOD), Counted()
    models = Models({"rude": rude, "polite": polite}, {}, ledger(), Strict("damn"), telemetry)
    answered = await models.query(SAY, "[]", critical=False)
    assert [(one.result, one.cost, "damn" in one.why) for one in answered.failed_attempts] == [
        ("Blocked", "0.001100", True)
    ]
    assert telemetry.asked == [("rude", "Blocked"), ("polite", "Answered")]


async def test_what_is_easy_goes_to_the_cheapest_where_nobody_chose() -> None:
    models = {"a-dear": Scripted(GOOD, GOOD, dollars="2", model="dear"), "cheap": Scripted(GOOD, model="cheap")}
    asked = Models(models, {}, ledger())
    assert (await asked.query(SAY, "[]", critical=False)).reply.model == "cheap"
    assert (await asked.query(replace(SAY, name="explain"), "[]", critical=False)).reply.model == "dear"
    chosen = Models(models, {"say": ["a-dear"]}, ledger())
    assert (await chosen.query(SAY, "[]", critical=False)).reply.model == "dear"


def _build_retrying(delays: list[float], **models: Scripted) -> Models:
    async def sleep(seconds: float) -> None:
        delays.append(seconds)

    return Models(models, {"say": list(models)}, ledger(), sleep=sleep)


def _rate_limit(retry_after: float | None = None) -> NotAnswered:
    return NotAnswered("429", failure=ModelFailure.TRANSIENT, retry_after=retry_after)


async def test_another_model_is_preferred_to_waiting() -> None:
    models = _build_retrying(delays := [], limited=Scripted(_rate_limit()), spare=Scripted(GOOD))
    assert ((await models.query(SAY, "[]", critical=False)).name, delays) == ("spare", [])


async def test_only_a_model_whose_delay_has_passed_is_retried() -> None:
    wrong, slow, quick = Scripted(NotAnswered("401")), Scripted(_rate_limit(8)), Scripted(_rate_limit(2), GOOD)
    models = _build_retrying(delays := [], wrong=wrong, slow=slow, quick=quick)
    assert ((await models.query(SAY, "[]", critical=False)).name, delays) == ("quick", [2])


async def test_no_retry_waits_beyond_the_timeout() -> None:
    with pytest.raises(AllModelsFailed, match=r"^limited: 429$"):
        await _build_retrying(delays := [], limited=Scripted(*[_rate_limit()] * 9)).query(SAY, "[]", critical=False)
    assert delays == [1, 2, 4, 8]
