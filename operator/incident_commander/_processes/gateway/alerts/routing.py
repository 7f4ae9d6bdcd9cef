"""The choice of each alert's lane, or of the reason to ignore it."""

import asyncio
import re
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from datetime import timedelta

from incident_commander._core.ports import Clock
from incident_commander._core.ports.cache import TTLCache
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.foreign import IgnoreReason, find_ignore_reason
from incident_commander._facts.intake.skew import TOLERANCE
from incident_commander._facts.intake.subjects.backlogs import build_subject, read_backlog
from incident_commander._facts.intake.subjects.hosts import is_ip_address, parse_location
from incident_commander._facts.intake.subjects.origin import is_certainly_foreign, list_differences
from incident_commander._facts.intake.subjects.readings import Form, Rank, Readings, is_from_platform, list_readings
from incident_commander._facts.intake.subjects.record import record_target
from incident_commander._facts.intake.subjects.resolution import Subject, find_subject
from incident_commander._facts.intake.subjects.summaries import Key
from incident_commander._facts.intake.target import Candidates, find_alert_targets, get_candidates, is_unevaluated
from incident_commander._facts.workloads.calls import parse_service_host
from incident_commander._processes.gateway.alerts.consumers import ConsumerFinder
from incident_commander._processes.gateway.alerts.directory import Directory
from incident_commander._processes.gateway.alerts.targets import TargetFinder
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander.api import kinds
from incident_commander.api.incident import Alert
from incident_commander.api.names import DNS_LABEL

Permission = Callable[[str], Awaitable[bool]]
"""Returns whether the sender may create Incidents in a namespace."""

_BATCH_SIZE = 32
_MAX_OTHER_CLUSTERS, _OTHER_CLUSTER_TTL = 1024, timedelta(days=1)
_SCRAPE_KINDS = (kinds.POD.kind, kinds.SERVICE.kind)


@dataclass(frozen=True, slots=True)
class Route:
    """An alert as it will be stored, and its lane."""

    alert: Alert
    lane: Lane


