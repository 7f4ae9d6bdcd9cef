"""A gateway sends requests to a workload that does not serve their path, while another workload does."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.log_matches import MIN_MATCHES
from incident_agents._diagnosis.symptoms.unknown_paths import UNKNOWN, extract_unknown_path
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.names import get_services, name_keywords
from incident_agents._diagnosis.topology.routes import Route, is_gateway, list_routes
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.transcript import RECENCY_RECENT, LineGroup
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="gateways and ingress",
    causes={Cause.GATEWAY_MISROUTED, Cause.DEPENDENCY_ADDRESS_WRONG},
    needs=Needs(kinds=(kinds.SERVICE,), logs=True),
)

_GENERIC_SEGMENTS = frozenset(
    {
        "health",
        "healthz",
        "ready",
        "readyz",
        "readiness",
        "live",
        "livez",
        "liveness",
        "actuator",
        "metric",
        "prometheus",
    }
    | {"favicon", "robot", "sitemap", "static", "asset", "swagger", "doc", "error", "status", "ping", "info", "index"}
    | {"admin", "login", "config", "env", "php", "wp"}
)
"""Path segments that probes, scrapers, browsers and scanners request from every server."""


@dataclass(frozen=True, slots=True)
class _UnknownPath:
    """The significant segment of a path that a workload does not serve, and a log line that shows it."""

    part: str
    log: Log
    line: str


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per gateway and workload that receives requests for unknown paths from it."""
    for gateway in (w for w in case.workloads if is_gateway(case, w)):
        yield from _find_paths_served_elsewhere(case, gateway)
    unknown_paths = {
        w.ref: paths
        for w in case.workloads
        if not is_gateway(case, w) and (paths := list(_list_unknown_paths(case, w)))
    }
    for gateway in case.workloads if unknown_paths else ():
        routes = [route for route in list_routes(case, gateway) if route.service is not None]
        if len({id(route.service) for route in routes}) < 2:
            continue  # a client of a single Service is not a router
        for workload in case.workloads:
            for unknown in unknown_paths.get(workload.ref, ()) if workload is not gateway else ():
                if (finding := _check_unknown_path(case, gateway, routes, workload, unknown)) is not None:
                    yield finding
                    break


def _find_paths_served_elsewhere(case: Case, gateway: Workload) -> Iterator[Finding]:
    """Yield findings for routes whose path appears in the logs of exactly one workload, which is not their backend."""
    routes = [route for route in list_routes(case, gateway) if route.service is not None and "/" in route.label]
    for route in routes:
        backend = stores.find_service_backend(case, route.service)
        segment = next(
            iter(_list_significant_segments(next(word for word in route.label.split()[::-1] if "/" in word))), ""
        )
        if (
            backend is None
            or backend is gateway
            or not segment
            or name_keywords(segment) & _collect_name_words(case, backend)
        ):
            continue
        serving = [
            w for w in case.workloads if w is not gateway and not is_gateway(case, w) and _serves_path(case, w, segment)
        ]
        if len(serving) == 1 and serving[0] is not backend and _PATH.search(_join_served_lines(case, backend)):
            owner = next((r.label for r in routes if stores.find_service_backend(case, r.service) is serving[0]), "")
            yield build_workload_finding(
                Cause.GATEWAY_MISROUTED,
                gateway,
                confidence=estimate(Basis.OBSERVED, not owner),
                summary=f"{gateway.ref} sends requests for /{segment} to {backend.ref}, which never serves them; "
                f"{serving[0].ref} does",
                evidence=[route.citation],
                facts={"route": f"/{segment}", "backend": route.to, "expected": serving[0].name},
            )


_PATH = re.compile(r"(?<![\w.:/])/[a-z][\w-]*/?")


def _list_unknown_paths(case: Case, workload: Workload) -> Iterator[_UnknownPath]:
    """Yield the paths that the workload keeps rejecting, never serves and is not named after."""
    name = _NON_LETTERS.sub("", workload.name)
    for indexed_log in case.listen_to(workload):
        by_segment: dict[str, list[LineGroup]] = {}
        for line_group in indexed_log.iter_containing(UNKNOWN.texts):
            # Skip segments that it also serves. They are shared prefixes, such as /shop in /shop/orders/17.
            segment = next(
                (
                    p
                    for p in _list_significant_segments(extract_unknown_path(line_group.line))
                    if not _serves_path(case, workload, p)
                ),
                "",
            )
            if (
                segment
                and not name_keywords(segment) & _collect_name_words(case, workload)
                and _NON_LETTERS.sub("", segment.lower()) not in name
            ):
                by_segment.setdefault(segment, []).append(line_group)
        for segment, line_groups in by_segment.items():
            last = max(line_groups, key=lambda r: r.last)
            if sum(r.count for r in line_groups) >= MIN_MATCHES and indexed_log.recency(last.last) >= RECENCY_RECENT:
                yield _UnknownPath(segment, indexed_log.log, last.line)


