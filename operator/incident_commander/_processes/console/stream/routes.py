"""The stream's transports: a WebSocket for pages, and server-sent events for scripts."""

import asyncio
from collections.abc import Coroutine
from contextlib import suppress
from functools import partial
from typing import Annotated, Any, cast

from fastapi import APIRouter, Query, Request, WebSocket
from pydantic import ValidationError
from starlette.responses import Response
from starlette.types import Receive, Scope, Send
from starlette.websockets import WebSocketDisconnect

from incident_commander._processes.console.rest.backend import Backend, Caller
from incident_commander._processes.console.rest.dependencies import BackendDep, CallerDep
from incident_commander._processes.console.rest.limits import RateLimiter
from incident_commander._processes.console.rest.problems import ApiError, build_problem_response
from incident_commander._processes.console.rest.stream_models import StreamPing, StreamPong, StreamQuery
from incident_commander._processes.console.stream import limits
from incident_commander._processes.console.stream.index import IncidentIndex
from incident_commander._processes.console.stream.subscription import Subscription

UVICORN_OPTIONS: dict[str, Any] = {
    "ws": "websockets-sansio",
    "ws_max_size": limits.MAX_CLIENT_MESSAGE_BYTES,
    # Compression would cost CPU time and a buffer for each client.
    "ws_per_message_deflate": False,
}
_CLOSE_CODES = {401: 4401, 403: 4403, 422: 1008}
_TRY_AGAIN_LATER = 1013
_MAX_CLOSE_REASON_BYTES = 123
_HEARTBEAT_SECONDS = 15.0

router = APIRouter(prefix="/api/v1", tags=["Stream"])


@router.websocket("/ws")
async def stream_websocket(socket: WebSocket, backend: BackendDep) -> None:
    """Stream changes. Refusals are close codes, because browsers hide the status of a failed handshake."""
    with suppress(WebSocketDisconnect, TimeoutError):
        await socket.accept()
        try:
            await _serve_websocket(socket, backend)
        except ApiError as error:
            reason = f"{error.reason}: {error}".encode("ascii", "replace")[:_MAX_CLOSE_REASON_BYTES].decode()
            async with asyncio.timeout(limits.SEND_TIMEOUT_SECONDS):
                await socket.close(_CLOSE_CODES.get(error.status, _TRY_AGAIN_LATER), reason)


@router.get("/events", response_class=Response, responses={200: {"content": {"text/event-stream": {}}}})
async def stream_events(
    query: Annotated[StreamQuery, Query()], request: Request, backend: BackendDep, caller: CallerDep
) -> Response:
    """Stream `StreamMessage` as server-sent events. `Last-Event-ID` resumes; an `error` event ends the stream."""
    cursor = request.headers.get("last-event-id", query.cursor)
    return _EventStream(backend, caller, query.model_copy(update={"cursor": cursor}))


async def _serve_websocket(socket: WebSocket, backend: Backend) -> None:
    authenticate = partial(backend.access.authenticate, socket)
    caller, index = await authenticate(), _get_ready_index(backend)
    if socket.app.state.read_limiter.acquire(caller.name):
        raise ApiError(429, "RateLimited", "too many requests; reconnect later")
    try:
        query = StreamQuery.model_validate(dict(socket.query_params))
    except ValidationError as error:
        problem = error.errors()[0]
        raise ApiError(422, "InvalidRequest", f"{problem['loc'][0]}: {problem['msg']}") from None
    watchdog = limits.SendWatchdog()
    subscription = Subscription(index, authenticate, query, lambda _, text: watchdog.track(socket.send_text(text)))
    with index.slots.hold(caller.name):
        await _run_until_first_exit(_respond_to_pings(socket, backend, watchdog), subscription.run(), watchdog.run())


async def _respond_to_pings(socket: WebSocket, backend: Backend, watchdog: limits.SendWatchdog) -> None:
    limiter = RateLimiter(limits.MAX_PINGS_PER_MINUTE)
    while (message := await socket.receive())["type"] != "websocket.disconnect":
        try:
            ping = StreamPing.model_validate_json(message.get("text") or "")
        except ValidationError:
            raise ApiError(422, "InvalidRequest", 'send only pings, such as {"type":"ping","id":1}') from None
        if limiter.acquire(""):
            raise ApiError(429, "RateLimited", f"more than {limiter.per_minute} pings per minute")
        await watchdog.track(socket.send_text(_format_pong(backend, ping.id)))


class _EventStream(Response):
    """A response that sends a subscription's messages until the client disconnects."""

    def __init__(self, backend: Backend, caller: Caller, query: StreamQuery) -> None:
        super().__init__()
        self._backend, self._caller, self._query = backend, caller, query

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        watchdog = limits.SendWatchdog()

        async def write(text: str, more: bool = True) -> None:
            await watchdog.track(send({"type": "http.response.body", "body": text.encode(), "more_body": more}))

        async def send_heartbeats() -> None:
            while True:
                await asyncio.sleep(_HEARTBEAT_SECONDS)
                await write(f"data: {_format_pong(self._backend, 0)}\n\n")

        async def wait_for_disconnect() -> None:
            while (await receive())["type"] != "http.disconnect":
                pass

        index, authenticate = (
            _get_ready_index(self._backend),
            partial(self._backend.access.authenticate, Request(scope)),
        )
        subscription = Subscription(
            index, authenticate, self._query, lambda cursor, text: write(f"id: {cursor}\ndata: {text}\n\n")
        )
        with index.slots.hold(self._caller.name):
            headers = [(b"content-type", b"text/event-stream"), (b"x-accel-buffering", b"no")]
            await send({"type": "http.response.start", "status": 200, "headers": headers})
            try:
                await _run_until_first_exit(
                    wait_for_disconnect(), subscription.run(), send_heartbeats(), watchdog.run()
                )
            except ApiError as error:
                problem = bytes(build_problem_response(error).body).decode()
                with suppress(TimeoutError):
                    async with asyncio.timeout(limits.SEND_TIMEOUT_SECONDS):
                        await write(f"event: error\ndata: {problem}\n\n", more=False)


def _get_ready_index(backend: Backend) -> IncidentIndex:
    index = cast(IncidentIndex, backend.index)
    index.require_ready()
    return index


def _format_pong(backend: Backend, ping_id: int) -> str:
    return StreamPong(id=ping_id, now=backend.now(), stale=not backend.index.is_ready).model_dump_json()


async def _run_until_first_exit(*coroutines: Coroutine[Any, Any, None]) -> None:
    """Run the coroutines until one returns or raises. If several do, the first argument's result applies."""
    tasks = [asyncio.create_task(coroutine) for coroutine in coroutines]
    try:
        await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        next(task for task in tasks if task.done()).result()
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
