"""A question goes the whole way to a model that really answers: budget, HTTP, a schema, and the check of the answer."""

from dataclasses import replace
from decimal import Decimal
from pathlib import Path
from typing import Literal

import pytest
from typer.testing import CliRunner

from incident_commander._cli.apps import full_app
from incident_commander._core.ports.language_model import Reply, ToolCall, ToolSpec, Turn
from incident_commander._processes.runtime.language_models import parse_model_config
from incident_commander._reporting.llm.models import Models
from incident_commander._reporting.llm.task import Shape, Task, build_schema
from tests.realmodel import serving
from tests.unit.reporting.llm.scripted import ledger


class City(Shape):
    capital: Literal["Berlin", "Madrid", "Paris", "Rome"]


NAME = Task("explain", 1, "Name the capital of the country.", City, max_tokens=30, seconds=120)


async def test_a_true_model_answers_in_the_form_that_is_asked_for() -> None:
    price = "inputPrice: 1, outputPrice: 1, priceDate: 2026-12-22"
    with serving() as address:
        found = parse_model_config(
            f"models: {{own: {{type: openai-compatible, url: '{address}', model: small, {price}}}}}"
        )
        models = Models(found.models, found.routes, ledger(found.limits))
        for country, capital in (("France", "Paris"), ("Italy", "Rome")):
            answered = await models.query(NAME, f'"{country}"', critical=False)
            assert answered.response.capital == capital
            assert 0 < answered.reply.output_tokens <= 30
            assert (
                answered.reply.cost == Decimal(answered.reply.input_tokens + answered.reply.output_tokens) / 1_000_000
            )


async def test_a_real_server_accepts_tool_calls_and_their_results() -> None:
    price = "inputPrice: 1, outputPrice: 1, priceDate: 2026-12-22"
    task = replace(NAME, system="Call the tool with the capital of the country.", max_tokens=60, uses_tools=True)
    tools = [ToolSpec("visit", "Visit a capital.", build_schema(City))]
    with serving() as address:
        config = parse_model_config(
            f"models: {{own: {{type: openai-compatible, url: '{address}', model: small, {price}}}}}"
        )
        models = Models(config.models, config.routes, ledger(config.limits))
        example = Reply("", "small", 0, 0, Decimal(0), 0, calls=(ToolCall("a", "visit", {"capital": "Paris"}),))
        turns = [Turn(example, ("Now visit the capital of Italy.",))]
        first = await models.converse(task, '"France"', tools, turns)
        assert first.calls, first
        turns.append(Turn(first, ("Now visit the capital of Spain.",) * len(first.calls)))
        second = await models.converse(task, '"France"', tools, turns)
    assert first.calls[0].name == "visit"
    City.model_validate(first.calls[0].arguments)
    assert second.input_tokens > first.input_tokens


@pytest.mark.parametrize("type_", ["openai-compatible", "openai, api: chat, apiKeyFile: KEY"])
def test_the_model_check_names_a_real_servers_small_context_window(type_: str, tmp_path: Path) -> None:
    (key := tmp_path / "key").write_text("unused")
    options = f"type: {type_.replace('KEY', str(key))}, model: small, inputPrice: 0, outputPrice: 0"
    with serving() as address:
        (path := tmp_path / "models.yaml").write_text(
            f"models: {{own: {{{options}, priceDate: 2026-12-22, url: '{address}'}}}}"
        )
        result = CliRunner().invoke(full_app(), ["check-model", "--models", str(path)])
    assert (result.exit_code, "the context window is too small" in result.output) == (1, True), result.output
