"""What values say of language models reaches the coordinator: its file, its Secrets, and the way to its role."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from charts.helm import HelmError, template
from incident_commander._processes.runtime.language_models import parse_model_config
from tests.chart.conftest import Manifest

SECRET = {"name": "aws", "key": "file"}
AWS = {"type": "bedrock", "region": "eu-central-1"}
EMBEDS = {**AWS, "type": "bedrock-embeddings", "model": "amazon.titan-embed-text-v2:0"}
PRICE = {"inputPrice": 0, "outputPrice": 0, "priceDate": "2026-12-22"}
_FOLDER = "/var/run/incident-commander/language-models"
_AGENT = "169.254.170.23/32"


def render(folder: Path, **values: Any) -> dict[tuple[str, str], Manifest]:
    file = folder / "values.yaml"
    file.write_text(json.dumps({"languageModels": values}))
    found = [m for m in yaml.safe_load_all(template("--values", str(file))) if m]
    return {(m["kind"], m["metadata"]["name"]): m for m in found}


def test_the_file_is_one_that_is_understood(tmp_path: Path) -> None:
    limits = {"day": {"dollars": 3, "tokens": 20_000_000}, "namespaces": {"*": {"hour": {"dollars": 0.1}}}}
    found = render(tmp_path, models={"aws": AWS}, limits=limits, guardrail=AWS)
    told = parse_model_config(found["ConfigMap", "language-models"]["data"]["language-models.yaml"])
    assert (len(told.models), told.guardrail is not None, *told.limits.namespaces) == (4, True, "*")
    none = render(tmp_path, models={"aws": AWS})
    assert parse_model_config(none["ConfigMap", "language-models"]["data"]["language-models.yaml"]).guardrail is None


def test_a_hosted_model_needs_only_its_name_and_a_secret(tmp_path: Path) -> None:
    found = render(tmp_path, models={"main": {"type": "anthropic", "model": "claude-sonnet-5-5", "apiKeyFile": SECRET}})
    config = yaml.safe_load(found["ConfigMap", "language-models"]["data"]["language-models.yaml"])
    assert config["models"]["main"]["apiKeyFile"].startswith(f"{_FOLDER}/")
    (rule,) = found["NetworkPolicy", "language-models"]["spec"]["egress"]
    assert [port["port"] for port in rule["ports"]] == [443]


def test_the_guardrail_has_credentials_of_its_own(tmp_path: Path) -> None:
    own = {**AWS, "credentialsFile": SECRET}
    found = render(
        tmp_path, models={"guardrail": own}, guardrail={**own, "credentialsFile": {**SECRET, "key": "other"}}
    )
    told = yaml.safe_load(found["ConfigMap", "language-models"]["data"]["language-models.yaml"])
    pod = found["Deployment", "coordinator"]["spec"]["template"]["spec"]
    (volume,) = [one for one in pod["volumes"] if one["name"] == "language-models"]
    items = [item for source in volume["projected"]["sources"] for item in source.get("secret", {}).get("items", ())]
    mounted = {f"{_FOLDER}/{item['path']}": item["key"] for item in items}
    assert mounted[told["models"]["guardrail"]["credentialsFile"]] == "file"
    assert mounted[told["guardrail"]["credentialsFile"]] == "other"


def test_only_who_has_no_credentials_reaches_the_agent_that_gives_them(tmp_path: Path) -> None:
    def opened(**values: Any) -> str:
        return json.dumps(render(tmp_path, **values)["NetworkPolicy", "language-models"])

    own = {"type": "openai-compatible", "url": "http://ollama.models:11434/v1", "model": "qwen3:8b", **PRICE}
    assert _AGENT in opened(models={"aws": AWS})
    assert _AGENT in opened(models={"own": own}, guardrail=AWS)
    assert _AGENT not in opened(models={"own": own, "aws": {**AWS, "credentialsFile": SECRET}})


@pytest.mark.parametrize(
    "wrong",
    [
        {"guardrail": {"type": "mine"}},
        {"guardrail": {**AWS, "model": "nova"}},
        {"limits": {"namespaces": {"shop": {"week": {"dollars": 1}}}}},
        {"models": {"q": {"type": "q-business", "model": "x"}}},
        {"models": {"aws": {"type": "bedrock"}}},
        {"models": {"own": {"type": "openai-compatible", "url": "http://a/v1", "model": "m"}}},
        {"models": {"aws": {**AWS, "inputPrice": -1}}},
        {"tasks": {"explain": ["nobody"]}},
        {"tasks": {"compare": ["aws"]}},
        {"models": {"near": EMBEDS}, "tasks": {"explain": ["near"]}},
        {"limits": {"hour": {"dollars": -1}}},
    ],
)
def test_a_value_that_means_nothing_is_refused(tmp_path: Path, wrong: dict[str, Any]) -> None:
    with pytest.raises(HelmError, match=r"languageModels|values"):
        render(tmp_path, **{"models": {"aws": AWS}, **wrong})


def test_a_task_may_name_one_of_the_models_that_a_region_stands_for(tmp_path: Path) -> None:
    tasks = {"explain": ["aws-pro"], "classify": ["aws"], "summary": [], "compare": ["near"]}
    found = render(tmp_path, models={"aws": AWS, "near": EMBEDS}, tasks=tasks)
    told = parse_model_config(found["ConfigMap", "language-models"]["data"]["language-models.yaml"])
    assert (told.routes["explain"], told.routes["summary"]) == (["aws-pro"], [])


@pytest.mark.parametrize("value", ["sk-a1b2c3", "https://hooks.example/a1b2c3"])
def test_a_credential_in_place_of_its_file_is_refused_without_showing_it(tmp_path: Path, value: str) -> None:
    with pytest.raises(HelmError, match=r"apiKeyFile of large.*Secret") as refusal:
        render(tmp_path, models={"large": {"type": "openai", "model": "m", "apiKeyFile": value}})
    assert "a1b2c3" not in str(refusal.value)


@pytest.mark.parametrize("path", ["/vault/secrets/key", "vault/key", "./key"])
def test_the_path_of_a_mounted_file_is_kept(tmp_path: Path, path: str) -> None:
    rendered = render(tmp_path, models={"large": {"type": "openai", "model": "m", "apiKeyFile": path}})
    config = yaml.safe_load(rendered["ConfigMap", "language-models"]["data"]["language-models.yaml"])
    assert config["models"]["large"]["apiKeyFile"] == path
