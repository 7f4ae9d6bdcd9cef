"""The maximum cost of one request, and the likely cost of a conversation."""

from dataclasses import dataclass

from incident_commander._core.ports import LanguageModel, Price, Question
from incident_commander._core.ports.language_model import ReasoningModel
from incident_commander._reporting.llm.budget import Amount

_TYPICAL_RESULT_TOKENS = 1000
_RESULT_FRAMING_TOKENS = 100
"""An upper bound on the tokens that a provider adds around one tool result."""


def get_reasoning_tokens(model: LanguageModel) -> int:
    """Return the tokens that the model's adapter adds to each output limit."""
    return model.reasoning_tokens if isinstance(model, ReasoningModel) else 0


def estimate_input_tokens(question: Question, model: LanguageModel) -> int:
    """Return a conservative size of the prompt. In a conversation, only the newest results have not been counted."""
    last = question.turns[-1] if question.turns else None
    if last is None or last.reply.model != model.model or not last.reply.input_tokens:
        return question.input_tokens
    results = sum(len(result.encode(errors="replace")) // 2 + _RESULT_FRAMING_TOKENS for result in last.results)
    return last.reply.input_tokens + last.reply.output_tokens + results


def compute_max_cost(price: Price, input_tokens: int, output_limit: int) -> Amount:
    """Return the cost of a request that misses the prompt cache and reaches its output limit."""
    dollars = max(price.of(input_tokens, output_limit, cache_writes=writes) for writes in (0, input_tokens))
    return Amount(dollars, input_tokens + output_limit)


@dataclass(frozen=True, slots=True)
class ConversationUsage:
    """The token counts that a conversation's next request is expected to have."""

    price: Price
    input_tokens: int
    output_tokens: int
    output_limit: int
    cached_tokens: int
    uses_cache: bool
    """Whether later requests are expected to read their predecessor's prompt from the cache."""

    def forecast(self, requests: int) -> Amount:
        """Return the budget that this many requests need: their likely cost, and the reservation for the last one."""
        total, prompt, cached = Amount(), self.input_tokens, self.cached_tokens
        for _ in range(requests - 1):
            reads = cached if self.uses_cache else 0
            total += Amount(
                self.price.of(prompt, self.output_tokens, reads, prompt - reads), prompt + self.output_tokens
            )
            cached, prompt = prompt, prompt + self.output_tokens + _TYPICAL_RESULT_TOKENS
        return total + compute_max_cost(self.price, prompt, self.output_limit)
