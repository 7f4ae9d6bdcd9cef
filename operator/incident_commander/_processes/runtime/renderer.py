"""The renderer process. It never connects to the API server."""

from collections.abc import Sequence

import structlog
from aiohttp import web

from incident_commander._adapters.renderer.confine import has_landlock
from incident_commander._adapters.renderer.local import LocalRenderer, find_tools
from incident_commander._processes.gateway.renderer import build_renderer_app
from incident_commander._processes.runtime.log_setup import configure
from incident_commander.errors import ConfigurationError
from incident_commander.log_level import LogLevel
from incident_commander.settings import Address


def serve_renderer(bind: str, sources: Sequence[str]) -> None:
    """Serve until SIGTERM or SIGINT. Raises ``ConfigurationError``."""
    address = Address.parse(bind, "RENDERER_BIND")
    if (tools := find_tools()) is None:
        raise ConfigurationError(
            "no directory on PATH has both helm and kustomize; install them or use the renderer image"
        )
    app = build_renderer_app(LocalRenderer(tools, sources))
    configure(LogLevel.INFO)
    structlog.get_logger(__name__).info("Starting", sources=sources, landlock=has_landlock())
    try:
        web.run_app(app, host=address.host, port=address.port, print=None, access_log=None, handler_cancellation=True)
    except OSError as error:
        raise ConfigurationError(f"cannot listen on {bind} ({error.strerror}); choose another --bind") from error
