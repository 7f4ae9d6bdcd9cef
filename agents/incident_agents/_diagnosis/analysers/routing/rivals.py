"""A healthy dependency stops responding to one client just after another client's rollout or a Job's start."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding, build_workload_finding
from incident_agents._diagnosis.symptoms.impact import unready_since
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import LoggedConnectionError
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="competing clients",
    causes={Cause.DEPENDENCY_SLOW, Cause.DATABASE_CONNECTIONS_EXHAUSTED},
    needs=Needs(events=True),
)

_MAX_ONSET_DELAY = timedelta(minutes=10)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload that became unready just after the rollout of exactly one competing client."""
    for workload in case.workloads:
        since = unready_since(case, workload)
        if since is None or workload.recent_rollout:
            continue
        rollouts = [
            rollout
            for dependency in _list_healthy_dependencies(case, workload)
            for rollout in _find_competing_rollouts(case, workload, dependency, since)
        ]
        if len(rollouts) == 1:
            yield _build_finding(case, workload, *rollouts[0])
        elif not rollouts and not case.evidence.logs:
            yield from _find_competing_jobs(case, workload, since)


def _find_competing_jobs(case: Case, workload: Workload, since: datetime) -> Iterator[Finding]:
    """Yield findings for Jobs that started just before the failure. With logs, ``nightly_users`` decides instead."""
    for dependency in _list_healthy_dependencies(case, workload):
        for job in (
            w
            for w in case.workloads
            if w.kind == "Job" and w.active_pods and dependency.ref in build_call_graph(case)[w.ref]
        ):
            started_at = fields.moment(job.object, "status", "startTime")
            if started_at is not None and timedelta(0) <= since - started_at <= _MAX_ONSET_DELAY:
                finding = build_object_finding(
                    Cause.DATABASE_CONNECTIONS_EXHAUSTED,
                    job.object,
                    confidence=estimate(Basis.OBSERVED, gaps=1),
                    summary=(
                        f"{workload.ref} has been unready since the start of {job.short_ref}, which also calls "
                        f"{dependency.name} and may use all of its connections"
                    ),
                    evidence=[citing.cite_object(job.object, "status.startTime")],
                    facts={"dependency": dependency.name, "dependent": workload.short_ref},
                    affected=[workload],
                )
                yield replace(finding, coincides=True)


def _list_healthy_dependencies(case: Case, workload: Workload) -> Iterator[Workload]:
    """Yield healthy dependencies without a recent rollout. If the workload has logs, its errors must name them."""
    has_no_logs = not any(log.lines for pod in workload.active_pods for log in case.logs(pod))
    for ref in sorted(build_call_graph(case).get(workload.ref, ())):
        callee = case.by_ref.get(ref)
        if callee is None or not callee.ready or callee.recent_rollout or case.list_unhealthy_pods(callee):
            continue
        if has_no_logs or _list_errors_about(case, workload, callee):
            yield callee


def _list_errors_about(case: Case, workload: Workload, callee: Workload) -> Sequence[LoggedConnectionError]:
    services = ((c, case.service_at(c.address, workload.namespace)) for c in case.connection_errors[workload.ref])
    return [c for c, service in services if service is not None and find_service_backend(case, service) is callee]


def _find_competing_rollouts(
    case: Case, workload: Workload, dependency: Workload, since: datetime
) -> Iterator[tuple[Workload, Workload, datetime]]:
    for competitor in case.workloads:
        rolled_out_at = competitor.revisions[0].since if competitor.served is not None else None
        if (
            rolled_out_at is None
            or competitor is workload
            or dependency.ref not in build_call_graph(case).get(competitor.ref, ())
        ):
            continue
        if timedelta(0) <= since - rolled_out_at <= _MAX_ONSET_DELAY:
            yield competitor, dependency, rolled_out_at


def _build_finding(
    case: Case, workload: Workload, competitor: Workload, dependency: Workload, rolled_out_at: datetime
) -> Finding:
    """Build the finding for a client whose rollout slowed down a shared dependency."""
    errors = _list_errors_about(case, workload, dependency)[-1:]
    detail = f": {extract_message(errors[0].line, 200)}" if errors else ""
    served = competitor.served
    return build_workload_finding(
        Cause.DEPENDENCY_SLOW,
        competitor,
        confidence=estimate(Basis.CIRCUMSTANTIAL, errors, timing=True),
        summary=(
            f"{workload.ref} has been waiting for {dependency.name}, which is healthy, since another client, "
            f"{competitor.short_ref}, was rolled out at {rolled_out_at:%H:%M:%S} UTC{detail}"
        ),
        evidence=[
            *(citing.cite_log(error.log, error.line) for error in errors),
            citing.cite_object(competitor.revisions[0].source, "metadata.creationTimestamp"),
        ],
        facts={
            "dependency": dependency.name,
            "dependent": workload.short_ref,
            "servedRevision": str(served.number) if served is not None else "",
            "avoid": f"restarting {workload.name} or {dependency.name}",
        },
        affected=[workload, *case.list_unhealthy_pods(workload), dependency],
    )
