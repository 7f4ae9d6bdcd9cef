"""The port for the Kubernetes API server."""

import enum
from collections.abc import AsyncIterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, Protocol, cast, runtime_checkable

from incident_commander.api.kinds import Kind
from incident_commander.errors import Invalid

Object = dict[str, Any]
"""A Kubernetes object as JSON. Treat as immutable: copy before changing."""

PAGE = 50
"""The list page size. At about 50 kB per Incident, a page is parsed in milliseconds."""


@dataclass(frozen=True, slots=True)
class LogRef:
    """The identity of a container log. ``previous`` selects the instance before the last restart."""

    namespace: str
    pod: str
    container: str
    previous: bool = False


class PatchType(enum.StrEnum):
    """Content types of PATCH that the project uses."""

    JSON = "application/json-patch+json"
    MERGE = "application/merge-patch+json"
    STRATEGIC = "application/strategic-merge-patch+json"
    APPLY = "application/apply-patch+yaml"


class StrictPatch(list[Any]):
    """A JSON Patch that is sent with ``fieldValidation=Strict``, so that unknown fields are errors.

    The admission policy ``patch-fields-only`` recognises PatchObject's requests by that option.
    """


class ForcedApply(dict[str, Any]):
    """A server-side apply that takes over the fields of other managers."""


class Propagation(enum.StrEnum):
    """The deletion policy for dependent objects (apimachinery ``DeletionPropagation``)."""

    BACKGROUND = "Background"
    FOREGROUND = "Foreground"
    ORPHAN = "Orphan"


class Cluster(Protocol):
    """A Kubernetes API server, seen with one identity.

    Every method raises a subclass of ``errors.ClusterError``: NotFound, AlreadyExists, Conflict,
    Forbidden, Invalid, DisruptionRefused, Throttled or Unavailable.
    """

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """Get one object."""
        ...

    async def list(
        self, kind: Kind, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> list[Object]:
        """List objects across all pages. ``labels`` and ``fields`` are selectors in kubectl's syntax.

        Each item carries ``apiVersion`` and ``kind``.
        """
        ...

    async def create(
        self, kind: Kind, namespace: str | None, body: Object, *, dry_run: bool = False, field_manager: str = ""
    ) -> Object:
        """Create an object and return it as stored."""
        ...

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
        """Patch an object and return it as stored. A failed JSON Patch ``test`` raises Conflict."""
        ...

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
        """Delete an object. A failed precondition raises Conflict. ``propagation`` defaults to the kind's policy."""
        ...

    async def evict(
        self,
        namespace: str,
        pod: str,
        *,
        uid: str | None = None,
        resource_version: str | None = None,
        dry_run: bool = False,
    ) -> None:
        """Evict a pod (policy/v1) with preconditions. Raises DisruptionRefused when a budget does not allow it."""
        ...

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

        With ``timestamps``, a kubelet's error is never returned as a log. Raises LogsUnavailable or ClusterError.
        """
        ...

    async def offers(self, kind: Kind, subresource: str | None = None, *, fresh: bool = False) -> bool:
        """Return True if the API server serves the resource or subresource, such as ``pods/resize``."""
        ...


class Paged(Protocol):
    """A ``Cluster`` that can stream a list in pages, to limit memory use."""

    def pages(
        self,
        kind: Kind,
        namespace: str | None = None,
        *,
        labels: str | None = None,
        fields: str | None = None,
        size: int,
    ) -> AsyncIterator[Sequence[Object]]:
        """Yield pages of about ``size`` objects. Raises Conflict (410) if the continue token expires."""
        ...


@runtime_checkable
class Discovery(Protocol):
    """A ``Cluster`` that can find the resource for any manifest."""

    async def discover_kind(self, api_version: str, kind: str) -> Kind | None:
        """Return the served kind with this API version and name, or None. May raise ClusterError."""
        ...


@runtime_checkable
class Extended(Protocol):
    """A ``Cluster`` that can discover custom resources."""

    async def custom_kinds(self) -> Sequence[Kind]:
        """Return the custom resource kinds that have a status. May raise ClusterError."""
        ...


@runtime_checkable
class Immediate(Protocol):
    """An in-memory ``Cluster``. Callers read it sequentially, which is as fast and is deterministic."""

    immediate: bool


async def iter_pages(
    cluster: Cluster, kind: Kind, labels: str | None = None, namespace: str | None = None, *, size: int = PAGE
) -> AsyncIterator[Sequence[Object]]:
    """Yield all objects of a kind, in pages if the cluster supports paging."""
    # Since Python 3.12, ``isinstance`` with a protocol ignores attributes forwarded by ``__getattr__``.
    if hasattr(cluster, "pages"):
        async for page in cast(Paged, cluster).pages(kind, namespace, labels=labels, size=size):
            yield page
    else:
        yield await cluster.list(kind, namespace, labels=labels)


async def iter_prefiltered_pages(
    cluster: Cluster, kind: Kind, labels: str | None, namespace: str | None, *, fields: str
) -> AsyncIterator[Sequence[Object]]:
    """Yield pages like ``iter_pages``, applying a field selector where supported. The caller must filter too.

    Kubernetes 1.30 rejects selectors on the fields of custom resources (KEP-4358).
    """
    if hasattr(cluster, "pages"):
        with suppress(Invalid):
            async for page in cast(Paged, cluster).pages(kind, namespace, labels=labels, fields=fields, size=PAGE):
                yield page
            return
    async for page in iter_pages(cluster, kind, labels, namespace):
        yield page


LOST_LOG = "no longer available from the kubelet"
LOG_START = datetime(1970, 1, 1, tzinfo=UTC)
"""The ``since`` that reads a log from its beginning, whatever the node's clock shows."""


async def read_timed_log(
    cluster: Cluster, ref: LogRef, *, tail_lines: int = 200, limit_bytes: int, since: datetime | None = None
) -> str:
    """Read a log with the kubelet's timestamps."""
    where = ref.namespace, ref.pod, ref.container
    return await cluster.logs(
        *where, previous=ref.previous, tail_lines=tail_lines, limit_bytes=limit_bytes, timestamps=True, since=since
    )
