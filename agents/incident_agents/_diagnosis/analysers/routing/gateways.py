"""A gateway routes a path to the wrong Service: the route is named after one Service but targets another."""

from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.unknown_paths import UNKNOWN, extract_unknown_path
from incident_agents._diagnosis.topology.aliases import get_alias
from incident_agents._diagnosis.topology.configuration import configured_ports
from incident_agents._diagnosis.topology.external_hosts import is_external_host
from incident_agents._diagnosis.topology.names import get_services, match_keywords, name_keywords
from incident_agents._diagnosis.topology.routes import Entry, read_route_entries
from incident_agents._diagnosis.topology.stores import detect_service_datastore, exclude_own_services, list_ports
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.logs.addresses import Address, is_ip, parse_config_addresses
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="gateways and ingress",
    causes={Cause.GATEWAY_MISROUTED},
    needs=Needs(kinds=(kinds.CONFIG_MAP, kinds.SERVICE)),
)

_GENERIC_WORDS = frozenset(
    {"route", "router", "cluster", "path", "rule", "upstream", "backend", "proxy", "default", "public"}
)
_MIN_SHADOWED_ROUTES = 2
"""A single shadowed route may differ by method or host."""
_MIN_CONVENTION_ROUTES, _MIN_CONVENTION_RATIO, _MIN_PREFIX_LENGTH = 4, 0.8, 4


@dataclass(frozen=True, slots=True)
class _Conventions:
    """Naming conventions of a gateway's routes.

    ``service_keywords`` maps candidate Services to the words in their names.
    """

    service_keywords: dict[str, tuple[Object, frozenset[str]]]
    reached: frozenset[str]
    """The hosts that the routes target."""
    uses_full_names: bool
    """Whether routes contain the full names of their backend Services."""
    uses_partial_names: bool
    """Whether routes contain at least part of those names, as /devices does for device-registry."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per gateway and misdirected route."""
    for workload in case.workloads:
        for entries in read_route_entries(case, workload):
            if (shadowing := _find_shadowing_route(case, workload, entries)) is not None:
                yield shadowing
            conventions = _infer_conventions(case, workload.namespace, entries)
            for entry in entries:
                if (finding := _check_route(case, workload, entry, conventions)) is not None:
                    yield finding


def _find_shadowing_route(case: Case, workload: Workload, routes: list[Entry]) -> Finding | None:
    """Detect a wildcard route that precedes, and so shadows, more specific routes.

    With Ant patterns (``/api/**``, used by Spring gateways and Zuul) the first match wins. Other gateways prefer the
    longest path.
    """
    for n, route in enumerate(routes):
        for path in (p for p in route.nearby_names.split() if p.endswith("/**")):
            shadowed = [r for r in routes[n + 1 :] if r.host != route.host and _is_below(path, r)]
            if len(shadowed) >= _MIN_SHADOWED_ROUTES:
                not_found = _cite_not_found_below(case, path)
                return build_workload_finding(
                    Cause.GATEWAY_MISROUTED,
                    workload,
                    confidence=estimate(Basis.REPORTED, impact=not_found),
                    summary=(
                        f"{workload.ref} sends all of {path} to {route.to}: that route shadows {len(shadowed)} more "
                        f"specific routes, including those to {', '.join(r.host for r in shadowed[:3])}"
                    ),
                    evidence=[route.citation, *not_found],
                    facts={"route": path, "backend": route.to, "expected": shadowed[0].host},
                )
    return None


def _is_below(path: str, route: Entry) -> bool:
    return any(other.startswith(path.removesuffix("**")) and other != path for other in route.nearby_names.split())


def _cite_not_found_below(case: Case, path: str) -> list[Citation]:
    """Cite a not-found response for a request under the wildcard path."""
    for indexed_log in (log for workload in case.workloads for log in case.listen_to(workload)):
        for line_group in indexed_log.find_matching_groups(UNKNOWN):
            if f"/{extract_unknown_path(line_group.line).lstrip('/')}".startswith(path.removesuffix("**")):
                return [citing.cite_log(indexed_log.log, line_group.line)]
    return []


def _check_route(case: Case, workload: Workload, route: Entry, conventions: _Conventions) -> Finding | None:
    """Return a finding if a gateway's route points to the wrong backend."""
    address = next(iter(parse_config_addresses(route.to)), None)
    mismatch = _find_mismatch(case, workload, route, address, conventions) if address is not None else None
    if mismatch is None:
        return None
    confidence, detail, expected = mismatch
    return build_workload_finding(
        Cause.GATEWAY_MISROUTED,
        workload,
        case.list_unhealthy_pods(workload),
        confidence=confidence,
        summary=f"{workload.ref} sends {route.nearby_names or 'requests'} to {route.to}{detail}",
        evidence=[route.citation],
        facts={"route": route.nearby_names, "backend": route.to, "expected": expected},
    )


def _index_services(case: Case, namespace: str, routes: list[Entry]) -> dict[str, tuple[Object, frozenset[str]]]:
    """Index the Services in the gateway's namespace and in the namespaces that its routes target."""
    hosts = (address.host.split(".") for route in routes for address in parse_config_addresses(route.to))
    by_name: dict[str, tuple[Object, frozenset[str]]] = {}
    for candidate in dict.fromkeys((namespace, *(labels[1] for labels in hosts if len(labels) > 1))):
        by_name = get_services(case, candidate) | by_name
    return by_name


