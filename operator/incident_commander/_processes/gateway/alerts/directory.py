"""Cached, bounded reads for alerts whose labels do not name their target."""

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime
from functools import partial
from typing import NamedTuple

import structlog
from pydantic import ValidationError

from incident_commander import errors
from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._core.ports.cluster import iter_pages, iter_prefiltered_pages
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.known import summarise_incident
from incident_commander._facts.intake.naming import labels_hash
from incident_commander._facts.intake.skew import sent_start
from incident_commander._facts.intake.storm import TokenBucket
from incident_commander._facts.intake.subjects.index import ClusterIndex
from incident_commander._facts.intake.subjects.record import RESOLVED_BY
from incident_commander._facts.intake.subjects.summaries import Key
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.forwarding import list_own_alerts
from incident_commander.api.incident import Alert, AlertStatus, IncidentSpec, Phase
from incident_commander.api.names import NOT_ARCHIVED

MAX_INDEXED_OBJECTS = 30_000
_REQUIRED_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.SERVICE)
_CUSTOM_KINDS = (kinds.ROLLOUT, kinds.HTTP_ROUTE)
_PAGE_SIZE = 250
_INDEX_TTL_SECONDS, _NO_INDEX_TTL_SECONDS, _RECORDED_TTL_SECONDS = 60.0, 300.0, 15.0
_REFUSED_TTL_SECONDS = 5.0
_MAX_INDEXES, _MAX_CACHED_PODS = 64, 1024
_POD_LOOKUP_BURST, _POD_LOOKUPS_PER_SECOND = 40, 0.5
_log = structlog.get_logger(__name__)
_Firing = tuple[str, str, datetime]


class PodAddress(NamedTuple):
    """A pod's claim to its IP address. ``is_owner`` is False if the address is its node's or has been released."""

    key: Key
    is_owner: bool
    created_at: datetime | None


class _IndexResult(NamedTuple):
    value: ClusterIndex | None
    seconds: float
    """How long the result is cached."""


class Directory:
    """Reads on demand. Concurrent alerts share each read, so its cost does not grow in a storm."""

    def __init__(self, cluster: Cluster, clock: Clock, slots: asyncio.Semaphore) -> None:
        self._cluster, self._clock, self._slots = cluster, clock, slots
        self._indexes: LoadingCache[str, _IndexResult] = LoadingCache(
            clock, _MAX_INDEXES, lambda result: result.seconds
        )
        self._indexed: set[str] = set()
        """The scopes that were readable. A 403 for one may come from an API server that has just restarted."""
        self._pods: LoadingCache[str, list[PodAddress] | None] = LoadingCache(
            clock, _MAX_CACHED_PODS, lambda _: _INDEX_TTL_SECONDS
        )
        self._recorded: LoadingCache[str, Mapping[_Firing, tuple[Lane, str]]] = LoadingCache(
            clock, 1, lambda _: _RECORDED_TTL_SECONDS
        )
        self._pod_lookups = TokenBucket(_POD_LOOKUP_BURST, _POD_LOOKUPS_PER_SECOND, clock.now())

    async def get_index(self, fallback_namespace: str) -> ClusterIndex | None:
        """Return the cluster's index, or one namespace's if the cluster is too large or may not be listed."""
        for scope in dict.fromkeys(("", fallback_namespace)):
            if (index := (await self._indexes.get(scope, partial(self._read_index, scope))).value) is not None:
                return index
        return None

    async def list_pods(self, selector: str) -> list[PodAddress] | None:
        """Return the pods that match a field selector, or None without permission or above the rate limit."""
        if not self._pods.knows(selector) and not self._pod_lookups.take(self._clock.now()):
            return None
        return await self._pods.get(selector, partial(self._read_pods, selector))

    async def find_recorded(self, alert: Alert) -> tuple[Lane, str] | None:
        """Return the lane that holds this firing, and how it was found.

        A fix replaces pods and their addresses, but the alert's resolution must still reach its Incident.
        """
        return (await self._recorded.get("", self._read_recorded)).get(_identify(alert))

    async def _read_index(self, namespace: str) -> _IndexResult:
        """Return no index instead of one that lacks workloads, in which an ambiguous name would look unique."""
        index, count = ClusterIndex(), 0
        log = _log.bind(namespace=namespace or "all")
        for kind in (*_REQUIRED_KINDS, kinds.INGRESS, *_CUSTOM_KINDS):
            try:
                async with self._slots:
                    async for page in iter_pages(self._cluster, kind, None, namespace or None, size=_PAGE_SIZE):
                        if (count := count + len(page)) > MAX_INDEXED_OBJECTS:
                            log.warning("Too many objects to index; give alerts a namespace label")
                            return _IndexResult(None, _NO_INDEX_TTL_SECONDS)
                        for obj in page:
                            index.add(kind, obj)
            except errors.NotFound:
                continue
            except errors.ClusterError as error:
                # A custom resource's broken conversion webhook must not block alerts.
                if not isinstance(error, errors.Forbidden) and kind not in _CUSTOM_KINDS:
                    raise
                log.warning("Cannot index alert targets; check the gateway's role", kind=kind.plural, error=str(error))
                if kind in _REQUIRED_KINDS:
                    was_readable = namespace in self._indexed
                    return _IndexResult(None, _REFUSED_TTL_SECONDS if was_readable else _NO_INDEX_TTL_SECONDS)
        if len(self._indexed) < _MAX_INDEXES:
            self._indexed.add(namespace)
        return _IndexResult(index, _INDEX_TTL_SECONDS)

    async def _read_pods(self, selector: str) -> list[PodAddress] | None:
        try:
            async with self._slots:
                return list(map(_summarise_pod, await self._cluster.list(kinds.POD, fields=selector)))
        except errors.Forbidden, errors.Invalid:
            return None

    async def _read_recorded(self) -> Mapping[_Firing, tuple[Lane, str]]:
        recorded: dict[_Firing, tuple[Lane, str]] = {}
        unresolved = f"status.phase!={Phase.RESOLVED}"
        with suppress(errors.Forbidden):
            async with self._slots:
                pages = iter_prefiltered_pages(self._cluster, kinds.INCIDENT, NOT_ARCHIVED, None, fields=unresolved)
                async for page in pages:
                    for incident in page:
                        with suppress(ValidationError):
                            recorded |= _list_firings(incident)
        return recorded


def _list_firings(incident: Object) -> dict[_Firing, tuple[Lane, str]]:
    known, spec = summarise_incident(incident), IncidentSpec.model_validate(incident.get("spec"))
    if not known.accepts_repeats or not known.lane or spec.storm:
        return {}
    lane = Lane(known.namespace, known.lane, spec.target_ref)
    firing = (alert for alert in list_own_alerts(spec.alerts) if alert.status is AlertStatus.FIRING)
    return {_identify(alert): (lane, alert.annotations.get(RESOLVED_BY, "")) for alert in firing}


def _identify(alert: Alert) -> _Firing:
    return alert.fingerprint, labels_hash("", alert.labels), sent_start(alert)


def _summarise_pod(pod: Object) -> PodAddress:
    has_exited = fields.text(pod, "status", "phase") in ("Succeeded", "Failed")
    return PodAddress(
        Key(kinds.POD, fields.namespace(pod), fields.name(pod)),
        not has_exited and not fields.flag(pod, "spec", "hostNetwork"),
        fields.created(pod),
    )
