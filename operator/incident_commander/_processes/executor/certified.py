"""Certificate verification against the executor's own reads. Pure."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.consensus.certificate import verify_certificate
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan
from incident_commander.api.policy import RemediationPolicy
from incident_commander.errors import Refusal


def certified_plan(
    incident: Incident, agents: Sequence[Agent], policy: RemediationPolicy | None, now: datetime
) -> Plan:
    """Return the Incident's plan after verifying its certificate.

    Raises ``InvalidCertificate`` (a ``Refusal``) if the certificate is invalid.
    """
    plan, certificate = incident.status.plan, incident.status.consensus.certificate
    if plan is None or certificate is None:
        raise Refusal("NoCertificate", "the Incident's status has no certified plan")
    verify_certificate(
        certificate,
        plan=plan,
        incident_uid=incident.metadata.uid,
        agents=agents,
        consensus_policy=policy.spec.consensus if policy is not None else None,
        now=now,
    )
    return plan
