"""Check that the failures are of the kind that a suspicious setting would produce."""

import re
from collections.abc import Sequence

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.finding import Finding, Outcome
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.routes import read_route_entries
from incident_commander._facts.logs.addresses import parse_config_addresses
from incident_commander.api.causes import Cause

_FAILURE_MARKERS = ("404", "500", "502", "503", "504", "no mapping", "error")
_FAILURE = re.compile(r"(?<![\w.,:/-])(?:404|50[0234])(?![\w.])|no mapping|\berror\b")
_ROUTE_PATH = re.compile(r"(?<![\w/:])(?:/[\w-]+)+")


def check_setting(case: Case, finding: Finding, rivals: Sequence[Finding]) -> Outcome:
    """Compare a route or a DNS setting with the failures. None means undecided."""
    workloads = finding.list_workloads(case)
    if finding.cause is Cause.GATEWAY_MISROUTED and str(finding.object) in case.by_ref:
        return _check_route(case, finding, rivals)
    if finding.cause is Cause.DNS_RESOLUTION_FAILURE and not finding.facts.get("host"):
        if any(error.is_dns_failure for w in workloads for error in case.connection_errors[w.ref]):
            return True, "the workload logs failed lookups"
        is_node_resolver = any(citation.value in ("Default", "ClusterFirst") for citation in finding.evidence)
        if is_node_resolver and not any(w.recent_rollout or build_call_graph(case).get(w.ref) for w in workloads):
            return False, "no lookup is seen to fail, and the workload calls no known Service"
    return None


def _check_route(case: Case, finding: Finding, rivals: Sequence[Finding]) -> Outcome:
    """Compare a gateway's route with the failing requests. A route to no Service would fail every request."""
    gateway, route = case.by_ref[str(finding.object)], finding.facts.get("route", "")
    backends = list(parse_config_addresses(finding.facts.get("backend", "")))
    if _is_route_failing(case, route) or any(
        e.address.host == b.host for e in case.connection_errors[gateway.ref] for b in backends
    ):
        return True, "failing requests use this route"
    others = [rival.facts.get("route", "") for rival in rivals if rival.key == finding.key]
    if not any(case.service_at(backend, gateway.namespace) for backend in backends):
        others += [entry.nearby_names for entries in read_route_entries(case, gateway) for entry in entries]
    is_unused = _ROUTE_PATH.search(route) and any(_is_route_failing(case, other) for other in others)
    return (False, "the failing requests use other routes") if is_unused else None


@cached_per_case
def _is_route_failing(case: Case, route: str) -> bool:
    """Return True if an error line contains one of the route's paths."""
    paths = [re.escape(path) for path in _ROUTE_PATH.findall(route.lower())]
    return bool(paths) and re.search(rf"(?:{'|'.join(paths)})(?![\w-])", _join_error_lines(case)) is not None


@cached_per_case
def _join_error_lines(case: Case) -> str:
    """Return the distinct log lines that show an error or an HTTP 404 or 5xx, as one lower-case text."""
    groups = (group for log in case.evidence.logs for group in case.listen(log).iter_containing(_FAILURE_MARKERS))
    return "\n".join(group.low for group in groups if _FAILURE.search(group.low))
