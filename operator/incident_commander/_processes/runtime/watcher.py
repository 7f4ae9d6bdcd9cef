"""A read-only Kopf watch that passes Incident events to the components.

Only ``on.event`` is used: other handlers would leave annotations and finalizers on Incidents, and an uninstalled
operator must never leave one stuck.
"""

import asyncio
import contextlib
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus
from typing import Any, Protocol, cast

import aiohttp
import kopf
import structlog

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import open_session
from incident_commander._core.ports import Object
from incident_commander._core.ports.cluster import PAGE
from incident_commander._processes.runtime.backlog import PHASES, Backlog
from incident_commander._processes.runtime.predicates import ChangeFilter, Interest
from incident_commander._processes.runtime.workqueue import Key, WorkQueue
from incident_commander.api.incident import Phase
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.names import EVENT_COMPONENT, GROUP, LABEL_ARCHIVED, NOT_ARCHIVED

WATCH_SECONDS = 300
"""The server-side watch timeout, after which the watch resumes. The API server requires whole seconds."""
RESYNC_SECONDS = 60.0
"""The resync interval, at which all open Incidents are requeued."""
FIRST_PAUSE_SECONDS, MAX_BACKOFF_SECONDS = 1.0, 30.0
WATCH_RETRY_SECONDS = 5.0
"""The retry interval while a watch cannot be started."""
WATCH_STALL_SECONDS = 60.0
"""The watch is stalled after this long with no request or open response.

Kopf backs off for up to 21 s between requests (``NetworkingSettings.error_backoffs``).
"""
OPEN = ",".join(f"status.phase!={phase}" for phase in Phase if phase.terminal)
"""Custom resources can be selected by their fields since Kubernetes 1.31 (KEP-4358); before, that is a bad request."""
_NO_BACKLOG = ",".join(f"status.phase!={phase}" for phase in PHASES)

MAX_CACHED_EVENTS = 32
"""The most queued Incidents whose watch event is cached to save a GET."""

_REQUEST_SECONDS, _CONNECT_SECONDS = 30.0, 5.0
"""Timeouts of Kopf's discovery and list requests. Kopf's default is five minutes."""

_Send = Callable[[aiohttp.ClientRequest], Awaitable[aiohttp.ClientResponse]]

_log = structlog.get_logger(__name__)


class WatchLiveness:
    """A stall detector based on HTTP activity, needed because Kopf does not restart a cancelled watcher."""

    def __init__(self) -> None:
        self._last = 0.0
        self._response: aiohttp.ClientResponse | None = None

    def record_request(self, now: float) -> None:
        """Record when a list or watch request was sent to the API server, to detect a stalled watch."""
        self._last = now

    def record_response(self, response: aiohttp.ClientResponse) -> None:
        """Record the API server's response, which stays open for minutes during a watch, to detect a stall."""
        self._response = response

    def lost(self, now: float) -> bool:
        """Return True if the watch has stalled."""
        if self._response is not None and not self._response.closed:
            self._last = now
        return now - self._last > WATCH_STALL_SECONDS


class Listener(Protocol):
    """A receiver of Incident watch events."""

    def begin(self) -> None:
        """Start a relist. Incidents missing from it were deleted or archived."""
        ...

    def saw(self, event_type: str | None, body: Mapping[str, Any]) -> None:
        """Handle a watch event. ``event_type`` is None for the initial list."""
        ...

    def look_again(self) -> None:
        """Handle the periodic resync."""
        ...


class Subscriber:
    """A listener that queues a component's Incidents on relevant changes and on each resync.

    With ``cache_objects``, it also caches each event's object until the reconcile.
    """

    def __init__(self, queue: WorkQueue, interest: Interest, *, cache_objects: bool = False) -> None:
        self.queue = queue
        self._filter = ChangeFilter(interest)
        self._open: set[Key] = set()
        self._max_cached = MAX_CACHED_EVENTS if cache_objects else 0
        self._cached: OrderedDict[Key, Object] = OrderedDict()

    def begin(self) -> None:
        """Clear the tracked Incidents at the start of a relist."""
        self._open.clear()
        self._cached.clear()

    def saw(self, event_type: str | None, body: Mapping[str, Any]) -> None:
        """Queue the Incident if it changed in a relevant way. ``event_type`` is None for the initial list."""
        meta = body.get("metadata") or {}
        key = Key(str(meta.get("namespace")), str(meta.get("name")))
        if event_type == "DELETED":  # or became terminal in a filtered watch, and may reopen
            self._filter.discard(body)
        changed = event_type != "DELETED" and self._filter.detect_change(body)
        is_dormant = not changed and LABEL_ARCHIVED in (meta.get("labels") or {})
        if event_type == "DELETED" or is_dormant or not self._filter.is_relevant(body):
            self._open.discard(key)
            self._cached.pop(key, None)
            return
        self._open.add(key)
        if changed or key in self._cached:
            self._cached[key] = dict(body)
            if len(self._cached) > self._max_cached:
                self._cached.popitem(last=False)
        if changed:
            self.queue.add(key)

    def pop_cached(self, key: Key) -> Object | None:
        """Remove and return the Incident cached from its latest watch event, if any."""
        return self._cached.pop(key, None)

    def look_again(self) -> None:
        """Put every open Incident into the queue."""
        for key in self._open:
            self.queue.add(key)


