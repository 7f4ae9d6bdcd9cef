"""Check that NetworkPolicies open the ports of the Services that the operator calls.

A policy matches the pod's port, but the chart knows only the URL's. The two differ if the Service has a ``targetPort``.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_commander._cli.checks.egress_peers import list_destinations
from incident_commander._cli.checks.egress_urls import infer_services
from incident_commander._cli.checks.facts import BlockedPort, Endpoint, Facts, Queries, Unread
from incident_commander._cli.checks.finding import Finding, fail, skipped, warn
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api import kinds
from incident_commander.errors import NotFound

_SERVICE_HOST = re.compile(r"([-a-z0-9]+)(?:\.([-a-z0-9]+)(?:\.svc[-a-z0-9.]*)?)?")


async def find_blocked_ports(cluster: Cluster, facts: Facts) -> list[BlockedPort]:
    """Return the pod ports that a component needs and no egress rule opens. Raises ``ClusterError``."""
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    policies = await cluster.list(kinds.NETWORK_POLICY, facts.namespace)
    if isinstance(deployments, Unread) or not policies:
        return []
    callers: dict[Endpoint, list[Object]] = {}
    for deployment in deployments:
        template = fields.mapping(deployment, "spec", "template")
        if destinations := list_destinations(policies, template):
            services = _list_services(destinations)
        else:
            services = await infer_services(cluster, facts.namespace, template)
        for endpoint in services:
            callers.setdefault(replace(endpoint, namespace=endpoint.namespace or facts.namespace), []).append(template)
    return [
        BlockedPort(endpoint, pod_port)
        for endpoint, templates in callers.items()
        for pod_port in await _read_pod_ports(cluster, endpoint.namespace, endpoint.name, endpoint.port)
        if not all(_is_open(policies, template, pod_port) for template in templates)
    ]


def _list_services(destinations: Sequence[Object]) -> list[Endpoint]:
    """Return each endpoint of the chart's destinations that may be a Service."""
    return [
        Endpoint(host[1], host[2], fields.integer(endpoint, "port") or 0, value == "prometheusPorts", value)
        for destination in destinations
        if (value := fields.text(destination, "portsValue"))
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
        endpoint = blocked.endpoint
        yield (fail if is_failing and endpoint.is_prometheus else warn)(
            "Egress",
            f"Service {endpoint.namespace}/{endpoint.name} forwards port {endpoint.port} to pod port "
            f"{blocked.pod_port}, which the operator's NetworkPolicies block",
            f"add {blocked.pod_port} to the chart value networkPolicies.{endpoint.value}"
            if endpoint.value
            else f"allow egress to port {blocked.pod_port} in your NetworkPolicies in {facts.namespace}",
        )
