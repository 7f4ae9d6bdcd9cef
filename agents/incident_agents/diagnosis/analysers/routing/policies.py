"""A NetworkPolicy keeps a caller from a Service whose pods are well, from DNS, the API server, or hosts outside."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterator, Sequence
from typing import Any

from incident_agents.diagnosis.analysers.infrastructure.control_plane import is_api_server
from incident_agents.diagnosis.analysers.routing.authorization import denied
from incident_agents.diagnosis.analysers.routing.meshes import kept_out
from incident_agents.diagnosis.analysers.routing.plugin_policies import dropped
from incident_agents.diagnosis.analysers.routing.sidecars import captured
from incident_agents.diagnosis.analysers.running.probe_details import number_of
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms import known_errors, log_matches
from incident_agents.diagnosis.topology import endpoints
from incident_agents.diagnosis.topology.external_hosts import is_outside
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.addresses import is_ip
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.logs.matcher import Phrases
from incident_commander.evidence.logs.transcript import NOW
from incident_commander.evidence.selectors import matches_selector
from incident_commander.ports import Object

QUESTION = Question(
    topic="NetworkPolicies",
    causes={Cause.NETWORK_POLICY_BLOCKS},
    needs=Needs(kinds=(kinds.NETWORK_POLICY, kinds.SERVICE), logs=True),
)
_TIMED_OUT = phrases("Timeout", "NetworkUnreachable")
"""What is dropped is never answered; some plugins refuse it at once."""
_UNSYNCED = Phrases(
    pattern
    for error in known_errors.ALL
    if error.name in ("CachesNotFilled", "SourcesNotRead")
    for pattern in error.phrases.patterns
)
_OFTEN = 3


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each policy and pair that it separates, when the caller complains."""
    yield from kept_out(case)
    yield from denied(case)
    yield from captured(case)
    yield from dropped(case)
    if not case.evidence.of(kinds.NETWORK_POLICY):
        return
    yield from _without_names(case)
    yield from _without_way_out(case)
    yield from _with_empty_caches(case)
    for service in case.evidence.of(kinds.SERVICE):
        behind = case.topology.pods_of(service)
        if not behind or not endpoints.ready(case, service):
            continue
        for caller, complaint in case.complaints_about.get(reference(service), ()):
            for pod in caller.living[:1]:
                for policy, direction in _between(case, pod, behind[0], service):
                    said = citing.of_log(complaint.log, complaint.line)
                    yield _finding(case, policy, direction, caller, service, said)


def _without_names(case: Case) -> Iterator[Finding]:
    """Names do not resolve for a workload that no policy lets out to port 53: the most frequent gap of egress rules."""
    resolver = {"metadata": {"namespace": "kube-system", "labels": {"k8s-app": "kube-dns"}}}
    cache = _node_cache(case)
    for workload in case.workloads:
        unresolved = [c for c in case.complaints[workload.ref] if c.of_name]
        applied = _restricting(case, workload) if unresolved else []
        if not applied:
            continue
        said = citing.of_log(unresolved[-1].log, unresolved[-1].line)
        if not any(_admits(case, p, resolver, "Egress", "to", _DNS) for p in applied):
            yield _finding(case, _strictest(applied, "Egress"), "Egress", workload, None, said)
        elif cache and not any(_admits_address(p, cache, _DNS) for p in applied):
            yield _by_address(applied[0], workload, f"the DNS cache of its node ({cache})", [f"{cache}/32"], "53", said)


def _restricting(case: Case, workload: Workload) -> list[Object]:
    """The policies that bound whom its pods may call."""
    return [
        p for p in case.evidence.of(kinds.NETWORK_POLICY) for pod in workload.living[:1] if _applies(p, pod, "Egress")
    ]


_Ports = frozenset[tuple[int, str]]
"""Numbers with their protocols."""
_DNS = frozenset({(53, "UDP")})
"""Resolvers ask by TCP only after an answer by UDP that was too long (RFC 7766, section 5)."""
_LOCAL = re.compile(r"169\.254\.\d{1,3}\.\d{1,3}")
_CACHE = re.compile(r"node-?(?:local-?dns|cache)|dns-node-cache")


