"""The investigator's tools for fixing one Incident. Code, not the model, sets the author, namespace and Incident."""

import inspect
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Annotated, Any

from pydantic import BeforeValidator, Field, ValidationError
from pydantic_core import from_json

from incident_agents._investigation.briefing import list_earlier_fixes
from incident_agents._investigation.screening import disarm, find_destructive_command
from incident_agents._investigation.scrubber import Scrubber
from incident_agents._investigation.tools.tool import describe_invalid
from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.language_model import ToolSpec
from incident_commander._fixes.guards.proposal_incident import read_incident_policy
from incident_commander._fixes.planning.runbooks import parse_runbooks
from incident_commander._fixes.planning.tried import is_unjudged
from incident_commander._processes.user_requests.errors import DecisionRefused
from incident_commander._processes.user_requests.fix_proposals import client
from incident_commander._processes.user_requests.fix_proposals.custom_fixes import list_custom_fixes
from incident_commander._processes.user_requests.fix_proposals.new_values import iter_new_values
from incident_commander._processes.user_requests.fix_proposals.request import FixRequest, FixStep, Steps
from incident_commander._processes.user_requests.fix_proposals.result import build_result
from incident_commander._processes.user_requests.fix_proposals.tools import FixTools, Json, advise_on_notes, is_judged
from incident_commander._reporting.llm.task import Shape
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FixProposal, FixProposalSpec
from incident_commander.api.fix_proposal.preview import FixPreview
from incident_commander.api.incident import Incident
from incident_commander.api.investigation import FixAdvice, ToolStatus
from incident_commander.errors import ClusterError, Refusal, Throttled, Unavailable

_MAX_RUNBOOKS = 20
_RETRY_SECONDS = (2, 4, 8)
_PREVIEW_FIELDS = {"refusals", "approval", "notes"}
"""The operator computes a preview with its own permissions, so the diff and the dependants are left out."""
_UNPREVIEWED = "The operator is too busy for a preview. Call propose_fix: it checks every fix before applying it."
_UNJUDGED = "Nothing was changed, because the operator timed out before judging these. They may be proposed again."


class _Preview(Shape):
    steps: Annotated[Steps, BeforeValidator(lambda value: from_json(value) if isinstance(value, str) else value)]


class _Submission(Shape):
    reason: Annotated[str, Field(min_length=1, description="The cause and its evidence, for the approver.")]


class _Advice(Shape):
    advice: Annotated[str, Field(min_length=1)]
    runbook: str | None = None


_EXAMPLES = " ".join((inspect.getdoc(FixTools.preview_fix) or "").partition("\n\n")[2].split())
_CUSTOM_FIXES = (
    "An entry of `customFixes` can be a fix's only step: copy its target, action and parameters, and choose a value"
    " within each bound."
)
_TOOLS: dict[str, tuple[type[Shape], str]] = {
    "preview_fix": (_Preview, f"Return the values that a fix would set, or its refusals. {_EXAMPLES} {_CUSTOM_FIXES}"),
    "propose_fix": (_Submission, "Submit the steps of your latest preview_fix. You can submit one fix."),
    "advise_fix": (_Advice, "Describe a fix that you cannot propose. Set runbook if one of `runbooks` performs it."),
}


