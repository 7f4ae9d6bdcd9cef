"""The real cluster: ``ports.Cluster`` over HTTP with plain dictionaries."""

import asyncio
import itertools
from collections.abc import AsyncIterator, Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from functools import partial
from typing import Any
from urllib.parse import quote

from incident_commander import errors
from incident_commander._adapters.kubernetes.following import METADATA_ONLY, WatchEvent, follow
from incident_commander._adapters.kubernetes.list_decoder import ListDecoder
from incident_commander._adapters.kubernetes.recent import RecentLists
from incident_commander._adapters.kubernetes.transport import Identity, RequestObserver, Transport, decode
from incident_commander._core.ports import Object, PatchType, Propagation
from incident_commander._core.ports.cluster import LOST_LOG, ForcedApply, StrictPatch
from incident_commander._core.ports.log_tail import read_tail
from incident_commander._facts.kube import fields as read
from incident_commander._facts.kube.ownership import find_controller
from incident_commander.api.kinds import CONFIG_MAP, EVENT, LEASE, POD, Kind, custom_kind
from incident_commander.api.meta import format_time
lazy from incident_commander._facts.logs.stamps import is_stamped

_PAGE_SIZE = 500
_MAX_LIST_ATTEMPTS = 3
_DISCOVERY_TTL_SECONDS = 600.0
_MISSING_TTL_SECONDS = 30.0
"""Missing resources are cached briefly, because their CRD may be installed after the operator starts."""
_DISCOVERY = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
"""Aggregated discovery, available since Kubernetes 1.30 (KEP-3352)."""

_Objects = list[Object]


