"""The tool-calling loop. It ends with a transcript however the model behaves."""

import asyncio
import json
from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import timedelta
from functools import cache
from typing import Any, Protocol

from pydantic import ValidationError

from incident_agents._diagnosis.verdict import Verdict
from incident_agents._investigation.assessment import assess_row
from incident_agents._investigation.briefing import build_briefing
from incident_agents._investigation.checks import SYMPTOMS_ID, check_answer, complete_transcript
from incident_agents._investigation.confidential import WITHHELD_ERROR, restrict_answer, restrict_fix_call
from incident_agents._investigation.connections import connect_to_symptoms
from incident_agents._investigation.context import build_context, list_engine_objects, list_suspects
from incident_agents._investigation.prompt import INVESTIGATE, INVESTIGATE_AND_FIX, Answer
from incident_agents._investigation.refresh import refresh_scope
from incident_agents._investigation.scope import Scope, format_moment
from incident_agents._investigation.screening import disarm
from incident_agents._investigation.tools import TOOLS
from incident_agents._investigation.tools.support.changes import list_entries
from incident_agents._investigation.tools.support.shared import CONTENT_FIELD, list_shared_entries, read_shared_changes
from incident_agents._investigation.tools.tool import Tool, describe_invalid
from incident_commander._core.ports import Reply
from incident_commander._core.ports.language_model import ToolCall, ToolSpec, Turn
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.outbound import map_text
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.llm.allowance import Allowance
from incident_commander._reporting.llm.models import AllModelsFailed, Models
from incident_commander._reporting.llm.record import format_dollars
from incident_commander._reporting.llm.spending.estimates import ConversationUsage
from incident_commander._reporting.llm.task import build_schema
from incident_commander.api.certainty import (
    describe_certainty,
)
from incident_commander.api.investigation import (
    MAX_FIX_STEPS,
    MAX_STEPS,
    FixAdvice,
    Investigation,
    RowState,
    ToolStatus,
    ToolStep,
    Transcript,
)
from incident_commander.errors import Forbidden

TIMEOUT_SECONDS = 210.0
_ANSWER_AFTER_RATIO = 2 / 3
_MAX_WASTED_CALLS = 3
_MAX_ANSWERS = 2
_ANSWER = "answer"
_ANSWER_NOW = "\nNo more tools are available. Call answer with what you have found."
_FIX_NOW = "\nThe budget allows no more reads. Preview and propose a fix now, or answer."
_NO_FIX_TOOLS = "none: only an automatic investigation has them, and only if the policy and the Incident allow a fix"
_REQUESTS_TO_FIX = 3
"""The requests that preview a fix, propose it and answer."""
_OMITTED_KEYWORDS = ("$defs", "$ref", "title", "default", "maxLength", "maxProperties", "format")
_BLOCKED = "A content filter withheld this result."
_SHARED_TOOL = Tool(read_shared_changes)


class FixSession(Protocol):
    """The tools with which an unattended investigation proposes a fix, and their outcome."""

    specs: tuple[ToolSpec, ...]
    briefing: dict[str, Any]
    submitted: str | None
    advice: FixAdvice | None

    async def call(self, name: str, arguments: Mapping[str, Any]) -> tuple[ToolStatus, dict[str, Any]]:
        """Run one of ``specs``, and return its redacted result."""
        ...


async def investigate(
    scope: Scope,
    question: str,
    models: Models,
    allowance: Allowance,
    on_step: Callable[[ToolStep], None] = lambda _: None,
    *,
    seconds: float | None = None,
    fixes: FixSession | None = None,
) -> Transcript:
    """Let a model answer the question with the tools, and check its answer. ``models`` spends from ``allowance``."""
    seconds = seconds or TIMEOUT_SECONDS
    conversation = _Conversation(scope, redact_and_truncate(question, 1000), models, allowance, on_step, seconds, fixes)
    try:
        async with asyncio.timeout(seconds):
            await conversation.run()
    except TimeoutError:
        conversation.partial = f"the time limit of {seconds:g} s was reached"
    except AllModelsFailed as error:
        # A provider's error can repeat the request.
        message = WITHHELD_ERROR if conversation.is_confidential else disarm(str(error))
        conversation.partial = message or "no model is configured for the task investigate"
    finally:
        conversation.close()
    return conversation.build_transcript()


@cache
def list_tool_specs() -> tuple[ToolSpec, ...]:
    """Return the tools' specifications, with ``answer`` last."""
    answer = ToolSpec(_ANSWER, "Give the final answer.", build_schema(Answer))
    return tuple(map(_simplify_spec, (*map(_build_spec, TOOLS.values()), answer)))


