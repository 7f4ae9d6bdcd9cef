"""Requests to an OpenAI-compatible embedding server, which need no client library."""

from collections.abc import Mapping

import aiohttp

from incident_commander._adapters.destinations.http import parse_retry_after
from incident_commander._adapters.llm.failures import classify_error, quote_error
from incident_commander._adapters.llm.priced import (
    read_api_key,
)
from incident_commander._adapters.options import parse_address, read_secret, require_option
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import open_session
from incident_commander._core.ports import Options
from incident_commander.errors import NotAnswered

_MAX_RESPONSE_BYTES = 8 * 1024 * 1024
SERVER = {
    "url": "the API's address, for example http://ollama.models:11434/v1",
    "apiKeyFile": "file containing the API key, if required; read for each request",
}


class Refused(NotAnswered):
    """The server returned an error status."""

    def __init__(self, host: str | None, status: int, message: str, retry_after: float | None = None) -> None:
        super().__init__(
            f"{host} returned {status}: {message}", failure=classify_error(status, message), retry_after=retry_after
        )
        self.status = status


async def post_embedding_request(options: Options, body: Mapping[str, object], seconds: float) -> bytes:
    """POST JSON and return the response body. Raises ``NotAnswered`` on failure or timeout."""
    base = parse_address(options["url"])
    url = base.with_path(f"{base.raw_path.rstrip('/')}/embeddings", encoded=True, keep_query=True)
    key = read_api_key(options)
    headers = {"Authorization": f"Bearer {key}"} if key else {}
    try:
        # A redirect could send evidence to a host that was not configured.
        async with (
            open_session(aiohttp.ClientTimeout(total=seconds)) as session,
            session.post(
                url, json=body, headers=headers, proxy=environment_proxy(url), allow_redirects=False
            ) as response,
        ):
            content = bytearray()
            async for part in response.content.iter_chunked(64 * 1024):
                content += part
                if len(content) > _MAX_RESPONSE_BYTES:
                    raise NotAnswered(f"{url.host} returned more than {_MAX_RESPONSE_BYTES} bytes", charged=True)
            if response.status != 200:
                retry_after = parse_retry_after(response.headers.get("Retry-After", ""))
                raise Refused(
                    url.host, response.status, quote_error(content.decode(errors="replace"), key), retry_after
                )
            return bytes(content)
    except TimeoutError as error:
        raise NotAnswered(f"{url.host} timed out after {seconds:g} s", charged=True) from error
    except (aiohttp.ClientError, OSError, ValueError) as error:
        raise NotAnswered(f"{url.host}: {type(error).__name__}") from error


def check_server(options: Options) -> None:
    """Validate the model, URL and API key options. Raises ``ConfigurationError``."""
    require_option(options, "model")
    parse_address(require_option(options, "url"))
    if "apiKeyFile" in options:
        read_secret(options, "apiKeyFile")
