"""Extract network addresses from connection errors in logs and from configuration values."""

import re
from dataclasses import dataclass
from functools import cached_property, lru_cache

from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot.evidence import Log
from incident_commander._lazy_regex import compile_lazily

CONNECTION_FAILURES = get_phrases(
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
"""Log patterns of connection failures."""
_UNRESOLVED = get_phrases("DNSFailure", "NoInstances")
_NAME = r"[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,62}[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,62}[a-zA-Z0-9])?){0,8}"
_NO_WORD = (
    r"(?!\w{1,20} (?:server|database)\b"
    r"|(?:names?|not|is|was|for|to|could|cannot|has|by|and|or|the|an?|of|in|at|unreachable|unknown|fail(?:ed|ure|s)|error|timed|timeout|subchannel|resolving)\b"
    r"(?![.:-]\w))"
)
"""Lookahead that rejects ordinary English words where a hostname is expected."""
_URL = compile_lazily(
    rf"[a-z][a-z0-9+.-]{{1,15}}://(?:[^@\s/]{{1,128}}@)?(?P<host>{_NAME})(?::(?P<port>\d{{1,5}}))?", re.IGNORECASE
)
_HOSTS = (
    (("://",), _URL),
    (("(host=",), compile_lazily(rf"\(host=(?P<host>{_NAME})\)\(port=(?P<port>\d{{1,5}})\)")),
    (("(short)",), compile_lazily(rf"\(short\)(?P<host>{_NAME}):")),  # the resolver of Kong and OpenResty
    (("host='",), compile_lazily(rf"\bhost='(?P<host>{_NAME})', port=(?P<port>\d{{1,5}})")),
    (("lookup ",), compile_lazily(rf"lookup {_NO_WORD}(?P<host>{_NAME})")),
    (
        ("resol", "getaddrinfo"),
        compile_lazily(rf"(?:failed to resolve|resolution failed for|getaddrinfo for) ['\"]?(?P<host>{_NAME})"),
    ),
    (
        (" for",),
        compile_lazily(rf"(?:servers?|instances?)(?: available)? for(?: the)?(?: service)?:? ['\"]?(?P<host>{_NAME})"),
    ),
    (("could not be resolved",), compile_lazily(rf"(?P<host>{_NAME}) could not be resolved")),
    (("bad address",), compile_lazily(rf"bad address ['\"](?P<host>{_NAME})(?::(?P<port>\d{{1,5}}))?['\"]")),
    (("translate host",), compile_lazily(rf"translate host name ['\"](?P<host>{_NAME})['\"]")),
    (("unknown",), compile_lazily(rf"unknown ?host(?:exception)?:? {_NO_WORD}(?P<host>{_NAME})")),
    (
        ("host", "enotfound", "eai_again", "econnrefused"),
        compile_lazily(
            rf"(?:\benotfound|eai_again|econnrefused|resolve host:?|host(?:name)?[ =:]\"?)\s*'?{_NO_WORD}"
            rf"(?P<host>{_NAME})(?::(?P<port>\d{{1,5}}))?"
        ),
    ),
    (
        (":",),
        compile_lazily(
            rf"(?<![\w./-])(?=[\w.-]{{1,600}}[:/]\d)(?P<host>{_NAME})(?:/\d{{1,3}}(?:\.\d{{1,3}}){{3}})?"
            r":(?P<port>\d{2,5})(?!\w|[:.]\w)"
        ),
    ),
    (
        ("connect", "server at", "server on", "host "),
        compile_lazily(
            rf"(?:connect(?:ing|ion)? (?:to|on)|server (?:at|on)|host)(?: server)?(?: at)? [\"'`]?"
            # "to the database at db:5432" and "to backend orders:8080" name the host later.
            rf"{_NO_WORD}(?P<host>{_NAME})(?![\w.=-]| (?:at|on) | [\w.-]{{1,80}}:\d)[\"'`]?"
        ),
    ),
)
"""Host patterns for lowercased lines, each with prefilter substrings of which every match contains one."""
_NO_HOST = compile_lazily(r" on \d{1,3}(?:\.\d{1,3}){3}:53|\bhost:address=")
"""False hosts: the address of the DNS resolver, and a label in MariaDB Connector/J errors."""
_TRAILING_DOT = compile_lazily(r"(\w\.[a-zA-Z]{2,63})\.(?=:\d|$)")
"""The trailing dot of an absolute name, which bypasses the search domains (RFC 1034, 3.1)."""
_SOURCE_ADDRESS = compile_lazily(r"\S+:\d+->")
_LOCAL = compile_lazily(r"localhost|127\.\d+\.\d+\.\d+|0\.0\.0\.0|::1")
_SOURCE_FILE = compile_lazily(r".*\.(c|cc|cpp|cs|ex|go|h|java|js|jsx|kt|lua|mjs|php|pl|py|rb|rs|scala|swift|ts|tsx)")
_IP = compile_lazily(r"\d{1,3}(\.\d{1,3}){3}")
_GENERIC_WORDS = frozenset({"remote", "connection", "host", "address", "socket", "endpoint", "the", "any", "all"})
"""Generic words that appear instead of a hostname, as in "can't connect to remote host"."""


@dataclass(frozen=True, slots=True)
class Address:
    """A host as written, and the port when there was one."""

    host: str
    port: int | None


@dataclass(frozen=True)
class LoggedConnectionError:
    """A log line about a connection that failed."""

    address: Address
    log: Log
    line: str
    at: float = 1.0
    """Recency of the line in its log, from 0 (old) to 1 (latest)."""

    @cached_property
    def is_dns_failure(self) -> bool:
        """Whether the failure was in DNS resolution rather than in the connection."""
        return _UNRESOLVED.search(self.line) is not None


def parse_error_addresses(line: str) -> tuple[Address, ...]:
    """Return the addresses in a connection error. Other lines, including quotes of such errors, have none."""
    return parse_hosts(line) if is_connection_failure(line) else ()


def is_connection_failure(line: str) -> bool:
    """Return True if a log line reports a connection failure."""
    return CONNECTION_FAILURES.match(line) is not None


def parse_hosts(line: str) -> tuple[Address, ...]:
    """Return the addresses in a line, excluding the local end of a connection and source file names."""
    return _parse_hosts(line[:1000].lower())


@lru_cache(maxsize=1000)
def _parse_hosts(line: str) -> tuple[Address, ...]:
    """Parse the addresses in a lowercased line. Cached because several analysers parse the same lines."""
    text = _NO_HOST.sub("", line) if ":53" in line or "host:address=" in line else line
    if ".:" in text:
        text = _TRAILING_DOT.sub(r"\1", text)
    if "->" in text:
        text = _SOURCE_ADDRESS.sub("", text)
    by_host: dict[str, Address] = {}
    for pattern in (pattern for pieces, pattern in _HOSTS if any(piece in text for piece in pieces)):
        for match in pattern.finditer(text):
            host = match["host"].rstrip(".")
            port = match.groupdict().get("port")
            existing = by_host.get(host)
            if (
                _LOCAL.fullmatch(host)
                or _SOURCE_FILE.fullmatch(host)
                or host.isdigit()
                or (host in _GENERIC_WORDS and not port)
                or (existing is not None and existing.port is not None)
            ):
                continue
            by_host[host] = Address(host, int(port) if port else None)
    return tuple(by_host.values())


def parse_config_addresses(written: str) -> list[Address]:
    """Return the address in a configuration value (host, URL or connection string), or an empty list."""
    written = _TRAILING_DOT.sub(r"\1", written)
    url = _URL.search(written) or _DSN.search(written)
    plain = re.fullmatch(rf"(?P<host>{_NAME})(?::(?P<port>\d{{1,5}}))?/?", written.strip())
    pairs = _PAIRS.search(written) if url is None and plain is None else None
    match = url or plain or pairs
    if match is None:
        return []
    port = match["port"] if pairs is None or match["port"] else _parse_port(written)
    return [Address(match["host"].lower(), int(port) if port else None)]


_DSN = compile_lazily(rf"@tcp\((?P<host>{_NAME})(?::(?P<port>\d{{1,5}}))?\)")
"""Go's MySQL driver: user:password@tcp(host:port)/database."""
_PAIRS = compile_lazily(
    rf"(?:^|[;\s])(?:host|server|data source)\s*=\s*(?:tcp:)?(?P<host>{_NAME})(?:[,:](?P<port>\d{{1,5}}))?(?=[;\s]|$)",
    re.IGNORECASE,
)
"""libpq (host=db port=5432) and ADO.NET (Server=db,1433;Database=...)."""
_PORT_PAIR = compile_lazily(r"(?:^|[;\s])port\s*=\s*(?P<port>\d{1,5})(?=[;\s]|$)", re.IGNORECASE)


def _parse_port(connection_string: str) -> str:
    match = _PORT_PAIR.search(connection_string)
    return match["port"] if match is not None else ""


def is_ip(host: str) -> bool:
    """Return True if the host is an IPv4 address."""
    return _IP.fullmatch(host) is not None
