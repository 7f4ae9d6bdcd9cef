"""The emergency stop: a circuit breaker that a user trips and resets, shared by the CLI and the API.

Its ConfigMap is not part of the chart and has no labels, so Helm, Argo CD and Flux neither revert nor prune it.
"""

import re
from collections.abc import Awaitable, Callable, Collection
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Cluster, Object, PatchType
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.guards.stops import (
    BREAKER_CONFIG_MAP,
    LATER_STOPS,
    StopRecord,
    encode_stop,
    parse_stops,
    scope_key,
    select_scope,
)
from incident_commander._processes.user_requests.errors import InvalidRequest, StaleRequest
from incident_commander.api import kinds
from incident_commander.api.meta import format_time
from incident_commander.api.names import DNS_LABEL
from incident_commander.errors import AlreadyExists, Conflict, Forbidden, NotFound

STOP_ROLE = "incident-commander-emergency-stop"
MAX_REASON_LENGTH = 256
STOP_EFFECTS = (
    "No fix starts, even an approved one. Its Incident escalates to on-call.",
    "A running fix stops before its next step, and its applied steps stay.",
    "Applied fixes stay. They are still verified, but undone only if you ask.",
    "Diagnosis, paging and manual undo continue. Pull requests stay open.",
)
RESUME_EFFECTS = (
    "Plans that were queued before the stop are planned and voted on again.",
    "Plans that were refused during the stop do not run. A new Incident gets a new plan.",
    "Earlier failed fixes no longer count towards the circuit breaker.",
)
_MAX_CONFLICT_RETRIES = 4
_MAX_STOPS = 50


@dataclass(frozen=True, slots=True)
class StopRequest:
    """A user's request to stop or resume fixes in the namespace ``scope``, or in the cluster if that is None."""

    user: str
    reason: str
    scope: str | None
    now: datetime

    def __post_init__(self) -> None:
        if self.scope is not None and not re.fullmatch(DNS_LABEL, self.scope):
            raise InvalidRequest(f"{self.scope!r} is not a namespace name", "name one namespace, or none for all", "")


@dataclass(frozen=True, slots=True)
class EmergencyStop:
    """Writes the breaker with the user's own client. Methods raise ``ClusterError``."""

    cluster: Cluster
    operator_namespace: str
    field_manager: str

    async def stop(self, request: StopRequest) -> bool:
        """Record a stop, unless it repeats one by user and reason. Return False if fixes were already stopped."""
        return await _retry_conflicts(lambda: self._trip(request))

    async def resume(self, request: StopRequest, seen_ids: Collection[str]) -> bool:
        """Lift all stops of the request's scope. Return False if there are none.

        Raises ``StaleRequest``, and lifts nothing, unless the user has seen every one.
        """
        return await _retry_conflicts(lambda: self._reset(request, seen_ids))

    async def _reset(self, request: StopRequest, seen_ids: Collection[str]) -> bool:
        stored = await self._read()
        current = select_scope(fields.strings(stored, "data"), request.scope)
        if not (stops := parse_stops(current)):
            return False
        if any(stop.id not in seen_ids for stop in stops):
            raise StaleRequest(
                "a stop that you were not shown is in effect, so fixes stay stopped", "review all stops, then retry", ""
            )
        data: dict[str, str | None] = {
            "state": "Closed",
            "reason": "",
            "resetAt": format_time(request.now),
            "resetBy": request.user,
            "resetReason": redact(request.reason)[:MAX_REASON_LENGTH],
        }
        if LATER_STOPS in current:
            data[LATER_STOPS] = None
        if "trippedBy" in current:
            data |= {"trippedBy": None, "trippedAt": None}
        await self._write(stored, request.scope, data)
        return True

    async def _trip(self, request: StopRequest) -> bool:
        stored = await self._read() or await self._create()
        current = select_scope(fields.strings(stored, "data"), request.scope)
        stops = parse_stops(current)
        stop = StopRecord(request.user, request.now, redact(request.reason)[:MAX_REASON_LENGTH])
        if any((other.by, other.reason) == (stop.by, stop.reason) for other in stops):
            return False
        if len(stops) >= _MAX_STOPS:
            problem = f"fixes are already stopped, but your stop was not recorded: the limit is {_MAX_STOPS} stops"
            raise InvalidRequest(problem, "give your reason to the users that `breaker status` lists", "")
        await self._write(stored, request.scope, encode_stop(current, stop))
        return not stops

    async def _read(self) -> Object:
        try:
            return await self.cluster.get(kinds.CONFIG_MAP, self.operator_namespace, BREAKER_CONFIG_MAP)
        except NotFound:
            return {}

    async def _create(self) -> Object:
        namespace = self.operator_namespace
        body = kinds.CONFIG_MAP.body(metadata={"name": BREAKER_CONFIG_MAP, "namespace": namespace})
        try:
            return await self.cluster.create(kinds.CONFIG_MAP, namespace, body, field_manager=self.field_manager)
        except Forbidden:
            # STOP_ROLE grants `create` for this name only, which RBAC can match only in a server-side apply.
            return await self._patch(body, PatchType.APPLY)

    async def _write(self, stored: Object, scope: str | None, data: dict[str, str | None]) -> None:
        precondition = {"resourceVersion": fields.text(stored, "metadata", "resourceVersion")}
        scoped = {scope_key(key, scope): value for key, value in data.items()}
        await self._patch({"metadata": precondition, "data": scoped}, PatchType.MERGE)

    async def _patch(self, body: Object, patch_type: PatchType) -> Object:
        address = (kinds.CONFIG_MAP, self.operator_namespace, BREAKER_CONFIG_MAP)
        return await self.cluster.patch(*address, body, patch_type=patch_type, field_manager=self.field_manager)


async def _retry_conflicts(update: Callable[[], Awaitable[bool]]) -> bool:
    for _ in range(_MAX_CONFLICT_RETRIES):
        with suppress(Conflict, AlreadyExists):
            return await update()
    return await update()
