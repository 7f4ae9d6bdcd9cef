"""What all language models have in common: a name, a price, and how an answer is accounted for."""

from __future__ import annotations

import abc
import time
from dataclasses import dataclass, replace

from incident_commander.errors import ConfigurationError, NotAnswered
from incident_commander.ports import Options, Price, Question, Reply

LONGEST = 120
"""Seconds for one answer."""
PATIENCE = {"seconds": f"how long an answer may take, up to {LONGEST}; without it 15 to 40, by the task"}
_MAX_REASONING_TOKENS = 32_000
REASONING = {
    "effort": "the reasoning effort, for example low, or none to turn off thinking in Ollama; not sent by default",
    "reasoningTokens": "extra output tokens for reasoning; 0 by default, 2048 for Claude 5 on Bedrock",
}
CUT_OFF = "the response was cut off at the token limit; raise reasoningTokens or lower effort"
REFUSED = "the model or its content filter refused the request"


@dataclass(frozen=True, slots=True)
class Said:
    """A product's answer. Without counts it is taken for as dear as it may be."""

    text: str
    read: int | None = None
    wrote: int | None = None
    sources: tuple[str, ...] = ()
    incomplete: str = ""


class PricedModel(abc.ABC):
    """``ports.LanguageModel``; a product only says how it is asked."""

    embeds = False

    def __init__(self, options: Options, model: str, price: Price, reasoning_tokens: int = 0) -> None:
        self._options = options
        self.model = model
        self.price = price
        self._seconds = patience(options)
        self.reasoning_tokens = parse_reasoning_tokens(options, reasoning_tokens)

    async def ask(self, question: Question) -> Reply:
        """See ``ports.LanguageModel``."""
        began = time.monotonic()
        question = replace(
            question, seconds=self._seconds or question.seconds, max_tokens=question.max_tokens + self.reasoning_tokens
        )
        try:
            said = await self._ask(question)
        except (KeyError, TypeError, AttributeError) as error:
            trouble = f"{self.model} did not answer as its API says: {type(error).__name__} {error}"
            raise NotAnswered(trouble, charged=True) from error
        read = question.input_tokens if said.read is None else said.read
        wrote = question.max_tokens if said.wrote is None else said.wrote
        return Reply(
            text=said.text,
            model=self.model,
            input_tokens=read,
            output_tokens=wrote,
            cost=self.price.of(read, wrote),
            seconds=time.monotonic() - began,
            sources=said.sources,
            incomplete=said.incomplete,
        )

    @abc.abstractmethod
    async def _ask(self, question: Question) -> Said:
        """One question, one try, within its seconds. Raises ``NotAnswered``."""


def patience(options: Options) -> int:
    """Seconds that somebody chose for an answer; 0: nobody did. Raises ``ConfigurationError``."""
    written = options.get("seconds", "0")
    if "seconds" in options and not (written.isascii() and written.isdecimal() and 1 <= int(written) <= LONGEST):
        raise ConfigurationError(f"seconds is {written!r}; it must be a whole number from 1 to {LONGEST}")
    return int(written)


def parse_reasoning_tokens(options: Options, default: int = 0) -> int:
    """Return the ``reasoningTokens`` option. Raises ``ConfigurationError``."""
    value = options.get("reasoningTokens", str(default))
    if not (value.isascii() and value.isdecimal() and int(value) <= _MAX_REASONING_TOKENS):
        raise ConfigurationError(
            f"reasoningTokens is {value!r}; it must be a whole number from 0 to {_MAX_REASONING_TOKENS}"
        )
    return int(value)
