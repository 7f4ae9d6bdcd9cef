"""The tools with which a language model proposes a fix. They depend on no protocol, and none of them approves."""

import asyncio
from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Annotated, Any

from pydantic import Field, ValidationError

from incident_commander._core.ports import Clock, Cluster
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._processes.user_requests.fix_proposals import client, custom_fixes
from incident_commander._processes.user_requests.fix_proposals.manifests import select_steps
from incident_commander._processes.user_requests.fix_proposals.request import (
    After,
    Checks,
    FixRequest,
    IncidentName,
    Reason,
    Steps,
)
from incident_commander._processes.user_requests.fix_proposals.result import build_result, describe_wait
from incident_commander._reporting.formatting.blast_radius import describe_disruption
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander.api import kinds, reasons
from incident_commander.api.fix_proposal import UNDO_REFUSED, FixPhase, FixProposal, FixProposalStatus, FixVerdict
from incident_commander.api.fix_proposal.preview import PREVIEW_UNAVAILABLE, FixPreview
from incident_commander.api.incident import CheckResult, Incident
from incident_commander.api.names import DNS_LABEL
from incident_commander.errors import ClusterError

Json = dict[str, Any]
Namespace = Annotated[str, Field(pattern=f"^{DNS_LABEL}$")]
FixName = Annotated[str, Field(pattern="^[a-z0-9][-.a-z0-9]{0,252}$", description="The name from propose_fix.")]

_WAIT_SECONDS, _MAX_WAIT_SECONDS, _VOTE_SECONDS = 45, 900, 20
"""Many MCP clients abandon a call after 60 s."""
PROGRESS: ContextVar[Callable[[str], None]] = ContextVar("progress", default=lambda _: None)
"""Receives the state of the fix that the current call waits for."""
_UNGUARDED_KINDS = (kinds.INCIDENT, kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.CONFIG_MAP)
_DEPENDANTS_CAVEAT = "dependants are inferred, so proxies and other callers may be missing"
_TIMEOUTS = (reasons.Reason.PROPOSAL_TIMED_OUT, reasons.Reason.QUORUM_NOT_REACHED, reasons.Reason.EXECUTION_TIMED_OUT)
_RETRY = "Nothing was changed. The operator is busy or unavailable, so it did not judge the fix. Retry in a minute"
_NEXT_STEPS = {
    FixVerdict.REMEDIATED: "The fix is verified and stays in place.",
    FixVerdict.NO_HARM: "The change stays in place and did no harm. No failure was measured, so it is no verified fix.",
    FixVerdict.REFUSED: "Nothing was changed. Correct what the message names, or give the user the fix as advice.",
    FixVerdict.REJECTED: "Nothing was changed. Ask the user before proposing this again.",
    FixVerdict.WITHDRAWN: "The fix is not in place.",
    FixVerdict.UNDONE: "The fix was undone. If the failure continues, use the measurements to find a different fix.",
    FixVerdict.UNVERIFIED: "The fix was neither verified nor undone. Report that, and check the object and symptoms.",
}


