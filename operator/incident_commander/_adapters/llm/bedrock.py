"""Amazon Bedrock models, called through the ``Converse`` API."""

import json
from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.llm.asking_aws import get_region, invoke_aws
from incident_commander._adapters.llm.bedrock_catalogue import default_reasoning_tokens, find_price
from incident_commander._adapters.llm.price import SETTINGS, get_price
from incident_commander._adapters.llm.priced import (
    CUT_OFF,
    REASONING,
    REFUSED,
    TIMEOUT_SETTINGS,
    PricedModel,
    ProviderResponse,
    parse_reasoning_tokens,
)
from incident_commander._adapters.options import parse_choice, require_option
from incident_commander._core.ports import Driver, Options, Question
from incident_commander._core.ports.language_model import ToolCall, ToolSpec, Turn
from incident_commander.errors import NotAnswered

_OUTPUTS = ("schema", "tool")
_EFFORTS = ("low", "medium", "high", "xhigh", "max")
_STOP_REASONS = {
    "max_tokens": CUT_OFF,
    "model_context_window_exceeded": "the response was cut off at the model's context window",
    "content_filtered": REFUSED,
    "guardrail_intervened": REFUSED,
    "refusal": REFUSED,
}
_SETTINGS = {
    "region": "AWS Region, for example eu-central-1",
    "output": "how JSON is enforced: schema, or tool for models without structured outputs (the default for Nova)",
    **SETTINGS,
    **REASONING,
    **TIMEOUT_SETTINGS,
    **aws.SETTINGS,
}


class BedrockModel(PricedModel):
    """``ports.LanguageModel``."""

    calls_tools = True

    def __init__(self, options: Options) -> None:
        model = options["model"]
        price = get_price(options, find_price(model, options.get("region", "")))
        super().__init__(options, model, price, default_reasoning_tokens(model))
        self._output = _get_output_mode(options)

    async def _ask(self, question: Question) -> ProviderResponse:
        """Send a prompt to the Bedrock Converse API and return the response text and token usage."""
        output = self._output
        try:
            return await self._converse(question, output)
        except NotAnswered as error:
            is_invalid = isinstance(error.__cause__, aws.ServiceError) and error.__cause__.code == "ValidationException"
            if not is_invalid or question.tools or output == "tool" or "output" in self._options:
                raise
        # Bedrock has structured outputs only for some models. A rejected request is not billed.
        response = await self._converse(question, "tool")
        self._output = "tool"
        return response

    async def _converse(self, question: Question, output: str) -> ProviderResponse:
        arguments: dict[str, Any] = {
            "modelId": self.model,
            "system": [{"text": question.system}],
            "messages": [{"role": "user", "content": [{"text": question.evidence}]}],
            # Without maxTokens, Bedrock reserves the model's maximum from the account's quota.
            "inferenceConfig": {"maxTokens": question.max_tokens},
        }
        if question.tools:
            arguments["messages"] += [message for turn in question.turns for message in _format_turn(turn, self.model)]
            if self.price.cache_write is not None:
                arguments["messages"][-1]["content"].append({"cachePoint": {"type": "default"}})
            # No toolChoice: most models, and Claude while it reasons, refuse a forced call.
            arguments["toolConfig"] = {"tools": [_format_tool(tool) for tool in question.tools]}
        elif output == "tool":
            arguments |= _build_tool_config(question)
            if default_reasoning_tokens(self.model) and not _is_nova(self.model):  # It may refuse a forced call.
                del arguments["toolConfig"]["toolChoice"]
                arguments["system"].append({"text": f"Respond only by calling the tool {question.task}."})
        else:
            arguments |= _build_output_config(question)
        if _is_nova(self.model) and "toolConfig" in arguments:
            # https://docs.aws.amazon.com/nova/latest/userguide/prompting-tool-troubleshooting.html
            arguments["inferenceConfig"]["temperature"] = 0
        if effort := self._options.get("effort"):
            arguments.setdefault("outputConfig", {})["effort"] = effort
        response = await invoke_aws(self._options, "bedrock-runtime", "converse", arguments, question.seconds)
        usage = response["usage"]
        cache_reads, cache_writes = usage.get("cacheReadInputTokens", 0), usage.get("cacheWriteInputTokens", 0)
        content = response["output"]["message"]["content"]
        incomplete = _STOP_REASONS.get(response.get("stopReason", ""), "")
        uses = [block["toolUse"] for block in content if question.tools and "toolUse" in block]
        return ProviderResponse(
            _extract_text([block for block in content if "text" in block] if uses else content),
            usage["inputTokens"] + cache_reads + cache_writes,
            usage["outputTokens"],
            incomplete=incomplete,
            calls=tuple(
                ToolCall(u["toolUseId"], u["name"], u["input"] if isinstance(u["input"], dict) else None) for u in uses
            ),
            reasoning=tuple(block for block in content if uses and "reasoningContent" in block),
            message=_build_replay(content) if question.tools else None,
            cache_reads=cache_reads,
            cache_writes=cache_writes,
        )


