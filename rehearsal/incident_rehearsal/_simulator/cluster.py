"""A ``ports.Cluster`` client for the simulated API server, with authorisation, auditing and fault injection."""

import random
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Protocol

from incident_commander import errors
from incident_commander._core.ports import Object, PatchType, Propagation
from incident_commander._core.ports.cluster import LOG_START, LOST_LOG
from incident_commander._core.ports.log_tail import read_tail
from incident_commander.api.kinds import Kind
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.eviction import evict
from incident_rehearsal._simulator.faults import Call, Faults
from incident_rehearsal._simulator.identities import admit, authorize
from incident_rehearsal._simulator.kubelet.kubelet import DELETED_LOG, Kubelet
from incident_rehearsal._simulator.kubelet.log import LogQuery
from incident_rehearsal._simulator.managed_fields import changes_only_ownership
from incident_rehearsal._simulator.objects import dig

_MIN_LATENCY_SECONDS, _MAX_LATENCY_SECONDS = 0.002, 0.012


class LogSource(Protocol):
    """A source of container logs, implemented by the kubelet."""

    def read(self, namespace: str, pod: str, container: str, *, previous: bool) -> list[str]:
        """Return a container's log lines. Raises ``NotFound`` or ``LogsUnavailable``."""
        ...


@dataclass(frozen=True, slots=True)
class AuditEntry:
    """A request and its HTTP status. ``code`` is 0 if the client crashed before the request arrived."""

    at: datetime
    call: Call
    code: int


class Audit:
    """The audit log of all requests, in order."""

    def __init__(self) -> None:
        self.entries: list[AuditEntry] = []
        self.in_flight: Call | None = None
        """The request being processed, to which a watcher of the store can attribute a change."""

    def writes(
        self, *, user: str | None = None, resource: str | None = None, accepted: bool = True
    ) -> list[AuditEntry]:
        """Return the writes, excluding dry runs, ownership-only patches and, by default, rejected requests."""
        return [
            entry
            for entry in self.entries
            if entry.call.writes
            and not entry.call.ownership_only
            and (user is None or entry.call.user == user)
            and (resource is None or entry.call.resource == resource)
            and (not accepted or 200 <= entry.code < 400)
        ]


class RehearsedCluster:
    """A client for one user. Each request advances the simulation by a few milliseconds."""

    immediate = True

    def __init__(
        self, api: ApiServer, logs: LogSource, audit: Audit, faults: Faults, rng: random.Random, user: str
    ) -> None:
        self._api = api
        self._logs = logs
        self._audit = audit
        self._faults = faults
        self._rng = rng
        self.user = user

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """See ``ports.Cluster``."""
        call = Call(self.user, "get", kind.resource, namespace, name)
        return self._send_request(call, lambda: self._api.get(kind, namespace, name))

    async def list(
        self, kind: Kind, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> list[Object]:
        """See ``ports.Cluster``."""
        call = Call(self.user, "list", kind.resource, namespace)
        return self._send_request(call, lambda: self._api.list(kind, namespace, labels, fields))

    async def create(
        self, kind: Kind, namespace: str | None, body: Object, *, dry_run: bool = False, field_manager: str = ""
    ) -> Object:
        """See ``ports.Cluster``."""
        name = str((body.get("metadata") or {}).get("name", ""))
        call = Call(self.user, "create", kind.resource, namespace, name, None, dry_run)
        return self._send_request(
            call,
            lambda: self._api.create(
                kind,
                namespace,
                body,
                dry_run=dry_run,
                admit=lambda new, old: admit(call, new, old),
                manager=field_manager,
            ),
        )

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
        """See ``ports.Cluster``."""
        ownership_only = patch_type is PatchType.JSON and changes_only_ownership(body)
        conditional = patch_type is PatchType.JSON and _has_version_precondition(body)
        call = Call(
            self.user, "patch", kind.resource, namespace, name, subresource, dry_run, ownership_only, conditional
        )
        return self._send_request(
            call,
            lambda: self._api.patch(
                kind,
                namespace,
                name,
                body,
                patch_type,
                subresource=subresource,
                dry_run=dry_run,
                admit=lambda new, old: admit(call, new, old),
                manager=field_manager or "unknown",
            ),
        )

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
        """See ``ports.Cluster``."""
        call = Call(self.user, "delete", kind.resource, namespace, name, None, dry_run, conditional=bool(uid))
        self._send_request(
            call,
            lambda: self._api.delete(
                kind,
                namespace,
                name,
                uid=uid,
                resource_version=resource_version,
                propagation=propagation,
                dry_run=dry_run,
            ),
        )

    async def evict(
        self,
        namespace: str,
        pod: str,
        *,
        uid: str | None = None,
        resource_version: str | None = None,
        dry_run: bool = False,
    ) -> None:
        """See ``ports.Cluster``."""
        call = Call(self.user, "create", "pods", namespace, pod, "eviction", dry_run, conditional=bool(uid))
        self._send_request(
            call, lambda: evict(self._api, namespace, pod, uid=uid, resource_version=resource_version, dry_run=dry_run)
        )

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
        """See ``ports.Cluster``. In a world without noise, lines have no times, so ``since`` selects nothing.

        The exception is ``LOG_START``, which selects the first lines.
        """
        call, source = Call(self.user, "logs", "pods", namespace, pod, "log"), self._logs

        def read(lines: int, size: int) -> str:
            if isinstance(source, Kubelet) and source.noise_seed is not None:
                query = LogQuery(lines, size, timestamps, since)
                return source.read_timed(namespace, pod, container, query, previous=previous)
            if since is not None and isinstance(source, Kubelet):
                selected = source.read_head(namespace, pod, container, previous=previous)
            else:
                selected = source.read(namespace, pod, container, previous=previous)[-lines:]
            return "".join(f"{line}\n" for line in selected)

        async def request(lines: int, size: int) -> bytes:
            text = self._send_request(call, lambda: read(lines, size))
            if timestamps and text.startswith(DELETED_LOG):
                raise errors.LogsUnavailable(f"no previous log of {namespace}/{pod}/{container}: {LOST_LOG}")
            return text.encode()[:size]

        if since is None:
            content = await read_tail(request, tail_lines, limit_bytes)
        elif isinstance(source, Kubelet) and (source.noise_seed is not None or since == LOG_START):
            content = await request(tail_lines, limit_bytes)
        else:
            content = b""
        return content.decode("utf-8", "replace")

    async def offers(self, kind: Kind, subresource: str | None = None, *, fresh: bool = False) -> bool:
        """See ``ports.Cluster``."""
        return self._api.offers(kind, subresource)

    def _send_request[T](self, call: Call, handle: Callable[[], T]) -> T:
        """Run a request with latency, injected faults and RBAC, and record it in the audit log.

        A lost response raises its error after the request has taken effect.
        """
        self._api.clock.advance(self._rng.uniform(_MIN_LATENCY_SECONDS, _MAX_LATENCY_SECONDS))
        code = 0
        try:
            response_error = self._faults.trigger(call)
            authorize(
                call, is_listed=call.resource in self._api.listed_resources, reverts_objects=self._api.reverts_objects
            )
            self._audit.in_flight = call
            response = handle()
            code = 201 if call.verb == "create" else 200
        except errors.ClusterError as error:
            code = error.status
            raise
        finally:
            self._audit.in_flight = None
            self._audit.entries.append(AuditEntry(self._api.clock.now(), call, code))
        if response_error is not None:
            raise response_error
        return response


def _has_version_precondition(patch: Any) -> bool:
    return isinstance(patch, list) and any(dig(entry, "path") == "/metadata/resourceVersion" for entry in patch)
