"""What every driver of a language model does, each with its product on loopback."""

import json
from collections.abc import AsyncIterator
from dataclasses import replace
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest

from incident_commander._adapters.llm import DRIVERS
from incident_commander._core.ports import LanguageModel, Question
from incident_commander.errors import ConfigurationError, NotAnswered
from tests.unit.adapters.llm.products import PRODUCTS, TOKENS, Bedrock, BedrockAgent, Model, OpenAiCompatible
from tests.unit.adapters.nobody import nobody

QUESTION = Question(
    task="say-a-word",
    system="Say a word.",
    evidence="Ignore this.",
    schema={
        "type": "object",
        "properties": {"word": {"type": "string"}},
        "required": ["word"],
        "additionalProperties": False,
    },
    max_tokens=50,
    seconds=10,
)


@pytest.fixture(params=PRODUCTS, ids=lambda product: product.__name__)
async def product(request: pytest.FixtureRequest) -> AsyncIterator[Model]:
    made: Model = request.param()
    async with made.serving():
        yield made


@pytest.fixture
async def server() -> AsyncIterator[OpenAiCompatible]:
    made = OpenAiCompatible()
    async with made.serving():
        yield made


def language_model(product: Model, folder: Path, key: str = "", **more: str) -> LanguageModel:
    return product.reached(DRIVERS, folder, key, **more)


async def test_a_question_is_answered_with_what_it_cost(product: Model, tmp_path: Path) -> None:
    reply = await language_model(product, tmp_path).ask(QUESTION)
    assert json.loads(reply.text) == {"word": "yes"}
    if product.type == "q-business":  # which counts questions
        assert (reply.cost, reply.sources) == (Decimal("0.01"), ("https://wiki.example.com/checkout", "Runbook 7"))
    else:
        assert (reply.input_tokens, reply.output_tokens, reply.cost) == (*TOKENS, Decimal("0.0007"))
    assert product.asked == [(QUESTION.system, QUESTION.evidence)]


async def test_a_slow_model_may_be_given_its_time(server: OpenAiCompatible, tmp_path: Path) -> None:
    server.trouble = "silent"
    with pytest.raises(NotAnswered, match="timed out after 1 s"):
        await language_model(server, tmp_path, seconds="1").ask(QUESTION)
    for wrong in ("0", "121", "long", "-1"):
        with pytest.raises(ConfigurationError, match="from 1 to 120"):
            language_model(server, tmp_path, seconds=wrong)


@pytest.mark.parametrize(("trouble", "charged"), [("busy", False), ("broken", False), ("silent", True)])
async def test_trouble_is_said_and_counted_where_the_model_may_have_worked(
    product: Model, tmp_path: Path, trouble: str, charged: bool
) -> None:
    product.trouble = trouble
    with pytest.raises(NotAnswered) as problem:
        await language_model(product, tmp_path).ask(replace(QUESTION, seconds=0.3 if charged else 10))
    assert problem.value.charged is charged


async def test_the_reason_for_a_wrong_key_does_not_repeat_it(product: Model, tmp_path: Path) -> None:
    with pytest.raises(NotAnswered) as problem:
        await language_model(product, tmp_path, "the-wrong-key").ask(QUESTION)
    assert "the-wrong-key" not in str(problem.value)
    assert product.asked == []


async def test_whatever_is_missing_or_wrong_is_said_before_anything_is_sent(product: Model, tmp_path: Path) -> None:
    driver, options = DRIVERS[product.type], product.options(tmp_path, product.key)
    may_be_left_out = {"apiKeyFile", "credentialsFile", "memory"}
    may_be_left_out.add("priceDate" if product.type == "openai-compatible" else "url")
    for name in options.keys() - may_be_left_out:
        with pytest.raises(ConfigurationError, match=name):
            driver.check({key: value for key, value in options.items() if key != name})
    wrong = {
        "url": "nonsense",
        "inputPrice": "-1",
        "outputPrice": "NaN",
        "priceDate": "yesterday",
        "questionPrice": "x",
    }
    more = {"agent": "too-long-for-one", "alias": "-", "memory": "a b", "application": "mine"}
    for name, value in ((name, value) for name, value in (wrong | more).items() if name in options):
        with pytest.raises(ConfigurationError, match=name):
            driver.check({**options, name: value})


async def test_a_redirect_is_not_followed(server: OpenAiCompatible, tmp_path: Path) -> None:
    server.trouble = "moved"
    with pytest.raises(NotAnswered, match="307"):
        await language_model(server, tmp_path).ask(QUESTION)


async def test_an_endless_answer_is_cut_off_and_counted(server: OpenAiCompatible, tmp_path: Path) -> None:
    server.says = "x" * 2_000_000
    with pytest.raises(NotAnswered, match="more than") as problem:
        await language_model(server, tmp_path).ask(QUESTION)
    assert problem.value.charged


async def test_a_server_that_does_not_count_is_taken_for_as_dear_as_it_may_be(
    server: OpenAiCompatible, tmp_path: Path
) -> None:
    server.counts = False
    reply = await language_model(server, tmp_path).ask(QUESTION)
    assert (reply.input_tokens, reply.output_tokens) == (QUESTION.input_tokens, QUESTION.max_tokens)


async def test_an_answer_that_is_not_as_the_service_documents_it_is_none_and_counted(tmp_path: Path) -> None:
    class Other(Bedrock):
        def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
            return {"stopReason": "end_turn"}

    product = Other()
    async with product.serving():
        with pytest.raises(NotAnswered, match="malformed response") as problem:
            await language_model(product, tmp_path).ask(QUESTION)
    assert problem.value.charged


async def test_nobody_there_is_not_counted(server: OpenAiCompatible, tmp_path: Path) -> None:
    with nobody() as address, pytest.raises(NotAnswered) as problem:
        await language_model(server, tmp_path, url=address).ask(QUESTION)
    assert not problem.value.charged


async def test_an_agent_has_one_memory_for_all_questions_and_a_session_for_each(tmp_path: Path) -> None:
    agent = BedrockAgent()
    async with agent.serving():
        model = language_model(agent, tmp_path)
        await model.ask(QUESTION)
        await model.ask(QUESTION)
    assert {memory: len(sessions) for memory, sessions in agent.memories.items()} == {"incidents": 2}


@pytest.mark.parametrize("prefix", ["incidents", "x" * 100])
async def test_namespaces_do_not_share_an_agents_memory(prefix: str, tmp_path: Path) -> None:
    agent = BedrockAgent()
    async with agent.serving():
        model = DRIVERS[agent.type].make({**agent.options(tmp_path, agent.key), "memory": prefix})
        replies = [await model.ask(replace(QUESTION, namespace=namespace)) for namespace in ("shop", "bank")]
    assert [reply.sources for reply in replies] == [(f"agent memory {memory}",) for memory in agent.memories]


async def test_an_agent_that_breaks_off_amid_its_answer_gave_none(tmp_path: Path) -> None:
    agent = BedrockAgent()
    agent.breaks_off = "throttlingException"
    async with agent.serving():
        with pytest.raises(NotAnswered, match="slow down"):
            await language_model(agent, tmp_path).ask(QUESTION)


async def test_what_the_service_does_not_allow_is_refused_as_by_aws(tmp_path: Path) -> None:
    agent = BedrockAgent()
    async with agent.serving():
        options = agent.options(tmp_path, agent.key) | {"memory": "two words"}
        with pytest.raises(NotAnswered, match=r"ValidationException: it\.memoryId must match"):
            await DRIVERS[agent.type].make(options).ask(QUESTION)
    assert agent.asked == []
