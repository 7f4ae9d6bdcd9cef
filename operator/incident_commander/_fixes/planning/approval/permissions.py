"""The permissions that an approver must hold, so that approving a plan lends them none of the executor's. Pure.

An approval lists these permissions. Admission refuses it unless its author holds each one, and the executor refuses
it unless the list covers the certified plan. Neither check depends on anything that the coordinator writes.
"""

from incident_commander._fixes.actions.patch.effects import is_low_risk, starts_workload, stops_workload
from incident_commander._fixes.actions.restore.span import needs_approver
from incident_commander.api import kinds
from incident_commander.api.approval_reason import MAY_BE_DELIBERATE
from incident_commander.api.incident import Approval, Permission
from incident_commander.api.plan import Plan, Step, Verb
from incident_commander.errors import Refusal


def find_required_permission(step: Step, plan: Plan | None = None, approver: str | None = None) -> Permission | None:
    """Return the permission that the step's approver needs, if any. Raises ``Refusal`` for an unknown kind.

    A proposed step needs one unless it is low-risk and the approver is not its author.
    """
    proposed = plan.fix_proposal if plan else None
    is_risky = plan is not None and plan.is_proposed_fix and not is_low_risk(step)
    is_restricted = is_risky or step.interrupts_job or (proposed is not None and approver == proposed.author)
    is_executors = step.verb not in (Verb.NONE, Verb.DELEGATE)
    if not is_executors or not (is_restricted or needs_approver(step) or starts_workload(step) or stops_workload(step)):
        return None
    ref = step.target
    find_kind = kinds.custom_kind if step.sets_field else kinds.find_kind
    if (kind := kinds.JOB if step.job else find_kind(ref.api_version, ref.kind)) is None:
        raise Refusal("OutsideCatalogue", f"the permission to write {ref} is unknown")
    # The API server authorises a creation without a name, so a Role with resourceNames does not allow it.
    name = "" if step.verb is Verb.CREATE else ref.name
    verb = Verb.DELETE if step.verb is Verb.EVICT else step.verb
    resource = f"{kind.plural}/{step.subresource}" if step.subresource and verb is Verb.PATCH else kind.plural
    return Permission(verb=verb.lower(), group=kind.group, resource=resource, namespace=ref.namespace or "", name=name)


def find_undo_permission(step: Step, plan: Plan | None = None) -> Permission | None:
    """Return the permission that a user needs to undo the step, if any. The undo repeats the reverted change."""
    opposites = {} if step.job else {Verb.CREATE: Verb.DELETE, Verb.DELETE: Verb.CREATE}  # A Job's undo is a Job.
    verb = opposites.get(step.verb, step.verb)
    return find_required_permission(step.model_copy(update={"verb": verb}), plan if step.undo.possible else None)


def list_required_permissions(plan: Plan, approver: str | None = None) -> list[Permission]:
    """Return the value of ``spec.approval.permissions`` that approves the plan."""
    required = (find_required_permission(step, plan, approver) for step in plan.steps)
    return list({str(needed): needed for needed in required if needed}.values())


def explain_required_approver(step: Step, plan: Plan) -> str | None:
    """Name the permission that the step's approver needs."""
    needed = find_required_permission(step, plan)
    if needed is None:
        return None
    if step.interrupts_job:
        return f"the approver must have permission to {needed}"
    if plan.is_proposed_fix:
        return f"the proposed change is not low-risk, so the approver must have permission to {needed}"
    return f"the approver must have permission to {needed} to revert the change, which {MAY_BE_DELIBERATE}"


def explain_unchecked_permission(plan: Plan, approval: Approval) -> str | None:
    """Describe a required permission that the approval omits, and that admission therefore has not checked."""
    if (fix := plan.fix_proposal) and fix.submitted_by and fix.author == approval.approver:
        return f"{fix.author} proposed this fix through the MCP server, so another user must approve it"
    for needed in list_required_permissions(plan, approval.approver):
        if needed not in (approval.permissions or ()):
            return (
                f"spec.approval.permissions does not show that {approval.approver} may {needed}; "
                "approve with an up-to-date kubectl incident, the console or Slack"
            )
    return None
