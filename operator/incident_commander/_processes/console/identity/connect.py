"""The console's connections to the cluster, for the configured identity mode."""

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass

import structlog
from fastapi import APIRouter

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.kubernetes.kubeconfig import Kubeconfig, find_kubeconfig
from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._processes.console.identity.access import CONSOLE_IDENTITY, KubeconfigAccess, SharedAccess
from incident_commander._processes.console.identity.routes import router as session_router
from incident_commander._processes.console.identity.settings import CONSOLE_PREFIX, ConsoleSettings, build_setting_error
from incident_commander._processes.console.rest.backend import Access
from incident_commander._processes.console.stream.index import IncidentIndex
from incident_commander._processes.console.stream.routes import router as stream_router
from incident_commander._processes.console.stream.watch import watch_incidents
from incident_commander.api.kinds import INCIDENT
from incident_commander.errors import ConfigurationError, Forbidden
from incident_commander.settings import Settings

ROUTERS = (session_router, stream_router)
_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class ConsoleConnection:
    """The parts of the console that depend on the identity mode."""

    access: Access
    index: IncidentIndex
    routers: Sequence[APIRouter] = ROUTERS


@asynccontextmanager
async def connect_console(
    settings: Settings, console: ConsoleSettings, host: str, announce: Callable[[str], None]
) -> AsyncIterator[ConsoleConnection]:
    """Connect and start the watch. ``announce`` receives login paths. Raises ``ConfigurationError``."""
    console.check(host)
    async with AsyncExitStack() as stack:
        transport = await Transport.connect(settings.kubeconfig, settings.context)
        stack.push_async_callback(transport.close)
        namespaces = console.namespaces
        access: Access
        if console.auth == "kubeconfig":
            namespaces = await _choose_namespaces(transport, settings, namespaces)
            access = KubeconfigAccess(console, SystemClock(), KubernetesCluster(transport, CONSOLE_IDENTITY), announce)
        else:
            token_transport = transport.without_credentials()
            stack.push_async_callback(token_transport.close)

            def create_client(identity: Identity) -> KubernetesCluster:
                return KubernetesCluster(transport if identity.token is None else token_transport, identity)

            access = SharedAccess(console, SystemClock(), create_client, settings.namespace)
        index = IncidentIndex(access)
        watch = asyncio.create_task(watch_incidents(index, transport, CONSOLE_IDENTITY, namespaces))
        try:
            yield ConsoleConnection(access, index)
        finally:
            watch.cancel()
            await asyncio.wait([watch])


async def _choose_namespaces(transport: Transport, settings: Settings, listed: tuple[str, ...]) -> tuple[str, ...]:
    """Return the namespaces to watch: the listed ones, else all (empty) if permitted, else the context's."""
    path = find_kubeconfig(settings.kubeconfig, settings.context)
    if path is None:
        raise build_setting_error(
            "auth", "is kubeconfig, which would decide as the pod's ServiceAccount; set it to token"
        )
    if not listed and await _may_list(transport, None):
        return ()
    kubeconfig = Kubeconfig.read(path)
    context = kubeconfig.contexts[kubeconfig.context_name(settings.context)]
    namespaces = listed or (str(context.get("namespace") or "default"),)
    for namespace in namespaces:
        if not await _may_list(transport, namespace):
            raise ConfigurationError(
                f"you have no permission to list Incidents in namespace {namespace}; set {CONSOLE_PREFIX}NAMESPACES to "
                "your namespaces, or ask for a RoleBinding to ClusterRole incident-viewer"
            )
    _log.info("Showing only some namespaces", namespaces=namespaces, setting=f"{CONSOLE_PREFIX}NAMESPACES")
    return namespaces


async def _may_list(transport: Transport, namespace: str | None) -> bool:
    try:
        await transport.read(CONSOLE_IDENTITY, INCIDENT.path(namespace), {"limit": 1})
    except Forbidden as error:
        if error.status != 403:
            raise
        return False
    return True
