"""Check that NetworkPolicies open the ports of the Services that the operator calls.

A policy matches the pod's port, but the chart knows only the URL's. The two differ if the Service has a ``targetPort``.
"""

import re
from collections.abc import Iterator, Sequence

from incident_commander._cli.checks.egress_fallback import infer_services
from incident_commander._cli.checks.egress_peers import list_destinations
from incident_commander._cli.checks.facts import BlockedPort, Facts, Queries, Unread
from incident_commander._cli.checks.finding import Finding, fail, skipped, warn
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api import kinds
from incident_commander.errors import NotFound

_PROMETHEUS_PORTS, _EXTRA_EGRESS = "prometheusPorts", "extraEgress"
_SERVICE_HOST = re.compile(r"([-a-z0-9]+)(?:\.([-a-z0-9]+)(?:\.svc[-a-z0-9.]*)?)?")


async def find_blocked_ports(cluster: Cluster, facts: Facts) -> list[BlockedPort]:
    """Return the pod ports that a component needs and no egress rule opens. Raises ``ClusterError``."""
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    policies = await cluster.list(kinds.NETWORK_POLICY, facts.namespace)
    if isinstance(deployments, Unread) or not policies:
        return []
    callers: dict[tuple[str, str, int, str], list[Object]] = {}
    for deployment in deployments:
        template = fields.mapping(deployment, "spec", "template")
        if destinations := list_destinations(policies, template):
            services = _list_services(destinations)
        else:
            services = await infer_services(cluster, facts.namespace, template)
        for name, namespace, port, value in services:
            callers.setdefault((namespace or facts.namespace, name, port, value), []).append(template)
    return [
        BlockedPort(f"{namespace}/{name}", port, pod_port, value)
        for (namespace, name, port, value), templates in callers.items()
        for pod_port in await _read_pod_ports(cluster, namespace, name, port)
        if not all(_is_open(policies, template, pod_port) for template in templates)
    ]


def _list_services(destinations: Sequence[Object]) -> list[tuple[str, str, int, str]]:
    """Return the name, namespace, port and chart value of each endpoint that may be a Service."""
    return [
        (host[1], host[2], fields.integer(endpoint, "port") or 0, fields.text(destination, "portsValue"))
        for destination in destinations
        for endpoint in fields.items(destination, "endpoints")
        if (host := _SERVICE_HOST.fullmatch(fields.text(endpoint, "host").lower()))
    ]


async def _read_pod_ports(cluster: Cluster, namespace: str, name: str, port: int) -> list[int]:
    """Return the pod ports behind a Service port; empty if the host is not a Service."""
    try:
        spec = fields.mapping(await cluster.get(kinds.SERVICE, namespace, name), "spec")
    except NotFound:
        return []
    if spec.get("clusterIP") == "None" or spec.get("type") == "ExternalName":  # DNS only: no port is translated.
        return [port]
    target = next((p.get("targetPort", port) for p in fields.items(spec, "ports") if p.get("port") == port), port)
    if isinstance(target, int):
        return [target]
    selector = ",".join(f"{key}={value}" for key, value in fields.strings(spec, "selector").items())
    pods = await cluster.list(kinds.POD, namespace, labels=selector) if selector else []
    containers = [c for pod in pods for key in ("containers", "initContainers") for c in fields.items(pod, "spec", key)]
    return sorted({p["containerPort"] for c in containers for p in fields.items(c, "ports") if p.get("name") == target})


def _is_open(policies: Sequence[Object], template: Object, port: int) -> bool:
    """Return True if the pod may open a TCP connection to the port. Peers and named ports are assumed to match."""
    labels = fields.strings(template, "metadata", "labels")
    applied = [
        policy
        for policy in policies
        if "Egress" in fields.get_strings(policy, "spec", "policyTypes")
        and matches_selector(labels, fields.mapping(policy, "spec", "podSelector"))
    ]
    rules = [rule for policy in applied for rule in fields.items(policy, "spec", "egress")]
    return not applied or any(
        entry.get("protocol", "TCP") == "TCP"
        and (not isinstance(first := entry.get("port"), int) or first <= port <= entry.get("endPort", first))
        for rule in rules
        for entry in fields.items(rule, "ports") or [{}]
    )


def check_egress(facts: Facts) -> Iterator[Finding]:
    """Report blocked ports. Not every network plugin enforces policies, so only failing queries make this a FAIL."""
    yield from facts.egress_peers
    if isinstance(facts.blocked_ports, Unread):
        yield skipped(
            "Egress", facts.blocked_ports.message, "request read access to networkpolicies, services and pods"
        )
        return
    is_failing = isinstance(facts.queries, Queries) and facts.queries.failed and not facts.queries.succeeded
    for blocked in facts.blocked_ports:
        entry = f"{{ports: [{{port: {blocked.pod_port}}}]}}" if blocked.value == _EXTRA_EGRESS else blocked.pod_port
        yield (fail if is_failing and blocked.value == _PROMETHEUS_PORTS else warn)(
            "Egress",
            f"Service {blocked.service} forwards port {blocked.port} to pod port {blocked.pod_port}, "
            "which the operator's NetworkPolicies block",
            f"add {entry} to the chart value networkPolicies.{blocked.value}",
        )
