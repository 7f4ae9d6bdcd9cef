"""Classify dependency and resource failures in log lines, and extract the affected address."""

import enum
from dataclasses import dataclass
from functools import cache

from incident_commander._facts.logs import lexicon
from incident_commander._facts.logs.matcher import Phrase
from incident_commander._facts.logs.phrase_index import PhraseIndex
from incident_commander._lazy_regex import compile_lazily


class FailureKind(enum.StrEnum):
    """Kinds that call for different fixes."""

    REFUSED = "ConnectionRefused"
    TIMEOUT = "Timeout"
    DNS = "DNSFailure"
    TLS = "TLSFailure"
    UNREACHABLE = "NetworkUnreachable"
    DISCONNECTED = "ConnectionLost"
    """Reset, broken pipe, closed by the other side."""
    UNAVAILABLE = "Unavailable"
    """The server responds but cannot serve: no healthy upstream, starting up, gRPC UNAVAILABLE."""
    UPSTREAM_5XX = "Upstream5xx"
    OVERLOADED = "Overloaded"
    """Rate limits, full queues, open circuit breakers, gRPC RESOURCE_EXHAUSTED."""
    AUTH = "AuthenticationFailed"
    PERMISSION = "PermissionDenied"
    READ_ONLY = "ReadOnly"
    TOO_MANY_CONNECTIONS = "TooManyConnections"
    """At the server, or in the client's own pool."""
    DEADLOCK = "Deadlock"
    LOCKED = "LockTimeout"
    MISSING = "NotThere"
    """The requested database, table, queue or topic does not exist."""
    OUT_OF_MEMORY = "OutOfMemory"
    DISK_FULL = "DiskFull"
    TOO_MANY_FILES = "TooManyOpenFiles"
    ADDRESS_IN_USE = "AddressInUse"

    @property
    def remote(self) -> bool:
        """Whether the failure may be in a dependency rather than in the process that logged it."""
        return self not in (FailureKind.ADDRESS_IN_USE, FailureKind.TOO_MANY_FILES)


MAX_SEARCH_LENGTH = 4096
"""Maximum length of a line that is searched."""

