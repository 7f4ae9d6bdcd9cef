"""A NetworkPolicy blocks a client from a healthy Service, DNS, the API server or an external host."""

import ipaddress
import re
from collections.abc import Iterator, Sequence
from typing import Any

from incident_agents._diagnosis.analysers.routing.meshes import find_strict_mtls_rejections
from incident_agents._diagnosis.analysers.routing.plugin_policies import find_cni_policy_drops
from incident_agents._diagnosis.analysers.routing.sidecars import find_captured_init_traffic
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms import known_errors, log_matches
from incident_agents._diagnosis.symptoms.probe_details import resolve_port
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.endpoints import is_api_server
from incident_agents._diagnosis.topology.external_hosts import is_external_host
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.logs.addresses import is_ip
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.matcher import Phrases
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="NetworkPolicies",
    causes={Cause.NETWORK_POLICY_BLOCKS},
    needs=Needs(kinds=(kinds.NETWORK_POLICY, kinds.SERVICE), logs=True),
)
_TIMED_OUT = get_phrases("Timeout", "NetworkUnreachable")
"""Dropped packets cause timeouts; some network plugins reject them immediately instead."""
_CACHE_SYNC_ERRORS = Phrases(
    pattern
    for error in known_errors.ALL
    if error.name in ("CachesNotFilled", "SourcesNotRead")
    for pattern in error.phrases.patterns
)
_MIN_ERRORS = 3


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per policy and blocked connection for which the client logs errors."""
    yield from find_strict_mtls_rejections(case)
    yield from find_captured_init_traffic(case)
    yield from find_cni_policy_drops(case)
    if not case.evidence.list_objects(kinds.NETWORK_POLICY):
        return
    yield from _find_blocked_dns(case)
    yield from _find_blocked_egress(case)
    yield from _find_blocked_cache_sync(case)
    for service in case.evidence.list_objects(kinds.SERVICE):
        backend_pods = case.topology.pods_of(service)
        if not backend_pods or not endpoints.count_ready_endpoints(case, service):
            continue
        for caller, error in case.connection_errors_by_service.get(reference(service), ()):
            for pod in caller.active_pods[:1]:
                for policy, direction in _find_blocking_policies(case, pod, backend_pods[0], service):
                    citation = citing.cite_log(error.log, error.line)
                    yield _build_finding(case, policy, direction, caller, service, citation)


def _find_blocked_dns(case: Case) -> Iterator[Finding]:
    """Yield findings for failed lookups where no egress rule allows port 53, the most common omission."""
    resolver = {"metadata": {"namespace": "kube-system", "labels": {"k8s-app": "kube-dns"}}}
    cache = _find_node_dns_cache(case)
    for workload in case.workloads:
        unresolved = [c for c in case.connection_errors[workload.ref] if c.is_dns_failure]
        policies = _list_egress_policies(case, workload) if unresolved else []
        if not policies:
            continue
        citation = citing.cite_log(unresolved[-1].log, unresolved[-1].line)
        if not any(_allows_pod(case, p, resolver, "Egress", "to", _DNS_PORTS) for p in policies):
            yield _build_finding(case, _pick_strictest(policies, "Egress"), "Egress", workload, None, citation)
        elif cache and not any(_allows_address(p, cache, _DNS_PORTS) for p in policies):
            yield _report_missing_ip_block(
                policies[0], workload, f"the DNS cache of its node ({cache})", [f"{cache}/32"], "53", citation
            )


def _list_egress_policies(case: Case, workload: Workload) -> list[Object]:
    """Return the policies that restrict the workload's egress."""
    return [
        p
        for p in case.evidence.list_objects(kinds.NETWORK_POLICY)
        for pod in workload.active_pods[:1]
        if _applies(p, pod, "Egress")
    ]


_Ports = frozenset[tuple[int, str]]
"""Pairs of port number and protocol."""
_DNS_PORTS = frozenset({(53, "UDP")})
"""Resolvers fall back to TCP only after a truncated UDP response (RFC 7766, section 5)."""
_LINK_LOCAL_IP = re.compile(r"169\.254\.\d{1,3}\.\d{1,3}")
_NODE_CACHE_NAME = re.compile(r"node-?(?:local-?dns|cache)|dns-node-cache")


def _find_node_dns_cache(case: Case) -> str:
    """Return the NodeLocal DNSCache address, if any. It uses the host network, so no pod selector matches it.

    https://kubernetes.io/docs/tasks/administer-cluster/nodelocaldns/
    """
    for workload in case.workloads:
        spec = fields.mapping(workload.object, "spec", "template", "spec")
        if workload.kind != "DaemonSet" or not workload.ready or not fields.flag(spec, "hostNetwork"):
            continue
        for container in fields.items(spec, "containers"):
            if _NODE_CACHE_NAME.search(f"{workload.name} {fields.text(container, 'image')}"):
                command_line = " ".join(
                    (*fields.get_strings(container, "args"), *fields.get_strings(container, "command"))
                )
                match = _LINK_LOCAL_IP.search(command_line)
                return match[0] if match is not None else "169.254.20.10"
    return ""


