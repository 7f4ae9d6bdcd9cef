"""Assembly of the console process."""

import gc
import os
import signal
import socket
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace
from functools import partial

import structlog
from fastapi import FastAPI
from starlette.types import ASGIApp

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._core.ports import Metrics
from incident_commander._core.ports.investigator import Investigator
from incident_commander._processes.console.identity.connect import connect_console
from incident_commander._processes.console.identity.settings import ConsoleSettings
from incident_commander._processes.console.rest.app import create_app
from incident_commander._processes.console.rest.backend import Backend, Recordings
from incident_commander._processes.console.rest.server import build_server
from incident_commander._processes.gateway.tls import Certificate
from incident_commander._processes.notifier.links import expand_links
from incident_commander.errors import ConfigurationError
from incident_commander.settings import Settings
lazy from incident_commander._adapters.traces import build_traces
lazy from incident_commander._processes.runtime.investigating import (
    LocalInvestigator,
    build_sources,
    load_investigation_models,
)
lazy from incident_commander._processes.runtime.investigator_client import connect_investigator

_log = structlog.get_logger(__name__)


@asynccontextmanager
async def open_cluster_console(
    settings: Settings, host: str, announce: Callable[[str], None], recordings: Recordings
) -> AsyncIterator[FastAPI]:
    """Connect to the cluster and yield the app. ``announce`` receives the path of each link for the user to open."""
    gc.freeze()  # Otherwise each full collection scans all imported modules, which stalls every stream.
    async with AsyncExitStack() as stack:
        metrics = None
        if settings.prometheus_url:
            metrics = PrometheusMetrics.of(settings, settings.prometheus_url)
            stack.push_async_callback(metrics.close)
        login = ConsoleSettings.from_environment(os.environ)
        connection = await stack.enter_async_context(connect_console(settings, login, host, announce))
        if connection.access.mode != "kubeconfig":
            announce("/")
        links = {name: url for name, url in settings.notify_links.items() if name != "Console"}
        backend = Backend(
            connection.access,
            connection.index,
            SystemClock().now,
            metrics,
            settings.namespace,
            recordings,
            links=partial(expand_links, addresses=links),
        )
        if settings.investigator_url or (settings.language_models_file and connection.access.mode == "kubeconfig"):
            backend = replace(backend, investigator=await _connect_investigator(settings, metrics, stack))
        yield create_app(backend, connection.routers, base_path=login.base_path)


async def _connect_investigator(
    settings: Settings, metrics: Metrics | None, stack: AsyncExitStack
) -> Investigator | None:
    """Return the investigator process or, on a workstation, one that runs here."""
    transport = await Transport.connect(settings.kubeconfig, settings.context)
    stack.push_async_callback(transport.close)
    cluster = KubernetesCluster(transport, Identity(user_agent="incident-commander-console"))
    if settings.investigator_url:
        return connect_investigator(settings, cluster, SystemClock())
    if traces := build_traces(settings):
        stack.push_async_callback(traces.close)
    try:
        return LocalInvestigator(load_investigation_models(settings), build_sources(settings, cluster, metrics, traces))
    except ConfigurationError as error:  # An optional feature must not stop the console.
        _log.error("Questions are disabled", problem=str(error))
        return None


async def serve_console(app: ASGIApp, listener: socket.socket, certificate: Certificate | None = None) -> None:
    """Serve until SIGINT or SIGTERM, then return so that the caller can clean up."""
    server = build_server(app, certificate)
    for number in (signal.SIGINT, signal.SIGTERM):
        # uvicorn re-raises the signal after shutdown, which would otherwise kill the process.
        signal.signal(number, server.handle_exit)
    await server.serve([listener])
