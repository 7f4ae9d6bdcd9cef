"""Resolution of an alert's labels to an existing object, its top controller and its lane."""

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import partial

from incident_commander import errors
from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.cache import LoadingCache, TTLCache
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.revision import revision_digest
from incident_commander._facts.intake.storm import StormControl
from incident_commander._facts.intake.target import Candidates
from incident_commander._facts.kube import fields, ownership
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander.api.kinds import NAMESPACE, NODE, find_kind, find_kind_by_name
from incident_commander.api.meta import TargetRef

_HIT_TTL_SECONDS = 60.0
_MISS_TTL_SECONDS = 10.0
_NODES_TTL_SECONDS = 300.0
_MAX_PIN_AGE = timedelta(seconds=5)
"""The maximum age of a cached lookup whose UID a new Incident may pin."""
_SEEN_NAMESPACE_TTL = timedelta(days=1)
_MAX_CACHED_NAMESPACES = 1024
_MAX_CACHED_TARGETS = 4096


@dataclass(frozen=True, slots=True)
class _OwnerLink:
    """The next object in the owner chain, with its expected UID (empty if unknown)."""

    ref: TargetRef
    uid: str


@dataclass(frozen=True, slots=True)
class _Lookup:
    """An existing object, with its UID if readable, and its controller."""

    ref: TargetRef
    owner: _OwnerLink | None
    at: datetime
    revision: str = ""


