"""Amazon Bedrock models, called through the ``Converse`` API."""

from __future__ import annotations

import json
from typing import Any

from incident_commander.adapters import aws
from incident_commander.adapters.llm.asking_aws import get_region, invoke_aws
from incident_commander.adapters.llm.bedrock_catalogue import default_reasoning_tokens, find_price
from incident_commander.adapters.llm.price import SETTINGS, get_price
from incident_commander.adapters.llm.priced import (
    CUT_OFF,
    REASONING,
    REFUSED,
    TIMEOUT_SETTINGS,
    PricedModel,
    ProviderResponse,
    parse_reasoning_tokens,
)
from incident_commander.adapters.options import parse_choice, require_option
from incident_commander.ports import Driver, Options, Question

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

    def __init__(self, options: Options) -> None:
        model = options["model"]
        super().__init__(options, model, get_price(options, find_price(model)), default_reasoning_tokens(model))

    async def _ask(self, question: Question) -> ProviderResponse:
        """Send a prompt to the Bedrock Converse API and return the response text and token usage."""
        arguments: dict[str, Any] = {
            "modelId": self.model,
            "system": [{"text": question.system}],
            "messages": [{"role": "user", "content": [{"text": question.evidence}]}],
            # Without maxTokens, Bedrock reserves the model's maximum from the account's quota.
            "inferenceConfig": {"maxTokens": question.max_tokens},
            **(
                _build_tool_config(question)
                if _get_output_mode(self._options) == "tool"
                else _build_output_config(question)
            ),
        }
        if effort := self._options.get("effort"):
            arguments.setdefault("outputConfig", {})["effort"] = effort
        response = await invoke_aws(self._options, "bedrock-runtime", "converse", arguments, question.seconds)
        usage = response["usage"]
        text = _extract_text(response["output"]["message"]["content"])
        incomplete = _STOP_REASONS.get(response.get("stopReason", ""), "")
        return ProviderResponse(text, usage["inputTokens"], usage["outputTokens"], incomplete=incomplete)


def _get_output_mode(options: Options) -> str:
    """Return the output mode.

    Nova needs a tool: https://docs.aws.amazon.com/nova/latest/userguide/tool-choice.html.
    """
    return parse_choice(options, "output", *(reversed(_OUTPUTS) if "amazon.nova" in options["model"] else _OUTPUTS))


def _build_output_config(question: Question) -> dict[str, Any]:
    shape = {"name": question.task, "schema": json.dumps(question.schema)}
    return {"outputConfig": {"textFormat": {"type": "json_schema", "structure": {"jsonSchema": shape}}}}


def _build_tool_config(question: Question) -> dict[str, Any]:
    """Build a forced tool call. Nova supports only three fields at the top level of the schema."""
    schema = {name: question.schema[name] for name in ("type", "properties", "required")}
    tool = {"name": question.task, "description": "Takes the answer.", "inputSchema": {"json": schema}}
    return {"toolConfig": {"tools": [{"toolSpec": tool}], "toolChoice": {"tool": {"name": question.task}}}}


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
