"""Addresses in text: in log lines about connections that failed, and in configuration values."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import cached_property, lru_cache

from incident_commander.evidence.evidence import Log
from incident_commander.evidence.logs.lexicon import phrases

TROUBLE = phrases(
    "ConnectionRefused",
    "ConnectionLost",
    "ConnectionReset",
    "DNSFailure",
    "DatabaseNotReached",
    "NetworkUnreachable",
    "NoInstances",
    "NotConnected",
    "Timeout",
    "Unavailable",
)
"""Of a connection that failed."""
_UNRESOLVED = phrases("DNSFailure", "NoInstances")
_NAME = r"[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,62}[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,62}[a-zA-Z0-9])?){0,8}"
_NO_WORD = (
    r"(?!\w{1,20} (?:server|database)\b"
    r"|(?:names?|not|is|was|for|to|could|cannot|has|by|and|or|the|an?|of|in|at|unreachable|unknown|fail(?:ed|ure|s)|error|timed|timeout|subchannel|resolving)\b"
    r"(?![.:-]\w))"
)
"""What follows the word host in a sentence, and is none."""
_URL = re.compile(
    rf"[a-z][a-z0-9+.-]{{1,15}}://(?:[^@\s/]{{1,128}}@)?(?P<host>{_NAME})(?::(?P<port>\d{{1,5}}))?", re.IGNORECASE
)
_HOSTS = (
    (("://",), _URL),
    (("(host=",), re.compile(rf"\(host=(?P<host>{_NAME})\)\(port=(?P<port>\d{{1,5}})\)")),
    (("(short)",), re.compile(rf"\(short\)(?P<host>{_NAME}):")),  # the resolver of Kong and OpenResty
    (("host='",), re.compile(rf"\bhost='(?P<host>{_NAME})', port=(?P<port>\d{{1,5}})")),
    (("lookup ",), re.compile(rf"lookup {_NO_WORD}(?P<host>{_NAME})")),
    (
        ("resol", "getaddrinfo"),
        re.compile(rf"(?:failed to resolve|resolution failed for|getaddrinfo for) ['\"]?(?P<host>{_NAME})"),
    ),
    (
        (" for",),
        re.compile(rf"(?:servers?|instances?)(?: available)? for(?: the)?(?: service)?:? ['\"]?(?P<host>{_NAME})"),
    ),
    (("could not be resolved",), re.compile(rf"(?P<host>{_NAME}) could not be resolved")),
    (("bad address",), re.compile(rf"bad address ['\"](?P<host>{_NAME})(?::(?P<port>\d{{1,5}}))?['\"]")),
    (("translate host",), re.compile(rf"translate host name ['\"](?P<host>{_NAME})['\"]")),
    (("unknown",), re.compile(rf"unknown ?host(?:exception)?:? {_NO_WORD}(?P<host>{_NAME})")),
    (
        ("host", "enotfound", "eai_again", "econnrefused"),
        re.compile(
            rf"(?:\benotfound|eai_again|econnrefused|resolve host:?|host(?:name)?[ =:]\"?)\s*'?{_NO_WORD}"
            rf"(?P<host>{_NAME})(?::(?P<port>\d{{1,5}}))?"
        ),
    ),
    (
        (":",),
        re.compile(
            rf"(?<![\w./-])(?=[\w.-]{{1,600}}[:/]\d)(?P<host>{_NAME})(?:/\d{{1,3}}(?:\.\d{{1,3}}){{3}})?"
            r":(?P<port>\d{2,5})(?!\w|[:.]\w)"
        ),
    ),
    (
        ("connect", "server at", "server on", "host "),
        re.compile(
            rf"(?:connect(?:ing|ion)? (?:to|on)|server (?:at|on)|host)(?: server)?(?: at)? [\"'`]?"
            # "to the database at db:5432" and "to backend orders:8080" name the host later.
            rf"{_NO_WORD}(?P<host>{_NAME})(?![\w.=-]| (?:at|on) | [\w.-]{{1,80}}:\d)[\"'`]?"
        ),
    ),
)
"""How hosts are written in lines in lower case, each with pieces of which every match holds one."""
_NO_HOST = re.compile(r" on \d{1,3}(?:\.\d{1,3}){3}:53|\bhost:address=")
"""What reads like a host: the resolver that was asked, and a label of MariaDB's driver for Java."""
_ROOT = re.compile(r"(\w\.[a-zA-Z]{2,63})\.(?=:\d|$)")
"""The dot that makes a name absolute, by which people spare the search domains (RFC 1034, 3.1)."""
_OWN_SIDE = re.compile(r"\S+:\d+->")
_LOCAL = re.compile(r"localhost|127\.\d+\.\d+\.\d+|0\.0\.0\.0|::1")
_SOURCE_FILE = re.compile(r".*\.(c|cc|cpp|cs|ex|go|h|java|js|jsx|kt|lua|mjs|php|pl|py|rb|rs|scala|swift|ts|tsx)")
_IP = re.compile(r"\d{1,3}(\.\d{1,3}){3}")
_WORDS = frozenset({"remote", "connection", "host", "address", "socket", "endpoint", "the", "any", "all"})
"""What follows "connect to" or "reach" where no host is named: can't connect to remote host."""


