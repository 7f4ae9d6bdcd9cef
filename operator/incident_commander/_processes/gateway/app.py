"""The HTTP surface: Alertmanager's webhook, health, metrics and OpenAPI."""

import asyncio
import json
import random
from collections.abc import Awaitable, Callable, Mapping
from datetime import timedelta
from types import MappingProxyType
from typing import Any

from fastapi import FastAPI
from prometheus_client import CONTENT_TYPE_LATEST, CollectorRegistry, generate_latest
from pydantic import ValidationError
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response
from starlette.types import Receive, Scope, Send

from incident_commander import errors
from incident_commander._adapters.kubernetes.readiness import Readiness
from incident_commander._core.ports import Clock, Cluster
from incident_commander._facts.intake.payload import Notification, parse_notification
from incident_commander._processes.gateway.alerts.body import Body, read_body
from incident_commander._processes.gateway.alerts.load_limit import Admission
from incident_commander._processes.gateway.alerts.poller import Poller, ReadAlerts
from incident_commander._processes.gateway.alerts.receiver import Receipt, Receiver
from incident_commander._processes.gateway.alerts.request_log import RefusalLog
from incident_commander._processes.gateway.authentication import ClusterReviewer, User
from incident_commander._processes.gateway.http_error import HttpRefusal
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander._processes.gateway.openapi import ALERTS_PATH, describe
from incident_commander._processes.gateway.predictions import LIMITS_PATH, PREDICTIONS_PATH, PredictionReceiver
from incident_commander._processes.gateway.settings import Authentication, GatewaySettings
from incident_commander.api.incident import Alert
from incident_commander.api.limit_lookup import LimitLookup
from incident_commander.api.prediction import PredictedSeries

_MAX_TOKEN_LENGTH = 16384
_MAX_PREDICTION_BYTES = 32768
_MAX_PATH_LENGTH = 128
_RETRY_DELAY_SECONDS = (0.5, 1.5)
_LARGE_BODY_BYTES = 256 * 1024
"""Bodies of at least this size are parsed in a thread."""


