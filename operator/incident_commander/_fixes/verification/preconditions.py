"""Confirmation by Prometheus of the alert and the PromQL preconditions that a Runbook matched."""

from datetime import datetime

from incident_commander._core.ports import Metrics
from incident_commander._facts.promql import queries
from incident_commander._fixes.verification.observation import check_promql
from incident_commander.api.incident import CheckResult
from incident_commander.api.plan import MatchedSymptom
from incident_commander.api.reasons import VoteReason
from incident_commander.errors import MetricsUnavailable, Refusal


async def require_symptom(metrics: Metrics | None, symptom: MatchedSymptom, now: datetime) -> None:
    """Raise ``Refusal`` unless the alert is firing with these label values and every precondition holds.

    The Incident's own copy of the alert is not evidence, because any client that creates Incidents can write one.
    """
    labels = [("alertname", symptom.alert), ("alertstate", "firing"), *symptom.labels.items(), *symptom.scope.items()]
    selector = f"ALERTS{{{','.join(queries.equals(*label) for label in dict.fromkeys(labels))}}}"
    if not await _query_values(metrics, symptom.alert, selector, now):
        raise Refusal("AlertNotFiring", f"Prometheus has no series {selector}")
    for check in symptom.promql:
        outcome = check_promql(check, await _query_values(metrics, check.name, check.query, now))
        if outcome.result is not CheckResult.PASS:
            reason = "PreconditionFailed" if outcome.result is CheckResult.FAIL else VoteReason.SYMPTOM_UNKNOWN
            raise Refusal(reason, f"precondition {check.name}: {outcome.message}")


async def _query_values(metrics: Metrics | None, name: str, promql: str, now: datetime) -> list[float]:
    try:
        if metrics is None:
            raise MetricsUnavailable("no Prometheus is configured")
        results = await metrics.query(queries.expression(name, promql), now)
    except MetricsUnavailable as error:
        raise Refusal(VoteReason.SYMPTOM_UNKNOWN, f"cannot evaluate {name}: {error}") from error
    return [series.points[-1][1] for series in results if series.points]
