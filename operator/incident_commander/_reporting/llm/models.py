"""Model routing with fallback on failures, timeouts, spending caps and invalid responses."""

import enum
import json
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Any

from pydantic import ValidationError

from incident_commander._core.ports import Guardrail, LanguageModel, NullTelemetry, Reply, Telemetry
from incident_commander._core.ports.language_model import ToolSpec, Turn
from incident_commander._reporting.llm.allowance import Allowance
from incident_commander._reporting.llm.budget import Amount
from incident_commander._reporting.llm.facts import sanitise_text
from incident_commander._reporting.llm.health import Health
from incident_commander._reporting.llm.ledger import Ledger
from incident_commander._reporting.llm.record import format_dollars
from incident_commander._reporting.llm.screening import Screening
from incident_commander._reporting.llm.spending.estimates import (
    ConversationUsage,
    compute_max_cost,
    estimate_input_tokens,
    get_reasoning_tokens,
)
from incident_commander._reporting.llm.task import Shape, Task
from incident_commander.api.explanation import Unanswered
from incident_commander.errors import ModelFailure, NotAnswered

MAX_MODELS_TRIED = 4
"""Maximum models tried per request, because a reconcile that runs too long fails the liveness probe."""
_FALLBACK_DEADLINE = timedelta(seconds=150)
"""No further model is tried after this time. Each can take two minutes."""
_RETRY_DELAYS_SECONDS = (1, 2, 4, 8, 16, 32)
"""The backoff after transient failures, unless the provider requests a delay."""
_MAX_OUTPUT_FACTOR = 4
"""After a cut-off, the output limit is doubled up to this multiple."""
_NO_MODEL = "none"

_HARDEST = "explain"
_TYPICAL_TOKENS = 2000, 200
"""Typical input and output token counts, for comparing prices."""


class Result(enum.StrEnum):
    """The result of a request to one model."""

    ANSWERED = "Answered"
    FAILED = "Failed"
    MISSHAPEN = "Misshapen"
    BLOCKED = "Blocked"
    NOT_PAID = "NotPaid"


@dataclass(frozen=True, slots=True)
class Answered[Answer: Shape]:
    """A response that matches the schema but whose content is not yet validated."""

    response: Answer
    reply: Reply
    name: str
    """The model's name in the settings."""
    failed_attempts: Sequence[Unanswered]
    """Earlier failed attempts."""


class AllModelsFailed(NotAnswered):
    """No model returned a usable response. ``calls`` lists the attempts; ``final`` means that retrying is futile."""

    def __init__(self, calls: Sequence[Unanswered], *, final: bool, failure: ModelFailure = ModelFailure.OTHER) -> None:
        super().__init__("; ".join(dict.fromkeys(f"{call.model}: {call.why}" for call in calls)), failure=failure)
        self.calls = calls
        self.final = final