class InvestigatorFixSession:
    """``loop.FixSession``. ``cluster`` authenticates as ``author``.

    A FixProposal would displace a plan that awaits approval, so a second opinion only describes its fix in ``held``.
    """

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        author: str,
        incident: Incident,
        scrubber: Scrubber,
        *,
        is_second_opinion: bool = False,
    ) -> None:
        self._is_second_opinion, self._recorded_fixes = is_second_opinion, list_earlier_fixes(incident)
        self._cluster, self._clock, self._author, self._scrubber = cluster, clock, author, scrubber
        self._namespace, self._incident = incident.metadata.namespace or "", incident.metadata.name
        self._subject = incident
        self._previewed: list[FixStep] = []
        self._changes = ""
        self._earlier: set[str] = set()
        self._runbooks: dict[str, str] = {}
        self.specs = tuple(ToolSpec(name, text, shape.model_json_schema()) for name, (shape, text) in _TOOLS.items())
        self.briefing: Json = {}
        self.submitted: str | None = None
        self.held: str | None = None
        self.advice: FixAdvice | None = None

    async def prepare(self, earlier: Sequence[FixProposal]) -> None:
        """Brief the model on the Incident's earlier fixes and the team's custom fixes. Raises ``ClusterError``."""
        runbooks, _ = parse_runbooks(await self._cluster.list(kinds.RUNBOOK))
        custom = [runbook for runbook in runbooks if runbook.spec.steps[0].runs_template][:_MAX_RUNBOOKS]
        self._runbooks = {runbook.metadata.name: runbook.spec.description[:200] for runbook in custom}
        self._earlier = {fix.metadata.name for fix in earlier}
        fixes = [
            {"author": fix.spec.author, "steps": fix.spec.to_json()["steps"], **build_result(fix).to_json()}
            for fix in earlier
            if not is_unjudged(fix.status)
        ]
        briefing: Json = {"earlierFixes": [*self._recorded_fixes, *fixes], "runbooks": self._runbooks}
        policy = await read_incident_policy(self._cluster, self._subject)
        if offered := await list_custom_fixes(self._cluster, self._namespace, policy.spec.actions if policy else ()):
            briefing["customFixes"] = offered
        if unjudged := [fix.spec.to_json()["steps"] for fix in earlier if is_unjudged(fix.status)]:
            briefing["unjudgedFixes"] = {"steps": unjudged, "note": _UNJUDGED}
        self.briefing = self._scrubber.scrub(briefing)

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
        if self.submitted or self.held:
            raise Refusal("AlreadySubmitted", "you have submitted a fix; call answer")
        if name == "propose_fix":
            return await self._submit(_Submission.model_validate(arguments).reason)
        self._previewed = []
        return await self._preview(_Preview.model_validate(arguments).steps)

    async def _preview(self, steps: list[FixStep]) -> Json:
        spec = FixRequest(steps=steps, reason="Preview", incident=self._incident).to_spec(self._author)
        patches = " ".join(step.patch or "" for step in spec.steps)
        if (preview := await self._request_preview(spec)) is None:
            self._previewed = steps
            self._changes = "; ".join(f"{s.target}: {s.patch or s.action or f'revert {s.revert}'}" for s in steps)
            return {"next": _UNPREVIEWED}
        shown = [
            {"target": s.target, "summary": s.summary, "sets": [*iter_new_values(s.diff, patches)], "undo": s.undo}
            for s in preview.steps
        ]
        self._previewed = [] if preview.refusals else steps
        self._changes = "; ".join(f"{step['target']}: {', '.join(step['sets']) or step['summary']}" for step in shown)
        advice = "Correct the steps, or call advise_fix." if preview.refusals else advise_on_notes(preview)
        result = preview.model_dump(include=_PREVIEW_FIELDS, exclude_defaults=True)
        return {**result, "steps": shown, "next": advice or "Call propose_fix to submit this."}

    async def _request_preview(self, spec: FixProposalSpec) -> FixPreview | None:
        """Return None if the operator is too busy. The model cannot wait, and the vote repeats every check."""
        with suppress(client.FixProposalsUnavailable, Throttled, Unavailable):
            preview = await client.preview_fix(self._cluster, self._namespace, spec, clock=self._clock)
            return preview if is_judged(preview) else None
        return None

    async def _submit(self, reason: str) -> Json:
        if not self._previewed:
            raise Refusal("NotPreviewed", "call preview_fix first, until it returns no refusals")
        request = FixRequest(steps=self._previewed, reason=self._screen_text(reason), incident=self._incident)
        if self._is_second_opinion:
            self.held = disarm(self._scrubber.scrub(self._changes).replace("spec.template.spec.", ""))
            return {"next": "The approver will see this fix beside the pending plan. Call answer."}
        proposal = await self._store(request.to_spec(self._author))
        if proposal.metadata.name in self._earlier:
            raise Refusal("AlreadyTried", "you proposed the same steps earlier; find a different fix")
        self.submitted = proposal.metadata.name
        return {"next": "The fix is submitted, but not yet applied. Call answer."}

    async def _store(self, spec: FixProposalSpec) -> FixProposal:
        """Submit a fix, and retry while the API server is overloaded. A repeated submission stores nothing."""
        for seconds in _RETRY_SECONDS:
            with suppress(Throttled, Unavailable):
                return (await client.submit_fix(self._cluster, self._namespace, spec, clock=self._clock)).proposal
            await self._clock.sleep(seconds)
        return (await client.submit_fix(self._cluster, self._namespace, spec, clock=self._clock)).proposal

    def _advise(self, advice: _Advice) -> Json:
        if advice.runbook and advice.runbook not in self._runbooks:
            raise Refusal("UnknownRunbook", "runbook must be one of `runbooks` in the first message, or omitted")
        self.advice = FixAdvice(text=self._screen_text(advice.advice), runbook=advice.runbook or None)
        return {"next": "Call answer."}

    def _screen_text(self, text: str) -> str:
        """Return text for on-call, who might paste a command that was planted in a log."""
        if words := find_destructive_command(text):
            raise Refusal("LooksLikeCommand", f'"{words}" is a destructive command; describe the goal without it')
        return disarm(self._scrubber.scrub(text))
