"""A change came right before the trouble: what it broke, the program says itself."""

from __future__ import annotations

from collections.abc import Sequence

from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.reasons.reason import Reason
from incident_agents.diagnosis.remedy import Remedy
from incident_commander.api.causes import Cause


def last_words(finding: Finding, others: Sequence[Finding]) -> Reason | None:
    """Of a mere coincidence: the effect on the same object whose words are understood."""
    if finding.cause is not Cause.CONFIGURATION_CHANGED or finding.facts.get("remedy"):
        return None
    effects = (one for one in others if finding.key in one.explained_by and one.object == finding.object)
    said = next((one for one in effects if one.facts.get("remedy") and one.analyser in ("crashes", "exhaustion")), None)
    if said is None:
        return None
    helps, source = said.facts["remedy"], finding.facts.get("changedConfigMap", "")
    return Reason(
        said.summary,
        said.evidence[:2],
        Remedy(f"Correct ConfigMap {source}, or take its change back. {helps}", target=f"ConfigMap/{source}"),
    )