def _allows_address(policy: Object, address: str, ports: _Ports) -> bool:
    """Return True if the policy allows egress to a non-pod address on one of the ports."""
    return any(
        _allows_any_port(rule, ports)
        and (
            not fields.items(rule, "to")
            or any(_block_contains(fields.mapping(peer, "ipBlock"), address) for peer in fields.items(rule, "to"))
        )
        for rule in fields.items(policy, "spec", "egress")
    )


def _block_contains(block: dict[str, Any], address: str) -> bool:
    """Return True if the ipBlock contains the address. An empty address means any public address."""
    try:
        network = ipaddress.ip_network(fields.text(block, "cidr"), strict=False)
        if not address:
            return network.prefixlen == 0 or not network.is_private
        ip = ipaddress.ip_address(address)
        return ip in network and not any(
            ip in ipaddress.ip_network(part, strict=False) for part in fields.get_strings(block, "except")
        )
    except ValueError:
        return False


def _find_blocked_egress(case: Case) -> Iterator[Finding]:
    """Yield findings for blocked egress to the API server or external hosts, which only an ``ipBlock`` can match."""
    for workload in case.workloads:
        timeouts = [
            c for c in case.connection_errors[workload.ref] if not c.is_dns_failure and _TIMED_OUT.search(c.line)
        ]
        is_ongoing = len(timeouts) >= _MIN_ERRORS and max(c.at for c in timeouts) >= RECENCY_CURRENT
        policies = _list_egress_policies(case, workload) if is_ongoing else []
        for error in timeouts if policies else ():
            host, port = error.address.host, error.address.port or 443
            ports, citation = frozenset({(port, "TCP")}), citing.cite_log(error.log, error.line)
            if is_api_server(error.address):
                if not _may_allow_api_server(policies, port):
                    yield _report_missing_ip_block(policies[0], workload, *_describe_api_server(case), citation)
                    break
            elif is_external_host(case, host) and not any(
                _allows_address(p, host if is_ip(host) else "", ports) for p in policies
            ):
                yield _report_missing_ip_block(policies[0], workload, host, [], str(port), citation)
                break


def _find_blocked_cache_sync(case: Case) -> Iterator[Finding]:
    """Yield findings for controllers whose cache sync times out. The error omits the API server's address."""
    for workload in case.workloads:
        policies = _list_egress_policies(case, workload) if case.list_unhealthy_pods(workload) else []
        is_blocked = policies and not _may_allow_api_server(policies, 443)
        if is_blocked and (
            errors := log_matches.find_recent_matches(case, workload, _CACHE_SYNC_ERRORS, min_matches=1)
        ):
            citation = citing.cite_log(*errors[-1])
            yield _report_missing_ip_block(
                _pick_strictest(policies, "Egress"), workload, *_describe_api_server(case), citation
            )


def _may_allow_api_server(policies: Sequence[Object], port: int) -> bool:
    """Return True if any of the policies might allow egress to the API server."""
    ports = frozenset({(port, "TCP"), (6443, "TCP")})
    return any(_allows_address(policy, "", ports) or _has_ip_block(policy) for policy in policies)


def _has_ip_block(policy: Object) -> bool:
    return any(
        peer.get("ipBlock") for rule in fields.items(policy, "spec", "egress") for peer in fields.items(rule, "to")
    )


def _describe_api_server(case: Case) -> tuple[str, list[str], str]:
    """Return the API server's display name, endpoint CIDRs and ports. Policies match endpoints, not cluster IPs."""
    api_endpoints = case.find(kinds.ENDPOINTS, "default", "kubernetes")
    subsets = [
        fields.text(entry, "ip")
        for part in fields.items(api_endpoints, "subsets")
        for entry in fields.items(part, "addresses")
    ]
    slices = [
        address
        for part in case.evidence.list_objects(kinds.ENDPOINT_SLICE)
        if (fields.namespace(part), fields.text(part, "metadata", "labels", "kubernetes.io/service-name"))
        == ("default", "kubernetes")
        for entry in fields.items(part, "endpoints")
        for address in fields.get_strings(entry, "addresses")
    ]
    return "the API server", [f"{address}/32" for address in dict.fromkeys((*subsets, *slices))][:3], "443 and 6443"


