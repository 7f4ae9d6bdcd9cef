"""One direct model request: the translation of a question, of its response and of the library's errors."""

import asyncio
import json
from typing import cast

import httpx2
from pydantic_ai import exceptions
from pydantic_ai.direct import model_request
from pydantic_ai.messages import (
    InstructionPart,
    ModelMessage,
    ModelRequest,
    ModelRequestPart,
    ModelResponse,
    ModelResponsePart,
    TextPart,
    ToolCallPart,
    ToolReturnPart,
    UserPromptPart,
)
from pydantic_ai.models import Model, ModelRequestParameters
from pydantic_ai.output import OutputObjectDefinition
from pydantic_ai.settings import ModelSettings, ThinkingEffort
from pydantic_ai.tools import ToolDefinition
from yarl import URL

from incident_commander._adapters.llm.failures import classify_error, quote_error
from incident_commander._adapters.llm.priced import CUT_OFF, MAX_RESPONSE_BYTES, REFUSED, ProviderResponse
from incident_commander._adapters.llm.providers.clients import build_model
from incident_commander._adapters.llm.providers.table import Provider
from incident_commander._adapters.llm.providers.transport import BoundedTransport
from incident_commander._core.ports import Options, Question
from incident_commander._core.ports.language_model import ToolCall, Turn
from incident_commander.errors import ModelFailure, NotAnswered

_FINISH_REASONS = {"length": CUT_OFF, "content_filter": REFUSED}
_FAILURES = {
    exceptions.ModelAuthenticationError: ModelFailure.KEY,
    exceptions.ModelNotFoundError: ModelFailure.MODEL,
    exceptions.ModelContextWindowExceededError: ModelFailure.CONTEXT_WINDOW,
    exceptions.ModelQuotaExceededError: ModelFailure.QUOTA,
    exceptions.UserError: ModelFailure.PARAMETER,
}
"""The errors that the library identifies better than their HTTP status does."""


async def send_request(
    provider: Provider, options: Options, url: URL, key: str, question: Question
) -> ProviderResponse:
    """Send a question, without the libraries' retries and instrumentation. Raises ``NotAnswered``."""
    transport = BoundedTransport(str(url))
    # A redirect could send evidence to a host that was not configured.
    client = httpx2.AsyncClient(
        transport=transport, params=url.raw_query_string, follow_redirects=False, trust_env=False, timeout=None
    )
    try:
        async with client:
            model = await asyncio.to_thread(build_model, provider, options, str(url.with_query(None)), key, client)
            async with asyncio.timeout(question.seconds):
                response = await model_request(
                    model,
                    _build_messages(question, options["model"]),
                    model_settings=_build_settings(question, options),
                    model_request_parameters=_build_parameters(question, model),
                    instrument=False,
                )
    except TimeoutError:
        raise NotAnswered(f"{url.host} timed out after {question.seconds:g} s", charged=True) from None
    except Exception as error:  # noqa: BLE001 - three client libraries parse untrusted responses
        raise _translate_error(error, url.host, key, transport) from None  # The cause can contain the key.
    return _read_response(response)


def _build_settings(question: Question, options: Options) -> ModelSettings:
    # Only conversations are cached. A cache write costs extra, and no other prompt is sent twice.
    settings = ModelSettings(max_tokens=question.max_tokens, max_retries=0, cache=bool(question.tools))
    if question.tools and options.get("toolChoice") == "required":
        settings["tool_choice"] = "required"
    if effort := options.get("effort"):
        settings["thinking"] = effort != "none" and cast("ThinkingEffort", effort)
    return settings


def _build_parameters(question: Question, model: Model) -> ModelRequestParameters:
    instructions = [InstructionPart(content=question.system)]
    if question.tools:
        # Strict schemas cannot describe a patch, whose fields are arbitrary. The tools validate their arguments.
        tools = [
            ToolDefinition(name=t.name, description=t.description, parameters_json_schema=dict(t.schema), strict=False)
            for t in question.tools
        ]
        return ModelRequestParameters(function_tools=tools, instruction_parts=instructions)
    return ModelRequestParameters(
        output_mode="native" if model.profile.get("supports_json_schema_output") else "prompted",
        output_object=OutputObjectDefinition(json_schema=dict(question.schema), name=question.task, strict=True),
        instruction_parts=instructions,
    )


def _build_messages(question: Question, model: str) -> list[ModelMessage]:
    messages: list[ModelMessage] = [ModelRequest([UserPromptPart(question.evidence)])]
    for turn in question.turns:
        results: list[ModelRequestPart] = [
            ToolReturnPart(call.name, result, call.id)
            for call, result in zip(turn.reply.calls, turn.results, strict=False)
        ]
        messages += [_replay(turn, model), ModelRequest(results or [UserPromptPart(turn.results[0])])]
    return messages


def _replay(turn: Turn, model: str) -> ModelResponse:
    """Return a reply with its signed reasoning. Another model's reply, or one without content, is rebuilt."""
    reply = turn.reply
    if (
        isinstance(reply.library_message, ModelResponse)
        and reply.model == model
        and (reply.calls or reply.text.strip())
    ):
        return reply.library_message
    calls: list[ModelResponsePart] = [
        ToolCallPart(call.name, dict(call.arguments or {}), call.id) for call in reply.calls
    ]
    return ModelResponse(calls or [TextPart(reply.text.strip() or "(no response)")])


def _read_response(response: ModelResponse) -> ProviderResponse:
    usage = response.usage
    is_counted = usage.input_tokens > 0  # The library reports missing usage as zero.
    return ProviderResponse(
        response.text or "",
        usage.input_tokens if is_counted else None,
        usage.output_tokens if is_counted else None,
        incomplete=_FINISH_REASONS.get(response.finish_reason or "", ""),
        calls=tuple(map(_read_call, response.tool_calls)),
        library_message=response,
        cache_reads=usage.cache_read_tokens,
        cache_writes=usage.cache_write_tokens,
    )


def _read_call(call: ToolCallPart) -> ToolCall:
    try:
        return ToolCall(call.tool_call_id, call.tool_name, call.args_as_dict(raise_if_invalid=True))
    except ValueError, AssertionError:
        return ToolCall(call.tool_call_id, call.tool_name, None)


def _translate_error(error: Exception, host: str | None, key: str, transport: BoundedTransport) -> NotAnswered:
    status = transport.status
    if transport.is_too_large:
        return NotAnswered(f"{host} returned more than {MAX_RESPONSE_BYTES} bytes", charged=True)
    identified = (failure for kind, failure in _FAILURES.items() if isinstance(error, kind))
    failure = next(identified, classify_error(status, str(error)))
    if status < 300:
        return NotAnswered(
            f"{host}: {quote_error(transport.failure or str(error), key)}", charged=status > 0, failure=failure
        )
    body = getattr(error, "body", None) or str(error)
    text = body if isinstance(body, str) else json.dumps(body, default=str)
    return NotAnswered(
        f"{host} returned {status}: {quote_error(text, key)}",
        failure=failure,
        retry_after=getattr(error, "retry_after", None),
    )
