"""Explain a failure after a configuration change with the error that the application logged."""

from collections.abc import Sequence

from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.reason import Reason
from incident_agents._diagnosis.remedy import Remedy
from incident_commander.api.causes import Cause


def explain_config_crash(finding: Finding, others: Sequence[Finding]) -> Reason | None:
    """Return the recognised crash error of the same workload as the reason for a ConfigurationChanged finding."""
    if finding.cause is not Cause.CONFIGURATION_CHANGED or finding.facts.get("remedy"):
        return None
    effects = (other for other in others if finding.key in other.explained_by and other.object == finding.object)
    crash = next(
        (other for other in effects if other.facts.get("remedy") and other.analyser in ("crashes", "exhaustion")), None
    )
    if crash is None:
        return None
    remedy, source = crash.facts["remedy"], finding.facts.get("changedConfigMap", "")
    return Reason(
        crash.summary,
        crash.evidence[:2],
        Remedy(f"Fix ConfigMap {source}, or revert the change. {remedy}", target=f"ConfigMap/{source}"),
    )
