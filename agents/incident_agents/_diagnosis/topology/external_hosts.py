"""Identify external hosts in logs and classify failed calls to them."""

import enum
import ipaddress
import re

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.topology.configuration import list_address_settings
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import is_ip, parse_hosts
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot.evidence import Log
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds

_PUBLIC_TLDS = frozenset({"com", "net", "org", "io", "dev", "ai", "app", "co", "cloud", "eu", "example", "gov", "edu"})
_INTERNAL_LABELS = frozenset({"svc", "local", "localdomain", "localhost", "cluster", "consul", "test", "pod", "arpa"})
_NODES = ("compute.internal", "ec2.internal", "c.internal")
_TLD = compile_lazily(r"[a-z]{2,12}|xn--[a-z0-9-]{2,59}")
_DOCUMENTATION_LINK = compile_lazily(
    r"\b(?:see|visit|refer(?: to)?|read|docs?|documentation|more (?:info(?:rmation)?|details|help)|help)\b:?"
    r"(?: (?:at|the|also|on|docs?|documentation|here|for))*:? *\(?https?://\S+"
)
_UPSTREAM = compile_lazily(r"upstream: \"(?P<url>[^\"]{1,300})\"")
"""The upstream in an nginx error. The ``host`` field in the same line is nginx's own."""
OUTBOUND = re.compile(r"outbound\|(?P<port>\d{1,5})\|[^|]*\|(?P<host>[a-zA-Z0-9.-]{1,253})")
"""The name of an outbound Envoy cluster in Istio."""
_CLIENT = compile_lazily(
    r"\b(?:client|from|peer|by|remote(?:[_ -]?(?:addr|ip))?|(?:x-)?forwarded-for|ip)[\"']?[=: ]+[\"'\[(]?"
    r"\d{1,3}(?:\.\d{1,3}){3}(?::\d{1,5})?"
)
"""A client address in a lowercased line, which is not a call destination."""
_ACCESS_LOG = compile_lazily(r"\"(?:GET|POST|PUT|PATCH|DELETE|HEAD|OPTIONS) \S{0,2000} HTTP/[\d.]+\" \d{3}\b")
TELEMETRY = get_phrases("Telemetry")
"""Telemetry export errors, which do not affect serving."""


class CallFailure(enum.StrEnum):
    """How calls fail. The values are those of the fact ``reason``."""

    LIMITED = "RateLimited"
    BROKEN = "CircuitBreakerOpen"
    UNRESOLVED = "NameNotResolved"
    ERRORS = "ServerErrors"
    UNREACHED = "NotReached"
    LATE = "TimedOut"

    @property
    def slow(self) -> bool:
        """Whether the dependency is reachable but slow or rate limiting."""
        return self in (CallFailure.LIMITED, CallFailure.LATE)


_CATEGORIES = {
    CallFailure.LIMITED: ("RateLimited",),
    CallFailure.BROKEN: ("CircuitOpen",),
    CallFailure.UNRESOLVED: ("DNSFailure",),
    CallFailure.LATE: ("Timeout",),
    CallFailure.ERRORS: ("ServerError",),
    CallFailure.UNREACHED: (
        "ConnectionRefused",
        "ConnectionReset",
        "ConnectionLost",
        "NetworkUnreachable",
        "NotConnected",
        "Unavailable",
    ),
}
"""Lexicon categories in order of precedence: a gateway timeout is a timeout rather than a server error."""
PHRASES = {failing: get_phrases(*meanings) for failing, meanings in _CATEGORIES.items()}
FAILED = get_phrases(*(meaning for meanings in _CATEGORIES.values() for meaning in meanings))
_PROXIED = get_phrases("ProxyFailed")


def classify_call_failure(line: str) -> CallFailure | None:
    """Classify the call failure in a log line. Return None if there is none or it is a telemetry export."""
    failure = next((kind for kind, patterns in PHRASES.items() if patterns.match(line) is not None), None)
    return failure if failure is None or TELEMETRY.search(line) is None else None


