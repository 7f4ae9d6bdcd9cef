"""The read-only watch that feeds the index."""

import asyncio
from collections.abc import Callable, Sequence
from functools import partial

import structlog

from incident_commander._adapters.kubernetes.following import WatchEventType, follow
from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._processes.console.stream.index import IncidentIndex, Key, get_key
from incident_commander.api.kinds import INCIDENT
from incident_commander.errors import ClusterError

_RETRY_SECONDS = 5.0
_log = structlog.get_logger(__name__)


async def watch_incidents(
    index: IncidentIndex, transport: Transport, identity: Identity, namespaces: Sequence[str]
) -> None:
    """Keep the index up to date until cancelled. Without namespaces, one watch covers the cluster."""
    connected: dict[str | None, bool] = dict.fromkeys(namespaces, False) if namespaces else {None: False}

    def set_connected(namespace: str | None, is_connected: bool) -> None:
        if connected[namespace] and not is_connected:
            _log.warning("Incident watch is disconnected; retrying", namespace=namespace)
        connected[namespace] = is_connected
        index.is_ready = all(connected.values())

    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(index.run())
        for namespace in connected:
            tasks.create_task(_watch(index, transport, identity, namespace, partial(set_connected, namespace)))


async def _watch(
    index: IncidentIndex,
    transport: Transport,
    identity: Identity,
    namespace: str | None,
    on_connection: Callable[[bool], None],
) -> None:
    while True:
        listed: set[Key] = set()
        events = follow(transport, identity, INCIDENT, namespace=namespace, on_connection=on_connection)
        try:
            async for event_type, objects in events:
                if event_type is WatchEventType.LISTED:
                    listed.update(map(get_key, objects))
                elif event_type is WatchEventType.ALL_LISTED:
                    index.retain(listed, namespace)
                    listed.clear()
                for obj in objects:
                    (index.remove if event_type is WatchEventType.DELETED else index.upsert)(obj)
        except ClusterError as error:
            _log.warning("Cannot list or watch Incidents; retrying", namespace=namespace, error=str(error))
        except Exception:  # noqa: BLE001 a dead watch would freeze every page
            _log.exception("Incident watch failed; restarting", namespace=namespace)
        on_connection(False)
        await asyncio.sleep(_RETRY_SECONDS)