_NON_LETTERS = re.compile(r"[^a-z]")
"""Stripped before comparing, so that /stationfood matches station-food."""


@cached_per_case
def _collect_name_words(case: Case, workload: Workload) -> frozenset[str]:
    """Return the words in the names of the workload and its Services.

    A 404 under such a path is normal: the orders service returns one for an unknown order.
    """
    candidates = get_services(case, workload.namespace).values()
    service_words = (tokens for service, tokens in candidates if stores.find_service_backend(case, service) is workload)
    return name_keywords(workload.name).union(*service_words)


def _list_significant_segments(path: str) -> list[str]:
    """Return the segments that identify a path's subject, in order: ``orders`` for ``/api/v1/orders/17``."""
    segments: list[str] = []
    for part in path.split("?")[0].strip("/").split("/")[:4]:
        tokens = name_keywords(part)
        if tokens & _GENERIC_SEGMENTS or "." in part:
            return segments
        if tokens and not any(c.isdigit() for c in part):
            segments.append(part)
    return segments


def _serves_path(case: Case, workload: Workload, segment: str) -> bool:
    """Return True if the workload logs the path segment in a line that is not a rejection."""
    log_text, path = _join_served_lines(case, workload), f"/{segment}"
    return path in log_text and re.search(rf"(?<![\w.]){re.escape(path)}(?![\w-])", log_text) is not None


@cached_per_case
def _join_served_lines(case: Case, workload: Workload) -> str:
    line_groups = (
        line_group for indexed_log in case.listen_to(workload) for line_group in indexed_log.iter_containing(("/",))
    )
    return "\n".join(line_group.line for line_group in line_groups if not extract_unknown_path(line_group.line))


def _check_unknown_path(
    case: Case, gateway: Workload, routes: list[Route], workload: Workload, unknown: _UnknownPath
) -> Finding | None:
    """Return a finding if the gateway sends the workload a path that it does not serve."""
    backend_routes = [
        r for r in routes if r.service is not None and stores.find_service_backend(case, r.service) is workload
    ]
    if not backend_routes:
        return None
    path_words = name_keywords(unknown.part)
    owner = _find_path_owner(case, gateway, routes, workload, unknown.part)
    named_route = next((r for r in backend_routes if path_words <= name_keywords(r.label)), None)
    if named_route is None and not owner:
        return None
    route = named_route or backend_routes[-1]
    owner_note = f", which {owner} serves," if owner else ""
    cause, facts = Cause.GATEWAY_MISROUTED, {"route": f"/{unknown.part}", "backend": route.to, "expected": owner}
    if named_route is not None and not is_gateway(case, gateway):  # a dependency address, not a route
        cause = Cause.DEPENDENCY_ADDRESS_WRONG
        facts = {"variable": route.label, "address": route.to, "expected": owner, "problem": "Service"}
    return build_workload_finding(
        cause,
        gateway,
        confidence=estimate(Basis.OBSERVED, "access log", named_route is not None and owner)
        if is_gateway(case, gateway) or named_route is not None
        else estimate(Basis.OBSERVED, gaps=1),
        summary=(
            f"{gateway.ref} sends requests for /{unknown.part}{owner_note} to {workload.ref}, which does not serve "
            "that path"
        ),
        evidence=[citing.cite_log(unknown.log, unknown.line), route.citation],
        facts=facts,
    )


def _find_path_owner(case: Case, gateway: Workload, routes: list[Route], excluded: Workload, segment: str) -> str:
    """Return the name of the path's intended backend, found by another route, a Service name or workload logs."""
    path_words = name_keywords(segment)
    for route in routes:
        if route.service is not None and path_words <= name_keywords(route.label):
            backend = stores.find_service_backend(case, route.service)
            if backend is not None and backend is not excluded:
                return fields.name(route.service)
    for name, (service, service_words) in get_services(case, gateway.namespace).items():
        backend = stores.find_service_backend(case, service)
        if service_words and service_words <= path_words and backend is not None and backend not in (excluded, gateway):
            return name
    for other in case.workloads:
        if other not in (excluded, gateway) and not is_gateway(case, other) and _serves_path(case, other, segment):
            return other.name
    return ""
