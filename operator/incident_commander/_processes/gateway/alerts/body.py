"""Reading a request body within size and time limits, with or without Content-Length."""

import asyncio
from dataclasses import dataclass

from starlette.requests import ClientDisconnect, Request

from incident_commander._processes.gateway.alerts.load_limit import Hold
from incident_commander._processes.gateway.http_error import HttpRefusal

_MAX_READ_FACTOR = 4
"""A body up to this multiple of the limit is read to the end, and the excess alerts are counted.

A client that is still sending when the connection closes never sees the response.
"""
_ALERT_MARKER = b'"startsAt"'
"""Occurs once per alert. Inside a JSON string the quotes would be escaped."""
_SNS_HEADER = "x-amz-sns-message-type"


@dataclass(frozen=True, slots=True)
class Body:
    """A request body. ``alerts`` is the total alert count if the body was truncated, otherwise None."""

    data: bytes
    alerts: int | None = None


async def read_body(request: Request, hold: Hold, *, limit: int, seconds: float) -> Body:
    """Read the body, keeping the first ``limit`` bytes.

    Raises ``HttpRefusal``: 413 if far too large, 408 if too slow, 415 if not JSON, 503 if overloaded.
    """
    try:
        async with asyncio.timeout(seconds):
            return await _read(request, hold, limit)
    except TimeoutError:
        raise HttpRefusal(408, f"the body did not arrive within {seconds:g} s", close=True) from None
    except ClientDisconnect:
        raise HttpRefusal(400, "the connection was closed before the body was complete", close=True) from None


async def _read(request: Request, hold: Hold, limit: int) -> Body:
    content_length = request.headers.get("content-length", "")
    declared = int(content_length[:20]) if content_length.isascii() and content_length.isdigit() else 0
    _check_content_type(request)
    if declared > limit * _MAX_READ_FACTOR:
        raise _build_size_error(limit)
    chunks: list[bytes] = []
    size, alerts, overlap = 0, 0, b""
    async for chunk in request.stream():
        remaining = limit - size
        size += len(chunk)
        if size > limit * _MAX_READ_FACTOR:
            raise _build_size_error(limit)
        if remaining > 0:
            hold(min(len(chunk), remaining))
            chunks.append(chunk[:remaining])
        alerts += (overlap + chunk).count(_ALERT_MARKER)
        overlap = (overlap + chunk)[1 - len(_ALERT_MARKER) :]
    return Body(b"".join(chunks), alerts if size > limit else None)


def _check_content_type(request: Request) -> None:
    media_type = request.headers.get("content-type", "").split(";", 1)[0].strip().lower()
    # SNS sends JSON as text/plain. A cross-site browser request can set neither its header nor a JSON media type.
    if media_type != "application/json" and not media_type.endswith("+json") and _SNS_HEADER not in request.headers:
        detail = f"it is {media_type!r}" if media_type else "there is none"
        raise HttpRefusal(415, f"Content-Type must be application/json; {detail}", close=True)
    encoding = request.headers.get("content-encoding", "identity").strip().lower()
    if encoding != "identity":
        raise HttpRefusal(415, f"Content-Encoding {encoding!r} is not supported; send uncompressed JSON", close=True)


def _build_size_error(limit: int) -> HttpRefusal:
    return HttpRefusal(
        413,
        f"the body is larger than {limit * _MAX_READ_FACTOR} bytes; set max_alerts in Alertmanager's "
        "webhook_configs, or group by "
        "more labels",
        close=True,
    )
