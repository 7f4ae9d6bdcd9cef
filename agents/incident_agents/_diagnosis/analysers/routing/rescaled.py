"""Detection of failures after manual scaling: too few replicas, or so many that they exhaust a shared dependency."""

from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.symptoms.callees import is_affected_since, is_unchanged
from incident_agents._diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.symptoms.planned_work import describe_maintenance
from incident_agents._diagnosis.symptoms.presumed_callers import find_callers_by_log, presumed_callers
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees, transitive_callers
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.changes.rescalings import Rescaling, find_recent_scaling
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_NO_CONNECTION = get_phrases("TooManyConnections")


def find_manual_scalings(case: Case) -> Iterator[Finding]:
    """Yield a finding for each manually scaled workload if otherwise unexplained failures followed."""
    for workload in case.workloads if case.evidence.versions else ():
        change = find_recent_scaling(case.evidence, workload.object)
        if change is None or workload.owning_resource is not None or case.topology.autoscalers(workload.object):
            continue
        candidates = (
            _find_dependents(case, workload, change)
            if change.after < change.before
            else _find_competing_clients(case, workload)
        )
        affected = [
            candidate
            for candidate in candidates
            if is_affected_since(case, candidate, change.at) and _has_no_other_cause(case, candidate, workload)
        ]
        if affected:
            yield _build_finding(case, workload, change, affected)


def _find_dependents(case: Case, workload: Workload, change: Rescaling) -> list[Workload]:
    """Return the workload and its callers, except callers whose errors are only about other Services."""
    callers = [w for w in case.workloads if w.ref in transitive_callers(build_call_graph(case), workload.ref)]
    with_errors = [w for w in callers if any(case.is_behind(workload, s) for s in _services_in_errors(case, w))]
    without_errors = [w for w in callers if not case.connection_errors[w.ref]]
    presumed = presumed_callers(case, workload.namespace, change.at) or find_callers_by_log(case, workload, change.at)
    return [workload, *with_errors, *without_errors, *presumed]


def _services_in_errors(case: Case, caller: Workload) -> Iterator[Object]:
    return filter(
        None, (case.service_at(error.address, caller.namespace) for error in case.connection_errors[caller.ref])
    )


def _find_competing_clients(case: Case, workload: Workload) -> list[Workload]:
    """Return workloads that share a dependency with this one and, if logs were collected, hit a connection limit."""
    graph = build_call_graph(case)
    competitors = [w for w in case.workloads if w is not workload and graph[w.ref] & graph[workload.ref]]
    return [w for w in competitors if not case.evidence.logs or find_recent_matches(case, w, _NO_CONNECTION)]


def _has_no_other_cause(case: Case, affected: Workload, scaled: Workload) -> bool:
    """Return True if the affected workload is unchanged and its other dependencies are unchanged and healthy."""
    dependencies = [
        case.by_ref[ref]
        for ref in transitive_callees(build_call_graph(case), affected.ref) - {affected.ref, scaled.ref}
    ]
    upstream = transitive_callers(build_call_graph(case), scaled.ref)
    healthy = all(
        dependency.ref in upstream or (dependency.ready and not case.list_unhealthy_pods(dependency))
        for dependency in dependencies
    )
    return healthy and all(map(is_unchanged, (affected, *dependencies)))


def _build_finding(case: Case, workload: Workload, change: Rescaling, affected: list[Workload]) -> Finding:
    """Build the finding for failures that began after the workload was scaled."""
    scaled_down, first = change.after < change.before, affected[0]
    shared = [] if scaled_down else sorted(build_call_graph(case)[workload.ref] & build_call_graph(case)[first.ref])
    relation = f", which also calls {case.by_ref[shared[0]].name}," if shared else ""
    facts = {
        "replicasBefore": str(change.before),
        "missedBy": first.short_ref,
        "plannedWork": describe_maintenance(case, workload),
    }
    log_lines = [cited for pod in first.active_pods for cited in quote(case, pod, limit=1, at_least=COMPLAINT)][:1]
    return build_object_finding(
        Cause.REPLICAS_CHANGED,
        workload.object,
        confidence=estimate(Basis.OBSERVED)
        if scaled_down
        else estimate(Basis.CIRCUMSTANTIAL, "failing workload", timing=True),
        summary=f"{workload.ref} was scaled from {change.before} to {change.after} at {change.at:%H:%M:%S} UTC, and "
        f"{'it' if first is workload else first.short_ref}{relation} has been failing since"
        + "".join(f": {extract_message(cited.value, 200)}" for cited in log_lines),
        evidence=[citing.cite_object(workload.object, "spec.replicas"), *log_lines],
        facts=workload.facts() | {name: value for name, value in facts.items() if value},
        affected=[*affected, *(pod for other in affected for pod in case.list_unhealthy_pods(other)), *shared],
    )
