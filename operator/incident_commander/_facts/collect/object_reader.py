"""Read the Kubernetes objects of one evidence collection."""

import asyncio
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial

from incident_commander._core.ports import (
    Clock,
    Cluster,
    Extended,
    Object,
)
from incident_commander._core.ports.change_history import ObjectName
from incident_commander._facts.collect import narrowing
from incident_commander._facts.collect.gaps import Gaps
from incident_commander._facts.collect.log_selection import select_logs
from incident_commander._facts.collect.request_budget import RequestBudget
from incident_commander._facts.collect.scope import Limits, Scope
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.bookkeeping import is_own
from incident_commander._facts.kube.listing import (
    SELECTED_KINDS,
    SELECTING_KINDS,
    SYSTEM,
    Listing,
    build_list_requests,
    build_node_requests,
    format_selector,
    sort_by_group_size,
)
from incident_commander._facts.kube.namespace_groups import read_group_namespaces
from incident_commander._facts.kube.owners import custom_owner, list_pods
from incident_commander._facts.kube.platform import waits_for_platform
from incident_commander._facts.logs import ingress_controllers
from incident_commander._facts.logs.webhooks import find_webhook_namespaces
from incident_commander._facts.redaction.trim import estimate_size, is_well_formed, sort_by_relevance, trim
from incident_commander._facts.workloads.possible_calls import list_hosts
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS, Topology
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.errors import NotFound, NotRecorded, Throttled, Unavailable

_MAX_OWNER_KINDS = 4
"""Limit on custom owner levels, and on kinds per level. Knative has three levels above a Deployment."""
_WEBHOOK_BACKEND_KINDS = (kinds.SERVICE, kinds.DEPLOYMENT, kinds.REPLICA_SET, kinds.POD, kinds.EVENT)
"""Kinds needed to identify and diagnose an admission webhook's backend."""
_NARROWED_KINDS = (kinds.POD, kinds.NODE)
"""Kinds that a narrowed collection requests last, once the controllers show which objects it needs."""
_MAX_NODE_REQUESTS = 8
_CUSTOM_LIST_CONCURRENCY = 4
"""Concurrent custom resource lists: half of the normal request concurrency."""


def _index_by_resource(by_kind: Mapping[Kind, list[Object] | None]) -> dict[str, list[Object]]:
    return {kind.resource: objects or [] for kind, objects in by_kind.items()}


