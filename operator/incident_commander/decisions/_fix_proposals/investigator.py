"""The investigator's tools for fixing one Incident. Code, not the model, sets the author, namespace and Incident."""

from __future__ import annotations

import inspect
from collections.abc import Mapping, Sequence
from typing import Annotated, Any

from pydantic import BeforeValidator, Field, ValidationError
from pydantic_core import from_json

from incident_agents.investigation._rendering import WITHHELD, disarm
from incident_agents.investigation.scrubber import Scrubber
from incident_agents.investigation.tools.tool import describe_invalid
from incident_commander.api import kinds
from incident_commander.api._fix_proposal import FixProposal
from incident_commander.api.incident import Incident
from incident_commander.api.investigation import FixAdvice, ToolStatus
from incident_commander.decisions._fix_proposals import client
from incident_commander.decisions._fix_proposals.request import FixRequest, FixStep, Reason, Steps
from incident_commander.decisions._fix_proposals.result import build_result
from incident_commander.decisions._fix_proposals.tools import FixTools, Json, advise_on_notes, advise_on_refusal
from incident_commander.decisions.errors import DecisionRefused
from incident_commander.errors import ClusterError, Refusal
from incident_commander.llm.task import Shape
from incident_commander.planning.runbooks import parse_runbooks
from incident_commander.ports import Clock, Cluster
from incident_commander.ports.language_model import ToolSpec

_MAX_RUNBOOKS = 20
_PREVIEW_FIELDS: Json = {
    "refusals": True,
    "approval": True,
    "notes": True,
    "steps": {"__all__": {"target", "summary", "undo"}},
}
"""The operator computes a preview with its own permissions, so the diff's values and the dependants are left out."""


class _Preview(Shape):
    steps: Annotated[Steps, BeforeValidator(lambda value: from_json(value) if isinstance(value, str) else value)]


class _Submission(Shape):
    reason: Reason


class _Advice(Shape):
    advice: Annotated[str, Field(min_length=1, max_length=1024)]
    runbook: str | None = None


_EXAMPLES = " ".join((inspect.getdoc(FixTools.preview_fix) or "").partition("\n\n")[2].split())
_TOOLS: dict[str, tuple[type[Shape], str]] = {
    "preview_fix": (_Preview, f"Return the fields that a fix would change, or its refusals. {_EXAMPLES}"),
    "propose_fix": (_Submission, "Submit the steps of your latest preview_fix. You can submit one fix."),
    "advise_fix": (_Advice, "Describe a fix that you cannot propose. Set runbook if one of `runbooks` performs it."),
}


class InvestigatorFixSession:
    """``loop.FixSession``. ``cluster`` authenticates as ``author``."""

    def __init__(self, cluster: Cluster, clock: Clock, author: str, incident: Incident, scrubber: Scrubber) -> None:
        self._cluster, self._clock, self._author, self._scrubber = cluster, clock, author, scrubber
        self._namespace, self._incident = incident.metadata.namespace or "", incident.metadata.name
        self._previewed: list[FixStep] = []
        self._runbooks: dict[str, str] = {}
        self.specs = tuple(ToolSpec(name, text, shape.model_json_schema()) for name, (shape, text) in _TOOLS.items())
        self.briefing: Json = {}
        self.submitted: str | None = None
        self.advice: FixAdvice | None = None

    async def prepare(self, earlier: Sequence[FixProposal]) -> None:
        """Brief the model on its earlier fixes and the team's custom fixes. Raises ``ClusterError``."""
        runbooks, _ = parse_runbooks(await self._cluster.list(kinds.RUNBOOK))
        custom = [runbook for runbook in runbooks if runbook.spec.steps[0].runs_template][:_MAX_RUNBOOKS]
        self._runbooks = {runbook.metadata.name: runbook.spec.description[:200] for runbook in custom}
        fixes = [{"steps": fix.spec.to_json()["steps"], **build_result(fix).to_json()} for fix in earlier]
        self.briefing = self._scrubber.scrub({"earlierFixes": fixes, "runbooks": self._runbooks})

    async def call(self, name: str, arguments: Mapping[str, Any]) -> tuple[ToolStatus, Json]:
        """Run a tool. Errors become results, so that the model can correct its request."""
        try:
            result = await self._dispatch(name, arguments)
        except ValidationError as error:
            result = {"refusals": [describe_invalid(error)]}
        except (DecisionRefused, ClusterError, Refusal) as error:
            result = {"refusals": [str(error)[:1024]]}
        return ToolStatus.FAILED if result.get("refusals") else ToolStatus.OK, self._scrubber.scrub(result)

    async def _dispatch(self, name: str, arguments: Mapping[str, Any]) -> Json:
        if name == "advise_fix":
            return self._advise(_Advice.model_validate(arguments))
        if self.submitted:
            raise Refusal("AlreadySubmitted", "you have submitted a fix; call answer")
        if name == "propose_fix":
            return await self._submit(_Submission.model_validate(arguments).reason)
        self._previewed = []
        return await self._preview(_Preview.model_validate(arguments).steps)

    async def _preview(self, steps: list[FixStep]) -> Json:
        spec = FixRequest(steps=steps, reason="Preview", incident=self._incident).to_spec(self._author)
        preview = await client.preview_fix(self._cluster, self._namespace, spec, clock=self._clock)
        self._previewed = [] if preview.refusals else steps
        advice = advise_on_refusal(preview, "Correct the steps, or call advise_fix.")
        next_step = advice or advise_on_notes(preview) or "Call propose_fix to submit this."
        return {**preview.model_dump(include=_PREVIEW_FIELDS, exclude_defaults=True), "next": next_step}

    async def _submit(self, reason: str) -> Json:
        if not self._previewed:
            raise Refusal("NotPreviewed", "call preview_fix first, until it returns no refusals")
        request = FixRequest(steps=self._previewed, reason=self._screen_text(reason), incident=self._incident)
        spec = request.to_spec(self._author)
        proposal, is_new = await client.submit_fix(self._cluster, self._namespace, spec, clock=self._clock)
        if not is_new:
            raise Refusal("AlreadyTried", "you proposed the same steps earlier; find a different fix")
        self.submitted = proposal.metadata.name
        return {"next": "The fix is submitted, but not yet applied. Call answer."}

    def _advise(self, advice: _Advice) -> Json:
        if advice.runbook and advice.runbook not in self._runbooks:
            raise Refusal("UnknownRunbook", "runbook must be one of `runbooks` in the first message, or omitted")
        self.advice = FixAdvice(text=self._screen_text(advice.advice), runbook=advice.runbook or None)
        return {"next": "Call answer."}

    def _screen_text(self, text: str) -> str:
        """Return text for on-call, who might paste a command that was planted in a log."""
        if (shown := disarm(self._scrubber.scrub(text))) == WITHHELD:
            raise Refusal("LooksLikeCommand", "write plain sentences, without a command, code or link")
        return shown