async def watch(
    transport: Transport,
    listeners: Sequence[Listener],
    *,
    stop: asyncio.Event,
    ready: asyncio.Event,
    find_problem: Callable[[], Awaitable[str]],
    signals: Callable[[], None] = lambda: None,
    only_open: bool = False,
) -> None:
    """Pass Incident events to the listeners until ``stop`` is set, restarting the watch with backoff.

    Kopf exits on an error event in the watch, such as an etcd leader change, and watches nothing if it cannot resolve
    the resource. ``ready`` is set only while the watch runs. ``find_problem`` returns why it cannot start, or an empty
    string. ``signals`` reinstalls the handlers that Kopf replaces, so that shutdown does not wait seconds for Kopf.
    ``only_open`` filters out terminal Incidents on the server.
    """
    resync = asyncio.create_task(_resync_periodically(listeners))
    clock, pause = asyncio.get_running_loop().time, FIRST_PAUSE_SECONDS
    try:
        while not stop.is_set():
            await _wait_until_watchable(find_problem, stop)
            if stop.is_set():
                return
            began = clock()
            reason = await _run_kopf(transport, listeners, stop, ready, signals, only_open)
            if stop.is_set():
                return
            ready.clear()
            pause = FIRST_PAUSE_SECONDS if clock() - began > MAX_BACKOFF_SECONDS else pause
            _log.error("Incident watch ended; restarting", reason=reason, again_in_seconds=pause)
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(stop.wait(), pause)
            pause = min(2 * pause, MAX_BACKOFF_SECONDS)
    finally:
        resync.cancel()
        await asyncio.wait({resync})


async def _wait_until_watchable(check: Callable[[], Awaitable[str]], stop: asyncio.Event) -> None:
    """Wait until a watch is possible or ``stop`` is set. Log each new problem once, and the recovery."""
    logged = ""
    while (problem := await check()) and not stop.is_set():
        if problem != logged:
            _log.error("Incidents cannot be watched; trying again", reason=problem, every_seconds=WATCH_RETRY_SECONDS)
        logged = problem
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(stop.wait(), WATCH_RETRY_SECONDS)
    if logged and not problem:
        _log.info("Incidents can be watched again")


async def _run_kopf(
    transport: Transport,
    listeners: Sequence[Listener],
    stop: asyncio.Event,
    ready: asyncio.Event,
    signals: Callable[[], None],
    only_open: bool,
) -> str:
    """Run Kopf until it exits or stalls, and return the reason."""
    registry = kopf.OperatorRegistry()
    connections: list[_Connection] = []
    liveness = WatchLiveness()

    def dispatch(event_type: str | None, body: Mapping[str, Any]) -> None:
        for listener in listeners:
            listener.saw(event_type, body)

    backlog = Backlog(KubernetesCluster(transport, Identity()), partial(dispatch, None))

    def listing() -> None:
        backlog.end()
        for listener in listeners:
            listener.begin()

    @kopf.on.login(registry=registry)
    async def login(**_: Any) -> kopf.AiohttpSession:
        connections.append(await connection_info(transport, listing, liveness, only_open=only_open, rest=backlog.begin))
        return connections[-1]

    @kopf.on.event(INCIDENT.group, INCIDENT.version, INCIDENT.plural, registry=registry)
    async def incident(event: Mapping[str, Any], **_: Any) -> None:
        if event["type"] is not None:
            backlog.mark_delivered(event["object"])
        dispatch(event["type"], event["object"])

    tasks = await kopf.spawn_tasks(
        registry=registry,
        settings=build_kopf_settings(),
        # Kopf would name itself after the user, and a container's user has no name.
        identity=cast(Any, EVENT_COMPONENT),
        standalone=True,
        clusterwide=True,
        stop_flag=stop,
        ready_flag=ready,
    )
    signals()
    running = asyncio.create_task(kopf.run_tasks(tasks, ignored=_AllTasks()), name="kopf")
    stalled = asyncio.create_task(_wait_for_stall(liveness, ready))
    try:
        await asyncio.wait({running, stalled}, return_when=asyncio.FIRST_COMPLETED)
        if not running.done():
            return "the watch stalled"
        error = running.exception()
        return f"{type(error).__name__}: {error}" if error is not None else "Kopf exited unexpectedly"
    finally:
        for task in (running, stalled):
            task.cancel()
        await asyncio.gather(running, stalled, return_exceptions=True)
        backlog.end()
        for connection in connections:
            await connection.aiohttp_session.close()


class _AllTasks(Collection[Any]):
    """A collection that contains every task. On exit, Kopf cancels all newer tasks that it is not set to ignore."""

    def __contains__(self, task: object) -> bool:
        return True

    def __iter__(self) -> Iterator[Any]:
        return iter(())

    def __len__(self) -> int:
        return 0


