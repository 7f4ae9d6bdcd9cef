"""The base class for language models, with timeouts and cost accounting."""

import abc
import time
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from incident_commander._adapters.options import read_secret
from incident_commander._adapters.telemetry.tracing import set_span_attributes, trace_call
from incident_commander._core.ports import Options, Price, Question, Reply
from incident_commander._core.ports.language_model import ToolCall
from incident_commander.errors import ConfigurationError, ModelFailure, NotAnswered

MAX_TIMEOUT_SECONDS = 120
"""Maximum request timeout in seconds."""
TIMEOUT_SETTINGS = {
    "seconds": f"request timeout, up to {MAX_TIMEOUT_SECONDS}; defaults to 15 to 60, depending on the task"
}
MAX_RESPONSE_BYTES = 1024 * 1024
"""Applies after decompression."""
EFFORTS = ("none", "minimal", "low", "medium", "high", "xhigh", "max")
_MAX_REASONING_TOKENS = 32_000
REASONING = {
    "effort": "the reasoning effort, for example low; not sent by default",
    "reasoningTokens": "extra output tokens for reasoning; 0 by default, 2048 for Claude 5 and Nova on Bedrock",
}
CUT_OFF = "the response was cut off at the token limit; raise reasoningTokens or lower effort"
REFUSED = "the model or its content filter refused the request"
DEFAULT_REASONING_TOKENS = 2048
"""The default ``reasoningTokens`` of models that may reason without being asked to."""
_MIN_TRUNCATED_PROMPT_TOKENS = 1500
"""A truncated prompt still has the instructions and tools. Lower counts are placeholders or omit cached tokens."""


@dataclass(frozen=True, slots=True)
class ProviderResponse:
    """A provider's response. Missing token counts are billed at their maximum."""

    text: str
    read: int | None = None
    output_tokens: int | None = None
    sources: tuple[str, ...] = ()
    incomplete: str = ""
    calls: tuple[ToolCall, ...] = ()
    reasoning: tuple[Mapping[str, Any], ...] = ()
    message: Mapping[str, Any] | None = None
    library_message: object = None
    cache_reads: int = 0
    cache_writes: int = 0
    """Like ``cache_reads``, a part of ``read``."""


class PricedModel(abc.ABC):
    """Base ``ports.LanguageModel``. Subclasses implement the provider's request."""

    embeds = False
    is_self_hosted = False

    def __init__(self, options: Options, model: str, price: Price, reasoning_tokens: int = 0) -> None:
        self._options = options
        self.model = model
        self.price = price
        self._seconds = parse_timeout(options)
        self.reasoning_tokens = parse_reasoning_tokens(options, reasoning_tokens)

    async def ask(self, question: Question) -> Reply:
        """Query the language model and return its reply with cost and latency. Raises ``NotAnswered``.

        If the provider reports no usage, the cost is based on the question's input tokens and output limit.
        """
        operation = "embeddings" if self.embeds else "chat"
        attributes = {
            "gen_ai.operation.name": operation,
            "gen_ai.request.model": self.model,
            "model.task": question.task,
        }
        with trace_call(f"{operation} {self.model}", attributes):
            reply = await self._request_reply(question)
            set_span_attributes(
                {"gen_ai.usage.input_tokens": reply.input_tokens, "gen_ai.usage.output_tokens": reply.output_tokens}
            )
            return reply

    async def _request_reply(self, question: Question) -> Reply:
        began = time.monotonic()
        question = replace(
            question, seconds=self._seconds or question.seconds, max_tokens=question.max_tokens + self.reasoning_tokens
        )
        try:
            response = await self._ask(question)
        except (KeyError, TypeError, AttributeError) as error:
            message = f"{self.model} returned a malformed response: {type(error).__name__} {error}"
            raise NotAnswered(message, charged=True) from error
        if self.is_self_hosted:
            self._check_context_window(question, response.read)
        input_tokens = question.input_tokens if response.read is None else response.read
        output_tokens = question.max_tokens if response.output_tokens is None else response.output_tokens
        return Reply(
            text=response.text,
            model=self.model,
            input_tokens=input_tokens,
            output_tokens=output_tokens,
            cost=self.price.of(input_tokens, output_tokens, response.cache_reads, response.cache_writes),
            seconds=time.monotonic() - began,
            sources=response.sources,
            incomplete=response.incomplete,
            calls=response.calls,
            reasoning=response.reasoning,
            message=response.message,
            library_message=response.library_message,
            cached_tokens=response.cache_reads,
            is_cut_off=response.incomplete == CUT_OFF,
            is_counted=response.read is not None,
        )

    def _check_context_window(self, question: Question, input_tokens: int | None) -> None:
        """Raise ``NotAnswered`` if the prompt did not grow with a tool's result, so the server dropped messages."""
        previous = question.turns[-1].reply if question.turns else None
        # After a reply without calls, a chat template may omit earlier reasoning.
        if previous is None or not (previous.calls and previous.is_counted and input_tokens):
            return
        if previous.model == self.model and _MIN_TRUNCATED_PROMPT_TOKENS <= input_tokens <= previous.input_tokens:
            raise NotAnswered(
                f"the server dropped messages: the prompt stopped growing at {previous.input_tokens} tokens; raise its "
                "context window to 32768, in Ollama with OLLAMA_CONTEXT_LENGTH",
                charged=True,
                failure=ModelFailure.CONTEXT_WINDOW,
            )

    @abc.abstractmethod
    async def _ask(self, question: Question) -> ProviderResponse:
        """Send a request, and repeat it only to replace a rejected parameter. Raises ``NotAnswered``."""


def read_api_key(options: Options) -> str:
    """Return the content of ``apiKeyFile``, or an empty string if it is unset. Raises ``NotAnswered``."""
    try:
        return read_secret(options, "apiKeyFile") if "apiKeyFile" in options else ""
    except ConfigurationError as error:  # may be transient while the Secret is rotated
        raise NotAnswered(str(error), failure=ModelFailure.KEY) from error


def parse_timeout(options: Options) -> int:
    """Return the configured timeout in seconds, or 0 if unset. Raises ``ConfigurationError``."""
    value = options.get("seconds", "0")
    if "seconds" in options and not (value.isascii() and value.isdecimal() and 1 <= int(value) <= MAX_TIMEOUT_SECONDS):
        raise ConfigurationError(f"seconds is {value!r}; it must be a whole number from 1 to {MAX_TIMEOUT_SECONDS}")
    return int(value)


def parse_reasoning_tokens(options: Options, default: int = 0) -> int:
    """Return the ``reasoningTokens`` option. Raises ``ConfigurationError``."""
    value = options.get("reasoningTokens", str(default))
    if not (value.isascii() and value.isdecimal() and int(value) <= _MAX_REASONING_TOKENS):
        raise ConfigurationError(
            f"reasoningTokens is {value!r}; it must be a whole number from 0 to {_MAX_REASONING_TOKENS}"
        )
    return int(value)
