"""The plan's blast radius is still as recorded, loses no data, and is allowed by every affected workload's policy."""

from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.planning.autonomy.crossing import require_no_barrier
from incident_commander._fixes.planning.blast_radius import find_unrecorded, summarize_impacts
from incident_commander._fixes.planning.data import require_no_data_loss
from incident_commander._fixes.planning.policy import get_mode
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal


def check_blast_radius(inputs: GuardInput) -> GuardVerdict:
    """Deny a step whose blast radius has grown, loses data, crosses a barrier or includes a stricter policy.

    A dependant or a pending edit that appears after the vote or the approval requires a new plan.
    """
    recorded = inputs.plan.blast_radius
    if recorded is not None and (added := find_unrecorded(recorded, summarize_impacts(inputs.plan, [inputs.impact]))):
        return deny(Reason.PLAN_STALE, f"the plan's blast radius has grown: it now includes {added[0]}")
    try:
        require_no_data_loss(inputs.impact)
        require_no_barrier([inputs.build_write()])
    except Refusal as refusal:
        return deny(refusal.reason, str(refusal))
    needs_approval = get_mode(inputs.policy) is Mode.APPROVE or inputs.plan.needs_approval
    for dependant in inputs.impact.direct_dependants:
        policy = inputs.policy_for(dependant.workload)
        # A policy may select only pods, claims or autoscalers. A shared ConfigMap needs one for each reader.
        if policy is None and dependant.dependency is not Dependency.READER:
            continue
        mode = get_mode(policy)
        if mode is Mode.OBSERVE or (mode is Mode.APPROVE and not needs_approval):
            return deny(
                "DependantRestricted",
                f"the change also affects {reference(dependant.workload)}, which is in mode {mode};"
                " apply it manually, or give both objects the same RemediationPolicy",
            )
    return allow("Contained")