class TargetFinder:
    """Target lookups, cached for a minute and suspended during an alert storm.

    ``Unavailable`` and ``Throttled`` propagate, because a delayed Incident is better than one about the wrong object.
    Without permission to read an object, the alert's labels are trusted.
    """

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        storms: StormControl,
        slots: asyncio.Semaphore,
        settings: GatewaySettings,
    ) -> None:
        self._cluster = cluster
        self._clock = clock
        self._storms = storms
        self._slots = slots
        self._operator_namespace = settings.operator_namespace
        self._namespaces: LoadingCache[str, bool] = LoadingCache(
            clock, _MAX_CACHED_NAMESPACES, lambda usable: _HIT_TTL_SECONDS if usable else _MISS_TTL_SECONDS
        )
        self._seen_namespaces: TTLCache[str, bool] = TTLCache(clock.now, _MAX_CACHED_NAMESPACES)
        self._addresses: LoadingCache[str, Mapping[str, str]] = LoadingCache(clock, 1, lambda _: _NODES_TTL_SECONDS)
        self._lookups: LoadingCache[TargetRef, _Lookup | None] = LoadingCache(
            clock, _MAX_CACHED_TARGETS, lambda lookup: _HIT_TTL_SECONDS if lookup is not None else _MISS_TTL_SECONDS
        )

    async def resolve_namespace(self, candidates: Candidates) -> str:
        """Return the namespace for the Incident: the target's if it is usable, otherwise the operator's."""
        namespace = candidates.namespace
        if namespace is None or (candidates.refs and not any(ref.namespace for ref in candidates.refs)):
            return self._operator_namespace
        usable = await self._namespaces.get(namespace, lambda: self._is_namespace_usable(namespace))
        return namespace if usable else self._operator_namespace

    def known_lane(self, candidates: Candidates) -> Lane | None:
        """Return the lane from the cache alone, or None if ``lane`` must look it up."""
        if not candidates.refs or candidates.namespace is None or not self._namespaces.peek(candidates.namespace):
            return None
        if not self._lookups.knows(candidates.refs[0]) and not any(map(self._lookups.peek, candidates.suggested)):
            is_throttled = self._storms.refuses_lookup(candidates.namespace, self._clock.now())
            return Lane.for_storm(candidates.namespace) if is_throttled else None
        step = _OwnerLink(candidates.refs[0], "")
        for _ in range(ownership.MAX_OWNER_DEPTH):
            cached = self._lookups.peek(step.ref)
            if cached is None or (step.uid and cached.ref.uid and step.uid != cached.ref.uid):
                return None
            if cached.owner is None:
                return Lane.for_target(candidates.namespace, cached.ref) if cached.ref.namespace else None
            step = cached.owner
        return None

    async def lane(self, candidates: Candidates, labels: Mapping[str, str]) -> Lane:
        """Resolve an alert's lane from its candidate targets (``candidates``) and labels.

        If the alert's namespace is deleted, the lane's target is that Namespace. One that was never seen may not be a
        Kubernetes namespace at all, so the lane has no target.
        """
        namespace = await self.resolve_namespace(candidates)
        if candidates.namespace not in (None, namespace) and _is_about_namespace_content(candidates, labels):
            if not self.has_seen_namespace(candidates.namespace or ""):
                return Lane.for_labels(namespace, labels)
            return Lane.for_target(
                namespace, TargetRef(api_version="v1", kind=NAMESPACE.kind, name=candidates.namespace or "")
            )
        refs = [ref for ref in (*candidates.refs, *candidates.guesses) if ref.namespace in (None, namespace)]
        if refs and not self._lookups.knows(refs[0]):
            # Skip the pod lookup if its probable controller is cached.
            cached = [ref for ref in candidates.suggested if ref in refs and self._lookups.peek(ref) is not None]
            if cached and refs[0].kind == "Pod":
                refs = cached
            elif not self._admit_lookup(namespace):
                return Lane.for_storm(namespace)
        if candidates.address and (node := await self._find_node(candidates.address)) is not None:
            return Lane.for_target(self._operator_namespace, node)
        for ref in refs:
            top = await self._find_top_controller(ref)
            if top is not None:
                return Lane.for_target(namespace if top.namespace else self._operator_namespace, top)
        if candidates.refs:
            return Lane.for_target(namespace, candidates.refs[0])
        return Lane.for_labels(namespace, labels)

    async def present(self, lane: Lane) -> Lane:
        """Return the lane with its target's current UID and revision; the cached ones may be outdated.

        Does not acquire a request slot, because the caller already holds one.
        """
        target = lane.target
        if target is None or not target.uid:
            return lane
        unpinned = target.model_copy(update={"uid": None})
        lookup = self._lookups.peek(unpinned)
        if lookup is None or self._clock.now() - lookup.at >= _MAX_PIN_AGE:
            lookup = await self._read(unpinned)
            self._lookups.put(unpinned, lookup)
        # Keep a deleted target: it existed when the alert started.
        return (
            lane
            if lookup is None or lookup.ref.uid is None
            else replace(lane, target=lookup.ref, revision=lookup.revision)
        )

    def invalidate_namespace(self, namespace: str) -> None:
        """Invalidate a cached namespace that may be deleted or terminating."""
        self._namespaces.forget(namespace)

    def remember_namespace(self, namespace: str) -> None:
        """Note that a namespace exists, so that its alerts are recognised after its deletion."""
        self._seen_namespaces.put(namespace, True, self._clock.now() + _SEEN_NAMESPACE_TTL)

    def has_seen_namespace(self, namespace: str) -> bool:
        """Return True if the namespace was seen within the last day, even if it was terminating."""
        return namespace in self._seen_namespaces

    async def find_node_name(self, host: str) -> str | None:
        """Return the name of the node that has this name or address."""
        return (await self._addresses.get("", self._read_addresses)).get(host)

    async def _find_node(self, address: str) -> TargetRef | None:
        """Find a node by IP address, which is often all that a node exporter reports."""
        name = await self.find_node_name(address)
        return (
            None
            if name is None
            else await self._find_top_controller(TargetRef(api_version="v1", kind="Node", name=name))
        )

    async def _read_addresses(self) -> Mapping[str, str]:
        try:
            async with self._slots:
                return {
                    fields.text(address, "address"): fields.name(node)
                    async for page in iter_pages(self._cluster, NODE)
                    for node in page
                    for address in ({"address": fields.name(node)}, *fields.items(node, "status", "addresses"))
                }
        except errors.Forbidden:
            return {}

    def _admit_lookup(self, namespace: str) -> bool:
        now = self._clock.now()
        return not self._storms.storming(namespace, now) and self._storms.admits_lookup(namespace, now)

    async def _is_namespace_usable(self, namespace: str) -> bool:
        try:
            async with self._slots:
                obj = await self._cluster.get(NAMESPACE, None, namespace)
        except errors.NotFound:
            return False
        except errors.Forbidden:
            return True
        self.remember_namespace(namespace)
        return not (obj.get("metadata") or {}).get("deletionTimestamp")

    async def _find_top_controller(self, ref: TargetRef) -> TargetRef | None:
        """Return the object's top controller, or None if the object does not exist."""
        top: TargetRef | None = None
        step = _OwnerLink(ref, "")
        for _ in range(ownership.MAX_OWNER_DEPTH):
            lookup = await self._lookups.get(step.ref, partial(self._read_with_slot, step.ref))
            if lookup is None or (step.uid and lookup.ref.uid and step.uid != lookup.ref.uid):
                return top
            top = lookup.ref
            if lookup.owner is None:
                return top
            step = lookup.owner
        return top

    async def _read_with_slot(self, ref: TargetRef) -> _Lookup | None:
        async with self._slots:
            return await self._read(ref)

    async def _read(self, ref: TargetRef) -> _Lookup | None:
        kind = find_kind_by_name(ref.kind)
        if kind is None:
            return None
        try:
            obj = await self._cluster.get(kind, ref.namespace, ref.name)
        except errors.NotFound:
            return None
        except errors.Forbidden, errors.Invalid:
            return _Lookup(ref, None, self._clock.now())
        uid = (obj.get("metadata") or {}).get("uid")
        # The UID distinguishes this object from a later one of the same name.
        pinned = ref.model_copy(update={"uid": str(uid) if uid else None})
        return _Lookup(pinned, _find_owner_link(ref, obj), self._clock.now(), revision_digest(obj))


def _find_owner_link(ref: TargetRef, obj: Object) -> _OwnerLink | None:
    owner = ownership.find_controller(obj)
    kind = find_kind(owner.api_version, owner.kind) if owner is not None else None
    if owner is None or kind is None or not kind.namespaced:
        # A static pod is controlled by its Node: the pod is still what the alert is about.
        return None
    above = TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=ref.namespace, name=owner.name)
    return _OwnerLink(above, owner.uid)


def _is_about_namespace_content(candidates: Candidates, labels: Mapping[str, str]) -> bool:
    """Return False if the alert outlives its namespace: it is about a node, or about the Namespace object itself."""
    if candidates.refs:
        return any(ref.namespace for ref in candidates.refs)
    return "namespace" not in labels.get("alertname", "").lower()
