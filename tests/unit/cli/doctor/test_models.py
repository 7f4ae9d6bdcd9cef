"""The doctor says of each language model whether it can be used, in words that tell what to do. It asks none."""

import json
import os
from collections.abc import Mapping
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web as http

from incident_commander._adapters.kubernetes.http_answer import ServiceResponse
from incident_commander._cli.checks.facts import Facts
from incident_commander._cli.checks.finding import Finding, Verdict
from incident_commander._cli.checks.models import check_models, language_models
from incident_commander.api import kinds
from incident_commander.errors import Unavailable
from incident_rehearsal._simulator.world import World
from tests.unit.adapters.destinations.products.amazon import Amazon
from tests.unit.adapters.llm.service import Service, refused

NAMESPACE = "incident-commander"
NOW = datetime(2026, 12, 22, tzinfo=UTC)
TOLD = {"name": "INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE", "value": "/run/language-models.yaml"}
INVESTIGATOR = {"name": "INCIDENT_COMMANDER_INVESTIGATOR_URL", "value": "http://investigator:8081"}
PRICE = {"inputPrice": "0", "outputPrice": "0", "priceDate": "2026-12-22"}


class Catalogue(Service):
    """Of Bedrock's models."""

    type = "bedrock"
    service = "bedrock"
    life: Mapping[str, Any] = {"status": "ACTIVE"}
    agreed = "AVAILABLE"

    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        arn = "arn:aws:bedrock:eu-north-1::foundation-model/amazon.nova-lite-v1:0"
        if operation == "GetInferenceProfile":
            profile = asked["inferenceProfileIdentifier"]
            whole = f"arn:aws:bedrock:eu-central-1:111122223333:inference-profile/{profile}"
            about = {
                "inferenceProfileName": "EU Nova Lite",
                "inferenceProfileArn": whole,
                "models": [{"modelArn": arn}],
            }
            return {**about, "inferenceProfileId": profile, "status": "ACTIVE", "type": "SYSTEM_DEFINED"}
        if operation == "GetFoundationModel":
            assert asked["modelIdentifier"] == "amazon.nova-lite-v1:0"
            return {"modelDetails": {"modelArn": arn, "modelId": asked["modelIdentifier"], "modelLifecycle": self.life}}
        return {
            "modelId": asked["modelId"],
            "agreementAvailability": {"status": self.agreed},
            "authorizationStatus": "AUTHORIZED",
            "entitlementAvailability": "AVAILABLE",
            "regionAvailability": "AVAILABLE",
        }


class Web:
    """Servers by their addresses."""

    def __init__(self, **answers: tuple[int, object]) -> None:
        self.answers = {f"http://{name}.models/v1/models": answer for name, answer in answers.items()}

    async def get(self, url: str) -> ServiceResponse:
        if url not in self.answers:
            raise Unavailable("nobody is there")
        status, body = self.answers[url]
        return ServiceResponse(status, json.dumps(body).encode(), "directly")


async def said(
    models: Mapping[str, Mapping[str, str]], web: Web | None = None, **settings: object
) -> dict[str, Finding]:
    world, facts = World(1), Facts(NOW, NAMESPACE, "ann")
    data = {"language-models.yaml": json.dumps({"models": models, **settings})}
    world.apply(kinds.CONFIG_MAP, NAMESPACE, {"metadata": {"name": "language-models"}, "data": data})
    deployment = {"spec": {"template": {"spec": {"containers": [{"env": [TOLD, INVESTIGATOR]}]}}}}
    found = await check_models(world.cluster(), web or Web(), [deployment], facts)  # type: ignore[arg-type]
    assert isinstance(found, Mapping)
    return dict(found)


@pytest.mark.parametrize(
    ("life", "agreed", "verdict", "words"),
    [
        ({"status": "ACTIVE"}, "AVAILABLE", Verdict.OK, ": available"),
        ({"status": "LEGACY", "endOfLifeTime": "2027-04-08T00:00:00Z"}, "AVAILABLE", Verdict.WARN, "until 2027-04-08"),
        (
            {"status": "LEGACY", "endOfLifeTime": "2026-07-30T00:00:00Z"},
            "AVAILABLE",
            Verdict.FAIL,
            "end of life on 2026-07-30",
        ),
        ({"status": "ACTIVE"}, "NOT_AVAILABLE", Verdict.FAIL, "agreement has not been accepted"),
    ],
)
async def test_a_model_of_bedrock_is_looked_up_behind_its_profile(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    life: Mapping[str, Any],
    agreed: str,
    verdict: Verdict,
    words: str,
) -> None:
    product = Catalogue()
    product.life, product.agreed = life, agreed
    async with product.serving():
        monkeypatch.setenv("AWS_ENDPOINT_URL_BEDROCK", product.url)
        file = product.options(tmp_path, product.key)["credentialsFile"]
        model = {"type": "bedrock", "region": "eu-central-1", "model": "eu.amazon.nova-lite-v1:0"}
        found = (await said({"nova": {**model, "credentialsFile": file}}))["nova"]
    assert (found.verdict, words in found.message) == (verdict, True), found