def _infer_conventions(case: Case, namespace: str, routes: list[Entry]) -> _Conventions:
    """Determine whether a gateway's routes are usually named after their backend Services."""
    candidates = _index_services(case, namespace, routes)
    hosts: dict[str, list[frozenset[str]]] = {}
    for route in routes:
        hosts.setdefault(route.host, []).append(name_keywords(route.nearby_names))
    # Exclude Services whose routes are all named after a different Service.
    reached = frozenset(
        host
        for host, route_words in hosts.items()
        if host not in candidates
        or any(candidates[host][1] & s or not match_keywords(candidates, s) for s in route_words)
    )
    pairs = [
        (candidates[host][1], tokens)
        for host, route_words in hosts.items()
        if host in candidates
        for tokens in route_words
    ]
    full_matches, partial_matches = (
        sum(tokens <= route_words for tokens, route_words in pairs),
        sum(_has_similar_word(tokens, route_words) for tokens, route_words in pairs),
    )
    threshold = max(_MIN_CONVENTION_ROUTES, _MIN_CONVENTION_RATIO * len(pairs))
    return _Conventions(candidates, reached, full_matches >= threshold, partial_matches >= threshold)


def _has_similar_word(service_words: frozenset[str], route_words: frozenset[str]) -> bool:
    """Return True if the route contains a word of the Service name, or a prefix of one."""
    return any(
        word == token or (len(token) >= _MIN_PREFIX_LENGTH and word.startswith(token))
        for token in route_words
        for word in service_words
    )


def _find_mismatch(
    case: Case, workload: Workload, route: Entry, address: Address, conventions: _Conventions
) -> tuple[int, str, str] | None:
    """Return the confidence, summary suffix and expected backend of a misdirected route, or None if it looks right."""
    route_words, name_words, candidates, namespace = (
        name_keywords(route.nearby_names),
        name_keywords(route.own_names),
        conventions.service_keywords,
        workload.namespace,
    )
    host = address.host.split(".")[0]
    if is_external_host(case, address.host):
        return None  # a redirect, or a third-party service mounted under a local path
    resolved = case.service_at(address, namespace)
    elsewhere = resolved is None and (is_ip(address.host) or "." in address.host.removesuffix(".svc.cluster.local"))
    expected = [
        name
        for name in exclude_own_services(case, workload, namespace, match_keywords(candidates, name_words))
        if name != host
    ]
    if host in candidates and elsewhere and not is_ip(address.host):
        unresolved = [
            c for c in case.connection_errors[workload.ref] if c.is_dns_failure and c.address.host == address.host
        ]
        detail = f", but no such Service was found there; {namespace} has one"
        return (estimate(Basis.REPORTED, impact=unresolved)), detail, f"{host}.{namespace}"
    if (
        host in candidates
        and not expected
        and conventions.uses_partial_names
        and not _has_similar_word(candidates[host][1], route_words)
    ):
        # Example: no route targets shiftplan, and /shifts targets the console.
        expected = [
            name
            for name, (_, service_words) in candidates.items()
            if name not in conventions.reached and _has_similar_word(service_words, name_words)
        ]
        # databases are not route targets
        expected = [name for name in expected if not detect_service_datastore(case, candidates[name][0])]
        expected = exclude_own_services(case, workload, namespace, expected)[:1] if len(expected) == 1 else []
    if host in candidates:
        service, service_words = candidates[host]
        aliased = get_alias(case, name_words, workload) if not expected and not service_words & route_words else host
        if aliased in candidates and aliased != host:
            confidence = (
                estimate(Basis.OBSERVED, "other clients")
                if aliased not in conventions.reached
                else estimate(Basis.OBSERVED, alternatives=1)
            )
            return confidence, f"; other clients use that name for {aliased}", aliased
        exposed = list_ports(service)
        # /orders may target orders-green, unless the other routes use full Service names.
        if expected and not (
            service_words <= route_words if conventions.uses_full_names else service_words & route_words
        ):
            # /customers/7/orders may belong to orders, provided another route targets customers.
            confidence = (
                estimate(Basis.CIRCUMSTANTIAL, alternatives=1)
                if _is_more_specific(route.own_names, candidates[expected[0]][1])
                else estimate(Basis.OBSERVED, "route name")
            )
            confidence = (
                confidence if expected[0] not in conventions.reached else estimate(Basis.CIRCUMSTANTIAL, alternatives=2)
            )
            return confidence, f"; its name and path suggest Service {expected[0]}", expected[0]
        # If other clients use the same port, the Service is at fault.
        port_is_shared = any(
            p == address.port and caller is not workload for caller, p in configured_ports(case, service)
        )
        if address.port is not None and exposed and address.port not in exposed and not port_is_shared:
            ports = ", ".join(str(n) for n in exposed[:4])
            return estimate(Basis.REPORTED, gaps=1), f", but that Service exposes {ports}", ports
        return None
    if expected and expected[0] not in conventions.reached:
        return (
            estimate(Basis.OBSERVED, "route name"),
            f", which does not exist; its name and path suggest Service {expected[0]}",
            expected[0],
        )
    if any(w.name == host for w in case.workloads):
        return None  # the name is correct, but its Service is missing
    if not elsewhere and candidates:
        return estimate(Basis.OBSERVED, alternatives=1), ", which does not exist", ""
    return None


def _is_more_specific(route_name: str, service_words: frozenset[str]) -> bool:
    """Return True if the route names more than the Service: /orders/export or order-invoices, but not /orders/*."""
    path = next((part for part in route_name.split() if part.startswith("/")), "")
    # skip path parameters
    parts = [name_keywords(part) for part in path.split("/") if not part.startswith(("{", ":", "("))]
    last = max((n for n, part in enumerate(parts) if part & service_words), default=None)
    if last is not None:
        return any(parts[last + 1 :])
    return bool(name_keywords(route_name.removesuffix(path)) - service_words - _GENERIC_WORDS)
