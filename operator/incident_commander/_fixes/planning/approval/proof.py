"""Decide whether the evidence for a fix is strong enough, and of a kind that the policy trusts. Pure."""

from collections.abc import Mapping

from incident_commander._facts.metrics.workers.health import QUEUE_FACT
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.approval.permissions import find_required_permission
from incident_commander._fixes.planning.approval.writes import Source, Write, find_source
from incident_commander._fixes.planning.change_steps import MEASURED_HARM, UNUSUAL_EDIT
from incident_commander._fixes.planning.deployments import is_added
from incident_commander._fixes.planning.stakes import explain_low_confidence
from incident_commander.api.causes import Cause
from incident_commander.api.forwarding import find_group_copy, get_origin_namespace
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan
from incident_commander.api.statement import Hypothesis

_RESTORES_STATE = "the plan returns to an earlier recorded state"


def has_measured_harm(hypothesis: Hypothesis) -> bool:
    """Return True if the diagnosis measured harm from the release, whatever the state of its pods."""
    return hypothesis.facts.get(MEASURED_HARM) == "true"


def explain_missing_proof(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """State that a fix is unproven, and what speaks for and against it."""
    facts = hypothesis.facts
    if plan.only_asks or plan.fix_proposal:
        return None
    if "unproven" in facts:
        return f"the fix is unproven: {facts['unproven']}"
    sources = (find_source(step) for step in plan.steps if not is_added(step))
    blames_change = plan.cause is Cause.HARMFUL_CHANGE or Source.JOURNAL in sources
    if not blames_change or has_measured_harm(hypothesis):
        return None
    evidence = ", but ".join(filter(None, (facts.get("failureLink"), facts.get("doubt"))))
    evidence = evidence or "the measurements cannot tell whether this change is at fault"
    fix = "suspension" if any(step.interrupts_job for step in plan.steps) else "revert"
    return f"the {fix} is unproven and may not help: {evidence}"


def explain_forwarded_alert(incident: Incident, plan: Plan) -> str | None:
    """State that another namespace's alert never starts a write on its own."""
    if plan.only_asks or (copy := find_group_copy(incident.spec.alerts)) is None:
        return None
    return f"a fix for an alert from namespace {get_origin_namespace(copy)} is never automatic"


def explain_weak_diagnosis(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> str | None:
    """State a confidence below the plan's threshold, unless the plan is already reported as unproven."""
    return None if explain_missing_proof(plan, hypothesis) else explain_low_confidence(plan, hypothesis, situations)


def explain_inexact_revert(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """Describe how the plan's result differs from the state that is known to have worked."""
    is_helms = any(step.delegation and step.delegation.helm_release for step in plan.steps)  # It restores every part.
    if not (plan.only_asks or is_helms) and (inexact := hypothesis.facts.get("inexactRevert")):
        return f"the plan does not restore exactly the state before the change: {inexact}"
    return None


def explain_unusual_edit(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """State that the reverted edit is not an ordinary one."""
    if plan.only_asks or UNUSUAL_EDIT not in hypothesis.facts:
        return None
    return "an edit of this kind, or a repeated one, is never reverted automatically"


def explain_recorded_version(write: Write) -> str | None:
    """State that the step restores a version from the change journal, unless it needs an approver anyway."""
    never_automatic = find_required_permission(write.step, write.plan)
    return _RESTORES_STATE if write.source is Source.JOURNAL and not never_automatic else None


def explain_last_working_state(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """State that the plan is a proven return to the last working state."""
    is_offer = "lastWorkingState" in hypothesis.facts and not plan.only_asks
    never_automatic = explain_missing_proof(plan, hypothesis) or any(map(find_required_permission, plan.steps))
    return _RESTORES_STATE if is_offer and not never_automatic else None


def explain_worker_fix(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """State that only a queue shows the failure, unless the fix is unproven and needs approval anyway."""
    is_owners_fix = plan.is_symptom_only or plan.fix_proposal is not None  # These have opt-ins of their own.
    if plan.only_asks or is_owners_fix or QUEUE_FACT not in hypothesis.facts or explain_missing_proof(plan, hypothesis):
        return None
    return "the failure shows only in a queue"