@dataclass(frozen=True, slots=True)
class FixTools:
    """Each tool's signature is its schema, and its docstring the description that the model reads.

    Tools raise ``DecisionRefused`` or ``ClusterError``.
    """

    cluster: Cluster
    author: str
    clock: Clock
    console_url: str | None = None
    max_wait_seconds: int = _MAX_WAIT_SECONDS

    async def list_custom_fixes(self, namespace: Namespace) -> Json:
        """List the team's own fixes, such as a Job that runs a database command. There is no other way to run one.

        Propose one as a fix's only step, with its target, action and parameters, and a value within each bound.
        """
        return redact({"customFixes": await custom_fixes.list_custom_fixes(self.cluster, namespace)})

    async def preview_fix(
        self, namespace: Namespace, steps: Steps, incident: IncidentName = None, checks: Checks = ()
    ) -> Json:
        """Return a fix's diff, blast radius, checks and undo, or its refusals. Changes no workload.

        Example steps: [{"target": "configmap/web", "patch": {"data": {"DB_HOST": "db"}}},
        {"target": "deployment/web", "action": "RestartRollout"}]. Pods need that restart to read a changed ConfigMap.
        A patch to a pod template needs none: [{"target": "deployment/web", "patch":
        {"spec": {"template": {"spec": {"containers": [{"name": "web", "image": "web:2"}]}}}}}].
        To edit a ConfigMap file, patch {"key": "app.yml", "old": "port: 80", "new": "port: 81"}; old is whole
        unredacted lines that occur once. For several edits, patch a list of these.
        {"target": "rolebinding/web", "revert": "3f9a1c07be52"} reverts a recorded change, also of a shared object.
        Never send a credential or a REDACTED marker. Weakening a probe is not a fix. Scale only a canary to zero.
        """
        selection = await select_steps(self.cluster, namespace, steps, author=self.author, now=self.clock.now())
        preview = FixPreview()
        if not selection.refusals:
            request = FixRequest(steps=selection.steps, reason="Preview", incident=incident, checks=checks)
            preview = await client.preview_fix(self.cluster, namespace, request.to_spec(self.author), clock=self.clock)
        preview = selection.add_findings(preview)
        radius = preview.blast_radius
        summary = {
            "passedGuards": len(preview.passed_guards),
            "blastRadius": radius and f"{describe_disruption(radius, namespace)} ({_DEPENDANTS_CAVEAT})",
            "warning": await self.describe_excess_permissions(namespace),
            "next": advise_on_refusal(preview) or advise_on_notes(preview) or "If the diff is right, call propose_fix.",
        }
        return {key: value for key, value in redact(preview.to_json() | summary).items() if value}

    async def propose_fix(
        self,
        namespace: Namespace,
        steps: Steps,
        reason: Reason,
        incident: IncidentName = None,
        checks: Checks = (),
        after: After = None,
    ) -> Json:
        """Submit the steps that you checked with preview_fix, and return the fix's `name` for wait_for_fix.

        The operator applies them after a user's approval, measures the service, and undoes a fix that fails.
        Put all changes that the recovery needs into one fix. Repeating the call returns the same fix.
        """
        started = self.clock.now()
        selection = await select_steps(self.cluster, namespace, steps, author=self.author, now=started)
        if selection.refusals:
            return _present_refusals(selection.add_findings(FixPreview()))
        spec = FixRequest(steps=selection.steps, reason=reason, incident=incident, checks=checks).to_spec(self.author)
        # A retry skips the preview, which would find nothing left to change.
        earlier = await client.find_submitted_fix(self.cluster, namespace, spec, started)
        if earlier is None or (earlier.metadata.name == after and client.is_settled(earlier)):
            preview = await client.preview_fix(self.cluster, namespace, spec, clock=self.clock)
            if preview.refusals:
                return _present_refusals(preview)
        proposal, is_new = await client.submit_fix(self.cluster, namespace, spec, clock=self.clock, after=after)
        name = proposal.metadata.name
        proposal = await client.wait_for_fix(
            self.cluster,
            namespace,
            name,
            clock=self.clock,
            timeout_seconds=_VOTE_SECONDS - (self.clock.now() - started).total_seconds(),
            until=lambda fix: fix.status.phase not in (FixPhase.PENDING, FixPhase.VOTING),
        )
        note = "" if is_new else f'This fix was submitted earlier. Once it has finished, after="{name}" repeats it.'
        note = "; ".join(filter(None, (*selection.notes, note)))
        return self._present(proposal, note=note, warning=await self.describe_excess_permissions(namespace))

    async def wait_for_fix(
        self,
        namespace: Namespace,
        name: FixName,
        seconds: Annotated[
            int, Field(ge=0, le=_MAX_WAIT_SECONDS, description="Omit it: many clients give up after 60 s.")
        ] = _WAIT_SECONDS,
    ) -> Json:
        """Wait for a fix's verdict, with measurements before and after. Call it again until `finished` is true.

        Verification takes minutes. A call returns as soon as it ends.
        Only the verdict Remediated means that the failure is fixed.
        """
        proposal = await client.wait_for_fix(
            self.cluster,
            namespace,
            name,
            clock=self.clock,
            timeout_seconds=min(seconds, self.max_wait_seconds),
            on_progress=lambda fix: PROGRESS.get()(f"{name} is in phase {fix.status.phase}"),
        )
        is_running = proposal.status.phase in (FixPhase.VOTING, FixPhase.APPLYING, FixPhase.VERIFYING)
        progress = await self._read_progress(namespace, proposal.status) if is_running else {}
        return self._present(proposal) | progress

    async def undo_fix(self, namespace: Namespace, name: FixName) -> Json:
        """Cancel your own fix, or request its undo if it was applied. A Remediated fix or a revert is not undone."""
        await client.withdraw_fix(self.cluster, namespace, name, author=self.author)
        return await self.wait_for_fix(namespace, name)

    async def describe_excess_permissions(self, namespace: str) -> str:
        """Return a warning if the identity could approve fixes or write workloads, or else an empty string."""

        async def may_patch(kind: kinds.Kind) -> bool:
            attributes = {"verb": "patch", "group": kind.group, "resource": kind.plural, "namespace": namespace}
            review = kinds.SELF_SUBJECT_ACCESS_REVIEW
            response = await self.cluster.create(review, None, review.body(spec={"resourceAttributes": attributes}))
            return fields.mapping(response, "status").get("allowed") is True

        try:
            allowed = await asyncio.gather(*map(may_patch, _UNGUARDED_KINDS))
        except ClusterError as error:
            return redact(f"The permissions of {self.author} could not be checked: {error}")
        abilities = ", ".join(
            "approve fixes" if kind == kinds.INCIDENT else f"patch {kind.plural}"
            for kind, is_allowed in zip(_UNGUARDED_KINDS, allowed, strict=True)
            if is_allowed
        )
        return abilities and (
            f"{self.author} has more permissions in namespace {namespace} than an assistant should ({abilities}). "
            "The user should give it its own ServiceAccount; see `incident-commander docs mcp`."
        )

    async def _read_progress(self, namespace: str, fix: FixProposalStatus) -> Json:
        """Return the components or checks that a fix waits for and the time left, if its Incident can be read."""
        try:
            incident = Incident.model_validate(await self.cluster.get(kinds.INCIDENT, namespace, fix.incident))
        except ClusterError, ValidationError:
            return {}
        if fix.phase is not FixPhase.VERIFYING:
            awaited, now = describe_wait(incident), self.clock.now()
            seconds = max(0, round(((incident.status.deadline or now) - now).total_seconds()))
            return {"waitingFor": awaited, "timeoutSecondsLeft": seconds} if awaited else {}
        verification = incident.status.verification
        if verification is None or verification.deadline is None or verification.result:
            return {}
        checks = redact_for_audience(verification.checks, incident)
        return {
            "windowSecondsLeft": max(0, round((verification.deadline - self.clock.now()).total_seconds())),
            "passingChecks": [c.name for c in checks if c.result is CheckResult.PASS],
            "pendingChecks": [f"{c.name}: {c.result}: {c.message}" for c in checks if c.result is not CheckResult.PASS],
        }

    def _present(self, proposal: FixProposal, **remarks: str) -> Json:
        result, namespace = build_result(proposal), proposal.metadata.namespace
        next_step = "Call wait_for_fix until `finished` is true."
        if result.verdict is FixVerdict.REFUSED and result.reason in _TIMEOUTS:
            next_step = f'{_RETRY}: call propose_fix with the same steps and after="{result.name}".'
        elif result.finished and result.verdict:
            next_step = _NEXT_STEPS[result.verdict]
        elif result.phase is FixPhase.AWAITING_APPROVAL:
            command = f"kubectl incident approve {result.incident} -n {namespace}"
            next_step = f"Ask the user to review the fix with `{command}`; never run that yourself. {next_step}"
        if self.console_url and result.incident:
            remarks["url"] = f"{self.console_url.rstrip('/')}/incidents/{namespace}/{result.incident}"
        content = result.to_json() | remarks | {"next": next_step}
        return {key: value for key, value in content.items() if value not in ("", [])}


def _present_refusals(preview: FixPreview) -> Json:
    return redact({"refusals": preview.to_json()["refusals"], "next": f"Not submitted. {advise_on_refusal(preview)}"})


def is_judged(preview: FixPreview) -> bool:
    """Return False if the preview was refused only because the operator is busy."""
    return not preview.refusals or any(r.reason not in (PREVIEW_UNAVAILABLE, "RateLimited") for r in preview.refusals)


def advise_on_refusal(preview: FixPreview) -> str:
    """Return the next step after a refused preview, or an empty string if it has no refusals."""
    if not is_judged(preview):
        return f"{_RETRY} with the same steps."
    return _NEXT_STEPS[FixVerdict.REFUSED] if preview.refusals else ""


def advise_on_notes(preview: FixPreview) -> str:
    """Return the next step if a note predicts a refusal, or else an empty string."""
    advice = "A refusal is likely. Call propose_fix only if the condition in `notes` holds; otherwise give advice."
    return advice if preview.is_refusal_likely else ""


def is_refusal(result: Json) -> bool:
    """Return True if a tool's result reports that the operator refused the request."""
    return "refusals" in result or result.get("verdict") == FixVerdict.REFUSED or result.get("reason") == UNDO_REFUSED
