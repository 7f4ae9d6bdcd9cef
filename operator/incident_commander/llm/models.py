"""Which model is asked: the first of its task that is well, may be paid for, answers in time and keeps to the shape."""

from __future__ import annotations

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any, Generic

from pydantic import ValidationError

from incident_commander.api.explanation import Unanswered
from incident_commander.errors import NotAnswered
from incident_commander.llm.budget import Amount
from incident_commander.llm.facts import said
from incident_commander.llm.health import Health
from incident_commander.llm.ledger import Ledger
from incident_commander.llm.record import written
from incident_commander.llm.screening import Screening
from incident_commander.llm.task import Answer, Task
from incident_commander.ports import Guardrail, LanguageModel, Reply, Telemetry, Uncounted
from incident_commander.ports.language_model import ReasoningModel

MOST_ASKED = 4
"""Models that one question may go to. Each may take its time, and a process whose work takes minutes is restarted."""
_LAST_BEGUN = timedelta(seconds=150)
"""After so long nobody else is asked: slow models may take two minutes each."""
_NOBODY = "none"

_HARDEST = "explain"
_USUAL = 2000, 200
"""Tokens that are read and written for a question."""


class Result(enum.StrEnum):
    """What came of a question to one model."""

    ANSWERED = "Answered"
    FAILED = "Failed"
    MISSHAPEN = "Misshapen"
    BLOCKED = "Blocked"
    NOT_PAID = "NotPaid"


@dataclass(frozen=True, slots=True)
class Answered(Generic[Answer]):
    """An answer of the right shape, which may say anything, and how it came about."""

    answer: Answer
    reply: Reply
    name: str
    """Of the model in the settings."""
    vain: Sequence[Unanswered]
    """Who was asked before."""


class NobodyAnswered(NotAnswered):
    """No model had an answer of use; ``calls`` has what came of each. ``final``: to ask again is in vain."""

    def __init__(self, calls: Sequence[Unanswered], *, final: bool) -> None:
        super().__init__("; ".join(f"{call.model}: {call.why}" for call in calls))
        self.calls = calls
        self.final = final


