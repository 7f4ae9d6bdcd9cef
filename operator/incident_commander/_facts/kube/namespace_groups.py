"""Read the namespace groups. A client that may not list RemediationPolicies sees none."""

from collections.abc import Iterable
from contextlib import suppress

from pydantic import ValidationError

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.namespace_group import list_group_namespaces
from incident_commander.api.policy import RemediationPolicy
from incident_commander.errors import Forbidden, NotFound, NotRecorded


def parse_group_policies(stored: Iterable[Object]) -> list[RemediationPolicy]:
    """Parse the policies that declare groups. An invalid policy shares nothing."""
    policies = []
    for obj in stored:
        if fields.items(obj, "spec", "namespaceGroups"):
            with suppress(ValidationError):
                policies.append(RemediationPolicy.model_validate(obj))
    return policies


async def read_group_policies(cluster: Cluster) -> list[RemediationPolicy]:
    """Read the policies that declare groups. Raises ``ClusterError`` if the API server is unavailable."""
    try:
        return parse_group_policies(await cluster.list(kinds.REMEDIATION_POLICY))
    except Forbidden, NotFound, NotRecorded:
        return []


async def read_group_namespaces(cluster: Cluster, namespace: str) -> frozenset[str]:
    """Return the namespace and those that share a group with it. Raises ``ClusterError``."""
    return list_group_namespaces(await read_group_policies(cluster), namespace)
