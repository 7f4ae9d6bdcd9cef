"""The loop against fakes that enforce what hosted models document about tool calling."""

import json
from decimal import Decimal

import pytest
from aiohttp import test_utils, web

from incident_commander._adapters import aws
from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.llm import DRIVERS
from incident_commander._adapters.llm.bedrock import BedrockModel
from tests.unit.adapters.llm.products import PRICE, build_completion
from tests.unit.adapters.llm.service import service_model, wrong
from tests.unit.agents.investigation.harness import ANSWER, CLOCK, READ, open_scope, run
from tests.unit.reporting.llm.scripted import SAY

CLAUDE = {"model": "anthropic.claude-haiku-5-5", "region": "eu-west-1", **PRICE}
CALLS = [READ] * 4 + [ANSWER]
"""The repetition reaches a limit before the answer."""


def serve_converse(monkeypatch, respond, **usage):
    requests = []

    async def converse(options, service, region, operation, arguments, **_):
        assert not list(wrong(service_model(service).operation_model("Converse").input_shape, arguments))
        requests.append(arguments)
        counts = {"inputTokens": 1, "outputTokens": 1, **usage}
        return {"output": {"message": {"content": respond(arguments)}}, "usage": counts}

    monkeypatch.setattr(aws, "request", converse)
    return requests


def assert_append_only(requests, replies):
    for before, reply, after in zip(requests, replies, requests[1:], strict=False):
        assert {**after, "messages": after["messages"][:-1]} == {**before, "messages": [*before["messages"], reply]}


async def test_a_converse_conversation_is_append_only_at_a_limit(monkeypatch):
    thought = {"reasoningContent": {"reasoningText": {"text": "hm", "signature": "s"}}}
    uses = [{"toolUse": {"toolUseId": "t1", "name": name, "input": arguments}} for name, arguments in CALLS[1:]]
    contents = [[thought, {"text": "Hm. "}], *([thought, {"text": "Next:\n"}, thought, use] for use in uses)]
    requests = serve_converse(monkeypatch, lambda request: contents[len(request["messages"]) // 2])
    result = (await run(await open_scope(), BedrockModel(CLAUDE))).investigation
    assert (bool(result.cause), bool(result.partial)) == (True, True)
    assert_append_only(requests, [{"role": "assistant", "content": content} for content in contents])


def call_next_tool(request):
    name, arguments = (READ, ANSWER)[len(request["messages"]) // 2]
    return [{"toolUse": {"toolUseId": "t1", "name": name, "input": arguments}}]


async def test_claude_on_bedrock_caches_the_conversation_and_pays_for_it(monkeypatch):
    requests = serve_converse(monkeypatch, call_next_tool, cacheReadInputTokens=1000, cacheWriteInputTokens=100)
    model = BedrockModel({"model": "global.anthropic.claude-opus-5-5", "region": "eu-west-1"})
    result = (await run(await open_scope(), model)).investigation
    assert [json.dumps(request).count("cachePoint") for request in requests] == [1, 1]
    assert "cachePoint" in requests[1]["messages"][-1]["content"][-1]
    assert (Decimal(result.cost) * 1_000_000, result.tokens) == (2 * (4 + 20 + 200 + 500), 2 * 1102)


async def test_nova_decodes_greedily_and_survives_throttling(monkeypatch):
    def respond(request):
        if len(requests) == 1:
            raise aws.ServiceError("slow down", status=400, code="ThrottlingException")
        return call_next_tool(request)

    monkeypatch.setattr(SystemClock, "sleep", staticmethod(CLOCK.sleep))
    requests = serve_converse(monkeypatch, respond)
    model = BedrockModel({"model": "apac.amazon.nova-pro-v1:0", "region": "ap-south-1"})
    assert (await run(await open_scope(), model)).investigation.cause
    assert requests[0]["inferenceConfig"] == {"maxTokens": 3248, "temperature": 0}


async def test_converse_gets_no_blank_text_back(monkeypatch):
    requests = serve_converse(monkeypatch, lambda _: [{"text": " "}])
    await run(await open_scope(), BedrockModel(CLAUDE))
    assert requests[1]["messages"][1]["content"] == [{"text": "(no response)"}]


async def test_a_bedrock_model_without_structured_outputs_gets_a_tool(monkeypatch):
    def respond(request):
        if "outputConfig" in request or "toolChoice" in request["toolConfig"]:
            raise aws.ServiceError("not supported by this model", code="ValidationException")
        return [{"toolUse": {"toolUseId": "t1", "name": SAY.name, "input": {"word": "yes"}}}]

    requests, model = serve_converse(monkeypatch, respond), BedrockModel(CLAUDE)
    assert [(await model.ask(SAY.question("[]"))).text for _ in range(2)] == ['{"word": "yes"}'] * 2
    assert len(requests) == 3


@pytest.mark.parametrize(
    ("required", "options", "rejections", "is_answered"),
    [
        ({"tool_choice": "auto", "reasoning_effort": None}, {}, 0, True),
        ({"tool_choice": "required"}, {"toolChoice": "required"}, 0, True),
        (
            {"reasoning_effort": "none", "max_tokens": None},
            {"effort": "none", "limit": "max_completion_tokens"},
            0,
            True,
        ),
        ({"reasoning_effort": "none"}, {"effort": "high"}, 1, False),
    ],
)
async def test_a_chat_is_append_only_and_follows_the_options(required, options, rejections, is_answered):
    requests, replies, rejected = [], [], []

    async def complete(request):
        body = await request.json()
        if parameter := next((name for name in required if body.get(name) != required[name]), None):
            rejected.append(parameter)
            return web.json_response({"error": {"message": f"unsupported {parameter}"}}, status=400)
        name, arguments = CALLS[len(requests)]
        call = {
            "id": "c",
            "type": "function",
            "function": {"name": name, "arguments": json.dumps(arguments, separators=(",", ":"))},
        }
        call["extra_content"] = {"google": {"thought_signature": "s"}}
        requests.append(body)
        replies.append({"role": "assistant", "content": "Next:", "reasoning_content": "hm", "tool_calls": [call]})
        return web.json_response(build_completion(replies[-1]))

    async with test_utils.RawTestServer(complete) as server:
        model = DRIVERS["openai-compatible"].make(
            {"url": str(server.make_url("/v1")), "model": "hosted", **PRICE, **options}
        )
        result = (await run(await open_scope(), model)).investigation
    assert (len(rejected), bool(result.cause)) == (rejections, is_answered)
    assert_append_only(requests, replies)
