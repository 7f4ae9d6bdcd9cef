"""Whether the spending limits can fund one investigation."""

import math
from collections.abc import Iterator, Mapping
from decimal import Decimal

import structlog

from incident_agents._investigation.prompt import INVESTIGATE, INVESTIGATE_AND_FIX
from incident_commander._core.ports import LanguageModel
from incident_commander._processes.runtime.language_models import Configuration
from incident_commander._reporting.llm.allowance import ALLOWANCE_RATIO, MAX_ALLOWANCE
from incident_commander._reporting.llm.budget import Amount, Limits, Period
from incident_commander._reporting.llm.spending.estimates import ConversationUsage, get_reasoning_tokens

_TYPICAL_REQUESTS = 9
"""Six reads, a preview, a proposal and the answer."""
_TYPICAL_FIRST_PROMPT_TOKENS = 4000
_TYPICAL_OUTPUT_TOKENS = 500
_log = structlog.get_logger(__name__)


def find_funding_problems(config: Configuration) -> dict[str, tuple[str, str]]:
    """Return a message and advice for each investigating model that the limits cannot fund, by the model's name."""
    capable = [name for name, model in config.models.items() if INVESTIGATE.is_supported_by(model)]
    problems = {}
    for name in config.routes.get(INVESTIGATE.name, capable):
        needed = _estimate_investigation(config.models[name])
        message = f"{name}: a typical investigation needs a budget of ${needed.dollars:.2f} and {needed.tokens} tokens"
        if needed.dollars > MAX_ALLOWANCE.dollars:
            problems[name] = f"{message}, but none may spend more than ${MAX_ALLOWANCE.dollars}", "use a cheaper model"
        elif settings := list(_list_sufficient_settings(config.limits, needed)):
            problem = f"{message}, but gets only {ALLOWANCE_RATIO:.0%} of the tightest limit and may stop early"
            problems[name] = problem, f"set {', '.join(settings)}"
    return problems


def log_funding_problems(config: Configuration) -> None:
    """Log a warning for each investigating model that the limits cannot fund."""
    for message, advice in find_funding_problems(config).values():
        _log.warning("The spending limits cannot fund an investigation", problem=message, advice=advice)


def _estimate_investigation(model: LanguageModel) -> Amount:
    usage = ConversationUsage(
        price=model.price,
        input_tokens=_TYPICAL_FIRST_PROMPT_TOKENS,
        output_tokens=_TYPICAL_OUTPUT_TOKENS,
        output_limit=INVESTIGATE_AND_FIX.max_tokens + get_reasoning_tokens(model),
        cached_tokens=0,
        uses_cache=True,
    )
    return usage.forecast(_TYPICAL_REQUESTS)


def _list_sufficient_settings(limits: Limits, needed: Amount) -> Iterator[str]:
    """Yield each cap that is too low, with a rounded value that suffices."""
    dollars = Decimal(math.ceil(needed.dollars / ALLOWANCE_RATIO * 10)) / 10
    tokens = math.ceil(needed.tokens / ALLOWANCE_RATIO / 10_000) * 10_000
    accounts: dict[str, Mapping[Period, Amount]] = {"limits": limits.caps}
    accounts |= {f"limits.namespaces.{name}": caps for name, caps in limits.namespaces.items()}
    for path, caps in accounts.items():
        for period, cap in caps.items():
            if cap.dollars * ALLOWANCE_RATIO < needed.dollars:
                yield f"{path}.{period}.dollars to {dollars}"
            if cap.tokens * ALLOWANCE_RATIO < needed.tokens:
                yield f"{path}.{period}.tokens to {tokens}"
