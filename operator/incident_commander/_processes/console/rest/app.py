"""The console's ASGI application."""

from collections.abc import Sequence
from functools import cache, partial
from pathlib import Path

from fastapi import APIRouter, Depends, FastAPI
from fastapi.exceptions import RequestValidationError
from starlette.exceptions import HTTPException
from starlette.middleware.gzip import GZipMiddleware
from starlette.requests import Request
from starlette.responses import Response

from incident_commander._processes.console.rest.backend import Backend
from incident_commander._processes.console.rest.dependencies import authenticate
from incident_commander._processes.console.rest.limits import RateLimiter
from incident_commander._processes.console.rest.middleware import BasePath, RequestGuard
from incident_commander._processes.console.rest.openapi import build_openapi
from incident_commander._processes.console.rest.pages import STATIC_DIRECTORY, Pages
from incident_commander._processes.console.rest.problems import build_problem_response
from incident_commander._processes.console.rest.routes import (
    ask,
    decisions,
    demo,
    emergency_stop,
    fix_proposals,
    incidents,
    installation,
    public,
    scorecard,
)
from incident_commander.errors import IncidentCommanderError


def create_api(routers: Sequence[APIRouter] = ()) -> FastAPI:
    """Create the API routes without a backend. The additional ``routers`` authenticate their own requests."""
    app = FastAPI(openapi_url=None, redirect_slashes=False, generate_unique_id_function=lambda route: route.name)
    for module in (incidents, decisions, emergency_stop, fix_proposals, ask, installation, scorecard, demo):
        app.include_router(module.router, prefix="/api/v1", dependencies=[Depends(authenticate)])
    for router in routers:
        app.include_router(router)
    return app


def create_app(
    backend: Backend, routers: Sequence[APIRouter] = (), pages: Path = STATIC_DIRECTORY, base_path: str = ""
) -> FastAPI:
    """Create the console: the API, its documentation and the pages."""
    app = create_api(routers)
    app.state.backend = backend
    app.state.read_limiter = RateLimiter(backend.limits.reads_per_minute)
    app.state.write_limiter = RateLimiter(backend.limits.writes_per_minute)
    app.state.get_openapi = cache(partial(build_openapi, app))
    app.include_router(public.router)
    app.router.default = Pages(pages)
    app.add_middleware(RequestGuard, limits=backend.limits)
    if base_path:
        app.add_middleware(BasePath, prefix=base_path)
    app.add_middleware(GZipMiddleware, minimum_size=1024, compresslevel=6)
    for error_type in (IncidentCommanderError, RequestValidationError, HTTPException):
        app.add_exception_handler(error_type, _handle_error)
    return app


async def _handle_error(_: Request, error: Exception) -> Response:
    return build_problem_response(error)
