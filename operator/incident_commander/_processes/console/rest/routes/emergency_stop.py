"""Routes that show, start and end an emergency stop, always as the caller."""

from typing import Annotated

from fastapi import APIRouter
from pydantic import Field

from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.guards.gather import read_breaker
from incident_commander._processes.console.rest.deciding import FIELD_MANAGER
from incident_commander._processes.console.rest.dependencies import BackendDep, CallerDep
from incident_commander._processes.console.rest.models import Input, Namespace
from incident_commander._processes.console.rest.reader import require_role
from incident_commander._processes.user_requests.emergency_stop import (
    MAX_REASON_LENGTH,
    RESUME_EFFECTS,
    STOP_EFFECTS,
    STOP_ROLE,
    EmergencyStop,
    StopRequest,
)
from incident_commander._reporting.views.base import View
from incident_commander.api.meta import Timestamp

router = APIRouter(tags=["Decisions"])


class StopBody(Input):
    """A request to stop all fixes."""

    reason: Annotated[str, Field(max_length=MAX_REASON_LENGTH)] = ""


class ResumeBody(StopBody):
    """A request to lift the stops of the cluster or of one namespace."""

    namespace: Namespace | None = None
    """Omit it for the cluster-wide stop."""
    stop_ids: list[str]
    """The `id` of every stop that the user saw."""


class Stop(View):
    """An emergency stop or a trip of a circuit breaker. Several can overlap."""

    id: str
    namespace: str | None
    """Null for the whole cluster."""
    stopped_by: str
    """Empty unless a user requested an emergency stop."""
    stopped_at: Timestamp | None
    reason: str


class StopList(View):
    """The stops in effect, and the consequences of stopping and resuming."""

    items: list[Stop]
    stop_effects: list[str]
    resume_effects: list[str]


@router.get("/stops")
async def list_stops(backend: BackendDep, caller: CallerDep) -> StopList:
    """List where fixes are stopped. Requires Role incident-commander-status-reader."""
    with require_role(f"Role incident-commander-status-reader in namespace {backend.operator_namespace}"):
        breaker, _ = await read_breaker(caller.cluster, backend.operator_namespace)
    items = [
        Stop(
            id=stop.id,
            namespace=scope,
            stopped_by=stop.by,
            stopped_at=stop.at,
            reason=redact(stop.public_reason),
        )
        for scope, state in [(None, breaker), *sorted(breaker.namespaces.items())]
        if state.tripped and (scope is None or await backend.access.is_allowed(caller, "list", scope))
        for stop in state.stops
    ]
    return StopList(items=items, stop_effects=list(STOP_EFFECTS), resume_effects=list(RESUME_EFFECTS))


@router.post("/stop")
async def stop_fixes(body: StopBody, backend: BackendDep, caller: CallerDep) -> StopList:
    """Stop fixes in all namespaces. Idempotent. Requires Role incident-commander-emergency-stop."""
    request = StopRequest(caller.name, body.reason, None, backend.now())
    with require_role(f"Role {STOP_ROLE} in namespace {backend.operator_namespace}"):
        await EmergencyStop(caller.cluster, backend.operator_namespace, FIELD_MANAGER).stop(request)
    return await list_stops(backend, caller)


@router.post("/resume")
async def resume_fixes(body: ResumeBody, backend: BackendDep, caller: CallerDep) -> StopList:
    """Lift stops. Idempotent; 409 if `stopIds` lacks one. Requires Role incident-commander-emergency-stop."""
    request = StopRequest(caller.name, body.reason, body.namespace, backend.now())
    with require_role(f"Role {STOP_ROLE} in namespace {backend.operator_namespace}"):
        await EmergencyStop(caller.cluster, backend.operator_namespace, FIELD_MANAGER).resume(request, body.stop_ids)
    return await list_stops(backend, caller)