def _node_cache(case: Case) -> str:
    """The address of the DNS caches that run on the nodes' own network, where no selector of pods reaches them.

    https://kubernetes.io/docs/tasks/administer-cluster/nodelocaldns/
    """
    for workload in case.workloads:
        spec = fields.mapping(workload.object, "spec", "template", "spec")
        if workload.kind != "DaemonSet" or not workload.ready or not fields.flag(spec, "hostNetwork"):
            continue
        for container in fields.items(spec, "containers"):
            if _CACHE.search(f"{workload.name} {fields.text(container, 'image')}"):
                given = " ".join((*fields.words(container, "args"), *fields.words(container, "command")))
                found = _LOCAL.search(given)
                return found[0] if found is not None else "169.254.20.10"
    return ""


def _admits_address(policy: Object, address: str, ports: _Ports) -> bool:
    """Whether it lets pods out to an address that is no pod's."""
    return any(
        _any_port(rule, ports)
        and (
            not fields.items(rule, "to")
            or any(_holds(fields.mapping(peer, "ipBlock"), address) for peer in fields.items(rule, "to"))
        )
        for rule in fields.items(policy, "spec", "egress")
    )


def _holds(block: dict[str, Any], address: str) -> bool:
    """``address`` empty: any that is not private."""
    try:
        network = ipaddress.ip_network(fields.text(block, "cidr"), strict=False)
        if not address:
            return network.prefixlen == 0 or not network.is_private
        ip = ipaddress.ip_address(address)
        return ip in network and not any(
            ip in ipaddress.ip_network(part, strict=False) for part in fields.words(block, "except")
        )
    except ValueError:
        return False


def _without_way_out(case: Case) -> Iterator[Finding]:
    """The API server and hosts outside have no pods that a selector could mean: only an ``ipBlock`` lets pods there."""
    for workload in case.workloads:
        late = [c for c in case.complaints[workload.ref] if not c.of_name and _TIMED_OUT.search(c.line)]
        lasts = len(late) >= _OFTEN and max(c.at for c in late) >= NOW
        applied = _restricting(case, workload) if lasts else []
        for complaint in late if applied else ():
            host, port = complaint.address.host, complaint.address.port or 443
            wanted, cited = frozenset({(port, "TCP")}), citing.of_log(complaint.log, complaint.line)
            if is_api_server(complaint.address):
                if not _to_api_server(applied, port):
                    yield _by_address(applied[0], workload, *_api_server(case), cited)
                    break
            elif is_outside(case, host) and not any(
                _admits_address(p, host if is_ip(host) else "", wanted) for p in applied
            ):
                yield _by_address(applied[0], workload, host, [], str(port), cited)
                break


def _with_empty_caches(case: Case) -> Iterator[Finding]:
    """A controller that gives up waiting for its first lists names no address; it is the API server's."""
    for workload in case.workloads:
        applied = _restricting(case, workload) if case.sick_of(workload) else []
        closed = applied and not _to_api_server(applied, 443)
        if closed and (heard := log_matches.said(case, workload, _UNSYNCED, often=1)):
            cited = citing.of_log(*heard[-1])
            yield _by_address(_strictest(applied, "Egress"), workload, *_api_server(case), cited)


def _to_api_server(applied: Sequence[Object], port: int) -> bool:
    """Whether one of them may let pods out to it."""
    ports = frozenset({(port, "TCP"), (6443, "TCP")})
    return any(_admits_address(policy, "", ports) or _names_addresses(policy) for policy in applied)


def _names_addresses(policy: Object) -> bool:
    return any(
        peer.get("ipBlock") for rule in fields.items(policy, "spec", "egress") for peer in fields.items(rule, "to")
    )


def _api_server(case: Case) -> tuple[str, list[str], str]:
    """Who it is, its own addresses and its ports: policies are applied to where a Service leads."""
    found = case.find(kinds.ENDPOINTS, "default", "kubernetes")
    subsets = [
        fields.text(one, "ip") for part in fields.items(found, "subsets") for one in fields.items(part, "addresses")
    ]
    slices = [
        address
        for part in case.evidence.of(kinds.ENDPOINT_SLICE)
        if (fields.namespace(part), fields.text(part, "metadata", "labels", "kubernetes.io/service-name"))
        == ("default", "kubernetes")
        for one in fields.items(part, "endpoints")
        for address in fields.words(one, "addresses")
    ]
    return "the API server", [f"{address}/32" for address in dict.fromkeys((*subsets, *slices))][:3], "443 and 6443"