_CATEGORIES = {
    # Causes come first: a server's error is more informative than the disconnect that follows it.
    FailureKind.AUTH: ("AuthenticationFailed", "Unauthorized"),
    FailureKind.TOO_MANY_CONNECTIONS: ("TooManyConnections",),
    FailureKind.DEADLOCK: ("Deadlock",),
    FailureKind.READ_ONLY: ("ReadOnly", "FileSystemReadOnly"),
    FailureKind.OUT_OF_MEMORY: ("CacheFull", "HeapFull", "KilledForMemory", "OutOfMemory"),
    FailureKind.DISK_FULL: ("DiskFull",),
    FailureKind.TOO_MANY_FILES: ("TooManyOpenFiles",),
    FailureKind.ADDRESS_IN_USE: ("AddressInUse",),
    FailureKind.DNS: ("DNSFailure",),
    FailureKind.TLS: ("CertificateRefused", "HandshakeFailed", "PlainHttp", "PlainHttpAnswer"),
    FailureKind.REFUSED: ("ConnectionRefused",),
    FailureKind.UNREACHABLE: ("NetworkUnreachable",),
    FailureKind.LOCKED: ("LockTimeout",),
    FailureKind.TIMEOUT: ("StatementTimeout", "Timeout"),
    FailureKind.DISCONNECTED: ("ConnectionReset", "ConnectionLost"),
    FailureKind.OVERLOADED: ("RateLimited", "CircuitOpen", "Overloaded"),
    FailureKind.UPSTREAM_5XX: ("ServerError",),
    FailureKind.UNAVAILABLE: ("Unavailable",),
    FailureKind.PERMISSION: ("PermissionDenied", "Forbidden"),
    FailureKind.MISSING: ("NotThere",),
}
"""Lexicon categories per failure kind, in order of precedence."""
_HOST = r"(?:[A-Za-z0-9_](?:[A-Za-z0-9_.-]{0,250}[A-Za-z0-9_])?|\[[0-9A-Fa-f:.]{2,45}\])"
_PORT = r"(?P<port>[0-9]{1,5})"
_ADDRESSES = tuple(
    compile_lazily(form)
    for form in (
        rf"host='(?P<host>{_HOST})', port={_PORT}",
        r"(?:lookup|getaddrinfo (?:ENOTFOUND|EAI_AGAIN)|UnknownHostException:|could not translate host name"
        r"|resolve host(?:name)?:?|resolve|Name or service not known:|resolution of)"
        rf"\s+['\"]?(?P<host>{_HOST})(?::{_PORT})?(?![\w.])",
        rf"host (?P<host>{_HOST}):{_PORT}",
        rf"connection to server at \"(?P<host>{_HOST})\"(?: \([^)]*\))?, port {_PORT}",
        rf"host=(?P<host>{_HOST}) [^\n]*?port={_PORT}",
        rf"[a-z][a-z0-9+]{{1,15}}://(?:[^\s/@'\"]{{1,100}}@)?(?P<host>{_HOST})(?::{_PORT})?",
        rf"(?:ECONNREFUSED|ETIMEDOUT|EHOSTUNREACH|ECONNRESET|EADDRINUSE:[^:]*:|EADDRINUSE)\s+(?P<host>{_HOST}):{_PORT}",
        rf"->(?P<host>{_HOST}):{_PORT}",
        r"(?:ipv[46]:(?:%5B)?|tcp[46]? \(?|[Cc]onnect(?:ing|ed|ion)?(?: call failed)? (?:to |with )?|to |at |from "
        r"|upstream:? |broker |addr(?:ess)?[ =:]+)"
        rf"['\"(]*(?P<host>{_HOST}):{_PORT}",
        rf"(?<![\w.:/-])(?P<host>[A-Za-z0-9][A-Za-z0-9_-]*(?:\.[A-Za-z0-9_-]+)*\.?):{_PORT}(?![\w.]|:\S)",
        rf"(?:to|on|at|for|server|host)[ =]+['\"](?P<host>{_HOST})['\"](?:[ ,(]|$)",
        rf"Error \d+ (?:while )?connecting to (?P<host>{_HOST})(?::{_PORT})?",
    )
)
_SOURCE_FILE = compile_lazily(r"\.(?:go|py|js|mjs|cjs|ts|java|kt|scala|rb|rs|cs|c|cc|cpp|h|php|ex|erl)$")
_LOCAL = compile_lazily(r"(?:0\.0\.0\.0|\[::\])$")


@cache
def _patterns() -> list[tuple[FailureKind, str, Phrase]]:
    """Return (failure kind, product name or empty string, phrase) for every failure pattern."""
    products = lexicon.get_systems()
    return [
        (kind, products[system][0] if system in products else "", lexicon.build_phrase(meaning, phrase))
        for kind, meanings in _CATEGORIES.items()
        for meaning in meanings
        for system, entries in lexicon.get_entries()[meaning].items()
        for phrase, _ in entries
    ]


@cache
def _index() -> PhraseIndex:
    """Return the index that preselects the failure patterns that a log line may match."""
    return PhraseIndex([phrase for _, _, phrase in _patterns()])


@dataclass(frozen=True, slots=True)
class Failure:
    """A logged failure. ``dependency`` is the ``host`` or ``host:port`` in the line, if any.

    ``system`` is the product, such as PostgreSQL, if the text or port identifies it.
    """

    kind: FailureKind
    dependency: str = ""
    system: str = ""


def match_failure(line: str) -> Failure | None:
    """Return the highest-precedence failure that a line reports, or None."""
    text = line[:MAX_SEARCH_LENGTH]
    lowered = text.lower()
    for n in _index().find_candidates(lowered):
        kind, system, phrase = _patterns()[n]
        if phrase.search(text, lowered):
            return Failure(kind, _extract_address(text) if kind.remote else "", system or detect_product(lowered))
    return None


def detect_product(lowered: str) -> str:
    """Return the product that a lowercased text refers to, or an empty string."""
    return next((name for name, texts in lexicon.get_systems().values() if any(text in lowered for text in texts)), "")


def _extract_address(text: str) -> str:
    for pattern in _ADDRESSES:
        for match in pattern.finditer(text):
            host, port = match["host"].rstrip("."), match.groupdict().get("port")
            if _SOURCE_FILE.search(host) or _LOCAL.match(host) or host.isdigit() or (port and int(port) > 65535):
                continue
            return f"{host}:{port}" if port else host
    return ""