class Models:
    """All that are configured. ``routes`` has for a task the names of its models, the first choice first."""

    def __init__(
        self,
        models: Mapping[str, LanguageModel],
        routes: Mapping[str, Sequence[str]],
        ledger: Ledger,
        guardrail: Guardrail | None = None,
        telemetry: Telemetry | None = None,
    ) -> None:
        self._models = models
        self._routes = routes
        self._ledger = ledger
        self._guardrail = guardrail
        self._telemetry = telemetry or Uncounted()
        self._health = Health()

    async def ask(
        self, task: Task[Answer], evidence: str, *, critical: bool, namespace: str | None = None
    ) -> Answered[Answer]:
        """Ask one after the other, for an Incident there. Raises ``NobodyAnswered`` and ``ClusterError``."""
        vain, began, screening = list[Unanswered](), self._ledger.now(), Screening(self._guardrail, task, evidence)
        incomplete = 0
        for name in self._health.ordered(self._route(task), began, task.seconds)[:MOST_ASKED]:
            if self._ledger.now() - began > _LAST_BEGUN:
                break
            tried = await self._try(self._models[name], screening, critical=critical, namespace=namespace or "")
            answer = None
            if tried.reply is not None:
                try:
                    answer = task.read(tried.reply.text)
                except ValidationError:
                    incomplete += bool(tried.reply.incomplete)
                    trouble = tried.reply.incomplete or "the answer is not of the shape that was asked for"
                    tried = replace(tried, result=Result.MISSHAPEN, trouble=trouble)
            self._note(task.name, name, tried)
            if answer is not None and tried.reply is not None:
                return Answered(answer, tried.reply, name, vain)
            vain.append(self._unanswered(task.prompt, name, tried))
            if tried.held_back:
                break
        raise NobodyAnswered(vain, final=screening.final or 0 < incomplete == len(vain))

    def knows(self, task: Task[Any]) -> bool:
        """Whether there is one to ask."""
        return bool(self._route(task))

    def dropped(self, task: str, model: str, claims: int) -> None:
        """So much of what a model answered was left out, since no evidence bears it."""
        name = next((name for name, one in self._models.items() if one.model == model), model)
        self._telemetry.claims_dropped(task, name, claims)

    def _route(self, task: Task[Any]) -> Sequence[str]:
        """Where nobody chose, what is easy goes to the cheapest first."""
        if task.name in self._routes:
            return self._routes[task.name]
        able = [name for name, one in self._models.items() if one.embeds == task.embeds]
        return able if task.name == _HARDEST else sorted(able, key=lambda name: self._models[name].price.of(*_USUAL))

    async def _try(self, model: LanguageModel, screening: Screening, *, critical: bool, namespace: str) -> _Try:
        reasoning = model.reasoning_tokens if isinstance(model, ReasoningModel) else 0
        most = screening.question.input_tokens, screening.question.max_tokens + reasoning
        estimate = Amount(model.price.of(*most), sum(most))
        try:
            aside = await self._ledger.set_aside(estimate, critical=critical, namespace=namespace)
        except NotAnswered as error:
            return _Try(Amount(), Result.NOT_PAID, trouble=str(error))
        if why := await screening.objection():
            await self._ledger.settle(aside, Amount())
            return _Try(Amount(), Result.BLOCKED, trouble=f"the evidence is not sent: {why}", held_back=True)
        try:
            reply = await model.ask(screening.question)
        except NotAnswered as error:
            tried = _Try(estimate if error.charged else Amount(), Result.FAILED, trouble=str(error))
        else:
            tried = _Try(Amount(reply.cost, reply.input_tokens + reply.output_tokens), Result.ANSWERED, reply)
        await self._ledger.settle(aside, tried.used)
        if tried.reply is not None and (why := await self._objection(tried.reply.text)):
            return _Try(tried.used, Result.BLOCKED, trouble=f"the answer is dropped: {why}")
        return tried

    async def _objection(self, text: str) -> str:
        """Of the guardrail to an answer. One that does not answer objects."""
        if self._guardrail is None:
            return ""
        try:
            return await self._guardrail.objection(text, answer=True)
        except NotAnswered as error:
            return f"the guardrail does not answer: {error}"

    def _unanswered(self, prompt: str, name: str, tried: _Try) -> Unanswered:
        """For the record."""
        return Unanswered(
            prompt=prompt,
            model=_NOBODY if tried.held_back else name,
            result=tried.result.value,
            why=said(tried.trouble),
            cost=written(tried.used.dollars),
            at=self._ledger.now(),
        )

    def _note(self, task: str, name: str, tried: _Try) -> None:
        """For the next question, and for the metrics."""
        reply, result = tried.reply, tried.result
        if tried.held_back:
            self._telemetry.model_asked(task, _NOBODY, result.value, None)
            return
        if result in (Result.FAILED, Result.MISSHAPEN):
            self._health.failed(name, self._ledger.now())
        elif reply is not None:
            self._health.answered(name, reply.seconds)
        self._telemetry.model_asked(task, name, result.value, reply.seconds if reply is not None else None)
        self._telemetry.model_paid(task, name, float(tried.used.dollars))
        if reply is not None:
            tokens = reply.input_tokens, reply.output_tokens
            able = [one for one in self._models.values() if one.embeds == self._models[name].embeds]
            dearest = max(one.price.of(*tokens) for one in able)
            self._telemetry.model_read(task, name, *tokens, saved=max(0.0, float(dearest - reply.cost)))


@dataclass(frozen=True, slots=True)
class _Try:
    """What came of one model."""

    used: Amount
    result: Result
    reply: Reply | None = None
    trouble: str = ""
    held_back: bool = False
    """The guardrail let nobody be asked."""