def _report_missing_ip_block(
    policy: Object, caller: Workload, destination: str, blocks: list[str], ports: str, citation: Citation
) -> Finding:
    """Build the finding for an egress policy that lacks an ``ipBlock`` for the destination."""
    name = fields.name(policy)
    peer = f"ipBlock {', '.join(blocks)}" if blocks else "an ipBlock with its addresses"
    return build_object_finding(
        Cause.NETWORK_POLICY_BLOCKS,
        policy,
        confidence=estimate(Basis.REPORTED),
        summary=f"NetworkPolicy {name} does not let {caller.ref} reach {destination}, "
        "which no pod selector can match (Egress)",
        evidence=(citing.cite_object(policy, "spec.egress"), citation),
        facts={
            "networkPolicy": name,
            "direction": "Egress",
            "dependency": destination,
            "dependent": caller.short_ref,
            "remedy": Remedy(
                f"Add an egress rule to NetworkPolicy {name}: to {peer}, port {ports}.", target=f"NetworkPolicy/{name}"
            ),
        },
        affected=[caller],
    )


def _resolve_target_ports(service: Object, pod: Object) -> _Ports:
    """Return the pod ports that the Service targets, or an empty set if they cannot be determined."""
    return frozenset(
        (number, _get_protocol(part))
        for part in fields.items(service, "spec", "ports")
        for spec in fields.items(pod, "spec", "containers")
        if (number := resolve_port(spec, part.get("targetPort") or part.get("port"))) is not None
    )


def _find_blocking_policies(
    case: Case, caller: Object, callee: Object, service: Object
) -> Iterator[tuple[Object, str]]:
    """Yield a policy and direction for each side of the connection on which no policy allows it."""
    ports = _resolve_target_ports(service, callee)
    for subject, other, direction, key in ((callee, caller, "Ingress", "from"), (caller, callee, "Egress", "to")):
        policies = [p for p in case.evidence.list_objects(kinds.NETWORK_POLICY) if _applies(p, subject, direction)]
        if policies and not any(_allows_pod(case, p, other, direction, key, ports) for p in policies):
            near_misses = (
                p
                for p in policies
                if _allows_pod(case, p, other, direction, key, frozenset())
                or _find_missing_namespace_label(case, p, other)
            )
            yield next(near_misses, _pick_strictest(policies, direction)), direction


def _find_missing_namespace_label(case: Case, policy: Object, caller: Object) -> str:
    """Return the single label that the policy requires and the caller's namespace lacks, or an empty string."""
    namespace = case.find(kinds.NAMESPACE, "", fields.namespace(caller))
    labels = fields.strings(namespace, "metadata", "labels")
    for rule in fields.items(policy, "spec", "ingress") if namespace is not None else ():
        for peer in fields.items(rule, "from"):
            required = fields.strings(peer, "namespaceSelector", "matchLabels")
            missing = [f"{key}={value}" for key, value in required.items() if key not in labels]
            if len(missing) == 1 and ("podSelector" not in peer or _matches(peer["podSelector"], caller)):
                return missing[0]
    return ""


def _pick_strictest(policies: Sequence[Object], direction: str) -> Object:
    """Return the default-deny policy if there is one, otherwise the first policy."""
    return next((p for p in policies if not fields.items(p, "spec", direction.lower())), policies[0])


def _applies(policy: Object, pod: Object, direction: str) -> bool:
    types = fields.get_strings(policy, "spec", "policyTypes") or ["Ingress"]
    same_namespace = fields.namespace(policy) == fields.namespace(pod)
    return same_namespace and direction in types and _matches(fields.mapping(policy, "spec", "podSelector"), pod)


def _matches(selector: dict[str, Any], obj: Object) -> bool:
    return matches_selector(fields.strings(obj, "metadata", "labels"), selector)


def _allows_pod(case: Case, policy: Object, other: Object, direction: str, key: str, ports: _Ports) -> bool:
    """Return True if the policy allows the other pod. Named ports are assumed to match, to avoid false positives."""
    for rule in fields.items(policy, "spec", direction.lower()):
        peers = fields.items(rule, key)
        if _allows_any_port(rule, ports) and (
            not peers or any(_matches_peer(case, policy, peer, other) for peer in peers)
        ):
            return True
    return False


def _allows_any_port(rule: dict[str, Any], ports: _Ports) -> bool:
    """Return True if the rule allows any of the ports. An empty set matches every rule."""
    allowed = fields.items(rule, "ports")
    if not allowed or not ports:
        return True
    for entry in allowed:
        first = fields.integer(entry, "port")
        last = fields.integer(entry, "endPort") or first
        numbers = [port for port, protocol in ports if protocol == _get_protocol(entry)]
        if any(first is None or last is None or first <= port <= last for port in numbers):
            return True
    return False


def _get_protocol(port: dict[str, Any]) -> str:
    """Return the port's protocol. Both ``NetworkPolicyPort`` and ``ServicePort`` default to TCP."""
    return fields.text(port, "protocol") or "TCP"


