"""A dependency is ready, but requests to it time out."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.callees import is_unchanged
from incident_agents._diagnosis.symptoms.config_edits import find_config_edit
from incident_agents._diagnosis.symptoms.log_matches import is_tolerated_error
from incident_agents._diagnosis.symptoms.timeouts import find_timeouts_by_service
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.stores import Callers, find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.addresses import LoggedConnectionError
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="network latency and loss",
    causes={Cause.DEPENDENCY_SLOW},
    needs=Needs(logs=True),
)

_RPC = re.compile(r"rpc error|grpc|DEADLINE_EXCEEDED|StatusRuntimeException", re.IGNORECASE)
_MIN_BUSY_LINES, _MAX_IDLE_LINES = 20, 8
"""Log sizes of a pod that serves traffic and of one that has only logged its startup."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per ready Service with repeated, ongoing client timeouts."""
    for service, callers in find_timeouts_by_service(case).values():
        if endpoints.count_ready_endpoints(case, service):
            yield _build_finding(case, service, callers)


def _is_baseline_rate(case: Case, workload: Workload, errors: list[LoggedConnectionError]) -> bool:
    """Return True if the client has logged these timeouts throughout its logs without triggering an alert."""
    lines, logs = {error.line for error in errors}, dict.fromkeys(case.listen(error.log) for error in errors)
    return is_tolerated_error(case, workload, [(log, g) for log in logs for g in log.remarks if g.line in lines])


def _are_only_callers_changed(backend: Workload | None, callers: Callers) -> bool:
    """Return True if the backend is unchanged and every affected client was just reconfigured.

    The likely cause is then a shorter timeout or additional work.
    """
    return (
        backend is not None
        and is_unchanged(backend)
        and all(find_config_edit(caller) for caller, _ in callers.values())
    )


def _find_hot_grpc_pod(case: Case, backend: Workload | None, errors: list[LoggedConnectionError]) -> str:
    """Return the one pod that receives all gRPC calls, if any. A Service balances connections, not calls.

    https://kubernetes.io/blog/2018/11/07/grpc-load-balancing-on-kubernetes-without-tears/
    """
    ready = [pod for pod in backend.active_pods if pods.is_ready(pod)] if backend is not None else []
    if len(ready) < 2 or not any(_RPC.search(error.line) for error in errors):
        return ""
    line_counts = {fields.name(pod): sum(len(log.lines) for log in case.logs(pod) if not log.previous) for pod in ready}
    busiest = max(line_counts, key=lambda name: line_counts[name])
    others_idle = all(0 < count <= _MAX_IDLE_LINES for name, count in line_counts.items() if name != busiest)
    return busiest if others_idle and line_counts[busiest] >= _MIN_BUSY_LINES else ""


def _build_finding(case: Case, service: Object, callers: Callers) -> Finding:
    """Build the finding for a ready Service whose callers time out."""
    backend = find_service_backend(case, service)
    first = next(iter(callers.values()))[0]
    is_baseline = all(_is_baseline_rate(case, caller, errors) for caller, errors in callers.values())
    doubtful = is_baseline or _are_only_callers_changed(backend, callers)
    errors = [c for _, group in callers.values() for c in group[-2:]]
    hot_pod, facts = (
        _find_hot_grpc_pod(case, backend, errors),
        {"dependency": fields.name(service), "dependent": first.short_ref},
    )
    if hot_pod:
        facts["remedy"] = (
            "Balance calls across pods: use a headless Service (clusterIP: None) with round_robin in the client, or "
            "a service mesh. A maximum connection age on the server also helps."
        )
    return Finding(
        cause=Cause.DEPENDENCY_SLOW,
        object=backend.target if backend is not None else build_target_ref(service),
        confidence=estimate(Basis.OBSERVED, hot_pod)
        if hot_pod
        else estimate(Basis.CIRCUMSTANTIAL, len(callers) > 1, impact=not doubtful),
        summary=f"Service {fields.name(service)} is ready, but requests from {', '.join(callers)} time out"
        + (Summary("", f"all calls go to one pod ({hot_pod}), since gRPC keeps one connection") if hot_pod else ""),
        evidence=(*(citing.cite_log(c.log, c.line) for c in errors[:4]), *endpoints.cite_endpoints(case, service)[:1]),
        facts=facts,
        affected=frozenset({*callers, reference(service), *([backend.ref] if backend is not None else [])}),
        depends_on=frozenset({backend.ref} if backend is not None else ()),
    )
