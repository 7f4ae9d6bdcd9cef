"""Language models: they find words. Nothing is decided, planned or done by what they say."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from typing import Any, Protocol, runtime_checkable


@dataclass(frozen=True, slots=True)
class Price:
    """Of a million tokens, in US dollars, as it was on a day."""

    input: Decimal
    output: Decimal
    on: date
    question: Decimal = Decimal(0)
    """Of each question, beside its tokens."""

    def of(self, input_tokens: int, output_tokens: int) -> Decimal:
        """What a question with so many tokens costs."""
        return self.question + (self.input * input_tokens + self.output * output_tokens) / 1_000_000


@dataclass(frozen=True, slots=True)
class Question:
    """What a model is asked.

    ``system`` is ours. ``evidence`` is text of others: redacted and marked as such by whoever asks.
    """

    task: str
    """Name of the task: small letters, digits and hyphens."""
    system: str
    evidence: str
    schema: Mapping[str, Any]
    """JSON Schema of the answer: an object, without references and bounds, which some products refuse."""
    max_tokens: int
    """Of the answer."""
    seconds: float
    """Until when an answer is of use."""

    @property
    def input_tokens(self) -> int:
        """An estimate, rather too high: prose has three to four bytes a token, and hashes and numbers about two."""
        return (len(self.system.encode()) + len(self.evidence.encode()) + len(str(self.schema))) // 2


@dataclass(frozen=True, slots=True)
class Reply:
    """What a model answered: text that should be JSON after the question's schema, and may be anything."""

    text: str
    model: str
    input_tokens: int
    output_tokens: int
    cost: Decimal
    """In US dollars, by the model's price."""
    seconds: float
    sources: tuple[str, ...] = ()
    """Titles or addresses of documents that a product names for its answer."""
    incomplete: str = ""
    """The reason if the response was cut off or refused."""


class LanguageModel(Protocol):
    """One model of one product."""

    @property
    def model(self) -> str:
        """Its name there."""
        ...

    @property
    def price(self) -> Price:
        """What it costs."""
        ...

    @property
    def embeds(self) -> bool:
        """Whether it compares texts and writes none.

        Then the evidence is a JSON list, and the answer has ``likenesses`` of the first text to each of the others. An
        empty one is not sent, and its likeness is null.
        """
        ...

    async def ask(self, question: Question) -> Reply:
        """One question, one try, within the question's seconds. Raises ``NotAnswered``."""
        ...


@runtime_checkable
class ReasoningModel(Protocol):
    """A model that may spend ``reasoning_tokens`` in addition to a question's ``max_tokens``."""

    reasoning_tokens: int


class Guardrail(Protocol):
    """Reads what goes to a model, and what comes back."""

    async def objection(self, text: str, *, answer: bool) -> str:
        """Why the text may not pass; empty: it may. Raises ``NotAnswered`` where nobody can tell."""
        ...
