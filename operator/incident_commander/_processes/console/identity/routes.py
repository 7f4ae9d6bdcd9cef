"""Routes that start, renew and end a session."""

import json
from typing import Annotated

import structlog
from fastapi import APIRouter, Depends, Request
from starlette.responses import RedirectResponse, Response

from incident_commander._processes.console.identity.access import SessionAccess, SharedAccess
from incident_commander._processes.console.identity.oidc import OidcClient
from incident_commander._processes.console.rest.dependencies import BackendDep
from incident_commander._processes.console.rest.models import AuthMode, Input, ProblemDetails
from incident_commander._processes.console.rest.problems import ApiError, build_problem_response
from incident_commander._reporting.views.base import View

_ERROR_DISPLAY_SECONDS = 60
_log = structlog.get_logger(__name__)

router = APIRouter(tags=["Session"])


class LoginOptions(View):
    """The ways to log in."""

    mode: AuthMode
    oidc: bool
    """Whether `/auth/login?next=PATH` starts an OIDC login."""
    error: ProblemDetails | None
    """Why this browser's last OIDC login failed."""


class LoginBody(Input):
    """The credential for a new session."""

    token: str
    """A Kubernetes bearer token or, in kubeconfig mode, the secret of the login link."""


async def _get_access(request: Request, backend: BackendDep) -> SessionAccess:
    if not isinstance(backend.access, SessionAccess):
        raise ApiError(404, "NotFound", "the demo has no login", "open /ops")
    backend.access.check_origin(request)
    return backend.access


_AccessDep = Annotated[SessionAccess, Depends(_get_access)]


@router.get("/api/v1/session", openapi_extra={"security": []})
async def get_login_options(request: Request, backend: BackendDep) -> LoginOptions:
    """Return the ways to log in. Needs no authentication."""
    oidc = backend.access.oidc if isinstance(backend.access, SharedAccess) else None
    error = oidc.error_cookie.read(request) if oidc else None
    return LoginOptions(mode=backend.access.mode, oidc=oidc is not None, error=error)


@router.post("/api/v1/session", status_code=204, openapi_extra={"security": []})
async def log_in(body: LoginBody, request: Request, response: Response, access: _AccessDep) -> None:
    """Exchange a credential for a session cookie."""
    session = await access.log_in(body.token.strip())
    access.sessions.save(request, response, session)
    _log.info("User logged in", method="link" if access.mode == "kubeconfig" else "token", user=session.user)


@router.post("/api/v1/session/renew", status_code=204)
async def renew_session(request: Request, response: Response, access: _AccessDep) -> None:
    """Restart the session's idle timeout. Other requests do not, so that an unattended page is logged out."""
    if access.sessions.load(request):
        access.sessions.save(request, response, await access.refresh_session(request))
    else:
        await access.authenticate(request)


@router.post("/api/v1/session/refresh", status_code=204)
async def refresh_session(request: Request, response: Response, access: _AccessDep) -> None:
    """Replace the session's ID token after a 401 with reason `TokenExpired`. The idle timeout keeps running."""
    if (session := await access.refresh_session(request)) != access.sessions.load(request):
        access.sessions.update(request, response, session)


@router.post("/api/v1/session/logout", status_code=204, openapi_extra={"security": []})
async def log_out(request: Request, response: Response, access: _AccessDep) -> None:
    """End the session on all replicas."""
    await access.log_out(request, response)


@router.get("/auth/login", include_in_schema=False)
async def start_oidc_login(request: Request, backend: BackendDep) -> Response:
    """Redirect to the identity provider."""
    access, oidc = _require_oidc(backend.access)
    try:
        return await oidc.start_login(request)
    except ApiError as error:
        return _redirect_with_error(request, access, error)


@router.get("/auth/callback", include_in_schema=False)
async def finish_oidc_login(request: Request, backend: BackendDep) -> Response:
    """Start a session from the identity provider's response."""
    access, oidc = _require_oidc(backend.access)
    try:
        tokens, next_path = await oidc.redeem_code(request)
        session = await access.log_in_with_id_token(tokens.id_token, tokens.claims, tokens.refresh_token)
        response = RedirectResponse(next_path, 303)
        access.sessions.save(request, response, session)
    except ApiError as error:
        return _redirect_with_error(request, access, error)
    oidc.discard_attempt(request, response)
    groups = {"groups": session.groups, "ignored_groups": session.ignored_groups} if session.token is None else {}
    _log.info("User logged in", method="oidc", user=session.user, subject=session.subject, **groups)
    return response


@router.get("/auth/logout", include_in_schema=False)
async def finish_logout(request: Request, access: _AccessDep) -> Response:
    """After a logout, redirect to the provider's logout if that is enabled, or else to the login page."""
    oidc = access.oidc if isinstance(access, SharedAccess) else None
    if oidc is None or (id_token := oidc.logout_cookie.read(request)) is None:
        return RedirectResponse(f"{request.scope.get('base_path', '')}/login", 303)
    try:
        response: Response = RedirectResponse(await oidc.build_logout_url(id_token), 303)
    except ApiError as error:
        response = _redirect_with_error(request, access, error)
    oidc.logout_cookie.clear(request, response)
    return response


def _require_oidc(access: object) -> tuple[SharedAccess, OidcClient]:
    if not isinstance(access, SharedAccess) or access.oidc is None:
        raise ApiError(404, "NotFound", "OIDC is not configured", "open /login")
    return access, access.oidc


def _redirect_with_error(request: Request, access: SessionAccess, error: ApiError) -> Response:
    """Pass the error to the login page in a cookie, so that a link cannot put text on that page."""
    problem = json.loads(bytes(build_problem_response(error).body))
    _log.warning("OIDC login failed", reason=error.reason, error=problem["detail"])
    _, oidc = _require_oidc(access)
    response = RedirectResponse(f"{access.base_path}/login", 303)
    oidc.error_cookie.write(request, response, problem, _ERROR_DISPLAY_SECONDS)
    return response