class Gateway:
    """The gateway's HTTP handlers."""

    def __init__(
        self,
        cluster: Cluster,
        reviewer: ClusterReviewer | None,
        clock: Clock,
        settings: GatewaySettings,
        metrics: GatewayMetrics,
    ) -> None:
        self._cluster = cluster
        self._clock = clock
        self._reviewer = reviewer
        self._settings = settings
        self._receiver = Receiver(cluster, clock, settings, metrics, reviewer)
        self.forwarder = self._receiver.forwarder
        self._predictions = PredictionReceiver(cluster, clock, settings)
        self._admission = Admission(settings.requests_in_flight, settings.bytes_in_flight)
        self._readiness = Readiness(cluster, clock)
        self.refusals = RefusalLog(clock)
        self._metrics = metrics
        self.draining = False
        """Set during shutdown: readiness fails, but requests are still accepted."""
        metrics.pending_bytes.set_function(lambda: self.pending_bytes)
        metrics.pending_requests.set_function(lambda: self._admission.requests)

    @property
    def pending_bytes(self) -> int:
        """The total size of the bodies being read or stored."""
        return self._admission.body_bytes

    def build_poller(self, read: ReadAlerts, source: str) -> Poller:
        """Return a poller that shares the webhook's write queues and rate limits."""
        return Poller(read, source, self._receiver, self._cluster, self._clock, self._metrics)

    async def alerts(self, request: Request) -> Response:
        """Receive an Alertmanager webhook. Respond with 200 only after every alert for this cluster is stored."""
        with self._metrics.seconds.time():
            response = await self._handle_alerts(request)
        self._metrics.requests.labels(str(response.status_code)).inc()
        return response

    async def predictions(self, request: Request) -> Response:
        """Receive a prediction. Only the scanner may send one, because agents run its PromQL."""

        async def store(body: bytes) -> dict[str, Any]:
            return {"incident": await self._predictions.receive(PredictedSeries.model_validate_json(body))}

        return await self._serve_scanner(request, store)

    async def limits(self, request: Request) -> Response:
        """Return limits from pod specs to the scanner, which may not read pods."""

        async def look_up(body: bytes) -> dict[str, Any]:
            return {"limits": await self._predictions.read_limits(LimitLookup.model_validate_json(body))}

        return await self._serve_scanner(request, look_up)

    async def _serve_scanner(self, request: Request, handle: Callable[[bytes], Awaitable[dict[str, Any]]]) -> Response:
        scanner = f"system:serviceaccount:{self._settings.operator_namespace}:scanner"
        try:
            with self._admission.enter() as hold:
                async with asyncio.timeout(self._settings.deadline_seconds):
                    user = await self._authenticate(request)
                    if user is None:
                        raise HttpRefusal(403, "predictions require gateway authentication TokenReview", close=True)
                    if user.name != scanner:
                        raise HttpRefusal(403, f"only {scanner} may submit predictions", close=True)
                    body = await read_body(
                        request, hold, limit=_MAX_PREDICTION_BYTES, seconds=self._settings.body_seconds
                    )
                    return _build_json_response(await handle(body.data), 200, {})
        except ValidationError as error:
            first = error.errors()[0]
            return self._build_error_response(HttpRefusal(400, first["msg"], field=".".join(map(str, first["loc"]))))
        except (HttpRefusal, errors.ClusterError, TimeoutError) as error:
            return self._build_error_response(self._to_http_error(error))

    async def healthz(self) -> Response:
        """Report that the process is alive."""
        return PlainTextResponse("ok\n")

    async def readyz(self) -> Response:
        """Report whether the API server is reachable and serves Incidents."""
        problem = "the process is shutting down" if self.draining else await self._readiness.find_problem()
        return PlainTextResponse(f"{problem or 'ok'}\n", 503 if problem else 200)

    async def metrics(self) -> Response:
        """Serve metrics in the Prometheus text format."""
        return Response(generate_latest(self._metrics.registry), media_type=CONTENT_TYPE_LATEST)

    async def reject_unknown_route(self, request: Request, error: Exception) -> Response:
        """Reject and log an unknown path or method, because it may mean that alerts are being lost."""
        status = error.status_code if isinstance(error, HTTPException) else 500
        route = f"{request.method} {request.url.path[:_MAX_PATH_LENGTH]}"
        refusal = HttpRefusal(status, f"there is no {route}; alerts go to POST {ALERTS_PATH}")
        self.refusals.refused(refusal, _get_client_address(request), request=route)
        return self._build_error_response(refusal, dict(getattr(error, "headers", None) or {}))

    async def _handle_alerts(self, request: Request) -> Response:
        alerts: list[Alert] = []
        try:
            with self._admission.enter() as hold:
                async with asyncio.timeout(self._settings.deadline_seconds):
                    user = await self._call_with_retry(lambda: self._authenticate(request))
                    limit, seconds = self._settings.body_limit, self._settings.body_seconds
                    body = await read_body(request, hold, limit=limit, seconds=seconds)
                    notification = await self._parse_body(body)
                    alerts += notification.alerts
                    return _build_success_response(
                        await self._call_with_retry(
                            lambda: self._receiver.receive(notification, user, _get_client_address(request))
                        )
                    )
        except (HttpRefusal, errors.InvalidPayload, errors.ClusterError, TimeoutError) as error:
            refusal = self._to_http_error(error)
            self.refusals.refused(refusal, _get_client_address(request), alerts=alerts)
            return self._build_error_response(refusal)

    async def _parse_body(self, body: Body) -> Notification:
        now = self._clock.now()
        if len(body.data) < _LARGE_BODY_BYTES:
            return parse_notification(body.data, now, alerts=body.alerts)
        # Parsing thousands of alerts would block other requests.
        return await asyncio.to_thread(parse_notification, body.data, now, alerts=body.alerts)

    async def _call_with_retry[T](self, call: Callable[[], Awaitable[T]]) -> T:
        """Retry an idempotent call for up to ``patience_seconds`` while the API server is unavailable or
        throttling.
        """
        deadline = self._clock.now() + timedelta(seconds=self._settings.patience_seconds)
        while True:
            try:
                return await call()
            except errors.Unavailable, errors.Throttled:
                if self._clock.now() >= deadline:
                    raise
            await self._clock.sleep(random.uniform(*_RETRY_DELAY_SECONDS))

    def _to_http_error(self, error: Exception) -> HttpRefusal:
        match error:
            case HttpRefusal():
                return error
            case errors.InvalidPayload():
                return HttpRefusal(400, str(error), field=error.path)
            case errors.Invalid():
                return HttpRefusal(500, f"the API server refused to store an Incident: {error}")
            case errors.ClusterError():
                return HttpRefusal(503, f"not stored, send it again: {error}")
        seconds = self._settings.deadline_seconds
        return HttpRefusal(503, f"not stored within {seconds:g} s; send it again", close=True)

    async def _authenticate(self, request: Request) -> User | None:
        if self._reviewer is None:
            return None
        scheme, _, token = request.headers.get("authorization", "").partition(" ")
        token = token.strip()
        if scheme.lower() != "bearer" or not token or len(token) > _MAX_TOKEN_LENGTH:
            raise HttpRefusal(
                401,
                "no bearer token; set http_config.authorization in Alertmanager's webhook_configs to the token of a "
                "ServiceAccount that may create incidents.incidentcommander.io",
                close=True,
            )
        user = await self._reviewer.authenticate(token)
        if user is None:
            raise HttpRefusal(401, "the API server does not accept this token; is it expired?", close=True)
        return user

    def _build_error_response(
        self, refusal: HttpRefusal, headers: Mapping[str, str] = MappingProxyType({})
    ) -> Response:
        headers = dict(headers)
        if refusal.status == 503:
            headers["Retry-After"] = str(self._settings.retry_after_seconds)
        if refusal.status == 401:
            headers["WWW-Authenticate"] = "Bearer"
        if refusal.close:
            headers["Connection"] = "close"
        content = {"error": str(refusal)} | ({"field": refusal.field} if refusal.field else {})
        return _build_json_response(content, refusal.status, headers)


