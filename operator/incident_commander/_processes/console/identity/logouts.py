"""The sessions that were logged out, shared between replicas as annotations of the Lease ``console``."""

import hashlib
from collections.abc import Mapping
from contextlib import suppress
from math import ceil

import structlog

from incident_commander._core.ports import Clock, Cluster, PatchType
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._facts.kube import fields
from incident_commander._processes.console.identity.sessions import Session
from incident_commander.api.kinds import LEASE
from incident_commander.errors import AlreadyExists, Forbidden, NotFound

_NAME, _FIELD_MANAGER = "console", "incident-commander-console"
_PREFIX = "logout.incidentcommander.io/"
_CUTOFF = f"{_PREFIX}all"
"""Ends all sessions that expire by this time. It replaces evicted entries, so that no session becomes valid again."""
_MAX_ENTRIES = 2000
"""Half of what fits into an object's 256 KiB of annotations."""
_CACHE_SECONDS, _FORBIDDEN_RETRY_SECONDS = 5.0, 300.0
_log = structlog.get_logger(__name__)


class SharedLogouts:
    """Hashes of session IDs, each kept until its session would have expired. Methods raise ``ClusterError``."""

    def __init__(self, cluster: Cluster, clock: Clock, namespace: str) -> None:
        self._cluster = cluster
        self._clock = clock
        self._namespace = namespace
        self._was_readable = False
        """Once it was, a 403 may come from an API server that has just restarted."""
        self._cache: LoadingCache[None, dict[str, int] | None] = LoadingCache(
            clock, 1, lambda _: _CACHE_SECONDS if self._was_readable else _FORBIDDEN_RETRY_SECONDS
        )

    async def contains(self, session: Session) -> bool:
        """Return True if any replica logged the session out."""
        entries = await self._cache.get(None, self._read) or {}
        return _build_key(session) in entries or session.expires_at <= entries.get(_CUTOFF, 0)

    async def add(self, session: Session) -> None:
        """Publish a logout and remove expired entries."""
        if (entries := await self._read()) is None:
            return
        expiries = sorted(entries.values())
        cutoff = max([int(self._clock.now().timestamp()), entries.get(_CUTOFF, 0), *expiries[:-_MAX_ENTRIES]])
        removed = dict.fromkeys(key for key, expires_at in entries.items() if expires_at <= cutoff)
        annotations = removed | {_CUTOFF: str(cutoff), _build_key(session): str(ceil(session.expires_at))}
        try:
            await self._annotate(annotations)
        except NotFound:
            metadata = {"name": _NAME, "labels": {"app.kubernetes.io/part-of": "incident-commander"}}
            with suppress(AlreadyExists):
                await self._cluster.create(LEASE, self._namespace, LEASE.body(metadata=metadata))
            await self._annotate(annotations)

    async def _annotate(self, annotations: Mapping[str, str | None]) -> None:
        body = {"metadata": {"annotations": dict(annotations)}}
        await self._cluster.patch(
            LEASE, self._namespace, _NAME, body, patch_type=PatchType.MERGE, field_manager=_FIELD_MANAGER
        )

    async def _read(self) -> dict[str, int] | None:
        """Return the entries, or None in an installation whose RBAC does not include the Lease."""
        try:
            lease = await self._cluster.get(LEASE, self._namespace, _NAME)
        except NotFound:
            lease = {}
        except Forbidden as error:
            if error.status != Forbidden.status:
                raise
            _log.warning(
                "Logouts apply to one replica only; allow get, create and patch on the Lease", error=str(error)
            )
            return None
        self._was_readable = True
        annotations = fields.strings(lease, "metadata", "annotations")
        return {key: int(text) for key, text in annotations.items() if key.startswith(_PREFIX) and text.isdecimal()}


def _build_key(session: Session) -> str:
    return _PREFIX + hashlib.sha256(session.id.encode()).hexdigest()[:20]
