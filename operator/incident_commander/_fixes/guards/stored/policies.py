"""The RemediationPolicies in the cluster."""

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.planning.policy import parse_stored_policy, select_policy
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.policy import RemediationPolicy


async def read_policies(cluster: Cluster) -> list[RemediationPolicy]:
    """Read all policies. An invalid policy blocks remediation only for the objects that it might match."""
    return [parse_stored_policy(stored) for stored in await cluster.list(kinds.REMEDIATION_POLICY)]


async def read_policy(cluster: Cluster, incident: Incident, target: Object | None) -> RemediationPolicy | None:
    """Read the effective policy of the Incident's target. An invalid policy is treated as Observe."""
    policies, ref = await read_policies(cluster), incident.spec.target_ref
    if ref is None:
        return None
    return select_policy(
        policies,
        namespace=ref.namespace or "",
        labels=fields.strings(target or {}, "metadata", "labels"),
        severity=incident.spec.severity,
        target_kind=ref.kind,
    )
