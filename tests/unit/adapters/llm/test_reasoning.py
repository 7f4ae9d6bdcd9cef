"""Reasoning models get enough output tokens, within the budget, and incomplete responses are explained."""

import json
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web

from incident_commander._adapters.llm import DRIVERS
from incident_commander._reporting.llm.budget import Amount, Limits, Period
from incident_commander._reporting.llm.models import AllModelsFailed, Models
from incident_commander.errors import ConfigurationError
from tests.unit.adapters.llm.products import Bedrock, OpenAiCompatible, build_completion
from tests.unit.reporting.llm.scripted import SAY, ledger


class ThinkingServer(OpenAiCompatible):
    """Spends 500 tokens on reasoning unless it is turned off."""

    refusal: str | None = None

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        self.path, sent = request.path_qs, json.loads(body)
        fits = sent.get("reasoning_effort") == "none" or sent["max_tokens"] > 500
        message = {"content": self.says if fits else "", "refusal": self.refusal}
        return web.json_response(build_completion(message, "stop" if fits else "length"))


class TruncatingBedrock(Bedrock):
    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        self.request = asked
        return super().carry_out(operation, asked) | {"stopReason": "max_tokens"}


@pytest.mark.parametrize("options", [{"effort": "none"}, {"reasoningTokens": "1000"}])
async def test_options_leave_tokens_for_the_response(options: dict[str, str], tmp_path: Path) -> None:
    async with (server := ThinkingServer()).serving():
        reply = await server.reached(DRIVERS, tmp_path, **options).ask(SAY.question("[]"))
    assert (reply.text, reply.incomplete) == (server.says, "")


@pytest.mark.parametrize(("refusal", "reason"), [(None, "cut off"), ("I cannot help", "refused")])
async def test_incomplete_response_is_explained_and_not_retried(
    refusal: str | None, reason: str, tmp_path: Path
) -> None:
    async with (server := ThinkingServer()).serving():
        server.refusal = refusal
        with pytest.raises(AllModelsFailed, match=reason) as error:
            await Models({"own": server.reached(DRIVERS, tmp_path)}, {}, ledger()).query(SAY, "[]", critical=False)
    assert error.value.final


async def test_reasoning_tokens_are_reserved_from_the_budget(tmp_path: Path) -> None:
    budget = ledger(Limits({Period.HOUR: Amount(Decimal(1), 1000)}, reserve=0))
    async with (server := ThinkingServer()).serving():
        model = server.reached(DRIVERS, tmp_path, reasoningTokens="1000")
        with pytest.raises(AllModelsFailed) as error:
            await Models({"own": model}, {}, budget).query(SAY, "[]", critical=False)
    assert [call.result for call in error.value.calls] == ["NotPaid"]


async def test_claude_gets_reasoning_tokens_by_default(tmp_path: Path) -> None:
    async with (server := TruncatingBedrock()).serving():
        reply = await server.reached(DRIVERS, tmp_path, effort="low").ask(SAY.question("[]"))
    assert server.request["inferenceConfig"]["maxTokens"] == SAY.max_tokens + 2048
    assert server.request["outputConfig"]["effort"] == "low"
    assert "cut off" in reply.incomplete


@pytest.mark.parametrize("option", ["effort", "reasoningTokens"])
async def test_invalid_option_is_rejected(option: str, tmp_path: Path) -> None:
    async with (server := ThinkingServer()).serving():
        with pytest.raises(ConfigurationError, match=f"{option} is '-1'"):
            server.reached(DRIVERS, tmp_path, **{option: "-1"})


async def test_query_in_the_url_is_kept(tmp_path: Path) -> None:
    async with (server := ThinkingServer()).serving():
        await server.reached(DRIVERS, tmp_path, url=f"{server.url}/v1/?api-version=1").ask(SAY.question("[]"))
    assert server.path == "/v1/chat/completions?api-version=1"