@dataclass(frozen=True, slots=True)
class Address:
    """A host as written, and the port when there was one."""

    host: str
    port: int | None


@dataclass(frozen=True)
class Complaint:
    """A log line about a connection that failed."""

    address: Address
    log: Log
    line: str
    at: float = 1.0
    """How late in the log it stands (``Listened.recency``): 1 is the end."""

    @cached_property
    def of_name(self) -> bool:
        """Whether the name did not resolve (and not the connection that failed)."""
        return _UNRESOLVED.search(self.line) is not None


def addresses(line: str) -> tuple[Address, ...]:
    """Hosts in a line about a failed connection; none for other lines, and for lines that quote such words."""
    return hosts(line) if is_trouble(line) else ()


def is_trouble(line: str) -> bool:
    """Whether a line is about a connection that failed."""
    return TROUBLE.match(line) is not None


def hosts(line: str) -> tuple[Address, ...]:
    """Every host in a line, but for the writer's own side of a connection and names of source files."""
    return _hosts(line[:1000].lower())


@lru_cache(maxsize=1000)
def _hosts(line: str) -> tuple[Address, ...]:
    """Kept, because several analysers ask about the same lines."""
    text = _NO_HOST.sub("", line) if ":53" in line or "host:address=" in line else line
    if ".:" in text:
        text = _ROOT.sub(r"\1", text)
    if "->" in text:
        text = _OWN_SIDE.sub("", text)
    found: dict[str, Address] = {}
    for pattern in (pattern for pieces, pattern in _HOSTS if any(piece in text for piece in pieces)):
        for match in pattern.finditer(text):
            host = match["host"].rstrip(".")
            port = match.groupdict().get("port")
            known = found.get(host)
            if (
                _LOCAL.fullmatch(host)
                or _SOURCE_FILE.fullmatch(host)
                or host.isdigit()
                or (host in _WORDS and not port)
                or (known is not None and known.port is not None)
            ):
                continue
            found[host] = Address(host, int(port) if port else None)
    return tuple(found.values())


def in_value(written: str) -> list[Address]:
    """The address that a configuration value is (or the host of the URL that it is); nothing for other values."""
    written = _ROOT.sub(r"\1", written)
    url = _URL.search(written) or _DSN.search(written)
    plain = re.fullmatch(rf"(?P<host>{_NAME})(?::(?P<port>\d{{1,5}}))?/?", written.strip())
    pairs = _PAIRS.search(written) if url is None and plain is None else None
    match = url or plain or pairs
    if match is None:
        return []
    port = match["port"] if pairs is None or match["port"] else _pair_of_port(written)
    return [Address(match["host"].lower(), int(port) if port else None)]


_DSN = re.compile(rf"@tcp\((?P<host>{_NAME})(?::(?P<port>\d{{1,5}}))?\)")
"""Go's MySQL driver: user:password@tcp(host:port)/database."""
_PAIRS = re.compile(
    rf"(?:^|[;\s])(?:host|server|data source)\s*=\s*(?:tcp:)?(?P<host>{_NAME})(?:[,:](?P<port>\d{{1,5}}))?(?=[;\s]|$)",
    re.IGNORECASE,
)
"""libpq (host=db port=5432) and ADO.NET (Server=db,1433;Database=...)."""
_PORT_PAIR = re.compile(r"(?:^|[;\s])port\s*=\s*(?P<port>\d{1,5})(?=[;\s]|$)", re.IGNORECASE)


def _pair_of_port(written: str) -> str:
    found = _PORT_PAIR.search(written)
    return found["port"] if found is not None else ""


def is_ip(host: str) -> bool:
    """Whether a host is an IPv4 address."""
    return _IP.fullmatch(host) is not None
