"""When an Incident ends because nothing is wrong: the symptom has passed by itself, or there never was one. Pure."""

from __future__ import annotations

from incident_commander.api.evaluation import proves_end
from incident_commander.api.incident import CheckResult, Incident, Phase
from incident_commander.api.role import Role
from incident_commander.api.statement import AlertState, Assessment, Diagnosis
from incident_commander.coordinator.phases.execution import nothing_written
from incident_commander.coordinator.view import View
from incident_commander.verification.observation import ALERT_RESOLVED, WORKLOAD_HEALTHY


def over(incident: Incident) -> bool:
    """Whether every alert has ended, and each because its condition was measured and holds no more.

    A measured recovery is enough, because Alertmanager does not report the end of a silenced alert.
    """
    status = incident.status
    recovered = status.phase.terminal and status.problem is not None and status.problem.recovered_at is not None
    return bool(incident.spec.alerts) and (recovered or all(map(proves_end, incident.spec.alerts)))


def may_heal(incident: Incident) -> bool:
    """Whether people were called, nothing was done, and the alerts are over: it may be well by now."""
    return incident.status.phase is Phase.ESCALATED and nothing_written(incident) and over(incident)


def asked_by_hand(incident: Incident) -> bool:
    """Whether no alert stands behind it: a person wants to know how the target is."""
    spec = incident.spec
    return not spec.alerts and not spec.omitted_alerts and not spec.predicted and spec.target_ref is not None


def symptom_gone(view: View) -> bool:
    """Every alert is over (or detection says so), nobody measures otherwise, and the workload is seen to be healthy.

    Right before people are called it is enough that both are measured to be well.
    """
    incident = view.incident
    ended = over(incident)
    gone = any(isinstance(s.body, Assessment) and s.body.state is AlertState.GONE for s in view.statements.values())
    gone = gone or (view.last_look and bool(incident.spec.alerts))
    if not (ended or gone) or (incident.spec.omitted_alerts and not ended):
        return False
    results = _measured(view)
    if results.get(ALERT_RESOLVED, CheckResult.PASS) is not CheckResult.PASS:
        return False
    return ended if incident.spec.target_ref is None else results.get(WORKLOAD_HEALTHY) is CheckResult.PASS


def never_ill(view: View) -> str:
    """What is said of a target that diagnosis calls well; empty where it does not, or where somebody has to look.

    Of one that somebody asked about, its health is measured as well. An alert that fires goes on firing: it is enough
    only where diagnosis has a harmless reason for each, and has seen all that there are.
    """
    said = view.said(Role.DIAGNOSIS, Diagnosis)
    if said is None or not said.healthy:
        return ""
    well = _measured(view).get(WORKLOAD_HEALTHY) is CheckResult.PASS
    return said.hypotheses[0].summary if explained(view) or (well and asked_by_hand(view.incident)) else ""


def explained(view: View) -> bool:
    """Whether each alert of the Incident, as it is now, fires for a harmless reason that lasts."""
    incident = view.incident
    return (
        bool(incident.spec.alerts)
        and not incident.spec.omitted_alerts
        and any(
            isinstance(said.body, Diagnosis)
            and bool(said.body.explained)
            and said.generation == incident.metadata.generation
            for said in view.statements.values()
            if said.role == Role.DIAGNOSIS.value
        )
    )


def _measured(view: View) -> dict[str, CheckResult]:
    return {check.name: check.result for check in view.observation.checks} if view.observation is not None else {}