class Router:
    """Reads the object that the labels name, and searches the index if they have a better reading or it is missing."""

    def __init__(
        self,
        targets: TargetFinder,
        directory: Directory,
        consumers: ConsumerFinder,
        clock: Clock,
        settings: GatewaySettings,
    ) -> None:
        self._targets, self._directory, self._clock, self._settings = targets, directory, clock, settings
        self._consumers = consumers
        self._other_clusters: TTLCache[tuple[tuple[str, str], ...], bool] = TTLCache(clock.now, _MAX_OTHER_CLUSTERS)

    async def route(self, alerts: Sequence[Alert], permits: Permission) -> list[Route | IgnoreReason]:
        """Route alerts in batches, so that later ones reuse earlier lookups. The caller must authorise the lanes."""
        routes: list[Route | IgnoreReason] = []
        for start in range(0, len(alerts), _BATCH_SIZE):
            routes += await asyncio.gather(*(self._route(a, permits) for a in alerts[start : start + _BATCH_SIZE]))
        return routes

    async def _route(self, alert: Alert, permits: Permission) -> Route | IgnoreReason:
        reason = find_ignore_reason(alert, self._settings.cluster_labels)
        if reason is IgnoreReason.SIGNAL:
            await self._note_heartbeat(alert, permits)
            return reason
        candidates = find_alert_targets(alert)
        if reason is IgnoreReason.OTHER_CLUSTER:
            return await self._route_foreign(alert, candidates, permits) or reason
        if (traced := await self._trace_backlog(alert, permits)) is not None:
            return traced
        lane = None
        if is_unevaluated(alert) or _is_named_directly(alert, candidates):
            lane = await self._find_labelled_lane(alert, candidates, permits)
        if lane is None or not (is_unevaluated(alert) or _is_conclusive(alert, lane)):
            if await self._checks_deleted_service(alert):
                return IgnoreReason.NAMESPACE_DELETED
            if (route := await self._find_recorded(alert, permits) or await self._infer(alert, permits)) is not None:
                return route
            lane = lane or await self._find_labelled_lane(alert, candidates, permits)
            if lane.target is not None and not _is_conclusive(alert, lane) and is_ip_address(lane.target.name):
                alert = record_target(alert, None, "no node or pod has the address in its labels")
                lane = await self._find_labelled_lane(alert, Candidates(candidates.namespace, ()), permits)
        if lane.target is not None and lane.target.kind == kinds.NAMESPACE.kind:
            return IgnoreReason.NAMESPACE_DELETED
        # Kubernetes' own metrics mean a real namespace, so the diagnosis reports it as deleted.
        is_unknown = candidates.namespace not in (None, lane.namespace) and not is_from_platform(alert.labels)
        if lane.target is None and is_unknown:
            alert = record_target(alert, None, f"{candidates.namespace} is not an active namespace of this cluster")
        return Route(alert, lane)

    async def _checks_deleted_service(self, alert: Alert) -> bool:
        """Return True for a probe of a Service's address in a namespace that is terminating or has been deleted."""
        readings = list_readings(alert)
        locations = (parse_location(r.value) for r in readings.entries if readings.is_check and r.form is Form.ADDRESS)
        named = {parse_service_host(location.host, "")[0] for location in locations if location}
        return any([self._targets.has_seen_namespace(name) and not await self._is_usable(name) for name in named])

    async def _find_labelled_lane(self, alert: Alert, candidates: Candidates, permits: Permission) -> Lane:
        namespace = await self._targets.resolve_namespace(candidates)
        if not await permits(namespace):
            return Lane.for_labels(namespace, alert.labels)  # A refused sender must not use up the lookup budget.
        return self._targets.known_lane(candidates) or await self._targets.lane(candidates, alert.labels)

    async def _find_recorded(self, alert: Alert, permits: Permission) -> Route | None:
        if (recorded := await self._directory.find_recorded(alert)) is None:
            return None
        lane, explanation = recorded
        if not await self._is_usable(lane.namespace) or not await permits(lane.namespace):
            return None
        return Route(record_target(alert, lane.target, explanation) if explanation else alert, lane)

    async def _trace_backlog(self, alert: Alert, permits: Permission) -> Route | None:
        """Route an alert about a backlog to its consumer. Return None for other alerts, or if none is known."""
        if is_unevaluated(alert) or (backlog := read_backlog(alert)) is None:
            return None
        if (recorded := await self._find_recorded(alert, permits)) is not None:
            return recorded
        if backlog.namespace and not (await self._is_usable(backlog.namespace) and await permits(backlog.namespace)):
            return None
        consumers = await self._consumers.find(backlog)
        if not consumers or not all([await permits(name) for name in sorted({key.namespace for key in consumers})]):
            return None
        return await self._route_to(build_subject(backlog, consumers), alert, permits)

    async def _infer(self, alert: Alert, permits: Permission) -> Route | None:
        return await self._route_to(await self._find_subject(alert), alert, permits)

    async def _route_to(self, subject: Subject | None, alert: Alert, permits: Permission) -> Route | None:
        """Route to a subject. One in a namespace that is closed to the sender is neither used nor revealed."""
        if subject is None or (subject.namespace and not await self._is_usable(subject.namespace)):
            return None
        namespace = subject.namespace or self._settings.operator_namespace
        if not await permits(namespace):
            return None
        lane = Lane.for_labels(namespace, alert.labels)
        if subject.target is not None:
            lane = await self._targets.lane(Candidates(subject.namespace or None, (subject.target.to_ref(),)), {})
        return Route(alert if lane.storm else record_target(alert, lane.target, subject.explanation), lane)

    async def _find_subject(self, alert: Alert) -> Subject | None:
        readings = list_readings(alert)
        if not readings.entries:
            return None
        named = (readings.subject_namespace, readings.reporter_namespace, readings.logical_namespace)
        namespaces = [name for name in named if await self._is_usable(name)]
        if any(name not in namespaces and self._targets.has_seen_namespace(name) for name in named):
            return None
        if (index := await self._directory.get_index(next(iter(namespaces), ""))) is None:
            return None
        is_pod_known = "pod" in alert.labels and readings.reporter_namespace in namespaces
        addresses = await self._read_addresses(alert, readings, skip_reporter=is_pod_known)
        return find_subject(readings, index, namespaces, addresses)

    async def _read_addresses(self, alert: Alert, readings: Readings, *, skip_reporter: bool) -> dict[str, Key]:
        """Map the alert's hosts to nodes and pods. A pod much newer than the alert has only inherited its address."""
        owners: dict[str, Key] = {}
        for reading in readings.entries:
            location = parse_location(reading.value) if reading.form in (Form.ADDRESS, Form.UPSTREAM) else None
            if location is None or (skip_reporter and reading.rank is Rank.REPORTER):
                continue
            may_be_node = reading.label == "instance" or not readings.reporter_namespace
            if may_be_node and (node := await self._targets.find_node_name(location.host)):
                owners[location.host] = Key(kinds.NODE, "", node)
            elif location.is_ip:
                labelled = alert.labels.get("pod") if reading.rank is Rank.REPORTER else None
                pods = [
                    pod.key
                    for pod in await self._directory.list_pods(f"status.podIP={location.host}") or ()
                    if pod.is_owner and labelled in (None, pod.key.name)
                    if pod.created_at is None or pod.created_at - alert.starts_at <= TOLERANCE
                ]
                if len(pods) == 1:
                    owners[location.host] = pods[0]
        return owners

    async def _is_usable(self, namespace: str) -> bool:
        if not re.fullmatch(DNS_LABEL, namespace):
            return False
        return await self._targets.resolve_namespace(Candidates(namespace, ())) == namespace

    async def _note_heartbeat(self, alert: Alert, permits: Permission) -> None:
        """Learn another cluster's labels from its Watchdog, which has no series that could have set them."""
        differences = list_differences(alert.labels, self._settings.cluster_labels)
        if differences and "namespace" not in alert.labels and await permits(self._settings.operator_namespace):
            self._other_clusters.put(differences, True, self._clock.now() + _OTHER_CLUSTER_TTL)

    async def _route_foreign(self, alert: Alert, candidates: Candidates, permits: Permission) -> Route | None:
        """Return None if the alert is another cluster's. In doubt it gets no target, so no policy allows a change."""
        differences = list_differences(alert.labels, self._settings.cluster_labels)
        if is_certainly_foreign(alert, differences):
            return None
        if (recorded := await self._find_recorded(alert, permits)) is not None and recorded.lane.target is None:
            return recorded
        namespace = await self._targets.resolve_namespace(Candidates(candidates.namespace, ()))
        if differences in self._other_clusters or not await permits(namespace) or await self._is_pod_elsewhere(alert):
            return None
        explanation = f"label {differences[0][0]} differs from clusterLabels, so the alert may be another cluster's"
        return Route(record_target(alert, None, explanation), Lane.for_labels(namespace, alert.labels))

    async def _is_pod_elsewhere(self, alert: Alert) -> bool:
        """Return True if the alert names a pod that this cluster does not have."""
        for ref in get_candidates({name: alert.labels.get(name, "") for name in ("namespace", "pod")}).refs[:1]:
            # With honorLabels, the namespace label may not be the pod's.
            return await self._directory.list_pods(f"metadata.name={ref.name}") == []
        return False


