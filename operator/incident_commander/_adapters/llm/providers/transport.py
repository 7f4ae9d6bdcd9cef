"""The HTTP transport under the client libraries."""

import httpx2

from incident_commander._adapters.llm.priced import MAX_RESPONSE_BYTES
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.trust import load_shared_tls

_TELEMETRY_HEADERS = ("x-stainless-", "x-goog-api-client")
"""Prefixes of the headers in which the client libraries describe the machine."""


class BoundedTransport(httpx2.AsyncHTTPTransport):
    """A transport that limits the size of a response, and records its status for the accounting."""

    def __init__(self, url: str) -> None:
        super().__init__(verify=load_shared_tls(), proxy=environment_proxy(url))
        self.status, self.failure = 0, ""
        self.is_too_large = False

    async def handle_async_request(self, request: httpx2.Request) -> httpx2.Response:
        """Send a request without telemetry headers, and return the whole decompressed response."""
        headers = [(name, value) for name, value in request.headers.items() if not name.startswith(_TELEMETRY_HEADERS)]
        request = httpx2.Request(
            request.method, request.url, headers=headers, stream=request.stream, extensions=request.extensions
        )
        try:
            response = await super().handle_async_request(request)
        except httpx2.TransportError as error:
            self.failure = f"{type(error).__name__}: {error}"  # A client library may report only "Connection error."
            raise
        self.status, content = response.status_code, bytearray()
        try:
            async for part in response.aiter_bytes():
                content += part
                if len(content) > MAX_RESPONSE_BYTES:
                    self.is_too_large = True
                    raise httpx2.ReadError("the response is too large")
        finally:
            await response.aclose()
        for name in ("content-encoding", "content-length", "transfer-encoding"):
            response.headers.pop(name, None)
        return httpx2.Response(self.status, headers=response.headers, content=bytes(content))
