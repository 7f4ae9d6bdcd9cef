"""Check the peers of the egress destinations that the chart lists on its NetworkPolicies."""

import json
from collections.abc import Iterator, Sequence
from ipaddress import ip_address, ip_network

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, warn
from incident_commander._cli.checks.inputs import read
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api import kinds
from incident_commander.api.names import GROUP

_ANNOTATION = f"{GROUP}/egress"
_POD_IDENTITY_VARIABLE = "AWS_CONTAINER_CREDENTIALS_FULL_URI"


def list_destinations(policies: Sequence[Object], pod: Object) -> list[Object]:
    """Return a pod's or pod template's destinations. The chart's ``_egress.tpl`` describes their fields."""
    destinations: list[Object] = []
    for policy in policies:
        if matches_selector(fields.strings(pod, "metadata", "labels"), fields.mapping(policy, "spec", "podSelector")):
            try:
                destinations += fields.items(json.loads(fields.text(policy, "metadata", "annotations", _ANNOTATION)))
            except ValueError:
                continue
    return destinations


async def probe_egress_peers(cluster: Cluster, facts: Facts) -> list[Finding]:
    """Report peers that restrict nothing, and those that block the API server or EKS Pod Identity."""
    policies = _or_empty(await read(lambda: cluster.list(kinds.NETWORK_POLICY, facts.namespace)))
    deployments = _or_empty(facts.list_objects(kinds.DEPLOYMENT))
    by_pod = [list_destinations(policies, fields.mapping(obj, "spec", "template")) for obj in deployments]
    findings = [
        warn(
            "Egress",
            f"networkPolicies.{limited} has no effect on port {port}, which another rule opens to every host",
            f"also set the chart value networkPolicies.{unlimited} (docs/reference/network-policies.md)",
        )
        for limited, unlimited, port in sorted({overlap for listed in by_pod for overlap in _find_overlaps(listed)})
    ]
    api_server = next((d for listed in by_pod for d in listed if d.get("peersValue") == "apiServerTo"), None)
    if api_server is None or api_server.get("entity"):
        return findings
    peers = fields.items(api_server, "to")
    if missing := await _find_missing_addresses(cluster, peers):
        message = f"networkPolicies.apiServerTo does not include the API server at {', '.join(missing)}"
        findings.append(warn("Egress", message, "add its addresses or subnets (docs/reference/network-policies.md)"))
    crds = map(fields.name, _or_empty(facts.list_objects(kinds.CUSTOM_RESOURCE_DEFINITION)))
    if "ciliumnetworkpolicies.cilium.io" in crds and (peers or await _uses_pod_identity(cluster, facts.namespace)):
        message = f"Cilium may not match the ipBlock for {'the API server' if peers else 'the EKS Pod Identity agent'}"
        findings.append(warn("Egress", message, "set networkPolicies.cilium=true"))
    return findings


def _find_overlaps(destinations: Sequence[Object]) -> Iterator[tuple[str, str, int]]:
    """Yield a value with peers, a value without any, and a port that both open. Rules are additive."""
    configurable = [d for d in destinations if d.get("peersValue") and not d.get("entity")]
    for limited in (d for d in configurable if d.get("to") and d["peersValue"] != "apiServerTo"):
        for unlimited in (d for d in configurable if not d.get("to")):
            for port in set(limited.get("ports", ())) & set(unlimited.get("ports", ())):
                yield limited["peersValue"], unlimited["peersValue"], port


async def _find_missing_addresses(cluster: Cluster, peers: Sequence[Object]) -> list[str]:
    """Return the API server's addresses that no peer matches. Selectors are assumed to match."""
    if not peers or any("ipBlock" not in peer for peer in peers):
        return []
    endpoints = await read(lambda: cluster.get(kinds.ENDPOINT_SLICE, "default", "kubernetes"))
    addresses = [a for entry in fields.items(endpoints, "endpoints") for a in fields.get_strings(entry, "addresses")]
    return [address for address in addresses if not any(_contains(peer["ipBlock"], address) for peer in peers)]


def _contains(block: Object, address: str) -> bool:
    cidrs = (fields.text(block, "cidr"), *fields.get_strings(block, "except"))
    try:
        is_included, *is_excluded = (ip_address(address) in ip_network(cidr, strict=False) for cidr in cidrs)
    except ValueError:
        return False
    return is_included and not any(is_excluded)


async def _uses_pod_identity(cluster: Cluster, namespace: str) -> bool:
    pods = _or_empty(await read(lambda: cluster.list(kinds.POD, namespace)))
    variables = (v for pod in pods for c in fields.items(pod, "spec", "containers") for v in fields.items(c, "env"))
    return any(variable.get("name") == _POD_IDENTITY_VARIABLE for variable in variables)


def _or_empty(objects: Sequence[Object] | Unread) -> Sequence[Object]:
    return () if isinstance(objects, Unread) else objects