def _build_spec(tool: Tool) -> ToolSpec:
    return ToolSpec(tool.name, tool.description, tool.arguments.model_json_schema())


def _simplify_spec(spec: ToolSpec) -> ToolSpec:
    """Remove references, nullable types and bounds, which some providers reject. Arguments are validated anyway."""

    def simplify(schema: Mapping[str, Any]) -> dict[str, Any]:
        variants = [variant for variant in schema.get("anyOf", [{}]) if variant.get("type") != "null"]
        node = {key: value for key, value in schema.items() if key != "anyOf"}
        node |= variants[0] if len(variants) == 1 else {"anyOf": list(map(simplify, variants))}
        if "$ref" in node:
            node = spec.schema["$defs"][node["$ref"].rpartition("/")[2]] | node
        if "properties" in node:
            node["properties"] = {name: simplify(child) for name, child in node["properties"].items()}
        node |= {
            key: simplify(node[key]) for key in ("items", "additionalProperties") if isinstance(node.get(key), dict)
        }
        return {key: value for key, value in node.items() if key not in _OMITTED_KEYWORDS}

    return replace(spec, schema=simplify(spec.schema))


class _Conversation:
    def __init__(
        self,
        scope: Scope,
        question: str,
        models: Models,
        allowance: Allowance,
        on_step: Callable[[ToolStep], None],
        seconds: float,
        fixes: FixSession | None,
    ) -> None:
        task = INVESTIGATE_AND_FIX if fixes else INVESTIGATE
        self._task = replace(task, seconds=task.seconds * max(1, seconds / TIMEOUT_SECONDS))
        self._seconds, self._fixes = seconds, fixes
        shared = [_SHARED_TOOL] if list_shared_entries(scope) else []
        self._readers = TOOLS | {tool.name: tool for tool in shared}
        optional = (*(fixes.specs if fixes else ()), *map(_build_spec, shared))
        self._tools = (*map(_simplify_spec, optional), *list_tool_specs())
        self.is_confidential = False
        """Whether the model has received a shared object's content, so that none of its text may be stored."""
        self._max_steps = MAX_STEPS + (MAX_FIX_STEPS if fixes else 0)
        self._scope, self._question, self._on_step = scope, question, on_step
        self._current = scope
        """The scope that the tools read. The answer still explains the symptoms of the original one."""
        self._models, self._allowance = models, allowance
        self._started = allowance.now()
        self._explains = connect_to_symptoms(scope)
        self._context, self._suspects = build_context(scope, self._explains), list_suspects(scope)
        self._steps: list[ToolStep] = []
        self._results: dict[str, list[dict[str, Any]]] = {}
        self._seen: dict[str, str] = {}
        self._wasted = self._answers = self._earlier_reads = 0
        self._answer: Answer | None = None
        self._has_claims = self._is_done = self._are_reads_closed = False
        self._model = self.partial = ""

    async def run(self) -> None:
        """Converse until the model answers. After a limit is reached, it has two turns to do so."""
        scope, turns = self._scope, list[Turn]()
        symptoms = await self._run_tool(ToolCall(SYMPTOMS_ID, "list_symptoms", {}))
        opening = {
            "question": self._question,
            "target": scope.scrubber.scrub(str(scope.case.evidence.target or "")),
            "incident": _describe_incident(scope),
            "readable": f"{format_moment(scope.start)} to {format_moment(scope.end)}",
            "engine": _describe_verdict(scope),
            "symptoms": json.loads(symptoms),
            **scope.scrubber.scrub(build_briefing(scope.incident)),
            **(self._fixes.briefing if self._fixes else {"fixTools": _NO_FIX_TOOLS}),
        }
        last_turns = _MAX_ANSWERS
        while last_turns and not self._is_done:
            last_turns -= bool(self.partial)
            self.is_confidential = self._has_read_shared()
            reply = await self._request(json.dumps(opening, ensure_ascii=False), turns)
            self._model = reply.model
            news = await self._refresh() if any(call.name != _ANSWER for call in reply.calls) else ""
            results = [await self._respond(call) for call in reply.calls] or [self._respond_to_text(reply.text)]
            if not self._is_done:
                results[-1] += news
                usage = self._models.measure_usage(self._task, [*turns, Turn(reply, tuple(results))])
                self.partial = self.partial or self._find_limit(reply, usage)
                self._are_reads_closed |= self._needs_budget_for_fix(usage)
                results[-1] += self._get_limit_notice()
                turns.append(Turn(reply, tuple(results)))

    def _has_read_shared(self) -> bool:
        return any(step.tool == _SHARED_TOOL.name and step.rows for step in self._steps)

    async def _refresh(self) -> str:
        """Let the tools see a fix that was applied or undone meanwhile, and return the notice about it, if any."""
        if (refreshed := await refresh_scope(self._current)) is None:
            return ""
        self.close()
        self._current, notice = refreshed
        self._context = build_context(self._current, self._explains)
        self._earlier_reads += len(self._seen)
        self._seen.clear()
        return notice

    def close(self) -> None:
        """Release the evidence that was collected during the conversation."""
        if self._current is not self._scope:
            self._current.case.close()

    def _get_limit_notice(self) -> str:
        if self.partial:
            return _ANSWER_NOW
        return _FIX_NOW if self._are_reads_closed and self._may_propose() else ""

    def _may_propose(self) -> bool:
        return self._fixes is not None and self._fixes.submitted is None

    def _needs_budget_for_fix(self, usage: ConversationUsage) -> bool:
        """Return True if another read would leave too little to propose a fix."""
        return self._may_propose() and not self._allowance.covers(usage.forecast(1 + _REQUESTS_TO_FIX))

    async def _request(self, opening: str, turns: list[Turn]) -> Reply:
        """Request the next reply. One blocked log line must not end the investigation, so its result is withheld."""
        tools = self._tools  # Providers sign reasoning together with the tools and all earlier messages.
        deadline = self._started + timedelta(seconds=self._seconds)
        try:
            return await self._models.converse(self._task, opening, tools, turns, deadline)
        except AllModelsFailed as error:
            if not (error.final and turns):
                raise
        turns[-1] = replace(turns[-1], results=(_BLOCKED + self._get_limit_notice(),) * len(turns[-1].results))
        return await self._models.converse(self._task, opening, tools, turns, deadline)

    def _find_limit(self, reply: Reply, usage: ConversationUsage) -> str:
        """Return why the model must answer now, or an empty string."""
        if len(self._steps) > self._max_steps:
            return f"the limit of {self._max_steps} tool calls was reached"
        if self._wasted >= _MAX_WASTED_CALLS:
            return (
                "" if self.is_confidential else reply.incomplete
            ) or "the model repeated itself or did not use the tools"
        if (self._allowance.now() - self._started).total_seconds() > self._seconds * _ANSWER_AFTER_RATIO:
            return "the time limit was nearly reached"
        if self._may_propose() and self._steps[-1].tool not in self._readers:
            return ""  # A previewed fix is worth more than the answer. The allowance still bounds every request.
        return "" if self._allowance.covers(usage.forecast(2)) else "the budget was nearly spent"

    async def _respond(self, call: ToolCall) -> str:
        if call.name == _ANSWER:
            try:
                return self._take_answer(Answer.model_validate(call.arguments))
            except ValidationError as error:
                return self._refuse(describe_invalid(error))
        if self._is_done or self.partial or len(self._steps) > self._max_steps:
            return self._refuse("no more tool calls are allowed")
        names = [tool.name for tool in self._tools[:-1]]
        if call.name not in names or call.arguments is None:
            return self._refuse(f"call one of {', '.join(names)} or {_ANSWER}, with a JSON object")
        if self._fixes and call.name not in self._readers:
            return await self._run_fix_tool(self._fixes, call.name, call.arguments)
        if self.is_confidential and call.name != _SHARED_TOOL.name:  # A query can make a row repeat its arguments.
            return self._refuse("no other reads are allowed after a shared object; propose a revert or answer")
        if self._earlier_reads + len(self._seen) > MAX_STEPS or self._are_reads_closed:
            return self._refuse("no more reads are allowed; propose a fix or answer")
        return await self._run_tool(call)

    async def _run_fix_tool(self, fixes: FixSession, name: str, arguments: Mapping[str, Any]) -> str:
        if self.is_confidential:
            try:
                arguments = restrict_fix_call(name, arguments, list_entries(self._current))
            except Forbidden as error:
                return self._refuse(str(error))
        return self._record_step(name, arguments, *await fixes.call(name, arguments))

    def _record_step(self, tool: str, arguments: Mapping[str, Any], status: ToolStatus, result: dict[str, Any]) -> str:
        """Report a tool call, and return its result as the model receives it."""
        text, rows = json.dumps(result, ensure_ascii=False, separators=(",", ":")), len(result.get("rows", ()))
        shown = disarm(self._scope.scrubber.scrub(", ".join(f"{name}: {value}" for name, value in arguments.items())))
        step = ToolStep(
            id=f"R{len(self._steps)}",
            tool=tool,
            arguments=shown[:256],
            status=status,
            rows=rows,
            bytes=None if tool == _SHARED_TOOL.name else len(text.encode(errors="replace")),
            refusal=_describe_refusals(result) if tool == "preview_fix" else None,
        )
        self._steps.append(step)
        self._on_step(step)
        return text

    def _respond_to_text(self, text: str) -> str:
        try:
            return self._take_answer(INVESTIGATE.read(text))
        except ValidationError:
            return self._refuse(f"text is not shown to the user; call a tool or {_ANSWER}")

    def _refuse(self, reason: str) -> str:
        self._wasted += 1
        return f"Refused: {reason}."

    async def _run_tool(self, call: ToolCall) -> str:
        arguments = {name: value for name, value in sorted((call.arguments or {}).items()) if value not in (None, "")}
        key = f"{call.name} {arguments}"
        if key in self._seen:
            return self._refuse(f"{self._seen[key]} is the result of this call")
        result_id = self._seen[key] = f"R{len(self._steps)}"
        result = await self._readers[call.name].call(self._current, result_id, arguments)
        if result.status is ToolStatus.FAILED and f"{key} failed" not in self._seen:  # A timeout may not recur.
            self._seen[f"{key} failed"] = self._seen.pop(key)
        rows = [{"id": f"{result_id}.{number}", **row.to_json()} for number, row in enumerate(result.rows, 1)]
        assessed = await asyncio.to_thread(lambda: [(row, assess_row(row, self._context)) for row in rows])
        private = (CONTENT_FIELD,) if call.name == _SHARED_TOOL.name else ()
        self._results[result_id] = [
            {**{field: row[field] for field in row if field not in private}, "assessment": assessment.to_json()}
            for row, assessment in assessed
        ]
        marked = [row if a.state is RowState.NEUTRAL else {**row, "state": a.state} for row, a in assessed]
        shown = {} if self.is_confidential else arguments
        return self._record_step(call.name, shown, result.status, {**result.to_json(), "rows": marked})

    def _take_answer(self, answer: Answer) -> str:
        """Check an answer. The model gets one chance to correct what was dropped."""
        if self.is_confidential:
            answer = restrict_answer(answer, self._results, [*self._explains, *self._suspects])
        answer = self._scope.scrubber.scrub(map_text(answer, clean_line))
        checked = check_answer(answer, self._results, self._explains, suspects=self._suspects)
        if checked.claims or not self._has_claims:
            self._answer, self._has_claims = answer, bool(checked.claims)
        self._answers += 1
        self._is_done = not checked.dropped or self._answers >= _MAX_ANSWERS
        return f"Dropped: {'; '.join(checked.feedback)}. Call {_ANSWER} again with all claims, corrected."

    def build_transcript(self) -> Transcript:
        """Return the state of the investigation, complete or not."""
        scope, used = self._scope, self._allowance.used
        investigation = Investigation(
            question=self._question,
            at=scope.end,
            engine=_describe_verdict(scope),
            model=self._model[:256],
            claims=[],
            dropped=[],
            steps=self._steps,
            partial=self.partial,
            cost=format_dollars(used.dollars),
            tokens=used.tokens,
            fix_proposal=self._fixes.submitted if self._fixes else None,
            advice=self._fixes.advice if self._fixes else None,
        )
        transcript = Transcript(
            investigation=investigation,
            results=self._results,
            explains=self._explains,
            answer=self._answer.model_dump() if self._answer else None,
            engine_objects=list_engine_objects(scope),
            suspects=self._suspects,
        )
        return complete_transcript(transcript, scope.namespace)


def _describe_refusals(result: Mapping[str, Any]) -> str | None:
    """Return the operator's refusals of a preview. Invalid arguments are plain strings, and say nothing of the fix."""
    messages = (refusal["message"] for refusal in result.get("refusals", ()) if isinstance(refusal, Mapping))
    return disarm("; ".join(messages))[:256] or None


def _describe_incident(scope: Scope) -> str:
    """Describe the Incident in question, which may have ended before the evidence was collected."""
    if scope.incident is None:
        return ""
    status = scope.incident.status
    parts = [f"began {format_moment(began_at(scope.incident))}", f"phase {status.phase}"]
    parts += [f"{status.outcome} at {format_moment(status.finished_at)}"] if status.outcome else []
    parts += [f"diagnosed then as {top.cause}" for top in status.hypotheses[:1]]
    return ", ".join(parts)


def _describe_verdict(scope: Scope) -> str:
    """Describe the engine's verdict on the same evidence, without quoting any of it."""
    if scope.workup.verdict is not Verdict.CAUSE_FOUND:
        return scope.workup.verdict.value
    top = scope.workup.diagnosis.hypotheses[0]
    return scope.scrubber.scrub(f"{top.cause}{f' in {top.object}' if top.object else ''}, {describe_certainty(top)}")
