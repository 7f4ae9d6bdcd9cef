"""Security headers and request limits for every HTTP request."""

import asyncio

import structlog
from starlette.datastructures import MutableHeaders
from starlette.requests import ClientDisconnect, Request
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from incident_commander._processes.console.rest.limits import MAX_FIX_BODY_BYTES, ApiLimits
from incident_commander._processes.console.rest.problems import ApiError, build_problem_response

_log = structlog.get_logger(__name__)
_DEFAULT_HEADERS = {
    "Content-Security-Policy": (
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; "
        "connect-src 'self'; manifest-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"
    ),
    "Cache-Control": "no-store",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
}


class BasePath:
    """ASGI middleware that also serves the app below a path prefix. Probes and port-forwards need no prefix."""

    def __init__(self, app: ASGIApp, prefix: str) -> None:
        self._app = app
        self._prefix = prefix

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Move the prefix from the scope's ``path`` to ``base_path``."""
        if f"{scope.get('path')}/".startswith(f"{self._prefix}/"):
            scope = {**scope, "path": scope["path"].removeprefix(self._prefix) or "/", "base_path": self._prefix}
        await self._app(scope, receive, send)


class RequestGuard:
    """ASGI middleware that bounds requests, adds security headers and reports unexpected errors as problem+json."""

    def __init__(self, app: ASGIApp, limits: ApiLimits) -> None:
        self._app = app
        self._limits = limits
        self._in_flight = 0

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Handle one request. WebSockets have their own limits."""
        if scope["type"] != "http":
            await self._app(scope, receive, send)
            return
        has_started = False

        async def send_with_headers(message: Message) -> None:
            nonlocal has_started
            if message["type"] == "http.response.start":
                has_started = True
                headers = MutableHeaders(scope=message)
                for name, value in _DEFAULT_HEADERS.items():
                    headers.setdefault(name, value)
            await send(message)

        try:
            await self._run_bounded(scope, receive, send_with_headers)
        except ClientDisconnect:
            return
        except Exception as error:  # noqa: BLE001 logged, and reported as a 500
            if not isinstance(error, ApiError):
                _log.exception("Request failed", path=scope["path"])
            if not has_started:
                await build_problem_response(error)(scope, receive, send_with_headers)

    async def _run_bounded(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Run the app. The deadline and the concurrency slot end when the response starts, so streams can last."""
        deadline, holds_slot = asyncio.timeout(self._limits.request_timeout_seconds), False

        def release_slot() -> None:
            nonlocal holds_slot
            self._in_flight -= holds_slot
            holds_slot = False

        async def send_unbounded(message: Message) -> None:
            if message["type"] == "http.response.start" and not deadline.expired():
                deadline.reschedule(None)
                release_slot()
            await send(message)

        try:
            async with deadline:
                if scope["method"] == "POST":
                    receive = await self._buffer_body(Request(scope, receive))
                if scope["path"].startswith("/api/"):
                    self._take_slot()
                    holds_slot = True
                await self._app(scope, receive, send_unbounded)
        except TimeoutError:
            detail = f"the request did not finish within {self._limits.request_timeout_seconds:g} s"
            raise ApiError(504, "Timeout", detail, "reload before retrying; a write may have succeeded") from None
        finally:
            release_slot()

    def _take_slot(self) -> None:
        if self._in_flight >= self._limits.max_concurrent_requests:
            detail = f"{self._in_flight} requests are already in progress"
            raise ApiError(503, "Overloaded", detail, "retry shortly", headers={"Retry-After": "1"})
        self._in_flight += 1

    async def _buffer_body(self, request: Request) -> Receive:
        """Read a bounded body and return a channel that replays it."""
        is_fix = request.scope["path"].endswith(("/fixproposals", "/fixproposals/preview"))
        body, limit = b"", MAX_FIX_BODY_BYTES if is_fix else self._limits.max_body_bytes
        async for chunk in request.stream():
            body += chunk
            if len(body) > limit:
                detail = f"the request body is larger than {limit} bytes"
                raise ApiError(413, "BodyTooLarge", detail, "shorten it", headers={"Connection": "close"})
        # Cross-site forms cannot send the JSON type. Browsers add Origin to every POST, even one without a body.
        media_type = request.headers.get("content-type", "").partition(";")[0].strip().lower()
        if media_type != "application/json" and (body or media_type or "origin" in request.headers):
            raise ApiError(415, "UnsupportedMediaType", "the request is not JSON", "set Content-Type: application/json")
        pending: list[Message] = [{"type": "http.request", "body": body}]

        async def replay() -> Message:
            return pending.pop() if pending else await request.receive()

        return replay
