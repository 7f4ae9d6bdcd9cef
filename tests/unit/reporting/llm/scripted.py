"""A language model that answers what a test says, and an API server for what is spent."""

import random
from collections.abc import Awaitable, Callable
from datetime import date
from decimal import Decimal

from incident_commander._core.ports import Price, Question, Reply
from incident_commander._reporting.llm.budget import DEFAULT, Limits
from incident_commander._reporting.llm.ledger import CapReached, Ledger
from incident_commander._reporting.llm.task import Shape, Task
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import NotAnswered
from tests.unit.processes.gateway.harness import Bench, NoLogs, Yielding


class Word(Shape):
    word: str


SAY = Task("say", 1, "Say a word.", Word, max_tokens=100, seconds=10)


class Scripted:
    """Reads 1000 tokens and writes 100 for each answer."""

    embeds = False

    def __init__(self, *answers: str | NotAnswered, dollars: str = "1", model: str = "scripted") -> None:
        self.model = model
        self.price = Price(Decimal(dollars), Decimal(dollars), date(2026, 12, 22))
        self.answers = list(answers)
        self.asked: list[Question] = []

    async def ask(self, question: Question) -> Reply:
        self.asked.append(question)
        answer = self.answers.pop(0)
        if isinstance(answer, NotAnswered):
            raise answer
        return Reply(answer, self.model, 1000, 100, self.price.of(1000, 100), 0.5)


Tell = Callable[[CapReached], Awaitable[None]]


def ledger(limits: Limits = DEFAULT, bench: Bench | None = None, tell: Tell | None = None) -> Ledger:
    """Over a network on which others come in between."""
    bench = bench or Bench()
    cluster = Yielding(bench.api, NoLogs(), bench.audit, bench.faults, random.Random(1), "admin")
    return Ledger(cluster, bench.clock, OPERATOR_NAMESPACE, limits, tell)