def _uses_host_network(pod: Object) -> bool:
    """Return True if the pod uses its node's address, which no pod or namespace selector matches.

    https://kubernetes.io/docs/concepts/services-networking/network-policies/#networkpolicy-and-hostnetwork-pods
    """
    return fields.flag(pod, "spec", "hostNetwork") is True


def _matches_peer(case: Case, policy: Object, peer: dict[str, Any], other: Object) -> bool:
    """Return True if a NetworkPolicy peer may match the pod ``other``."""
    if "ipBlock" in peer or _uses_host_network(other):
        return "ipBlock" in peer
    if "namespaceSelector" in peer:
        namespace = case.find(kinds.NAMESPACE, "", fields.namespace(other))
        known = namespace or {"metadata": {"labels": {"kubernetes.io/metadata.name": fields.namespace(other)}}}
        if not _matches(fields.mapping(peer, "namespaceSelector"), known) and (
            namespace is not None or _selects_only_by_name(peer)
        ):
            return False
    elif fields.namespace(policy) != fields.namespace(other):
        return False
    return "podSelector" not in peer or _matches(fields.mapping(peer, "podSelector"), other)


def _selects_only_by_name(peer: dict[str, Any]) -> bool:
    """Return True if the peer selects namespaces only by name, so that their labels are not needed."""
    selector = fields.mapping(peer, "namespaceSelector")
    keys = {e.get("key") for e in fields.items(selector, "matchExpressions")}
    return keys | fields.strings(selector, "matchLabels").keys() == {"kubernetes.io/metadata.name"}


def _build_finding(
    case: Case, policy: Object, direction: str, caller: Workload, service: Object | None, citation: Citation
) -> Finding:
    """Report a blocked connection to a Service, or to the cluster DNS if ``service`` is None."""
    name, dependency = fields.name(policy), fields.name(service) if service is not None else "kube-dns"
    action, remedy = f"reach Service {dependency}", _advise_target_port(case, policy, direction, service)
    label = _find_missing_namespace_label(case, policy, caller.active_pods[0]) if direction == "Ingress" else ""
    if label:
        action += f": it allows namespaces with the label {label}, which {caller.namespace} does not have"
        command = f"kubectl label namespace {caller.namespace} {label}"
        remedy = f"If the client should have access, label its namespace: `{command}`"
    elif direction == "Ingress" and _uses_host_network(caller.active_pods[0]):
        action += f": {caller.name} uses hostNetwork, so no pod or namespace selector matches it"
        remedy = Remedy(
            f"Add an ipBlock with the node addresses under ingress.from of NetworkPolicy {name}.",
            target=f"NetworkPolicy/{name}",
        )
    if service is None:
        action = "resolve any name: UDP traffic to the cluster DNS is blocked"
        remedy = Remedy(
            "Allow egress to port 53 (UDP and TCP) of the pods k8s-app=kube-dns in kube-system, "
            f"in NetworkPolicy {name} or in a separate policy.",
            target=f"NetworkPolicy/{name}",
        )
    return build_object_finding(
        Cause.NETWORK_POLICY_BLOCKS,
        policy,
        confidence=estimate(Basis.REPORTED),
        summary=f"NetworkPolicy {name} does not let {caller.ref} {action} ({direction})",
        evidence=(
            citing.cite_object(policy, "spec"),
            citation,
            *(endpoints.cite_endpoints(case, service)[:1] if service is not None else ()),
        ),
        facts={
            "networkPolicy": name,
            "direction": direction,
            "dependency": dependency,
            "dependent": caller.short_ref,
            **({"remedy": remedy} if remedy else {}),
        },
        affected=[caller, service],
    )


def _advise_target_port(case: Case, policy: Object, direction: str, service: Object | None) -> str:
    """Return a remedy if the policy allows the Service port instead of the pod port, which is the one it matches.

    https://kubernetes.io/docs/concepts/services-networking/network-policies/#behavior-of-to-and-from-selectors
    """
    backend_pods = case.topology.pods_of(service) if service is not None else []
    targets = (
        {port for port, _ in _resolve_target_ports(service, backend_pods[0])}
        if service is not None and backend_pods
        else set()
    )
    service_ports = {fields.integer(part, "port") for part in fields.items(service, "spec", "ports")} - {None, *targets}
    rules = fields.items(policy, "spec", direction.lower())
    allowed = {fields.integer(entry, "port") for rule in rules for entry in fields.items(rule, "ports")}
    if not service_ports & allowed or not targets:
        return ""
    service_port, pod_port = next(iter(service_ports & allowed)), min(targets)
    return Remedy(
        f"Use port {pod_port} instead of {service_port} in NetworkPolicy {fields.name(policy)}: policies match the "
        "pod's port, not the Service's.",
        target=f"NetworkPolicy/{fields.name(policy)}",
    )
