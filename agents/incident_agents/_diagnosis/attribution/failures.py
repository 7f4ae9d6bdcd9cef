"""The failures that a change may explain: failed requests, failing pods, or an alert that nothing dates."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_agents._diagnosis.attribution.admission import list_refusals
from incident_agents._diagnosis.attribution.outages import (
    MAX_DEPLOYMENT_DELAY,
    Outage,
    build_request_graph,
    find_outages,
)
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.onset import MAX_ALERT_DELAY
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.topology.calls import transitive_callees
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.authors import CREATION_WINDOW
from incident_commander._facts.kube.healthy_runs import estimate_healthy_run
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert
from incident_commander.api.onset import MIN_HEALTHY_RUN
from incident_commander.api.statement import Citation

MAX_PROBE_DELAY = timedelta(minutes=2)
"""How long a running pod may stay ready after it stopped working."""


@dataclass(frozen=True, slots=True)
class Breakdown:
    """A workload with failing or refused pods."""

    workload: Workload
    path: frozenset[str]
    """The workload and its dependencies."""
    failing: Sequence[Object]
    onset: datetime
    """The latest time at which the failure can have begun."""
    at_start: bool
    """Whether only pods that never worked are affected. The cause can then be much older than the onset."""
    citation: Citation

    def cite(self) -> Citation:
        """Cite a failing pod or a refusal."""
        return self.citation

    def describe(self) -> str:
        """State the failure."""
        state = "fail from their start" if self.at_start else "began to fail"
        return f"pods of {self.workload.ref} {state if self.failing else 'cannot be created'}"


@dataclass(frozen=True, slots=True)
class Undated:
    """A reported failure that neither a series nor a pod dates."""

    subject: str
    workload: Workload | None
    """None if the target was deleted."""
    alerts: Sequence[Alert] = ()

    @property
    def path(self) -> frozenset[str]:
        """The subject alone, because nothing shows where its requests fail."""
        return frozenset({self.subject})

    def cite(self) -> Citation | None:
        """Cite the first alert."""
        return next(map(citing.cite_alert, self.alerts), None)

    def describe(self) -> str:
        """State the failure."""
        return f"alert {self.alerts[0].name} began" if self.alerts else f"{self.subject} is affected"


Failure = Outage | Breakdown | Undated


def iter_failures(case: Case, confident: Sequence[Finding]) -> Iterator[Failure]:
    """Yield the failures of the target and of what it depends on, the target's pods first."""
    outages, graph = find_outages(case), build_request_graph(case)
    targets = {w.ref for w in case.workloads if case.is_in_scope(w.ref, w.namespace)}
    path = targets.union(*(transitive_callees(graph, ref) for ref in targets), *(outage.path for outage in outages))
    path |= {ref for finding in confident[:1] for ref in (*finding.affected, *finding.depends_on)}
    running = []
    for workload in (case.by_ref[r] for r in sorted(path & case.by_ref.keys(), key=lambda r: (r not in targets, r))):
        breakdown = _find_breakdown(case, workload, confident)
        if breakdown and (workload.ref in targets or _may_fail_callers(case, breakdown)):
            yield breakdown
        else:
            running.append(workload)
    yield from outages
    if outages:
        return
    if not path & case.by_ref.keys() and (confident or case.is_alert_triggered):
        yield Undated(str(case.evidence.target), None)
    affected = case.target_refs.union(*(finding.affected for finding in confident)) if confident else frozenset()
    for workload in running:
        alerts = [alert for alert, alerting in find_workload_alerts(case) if alerting is workload]
        if alerts or case.is_alert_triggered or workload.ref in affected:
            yield Undated(workload.ref, workload, alerts)


def find_breakdown_after(case: Case, workload: Workload, at: datetime) -> Breakdown | None:
    """Return the failure of a workload's pods, if it began soon after ``at`` and its previous revision worked."""
    breakdown = _find_breakdown(case, workload, ())
    is_new = breakdown is not None and -CREATION_WINDOW <= breakdown.onset - at <= MAX_DEPLOYMENT_DELAY
    return breakdown if is_new and workload.previous_healthy != "false" else None


def may_be_starting(case: Case, breakdown: Breakdown) -> bool:
    """Return True if the pods only have not become ready, without an exit, an error or a warning."""
    return breakdown.at_start and bool(breakdown.failing) and not any(_has_error(case, p) for p in breakdown.failing)


def _may_fail_callers(case: Case, breakdown: Breakdown) -> bool:
    """Return False for a dependency whose old pods all still serve, or that failed long before the alert."""
    return not breakdown.workload.surges and (case.symptom_at or case.now) - breakdown.onset <= 2 * MAX_ALERT_DELAY


def _find_breakdown(case: Case, workload: Workload, confident: Sequence[Finding]) -> Breakdown | None:
    """Date the failure of a workload's pods. Return None if they work or may still be starting."""
    is_diagnosed = any(str(f.object) == workload.ref and f.cause is not Cause.DEPENDENCY_DOWN for f in confident)
    unhealthy = case.list_unhealthy_pods(workload)
    failing = [pod for pod in unhealthy if _is_failing(case, pod) or (is_diagnosed and not pods.is_ready(pod))]
    if not workload.revisions or not (failing or list_refusals(case, workload)):
        return None
    path = transitive_callees(build_request_graph(case), workload.ref) | {workload.ref}
    if not failing:
        return Breakdown(workload, path, (), case.now, True, list_refusals(case, workload)[0].citation)
    ends = [run.end for pod in failing if (run := estimate_healthy_run(pod))]
    onset = min(ends or (fields.created(pod) or case.now for pod in failing))
    return Breakdown(workload, path, failing, onset, not ends, citing.cite_object(failing[0], "status.phase"))


def _is_failing(case: Case, pod: Object) -> bool:
    is_due = case.now - (fields.created(pod) or case.now) >= MIN_HEALTHY_RUN
    return _has_error(case, pod) or (is_due and not pods.is_ready(pod))


def _has_error(case: Case, pod: Object) -> bool:
    if pods.count_restarts_since(pod, case.now - MAX_PROBE_DELAY):
        return True
    is_waiting = any(fields.text(c.status, "state", "waiting", "message") for c in pods.containers(pod))
    return not pods.is_ready(pod) and (is_waiting or bool(case.events(pod, "FailedMount", "FailedScheduling")))
