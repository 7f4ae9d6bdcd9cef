"""Measurement of the symptoms that Runbooks match on. The proposer and every voter run their own queries."""

from collections.abc import Iterable, Sequence
from datetime import datetime

from incident_commander._core.ports import Metrics
from incident_commander._fixes.planning.planner import Declined, explain_mismatch
from incident_commander._fixes.planning.symptoms import build_symptom, list_matching_alerts, needs_symptom
from incident_commander._fixes.planning.template import SymptomMatch
from incident_commander._fixes.verification.preconditions import require_symptom
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.plan import MatchedSymptom
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

MAX_MEASURED_ALERTS = 5
"""The number of distinct sets of label values that are queried for one Runbook."""
NO_CAUSE = Hypothesis(cause=Cause.UNKNOWN, confidence=0, summary="the Runbook matches a symptom")


async def match_symptoms(
    metrics: Metrics | None,
    incident: Incident,
    hypotheses: Sequence[Hypothesis],
    runbooks: Iterable[Runbook],
    operator_namespace: str,
    now: datetime,
) -> tuple[list[SymptomMatch], list[Declined]]:
    """Return the matches that Prometheus confirms, and the reason for each one that it does not."""
    own = incident.metadata.namespace or ""
    namespace = None if own == operator_namespace else own
    matches: list[SymptomMatch] = []
    declined = []
    for runbook in filter(needs_symptom, runbooks):
        name, candidates = runbook.metadata.name, hypotheses if runbook.spec.match.causes else [NO_CAUSE]
        if fitting := [h for h in candidates if not explain_mismatch(incident, h, runbook)]:
            try:
                symptom = await _find_symptom(metrics, incident, runbook, namespace, now)
            except Refusal as refusal:
                declined.append(Declined(name, refusal.reason, str(refusal)))
            else:
                matches += (SymptomMatch.model_construct(**dict(h), runbook=name, symptom=symptom) for h in fitting)
        elif not runbook.spec.match.causes and list_matching_alerts(incident, runbook):
            declined.append(Declined(name, "KindNotAllowed", explain_mismatch(incident, NO_CAUSE, runbook)))
    return matches, declined


async def _find_symptom(
    metrics: Metrics | None, incident: Incident, runbook: Runbook, namespace: str | None, now: datetime
) -> MatchedSymptom:
    """Return the symptom of the first alert that Prometheus confirms, or raise the first alert's ``Refusal``."""
    measured: list[MatchedSymptom] = []
    refusals = []
    for alert in list_matching_alerts(incident, runbook):
        try:
            symptom = build_symptom(runbook, alert, namespace)
            if symptom not in measured and len(measured) < MAX_MEASURED_ALERTS:
                measured.append(symptom)
                await require_symptom(metrics, symptom, now)
                return symptom
        except Refusal as refusal:
            refusals.append(refusal)
    raise refusals[0]
