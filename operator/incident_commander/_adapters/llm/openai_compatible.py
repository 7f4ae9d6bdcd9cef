"""OpenAI-compatible chat completions without a client library, for llama.cpp, gateways and other servers.

Differences between providers belong to the library behind ``providers``. The fallbacks here serve existing settings.

https://docs.vllm.ai/en/latest/features/structured_outputs.html, https://docs.ollama.com/api/openai-compatibility
"""

import json
from collections.abc import Mapping, Sequence
from typing import Annotated, Any

import aiohttp
from pydantic import BaseModel, Field, TypeAdapter, ValidationError

from incident_commander._adapters.destinations.http import parse_retry_after
from incident_commander._adapters.llm.failures import classify_error, quote_error
from incident_commander._adapters.llm.price import SETTINGS, get_price
from incident_commander._adapters.llm.priced import (
    CUT_OFF,
    EFFORTS,
    MAX_RESPONSE_BYTES,
    REASONING,
    REFUSED,
    TIMEOUT_SETTINGS,
    PricedModel,
    ProviderResponse,
    parse_reasoning_tokens,
    read_api_key,
)
from incident_commander._adapters.options import parse_address, parse_choice, read_secret, require_option
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import open_session
from incident_commander._core.ports import Driver, Options, Question
from incident_commander._core.ports.language_model import ToolCall, Turn
from incident_commander.errors import NotAnswered

_LIMITS = ("max_tokens", "max_completion_tokens")
_TOOL_CHOICES = ("required", "auto")
_TOOL_FALLBACKS = (("toolChoice", "tool_choice", "auto"), ("effort", "reasoning_effort", "none"))
"""Option, parameter and accepted value for models that refuse a forced call, or tools while they reason."""
_FINISH_REASONS = {"length": CUT_OFF, "content_filter": REFUSED}
SERVER = {
    "url": "the API's address, for example http://ollama.models:11434/v1",
    "apiKeyFile": "file containing the API key, if required; read for each request",
}
_SETTINGS = {
    **SERVER,
    "limit": "output limit parameter: max_tokens, unless the server rejects it, or max_completion_tokens",
    "toolChoice": "required or auto, for investigations; by default required, unless the model rejects it",
    **SETTINGS,
    **REASONING,
    **TIMEOUT_SETTINGS,
}
_Count = Annotated[int, Field(ge=0, le=100_000_000)]


class Refused(NotAnswered):
    """The server returned an error status."""

    def __init__(self, host: str | None, status: int, message: str, retry_after: float | None = None) -> None:
        super().__init__(
            f"{host} returned {status}: {message}", failure=classify_error(status, message), retry_after=retry_after
        )
        self.status = status


class _Function(BaseModel):
    name: str
    arguments: str | dict[str, Any] | None = None


class _Call(BaseModel, extra="allow"):
    id: str | None = None
    function: _Function


class _Message(BaseModel, extra="allow"):
    tool_calls: list[_Call] | None = None
    content: str | None = None
    refusal: str | None = None


class _Choice(BaseModel):
    message: _Message
    finish_reason: str | None = None


class _Usage(BaseModel):
    prompt_tokens: _Count
    completion_tokens: _Count
    total_tokens: _Count | None = None

    @property
    def output_tokens(self) -> int:
        """The billed output. Some servers count thinking only in the total."""
        return max(self.completion_tokens, (self.total_tokens or 0) - self.prompt_tokens)


class _Completion(BaseModel):
    choices: Annotated[list[_Choice], Field(min_length=1)]
    usage: _Usage | None = None


class Endpoint(PricedModel):
    """``ports.LanguageModel``."""

    calls_tools = is_self_hosted = True

    def __init__(self, options: Options) -> None:
        super().__init__(options, options["model"], get_price(options))
        self._tool_parameters = {"tool_choice": parse_choice(options, "toolChoice", *_TOOL_CHOICES)}
        self._limit_parameter = parse_choice(options, "limit", *_LIMITS)

    async def _ask(self, question: Question) -> ProviderResponse:
        """Request a chat completion that follows the question's JSON Schema, and return its text and token usage."""
        shape = {"name": question.task, "strict": True, "schema": dict(question.schema)}
        body: dict[str, object] = {
            "model": self.model,
            "messages": [
                {"role": "system", "content": question.system},
                {"role": "user", "content": question.evidence},
                *(message for turn in question.turns for message in _format_turn(turn, self.model)),
            ],
            self._limit_parameter: question.max_tokens,
        }
        if question.tools:
            functions = ({"name": t.name, "description": t.description, "parameters": t.schema} for t in question.tools)
            body |= {"tools": [{"type": "function", "function": f} for f in functions], **self._tool_parameters}
        else:
            body["response_format"] = {"type": "json_schema", "json_schema": shape}
        if effort := self._options.get("effort"):
            body["reasoning_effort"] = effort
        content = await self._post(body, question.seconds)
        try:
            completion = _Completion.model_validate_json(content)
        except ValidationError as error:
            raise NotAnswered(f"{self.model}: the response is not a chat completion", charged=True) from error
        choice, usage = completion.choices[0], completion.usage
        incomplete = REFUSED if choice.message.refusal else _FINISH_REASONS.get(choice.finish_reason or "", "")
        read, wrote = (usage.prompt_tokens, usage.output_tokens) if usage else (None, None)
        calls = tuple(
            ToolCall(call.id or f"call-{len(question.turns)}-{n}", call.function.name, _parse_arguments(call.function))
            for n, call in enumerate(choice.message.tool_calls or ())
        )
        text, message = choice.message.content or "", _build_replay(choice.message, calls) if question.tools else None
        return ProviderResponse(text, read, wrote, incomplete=incomplete, calls=calls, message=message)

    async def _post(self, body: dict[str, object], seconds: float) -> bytes:
        """Send a request. If the server rejects a default, use its fallback from then on."""
        try:
            return await post_model_request(self._options, "chat/completions", body, seconds)
        except Refused as error:
            default, successor = _LIMITS
            if error.status == 400 and successor in str(error) and default in body and "limit" not in self._options:
                content = await self._post({successor if k == default else k: v for k, v in body.items()}, seconds)
                self._limit_parameter = successor
                return content
            fallbacks = {
                name: value
                for option, name, value in _TOOL_FALLBACKS
                if option not in self._options and name in str(error) and body.get(name) != value
            }
            if not (error.status == 400 and "tools" in body and fallbacks):
                raise
        content = await self._post({**body, **fallbacks}, seconds)
        self._tool_parameters |= fallbacks
        return content


