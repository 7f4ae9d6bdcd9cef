"""Language models come from a file; whatever is wrong in it is said at the start, and without it nothing is loaded."""

import subprocess
import sys
from decimal import Decimal
from pathlib import Path

import pytest

from incident_commander._processes.runtime.language_models import load_model_config, parse_model_config
from incident_commander._reporting.llm.budget import DEFAULT, Amount, Period
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX, Settings

PRICE = "inputPrice: 0.1, outputPrice: 0.5, priceDate: 2026-12-22"
SMALL = f"small: {{type: openai-compatible, url: 'http://models.example/v1', model: qwen, {PRICE}}}"

EMBEDS = "near: {type: bedrock-embeddings, region: eu-central-1, model: 'amazon.titan-embed-text-v2:0'}"


def test_the_file_says_who_is_asked_and_for_how_much(tmp_path: Path) -> None:
    file = tmp_path / "models.yaml"
    limits = "{hour: {dollars: 0.5}, month: {tokens: 7}, reserve: 50}"
    file.write_text(f"models: {{{SMALL}}}\ntasks: {{explain: [small]}}\nlimits: {limits}")
    found = load_model_config(Settings.from_environment({f"{PREFIX}LANGUAGE_MODELS_FILE": str(file)}))
    assert found.models["small"].price.of(1_000_000, 1_000_000) == Decimal("0.6")
    assert found.routes == {"explain": ["small"], "compare": []}
    assert found.limits.caps == {
        Period.HOUR: Amount(Decimal("0.5"), DEFAULT.caps[Period.HOUR].tokens),
        Period.DAY: DEFAULT.caps[Period.DAY],
        Period.MONTH: Amount(DEFAULT.caps[Period.MONTH].dollars, 7),
    }
    assert found.limits.reserve == 50


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("models: {}", "models is empty"),
        ("model: {}", "it must be a map that has models, tasks, limits"),
        ("languageModels: {}", "and nothing else; it has 'languageModels'"),
        ("models: {small: {type: gpt}}", "valid types: bedrock, openai"),
        ("models: {small: {type: bedrock}}", "model small: region is missing"),
        ("models: {small: {type: bedrock, region: frankfurt}}", "region is 'frankfurt'; it must be an AWS Region"),
        (f"models: {{{SMALL}}}\ntasks: {{explain: [big]}}", "tasks.explain must be a list of models"),
        (f"models: {{{SMALL}}}\ntasks: {{compare: [small]}}", "tasks.compare: small is not an embedding model"),
        (
            f"models: {{{SMALL}, {EMBEDS}}}\ntasks: {{summary: [near]}}",
            "summary: near is an embedding model",
        ),
        (f"models: {{{SMALL}}}\ntasks: {{vote: [small]}}", "tasks must be a map that has explain"),
        (f"models: {{{SMALL}}}\nlimits: {{day: {{dollars: all}}}}", "dollars is 'all'"),
        (f"models: {{{SMALL}}}\nlimits: {{day: {{tokens: -1}}}}", "limits.day.tokens is '-1'"),
        (f"models: {{{SMALL}}}\nlimits: {{reserve: 101}}", "limits.reserve is 101"),
        (f"models: {{{SMALL}}}\nlimits: {{namespaces: {{shop: 5}}}}", "limits.namespaces.shop must be a map"),
        (f"models: {{{SMALL}}}\nguardrail: {{type: bedrock}}", "guardrail: region is missing"),
        (f"models: {{{SMALL}}}\nguardrail: {{type: mine}}", "guardrail: guardrail is of type 'mine'"),
    ],
)
def test_a_mistake_is_told_with_its_place(text: str, said: str) -> None:
    with pytest.raises(ConfigurationError) as refused:
        parse_model_config(text)
    assert said in str(refused.value)


def test_a_region_of_bedrock_alone_is_enough() -> None:
    found = parse_model_config("models: {aws: {type: bedrock, region: eu-central-1}}")
    assert {name: one.model for name, one in found.models.items()} == {
        "aws-micro": "eu.amazon.nova-micro-v1:0",
        "aws-lite": "eu.amazon.nova-lite-v1:0",
        "aws-pro": "eu.amazon.nova-pro-v1:0",
        "aws-claude": "eu.anthropic.claude-haiku-5-5",
    }
    assert found.routes["explain"] == ["aws-claude", "aws-pro", "aws-lite"]


def test_its_models_take_their_place_among_others() -> None:
    both = f"models: {{{SMALL}, aws: {{type: bedrock, region: ap-south-1}}}}"
    assert parse_model_config(both).routes["explain"] == ["small", "aws-pro", "aws-lite"]
    assert parse_model_config(f"{both}\ntasks: {{explain: [aws, small]}}").routes["explain"] == [
        "aws-pro",
        "aws-lite",
        "small",
    ]
    assert parse_model_config(f"{both}\ntasks: {{explain: [aws-micro]}}").routes["explain"] == ["aws-micro"]


def test_who_compares_texts_is_asked_nothing_else() -> None:
    for others in (SMALL, "aws: {type: bedrock, region: eu-central-1}"):
        routes = parse_model_config(f"models: {{{EMBEDS}, {others}}}").routes
        assert routes.pop("compare") == ["near"]
        assert not any("near" in names for names in routes.values())


def test_a_namespace_has_caps_of_its_own_and_what_they_leave_out_is_as_for_all() -> None:
    limits = "{day: {dollars: 3}, namespaces: {shop: {day: {tokens: 9}}, '*': {hour: {dollars: 0.1}}}}"
    found = parse_model_config(f"models: {{{SMALL}}}\nlimits: {limits}").limits
    assert found.namespaces == {
        "shop": {Period.DAY: Amount(Decimal(3), 9)},
        "*": {Period.HOUR: Amount(Decimal("0.1"), DEFAULT.caps[Period.HOUR].tokens)},
    }


def test_who_configures_none_loads_none() -> None:
    parts = "coordinator.accounts", "coordinator.reconciler", "runtime.components", "runtime.notifying"
    loaded = f"import sys, {', '.join(f'incident_commander._processes.{part}' for part in parts)}; print(*sys.modules)"
    found = subprocess.run([sys.executable, "-c", loaded], capture_output=True, text=True, check=True).stdout.split()
    assert "incident_commander._processes.runtime.components" in found
    assert [
        name
        for name in found
        if name.startswith(("incident_commander._reporting.llm", "incident_commander._adapters.llm"))
    ] == []


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_the_file_may_have_another_encoding(tmp_path: Path, encoding: str) -> None:
    file = tmp_path / "models.yaml"
    file.write_text(f"models: {{{SMALL}}}\r\n", encoding=encoding)
    assert list(load_model_config(Settings(language_models_file=file)).models) == ["small"]
