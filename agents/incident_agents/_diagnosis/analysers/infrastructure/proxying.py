"""Healthy Services that are unreachable from a single node, which points to that node's kube-proxy or network."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.callers import known_services
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.nodes import find_affected_refs
from incident_agents._diagnosis.topology.stores import detect_service_datastore, find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.addresses import Address, LoggedConnectionError, is_ip
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="kube-proxy",
    causes={Cause.KUBE_PROXY_DOWN},
    needs=Needs(kinds=(kinds.NODE, kinds.SERVICE), logs=True),
)

_CONNECTION_FAILED = get_phrases("ConnectionRefused", "NetworkUnreachable", "Timeout")
_LOOKUP = re.compile(r"\blookup |resol(?!ution delay)", re.IGNORECASE)
"""Distinguishes a DNS timeout from a timeout of the Service itself."""
_CONNECT_TIMEOUT = get_phrases("ConnectExpired")
_MIN_ERRORS = 3
_MIN_SPLIT_CALLERS = 2
"""A single workload may have a failing pod for reasons unrelated to its node."""


@dataclass
class _NodeFailures:
    """The failing clients on one node, and their DNS and connection errors by Service."""

    callers: dict[str, Workload] = field(default_factory=dict)
    split_callers: set[str] = field(default_factory=set)
    """The clients whose replicas on other nodes work."""
    unresolved: dict[str, list[LoggedConnectionError]] = field(default_factory=dict)
    unreachable: dict[str, list[LoggedConnectionError]] = field(default_factory=dict)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding if all clients that currently fail to reach several healthy Services run on the same node."""
    by_node: dict[str, _NodeFailures] = {}
    for workload in case.workloads:
        split_node = _find_split_node(case, workload)
        addressed = ((case.service_at(c.address, workload.namespace), c) for c in case.connection_errors[workload.ref])
        for service, error in (*addressed, *_find_database_timeouts(case, workload)):
            if service is not None and error.at >= RECENCY_CURRENT and endpoints.count_ready_endpoints(case, service):
                for node_name in [split_node] if split_node else _get_node_names(workload):
                    failures = by_node.setdefault(node_name, _NodeFailures())
                    _record_error(case, failures, workload, service, error, is_split=bool(split_node))
    if len(by_node) != 1:
        return
    name, failures = next(iter(by_node.items()))
    node = case.find(kinds.NODE, "", name)
    has_other_nodes = any(_get_node_names(w) - {name} for w in case.workloads)  # needed for comparison
    if node is not None and has_other_nodes and (confidence := _score_confidence(case, failures)):
        yield _build_finding(case, node, failures, confidence)


def _find_database_timeouts(case: Case, workload: Workload) -> Iterator[tuple[Object, LoggedConnectionError]]:
    """Yield driver timeouts that omit the address, attributed to the workload's only database Service."""
    databases = [s for s in known_services(case, workload).values() if detect_service_datastore(case, s)]
    if len(databases) != 1:
        return
    address = Address(fields.name(databases[0]), None)
    for transcript in case.listen_to(workload):
        log = transcript.log
        for entry in transcript.find_matching_groups(_CONNECT_TIMEOUT) if not log.previous else ():
            for index in entry.indexes[-_MIN_ERRORS:]:
                yield databases[0], LoggedConnectionError(address, log, log.lines[index], transcript.recency(index))


def _get_node_names(workload: Workload) -> set[str]:
    return {fields.text(p, "spec", "nodeName") for p in workload.active_pods} - {""}


def _find_split_node(case: Case, workload: Workload) -> str:
    """Return the one node whose replicas fail, if the same revision is ready and logs no errors elsewhere."""
    failing = [pod for pod in workload.active_pods if not pods.is_ready(pod)]
    nodes, serving = ({fields.text(pod, "spec", "nodeName") for pod in group} for group in (failing, workload.ready))
    if len(nodes) != 1 or not nodes.isdisjoint(serving):
        return ""
    has_peers = set(map(pods.get_revision_hash, failing)) <= set(map(pods.get_revision_hash, workload.ready))
    logging = {error.log.pod for error in case.connection_errors[workload.ref] if error.at >= RECENCY_CURRENT}
    return min(nodes) if has_peers and logging <= set(map(fields.name, failing)) else ""