def _by_address(policy: Object, caller: Workload, whom: str, blocks: list[str], ports: str, said: Citation) -> Finding:
    name = fields.name(policy)
    where = f"ipBlock {', '.join(blocks)}" if blocks else "an ipBlock with its addresses"
    return of_object(
        Cause.NETWORK_POLICY_BLOCKS,
        policy,
        confidence=90,
        summary=f"NetworkPolicy {name} does not let {caller.ref} reach {whom}, "
        "which no selector of pods can allow (Egress)",
        evidence=(citing.of_object(policy, "spec.egress"), said),
        facts={
            "networkPolicy": name,
            "direction": "Egress",
            "dependency": whom,
            "dependent": caller.short,
            "remedy": Remedy(
                f"Add an egress rule to NetworkPolicy {name}: to {where}, port {ports}.", target=f"NetworkPolicy/{name}"
            ),
        },
        about=[caller],
    )


def _targets(service: Object, pod: Object) -> _Ports:
    """The ports of a pod that a Service sends to; empty when that cannot be told."""
    return frozenset(
        (number, _protocol(part))
        for part in fields.items(service, "spec", "ports")
        for spec in fields.items(pod, "spec", "containers")
        if (number := number_of(spec, part.get("targetPort") or part.get("port"))) is not None
    )


def _between(case: Case, caller: Object, callee: Object, service: Object) -> Iterator[tuple[Object, str]]:
    """A policy that applies on either side, when no policy of that side lets the other in or out."""
    ports = _targets(service, callee)
    for subject, other, direction, key in ((callee, caller, "Ingress", "from"), (caller, callee, "Egress", "to")):
        applied = [p for p in case.evidence.of(kinds.NETWORK_POLICY) if _applies(p, subject, direction)]
        if applied and not any(_admits(case, p, other, direction, key, ports) for p in applied):
            nearly = (
                p for p in applied if _admits(case, p, other, direction, key, frozenset()) or _lacks(case, p, other)
            )
            yield next(nearly, _strictest(applied, direction)), direction


def _lacks(case: Case, policy: Object, caller: Object) -> str:
    """The label that a policy wants of the caller's namespace, which that one does not have at all; else empty."""
    here = case.find(kinds.NAMESPACE, "", fields.namespace(caller))
    labels = fields.strings(here, "metadata", "labels")
    for rule in fields.items(policy, "spec", "ingress") if here is not None else ():
        for peer in fields.items(rule, "from"):
            wanted = fields.strings(peer, "namespaceSelector", "matchLabels")
            missing = [f"{key}={value}" for key, value in wanted.items() if key not in labels]
            if len(missing) == 1 and ("podSelector" not in peer or _matches(peer["podSelector"], caller)):
                return missing[0]
    return ""


def _strictest(applied: Sequence[Object], direction: str) -> Object:
    """Who denies everything is meant, where the others allow one thing each."""
    return next((p for p in applied if not fields.items(p, "spec", direction.lower())), applied[0])


def _applies(policy: Object, pod: Object, direction: str) -> bool:
    types = fields.words(policy, "spec", "policyTypes") or ["Ingress"]
    same = fields.namespace(policy) == fields.namespace(pod)
    return same and direction in types and _matches(fields.mapping(policy, "spec", "podSelector"), pod)


def _matches(selector: dict[str, Any], obj: Object) -> bool:
    return matches_selector(fields.strings(obj, "metadata", "labels"), selector)


def _admits(case: Case, policy: Object, other: Object, direction: str, key: str, ports: _Ports) -> bool:
    """A port that is named, not numbered, is taken for the right one, so as not to accuse wrongly."""
    for rule in fields.items(policy, "spec", direction.lower()):
        peers = fields.items(rule, key)
        if _any_port(rule, ports) and (not peers or any(_peer(case, policy, peer, other) for peer in peers)):
            return True
    return False


def _any_port(rule: dict[str, Any], wanted: _Ports) -> bool:
    """``wanted`` empty: whichever."""
    allowed = fields.items(rule, "ports")
    if not allowed or not wanted:
        return True
    for entry in allowed:
        first = fields.integer(entry, "port")
        last = fields.integer(entry, "endPort") or first
        numbers = [port for port, protocol in wanted if protocol == _protocol(entry)]
        if any(first is None or last is None or first <= port <= last for port in numbers):
            return True
    return False


def _protocol(port: dict[str, Any]) -> str:
    """Policies and Services alike mean TCP where they name none (``NetworkPolicyPort``, ``ServicePort``)."""
    return fields.text(port, "protocol") or "TCP"


