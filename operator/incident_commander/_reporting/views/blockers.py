"""The reasons why an Incident's fixes were not applied."""

from incident_commander._fixes.guards.permission import format_allow_command
from incident_commander._fixes.guards.undone_by_person import REASON as UNDONE_BY_PERSON
from incident_commander._reporting.history.current import list_blocking_reasons, list_rejected_plans
from incident_commander._reporting.history.switches import describe_obstacle, find_obstacle
from incident_commander._reporting.reports.verdicts import get_user_undo
from incident_commander.api.incident import Incident
from incident_commander.api.names import LABEL_MANAGED


def describe_blocker(incident: Incident, program: str = "kubectl incident") -> str:
    """Describe a blocker that only a user can clear, with the command; return an empty string if there is none."""
    ref, reasons = incident.spec.target_ref, list_blocking_reasons(incident)
    if "NamespaceBreakerTripped" in reasons:
        resume = f"{program} resume -n {incident.metadata.namespace}"
        return (
            f"an emergency stop or the circuit breaker blocked the fix; to resume fixes in this namespace: `{resume}`"
        )
    if "BreakerTripped" in reasons:
        return f"an emergency stop or the circuit breaker blocked the fix; to resume fixes: `{program} resume`"
    if get_user_undo(incident) is not None and (steps := incident.undo_attempts[-1].steps):
        return f"the undo blocks further fixes; to re-enable them: `{format_allow_command(steps[0].target)}`"
    if UNDONE_BY_PERSON in reasons and ref is not None:
        subject = next((top.object for top in incident.status.hypotheses[:1] if top.object), ref)
        command = format_allow_command(subject)
        # A revert can be blocked on another object, and then only the guard's message has the right command.
        denials = (plan.message for plan in list_rejected_plans(incident) if plan.reason == UNDONE_BY_PERSON)
        other = next((message for message in denials if "kubectl " in message and command not in message), "")
        return other or f"an earlier fix was reverted; to re-enable fixes: `{command}`"
    if "NotOptedIn" in reasons and ref is not None:
        where = f" -n {ref.namespace}" if ref.namespace else ""
        label = f"kubectl label {ref.kind.lower()} {ref.name}{where} {LABEL_MANAGED}=true"
        return f"its target is not opted in; to allow future fixes: `{label}`"
    return ""


def describe_switches(incident: Incident, shown: str) -> list[str]:
    """Name the switches that the rest of the summary, ``shown``, does not. An open Incident has more urgent news."""
    obstacle = find_obstacle(incident) if incident.status.phase.terminal else None
    if obstacle is None or all(switch.key in shown for switch in obstacle.switches):
        return []
    return [describe_obstacle(obstacle)]
