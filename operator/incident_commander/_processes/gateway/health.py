"""Liveness, readiness and metrics of a process, over HTTP."""

from collections.abc import Awaitable, Callable, Sequence

from aiohttp import web
from prometheus_client import CONTENT_TYPE_LATEST, CollectorRegistry, generate_latest

from incident_commander.errors import ConfigurationError
from incident_commander.settings import Address

Probe = Callable[[], str]
"""Returns an error message, or an empty string if healthy."""
AsyncProbe = Callable[[], Awaitable[str]]
"""An asynchronous ``Probe``."""


class HealthServer:
    """The server for ``/healthz``, ``/readyz`` and ``/metrics``.

    ``before_scrape`` refreshes the metrics that are computed on demand.
    """

    def __init__(
        self,
        address: Address,
        registry: CollectorRegistry,
        alive: Probe,
        ready: AsyncProbe,
        *,
        before_scrape: Callable[[], None] | None = None,
        routes: Sequence[web.RouteDef] = (),
    ) -> None:
        self._routes = routes
        self._address = address
        self._registry = registry
        self._alive = alive
        self._ready = ready
        self._before_scrape = before_scrape
        self._runner: web.AppRunner | None = None

    async def start(self) -> None:
        """Start listening. Raises ``ConfigurationError`` if the address cannot be bound."""
        app = web.Application()
        app.add_routes(self._routes)
        app.router.add_get("/healthz", self._healthz)
        app.router.add_get("/readyz", self._readyz)
        app.router.add_get("/metrics", self._metrics)
        self._runner = web.AppRunner(app, access_log=None)
        await self._runner.setup()
        address = self._address
        try:
            await web.TCPSite(self._runner, address.host, address.port).start()
        except OSError as error:
            await self._runner.cleanup()
            raise ConfigurationError(
                f"INCIDENT_COMMANDER_HEALTH_BIND: cannot listen on {address.host}:{address.port} ({error.strerror}); "
                "choose another port, for example 127.0.0.1:8082"
            ) from error

    async def stop(self) -> None:
        """Stop listening."""
        if self._runner is not None:
            await self._runner.cleanup()

    async def _healthz(self, _: web.Request) -> web.Response:
        return _build_probe_response(self._alive())

    async def _readyz(self, _: web.Request) -> web.Response:
        return _build_probe_response(await self._ready())

    async def _metrics(self, _: web.Request) -> web.Response:
        if self._before_scrape is not None:
            self._before_scrape()
        return web.Response(body=generate_latest(self._registry), headers={"Content-Type": CONTENT_TYPE_LATEST})


def _build_probe_response(problem: str) -> web.Response:
    return web.Response(text=(problem or "ok") + "\n", status=503 if problem else 200)
