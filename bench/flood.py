"""An open-loop load generator: sends alerts on schedule without waiting for earlier responses."""

import asyncio
import contextlib
import json
import random
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

_CONNECTIONS = 512
"""One in-flight POST per connection, which covers 512 ms at 1,000 POSTs per second."""
_INITIAL_BACKOFF_SECONDS, _BACKOFF_FACTOR, _JITTER, _MAX_BACKOFF_SECONDS = 0.5, 1.5, 0.5, 60.0
"""Alertmanager's retry backoff in seconds (notify.RetryStage uses the cenkalti/backoff defaults)."""
STARTS_AT = "2026-01-31T12:00:00Z"


@dataclass(frozen=True, slots=True)
class Shape:
    """One kind of storm: ``alerts_per_post`` alerts in each POST, about ``targets`` Deployments of some namespaces.

    ``distinct`` False: the same alerts over and over, as Alertmanager repeats a group.
    """

    name: str
    alerts_per_post: int
    targets: int
    namespaces: int
    distinct: bool = True

    def alerts(self, post: int) -> Iterator[dict[str, Any]]:
        """Yield the alerts of the n-th POST."""
        for place in range(self.alerts_per_post):
            number = post * self.alerts_per_post + place
            yield self.alert(number if self.distinct else number % (self.targets * 10))

    def alert(self, number: int) -> dict[str, Any]:
        """Build an alert in kube-prometheus format."""
        target = number % self.targets
        return {
            "status": "firing",
            "labels": {
                "alertname": "KubePodCrashLooping",
                "namespace": f"{self.name}-{target % self.namespaces}",
                "deployment": f"d{target}",
                "severity": "warning",
                "replica": str(number),
            },
            "annotations": {
                "summary": "Pod is crash looping.",
                "description": f"Pod {number} has been in waiting state (CrashLoopBackOff) for longer than 15 minutes.",
            },
            "startsAt": STARTS_AT,
            "endsAt": "0001-01-01T00:00:00Z",
            "generatorURL": "http://prometheus:9090/graph?g0.expr=kube_pod_container_status_waiting_reason&g0.tab=1",
            "fingerprint": f"{number:016x}",
        }


@dataclass(slots=True)
class Tally:
    """Load results. Latency is in seconds from a POST's scheduled time to its 200 response, including retries."""

    latencies: list[float] = field(default_factory=list)
    acknowledged: set[str] = field(default_factory=set)
    """Fingerprints of alerts that received a 200 response."""
    refused: dict[str, int] = field(default_factory=dict)
    """Alerts in failed attempts, by HTTP status; ``none`` if the connection closed."""
    sent: int = 0
    """Alerts sent, excluding retries."""
    sent_again: int = 0
    """Alerts retried after an attempt without a response, which may already have been stored."""


async def flood(shape: Shape, port: int, token: str, *, alerts_per_second: int, seconds: int) -> Tally:
    """Send a storm to a loopback port and return once every alert is acknowledged.

    Latency includes time queued behind a slow gateway. Failed requests are retried as Alertmanager retries them.
    """
    tally = Tally()
    due: asyncio.Queue[tuple[float, int] | None] = asyncio.Queue()
    senders = [asyncio.create_task(_Sender(shape, port, token, tally).work(due)) for _ in range(_CONNECTIONS)]
    started = time.perf_counter()
    for number in range(alerts_per_second // shape.alerts_per_post * seconds):
        at = started + number * shape.alerts_per_post / alerts_per_second
        if (early := at - time.perf_counter()) > 0.001:
            await asyncio.sleep(early)
        due.put_nowait((at, number))
    for _ in senders:
        due.put_nowait(None)
    await asyncio.gather(*senders)
    return tally


class _Sender:
    """Sends queued POSTs over one lazily opened keep-alive connection."""

    def __init__(self, shape: Shape, port: int, token: str, tally: Tally) -> None:
        self._shape = shape
        self._port = port
        self._head = (
            f"POST /api/v1/alerts HTTP/1.1\r\nHost: gateway\r\nAuthorization: Bearer {token}\r\n"
            "Content-Type: application/json\r\nContent-Length: "
        )
        self._tally = tally
        self._connection: _Connection | None = None

    async def work(self, due: asyncio.Queue[tuple[float, int] | None]) -> None:
        """Send POSTs until the queue yields None."""
        while (job := await due.get()) is not None:
            at, number = job
            alerts = list(self._shape.alerts(number))
            body = json.dumps({"version": "4", "groupKey": f"{{}}:{{{self._shape.name}}}", "alerts": alerts})
            await self._deliver(f"{self._head}{len(body)}\r\n\r\n{body}".encode(), len(alerts))
            self._tally.latencies.append(time.perf_counter() - at)
            self._tally.acknowledged.update(alert["fingerprint"] for alert in alerts)
            self._tally.sent += len(alerts)
        if self._connection is not None:
            self._connection.close()

    async def _deliver(self, request: bytes, alerts: int) -> None:
        pause = _INITIAL_BACKOFF_SECONDS
        while (status := await self._try(request)) != "200":
            self._tally.refused[status] = self._tally.refused.get(status, 0) + alerts
            if status == "none":
                self._tally.sent_again += alerts
            await asyncio.sleep(pause * random.uniform(1 - _JITTER, 1 + _JITTER))
            pause = min(pause * _BACKOFF_FACTOR, _MAX_BACKOFF_SECONDS)

    async def _try(self, request: bytes) -> str:
        """Send a request and return its status, or ``none`` without a response."""
        reused = self._connection is not None
        with contextlib.suppress(ConnectionError):
            connection = self._connection or await self._connect()
            try:
                return await connection.ask(request)
            finally:
                self._connection = None if connection.ended else connection
        # The server may close an idle connection just as it is reused. Retry on a new one, as HTTP clients do.
        return await self._try(request) if reused else "none"

    async def _connect(self) -> _Connection:
        _, connection = await asyncio.get_running_loop().create_connection(_Connection, "127.0.0.1", self._port)
        return connection


class _Connection(asyncio.Protocol):
    """A minimal HTTP client. It relies on the gateway always sending Content-Length."""

    def __init__(self) -> None:
        self.ended = False
        """Whether no further request can be sent."""
        self._received = b""
        self._answer: asyncio.Future[str] | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport

    def connection_lost(self, exc: Exception | None) -> None:
        self.ended = True
        if self._answer is not None and not self._answer.done():
            self._answer.set_exception(ConnectionResetError("no answer"))

    def data_received(self, data: bytes) -> None:
        self._received += data
        head, end, body = self._received.partition(b"\r\n\r\n")
        if not end or self._answer is None or self._answer.done():
            return
        told = head.lower()
        if len(body) >= int(told.split(b"content-length:", 1)[1].split(b"\r\n", 1)[0]):
            self._received = b""
            if b"connection: close" in told:
                self.close()
            self._answer.set_result(head[9:12].decode())

    async def ask(self, request: bytes) -> str:
        """Send a request and return its status. Raises ConnectionError without a response."""
        if self.ended:
            raise ConnectionResetError("closed")
        self._answer = asyncio.get_running_loop().create_future()
        self._transport.write(request)
        return await self._answer

    def close(self) -> None:
        """Close the connection."""
        self.ended = True
        self._transport.close()
