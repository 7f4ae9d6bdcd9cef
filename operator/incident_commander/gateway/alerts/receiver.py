"""Routing, authorisation and storage of a notification's alerts."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from incident_commander import errors
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.kinds import NAMESPACE
from incident_commander.gateway.alerts import request_log
from incident_commander.gateway.alerts.backends import BackendFinder
from incident_commander.gateway.alerts.incident_writer import AlertOutcome, Committer
from incident_commander.gateway.alerts.targets import TargetFinder
from incident_commander.gateway.alerts.write_queue import Lanes
from incident_commander.gateway.authentication import ClusterReviewer, User
from incident_commander.gateway.http_error import HttpRefusal
from incident_commander.gateway.metrics import GatewayMetrics
from incident_commander.gateway.settings import GatewaySettings
from incident_commander.intake.correlate import Arrival, Fate, belongs_to_backend
from incident_commander.intake.correlation_key import Lane
from incident_commander.intake.foreign import IgnoreReason, find_ignore_reason
from incident_commander.intake.payload import Notification
from incident_commander.intake.skew import skewed_fields
from incident_commander.intake.storm import StormControl
from incident_commander.intake.target import Candidates, find_alert_targets
from incident_commander.ports import Clock, Cluster

_LOOKUP_BATCH_SIZE = 32
_PARSE_BATCH_SIZE = 256
_NAMESPACE_DELETED = AlertOutcome(Fate.ALREADY_OVER, "")
"""Compared by identity; such alerts are reported as ignored."""


@dataclass(frozen=True, slots=True)
class Receipt:
    """The outcome for each alert of a notification, in order. ``ignored`` lists the ignored alerts."""

    alerts: Sequence[tuple[Alert, AlertOutcome]]
    truncated: int
    ignored: Sequence[tuple[Alert, IgnoreReason]] = ()
    unreadable: int = 0


@dataclass(slots=True)
class _LanePart:
    """One lane's part of a notification. ``indexes`` are indexes into its alerts."""

    indexes: list[int] = field(default_factory=list)
    truncated: dict[str, int] = field(default_factory=dict)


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
        self._cluster_labels = settings.cluster_labels
        self._reviewer = reviewer
        self._metrics = metrics
        self._targets = TargetFinder(cluster, clock, storms, slots, settings)
        self._backends = BackendFinder(cluster, clock, slots)
        self._committer = Committer(cluster, clock, storms, slots, metrics, self._targets.present)
        self._lanes = Lanes(self._committer.commit, clock, metrics)

    async def receive(self, notification: Notification, user: User | None = None, client: str = "") -> Receipt:
        """Store a notification sent from the address ``client``.

        Raises ``HttpRefusal`` (403) and stores nothing if the user may not create Incidents in any one alert's
        namespace. Raises ``ClusterError`` if some alerts were not stored; resending the whole notification is
        idempotent.
        """
        classified = [(alert, find_ignore_reason(alert, self._cluster_labels)) for alert in notification.alerts]
        accepted = [alert for alert, reason in classified if reason is None]
        arrivals = [Arrival(alert, notification.group_key, client) for alert in accepted]
        candidates = await _extract_candidates(accepted)
        await self._authorize(user, await self._resolve_namespaces(candidates))
        truncated = {notification.group_key: notification.truncated} if notification.truncated else {}
        parts = await self._group_by_lane(arrivals, candidates, truncated)
        await self._authorize(user, {lane.namespace for lane in parts})
        settled = await self._store(arrivals, candidates, parts)
        results = [(alert, settled[index]) for index, alert in enumerate(accepted)]
        classified += [
            (alert, IgnoreReason.NAMESPACE_DELETED) for alert, outcome in results if outcome is _NAMESPACE_DELETED
        ]
        results = [(alert, outcome) for alert, outcome in results if outcome is not _NAMESPACE_DELETED]
        accepted, outcomes = [alert for alert, _ in results], [outcome for _, outcome in results]
        for fate, count in Counter(outcome.outcome.value for outcome in outcomes).items():
            self._metrics.alerts.labels(fate).inc(count)
        ignored = [(alert, reason) for alert, reason in classified if reason is not None]
        self._record_ignored(ignored, notification.unreadable)
        request_log.log_unchanged(
            accepted, [outcome.outcome for outcome in outcomes], [outcome.incident for outcome in outcomes]
        )
        self._metrics.truncated.inc(notification.truncated)
        for field_ in (name for alert in accepted for name in skewed_fields(alert)):
            self._metrics.skewed.labels(field_).inc()
        return Receipt(results, notification.truncated, ignored, notification.unreadable)

    def _record_ignored(self, alerts: Sequence[tuple[Alert, IgnoreReason]], unreadable: int) -> None:
        for reason, count in Counter(reason.value for _, reason in alerts).items():
            self._metrics.ignored.labels(reason).inc(count)
        self._metrics.ignored.labels(IgnoreReason.UNREADABLE.value).inc(unreadable)
        request_log.log_ignored(alerts, unreadable)

    async def _resolve_namespaces(self, candidates: Sequence[Candidates]) -> set[str]:
        distinct = {(candidate.namespace, bool(candidate.refs)): candidate for candidate in candidates}
        return {await self._targets.resolve_namespace(candidate) for candidate in distinct.values()}

    async def _authorize(self, user: User | None, namespaces: set[str]) -> None:
        if user is None or self._reviewer is None:
            return
        for namespace in sorted(namespaces):
            if not await self._reviewer.may_create(user, namespace):
                raise HttpRefusal(
                    403,
                    f"{user.name} may not create incidents.incidentcommander.io in namespace {namespace}; bind it to "
                    "a Role that allows this. None of these alerts was stored",
                )

    async def _group_by_lane(
        self, arrivals: Sequence[Arrival], candidates: Sequence[Candidates], truncated: Mapping[str, int]
    ) -> dict[Lane, _LanePart]:
        """Group alerts by lane. Alerts truncated by Alertmanager are counted in the first alert's lane."""
        lanes = await self._route_to_backends(arrivals, await self._resolve_lanes(arrivals, candidates))
        parts: dict[Lane, _LanePart] = {}
        for index, lane in enumerate(lanes):
            parts.setdefault(lane, _LanePart()).indexes.append(index)
        if lanes:
            parts[lanes[0]].truncated.update(truncated)
        return parts

    async def _resolve_lanes(self, arrivals: Sequence[Arrival], candidates: Sequence[Candidates]) -> list[Lane]:
        """Resolve each alert's lane in batches, so that later alerts reuse earlier lookups."""
        lanes: list[Lane] = []
        for start in range(0, len(arrivals), _LOOKUP_BATCH_SIZE):
            indexes = range(start, min(start + _LOOKUP_BATCH_SIZE, len(arrivals)))
            cached = {index: self._targets.known_lane(candidates[index]) for index in indexes}
            missing = [index for index in indexes if cached[index] is None]
            lookups = (self._targets.lane(candidates[index], arrivals[index].alert.labels) for index in missing)
            resolved = dict(zip(missing, await asyncio.gather(*lookups), strict=True)) if missing else {}
            lanes += [cached[index] or resolved[index] for index in indexes]
        return lanes

    async def _route_to_backends(self, arrivals: Sequence[Arrival], lanes: Sequence[Lane]) -> list[Lane]:
        """Move alerts about a Service or PodDisruptionBudget to the lane of its workload, where that is affected."""
        routed = list(lanes)
        firing = {
            lane for lane, arrival in zip(lanes, arrivals, strict=True) if arrival.alert.status is AlertStatus.FIRING
        }
        for index, lane in enumerate(lanes):
            if (backend := await self._backends.find(lane.target)) is not None:
                own, others = [await self._committer.list_incidents(key) for key in (lane, backend.lane)]
                failing = backend.degraded or backend.lane in firing
                if belongs_to_backend(arrivals[index].alert, own, others, failing=failing):
                    routed[index] = backend.lane
        return routed

    async def _store(
        self, arrivals: Sequence[Arrival], candidates: Sequence[Candidates], parts: Mapping[Lane, _LanePart]
    ) -> dict[int, AlertOutcome]:
        settled: dict[int, AlertOutcome] = {}
        for lane, part, outcome in await self._submit(arrivals, parts):
            if isinstance(outcome, (errors.NotFound, errors.Forbidden)):
                outcome = await self._reroute(arrivals, candidates, lane, part, outcome)
            if isinstance(outcome, BaseException):
                raise outcome
            settled.update(zip(part.indexes, outcome, strict=True))
        return settled

    async def _reroute(
        self,
        arrivals: Sequence[Arrival],
        candidates: Sequence[Candidates],
        lane: Lane,
        lane_part: _LanePart,
        refusal: errors.ClusterError,
    ) -> list[AlertOutcome]:
        """Route the alerts again if their namespace is deleted or terminating. Otherwise raise ``refusal``."""
        self._targets.invalidate_namespace(lane.namespace)
        retried = [arrivals[index] for index in lane_part.indexes]
        parts = await self._group_by_lane(
            retried, [candidates[index] for index in lane_part.indexes], lane_part.truncated
        )
        if lane in parts:
            raise refusal
        settled: dict[int, AlertOutcome] = {}
        for _, part, outcome in await self._submit(retried, parts):
            if isinstance(outcome, BaseException):
                raise outcome
            settled.update(zip(part.indexes, outcome, strict=True))
        return [settled[index] for index in range(len(retried))]

    async def _submit(
        self, arrivals: Sequence[Arrival], parts: Mapping[Lane, _LanePart]
    ) -> list[tuple[Lane, _LanePart, list[AlertOutcome] | BaseException]]:
        outcomes = await asyncio.gather(
            *(
                self._submit_lane(lane, [arrivals[index] for index in part.indexes], part.truncated)
                for lane, part in parts.items()
            ),
            return_exceptions=True,
        )
        return [(*item, outcome) for item, outcome in zip(parts.items(), outcomes, strict=True)]

    async def _submit_lane(self, lane: Lane, arrivals: list[Arrival], truncated: dict[str, int]) -> list[AlertOutcome]:
        if lane.target is not None and lane.target.kind == NAMESPACE.kind:
            return [_NAMESPACE_DELETED] * len(arrivals)
        return await self._lanes.submit(lane, arrivals, truncated)


async def _extract_candidates(alerts: Sequence[Alert]) -> list[Candidates]:
    """Return each alert's candidate targets, yielding to the event loop between batches."""
    candidates: list[Candidates] = []
    for start in range(0, len(alerts), _PARSE_BATCH_SIZE):
        if start:
            await asyncio.sleep(0)
        candidates += map(find_alert_targets, alerts[start : start + _PARSE_BATCH_SIZE])
    return candidates
