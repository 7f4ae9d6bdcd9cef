"""Parsing of the hosts and URLs in label values and pod templates."""

import ipaddress
import re
from typing import NamedTuple

_ADDRESS = re.compile(
    r"(?P<scheme>[a-z][a-z0-9+:]{0,30}:///?)?(?:[^/@|]*@|(?:[^/@|]*\|){3})?"
    r"(?P<host>[a-z0-9][-a-z0-9.]*|\[[0-9a-f:.]+\])(?::(?P<port>\d{1,5}))?(?P<path>/[^?#]*)?(?:[?#;].*)?",
    re.IGNORECASE,
)
"""Also matches an Erlang node (``rabbit@HOST``) and an Istio cluster (``outbound|80|v1|HOST``)."""


class Location(NamedTuple):
    """A host with its port and URL path, which are empty if unknown."""

    host: str
    port: str = ""
    path: str = ""

    @property
    def is_ip(self) -> bool:
        """Whether the host is an IPv4 or IPv6 address."""
        try:
            ipaddress.ip_address(self.host)
        except ValueError:
            return False
        return True


def parse_location(text: str) -> Location | None:
    """Parse a host, ``host:port`` or URL. Return None for any other text, and for the local host."""
    if (match := _ADDRESS.fullmatch(text)) is None:
        return None
    host = match["host"].lower().strip("[].")
    if host in ("localhost", "::1", "::") or host.startswith(("127.", "0.")) or host.isdigit():
        return None
    return Location(host, match["port"] or "", match["path"] or ("/" if match["scheme"] else ""))


def is_ip_address(text: str) -> bool:
    """Return True for an IP address, with or without a port."""
    return (location := parse_location(text)) is not None and location.is_ip