async def test_a_refusal_says_what_is_missing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    product = Catalogue()
    async with product.serving():
        monkeypatch.setenv("AWS_ENDPOINT_URL_BEDROCK", product.url)
        file = product.options(tmp_path, product.key)["credentialsFile"]
        wrong = {"type": "bedrock", "region": "eu-central-1", "model": "Nova Lite", "credentialsFile": file}
        found = (await said({"nova": wrong}))["nova"]
        assert (found.verdict, "model not found" in found.message) == (Verdict.FAIL, True)
        wrong = {**wrong, "profile": "somebody"}
        assert "profile is not in" in (await said({"nova": wrong}))["nova"].message


async def test_who_is_not_logged_in_is_told_so(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    for name in ("AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "BOTO_CONFIG"):
        monkeypatch.setenv(name, str(tmp_path / "none"))
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    product = Catalogue()
    async with product.serving():
        monkeypatch.setenv("AWS_ENDPOINT_URL_BEDROCK", product.url)
        away = {"type": "bedrock", "region": "eu-central-1", "credentialsFile": "/run/only-in-the-pod"}
        found = await said({"aws": away})
    assert found.keys() == {"aws-micro", "aws-lite", "aws-pro", "aws-claude"}
    for one in found.values():
        assert (one.verdict, "log in to AWS" in one.advice) == (Verdict.SKIPPED, True), one


async def test_a_server_of_ones_own_is_asked_for_its_list() -> None:
    has = {"data": [{"id": "qwen3:8b"}]}
    web = Web(right=(200, has), other=(200, has), locked=(401, {}), page=(404, "no"))
    models = {
        name: {"type": "openai-compatible", "url": f"http://{name}.models/v1", "model": "qwen3:8b", **PRICE}
        for name in ("right", "other", "locked", "page", "away")
    }
    models["other"]["model"] = "qwen3:32b"
    found = await said(models, web)
    assert {name: one.verdict for name, one in found.items()} == {
        "right": Verdict.OK,
        "other": Verdict.WARN,
        "locked": Verdict.WARN,
        "page": Verdict.WARN,
        "away": Verdict.SKIPPED,
    }
    assert "available: qwen3:8b" in found["other"].message
    assert [*language_models(Facts(NOW, NAMESPACE, "ann", language_models=found))] == [*found.values()]


async def test_a_mistake_for_which_no_model_is_asked_is_told_first(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("AWS_ENDPOINT_URL_BEDROCK", raising=False)
    own = {"type": "openai-compatible", "url": "http://own.models/v1", "model": "m", "apiKeyFile": "/run/in-the-pod"}
    bad, far = await said({"own": own}), {"type": "bedrock", "model": "eu.amazon.nova-lite-v1:0"}
    assert [(one.verdict, "own: inputPrice is missing" in one.message) for one in bad.values()] == [
        (Verdict.WARN, True)
    ]
    assert [*await said({"own": {**own, **PRICE}, "far": far})] == ["", "own"], "it has no region"
    near = await said({"near": {**far, "region": "eu-central-1", "url": "https://bedrock.example"}})
    assert {name: one.verdict for name, one in near.items()} == {"near": Verdict.SKIPPED}


async def test_who_names_none_hears_nothing() -> None:
    facts = Facts(NOW, NAMESPACE, "ann")
    assert await check_models(World(1).cluster(), Web(), [], facts) == {}  # type: ignore[arg-type]
    assert [*language_models(facts)] == []


@pytest.mark.parametrize("allowed", [True, False])
async def test_guardrail_permissions_are_checked(allowed: bool, tmp_path: Path) -> None:
    class Guardrail(Amazon):
        def answer(self, request: http.Request, body: bytes) -> http.Response:
            return http.json_response({"action": "NONE"}) if allowed else refused("AccessDeniedException", 403)

    models = {"own": {"type": "openai-compatible", "url": "http://own.models/v1", "model": "small", **PRICE}}
    async with (server := Guardrail()).serving():
        options = {"type": "bedrock", "region": "eu-central-1", "guardrail": "abc123"}
        findings = await said(models, guardrail=options | server.options(tmp_path, server.key))
    assert findings["(guardrail)"].verdict is (Verdict.OK if allowed else Verdict.WARN)


async def test_a_key_that_doctor_cannot_test_is_not_called_healthy() -> None:
    key = {"apiKeyFile": "/run/in-the-pod"}
    own = {"type": "openai-compatible", "url": "http://own.models/v1", "model": "small", **PRICE, **key}
    hosted = {"type": "anthropic", "url": "http://127.0.0.1:1", "model": "claude-sonnet-5-5", **key}
    findings = await said({"own": own, "hosted": hosted}, Web(own=(401, {})))
    assert [(f.verdict, "check-model" in f.advice) for f in findings.values()] == [(Verdict.SKIPPED, True)] * 2


async def test_limits_that_cannot_fund_an_investigation_are_reported() -> None:
    prices = {**PRICE, "inputPrice": "5", "outputPrice": "25"}
    models = {"own": {"type": "openai-compatible", "url": "http://own.models/v1", "model": "large", **prices}}
    finding = (await said(models, limits={"hour": {"dollars": "1"}}))["own (budget)"]
    assert (finding.verdict, "limits.hour.dollars to 1.6" in finding.advice) == (Verdict.WARN, True), finding
    assert "own (budget)" not in await said(models, limits={"hour": {"dollars": "1.6"}})
