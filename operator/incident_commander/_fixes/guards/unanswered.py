"""The conditions under which a plan is applied although its request got no response. Pure.

The coordinator ends the wait by these, and the executor checks them again on its own reads.
"""

from collections.abc import Iterable
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube.authors import get_tool_name, index_managed_edits
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.planning.policy import allows_safe_fixes, get_mode
from incident_commander.api.incident import Incident
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode, RemediationPolicy

_CONTROLLERS = frozenset({FIELD_MANAGER_EXECUTOR, "kube-controller-manager", "kubelet"})


def is_unanswered(incident: Incident, plan: Plan) -> bool:
    """Return True if the plan may run without a response, and no user has decided on it."""
    approval = incident.spec.approval
    return plan.unanswered_seconds is not None and (approval is None or approval.plan_digest != plan.digest)


def explain_cancelled_wait(
    incident: Incident, plan: Plan, policy: RemediationPolicy | None, objects: Iterable[Object]
) -> str | None:
    """Return why the request has become an ordinary one, or None. ``objects`` are the workload and the targets."""
    state, problem = incident.status.approval, incident.status.problem
    if state is not None and state.plan_digest == plan.digest and state.wait_cancelled:
        return state.wait_cancelled
    if get_mode(policy) is not Mode.AUTO or not allows_safe_fixes(policy):
        return "the policy does not apply a fix without a response"
    if snooze := incident.current_snooze:
        return f"{snooze.by} snoozed the Incident"
    if problem is not None and (problem.silenced_since or problem.wait_silenced_at):
        return "one of its alerts was silenced"
    for obj in objects:
        for edit in index_managed_edits(obj).values():
            if edit.at > plan.issued_at and edit.author not in _CONTROLLERS:
                return f"{get_tool_name(edit.author)} edited {reference(obj)} at {edit.at:%H:%M} UTC"
    return None


def measure_wait(plan: Plan, policy: RemediationPolicy | None) -> timedelta:
    """Return the signed wait, or the policy's if that has since become longer."""
    return timedelta(seconds=max(plan.unanswered_seconds or 0, policy.spec.safe_fixes.wait_seconds if policy else 0))


def has_wait_ended(incident: Incident, plan: Plan, policy: RemediationPolicy | None, now: datetime) -> bool:
    """Return True once the stored wait has ended. The plan's signed time limits how early that can be."""
    state = incident.status.approval
    if state is None or state.plan_digest != plan.digest or state.applies_at is None:
        return False
    return now >= max(state.applies_at, plan.issued_at + measure_wait(plan, policy))
