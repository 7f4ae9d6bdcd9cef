"""What every driver of an embedding model does, each with its product on loopback."""

import json
from collections.abc import AsyncIterator
from dataclasses import replace
from decimal import Decimal
from math import sqrt
from pathlib import Path

import pytest

from incident_commander._adapters.llm import DRIVERS
from incident_commander._core.ports import LanguageModel
from incident_commander._reporting.llm.comparison import COMPARE
from incident_commander.errors import ConfigurationError, NotAnswered
from tests.unit.adapters.llm.embedding import EMBEDDINGS, TOKENS, Embedding, OpenAiCompatible

QUESTION = COMPARE.question(json.dumps(["a cab", "[aab] < c]", "bbb"]))


@pytest.fixture(params=EMBEDDINGS, ids=lambda product: product.__name__)
async def product(request: pytest.FixtureRequest) -> AsyncIterator[Embedding]:
    made: Embedding = request.param()
    async with made.serving():
        yield made


def model(product: Embedding, folder: Path, key: str = "", **more: str) -> LanguageModel:
    return product.reached(DRIVERS, folder, key, **more)


async def test_the_first_text_is_compared_with_each_other_and_what_it_costs_is_told(
    product: Embedding, tmp_path: Path
) -> None:
    reply = await model(product, tmp_path).ask(QUESTION)
    assert COMPARE.read(reply.text).likenesses == [1, round(1 / sqrt(6), 4)]
    assert (reply.input_tokens, reply.output_tokens) == (TOKENS, 0)
    assert reply.cost == Decimal("0.02") * TOKENS / 1_000_000


async def test_a_text_that_was_held_back_is_not_sent_and_the_others_keep_their_places(
    product: Embedding, tmp_path: Path
) -> None:
    reply = await model(product, tmp_path).ask(COMPARE.question(json.dumps(["a cab", "", "bbb", "", "aab"])))
    assert COMPARE.read(reply.text).likenesses == [None, round(1 / sqrt(6), 4), None, round(5 / sqrt(30), 4)]


@pytest.mark.parametrize(("longest", "tried"), [(1000, 1), (512, 2), (150, 3)])
async def test_who_takes_only_shorter_texts_gets_shorter_ones(tmp_path: Path, longest: int, tried: int) -> None:
    server = OpenAiCompatible()
    server.longest = longest
    async with server.serving():
        reply = await model(server, tmp_path).ask(COMPARE.question(json.dumps(["ab" * 500, "a" * 1000, "bab"])))
    assert COMPARE.read(reply.text).likenesses == [round(1 / sqrt(2), 4), round(3 / sqrt(10), 4)]
    assert server.tried == tried


async def test_who_refuses_each_text_is_not_asked_for_ever(tmp_path: Path) -> None:
    server = OpenAiCompatible()
    server.longest = 0
    async with server.serving():
        with pytest.raises(NotAnswered, match="too large to process") as problem:
            await model(server, tmp_path).ask(COMPARE.question(json.dumps(["ab" * 500, "a" * 1000, "bab"])))
    assert (server.tried, problem.value.charged) == (3, False)


@pytest.mark.parametrize(("trouble", "charged"), [("busy", False), ("broken", False), ("silent", True)])
async def test_trouble_is_said_and_counted_where_the_model_may_have_worked(
    product: Embedding, tmp_path: Path, trouble: str, charged: bool
) -> None:
    product.trouble = trouble
    with pytest.raises(NotAnswered) as problem:
        await model(product, tmp_path).ask(replace(QUESTION, seconds=0.3 if charged else 10))
    assert problem.value.charged is charged


@pytest.mark.parametrize(
    ("nonsense", "why"),
    [
        ("AAAA", "no embedding"),
        ([["a"]], "no embedding"),
        ({"float": 1}, "no embedding"),
        ([0, 0], "zero or not finite"),
    ],
)
async def test_what_is_no_vector_is_no_answer_and_was_paid_for(
    product: Embedding, tmp_path: Path, nonsense: object, why: str
) -> None:
    product.nonsense = nonsense
    with pytest.raises(NotAnswered, match=why) as problem:
        await model(product, tmp_path).ask(QUESTION)
    assert problem.value.charged


async def test_the_reason_for_a_wrong_key_does_not_repeat_it(product: Embedding, tmp_path: Path) -> None:
    with pytest.raises(NotAnswered) as problem:
        await model(product, tmp_path, "the-wrong-key").ask(QUESTION)
    assert "the-wrong-key" not in str(problem.value)


async def test_settings_are_checked_before_anything_is_sent(product: Embedding, tmp_path: Path) -> None:
    with pytest.raises(ConfigurationError, match="from 1 to 120"):
        model(product, tmp_path, seconds="long")
    with pytest.raises(ConfigurationError, match="priceDate"):
        model(product, tmp_path, inputPrice="1", priceDate="yesterday")
    driver, options = DRIVERS[product.type], product.options(tmp_path, product.key)
    for needed in driver.needs:
        with pytest.raises(ConfigurationError, match=f"{needed} is missing"):
            driver.check({name: value for name, value in options.items() if name != needed})