class Models:
    """The configured models. ``routes`` maps each task to model names in order of preference.

    With ``sleep``, rate limits and server errors are retried. Each retry is reserved and settled like any request.
    """

    def __init__(
        self,
        models: Mapping[str, LanguageModel],
        routes: Mapping[str, Sequence[str]],
        ledger: Ledger | Allowance,
        guardrail: Guardrail | None = None,
        telemetry: Telemetry | None = None,
        sleep: Callable[[float], Awaitable[None]] | None = None,
    ) -> None:
        self._sleep = sleep
        self._output_factors: dict[str, int] = {}
        """The multiple of the output limit that each model has needed in conversations."""
        self._models = models
        self._routes = routes
        self._ledger = ledger
        self._guardrail = guardrail
        self._telemetry = telemetry or NullTelemetry()
        self._health = Health()

    async def query[Answer: Shape](
        self, task: Task[Answer], evidence: str, *, critical: bool, namespace: str | None = None
    ) -> Answered[Answer]:
        """Try the task's models in turn until one succeeds. Raises ``AllModelsFailed`` or ``ClusterError``."""
        screening = Screening(self._guardrail, task, evidence)
        deadline = self._ledger.now() + timedelta(seconds=task.seconds)
        request = _Request(task, screening, deadline, critical, namespace or "")
        return Answered(*await self._try_models(request, task.read))

    async def converse(
        self,
        task: Task[Any],
        evidence: str,
        tools: Sequence[ToolSpec],
        turns: Sequence[Turn],
        deadline: datetime | None = None,
    ) -> Reply:
        """Return the next reply in a conversation with tools. Raises ``AllModelsFailed`` or ``ClusterError``.

        No retry starts after ``deadline``, which defaults to the task's timeout.
        """
        screening = Screening(self._guardrail, task, evidence)
        screening.question = replace(screening.question, tools=tuple(tools), turns=tuple(turns))
        deadline = deadline or self._ledger.now() + timedelta(seconds=task.seconds)
        return (await self._try_models(_Request(task, screening, deadline), str))[1]

    def measure_usage(self, task: Task[Any], turns: Sequence[Turn]) -> ConversationUsage:
        """Return what the next request of a conversation is expected to use, by the usage reported for its turns."""
        last = turns[-1].reply
        route = self._health.ordered(self._route(task), self._ledger.now(), task.seconds)
        model = self._models[next((name for name in route if self._models[name].model == last.model), route[0])]
        return ConversationUsage(
            price=model.price,
            input_tokens=estimate_input_tokens(replace(task.question(""), turns=tuple(turns)), model),
            output_tokens=sum(turn.reply.output_tokens for turn in turns) // len(turns),
            output_limit=task.max_tokens + get_reasoning_tokens(model),
            cached_tokens=last.input_tokens,
            uses_cache=last.cached_tokens > 0 or len(turns) == 1,
        )

    async def _try_models[Parsed](
        self, request: _Request, parse: Callable[[str], Parsed]
    ) -> tuple[Parsed, Reply, str, list[Unanswered]]:
        """Return the first response that parses, with its reply, its model's name and the failures before it.

        Another model is preferred to waiting, so transient failures are retried only after all models have failed.
        """
        began, delays = self._ledger.now(), iter(_RETRY_DELAYS_SECONDS)
        names = self._health.ordered(self._route(request.task), began, request.task.seconds)[:MAX_MODELS_TRIED]
        while names:
            transient: dict[str, _Attempt] = {}
            for name in names:
                if self._ledger.now() - began > _FALLBACK_DEADLINE:
                    break
                answer, attempt = await self._try_output_limits(request, name, parse, began)
                if answer is not None and attempt.reply is not None:
                    return answer, attempt.reply, name, self._list_failures(request)
                if attempt.blocked:
                    transient.clear()
                    break
                if attempt.failure is ModelFailure.TRANSIENT:
                    transient[name] = attempt
            names = await self._wait_for_retry(transient, next(delays, None), request.deadline)
        attempts = [attempt for _, attempt in request.failures]
        are_incomplete = bool(attempts) and all(attempt.reply and attempt.reply.incomplete for attempt in attempts)
        raise AllModelsFailed(
            self._list_failures(request),
            final=request.screening.final or are_incomplete,
            failure=attempts[-1].failure if attempts else ModelFailure.OTHER,
        )

    async def _wait_for_retry(
        self, transient: Mapping[str, _Attempt], backoff: float | None, deadline: datetime
    ) -> list[str]:
        """Sleep until a model may be retried, and return the models that may. Return none if no retry is possible."""
        if self._sleep is None or backoff is None:
            return []
        remaining = min(deadline - self._ledger.now(), _FALLBACK_DEADLINE).total_seconds()
        delays = {name: max(backoff, attempt.retry_after or 0) for name, attempt in transient.items()}
        shortest = min(delays.values(), default=remaining)
        if shortest >= remaining:
            return []
        await self._sleep(shortest)
        return [name for name, delay in delays.items() if delay == shortest]

    async def _try_output_limits[Parsed](
        self, request: _Request, name: str, parse: Callable[[str], Parsed], began: datetime
    ) -> tuple[Parsed | None, _Attempt]:
        """Query one model, and repeat the request with a higher output limit while the response is cut off."""
        task = request.task
        factor = self._output_factors.get(name, 1) if task.uses_tools else 1
        answer, attempt = await self._try_and_parse(request, name, parse, factor)
        if attempt.result is Result.NOT_PAID and factor > 1:  # The usual limit may still be affordable.
            return await self._try_and_parse(request, name, parse, 1)
        while attempt.reply and attempt.reply.is_cut_off and (answer is None or task.uses_tools):
            if factor >= _MAX_OUTPUT_FACTOR or self._ledger.now() > min(request.deadline, began + _FALLBACK_DEADLINE):
                break
            factor *= 2
            new_answer, new_attempt = await self._try_and_parse(request, name, parse, factor)
            if new_attempt.reply is None:
                return (answer, attempt) if new_attempt.failure is not ModelFailure.TRANSIENT else (None, new_attempt)
            answer, attempt = new_answer, new_attempt
            if task.uses_tools:
                self._output_factors[name] = factor
        return answer, attempt

    async def _try_and_parse[Parsed](
        self, request: _Request, name: str, parse: Callable[[str], Parsed], output_factor: int
    ) -> tuple[Parsed | None, _Attempt]:
        """Send one request, parse its response and record the outcome."""
        attempt, answer = await self._try_model(self._models[name], request, output_factor), None
        if attempt.reply is not None:
            try:
                answer = parse(attempt.reply.text)
            except ValidationError:
                problem = attempt.reply.incomplete or "the response does not match the requested schema"
                attempt = replace(attempt, result=Result.MISSHAPEN, problem=problem)
        self._record_attempt(request.task.name, name, attempt)
        if answer is None:
            request.failures.append((name, attempt))
        return answer, attempt

    def _list_failures(self, request: _Request) -> list[Unanswered]:
        return [self._build_failure(request.task.prompt, name, attempt) for name, attempt in request.failures]

    def has_model_for(self, task: Task[Any]) -> bool:
        """Return True if a model is configured for the task."""
        return bool(self._route(task))

    def dropped(self, task: str, model: str, claims: int) -> None:
        """Record the number of unsupported claims dropped from a response."""
        name = next((name for name, candidate in self._models.items() if candidate.model == model), model)
        self._telemetry.claims_dropped(task, name, claims)

    def _route(self, task: Task[Any]) -> Sequence[str]:
        """Return the models for a task. Without a configured route, simple tasks use the cheapest first."""
        if task.name in self._routes:
            return self._routes[task.name]
        capable = [name for name, model in self._models.items() if task.is_supported_by(model)]
        return (
            capable
            if task.name == _HARDEST or task.uses_tools
            else sorted(capable, key=lambda name: self._models[name].price.of(*_TYPICAL_TOKENS))
        )

    async def _try_model(self, model: LanguageModel, request: _Request, output_factor: int) -> _Attempt:
        """Reserve budget, check the request against the guardrail and send it to one model."""
        screening, namespace, reasoning = request.screening, request.namespace, get_reasoning_tokens(model)
        output_limit = (screening.question.max_tokens + reasoning) * output_factor
        estimate = compute_max_cost(model.price, estimate_input_tokens(screening.question, model), output_limit)
        try:
            reservation = await self._ledger.reserve(estimate, critical=request.critical, namespace=namespace)
        except NotAnswered as error:
            return _Attempt(Amount(), Result.NOT_PAID, problem=str(error))
        if reason := await screening.objection():
            await self._ledger.settle(reservation, Amount())
            return _Attempt(Amount(), Result.BLOCKED, problem=f"the evidence is not sent: {reason}", blocked=True)
        try:
            reply = await model.ask(
                replace(screening.question, namespace=namespace, max_tokens=output_limit - reasoning)
            )
        except NotAnswered as error:
            used = estimate if error.charged else Amount()
            attempt = _Attempt(
                used, Result.FAILED, problem=str(error), failure=error.failure, retry_after=error.retry_after
            )
        else:
            attempt = _Attempt(Amount(reply.cost, reply.input_tokens + reply.output_tokens), Result.ANSWERED, reply)
        await self._ledger.settle(reservation, attempt.used)
        if attempt.reply is not None and (reason := await self._screen_response(attempt.reply)):
            return _Attempt(attempt.used, Result.BLOCKED, problem=f"the answer is dropped: {reason}")
        return attempt

    async def _screen_response(self, reply: Reply) -> str:
        """Return why the guardrail blocks a response, or an empty string. An unavailable guardrail blocks it."""
        if self._guardrail is None:
            return ""
        text = reply.text + "".join(json.dumps(call.arguments, ensure_ascii=False) for call in reply.calls)
        try:
            return await self._guardrail.objection(text, answer=True)
        except NotAnswered as error:
            return f"the guardrail is unavailable: {error}"

    def _build_failure(self, prompt: str, name: str, attempt: _Attempt) -> Unanswered:
        """Build the status record of a failed attempt."""
        return Unanswered(
            prompt=prompt,
            model=_NO_MODEL if attempt.blocked else name,
            result=attempt.result.value,
            why=sanitise_text(attempt.problem),
            cost=format_dollars(attempt.used.dollars),
            at=self._ledger.now(),
        )

    def _record_attempt(self, task: str, name: str, attempt: _Attempt) -> None:
        """Update model health and metrics after an attempt."""
        reply, result = attempt.reply, attempt.result
        if attempt.blocked:
            self._telemetry.model_asked(task, _NO_MODEL, result.value, None)
            return
        if result in (Result.FAILED, Result.MISSHAPEN):
            self._health.failed(name, self._ledger.now())
        elif reply is not None:
            self._health.record_success(name, reply.seconds)
        self._telemetry.model_asked(task, name, result.value, reply.seconds if reply is not None else None)
        self._telemetry.model_paid(task, name, float(attempt.used.dollars))
        if reply is not None:
            tokens = reply.input_tokens, reply.output_tokens
            comparable = [model for model in self._models.values() if model.embeds == self._models[name].embeds]
            max_cost = max(model.price.of(*tokens) for model in comparable)
            self._telemetry.model_read(task, name, *tokens, saved=max(0.0, float(max_cost - reply.cost)))


@dataclass(frozen=True, slots=True)
class _Attempt:
    """The outcome of trying one model."""

    used: Amount
    result: Result
    reply: Reply | None = None
    problem: str = ""
    blocked: bool = False
    """Whether the guardrail blocked the request before it was sent."""
    failure: ModelFailure = ModelFailure.OTHER
    retry_after: float | None = None


@dataclass(frozen=True, slots=True)
class _Request:
    """One request on its way through the models and their retries."""

    task: Task[Any]
    screening: Screening
    deadline: datetime
    """No retry starts after this time."""
    critical: bool = False
    namespace: str = ""
    failures: list[tuple[str, _Attempt]] = field(default_factory=list)
    """The failed attempts, each with its model's name."""
