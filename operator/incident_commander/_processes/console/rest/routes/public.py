"""Routes that need no authentication: probes and the API's documentation."""

from fastapi import APIRouter, Request
from starlette.responses import HTMLResponse, JSONResponse, PlainTextResponse, Response

from incident_commander._processes.console.rest.dependencies import BackendDep
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._processes.console.rest.reference import STYLESHEET, render_reference

router = APIRouter(include_in_schema=False)


@router.get("/healthz")
async def check_liveness() -> Response:
    """Succeed while the event loop runs."""
    return PlainTextResponse("ok\n")


@router.get("/readyz")
async def check_readiness(backend: BackendDep) -> Response:
    """Succeed once the Incident index is loaded."""
    if not backend.index.is_ready:
        raise ApiError(503, "NotReady", "the Incident index is not up to date", "check the console's log")
    return PlainTextResponse("ok\n")


@router.get("/openapi.json")
def get_openapi(request: Request) -> Response:
    """Return the OpenAPI document."""
    return JSONResponse(request.app.state.get_openapi())


@router.get("/docs")
def get_reference(request: Request) -> Response:
    """Return the API reference."""
    return HTMLResponse(render_reference(request.app.state.get_openapi()))


@router.get("/docs/style.css")
async def get_reference_style() -> Response:
    """Return the API reference's stylesheet."""
    return Response(STYLESHEET, media_type="text/css")
