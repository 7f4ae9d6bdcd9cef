"""Request dependencies: the backend, the caller and the addressed Incident."""

from math import ceil
from typing import Annotated, cast

from fastapi import Depends, Path, Request
from starlette.requests import HTTPConnection

from incident_commander._processes.console.rest.backend import Backend, Caller
from incident_commander._processes.console.rest.models import NAME_PATTERN, NAMESPACE_PATTERN
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._processes.console.rest.reader import Reader
from incident_commander.api.incident import Incident


async def _get_backend(connection: HTTPConnection) -> Backend:
    return cast(Backend, connection.app.state.backend)


BackendDep = Annotated[Backend, Depends(_get_backend)]


async def authenticate(request: Request, backend: BackendDep) -> Caller:
    """Return the caller, and count the request against their rate limit."""
    caller = await backend.access.authenticate(request)
    if not caller.name:
        raise ApiError(401, "Unauthenticated", "the credentials name no user", "log in again")
    limiter = request.app.state.read_limiter if request.method == "GET" else request.app.state.write_limiter
    if seconds := ceil(limiter.acquire(caller.name)):
        detail = f"you exceeded {limiter.per_minute} {request.method} requests per minute"
        raise ApiError(429, "RateLimited", detail, f"retry in {seconds} s", headers={"Retry-After": str(seconds)})
    return caller


CallerDep = Annotated[Caller, Depends(authenticate)]


async def require_permission(backend: Backend, caller: Caller, verb: str, namespace: str) -> None:
    """Raise a 403 unless the caller may use the verb on Incidents in the namespace."""
    if not await backend.access.is_allowed(caller, verb, namespace):
        detail = f"{caller.name} has no permission to {verb} Incidents in namespace {namespace}"
        raise ApiError(403, "Forbidden", detail, "ask a cluster administrator for a RoleBinding")


async def _build_reader(backend: BackendDep, caller: CallerDep) -> Reader:
    return Reader(caller.cluster, backend.now, backend.operator_namespace, backend.metrics)


ReaderDep = Annotated[Reader, Depends(_build_reader)]


async def _read_incident(
    namespace: Annotated[str, Path(pattern=NAMESPACE_PATTERN)],
    name: Annotated[str, Path(pattern=NAME_PATTERN)],
    backend: BackendDep,
    caller: CallerDep,
    reader: ReaderDep,
) -> Incident:
    """Authorise before the lookup, so that the response does not reveal which names exist."""
    await require_permission(backend, caller, "get", namespace)
    return await reader.read_incident(namespace, name)


IncidentDep = Annotated[Incident, Depends(_read_incident)]