def _record_error(
    case: Case,
    failures: _NodeFailures,
    workload: Workload,
    service: Object,
    error: LoggedConnectionError,
    *,
    is_split: bool,
) -> None:
    """Add a DNS or connection error for a Service to the node's failures; ignore other errors."""
    if error.is_dns_failure or _LOOKUP.search(error.line):
        by_service = failures.unresolved
    elif _CONNECTION_FAILED.search(error.line) and (
        is_split or is_ip(error.address.host) or _is_reachable_elsewhere(case, service, _get_node_names(workload))
    ):
        by_service = failures.unreachable
    else:
        return
    failures.callers[workload.ref] = workload
    if is_split:
        failures.split_callers.add(workload.ref)
    by_service.setdefault(reference(service), []).append(error)


def _is_reachable_elsewhere(case: Case, service: Object, node_names: set[str]) -> bool:
    """Return True if a client on another node calls the Service without errors, which rules out the Service."""
    backend = find_service_backend(case, service)
    failing = {
        w.ref for w, c in case.connection_errors_by_service.get(reference(service), ()) if c.at >= RECENCY_CURRENT
    }
    call_graph = build_call_graph(case) if backend is not None else {}
    callers = [ref for ref, callees in call_graph.items() if backend is not None and backend.ref in callees]
    return any(ref not in failing and _get_node_names(case.by_ref[ref]) - node_names for ref in callers)


def _score_confidence(case: Case, failures: _NodeFailures) -> int:
    """Return the confidence that the node's Service proxy is at fault, or 0.

    Clients whose replicas work on other nodes are the strongest evidence. DNS and connection errors together are next,
    because cluster DNS is also a Service. Otherwise several clients must fail on several Services, not counting
    Services whose backend is itself a failing client.
    """
    if len(failures.split_callers) >= _MIN_SPLIT_CALLERS:
        return estimate(Basis.OBSERVED, "other nodes", alternatives=1)  # The network plugin fits as well.
    repeated = (
        sum(len(errors) for errors in (*failures.unresolved.values(), *failures.unreachable.values())) >= _MIN_ERRORS
    )
    services = failures.unresolved.keys() | failures.unreachable.keys()
    if not repeated or len(services) < 2:
        return 0
    if failures.unresolved and failures.unreachable:
        return estimate(Basis.INTERPRETED, "DNS errors", "other nodes")
    cascading = {
        reference(service)
        for service in case.evidence.list_objects(kinds.SERVICE)
        if (backend := find_service_backend(case, service)) is not None and backend.ref in failures.callers
    }
    return (
        estimate(Basis.CIRCUMSTANTIAL, "several clients")
        if len(failures.callers) > 1 and len(services - cascading) > 1
        else 0
    )


def _build_finding(case: Case, node: Object, failures: _NodeFailures, confidence: int) -> Finding:
    """Build the finding for a node from which healthy Services are unreachable."""
    services = sorted({ref.rsplit("/", 1)[-1] for ref in (*failures.unresolved, *failures.unreachable)})
    errors = [
        group[-1]
        for by_service in (failures.unresolved, failures.unreachable)
        for group in list(by_service.values())[:2]
    ]
    name, callers = fields.name(node), ", ".join(sorted(failures.callers))
    facts = {"node": name, "reason": "Services are unreachable from this node only"}
    if failures.split_callers:
        facts["remedy"] = (
            f"Check kube-proxy, the network plugin and the routes on {name}. To restore capacity, run "
            f"`kubectl cordon {name}` and delete its failing pods."
        )
    return build_object_finding(
        Cause.KUBE_PROXY_DOWN,
        node,
        confidence=confidence,
        summary=f"healthy Services {', '.join(services[:4])} are unreachable for {callers}, only on node {name}",
        evidence=(*(citing.cite_log(c.log, c.line) for c in errors), citing.cite_object(node, "metadata.name")),
        facts=facts,
        affected=find_affected_refs(case, node) | failures.callers.keys(),
    )
