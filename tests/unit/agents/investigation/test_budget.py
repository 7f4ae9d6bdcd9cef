"""The budget follows the reported usage, and its end is kept for the fix."""

import re
from dataclasses import replace
from datetime import date
from decimal import Decimal

import pytest
from structlog.testing import capture_logs

from incident_commander._core.ports import Price, Reply
from incident_commander._core.ports.language_model import ToolCall, ToolSpec
from incident_commander._processes.runtime.investigating import run_investigation
from incident_commander._processes.runtime.language_models import Configuration
from incident_commander._processes.runtime.model_checks.funding import find_funding_problems, log_funding_problems
from incident_commander._reporting.llm.budget import DEFAULT, Amount, Limits, Period
from incident_commander.api.investigation import MAX_STEPS, ToolStatus
from tests.unit.agents.investigation.harness import ANSWER, READ, open_scope

SMALL = replace(DEFAULT, caps={Period.HOUR: Amount(Decimal(1), 500_000)})


class Fixes:
    specs = tuple(ToolSpec(name, "", {"type": "object"}) for name in ("preview_fix", "propose_fix"))
    briefing, submitted, advice = {}, None, None

    async def call(self, name, arguments):
        self.submitted = "fix" if name == "propose_fix" else None
        return ToolStatus.OK, {}


class CuriousModel:
    """Reads until it is stopped, and then proposes a fix. Each turn adds 1,500 tokens."""

    model, embeds, calls_tools, reasoning_tokens = "curious", False, True, 2048

    def __init__(self, dollars, *, caches):
        cache = {"cache_read": Decimal(dollars) / 20, "cache_write": Decimal(dollars) * 5 / 4} if caches else {}
        self.price = Price(Decimal(dollars), Decimal(dollars) * 5, date(2026, 1, 1), **cache)
        self.reads, self.remaining = 0, [("preview_fix", {}), ("propose_fix", {}), ANSWER]

    async def ask(self, question):
        results = "".join(result for turn in question.turns for result in turn.results)
        if "Call answer" in results:
            call = ANSWER
        elif "no more reads" in results:
            call = self.remaining.pop(0)
        else:
            call = ("read_logs", {"contains": str(self.reads)}) if self.reads else READ
            self.reads += 1
        prompt = 4000 + 1500 * len(question.turns)
        cached = prompt - 1500 if question.turns and self.price.cache_read else 0
        cost = self.price.of(prompt, 500, cached, prompt - cached)
        return Reply("", self.model, prompt, 500, cost, 0.1, calls=(ToolCall("id", *call),), cached_tokens=cached)


def configure(model, limits=DEFAULT):
    return Configuration({"main": model}, {}, limits)


@pytest.mark.parametrize(("dollars", "caches", "min_reads"), [(2, False, 8), (4, True, 6), (4, False, 3)])
async def test_a_small_budget_ends_with_a_proposal_and_an_answer(dollars, caches, min_reads):
    model = CuriousModel(dollars, caches=caches)
    transcript = await run_investigation(
        configure(model, SMALL), await open_scope(), "Why?", lambda _: None, fixes=Fixes()
    )
    result = transcript.investigation
    assert (result.fix_proposal, bool(result.cause)) == ("fix", True)
    assert model.reads >= min_reads
    assert Decimal(result.cost) <= Decimal("0.40")


@pytest.mark.parametrize("caches", [True, False])
async def test_the_default_budget_lets_a_large_model_use_every_read(caches):
    model = CuriousModel(4, caches=caches)
    transcript = await run_investigation(configure(model), await open_scope(), "Why?", lambda _: None, fixes=Fixes())
    result = transcript.investigation
    assert (len(result.steps), result.fix_proposal, result.partial) == (1 + MAX_STEPS + 2, "fix", "")


async def test_the_advised_limit_funds_an_investigation():
    model = CuriousModel(10, caches=True)
    dollars = re.search(r"limits.hour.dollars to ([0-9.]+)", find_funding_problems(configure(model, SMALL))["main"][1])[
        1
    ]
    config = configure(model, replace(DEFAULT, caps={Period.HOUR: Amount(Decimal(dollars), 500_000)}))
    transcript = await run_investigation(config, await open_scope(), "Why?", lambda _: None, fixes=Fixes())
    assert (find_funding_problems(config), transcript.investigation.fix_proposal) == ({}, "fix")
    assert model.reads >= 6


@pytest.mark.parametrize(
    ("dollars", "limits", "advice"),
    [
        (0, Limits(DEFAULT.caps, 0, {"shop": {Period.DAY: Amount(Decimal(1), 9)}}), "namespaces.shop.day.tokens to"),
        (100, DEFAULT, "^use a cheaper model"),
    ],
)
def test_the_start_up_warning_names_other_limits(dollars, limits, advice):
    with capture_logs() as logs:
        log_funding_problems(configure(CuriousModel(dollars, caches=True), limits))
    assert re.search(advice, logs[0]["advice"])