def _of_node(pod: Object) -> bool:
    """Whether it comes from its node's address: then no selector of pods or namespaces means it.

    https://kubernetes.io/docs/concepts/services-networking/network-policies/#networkpolicy-and-hostnetwork-pods
    """
    return fields.flag(pod, "spec", "hostNetwork") is True


def _peer(case: Case, policy: Object, peer: dict[str, Any], other: Object) -> bool:
    if "ipBlock" in peer or _of_node(other):
        return "ipBlock" in peer
    if "namespaceSelector" in peer:
        namespace = case.find(kinds.NAMESPACE, "", fields.namespace(other))
        known = namespace or {"metadata": {"labels": {"kubernetes.io/metadata.name": fields.namespace(other)}}}
        if not _matches(fields.mapping(peer, "namespaceSelector"), known) and (namespace is not None or _by_name(peer)):
            return False
    elif fields.namespace(policy) != fields.namespace(other):
        return False
    return "podSelector" not in peer or _matches(fields.mapping(peer, "podSelector"), other)


def _by_name(peer: dict[str, Any]) -> bool:
    """Whether a namespace is selected by nothing but its name, which needs no reading of its labels."""
    selector = fields.mapping(peer, "namespaceSelector")
    keys = {e.get("key") for e in fields.items(selector, "matchExpressions")}
    return keys | fields.strings(selector, "matchLabels").keys() == {"kubernetes.io/metadata.name"}


def _finding(
    case: Case, policy: Object, direction: str, caller: Workload, service: Object | None, said: Citation
) -> Finding:
    """``service`` None: the cluster's DNS."""
    name, dependency = fields.name(policy), fields.name(service) if service is not None else "kube-dns"
    what, remedy = f"reach Service {dependency}", _port_of_service(case, policy, direction, service)
    label = _lacks(case, policy, caller.living[0]) if direction == "Ingress" else ""
    if label:
        what += f": it lets in namespaces with the label {label}, which {caller.namespace} does not have"
        remedy = f"If it should pass, give its namespace that label: kubectl label namespace {caller.namespace} {label}"
    elif direction == "Ingress" and _of_node(caller.living[0]):
        what += f": {caller.name} has its nodes' own addresses, which no selector of pods or namespaces means"
        remedy = Remedy(
            f"Let the nodes' addresses in: an ipBlock with them under ingress.from of NetworkPolicy {name}.",
            target=f"NetworkPolicy/{name}",
        )
    if service is None:
        what = "resolve any name: it may not ask the cluster's DNS by UDP"
        remedy = Remedy(
            "Allow egress to port 53 (UDP and TCP) of the pods k8s-app=kube-dns in kube-system, "
            f"in NetworkPolicy {name} or in one of its own.",
            target=f"NetworkPolicy/{name}",
        )
    return of_object(
        Cause.NETWORK_POLICY_BLOCKS,
        policy,
        confidence=88,
        summary=f"NetworkPolicy {name} does not let {caller.ref} {what} ({direction})",
        evidence=(
            citing.of_object(policy, "spec"),
            said,
            *(endpoints.cited(case, service)[:1] if service is not None else ()),
        ),
        facts={
            "networkPolicy": name,
            "direction": direction,
            "dependency": dependency,
            "dependent": caller.short,
            **({"remedy": remedy} if remedy else {}),
        },
        about=[caller, service],
    )


def _port_of_service(case: Case, policy: Object, direction: str, service: Object | None) -> str:
    """What helps where a policy allows the port of the Service, and not that of its pods, which is what counts.

    https://kubernetes.io/docs/concepts/services-networking/network-policies/#behavior-of-to-and-from-selectors
    """
    behind = case.topology.pods_of(service) if service is not None else []
    targets = {port for port, _ in _targets(service, behind[0])} if service is not None and behind else set()
    own = {fields.integer(part, "port") for part in fields.items(service, "spec", "ports")} - {None, *targets}
    rules = fields.items(policy, "spec", direction.lower())
    allowed = {fields.integer(entry, "port") for rule in rules for entry in fields.items(rule, "ports")}
    if not own & allowed or not targets:
        return ""
    wrong, right = next(iter(own & allowed)), min(targets)
    return Remedy(
        f"Write port {right} instead of {wrong} in NetworkPolicy {fields.name(policy)}: policies "
        "count the port of the pods, not that of their Service.",
        target=f"NetworkPolicy/{fields.name(policy)}",
    )