def extract_called_hosts(line: str) -> list[str]:
    """Return the lowercase hosts of outbound calls in a log line, excluding client addresses."""
    if _PROXIED.match(line) is not None:
        return []
    if cluster := OUTBOUND.search(line):
        return [cluster["host"].lower()]
    if upstream := _UPSTREAM.search(line):
        line = f"connect to {upstream['url']}"
    elif _ACCESS_LOG.search(line):
        return []
    low = line.lower()
    if "http" in low:
        low = _DOCUMENTATION_LINK.sub(" ", low)
    candidates = (address.host for address in parse_hosts(_CLIENT.sub(" ", low)))
    return [host for host in candidates if host in line]  # mixed-case matches are class names


_SUCCESS_STATUS = compile_lazily(r"(?<![\w.:/-])20[0-6](?![\w.:/-]| ?ms\b)")
"""An HTTP success status."""


def find_successful_call(case: Case, host: str) -> tuple[Log, str] | None:
    """Return a recent log line that shows a successful response from the host, or None."""
    for indexed in (log for workload in case.workloads for log in case.listen_to(workload)):
        for group in indexed.iter_containing((host,)):
            if indexed.recency(group.last) >= RECENCY_RECENT and _SUCCESS_STATUS.search(group.line):
                return indexed.log, group.line
    return None


def is_external_host(case: Case, host: str) -> bool:
    """Return True if the host is a public IP address or has a domain that does not belong to the cluster."""
    if is_ip(host):
        return _is_public_ip(host)
    labels, internal = host.split("."), _internal_names(case)
    inside = set(labels) & _INTERNAL_LABELS or host.endswith(_NODES) or {host, f"*.{host.partition('.')[2]}"} & internal
    if len(labels) < 2 or inside or not _TLD.fullmatch(labels[-1]):
        return False
    if len(labels) == 2:
        return labels[-1] in _PUBLIC_TLDS and labels[-1] not in internal
    return not (labels[1] in internal and labels[2] in ("svc", "cluster"))


def _is_public_ip(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_global
    except ValueError:
        return False


_PUBLIC_HOST_VARIABLE = compile_lazily(
    r"(?:GF_SERVER_)?(?:EXTERNAL|PUBLIC|SITE|ROOT|CANONICAL|PHX|APP|ALLOWED)_(?:URL|HOSTS?|HOSTNAME|DOMAIN|ORIGINS?)"
    r"|SERVER_NAME|KC_HOSTNAME|NEXTAUTH_URL|DOMAIN|HOSTNAME",
    re.IGNORECASE,
)
"""Variables that hold an application's own public hostname (Phoenix, Django, Laravel, Grafana, Keycloak)."""


@cached_per_case
def _internal_names(case: Case) -> frozenset[str]:
    """Return the cluster's own names: nodes, namespaces and public ingress hosts."""
    names = {fields.name(n) for kind in (kinds.NODE, kinds.NAMESPACE) for n in case.evidence.list_objects(kind)}
    names |= {fields.namespace(s) for s in case.evidence.list_objects(kinds.SERVICE)}
    for ingress in case.evidence.list_objects(kinds.INGRESS):
        names |= {fields.text(rule, "host").lower() for rule in fields.items(ingress, "spec", "rules")}
    for route in case.evidence.list_objects(kinds.HTTP_ROUTE):
        names |= {host.lower() for host in fields.get_strings(route, "spec", "hostnames")}
    for workload in case.workloads:
        names |= {
            s.address.host for s in list_address_settings(case, workload) if _PUBLIC_HOST_VARIABLE.fullmatch(s.name)
        }
    for node in case.evidence.list_objects(kinds.NODE):
        names |= {fields.text(a, "address").lower() for a in fields.items(node, "status", "addresses")}
    return frozenset(names - {""})
