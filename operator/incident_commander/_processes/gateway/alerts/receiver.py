"""Routing, authorisation and storage of a notification's alerts."""

import asyncio
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from incident_commander import errors
from incident_commander._core.ports import Clock, Cluster
from incident_commander._facts.intake.correlate import Arrival, belongs_to_backend
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.foreign import IgnoreReason
from incident_commander._facts.intake.payload import Notification
from incident_commander._facts.intake.skew import skewed_fields
from incident_commander._facts.intake.storm import StormControl
from incident_commander._processes.gateway.alerts import request_log
from incident_commander._processes.gateway.alerts.backends import BackendFinder
from incident_commander._processes.gateway.alerts.consumers import ConsumerFinder
from incident_commander._processes.gateway.alerts.directory import Directory
from incident_commander._processes.gateway.alerts.forwarder import Forwarder
from incident_commander._processes.gateway.alerts.incident_writer import AlertOutcome, Committer
from incident_commander._processes.gateway.alerts.routing import Route, Router
from incident_commander._processes.gateway.alerts.targets import TargetFinder
from incident_commander._processes.gateway.alerts.write_queue import Lanes
from incident_commander._processes.gateway.authentication import ClusterReviewer, User
from incident_commander._processes.gateway.http_error import HttpRefusal
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.kinds import SERVICE


@dataclass(frozen=True, slots=True)
class Receipt:
    """The outcome for each alert of a notification, in order. ``ignored`` lists the ignored alerts."""

    alerts: Sequence[tuple[Alert, AlertOutcome]]
    truncated: int
    ignored: Sequence[tuple[Alert, IgnoreReason]] = ()
    unreadable: int = 0


