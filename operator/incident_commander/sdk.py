"""The supported Python API: resource models, offline diagnosis and offline verification."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from incident_agents._diagnosis import engine
from incident_commander._core.consensus.audit import Finding, audit
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander.api.agent import Agent
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.notification_policy import NotificationPolicy
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.runbook import Runbook
from incident_commander.api.service_profile import ServiceProfile
from incident_commander.api.statement import Diagnosis, Hypothesis
from incident_commander.errors import IncidentCommanderError

__all__ = [
    "Agent",
    "Cause",
    "Diagnosis",
    "Finding",
    "Hypothesis",
    "Incident",
    "IncidentCommanderError",
    "NotificationPolicy",
    "Outcome",
    "Phase",
    "RemediationPolicy",
    "Runbook",
    "ServiceProfile",
    "TargetRef",
    "VerificationResult",
    "diagnose",
    "verify",
]


@dataclass(frozen=True, slots=True)
class VerificationResult:
    """The checks of an Incident's signed decision. The result is truthy only if all of them passed."""

    checks: tuple[Finding, ...]

    def __bool__(self) -> bool:
        return all(check.passed for check in self.checks)


def diagnose(bundle: str | Path, *, target: TargetRef | None = None, namespace: str | None = None) -> Diagnosis:
    """Diagnose a bundle or dump (folder, tar or zip). Raises IncidentCommanderError if it cannot be read."""
    evidence = read_evidence(Path(bundle), target=target, namespace=namespace)
    return engine.diagnose(evidence, None, evidence.captured_at)


def verify(incident: Incident, agents: Sequence[Agent], policy: RemediationPolicy | None = None) -> VerificationResult:
    """Check the Incident's certificate against the agents' public keys and the policy's or the default quorum.

    An Incident without a certificate fails.
    """
    return VerificationResult(tuple(audit(incident, agents, policy.spec.consensus if policy else None)))
