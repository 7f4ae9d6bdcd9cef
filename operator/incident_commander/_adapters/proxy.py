"""Proxy selection from environment variables."""

from contextlib import suppress
from ipaddress import ip_address, ip_network
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass


def environment_proxy(url: object) -> str | None:
    """Return the proxy for a URL from ``HTTPS_PROXY``, ``HTTP_PROXY`` and ``NO_PROXY`` (any case), or None.

    aiohttp's ``trust_env`` is avoided: it doubles the cost of a request, and rejects requests with a token if
    ``~/.netrc`` lists the host.
    """
    address = urlsplit(str(url))
    proxies = getproxies()
    proxy, host = proxies.get(address.scheme), address.hostname
    if not proxy or host is None or proxy_bypass(host):
        return None
    port = address.port or (443 if address.scheme == "https" else 80)
    if any(_is_exempt(host, port, entry.strip()) for entry in proxies.get("no", "").lower().split(",")):
        return None
    return proxy if "://" in proxy else f"http://{proxy}"


def _is_exempt(host: str, port: int, entry: str) -> bool:
    """Match a ``NO_PROXY`` entry in the forms that Go accepts: CIDR ranges, ``*.domain`` and ``host:port``."""
    if entry == "*":
        return True
    if entry.count(":") == 1 or entry.startswith("["):
        entry = entry.removesuffix(f":{port}").strip("[]")
    with suppress(ValueError):
        return ip_address(host) in ip_network(entry, strict=False)
    domain = entry.lstrip("*.")
    return bool(domain) and f".{host}".endswith(f".{domain}")