def _build_replay(message: _Message, calls: Sequence[ToolCall]) -> dict[str, Any]:
    """Return a reply with the provider's own fields. Only a missing ID and malformed arguments are replaced."""
    requests = []
    for original, call in zip(message.tool_calls or (), calls, strict=True):
        request = {**(original.model_extra or {}), **_format_call(call)}
        if call.arguments and isinstance(original.function.arguments, str):
            request["function"]["arguments"] = original.function.arguments
        requests.append(request)
    fields = {
        **(message.model_extra or {}),
        "role": "assistant",
        "content": message.content or "",
        "tool_calls": requests,
    }
    return {name: value for name, value in fields.items() if value not in (None, [])}


def _parse_arguments(function: _Function) -> dict[str, Any] | None:
    """Parse a call's arguments, which some servers send as an object instead of JSON text."""
    if isinstance(function.arguments, dict):
        return function.arguments
    try:
        return TypeAdapter(dict[str, Any]).validate_json(function.arguments or "{}")
    except ValidationError:
        return None


def _format_call(call: ToolCall) -> dict[str, Any]:
    function = {"name": call.name, "arguments": json.dumps(call.arguments or {})}
    return {"id": call.id, "type": "function", "function": function}


def _format_turn(turn: Turn, model: str) -> list[Mapping[str, Any]]:
    """Return the assistant's message and the responses to it. Another model's message loses its provider's fields."""
    reply, calls = turn.reply, turn.reply.calls
    plain = {
        "role": "assistant",
        "content": reply.text,
        **({"tool_calls": [*map(_format_call, calls)]} if calls else {}),
    }
    message = reply.message if reply.message and reply.model == model else plain
    if not calls:
        return [message, {"role": "user", "content": turn.results[0]}]
    results = ({"role": "tool", "tool_call_id": c.id, "content": r} for c, r in zip(calls, turn.results, strict=True))
    return [message, *results]


async def post_model_request(
    options: Options, path: str, body: Mapping[str, object], seconds: float, largest: int = MAX_RESPONSE_BYTES
) -> bytes:
    """POST JSON and return the response body. Raises ``NotAnswered`` on failure or timeout."""
    base = parse_address(options["url"])
    url = base.with_path(f"{base.raw_path.rstrip('/')}/{path}", encoded=True, keep_query=True)
    key = read_api_key(options)
    headers = {"Authorization": f"Bearer {key}"} if key else {}
    try:
        # A redirect could send evidence to a host that was not configured.
        async with (
            open_session(aiohttp.ClientTimeout(total=seconds)) as session,
            session.post(
                url, json=body, headers=headers, proxy=environment_proxy(url), allow_redirects=False
            ) as response,
        ):
            content = bytearray()
            async for part in response.content.iter_chunked(64 * 1024):
                content += part
                if len(content) > largest:
                    raise NotAnswered(f"{url.host} returned more than {largest} bytes", charged=True)
            if response.status != 200:
                retry_after = parse_retry_after(response.headers.get("Retry-After", ""))
                raise Refused(
                    url.host, response.status, quote_error(content.decode(errors="replace"), key), retry_after
                )
            return bytes(content)
    except TimeoutError as error:
        raise NotAnswered(f"{url.host} timed out after {seconds:g} s", charged=True) from error
    except (aiohttp.ClientError, OSError, ValueError) as error:
        raise NotAnswered(f"{url.host}: {type(error).__name__}") from error


def check_server(options: Options) -> None:
    """Validate the model, URL and API key options. Raises ``ConfigurationError``."""
    require_option(options, "model")
    parse_address(require_option(options, "url"))
    if "apiKeyFile" in options:
        read_secret(options, "apiKeyFile")


def _check(options: Options) -> None:
    """Validate the OpenAI-compatible model's options. Raises ``ConfigurationError``."""
    parse_choice(options, "effort", *EFFORTS)
    parse_reasoning_tokens(options)
    check_server(options)
    parse_choice(options, "toolChoice", *_TOOL_CHOICES)
    parse_choice(options, "limit", *_LIMITS)
    get_price(options)


DRIVER: Driver[Endpoint] = Driver("openai-compatible", _SETTINGS, Endpoint, _check, ("url", *SETTINGS))
