"""Determine impact: whether a workload or its callers are unhealthy, failing requests or alerting."""

from datetime import datetime

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.symptoms.restarts import is_pod_failing
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callers
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields


def is_affected(case: Case, workload: Workload) -> bool:
    """Return True if the workload is unhealthy or has a firing alert."""
    healthy = workload.health.healthy is not False and not any(is_pod_failing(case, p) for p in workload.active_pods)
    return not healthy or any(subject is workload for _, subject in find_workload_alerts(case))


@cached_per_case
def find_affected_workloads(case: Case, workload: Workload) -> tuple[Workload, ...]:
    """Return the workload and its transitive callers, limited to those that are unhealthy, alerting or failing."""
    refs = {workload.ref, *transitive_callers(build_call_graph(case), workload.ref)}
    return tuple(
        w for w in case.workloads if w.ref in refs and (is_affected(case, w) or measure_failures(case, w) is not None)
    )


def unready_since(case: Case, workload: Workload) -> datetime | None:
    """Return when the first of the workload's pods became unready."""
    conditions = (fields.condition(pod, "Ready") for pod in case.list_unhealthy_pods(workload))
    times = (
        fields.moment(condition, "lastTransitionTime") for condition in conditions if condition.get("status") == "False"
    )
    return min((at for at in times if at is not None), default=None)


@cached_per_case
def find_inspected_workloads(case: Case) -> frozenset[str]:
    """Return the unhealthy workloads of a paste that the user described or read the logs or events of."""
    return frozenset(
        w.ref
        for w, pod in (case.unhealthy_pods if case.evidence.pasted else ())
        if w.image
        or fields.items(w.object, "spec", "template", "spec", "containers")
        or any(case.logs(pod))
        or case.events(pod)
    )