class Receiver:
    """The gateway without HTTP. Returns from ``receive`` only when every alert is stored."""

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        settings: GatewaySettings,
        metrics: GatewayMetrics,
        reviewer: ClusterReviewer | None = None,
    ) -> None:
        storms = StormControl(settings.storm)
        metrics.storms.set_function(lambda: storms.count(clock.now()))
        slots = asyncio.Semaphore(settings.api_concurrency)
        self._reviewer = reviewer
        self._metrics = metrics
        self._targets = TargetFinder(cluster, clock, storms, slots, settings)
        directory = Directory(cluster, clock, slots)
        consumers = ConsumerFinder(cluster, clock, slots, directory)
        self._router = Router(self._targets, directory, consumers, clock, settings)
        self._backends = BackendFinder(cluster, clock, slots)
        self._committer = Committer(cluster, clock, storms, slots, metrics, self._targets.present)
        self._lanes = Lanes(self._committer.commit, clock, metrics)
        self.forwarder = Forwarder(cluster, clock, self._targets, self._backends, self._lanes.submit)

    async def receive(self, notification: Notification, user: User | None = None, client: str = "") -> Receipt:
        """Store a notification sent from the address ``client``.

        Raises ``HttpRefusal`` (403) and stores nothing if the user may not create Incidents in any one alert's
        namespace. Raises ``ClusterError`` if some alerts were not stored; resending the whole notification is
        idempotent.
        """
        settled = list(zip(notification.alerts, await self._store(notification, user, client), strict=True))
        results = [(alert, outcome) for alert, outcome in settled if isinstance(outcome, AlertOutcome)]
        accepted, outcomes = [alert for alert, _ in results], [outcome for _, outcome in results]
        for fate, count in Counter(outcome.outcome.value for outcome in outcomes).items():
            self._metrics.alerts.labels(fate).inc(count)
        ignored = [(alert, reason) for alert, reason in settled if isinstance(reason, IgnoreReason)]
        self._record_ignored(ignored, notification.unreadable)
        request_log.log_unchanged(
            accepted, [outcome.outcome for outcome in outcomes], [outcome.incident for outcome in outcomes]
        )
        self._metrics.truncated.inc(notification.truncated)
        for field_ in (name for alert in accepted for name in skewed_fields(alert)):
            self._metrics.skewed.labels(field_).inc()
        return Receipt(results, notification.truncated, ignored, notification.unreadable)

    async def resolve(self, lane: Lane, alert: Alert, client: str) -> None:
        """Store the resolution of an alert that an Incident of the lane records. Raises ``ClusterError``."""
        await self._committer.list_incidents(lane)  # During a storm, an uncached lane would overflow.
        [result] = await self._lanes.submit(lane, [Arrival(alert, "", client)], {})
        self._metrics.alerts.labels(result.outcome.value).inc()

    def _record_ignored(self, alerts: Sequence[tuple[Alert, IgnoreReason]], unreadable: int) -> None:
        for reason, count in Counter(reason.value for _, reason in alerts).items():
            self._metrics.ignored.labels(reason).inc(count)
        self._metrics.ignored.labels(IgnoreReason.UNREADABLE.value).inc(unreadable)
        request_log.log_ignored(alerts, unreadable)

    async def _may_create(self, user: User | None, namespace: str) -> bool:
        return user is None or self._reviewer is None or await self._reviewer.may_create(user, namespace)

    async def _authorize(self, user: User | None, namespaces: set[str]) -> None:
        for namespace in sorted(namespaces):
            if user is not None and not await self._may_create(user, namespace):
                raise HttpRefusal(
                    403,
                    f"{user.name} may not create incidents.incidentcommander.io in namespace {namespace}; bind it to "
                    "a Role that allows this. None of these alerts was stored",
                )

    async def _store(
        self, notification: Notification, user: User | None, client: str, refused: tuple[Lane, Exception] | None = None
    ) -> list[AlertOutcome | IgnoreReason]:
        """Route and store the alerts. Those truncated by Alertmanager are counted in the first alert's lane.

        The alerts of a lane that the API server ``refused`` are routed once more, in case its namespace was deleted.
        """
        decisions: dict[str, bool] = {}  # The reviewer does not cache denials.

        async def permits(namespace: str) -> bool:
            if namespace not in decisions:
                decisions[namespace] = await self._may_create(user, namespace)
            return decisions[namespace]

        routed = dict(enumerate(await self._router.route(notification.alerts, permits)))
        routes = {index: route for index, route in routed.items() if isinstance(route, Route)}
        await self._authorize(user, {route.lane.namespace for route in routes.values()})
        parts = await self._group_by_lane(routes)
        if refused is not None and refused[0] in parts:
            raise refused[1]
        group = notification.group_key
        truncated = dict.fromkeys(list(parts)[:1], notification.truncated)
        writes = (
            self._lanes.submit(
                lane,
                [Arrival(routes[index].alert, group, client) for index in indexes],
                {group: truncated[lane]} if truncated.get(lane) else {},
            )
            for lane, indexes in parts.items()
        )
        settled: dict[int, AlertOutcome | IgnoreReason] = {
            index: reason for index, reason in routed.items() if isinstance(reason, IgnoreReason)
        }
        results = await asyncio.gather(*writes, return_exceptions=True)
        for (lane, indexes), result in zip(parts.items(), results, strict=True):
            if isinstance(result, (errors.NotFound, errors.Forbidden)) and refused is None:
                self._targets.invalidate_namespace(lane.namespace)
                part = Notification(group, tuple(notification.alerts[i] for i in indexes), truncated.get(lane, 0))
                settled.update(zip(indexes, await self._store(part, user, client, (lane, result)), strict=True))
            elif isinstance(result, BaseException):
                raise result
            else:
                settled.update(zip(indexes, result, strict=True))
        return [settled[index] for index in routed]

    async def _group_by_lane(self, routes: Mapping[int, Route]) -> dict[Lane, list[int]]:
        """Group the alerts' indexes by lane, moving those about a Service or PodDisruptionBudget to its workload.

        An alert rule's Service stands for the workload. The others move only if the workload is affected.
        """
        parts: dict[Lane, list[int]] = {}
        firing = {route.lane for route in routes.values() if route.alert.status is AlertStatus.FIRING}
        for index, route in routes.items():
            lane = route.lane
            if lane.target is not None and (backend := await self._backends.find(lane.target)) is not None:
                own, others = [await self._committer.list_incidents(key) for key in (lane, backend.lane)]
                is_alias = lane.target.kind == SERVICE.kind and not is_detected(route.alert)
                failing = is_alias or backend.degraded or backend.lane in firing
                if belongs_to_backend(route.alert, own, others, failing=failing):
                    lane = backend.lane
            parts.setdefault(lane, []).append(index)
        return parts
