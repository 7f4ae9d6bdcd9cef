"""Determine impact: whether a workload or its callers are unhealthy, failing requests or alerting."""

from __future__ import annotations

from datetime import datetime

from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.symptoms.alerts import alerted
from incident_agents.diagnosis.symptoms.failure_rate import failing
from incident_agents.diagnosis.topology.calls import above, calls
from incident_agents.diagnosis.workload import Workload
from incident_commander.evidence import fields


def suffers(case: Case, workload: Workload) -> bool:
    """Return True if the workload is unhealthy or has a firing alert."""
    healthy = workload.health.healthy is not False and not case.sick_of(workload)
    return not healthy or any(subject is workload for _, subject in alerted(case))


@once
def felt(case: Case, workload: Workload) -> tuple[Workload, ...]:
    """Return the workload and its transitive callers, limited to those that are unhealthy, alerting or failing."""
    refs = {workload.ref, *above(calls(case), workload.ref)}
    return tuple(w for w in case.workloads if w.ref in refs and (suffers(case, w) or failing(case, w) is not None))


def unready_since(case: Case, workload: Workload) -> datetime | None:
    """Return when the first of the workload's pods became unready."""
    conditions = (fields.condition(pod, "Ready") for pod in case.sick_of(workload))
    times = (
        fields.moment(condition, "lastTransitionTime") for condition in conditions if condition.get("status") == "False"
    )
    return min((at for at in times if at is not None), default=None)
