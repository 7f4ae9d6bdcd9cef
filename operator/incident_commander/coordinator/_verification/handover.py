"""Follow a Service's traffic when a fix switches it back to its earlier backend."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime

from incident_commander.api import kinds
from incident_commander.api.incident import Attempt
from incident_commander.api.meta import TargetRef
from incident_commander.evidence._service.gather import read_service
from incident_commander.evidence._service.history import RequestSeries, ServiceHistory
from incident_commander.evidence._workloads.ownership import selects_template
from incident_commander.evidence.evidence import build_target_ref
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.authors import CREATION_WINDOW
from incident_commander.ports import ChangeHistory, Cluster, Metrics


@dataclass(frozen=True, slots=True)
class Handover:
    """The workload that a Service no longer selects, and the one that it selects again."""

    abandoned: TargetRef
    successor: TargetRef


async def find_handover(cluster: Cluster, history: ChangeHistory | None, attempt: Attempt) -> Handover | None:
    """Return the handover if the attempt has taken a Service from its measured workload. Raises ``ClusterError``.

    Only an earlier selector counts, because any other backend may hide the failure by returning success itself.
    """
    step = next((step for step in attempt.steps if step.target.kind == kinds.SERVICE.kind), None)
    abandoned = attempt.before.workload if attempt.before else None
    if not (step and abandoned and history and (kind := kinds.find_kind_by_name(abandoned.kind))):
        return None
    versions = await history.versions(kinds.SERVICE, step.target.namespace, step.target.name)
    earlier = [version.content for version in versions if version.at < attempt.started_at - CREATION_WINDOW]
    selectors = [fields.strings(service, "spec", "selector") for service in earlier]
    if not versions or fields.strings(versions[0].content, "spec", "selector") not in selectors[1:]:
        return None
    workloads = [kind.body(**obj) for obj in await cluster.list(kind, abandoned.namespace)]
    old, new = (
        {fields.name(workload): workload for workload in workloads if selects_template(service or {}, workload)}
        for service in (earlier[0], versions[0].content)
    )
    if abandoned.name not in old or abandoned.name in new or len(new) != 1:
        return None
    return Handover(abandoned, build_target_ref(*new.values()))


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
