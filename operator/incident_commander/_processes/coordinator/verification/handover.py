"""Follow the traffic when a fix switches a Service, Ingress or HTTPRoute back to its earlier backend."""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from incident_commander._core.ports import ChangeHistory, Cluster, Metrics, Object, Version
from incident_commander._facts.collect.service import read_service
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import CREATION_WINDOW
from incident_commander._facts.kube.backends import iter_route_backends
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.metrics.service.history import RequestSeries, ServiceHistory
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt
from incident_commander.api.meta import TargetRef

_SWITCHES = {kind.kind: kind for kind in (kinds.SERVICE, kinds.INGRESS, kinds.HTTP_ROUTE)}


@dataclass(frozen=True, slots=True)
class Handover:
    """The workload that no longer gets the requests, and the one that gets them again."""

    abandoned: TargetRef
    successor: TargetRef


async def find_handover(cluster: Cluster, history: ChangeHistory | None, attempt: Attempt) -> Handover | None:
    """Return the handover if the attempt has taken the traffic from its measured workload. Raises ``ClusterError``.

    Only an earlier backend counts, because any other may hide the failure by returning success itself.
    """
    switch = next((step.target for step in attempt.steps if step.target.kind in _SWITCHES), None)
    abandoned = attempt.before.workload if attempt.before else None
    if not (switch and abandoned and history and (kind := kinds.find_kind_by_name(abandoned.kind))):
        return None
    versions = await history.versions(_SWITCHES[switch.kind], switch.namespace, switch.name)
    earlier = [version for version in versions if version.at < attempt.started_at - CREATION_WINDOW]
    if len(earlier) < 2:
        return None
    workloads = [kind.body(**obj) for obj in await cluster.list(kind, abandoned.namespace)]
    services = [] if switch.kind == kinds.SERVICE.kind else await cluster.list(kinds.SERVICE, abandoned.namespace)
    new, old, *older = (_map_backends(version, services, workloads) for version in (versions[0], *earlier))
    moved = [match for match, names in old.items() if abandoned.name in names]
    successors = {name for match in moved for name in new.get(match, ())}
    is_return = any(all(state.get(match) == new.get(match) == successors for match in moved) for state in older)
    if not is_return or len(successors) != 1 or any(abandoned.name in names for names in new.values()):
        return None
    return Handover(abandoned, next(build_target_ref(obj) for obj in workloads if fields.name(obj) in successors))


def _map_backends(
    version: Version, services: Sequence[Object], workloads: Sequence[Object]
) -> dict[Hashable, set[str]]:
    """Return the names of the workloads behind a Service, or behind each host and path of a route."""

    def select_workloads(service: Object) -> set[str]:
        return {fields.name(workload) for workload in workloads if selects_template(service, workload)}

    if version.kind == kinds.SERVICE:
        return {version.name: select_workloads(version.content or {})}
    by_name, backends = {fields.name(service): service for service in services}, dict[Hashable, set[str]]()
    for backend in iter_route_backends(version.content or {}):
        is_local = backend.is_service and backend.namespace in ("", version.namespace)
        for match in backend.matches if is_local and backend.has_traffic else ():
            backends.setdefault(match, set()).update(select_workloads(by_name.get(backend.name, {})))
    return backends


async def follow_handover(
    cluster: Cluster, metrics: Metrics | None, handover: Handover, history: ServiceHistory, written_at: datetime
) -> ServiceHistory:
    """Continue the abandoned workload's requests with its successor's, whose series may begin only with the fix.

    Raises ``ClusterError`` or ``MetricsUnavailable``.
    """
    current = await read_service(cluster, metrics, handover.successor, written_at, history.now, with_callers=False)
    if current is None:
        return history
    at, series = written_at.timestamp(), []
    for new in current.target.series:
        old = next((old for old in history.target.series if old.source.name == new.source.name), new)
        intervals = [*(i for i in old.intervals if i.end <= at), *(i for i in new.intervals if i.end > at)]
        series.append(RequestSeries(new.source, intervals))
    callers = [caller for caller in history.callers if str(caller.pods.workload) != str(handover.successor)]
    return ServiceHistory(history.now, replace(current.target, series=series), callers)