def _is_nova(model: str) -> bool:
    return "amazon.nova" in model


def _build_replay(content: list[dict[str, Any]]) -> dict[str, Any] | None:
    """Return the reply's blocks in their order, or None if Converse would reject them as input."""
    blocks = [block for block in content if "text" not in block or block["text"].strip()]
    has_response = any("reasoningContent" not in block for block in blocks)
    has_valid_calls = all(isinstance(block["toolUse"]["input"], dict) for block in blocks if "toolUse" in block)
    return {"role": "assistant", "content": blocks} if has_response and has_valid_calls else None


def _format_turn(turn: Turn, model: str) -> list[dict[str, Any]]:
    """Return the assistant's message and the response to it. Converse rejects blank text blocks."""
    reply = turn.reply
    content = list(reply.reasoning) if reply.model == model else []
    if reply.text.strip() or not reply.calls:
        content.append({"text": reply.text.strip() or "(no response)"})
    results: list[dict[str, Any]] = []
    for call, result in zip(reply.calls, turn.results, strict=False):
        content.append({"toolUse": {"toolUseId": call.id, "name": call.name, "input": call.arguments or {}}})
        results.append({"toolResult": {"toolUseId": call.id, "content": [{"text": result}]}})
    return [
        dict(reply.message) if reply.message and reply.model == model else {"role": "assistant", "content": content},
        {"role": "user", "content": results or [{"text": turn.results[0]}]},
    ]


def _format_tool(tool: ToolSpec) -> dict[str, Any]:
    """Return a tool's specification. Nova supports only three fields at the top level of the schema."""
    schema = {name: tool.schema[name] for name in ("type", "properties", "required") if name in tool.schema}
    return {"toolSpec": {"name": tool.name, "description": tool.description, "inputSchema": {"json": schema}}}


def _get_output_mode(options: Options) -> str:
    """Return the output mode.

    Nova needs a tool: https://docs.aws.amazon.com/nova/latest/userguide/tool-choice.html.
    """
    return parse_choice(options, "output", *(reversed(_OUTPUTS) if _is_nova(options["model"]) else _OUTPUTS))


def _build_output_config(question: Question) -> dict[str, Any]:
    shape = {"name": question.task, "schema": json.dumps(question.schema)}
    return {"outputConfig": {"textFormat": {"type": "json_schema", "structure": {"jsonSchema": shape}}}}


def _build_tool_config(question: Question) -> dict[str, Any]:
    """Build a forced tool call."""
    tool = _format_tool(ToolSpec(question.task, "Takes the answer.", question.schema))
    return {"toolConfig": {"tools": [tool], "toolChoice": {"tool": {"name": question.task}}}}


def _extract_text(content: list[dict[str, Any]]) -> str:
    """Return the tool input or the response text, without reasoning blocks."""
    for block in content:
        if "toolUse" in block:
            return json.dumps(block["toolUse"]["input"])
    return "".join(block.get("text", "") for block in content)


def _check(options: Options) -> None:
    """Validate the Bedrock model's options. Raises ``ConfigurationError``."""
    parse_choice(options, "effort", *_EFFORTS)
    parse_reasoning_tokens(options)
    require_option(options, "model")
    get_region(options)
    get_price(options, find_price(options["model"]))
    _get_output_mode(options)
    aws.check(options)


DRIVER: Driver[BedrockModel] = Driver("bedrock", _SETTINGS, BedrockModel, _check, ("region",))