class KubernetesCluster:
    """An API server client with one identity.

    Every call has a timeout. Reads are retried. Writes are not: after a lost response, the caller must read the object
    to learn the outcome. Call ``close()`` only on the client returned by ``connect``.
    """

    def __init__(
        self,
        transport: Transport,
        identity: Identity,
        recent: RecentLists | None = None,
        *,
        shared_kinds: Collection[Kind] = (),
    ) -> None:
        self._transport = transport
        self._identity = identity
        self._recent = recent
        self._shared_kinds = shared_kinds
        self._decoder = ListDecoder()
        self._discovery_cache: dict[str, tuple[float, frozenset[str]]] = {}
        self._custom: tuple[float, Sequence[Kind]] | None = None

    @classmethod
    async def connect(
        cls,
        kubeconfig: str | None = None,
        context: str | None = None,
        *,
        impersonate: str | None = None,
        user_agent: str = "incident-commander",
    ) -> KubernetesCluster:
        """Load credentials (no request is made). Raises ``ConfigurationError`` when there are none."""
        transport = await Transport.connect(kubeconfig, context)
        return cls(transport, Identity(user_agent=user_agent, impersonate=impersonate))

    def with_identity(
        self,
        user_agent: str,
        *,
        impersonate: str | None = None,
        observe: RequestObserver | None = None,
        compact_lists: bool = False,
        shared_kinds: Collection[Kind] = (),
        lease_seconds_left: Callable[[], float] | None = None,
    ) -> KubernetesCluster:
        """Return a client with another identity that shares this connection pool.

        Without ``impersonate``, the credentials' user applies. ``observe`` is called after every request.
        ``compact_lists`` drops ``managedFields[].fieldsV1`` from listed Events, Leases and controlled pods.
        Every list of ``shared_kinds`` is still requested, but unchanged items are reused and must not be modified.
        Writes are refused, and those in flight are aborted, whenever ``lease_seconds_left`` returns zero.
        """
        identity = replace(self._identity, user_agent=user_agent, impersonate=impersonate, compact_lists=compact_lists)
        if observe is not None:
            identity = replace(identity, observe=observe)
        if lease_seconds_left is not None:
            identity = replace(identity, lease_seconds_left=lease_seconds_left)
        return KubernetesCluster(self._transport, identity, shared_kinds=shared_kinds)

    def with_list_cache(self, seconds: float, kinds: Collection[Kind] | None = None) -> KubernetesCluster:
        """Return a client that caches lists for ``seconds`` and invalidates them on its own writes.

        It also reuses the Incident from the latest watch event. See ``RecentLists`` and ``start_read_snapshot``.
        """
        return KubernetesCluster(self._transport, self._identity, RecentLists(seconds, kinds))

    def for_leader_election(self) -> KubernetesCluster:
        """Return a client for Lease requests, with a short timeout and its own connections."""
        identity = replace(self._identity, is_leader_election=True, lease_seconds_left=None)
        return KubernetesCluster(self._transport, identity)

    async def close(self) -> None:
        """Close the connections, which all identities of ``with_identity`` share."""
        await self._transport.close()

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """Get an object."""
        fetch = partial(self._get, kind, namespace, name)
        return await (fetch() if self._recent is None else self._recent.get_object(kind, namespace, name, fetch))

    async def _get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        path = kind.path(namespace, name)
        return decode(f"GET {path}", await self._transport.read(self._select_identity(kind), path))

    def _select_identity(self, kind: Kind) -> Identity:
        """Return the identity for a request about one object.

        The server would gzip each large ConfigMap, such as a change journal, whose content is already compressed.
        """
        return replace(self._identity, allows_compression=False) if kind == CONFIG_MAP else self._identity

    async def get_metadata(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """Get an object's current metadata, without the rest. The result is never cached."""
        path, identity = kind.path(namespace, name), replace(self._identity, accept=METADATA_ONLY.format(""))
        return read.mapping(decode(f"GET {path}", await self._transport.read(identity, path)), "metadata")

    async def count(self, kind: Kind) -> int | None:
        """Count the objects of all namespaces with one small request. Return None if the server gives no count."""
        path, identity = kind.path(), replace(self._identity, accept=METADATA_ONLY.format("List"))
        page = decode(f"GET {path}", await self._transport.read(identity, path, {"limit": 1}))
        remaining = read.integer(page, "metadata", "remainingItemCount") or 0
        if read.text(page, "metadata", "continue") and not remaining:
            return None
        return len(read.items(page, "items")) + remaining

    async def list(
        self, kind: Kind, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> list[Object]:
        """List the objects that match the selectors."""
        if self._recent is None:
            return await self._list(kind, namespace, labels, fields)
        key = (kind, namespace, labels, fields)
        return await self._recent.get(key, partial(self._list, *key))

    async def list_from_watch_cache(
        self, kind: Kind, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> _Objects:
        """List objects without a read of etcd, for frequent polls. The result may lag, and is not paginated."""
        return await self._list(kind, namespace, labels, fields, may_lag=True)

    async def _list(
        self, kind: Kind, namespace: str | None, labels: str | None, fields: str | None, *, may_lag: bool = False
    ) -> _Objects:
        """Read all pages, restarting if the continue token expires (410).

        Without a resourceVersion, the server waits up to 100 ms for its watch cache to catch up (apiserver's
        storage/cacher/progress). ``0`` skips that wait.
        """
        query: dict[str, str | int] = {"limit": _PAGE_SIZE}
        if may_lag or (self._recent is not None and self._recent.may_lag(kind, namespace)):
            query["resourceVersion"] = "0"
        if labels:
            query["labelSelector"] = labels
        if fields:
            query["fieldSelector"] = fields
        path = kind.path(namespace)
        is_shared = self._recent is not None or kind in self._shared_kinds
        for _ in range(_MAX_LIST_ATTEMPTS):
            try:
                pages = self._pages(kind, path, query, is_shared=is_shared)
                return [item async for page in pages for item in page]
            except errors.Conflict as error:
                if error.status != 410:
                    raise
        raise errors.Unavailable(f"GET {path}: the list changed faster than it could be read", reason="Expired")

    def follow(
        self,
        kind: Kind,
        *,
        labels: str = "",
        fields: str = "",
        metadata_only: bool = False,
        on_connection: Callable[[bool], None] = lambda _: None,
        on_progress: Callable[[], None] = lambda: None,
    ) -> AsyncIterator[WatchEvent]:
        """List the objects and then watch them. ``following.follow`` describes the callbacks."""
        return follow(
            self._transport,
            self._identity,
            kind,
            labels=labels,
            fields=fields,
            metadata_only=metadata_only,
            on_connection=on_connection,
            on_progress=on_progress,
        )

    async def kind_of(self, resource: str) -> Kind:
        """Resolve ``plural.group`` to a kind in the server's preferred version. Raises ``NotFound``."""
        plural, _, group = resource.partition(".")
        path = "/api/v1"
        if group:
            response = decode(f"GET /apis/{group}", await self._transport.read(self._identity, f"/apis/{group}"))
            path = f"/apis/{response['preferredVersion']['groupVersion']}"
        for entry in decode(f"GET {path}", await self._transport.read(self._identity, path)).get("resources") or []:
            if entry["name"] == plural:
                return Kind(group, path.rpartition("/")[2], plural, entry["kind"], namespaced=entry["namespaced"])
        raise errors.NotFound(f"GET {path}: there is no {resource}")

    def pages(
        self, kind: Kind, namespace: str | None = None, *, labels: str | None = None, fields: str = "", size: int
    ) -> AsyncIterator[_Objects]:
        """Iterate over the objects that match the selectors, requesting ``size`` objects per page."""
        query: dict[str, str | int] = {"limit": size} | ({"fieldSelector": fields} if fields else {})
        return self._pages(kind, kind.path(namespace), query | ({"labelSelector": labels} if labels else {}))

    async def _pages(
        self, kind: Kind, path: str, query: Mapping[str, str | int], *, is_shared: bool = False
    ) -> AsyncIterator[_Objects]:
        """Yield each page of a list request, filling in the items' ``apiVersion`` and ``kind``."""

        def prepare(items: _Objects) -> None:
            for item in items:
                item.setdefault("apiVersion", kind.api_version)
                item.setdefault("kind", kind.kind)
            if self._identity.compact_lists:
                _drop_field_sets(kind, items)

        async def read_page(number: int, token: str) -> Object:
            content = await self._transport.read(self._identity, path, {**query, "continue": token} if token else query)
            if is_shared:
                # A selector's few objects must not displace those of the whole namespace.
                return self._decoder.decode(f"GET {path}", content, prepare, (number, "labelSelector" in query))
            response = decode(f"GET {path}", content)
            prepare(response.get("items") or [])
            return response

        token = ""
        for number in itertools.count():
            response = await read_page(number, token)
            yield response.get("items") or []
            token = (response.get("metadata") or {}).get("continue") or ""
            if not token:
                return

    async def create(
        self, kind: Kind, namespace: str | None, body: Object, *, dry_run: bool = False, field_manager: str = ""
    ) -> Object:
        """Create an object and return it as stored."""
        path = kind.path(namespace)
        content = await self._write(kind, "POST", path, _build_write_query(dry_run, field_manager), body)
        return decode(f"POST {path}", content)

    async def patch(
        self,
        kind: Kind,
        namespace: str | None,
        name: str,
        body: Any,
        *,
        patch_type: PatchType,
        subresource: str | None = None,
        dry_run: bool = False,
        field_manager: str = "",
    ) -> Object:
        """Patch an object and return it as stored. A failed JSON Patch ``test`` raises ``Conflict``."""
        path = kind.path(namespace, name, subresource)
        query = _build_write_query(dry_run, field_manager)
        if isinstance(body, StrictPatch):
            query["fieldValidation"] = "Strict"
        if isinstance(body, ForcedApply):
            query["force"] = "true"
        if self._recent is not None:
            self._recent.writes(kind, namespace, name)
        content = await self._write(kind, "PATCH", path, query, body, patch_type.value)
        stored = decode(f"PATCH {path}", content)
        if self._recent is not None:
            self._recent.record_write(kind, stored)
        return stored

    async def delete(
        self,
        kind: Kind,
        namespace: str | None,
        name: str,
        *,
        uid: str | None = None,
        resource_version: str | None = None,
        propagation: Propagation | None = None,
        dry_run: bool = False,
    ) -> None:
        """Delete with preconditions (Conflict when they do not hold)."""
        body = _delete_options(uid, resource_version, dry_run) | {"apiVersion": "v1", "kind": "DeleteOptions"}
        if propagation is not None:
            body["propagationPolicy"] = propagation.value
        # The server uses the body; the query marks the dry run in audit logs that omit bodies.
        query = _build_write_query(dry_run, "")
        await self._write(kind, "DELETE", kind.path(namespace, name), query, body)

    async def evict(
        self,
        namespace: str,
        pod: str,
        *,
        uid: str | None = None,
        resource_version: str | None = None,
        dry_run: bool = False,
    ) -> None:
        """Evict a pod with preconditions. Raises ``DisruptionRefused`` when a budget does not allow it."""
        body = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"namespace": namespace, "name": pod},
            "deleteOptions": _delete_options(uid, resource_version, dry_run),
        }
        # Set dryRun twice: admission reads the query, and the registry reads the options.
        query = _build_write_query(dry_run, "")
        await self._write(POD, "POST", POD.path(namespace, pod, "eviction"), query, body)

    async def _write(self, kind: Kind, method: str, path: str, query: Mapping[str, str | int], *body: Any) -> bytes:
        """Send a write request. Unless it is a dry run, invalidate the kind's cached lists even on failure."""
        try:
            return await self._transport.send(self._select_identity(kind), method, path, query, *body)
        finally:
            if self._recent is not None and "dryRun" not in query:
                self._recent.changed(kind)

    async def logs(
        self,
        namespace: str,
        pod: str,
        container: str,
        *,
        previous: bool = False,
        tail_lines: int = 200,
        limit_bytes: int = 262_144,
        timestamps: bool = False,
        since: datetime | None = None,
    ) -> str:
        """Return the tail of a container's log or, given ``since``, the first ``limit_bytes`` from that time on.

        A timeout is retried once; other errors would recur.
        """
        query: dict[str, str | int] = {"container": container}
        if timestamps:
            query["timestamps"] = "true"
        if previous:
            query["previous"] = "true"

        subject = f"no {'previous log' if previous else 'log'} of {namespace}/{pod}/{container}"

        async def request(options: Mapping[str, str | int], max_bytes: int) -> bytes:
            path, parameters = POD.path(namespace, pod, "log"), {**query, **options, "limitBytes": max_bytes}
            send = partial(self._transport.send, self._identity, "GET", path, parameters)
            try:
                response = await send()
            except errors.Unavailable as error:
                if error.reason != "Timeout":
                    raise
                response = await send()
            # The kubelet has sent status 200 before it opens the file, so its errors arrive as content.
            if timestamps and not is_stamped(response, is_cut=len(response) >= max_bytes):
                raise errors.LogsUnavailable(f"{subject}: {LOST_LOG}")
            return response

        try:
            if since is None:
                content = await read_tail(
                    lambda lines, size: request({"tailLines": lines}, size), tail_lines, limit_bytes
                )
            else:
                content = (await request({"sinceTime": format_time(since)}, limit_bytes))[:limit_bytes]
        except (errors.Invalid, errors.NotFound, errors.Unavailable) as error:
            raise errors.LogsUnavailable(f"{subject}: {error}") from error
        return content.decode("utf-8", "replace")

    async def offers(self, kind: Kind, subresource: str | None = None, *, fresh: bool = False) -> bool:
        """Return True if discovery lists the resource. ``fresh`` bypasses the cache."""
        name = kind.plural if subresource is None else f"{kind.plural}/{subresource}"
        return name in await self._discover(kind, fresh)

    async def get_version(self) -> str:
        """Return the API server's version, such as ``v1.34.3``. Empty if access to it is denied."""
        try:
            response = decode("GET /version", await self._transport.read(self._identity, "/version"))
        except errors.Forbidden, errors.NotFound:
            return ""
        return str(response.get("gitVersion", ""))

    async def _discover(self, kind: Kind, fresh: bool) -> frozenset[str]:
        """Return the resource names served in the kind's API group version. ``fresh`` bypasses the cache."""
        path = f"/apis/{kind.group}/{kind.version}" if kind.group else f"/api/{kind.version}"
        now = asyncio.get_running_loop().time()
        cached = self._discovery_cache.get(path)
        if cached is not None and now < cached[0] and not fresh:
            return cached[1]
        try:
            response = decode(f"GET {path}", await self._transport.read(self._identity, path))
        except errors.NotFound:
            response = {}
        names = frozenset(str(entry.get("name")) for entry in response.get("resources") or [])
        self._discovery_cache[path] = (
            now + (_DISCOVERY_TTL_SECONDS if kind.plural in names else _MISSING_TTL_SECONDS),
            names,
        )
        return names

    async def discover_kind(self, api_version: str, kind: str) -> Kind | None:
        """See ``Discovery``."""
        group, _, version = (quote(part, safe="") for part in api_version.rpartition("/"))
        path = f"/apis/{group}/{version}" if group else f"/api/{version}"
        with suppress(errors.NotFound):
            response = decode(f"GET {path}", await self._transport.read(self._identity, path))
            for entry in read.items(response, "resources"):
                if entry.get("kind") == kind and "/" not in entry["name"]:
                    return Kind(group, version, entry["name"], kind, bool(entry.get("namespaced")))
        return None

    async def custom_kinds(self) -> Sequence[Kind]:
        """Return the custom resource kinds from aggregated discovery, cached for ten minutes."""
        now = asyncio.get_running_loop().time()
        if self._custom is None or now >= self._custom[0]:
            content = await self._transport.read(replace(self._identity, accept=_DISCOVERY), "/apis")
            kinds = _custom(decode("GET /apis", content))
            self._custom = (now + _DISCOVERY_TTL_SECONDS, kinds)
        return self._custom[1]


def _custom(discovery: Object) -> tuple[Kind, ...]:
    """Return the preferred version of each listable custom resource with a status subresource."""
    kinds: dict[str, Kind] = {}
    for group in read.items(discovery, "items"):
        for version in read.items(group, "versions"):
            api_version = f"{read.name(group)}/{read.text(version, 'version')}"
            for entry in read.items(version, "resources"):
                parts = {read.text(part, "subresource") for part in read.items(entry, "subresources")}
                plural, kind = read.text(entry, "resource"), read.text(entry, "responseKind", "kind")
                if "status" not in parts or "list" not in read.get_strings(entry, "verbs"):
                    continue
                custom = custom_kind(api_version, kind, plural, namespaced=read.text(entry, "scope") == "Namespaced")
                if custom is not None:
                    kinds.setdefault(custom.resource, custom)
    return tuple(kinds.values())


def _delete_options(uid: str | None, resource_version: str | None, dry_run: bool) -> dict[str, Any]:
    options: dict[str, Any] = {}
    preconditions = {"uid": uid, "resourceVersion": resource_version}
    if uid is not None or resource_version is not None:
        options["preconditions"] = {key: value for key, value in preconditions.items() if value is not None}
    if dry_run:
        options["dryRun"] = ["All"]
    return options


def _drop_field_sets(kind: Kind, objects: _Objects) -> None:
    """Remove the largest part of generated objects. Field ownership is read only from controllers and targets."""
    if kind == POD:
        objects = [pod for pod in objects if find_controller(pod) is not None]
    elif kind not in (EVENT, LEASE):
        return
    for obj in objects:
        for entry in read.items(obj, "metadata", "managedFields"):
            entry.pop("fieldsV1", None)


def _build_write_query(dry_run: bool, field_manager: str) -> dict[str, str | int]:
    query: dict[str, str | int] = {}
    if dry_run:
        query["dryRun"] = "All"
    if field_manager:
        query["fieldManager"] = field_manager
    return query
