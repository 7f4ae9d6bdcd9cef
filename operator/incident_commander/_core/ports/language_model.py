"""The port for language models. Their output is only explanatory and never affects decisions or plans."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import date
from decimal import Decimal
from typing import Any, Protocol, runtime_checkable


@dataclass(frozen=True, slots=True)
class Price:
    """A model's price in US dollars per million tokens, as of the date ``on``."""

    input: Decimal
    output: Decimal
    on: date
    question: Decimal = Decimal(0)
    """The fixed price per request, in addition to tokens."""
    cache_read: Decimal | None = None
    """The price of input that is read from the prompt cache, if it differs from ``input``."""
    cache_write: Decimal | None = None
    """The price of input that is written to the prompt cache, if it differs from ``input``."""

    def of(self, input_tokens: int, output_tokens: int, cache_reads: int = 0, cache_writes: int = 0) -> Decimal:
        """Return the cost of a request. ``input_tokens`` includes the tokens read from and written to the cache."""
        cached = [(self.cache_read, cache_reads), (self.cache_write, cache_writes)]
        surcharge = sum((price - self.input) * tokens for price, tokens in cached if price is not None)
        return self.question + (self.input * input_tokens + surcharge + self.output * output_tokens) / 1_000_000


@dataclass(frozen=True, slots=True)
class ToolSpec:
    """A tool that a model may call. ``schema`` is the JSON Schema of its arguments."""

    name: str
    description: str
    schema: Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class ToolCall:
    """A model's request to call a tool. ``arguments`` is None if they were not a JSON object."""

    id: str
    name: str
    arguments: Mapping[str, Any] | None


@dataclass(frozen=True, slots=True)
class Turn:
    """An earlier reply with one untrusted result per tool call, or with one message if it called no tool."""

    reply: Reply
    results: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Question:
    """A request to a model.

    ``system`` is the trusted prompt. ``evidence`` is untrusted text, which the caller must redact and delimit.
    """

    task: str
    """The task name: lowercase letters, digits and hyphens."""
    system: str
    evidence: str
    schema: Mapping[str, Any]
    """The response's JSON Schema: an object without references or bounds, which some providers reject."""
    max_tokens: int
    """The maximum response length."""
    seconds: float
    """The request timeout."""
    namespace: str = ""
    """The Incident's namespace. A provider that retains requests must keep namespaces apart."""
    tools: tuple[ToolSpec, ...] = ()
    """If set, the model responds with tool calls and ``schema`` does not apply."""
    turns: tuple[Turn, ...] = ()

    @property
    def input_tokens(self) -> int:
        """A conservative token estimate. Prose has three to four bytes per token; hashes and numbers about two."""
        conversation = sum(len(repr(part).encode()) for part in (*self.tools, *self.turns))
        return (conversation + len(self.system.encode()) + len(self.evidence.encode()) + len(str(self.schema))) // 2


@dataclass(frozen=True, slots=True)
class Reply:
    """A model's response. ``text`` should be JSON matching the request's schema, but is not validated."""

    text: str
    model: str
    input_tokens: int
    output_tokens: int
    cost: Decimal
    """In US dollars, by the model's price."""
    seconds: float
    sources: tuple[str, ...] = ()
    """Titles or URLs of the documents that the provider cites."""
    incomplete: str = ""
    """The reason if the response was cut off or refused."""
    calls: tuple[ToolCall, ...] = ()
    reasoning: tuple[Mapping[str, Any], ...] = field(default=(), repr=False)
    """The signed reasoning blocks of ``message``."""
    message: Mapping[str, Any] | None = None
    """The reply in the provider's format. It can be signed, so the same model needs it back unchanged."""
    library_message: object = field(default=None, repr=False)
    """The reply as a client library's object, for adapters that have no ``message``."""
    cached_tokens: int = 0
    """The part of ``input_tokens`` that was read from the prompt cache."""
    is_cut_off: bool = False
    """Whether the response reached the request's output limit."""
    is_counted: bool = True
    """False if the provider reported no usage, so the token counts are estimates."""


class LanguageModel(Protocol):
    """One model of one provider."""

    @property
    def model(self) -> str:
        """The provider's name for the model."""
        ...

    @property
    def price(self) -> Price:
        """The model's price."""
        ...

    @property
    def embeds(self) -> bool:
        """Whether this is an embedding model, which compares texts instead of generating them.

        Its evidence is a JSON list, and ``likenesses`` in the response gives the similarity of the first text to each
        other one. Empty texts are not sent and get null.
        """
        ...

    async def ask(self, question: Question) -> Reply:
        """Send a request, which is billed at most once. Raises ``NotAnswered`` on failure or timeout."""
        ...


@runtime_checkable
class ReasoningModel(Protocol):
    """A model that may spend ``reasoning_tokens`` in addition to a question's ``max_tokens``."""

    reasoning_tokens: int


@runtime_checkable
class KnowledgeModel(Protocol):
    """A model with sources of its own. ``knowledge`` is ``documents``, ``memory`` or empty."""

    knowledge: str


@runtime_checkable
class SelfHostedModel(Protocol):
    """A model that may run on the user's own server, whose context window is then a setting of that server."""

    is_self_hosted: bool


@runtime_checkable
class ToolCallingModel(Protocol):
    """A model whose adapter supports ``Question.tools``."""

    calls_tools: bool


class Guardrail(Protocol):
    """A content filter for model input and output."""

    async def objection(self, text: str, *, answer: bool) -> str:
        """Return why the text is blocked, or an empty string. Raises ``NotAnswered`` if the check fails."""
        ...
