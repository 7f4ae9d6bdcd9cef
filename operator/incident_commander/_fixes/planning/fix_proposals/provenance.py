"""The checks of a plan against its FixProposal, which every voter and the executor make. Pure."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._facts.kube import fields
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.fix_proposals.steps import (
    MAX_PROPOSAL_AGE,
    RUNBOOK_NAME,
    ProposedFix,
)
from incident_commander._fixes.planning.recompute import normalize_step
from incident_commander.api.causes import Cause
from incident_commander.api.fix_proposal import FixProposal
from incident_commander.api.incident import Incident, StepOutcome
from incident_commander.api.plan import POD_REPLACEMENTS, ActionName, FixProposalRef, Plan, Step
from incident_commander.api.reasons import Reason, VoteReason
from incident_commander.api.runbook import RunbookStep
from incident_commander.errors import Refusal


def require_enabled(is_enabled: bool) -> None:
    """Raise ``Refusal`` unless this installation accepts FixProposals."""
    if not is_enabled:
        message = "proposed fixes are off: ask an administrator to set the chart's preset to approve or auto"
        raise Refusal("FixProposalsDisabled", message)


def require_pending(incident: Incident, proposal: FixProposal, ref: FixProposalRef, now: datetime) -> None:
    """Raise ``Refusal`` unless the author still asks for this fix to be applied in this Incident."""
    meta, spec = proposal.metadata, proposal.spec
    executed = (a.fix_proposal for a in incident.status.execution.attempts if a.outcome is not StepOutcome.REFUSED)
    if meta.uid != ref.uid or meta.deletion_timestamp or spec.withdrawn:
        reason, problem = "Withdrawn", "was withdrawn or deleted"
    elif spec.preview_key is not None:
        reason, problem = "OnlyPreview", "is only a preview"
    elif spec.incident and incident.metadata.name not in (spec.incident, proposal.status.incident):
        reason, problem = "OtherIncident", f"is for Incident {spec.incident}"
    elif meta.creation_timestamp is None or now - meta.creation_timestamp > MAX_PROPOSAL_AGE:
        reason, problem = "FixProposalExpired", "is more than a day old; submit a new one"
    elif proposal.status.verdict or any(earlier and earlier.uid == ref.uid for earlier in executed):
        reason, problem = "AlreadyHandled", "has been handled already; submit a new one"
    else:
        return
    raise Refusal(reason, f"FixProposal {ref.name} {problem}")


def require_reversible(plan: Plan) -> None:
    """Raise ``Refusal`` unless the executor can apply each step and, except for a pod replacement, undo it.

    The owner of a custom fix decides in its offer whether it needs an undo.
    """
    if plan.proposal_only:
        raise Refusal("ManagedElsewhere", plan.proposal_reason)
    for step in plan.steps:
        if not (step.undo.possible or step.action in POD_REPLACEMENTS or step.is_custom_fix):
            raise Refusal(VoteReason.NOT_UNDOABLE, f"the change to {step.target} has no undo: {step.undo.reason}")


def require_volumes_kept(writes: Sequence[Write]) -> None:
    """Raise ``Refusal`` if scaling a StatefulSet down, in the fix or in its undo, would delete volumes."""
    for write in writes:
        retention = fields.text(write.before, "spec", "persistentVolumeClaimRetentionPolicy", "whenScaled")
        if retention == "Delete" and any(operation.path == "/spec/replicas" for operation in write.step.operations):
            problem = f"scaling {write.step.target}, or undoing that, would delete volumes (whenScaled: Delete)"
            raise Refusal(VoteReason.NOT_UNDOABLE, f"{problem}; a user must scale it")


def require_proposed(incident: Incident, plan: Plan, fix: ProposedFix, patches: Sequence[Step]) -> None:
    """Raise ``Refusal`` unless the plan has exactly the proposed steps and author, and omits no check.

    ``patches`` are the steps that the proposed patches yield from the caller's own reads.
    """
    spec, count = fix.runbook.spec, len(fix.targets)
    proposed = [
        (s.name, s.action, str(ref), {} if s.action is ActionName.PATCH_OBJECT else s.parameters)
        for s, ref in zip(spec.steps, fix.targets, strict=True)
    ]
    planned = [
        (s.name, s.action, str(s.target), _omit_defaults(s, own))
        for s, own in zip(plan.steps, spec.steps, strict=False)
    ]
    checks, claims = plan.verification, (plan.runbook, plan.cause, plan.symptom, plan.reverts_invalid_edit)
    matches = {
        "author or reason": plan.fix_proposal == fix.reference,
        "cause": claims == (RUNBOOK_NAME, Cause.UNKNOWN, None, None),
        "workload": str(plan.object) == str(incident.spec.target_ref),
        # Each replacement is checked against the live pod before it is written.
        "steps": planned == proposed and all(step.replaces_stuck_pod for step in plan.steps[count:]),
        "checks": checks.workload_healthy
        and checks.alert_resolved
        and all(check in checks.promql for check in spec.verification.promql),
    }
    if part := next((part for part, is_same in matches.items() if not is_same), None):
        raise Refusal("FixProposalDiffers", f"the plan differs from FixProposal {fix.reference.name} in its {part}")
    if [normalize_step(step) for step in plan.steps if step.is_patch] != list(map(normalize_step, patches)):
        raise Refusal(Reason.PLAN_STALE, f"the patch of FixProposal {fix.reference.name} now yields a different write")
    require_reversible(plan)


def _omit_defaults(step: Step, proposed: RunbookStep) -> dict[str, str]:
    """Return a step's parameters without the revision that a Helm rollback derives, which every voter compares."""
    is_derived = step.action is ActionName.ROLLBACK_HELM_RELEASE and not proposed.parameters
    return {name: value for name, value in step.parameters.items() if not (is_derived and name == "toRevision")}