async def _wait_for_stall(liveness: WatchLiveness, ready: asyncio.Event) -> None:
    await ready.wait()
    liveness.record_request(asyncio.get_running_loop().time())
    while True:
        await asyncio.sleep(WATCH_STALL_SECONDS / 10)
        if liveness.lost(asyncio.get_running_loop().time()):
            return


def build_kopf_settings() -> kopf.OperatorSettings:
    """Return Kopf settings for a read-only watch."""
    config = kopf.OperatorSettings()
    config.posting.enabled = False
    config.posting.reporting_component = EVENT_COMPONENT
    config.scanning.disabled = True
    config.watching.server_timeout = WATCH_SECONDS
    config.networking.request_timeout = _REQUEST_SECONDS
    config.networking.connect_timeout = config.watching.connect_timeout = _CONNECT_SECONDS
    config.watching.chunk_size = PAGE
    config.queueing.exit_timeout = 0.5
    # Kopf holds each Incident's last event until this timeout, so a long one would keep the whole list in memory.
    config.queueing.idle_timeout = 0.05
    config.process.ultimate_exiting_timeout = None
    # Unused with on.event handlers, but set anyway because all Kopf operators share the default names.
    config.persistence.finalizer = f"{GROUP}/kopf"
    config.persistence.progress_storage = kopf.AnnotationsProgressStorage(prefix=GROUP)
    config.persistence.diffbase_storage = _NullDiffBase()
    return config


class _NullDiffBase(kopf.DiffBaseStorage):
    """A no-op diff base. Kopf otherwise copies every event's object for diffs that ``on.event`` does not use."""

    def build(self, **_: Any) -> kopf.BodyEssence:
        return cast(kopf.BodyEssence, {})

    def fetch(self, **_: Any) -> None:
        return None

    def store(self, **_: Any) -> None:
        return None


@dataclass(frozen=True, kw_only=True)
class _Connection(kopf.AiohttpSession):
    """A Kopf session with the transport's TLS settings.

    Equality uses the credentials, so rejected ones stay rejected.
    """

    authorization: str = field(repr=False)
    aiohttp_session: aiohttp.ClientSession = field(compare=False, repr=False)


async def connection_info(
    transport: Transport,
    listing: Callable[[], None] = lambda: None,
    watch_liveness: WatchLiveness | None = None,
    *,
    only_open: bool = False,
    rest: Callable[[], None] = lambda: None,
) -> _Connection:
    """Build a Kopf session from the transport's credentials. Kopf calls this again if they are rejected.

    Archived Incidents are excluded from lists but not from the watch, which must see undo requests; Kopf's own
    selectors would apply to both. ``listing`` is called when a list starts, and ``rest`` if that list also excludes the
    backlog.
    """
    credentials = await transport.credentials()
    liveness = watch_liveness or WatchLiveness()

    async def select(request: aiohttp.ClientRequest, send: _Send) -> aiohttp.ClientResponse:
        """Add label and field selectors to Kopf's Incident requests, and track them for stall detection."""
        query = request.url.query
        if not request.url.path.endswith(f"/{INCIDENT.plural}"):
            return await send(request)
        is_list = "watch" not in query
        is_first_page = is_list and "continue" not in query
        if is_first_page:
            listing()
        if is_list:
            request.url = request.url.update_query(labelSelector=NOT_ARCHIVED)
        liveness.record_request(asyncio.get_running_loop().time())
        selector = OPEN if only_open else _NO_BACKLOG if is_list else ""
        response = await (_send_with_selector(request, send, selector) if selector else send(request))
        liveness.record_response(response)
        if is_first_page and response.ok and request.url.query.get("fieldSelector") == _NO_BACKLOG:
            rest()
        return response

    session = open_session(
        aiohttp.ClientTimeout(total=_REQUEST_SECONDS, sock_connect=_CONNECT_SECONDS),
        tls=credentials.tls,
        max_connections=0,
        headers={"Authorization": credentials.authorization} if credentials.authorization else {},
        proxy=credentials.proxy or environment_proxy(credentials.server),
        middlewares=(select,),
    )
    return _Connection(server=credentials.server, authorization=credentials.authorization, aiohttp_session=session)


async def _send_with_selector(request: aiohttp.ClientRequest, send: _Send, selector: str) -> aiohttp.ClientResponse:
    """Send the request with a field selector, and retry without it if the server does not support it."""
    unfiltered_url = request.url
    request.url = unfiltered_url.update_query(fieldSelector=selector)
    response = await send(request)
    if response.status != HTTPStatus.BAD_REQUEST:
        return response
    response.release()
    request.url = unfiltered_url
    return await send(request)


async def _resync_periodically(listeners: Sequence[Listener]) -> None:
    while True:
        await asyncio.sleep(RESYNC_SECONDS)
        for listener in listeners:
            listener.look_again()