class _Application(FastAPI):
    """A FastAPI application that skips middleware for the webhook, where it would double the cost per alert."""

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Dispatch an ASGI request."""
        if scope["type"] == "http" and scope["path"] == ALERTS_PATH and scope["method"] == "POST":
            response = await self.state.gateway.alerts(Request(scope, receive))
            await response(scope, receive, send)
        else:
            await super().__call__(scope, receive, send)


def create_app(
    cluster: Cluster,
    reviewer: ClusterReviewer | None,
    clock: Clock,
    settings: GatewaySettings,
    registry: CollectorRegistry | None = None,
) -> FastAPI:
    """Create the ASGI application. ``app.state.gateway`` is the ``Gateway``.

    Raises ``ConfigurationError`` if authentication is off on a non-loopback address or does not match ``reviewer``.
    """
    settings.check()
    if (reviewer is None) != (settings.authentication is Authentication.NONE):
        raise errors.ConfigurationError(
            f"gateway: authentication is {settings.authentication.value}, and "
            + ("there is no reviewer of tokens" if reviewer is None else "a reviewer of tokens was given")
        )
    gateway = Gateway(cluster, reviewer, clock, settings, GatewayMetrics(registry))
    app = _Application(title="Incident Commander gateway", version="v1", docs_url=None, redoc_url=None)
    app.state.gateway = gateway

    # POST bypasses the router; this route gives other methods a 405.
    app.add_route(ALERTS_PATH, gateway.alerts, methods=["POST"])
    app.add_route(PREDICTIONS_PATH, gateway.predictions, methods=["POST"])
    app.add_route(LIMITS_PATH, gateway.limits, methods=["POST"])
    for path, endpoint in (("/healthz", gateway.healthz), ("/readyz", gateway.readyz), ("/metrics", gateway.metrics)):
        app.add_api_route(path, endpoint, description=endpoint.__doc__, response_class=PlainTextResponse)
    app.add_exception_handler(HTTPException, gateway.reject_unknown_route)
    app.openapi = lambda: describe(app, gateway.alerts.__doc__ or "")  # type: ignore[method-assign]
    return app


def _build_success_response(receipt: Receipt) -> Response:
    alerts = [
        {"fingerprint": alert.fingerprint, "fate": settled.outcome.value, "incident": settled.incident}
        for alert, settled in receipt.alerts
    ]
    content: dict[str, Any] = {"alerts": alerts, "truncatedAlerts": receipt.truncated}
    if receipt.ignored:
        content["left"] = [{"fingerprint": alert.fingerprint, "reason": why.value} for alert, why in receipt.ignored]
    if receipt.unreadable:
        content["unreadable"] = receipt.unreadable
    return _build_json_response(content, 200, {})


def _get_client_address(request: Request) -> str:
    return request.client.host if request.client is not None else "unknown"


def _build_json_response(content: dict[str, Any], status: int, headers: dict[str, str]) -> Response:
    text = json.dumps(content, ensure_ascii=False, separators=(",", ":"))
    return Response(text.encode("utf-8", "replace"), status, headers, "application/json")