class ObjectReader:
    """The objects collected so far, and the kinds that are incomplete."""

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        namespace: str | None,
        target: TargetRef | None,
        *,
        calls: RequestBudget,
        limits: Limits,
        gaps: Gaps,
    ) -> None:
        self._cluster, self._clock = cluster, clock
        self._namespace, self._target = namespace, target
        self._calls, self._limits, self._gaps = calls, limits, gaps
        self._bytes = 0
        self._never_recorded: set[Kind] = set()
        self.objects: dict[str, list[Object]] = {}
        self.unanswered: list[Kind] = []
        self.partial: list[Kind] = []
        self.omitted: set[ObjectName] = set()
        self.omitted_hosts: set[str] = set()
        self.group_namespaces: frozenset[str] = frozenset()

    async def read_group(self) -> None:
        """Read which namespaces share a group with this one. If that fails, it shares nothing."""
        if self._namespace is not None:
            read = partial(read_group_namespaces, self._cluster, self._namespace)
            self.group_namespaces = await self._calls.run("namespace groups", read) or frozenset({self._namespace})

    async def read_objects(self, scope: Scope) -> None:
        """Read all kinds in the scope, and the target's kind."""
        wanted = dict.fromkeys(scope.kinds)
        target_kind = kinds.find_kind(self._target.api_version, self._target.kind) if self._target is not None else None
        if target_kind is not None and target_kind != kinds.SECRET:
            wanted.setdefault(target_kind)
        by_kind = await self._list_own_objects(target_kind, scope) if scope.target_only else {}
        if scope.narrow_if is not None and target_kind is not None and target_kind in LONG_RUNNING_KINDS:
            by_kind = await self._list_kinds([kind for kind in wanted if kind not in _NARROWED_KINDS], scope)
            by_kind |= await self._list_related(target_kind, by_kind, scope)
        by_kind |= await self._list_kinds([kind for kind in wanted if kind not in by_kind], scope)
        by_kind = {kind: by_kind[kind] for kind in wanted}  # the size limit drops the last kinds first
        if scope.cluster_context and (listed := by_kind.get(kinds.POD)):
            node_pods = await asyncio.gather(
                *(self._list_within_budget(listing) for listing in build_node_requests(listed, self._namespace))
            )
            by_kind[kinds.POD] = [*listed, *(pod for more in node_pods for pod in more or ())]
        if scope.cluster_context:
            by_kind |= await self._list_and_merge(by_kind, self._plan_extra_listings(by_kind, scope))
            by_kind |= await self._read_custom_owners(by_kind, scope)
        services = frozenset(fields.name(s) for s in by_kind.get(kinds.SERVICE) or ())
        for kind, objects in by_kind.items():
            if objects is not None:
                self._store_objects(kind, objects, services)

    async def _list_kinds(self, wanted: Sequence[Kind], scope: Scope) -> dict[Kind, list[Object] | None]:
        return dict(zip(wanted, await asyncio.gather(*(self._list(kind, scope) for kind in wanted)), strict=True))

    async def _list_related(
        self, target_kind: Kind, by_kind: Mapping[Kind, list[Object] | None], scope: Scope
    ) -> dict[Kind, list[Object] | None]:
        """Add pods and nodes, and omit what is unrelated to the target. Kinds left out must be listed in full."""
        objects = _index_by_resource(by_kind)
        topology = Topology(objects)
        workload = self._target and topology.find(target_kind, self._namespace, self._target.name)
        is_informed = all(by_kind.get(kind) is not None for kind in (kinds.EVENT, kinds.SERVICE, *LONG_RUNNING_KINDS))
        if not (is_informed and workload and scope.narrow_if and scope.narrow_if(workload, topology)):
            return {}
        peers = narrowing.Peers(workload, objects, topology, scope.retention)
        listed = await self._list(kinds.POD, scope, narrowing.format_exclusion(peers.skipped))
        if listed is None or narrowing.has_unscheduled_pod(listed):
            return {} if peers.skipped else {kinds.POD: listed}
        standalone = peers.select_standalone(Topology({**objects, kinds.POD.resource: listed}))
        events = narrowing.list_pod_events(standalone, objects)
        by_kind = self._remove([*standalone, *events], {**by_kind, kinds.POD: listed})
        objects, listed = _index_by_resource(by_kind), by_kind[kinds.POD] or []
        if peers.skipped:
            self.partial.append(kinds.POD)
            nodes = await self._read_nodes(narrowing.list_needed_nodes(workload, objects), scope)
        else:
            nodes = await self._list(kinds.NODE, scope)
        topology = Topology(objects)
        logs = (
            select_logs(listed, topology.pods_of(workload), True, self._limits, self._namespace)[0]
            if scope.logs
            else []
        )
        surplus = peers.select_surplus(topology, {log.pod for log in logs})
        if surplus:
            self._gaps.add("of the unrelated Deployments that are failing or were just released, a sample was analysed")
        by_kind = {**by_kind, kinds.NODE: nodes}
        if omitted := narrowing.find_omitted([*peers.skipped, *surplus], _index_by_resource(by_kind)):
            self._gaps.add("healthy Deployments and nodes that are unrelated to the target were not analysed")
        if standalone:
            self._gaps.add("healthy pods that have no owner and are unrelated to the target were not analysed")
        return self._remove(omitted, by_kind)

    async def _read_nodes(self, names: Collection[str], scope: Scope) -> list[Object] | None:
        """Read the named nodes, or all if there are many, a request fails or the scope includes the cluster's state."""
        if not scope.cluster_context and len(names) <= _MAX_NODE_REQUESTS:
            requests = (partial(self._cluster.get, kinds.NODE, None, name) for name in sorted(names))
            nodes = await asyncio.gather(*(self._calls.run(kinds.NODE.resource, request) for request in requests))
            if all(nodes):
                self.partial.append(kinds.NODE)
                return [kinds.NODE.body(**node) for node in nodes if node]
        return await self._list(kinds.NODE, scope)

    def _remove(
        self, omitted: Sequence[Object], by_kind: Mapping[Kind, list[Object] | None]
    ) -> dict[Kind, list[Object] | None]:
        """Remove the objects, and mark the shortened lists as partial."""
        narrowed, omitted_ids = dict(by_kind), set(map(id, omitted))
        for kind, objects in by_kind.items():
            retained = [obj for obj in objects or () if id(obj) not in omitted_ids]
            if len(retained) < len(objects or ()):
                narrowed[kind] = retained
                # Most of them are Events, which are neither hosts nor in the change journal.
                removed = [obj for obj in objects or () if id(obj) in omitted_ids] if kind != kinds.EVENT else []
                self.omitted_hosts.update(host for obj in removed for host in list_hosts(obj))
                self.omitted |= {(kind.resource, fields.namespace(obj) or None, fields.name(obj)) for obj in removed}
                self.partial.append(kind)
        return narrowed

    async def _list_own_objects(self, target_kind: Kind | None, scope: Scope) -> dict[Kind, list[Object] | None]:
        """List a workload target and the objects that its selector matches, and mark those kinds as partial."""
        if self._target is None or self._namespace is None or target_kind is None or target_kind not in SELECTING_KINDS:
            return {}
        by_name = Listing(target_kind, self._namespace, fields=f"metadata.name={self._target.name}")
        workloads = await self._list_within_budget(by_name)
        selector = format_selector(workloads[0]) if workloads else None
        owned = [kind for kind in scope.kinds if kind in SELECTED_KINDS and kind != target_kind and selector]
        responses = await asyncio.gather(
            *(self._list_within_budget(Listing(kind, self._namespace, selector)) for kind in owned)
        )
        self.partial += [target_kind, *owned]
        return {target_kind: workloads, **dict(zip(owned, responses, strict=True))}

    def _plan_extra_listings(self, by_kind: Mapping[Kind, list[Object] | None], scope: Scope) -> list[Listing]:
        """Return lists for other namespaces: failing webhooks' backends, platform and ingress controllers."""
        if self._namespace is None:
            return []
        webhook_namespaces = find_webhook_namespaces(by_kind.get(kinds.EVENT) or (), self._namespace)
        wanted = [Listing(kind, namespace) for namespace in webhook_namespaces for kind in _WEBHOOK_BACKEND_KINDS]
        local_pods = [pod for pod in by_kind.get(kinds.POD) or () if fields.namespace(pod) == self._namespace]
        if self._namespace != SYSTEM and waits_for_platform(local_pods):
            wanted += [Listing(kind, SYSTEM) for kind in (kinds.POD, kinds.REPLICA_SET, kinds.DEPLOYMENT)]
        if scope.logs and by_kind.get(kinds.INGRESS):
            wanted += ingress_controllers.LISTINGS
        return wanted

    async def _list_and_merge(
        self, by_kind: Mapping[Kind, list[Object] | None], wanted: Sequence[Listing]
    ) -> dict[Kind, list[Object]]:
        """Run additional list requests and merge the results with the objects already read for those kinds."""
        responses = await asyncio.gather(*map(self._list_within_budget, wanted))
        merged = {listing.kind: list(by_kind.get(listing.kind) or ()) for listing in wanted}
        for listing, objects in zip(wanted, responses, strict=True):
            known = {(fields.namespace(obj), fields.name(obj)) for obj in merged[listing.kind]}
            merged[listing.kind] += [
                obj for obj in objects or () if (fields.namespace(obj), fields.name(obj)) not in known
            ]
        return {kind: objects for kind, objects in merged.items() if objects}

    async def _read_custom_owners(
        self, by_kind: Mapping[Kind, list[Object] | None], scope: Scope
    ) -> dict[Kind, list[Object]]:
        """Read the custom resources that own the collected objects, following the owner chain upwards."""
        read: dict[Kind, list[Object]] = {}
        children = [obj for objects in by_kind.values() for obj in objects or ()]
        for _ in range(_MAX_OWNER_KINDS):
            owners = [owner[1] for obj in children if (owner := custom_owner(obj)) is not None]
            wanted = [kind for kind in dict.fromkeys(owners) if kind not in read][:_MAX_OWNER_KINDS]
            responses = await asyncio.gather(*(self._list(kind, scope) for kind in wanted))
            read |= {kind: objects or [] for kind, objects in zip(wanted, responses, strict=True)}
            children = [obj for objects in responses for obj in objects or ()]
        return {kind: objects for kind, objects in read.items() if objects}

    async def _list(self, kind: Kind, scope: Scope, labels: str | None = None) -> list[Object] | None:
        """List the objects of a kind. Return None if the list for the requested namespace failed."""
        wanted = build_list_requests(kind, self._namespace, self._target, system=scope.cluster_context)
        wanted[0] = replace(wanted[0], labels=labels)
        responses = await asyncio.gather(*(self._list_within_budget(listing) for listing in wanted))
        required = [responses[0]] if kind != kinds.LEASE else responses
        if all(response is None for response in required):
            self.partial += [] if kind in self._never_recorded else [kind]
            return None
        return [obj for response in responses for obj in response or ()]

    async def _list_within_budget(self, listing: Listing) -> list[Object] | None:
        return await self._calls.run(str(listing), lambda: self._request_list(listing))

    async def _request_list(self, listing: Listing) -> list[Object]:
        """List objects from the API server, noting the kind if it was unavailable or absent from the recording."""
        try:
            return await self._cluster.list(
                listing.kind, listing.namespace, labels=listing.labels, fields=listing.fields
            )
        except NotFound:
            return []  # a resource that is not installed has no objects
        except Unavailable, Throttled:
            self.unanswered.append(listing.kind)
            raise
        except NotRecorded:
            if listing.kind == kinds.SERVICE_PROFILE:
                return []  # A dump or a paste is complete without the operator's own configuration.
            self._never_recorded.add(listing.kind)
            raise

    async def read_custom(self) -> None:
        """Read namespaced and cluster-scoped custom resources under a separate budget, to bound the delay.

        A failed request is recorded as a gap but does not trigger another collection.
        """
        cluster, limits = self._cluster, self._limits
        if not isinstance(cluster, Extended):
            return
        bounds = replace(
            limits, calls=limits.custom_kinds + 1, concurrency=_CUSTOM_LIST_CONCURRENCY, seconds=limits.custom_seconds
        )
        calls = RequestBudget(self._clock, bounds, self._gaps)
        known = await calls.run("custom resource discovery", cluster.custom_kinds) or ()
        known = [kind for kind in known if kind.resource not in self.objects]
        wanted = sort_by_group_size(known)[: limits.custom_kinds]
        if skipped := len(known) - len(wanted):
            self._gaps.add(f"{skipped} of {len(known)} kinds were skipped (limit reached)", "custom resources")

        async def list_objects(kind: Kind) -> list[Object] | None:
            namespace = self._namespace if kind.namespaced else None
            return await calls.run(kind.resource, lambda: cluster.list(kind, namespace))

        for kind, objects in zip(wanted, await asyncio.gather(*map(list_objects, wanted)), strict=True):
            if objects:
                self._store_objects(kind, objects, frozenset())

    def _store_objects(self, kind: Kind, objects: list[Object], services: frozenset[str]) -> None:
        """Add trimmed objects to the evidence, most relevant first, until the count or size limit is reached."""
        retained: list[Object] = []
        readable = [o for o in objects if is_well_formed(o)]
        if len(readable) < len(objects):
            self._gaps.add(f"{len(objects) - len(readable)} are not well-formed objects", kind.resource)
            self.partial.append(kind)
        for obj in sort_by_relevance(kind, [item for item in readable if not is_own(kind, item)], self._target):
            trimmed = trim(kind, obj, services)
            size = estimate_size(trimmed)
            if len(retained) >= self._limits.objects_per_kind or self._bytes + size > self._limits.bytes:
                self._gaps.add(f"only {len(retained)} of {len(objects)} were analysed (limit reached)", kind.resource)
                self.partial.append(kind)
                break
            self._bytes += size
            retained.append(trimmed)
        self.objects[kind.resource] = retained

    def list_target_pods(self) -> list[Object]:
        """Return the target's pods among the collected objects."""
        if self._target is None:
            return []
        kind = kinds.find_kind(self._target.api_version, self._target.kind)
        if kind is None:
            return []
        for obj in self.objects.get(kind.resource, []):
            in_namespace = not kind.namespaced or fields.namespace(obj) == (self._target.namespace or "")
            if in_namespace and fields.name(obj) == self._target.name:
                return list_pods(obj, self.objects)
        return []
