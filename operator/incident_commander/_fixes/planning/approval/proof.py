"""Decide whether the evidence for a fix is strong enough, and of a kind that the policy trusts. Pure."""

from incident_commander._facts.kube import fields, pods
from incident_commander._facts.workloads.pod_history import may_have_served
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.writes import Source, Write, find_source
from incident_commander._fixes.planning.change_steps import CHANGE_FIT, MEASURED_HARM, UNUSUAL_EDIT, ChangeFit
from incident_commander._fixes.planning.deployments import is_added
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander._fixes.planning.stakes import explain_low_confidence
from incident_commander.api.approval_reason import MAY_BE_DELIBERATE
from incident_commander.api.causes import Cause
from incident_commander.api.forwarding import LABEL_REPORTED_BY_CALLER, find_group_copy, get_origin_namespace
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan
from incident_commander.api.statement import Hypothesis


def has_measured_harm(hypothesis: Hypothesis) -> bool:
    """Return True if the diagnosis measured harm from the release, whatever the state of its pods."""
    return hypothesis.facts.get(MEASURED_HARM) == "true"


def explain_other_suspect(derivation: Derivation) -> str | None:
    """State why the failure may have another cause than the one that the plan acts on."""
    plan, hypothesis = derivation.plan, derivation.hypothesis
    if doubt := _explain_missing_proof(plan, hypothesis):
        return None if CHANGE_FIT in hypothesis.facts and "unproven" not in hypothesis.facts else doubt
    is_doubted = not plan.fix_proposal and not _fails_from_start(derivation)
    return explain_low_confidence(plan, hypothesis, derivation.situations) if is_doubted else None


def explain_refusals(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """State that the change's only harm is refused requests."""
    return _explain_missing_proof(plan, hypothesis) if hypothesis.facts.get(CHANGE_FIT) == ChangeFit.REFUSALS else None


def _fails_from_start(derivation: Derivation) -> bool:
    members = list_active_pods(derivation.workload) if derivation.workload else []
    unready = [pod for pod in members if not pods.is_ready(pod)]
    return bool(unready) and not any(map(may_have_served, unready))


def _explain_missing_proof(plan: Plan, hypothesis: Hypothesis) -> str | None:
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
    if LABEL_REPORTED_BY_CALLER in incident.metadata.labels:
        return "a fix for a failure that only another namespace reports is never automatic"
    if plan.only_asks or (copy := find_group_copy(incident.spec.alerts)) is None:
        return None
    return f"a fix for an alert from namespace {get_origin_namespace(copy)} is never automatic"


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


def explain_suspension(write: Write) -> str | None:
    """State that the step resumes what a user has suspended or paused."""
    before, after = (fields.mapping(obj, "spec") for obj in (write.before, write.after))
    is_resumed = write.source and any(before.get(name) and not after.get(name) for name in ("suspend", "paused"))
    return f"the plan resumes {write.step.target}, whose stop {MAY_BE_DELIBERATE}" if is_resumed else None
