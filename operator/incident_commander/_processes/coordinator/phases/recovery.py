"""Detection of targets that recovered on their own or were never unhealthy. Pure."""

from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY, Observation
from incident_commander._fixes.verification.outage.recovery import judge_recovery
from incident_commander._processes.coordinator.phases.execution import nothing_written
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.reports.verdicts import is_manual
from incident_commander.api.evaluation import confirms_recovery
from incident_commander.api.incident import CheckResult, Incident, Phase
from incident_commander.api.role import Role
from incident_commander.api.statement import AlertState, Assessment, Diagnosis


def are_alerts_resolved(incident: Incident) -> bool:
    """Return True if every alert resolved because its condition cleared.

    A measured recovery is enough, because Alertmanager does not report the end of a silenced alert.
    """
    status = incident.status
    recovered = status.phase.terminal and status.problem is not None and status.problem.recovered_at is not None
    return bool(incident.spec.alerts) and (recovered or all(map(confirms_recovery, incident.spec.alerts)))


def may_heal(incident: Incident) -> bool:
    """Return True if an Incident was escalated without changes and its alerts have since resolved."""
    return incident.status.phase is Phase.ESCALATED and nothing_written(incident) and are_alerts_resolved(incident)


def is_manual_incident(incident: Incident) -> bool:
    """Return True if a user created the Incident to diagnose a target, without an alert."""
    return is_manual(incident) and incident.spec.target_ref is not None


def has_symptom_cleared(view: View) -> bool:
    """Return True if the alerts are reported as resolved, no check disagrees, and the workload is healthy.

    In the final check before an escalation, passing alert and health checks are sufficient.
    """
    incident = view.incident
    if incident.spec.is_forecast_only:
        return False
    ended = are_alerts_resolved(incident)
    gone = any(isinstance(s.body, Assessment) and s.body.state is AlertState.GONE for s in view.statements.values())
    gone = gone or (view.is_final_check and bool(incident.spec.alerts))
    if not (ended or gone) or (incident.spec.omitted_alerts and not ended):
        return False
    seen = view.observation or Observation(())
    has_evidence = ended if incident.spec.target_ref is None else seen.result(WORKLOAD_HEALTHY) is not None
    return has_evidence and bool(judge_recovery(seen.checks))


def describe_healthy_target(view: View) -> str:
    """Return the diagnosis summary if the target is healthy and needs no attention, otherwise an empty string.

    A manually created Incident also needs a passing health check. With firing alerts, the diagnosis must have seen all
    of them and found a harmless reason for each.
    """
    diagnosis = view.get_statement(Role.DIAGNOSIS, Diagnosis)
    if diagnosis is None or not diagnosis.healthy:
        return ""
    healthy = view.observation is not None and view.observation.result(WORKLOAD_HEALTHY) is CheckResult.PASS
    return (
        diagnosis.hypotheses[0].summary
        if are_alerts_harmless(view) or (healthy and is_manual_incident(view.incident))
        else ""
    )


def are_alerts_harmless(view: View) -> bool:
    """Return True if the diagnosis found a lasting, harmless reason for every current alert."""
    incident = view.incident
    return (
        bool(incident.spec.alerts)
        and not incident.spec.omitted_alerts
        and any(
            isinstance(statement.body, Diagnosis)
            and bool(statement.body.explained)
            and statement.generation == incident.metadata.generation
            for statement in view.statements.values()
            if statement.role == Role.DIAGNOSIS.value
        )
    )
