"""Diagnose a predicted Incident from its forecast, which a healthy workload does not refute. Pure."""

from contextlib import closing

from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.growing_release import name_release
from incident_commander._facts.collect.release_growth import ReleaseGrowth, build_forecast, is_release_suspected
from incident_commander._facts.forecasting.result import Reason, Status
from incident_commander._facts.forecasting.runway import Runway
from incident_commander._facts.intake.early_warning import parse_early_warning
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._fixes.planning.prevention import size_prevention
from incident_commander._fixes.planning.stakes import MIN_ACTION_CONFIDENCE
from incident_commander.api.causes import Cause
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.api.statement import Citation, CitationKind, Diagnosis, Hypothesis

_FOLLOWED_CAUSES = (Cause.EXHAUSTION_PREDICTED, Cause.UNKNOWN)
"""The causes of an escalated Incident that a forecast can reopen."""
_DEFAULT_NEXT_STEP = "Reduce the usage or raise the limit"
_NEXT_STEPS = {
    "memory": "Look for a memory leak; a restart only buys time",
    "jvm-heap": "Find the leak in a heap dump, or raise -Xmx. More container memory does not enlarge a fixed heap",
    "node-heap": "Find the leak in a heap snapshot, or raise --max-old-space-size. More container memory does not help",
    "file-descriptors": "Look for sockets or files that are never closed; a restart only buys time",
    "volume": "Free space or expand the claim",
    "inodes": "Delete small files or expand the claim",
    "hpa": "Raise maxReplicas or reduce the load",
    "certificate": "Renew the certificate, and check that its pods load the new one",
    "error-budget": "Find the source of the errors and postpone risky releases",
}


def apply_forecast(
    diagnosis: Diagnosis,
    incident: Incident,
    runway: Runway,
    growth: ReleaseGrowth | None = None,
    evidence: Evidence | None = None,
) -> Diagnosis:
    """Replace the diagnosis with the forecast, unless alerts report a failure that has already begun.

    A release that ``growth`` suspects is looked up in ``evidence``.
    """
    series, forecast, target = runway.at_risk, build_forecast(runway, growth), incident.spec.target_ref
    # Further growth must not turn a forecast into an ordinary cause, whose fix would bypass spec.prevention.
    was_forecast = any(top.cause in _FOLLOWED_CAUSES for top in incident.status.hypotheses[:1])
    has_cause = not was_forecast and any(
        h.cause is not Cause.UNKNOWN and h.confidence >= MIN_ACTION_CONFIDENCE for h in diagnosis.hypotheses
    )
    namespace = incident.metadata.namespace or ""
    firing = (alert for alert in incident.spec.alerts if alert.status is AlertStatus.FIRING)
    reports_failure = any(parse_early_warning(alert, namespace) is None for alert in firing)
    if not incident.spec.is_forecast_only and (
        has_cause or reports_failure or series is None or runway.healthy is False
    ):
        return diagnosis
    gaps = [runway.gap[:1024]] if runway.gap else []
    if series is None:
        unknown = Hypothesis(cause=Cause.UNKNOWN, object=target, confidence=0, summary=forecast.message)
        return Diagnosis(hypotheses=[unknown], gaps=gaps)
    is_expiry = series.prediction.reason is Reason.DEADLINE
    hypothesis = Hypothesis(
        cause=Cause.EXHAUSTION_PREDICTED,
        object=target,
        confidence=estimate(Basis.OBSERVED, gaps=2)
        if series.prediction.status is Status.WATCH
        else estimate(Basis.OBSERVED, "forecast interval"),
        summary=forecast.message,
        evidence=[Citation(kind=CitationKind.METRIC, ref=forecast.series, value=forecast.current or forecast.message)],
        facts={
            "resource": runway.resource,
            "forecast": runway.to_forecast().message[:256],
            "nextStep": _NEXT_STEPS.get("certificate" if is_expiry else runway.resource, _DEFAULT_NEXT_STEP),
            **size_prevention(runway),
        },
    )
    if growth is not None and evidence is not None and is_release_suspected(growth):
        with closing(build_case(evidence, incident, runway.at)) as case:
            hypothesis = name_release(case, hypothesis, growth)
    return Diagnosis(hypotheses=[hypothesis], gaps=gaps)
