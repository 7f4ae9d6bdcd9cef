"""A step that only the approver can write. Pure."""

from incident_commander._fixes.actions.delegated.revert import describe_hazard
from incident_commander._fixes.planning.approval.writes import Write


def explain_delegation(write: Write) -> str | None:
    """Say why the operator cannot make the write, and what the write can break."""
    if (delegation := write.step.delegation) is None:
        return None
    if delegation.revert is None:
        return f"only an approver's own Helm can restore everything that {delegation.description} changed"
    hazard = describe_hazard(delegation.revert)
    return f"the operator may not write {delegation.revert.object}" + (f"; {hazard}" if hazard else "")
