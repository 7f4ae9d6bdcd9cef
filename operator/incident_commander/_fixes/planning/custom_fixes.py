"""Authorisation of a team's own fix: the owner's offer, and the policy's opt-in to mode Auto. Pure."""

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._fixes.actions.patch.effects import is_low_risk
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan, Verb
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.runbook import Runbook
from incident_commander.errors import Refusal


def pin_runbook(runbook: Runbook) -> str:
    """Return the Runbook's entry for ``spec.autoRunbooks``, which any change of its behaviour invalidates."""
    spec = runbook.spec.model_dump(
        mode="json", by_alias=True, exclude_defaults=True, exclude={"description", "runbook_url"}
    )
    return f"{runbook.metadata.name}@{compute_digest(spec).removeprefix('sha256:')[:32]}"


def explain_custom_fix(plan: Plan, runbook: Runbook, policy: RemediationPolicy | None) -> str | None:
    """Return why a custom or standing fix needs approval, or None if there is none or the policy lists it."""
    # No entry can automate a standing fix that is not low-risk: its approver needs the write permission.
    if not any(step.is_custom_fix or (plan.is_standing_fix and is_low_risk(step)) for step in plan.steps):
        return None
    if plan.fix_proposal:
        return "a proposed custom fix always needs approval"
    entry = pin_runbook(runbook)
    if policy is not None and entry in (policy.spec.auto_runbooks or ()):
        return None
    subject = "a fix without a diagnosis" if plan.is_standing_fix else "a custom fix"
    return f"{subject} needs approval unless the policy's spec.autoRunbooks lists {entry}"


def require_offered(incident: Incident, plan: Plan, runbook: Runbook) -> None:
    """Raise ``Refusal`` (``NotOffered``) if the plan uses a Job template for another purpose than its owner's."""
    if (job := plan.job) is None or plan.fix_proposal:  # A proposed one is checked by ``require_open_offer``.
        return
    first, *others = plan.steps
    alerts = set(runbook.spec.match.alerts)
    if first.job is None or any(step.verb is not Verb.NONE for step in others):
        problem = "must be the Runbook's first step, and only Escalate may follow"
    elif first.target.namespace != incident.metadata.namespace:
        problem = f"is offered only to Incidents in namespace {first.target.namespace}"
    elif job.runbook != runbook.metadata.name:
        problem = (
            f"is offered to {f'Runbook {job.runbook}' if job.runbook else 'proposals'}, not to {runbook.metadata.name}"
        )
    elif not alerts or not alerts <= set(job.alerts):
        problem = f"is offered for {', '.join(job.alerts)[:500]}; limit the Runbook's spec.match.alerts to these"
    else:
        return
    raise Refusal("NotOffered", f"Job template {job.template} {problem}")
