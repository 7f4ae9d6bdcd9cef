"""Request failures explained by Envoy's response flags, which most mesh gateways and sidecars log.

https://www.envoyproxy.io/docs/envoy/latest/configuration/observability/access_log/usage#response-flags
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import Address
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN


@dataclass(frozen=True, slots=True)
class _Flag:
    """The meaning of a response flag. ``problem`` follows the upstream's name in the summary."""

    cause: Cause
    problem: str
    remedy: str


_DOWN, _SLOW, _MISROUTED = Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_SLOW, Cause.GATEWAY_MISROUTED
_FLAGS = {
    "UH": _Flag(
        _DOWN,
        "has no pod that the proxy considers healthy",
        "Check that the pods of {to} are ready and have the labels of its subsets. If so, outlierDetection in its "
        "DestinationRule has ejected them: relax it.",
    ),
    "UF": _Flag(
        _DOWN,
        "does not accept connections",
        "Check that {to} listens on that port on all interfaces, and that tls.mode in its DestinationRule matches "
        "its PeerAuthentication.",
    ),
    "UO": _Flag(
        _SLOW,
        "receives more concurrent requests than its connection pool allows",
        "Raise connectionPool in the DestinationRule of {to} (http1MaxPendingRequests, maxConnections), or give it "
        "more replicas.",
    ),
    "NR": _Flag(
        _MISROUTED,
        "has no route that matches the request",
        "Make the hosts, gateways and matches of the VirtualService or HTTPRoute for {to} match the request: "
        "istioctl analyze -A",
    ),
    "NC": _Flag(
        _MISROUTED,
        "is not a known upstream cluster",
        "Correct the host or subset in the route to {to}: a DestinationRule must define that subset.",
    ),
    "URX": _Flag(
        _DOWN,
        "fails on every retry",
        "Check which errors {to} returns; more retries only add load.",
    ),
    "UT": _Flag(
        _SLOW,
        "takes longer than the route's timeout",
        "Check why {to} is slow; if it needs that long, raise timeout in its VirtualService or HTTPRoute.",
    ),
    "UC": _Flag(
        _DOWN,
        "closes connections that are in use",
        "Set the keep-alive timeout of {to} above the proxy's (idleTimeout in its DestinationRule), and check that "
        "its pods are not restarting.",
    ),
    "UR": _Flag(_DOWN, "resets requests", "Check why {to} resets requests: a server limit or a crash."),
    "UPE": _Flag(
        _DOWN,
        "responds in an unexpected protocol",
        "Declare the protocol in the Service of {to}, with appProtocol or a port name (http-web, grpc-api, tcp-db).",
    ),
    "DPE": _Flag(
        _DOWN,
        "receives requests in an unexpected protocol",
        "Declare the protocol in the Service of {to}, with appProtocol or a port name (http-web, grpc-api, tcp-db).",
    ),
    "UAEX": _Flag(
        _DOWN,
        "is behind an external authorization service that denies requests or does not respond",
        "Check the authorization service that the proxy calls for {to} (ext_authz, action CUSTOM).",
    ),
    "RL": _Flag(
        _SLOW,
        "gets more requests than a rate limit allows",
        "Raise the rate limit for {to} if the traffic is legitimate.",
    ),
    "SI": _Flag(
        _SLOW,
        "is idle for longer than the proxy's stream idle timeout",
        "Raise the stream idle timeout for {to} (five minutes by default), or send keep-alive data.",
    ),
    "DF": _Flag(_DOWN, "has a name that the proxy cannot resolve", "Correct the host of the ServiceEntry for {to}."),
}
"""``DC`` is omitted deliberately: client disconnects are normal."""
_RESPONSE_FLAGS = re.compile(
    r'HTTP/[\d.]+" \d{3} (?P<plain>[A-Z]{2,6}(?:,[A-Z]{2,6})*) |"response_flags": ?"(?P<field>[A-Z,]{2,30})"'
)
_CLUSTER = re.compile(r"outbound\|(?P<port>\d+)\|(?P<subset>[^|\s]*)\|(?P<host>[\w.-]+)")
_MIN_ERRORS, _MIN_ERROR_RATIO = 10, 0.1
_CONFIDENCE = 58
"""Moderate, because a flag only points to the upstream. Other analysers may find the cause."""


def find_response_flag_errors(case: Case) -> Iterator[Finding]:
    """Yield a finding per proxy for its most frequent response flag and upstream."""
    for workload in case.workloads:
        counts: Counter[tuple[str, str]] = Counter()
        last: dict[tuple[str, str], tuple[Log, str]] = {}
        lines = 0
        for indexed_log in case.listen_to(workload):
            for line_group in indexed_log.iter_containing(_FLAG_KEYWORDS):
                match = _RESPONSE_FLAGS.search(line_group.line)
                flags = (match["plain"] or match["field"] or "").split(",") if match is not None else []
                flag = next((name for name in _FLAGS if name in flags), "")
                if flag and indexed_log.recency(line_group.last) >= RECENCY_CURRENT:
                    cluster = _CLUSTER.search(line_group.line)
                    key = flag, cluster["host"] if cluster is not None else ""
                    counts[key] += line_group.count
                    last[key] = indexed_log.log, line_group.line
            lines += len(indexed_log.log.lines)
        for (flag, host), count in counts.most_common(1):
            if count >= _MIN_ERRORS and count >= _MIN_ERROR_RATIO * lines:
                yield _build_finding(case, workload, _FLAGS[flag], flag, host, last[flag, host])


_FLAG_KEYWORDS = ('"response_flags"', *(f" {flag.lower()}{end}" for flag in _FLAGS for end in (" ", ",")))


def _build_finding(
    case: Case, proxy: Workload, meaning: _Flag, flag: str, host: str, quote: tuple[Log, str]
) -> Finding:
    """Build the finding for an Envoy response flag in a proxy's access log."""
    service = case.service_at(Address(host, None), proxy.namespace) if host else None
    backend = find_service_backend(case, service)
    name = fields.name(service) if service is not None else host or "the upstream"
    facts = {
        "dependency": name,
        "dependent": proxy.short_ref,
        "route": name,
        "remedy": meaning.remedy.format(to=name),
    }
    return build_workload_finding(
        meaning.cause,
        backend or proxy,
        confidence=_CONFIDENCE,
        summary=f"{name} {meaning.problem}, according to {proxy.ref} ({flag})",
        evidence=[citing.cite_log(*quote)],
        facts={fact: value for fact, value in facts.items() if fact in KNOWN[meaning.cause]},
        affected=[proxy],
        depends_on=[service, backend] if backend is not None and backend is not proxy else (),
    )
