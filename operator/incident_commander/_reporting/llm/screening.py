"""Guardrail screening of requests. Screening is billed, so each request is checked once."""

import json
from typing import Any

from incident_commander._core.ports import Guardrail
from incident_commander._reporting.llm.facts import as_json
from incident_commander._reporting.llm.task import Task
from incident_commander.errors import NotAnswered


class Screening:
    """The screening state of one request, shared across fallback models."""

    def __init__(self, guardrail: Guardrail | None, task: Task[Any], evidence: str) -> None:
        self._guardrail = guardrail
        self._task = task
        self._evidence = evidence
        self._passed = guardrail is None
        self.question = task.question(evidence)
        """The request to send once screening has passed."""
        self.final = False
        """Whether the guardrail blocked the request, so that retrying is futile."""

    async def objection(self) -> str:
        """Return why the request is blocked, or an empty string. An unavailable guardrail blocks it."""
        if self._passed or self._guardrail is None:
            return ""
        turns = self.question.turns  # Earlier parts of a conversation have already passed.
        try:
            why = await self._guardrail.objection(
                "\n".join(turns[-1].results) if turns else self.question.evidence, answer=False
            )
            if why and self._task.embeds:
                why = await self._drop_blocked_texts(self._guardrail, why)
        except NotAnswered as error:
            return f"the guardrail is unavailable: {error}"
        self._passed, self.final = not why, bool(why)
        return why

    async def _drop_blocked_texts(self, guardrail: Guardrail, reason: str) -> str:
        """Blank out blocked texts. Return ``reason`` unless the query text and at least two candidates remain."""
        texts = json.loads(self._evidence)
        allowed = ["" if await guardrail.objection(text, answer=False) else text for text in texts]
        if not allowed[0] or sum(map(bool, allowed)) < 3:
            return reason
        self.question = self._task.question(as_json(allowed))
        return ""
