"""Follow a target's calls through its namespace group, and collect the changes of those dependencies.

The other namespaces' objects never enter the caller's evidence, so no output can quote them and no plan can target
them. Their logs and Events are not read.
"""

from collections import deque
from collections.abc import Iterator
from contextlib import ExitStack, closing
from dataclasses import replace

from incident_agents._diagnosis.attribution.candidates import list_candidates
from incident_agents._diagnosis.attribution.effects import classify_content
from incident_agents._diagnosis.attribution.reversals import plan_revert
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees
from incident_agents._diagnosis.topology.dependencies import get_dependency_graph
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import ChangeHistory, Clock, Cluster
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import Limits, Scope
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.workloads.graph.edges import CONFIGURED_CALLS, REQUEST_PATHS, EdgeSource
from incident_commander._facts.workloads.remote_services import resolve_remote_service
from incident_commander._facts.workloads.shared_changes import ServiceKey, SharedChange, withhold_values
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander.api import kinds

_MAX_NAMESPACES, _MAX_HOPS = 6, 3
_MEASURED_CALLS = replace(REQUEST_PATHS, sources=frozenset({EdgeSource.METRICS, EdgeSource.TRACES}))
_KINDS = (
    *LONG_RUNNING_KINDS,
    kinds.ROLLOUT,
    kinds.REPLICA_SET,
    kinds.CONTROLLER_REVISION,
    kinds.POD,
    kinds.SERVICE,
    kinds.ENDPOINT_SLICE,
    kinds.CONFIG_MAP,
    kinds.HORIZONTAL_POD_AUTOSCALER,
    kinds.NETWORK_POLICY,
    kinds.SERVICE_PROFILE,
    kinds.NAMESPACE,
)
_SCOPE = Scope(tuple(dict.fromkeys(_KINDS)), logs=False, metrics=False)
_LIMITS = Limits(seconds=3.0)


async def add_shared_changes(
    cluster: Cluster, clock: Clock, history: ChangeHistory | None, evidence: Evidence
) -> Evidence:
    """Add the recent changes of the target's dependencies in its group, nearest first."""
    if not (group := evidence.group_namespaces - {evidence.namespace}):
        return evidence
    with closing(build_case(evidence, None, clock.now())) as own:
        routes = deque[tuple[str, tuple[ServiceKey, ...]]](
            (caller.ref, (service,))
            for caller in list_path_workloads(own)
            for service in list_called_services(own, caller)
        )
    cases: dict[str, Case] = {}
    visited: set[tuple[str, ServiceKey]] = set()
    shared: list[SharedChange] = []
    with ExitStack() as stack:
        while routes:
            caller, route = routes.popleft()
            namespace, name = route[-1]
            is_over_limit = len(route) > _MAX_HOPS or (namespace not in cases and len(cases) >= _MAX_NAMESPACES)
            if namespace not in group or is_over_limit or (caller, route[-1]) in visited:
                continue
            visited.add((caller, route[-1]))
            if namespace not in cases:
                cases[namespace] = stack.enter_context(closing(await _read_case(cluster, clock, history, namespace)))
            case = cases[namespace]
            service = case.evidence.find(kinds.SERVICE, namespace, name)
            backend = find_service_backend(case, service)
            is_down = service is None or endpoints.count_ready_endpoints(case, service) == 0
            shared += _iter_changes(case, caller, route, backend, is_down=is_down)
            onward = list_called_services(case, backend) if backend else []
            routes += ((caller, (*route, called)) for called in onward)
    return replace(evidence, shared_changes=tuple(shared))


def list_path_workloads(case: Case) -> list[Workload]:
    """Return the target's workloads, followed by their dependencies in the same namespace."""
    targets = [workload for workload in case.workloads if workload.ref in case.target_refs]
    callees = {ref for target in targets for ref in transitive_callees(build_call_graph(case), target.ref)}
    others = (case.by_ref[ref] for ref in sorted(callees.intersection(case.by_ref)) if ref not in case.target_refs)
    return [*targets, *(workload for workload in others if workload.namespace == case.evidence.namespace)]


def list_called_services(case: Case, workload: Workload) -> list[ServiceKey]:
    """Return the Services that a workload is configured to call, and those of its group that it is measured to call.

    Each ExternalName alias is resolved.
    """
    services: set[ServiceKey] = set()
    graph, group = get_dependency_graph(case), case.evidence.group_namespaces - {workload.namespace}
    measured = graph.select(_MEASURED_CALLS).list_edges_from(workload.ref) if group else ()
    remote = (edge for edge in measured if edge.address.split("/")[1] in group)
    for edge in (*graph.select(CONFIGURED_CALLS).list_edges_from(workload.ref), *remote):
        kind, _, key = edge.address.partition("/")
        namespace, _, name = key.partition("/")
        if kind == kinds.SERVICE.kind:
            alias = resolve_remote_service(case.evidence, name) if namespace == workload.namespace else None
            services.add(alias or (namespace, name))
    return sorted(services)


async def _read_case(cluster: Cluster, clock: Clock, history: ChangeHistory | None, namespace: str) -> Case:
    evidence = await gather(
        None,
        cluster=cluster,
        metrics=None,
        clock=clock,
        namespace=namespace,
        scope=_SCOPE,
        limits=_LIMITS,
        history=history,
    )
    return build_case(evidence, None, clock.now())


def _iter_changes(
    case: Case, caller: str, route: tuple[ServiceKey, ...], backend: Workload | None, *, is_down: bool
) -> Iterator[SharedChange]:
    """Yield the changes of a Service or its backend that its owners could still revert."""
    namespace, name = route[-1]
    for change in list_candidates(case):
        is_local = all(ref.namespace == namespace for ref in change.objects)
        is_service = f"{kinds.SERVICE.kind}/{namespace}/{name}" in map(str, change.objects)
        is_backend = backend is not None and backend.ref in change.workloads and change.kind is not ChangeKind.SERVICE
        is_edit = change.kind not in (ChangeKind.JOB, ChangeKind.RESTART) and not change.is_own
        if is_local and is_edit and (is_service or is_backend) and plan_revert(case, change, None).is_needed:
            yield SharedChange(withhold_values(change), classify_content(case, change), caller, route, is_down)
