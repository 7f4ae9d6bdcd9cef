"""Host and Origin checks against DNS rebinding and cross-site request forgery."""

from starlette.requests import HTTPConnection
from yarl import URL

from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._processes.gateway.settings import is_loopback


def check_origin(connection: HTTPConnection, public_url: str | None, *, loopback_only: bool) -> None:
    """Raise a 403 for a foreign Host on loopback, or for a request that another origin's page sent."""
    if loopback_only and not has_loopback_host(connection):
        raise ApiError(403, "ForeignHost", "the Host header is not a loopback address", "use 127.0.0.1 or localhost")
    origin, expected = connection.headers.get("origin"), get_expected_origin(connection, public_url)
    # Browsers always send Origin with these requests. Scripts send neither it nor cookies.
    needs_origin = "cookie" in connection.headers and connection.scope.get("method") not in ("GET", "HEAD")
    if origin != expected and (origin is not None or needs_origin):
        advice = "open the console at that address, or correct INCIDENT_COMMANDER_CONSOLE_URL"
        raise ApiError(403, "ForeignOrigin", f"the request's Origin is not {expected}", advice)


def get_expected_origin(connection: HTTPConnection, public_url: str | None) -> str:
    """Return the origin of the console's pages. Only loopback, such as a port-forward, may use plain HTTP."""
    host = connection.headers.get("host", "")
    is_public = public_url is not None and (
        connection.headers.get("origin") == public_url or host == public_url.partition("://")[2]
    )
    if not is_public and has_loopback_host(connection):
        return f"http://{host}"
    return public_url or f"https://{host}"


def has_loopback_host(connection: HTTPConnection) -> bool:
    """Return True if the Host header names a loopback address."""
    try:
        return is_loopback(URL(f"http://{connection.headers.get('host', '')}").host or "")
    except ValueError:
        return False
