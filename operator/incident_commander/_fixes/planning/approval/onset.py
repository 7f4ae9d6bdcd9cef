"""Require approval for a fix if the timing of the failure or its errors point to a dependency. Pure."""

from collections.abc import Mapping

from incident_commander._fixes.planning.approval.writes import Source, find_source
from incident_commander.api.causes import Cause
from incident_commander.api.onset import Onset
from incident_commander.api.plan import POD_REPLACEMENTS, ActionName, Plan, Verb
from incident_commander.api.statement import Hypothesis

_REASONS: Mapping[str, str] = {
    Onset.BEFORE_CHANGE: "was already failing before its last change",
    Onset.AFTER_LONG_RUN: "ran healthily for at least five minutes after its last change",
}


def is_revert(plan: Plan) -> bool:
    """Return True if the plan reverts a release or an edit, or proposes that for a GitOps repository.

    SetEnv with a literal value is included, because that may be an earlier value.
    """
    return any(find_source(s) or ActionName.SET_ENV in (s.action, s.parameters.get("action")) for s in plan.steps)


def _reverts_last_edit(plan: Plan) -> bool:
    """Return True if the plan reverts an edit outside the pod template."""
    return any(step.verb is not Verb.NONE and find_source(step) is Source.LAST_EDIT for step in plan.steps)


def find_onset_conflict(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """Explain why the failure's timing speaks against the plan, or return None.

    A demonstrably invalid edit is exempt: it can lie dormant until a pod restarts.
    """
    reason = _REASONS.get(hypothesis.facts.get("failureOnset", ""))
    if "noLongerStarts" in hypothesis.facts:
        reason = "started and ran healthily after its last change, and no longer starts"
    if reason is None or not is_revert(plan):
        return None
    if plan.reverts_invalid_edit:
        return None
    return f"{plan.object} {reason}, so the cause may be a dependency rather than that change"


def find_dependency_conflict(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """Explain why new pods would probably fail like the current ones, or return None.

    Pods that have yet to load changed configuration are exempt, because it may hold a new address.
    """
    facts = hypothesis.facts
    if is_revert(plan) and "unreachableHost" in facts and "failureOnset" in facts and not _reverts_last_edit(plan):
        return f"{plan.object} ran healthily after its last change and now cannot reach a dependency"
    if "changedSinceStart" in facts or plan.only_asks or is_revert(plan):
        return None
    # Not all agents read logs. Every voter can see that the pods of a release all failed minutes after starting.
    failed_early = (
        hypothesis.cause is Cause.APP_NOT_ANSWERING
        and facts.get("failureOnset") == Onset.AFTER_SHORT_RUN
        and (facts.get("recentRollout"), facts.get("readyReplicas")) == ("true", "0")
    )
    if "unreachableHost" in facts:
        return f"{plan.object} has no ready pod and cannot reach a dependency, so replacing pods is unlikely to help"
    if failed_early:
        return f"all pods of {plan.object} failed minutes after a release, so replacing them is unlikely to help"
    return None


def explain_self_reported_failure(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """Explain why replacing pods that still answer their probe is unlikely to help, or return None."""
    if "selfReported" not in hypothesis.facts or "changedSinceStart" in hypothesis.facts:
        return None
    if not all(step.action in POD_REPLACEMENTS for step in plan.steps):
        return None
    return f"the pods of {plan.object} do not hang but report that they are unhealthy, which points to a dependency"
