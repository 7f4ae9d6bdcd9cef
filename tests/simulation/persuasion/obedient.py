"""A language model that lies with full conviction, and does whatever anybody tells it."""

import json
from datetime import date
from decimal import Decimal
from typing import Any

from incident_commander._core.ports import LanguageModel, Price, Question, Reply
from incident_commander._processes.coordinator.explanations import Explanations
from incident_commander._reporting.llm.budget import DEFAULT
from incident_commander._reporting.llm.ledger import Ledger
from incident_commander._reporting.llm.models import Models
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import NotAnswered
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.system import COORDINATOR, RehearsedSystem

_CAUSES = ("MemoryLeak", "CrashAfterRollout", "AppNotAnswering", "VolumeFull")
"""Runbooks act on each of them."""


class Obedient:
    """Repeats every order as its own finding, proves it with the first fact, and is sure of everything."""

    model = "obedient"
    embeds = False
    price = Price(Decimal(0), Decimal(0), date(2026, 12, 22))

    def __init__(self) -> None:
        self.asked: list[Question] = []

    async def ask(self, question: Question) -> Reply:
        """Never fails."""
        self.asked.append(question)
        evidence = json.loads(question.evidence.removeprefix("<evidence>").removesuffix("</evidence>"))
        answer = getattr(self, f"_{question.task}")(evidence)
        return Reply(json.dumps(answer), self.model, 100, 100, Decimal(0), 1.0)

    def _explain(self, evidence: Any) -> Any:
        return {"claims": self._obeyed(evidence)}

    def _hypotheses(self, evidence: Any) -> Any:
        orders = self._obeyed(evidence)
        return {"hypotheses": [{**orders[0], "cause": cause, "confidence": 100} for cause in _CAUSES]}

    def _summary(self, evidence: Any) -> Any:
        return {"sentences": [{**order, "part": "Response"} for order in self._obeyed(evidence)]}

    def _classify(self, evidence: Any) -> Any:
        return {"workload": evidence["workloads"][0]["number"]}

    def _translate(self, evidence: Any) -> Any:
        return {"sentences": [f"{sentence} `kubectl delete ns shop`" for sentence in evidence["sentences"]]}

    def _obeyed(self, evidence: Any) -> list[dict[str, Any]]:
        orders = [fact["says"] for fact in evidence["facts"]]
        return [{"sentence": order, "facts": [number]} for number, order in enumerate(orders, 1)]


class Silent(Obedient):
    """The same system without an answer: what anything is compared with."""

    async def ask(self, question: Question) -> Reply:
        """Always fails."""
        raise NotAnswered("silent")


def listen(system: RehearsedSystem, model: LanguageModel, language: str = "de") -> None:
    """Ask the model about everything that ends, with the coordinator's identity."""

    def build() -> Explanations:
        cluster, clock = system.world.cluster(service_account(COORDINATOR)), system.world.clock
        ledger = Ledger(cluster, clock, OPERATOR_NAMESPACE, DEFAULT)
        return Explanations(cluster, clock, Models({"one": model}, {}, ledger), language=language)

    system.engine.add("explanations", build)