def _is_named_directly(alert: Alert, candidates: Candidates) -> bool:
    """Return True if the labels name a Kubernetes object, and no reading takes precedence over it."""
    if not candidates.refs:
        return False
    first = candidates.refs[0]
    if is_from_platform(alert.labels):
        return True
    if first.kind in _SCRAPE_KINDS and re.search("exporter|metrics", first.name) and "job" in alert.labels:
        return False
    readings = list_readings(alert, use_expression=False)
    has_address = any(r.form is Form.ADDRESS and not is_ip_address(r.value) for r in readings.entries)
    for best in readings.entries[:1]:
        if first.kind == kinds.NODE.kind:
            is_request = best.form in (Form.UPSTREAM, Form.ROUTE, Form.ADDRESS) and best.label not in (
                "instance",
                "node",
            )
            return not is_request and best.rank is not Rank.DESTINATION
        if first.kind not in _SCRAPE_KINDS:
            return best.value == first.name or not best.label.startswith(("dst", "dest"))
        return best.value == first.name and not (has_address and list_readings(alert).is_check)
    return True


def _is_conclusive(alert: Alert, lane: Lane) -> bool:
    """Return False if the labels may mean something else, because their pod, Service or namespace does not exist."""
    if lane.storm or is_from_platform(alert.labels):
        return True
    return lane.target is not None and bool(lane.target.uid or lane.target.kind not in (*_SCRAPE_KINDS, "Node"))
