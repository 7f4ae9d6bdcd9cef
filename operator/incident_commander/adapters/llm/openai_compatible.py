"""Whatever answers as OpenAI's chat completions do: vLLM, Ollama, llama.cpp, gateways, OpenAI itself.

https://docs.vllm.ai/en/latest/features/structured_outputs.html, https://docs.ollama.com/api/openai-compatibility
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated

import aiohttp
from pydantic import BaseModel, Field, ValidationError

from incident_commander.adapters.llm.price import SETTINGS, price
from incident_commander.adapters.llm.priced import (
    CUT_OFF,
    PATIENCE,
    REASONING,
    REFUSED,
    PricedModel,
    Said,
    parse_reasoning_tokens,
)
from incident_commander.adapters.options import address, chosen, required, secret
from incident_commander.adapters.proxy import environment_proxy
from incident_commander.errors import ConfigurationError, NotAnswered
from incident_commander.ports import Driver, Options, Question

_LARGEST_ANSWER = 1024 * 1024
"""Bytes, unpacked."""
_SHOWN = 300
"""Characters of a refusal that are told."""
_LIMITS = ("max_tokens", "max_completion_tokens")
_EFFORTS = ("none", "minimal", "low", "medium", "high", "xhigh", "max")
_FINISH_REASONS = {"length": CUT_OFF, "content_filter": REFUSED}
SERVER = {
    "url": "the API's address, for example http://ollama.models:11434/v1",
    "apiKeyFile": "a file that holds the API key, where one is wanted; read for each question",
}
_SETTINGS = {
    **SERVER,
    "limit": "the field that bounds the answer: max_tokens, or max_completion_tokens for OpenAI's reasoning models",
    **SETTINGS,
    **REASONING,
    **PATIENCE,
}
_Count = Annotated[int, Field(ge=0, le=100_000_000)]


class Refused(NotAnswered):
    """The server answered with a status that is no success."""

    def __init__(self, host: str | None, status: int, said: str) -> None:
        super().__init__(f"{host} answered {status}: {said}")
        self.status = status


class _Message(BaseModel):
    content: str | None = None
    refusal: str | None = None


class _Choice(BaseModel):
    message: _Message
    finish_reason: str | None = None


class _Usage(BaseModel):
    prompt_tokens: _Count
    completion_tokens: _Count


class _Completion(BaseModel):
    choices: Annotated[list[_Choice], Field(min_length=1)]
    usage: _Usage | None = None


class Endpoint(PricedModel):
    """``ports.LanguageModel``."""

    def __init__(self, options: Options) -> None:
        super().__init__(options, options["model"], price(options))

    async def _ask(self, question: Question) -> Said:
        shape = {"name": question.task, "strict": True, "schema": dict(question.schema)}
        body = {
            "model": self.model,
            "messages": [
                {"role": "system", "content": question.system},
                {"role": "user", "content": question.evidence},
            ],
            "response_format": {"type": "json_schema", "json_schema": shape},
            chosen(self._options, "limit", *_LIMITS): question.max_tokens,
        }
        if effort := self._options.get("effort"):
            body["reasoning_effort"] = effort
        answer = await posted(self._options, "chat/completions", body, question.seconds)
        try:
            found = _Completion.model_validate_json(answer)
        except ValidationError as error:
            raise NotAnswered(f"{self.model}: the answer is no chat completion", charged=True) from error
        choice, usage = found.choices[0], found.usage
        incomplete = REFUSED if choice.message.refusal else _FINISH_REASONS.get(choice.finish_reason or "", "")
        read, wrote = (usage.prompt_tokens, usage.completion_tokens) if usage else (None, None)
        return Said(choice.message.content or "", read, wrote, incomplete=incomplete)


async def posted(
    options: Options, path: str, body: Mapping[str, object], seconds: float, largest: int = _LARGEST_ANSWER
) -> bytes:
    """What the server answers there within so many seconds. Raises ``NotAnswered``."""
    base = address(options["url"])
    url = base.with_path(f"{base.raw_path.rstrip('/')}/{path}", encoded=True, keep_query=True)
    try:
        # Following a redirect would hand the evidence to somebody whom nobody has named.
        async with (
            aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=seconds)) as session,
            session.post(
                url, json=body, headers=_headers(options), proxy=environment_proxy(url), allow_redirects=False
            ) as answer,
        ):
            found = bytearray()
            async for part in answer.content.iter_chunked(64 * 1024):
                found += part
                if len(found) > largest:
                    raise NotAnswered(f"{url.host} answered more than {largest} bytes", charged=True)
            if answer.status != 200:
                raise Refused(url.host, answer.status, found.decode(errors="replace")[:_SHOWN])
            return bytes(found)
    except TimeoutError as error:
        raise NotAnswered(f"{url.host} did not answer within {seconds:g} s", charged=True) from error
    except (aiohttp.ClientError, OSError, ValueError) as error:
        raise NotAnswered(f"{url.host}: {type(error).__name__}") from error


def _headers(options: Options) -> dict[str, str]:
    if "apiKeyFile" not in options:
        return {}
    try:
        return {"Authorization": f"Bearer {secret(options, 'apiKeyFile')}"}
    except ConfigurationError as error:  # a Secret that is being rotated may be right for the next question
        raise NotAnswered(str(error)) from error


def check_server(options: Options) -> None:
    """Raises ``ConfigurationError``."""
    required(options, "model")
    address(required(options, "url"))
    if "apiKeyFile" in options:
        secret(options, "apiKeyFile")


def _check(options: Options) -> None:
    chosen(options, "effort", *_EFFORTS)
    parse_reasoning_tokens(options)
    check_server(options)
    chosen(options, "limit", *_LIMITS)
    price(options)


DRIVER: Driver[Endpoint] = Driver("openai-compatible", _SETTINGS, Endpoint, _check, ("url", *SETTINGS))
