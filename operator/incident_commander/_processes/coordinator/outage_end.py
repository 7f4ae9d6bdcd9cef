"""Checks whether an Incident's resolved alerts mark a real recovery."""

from incident_commander._core.ports import Clock, Cluster, Metrics
from incident_commander._facts.promql.scraping import describe_lost_source
from incident_commander._processes.coordinator.measurement import observe
from incident_commander.api.incident import CheckResult, Incident
from incident_commander.api.plan import VerificationPlan
from incident_commander.errors import MetricsUnavailable


async def find_failed_check(cluster: Cluster, metrics: Metrics | None, clock: Clock, incident: Incident) -> str:
    """Return why the target cannot be called recovered now, or an empty string if it can."""
    observation = await observe(cluster, metrics, clock, incident, VerificationPlan(), incident.spec.target_ref, None)
    if observation.scaled_to_zero:
        return "the workload is scaled to zero"
    failures = (check for check in observation.checks if check.result is not CheckResult.PASS)
    # For a kind without a health check, the alerts are the only evidence.
    return next((check.message for check in failures if check.reason != "KindNotJudged"), "")


async def find_scrape_gap(metrics: Metrics | None, incident: Incident) -> str:
    """Describe the scrape gap during which the last alert resolved; return an empty string if there was none."""
    by_end = {alert.ends_at: alert for alert in incident.spec.alerts if alert.ends_at is not None}
    if metrics is None or not by_end:
        return ""
    end = max(by_end)
    try:
        gap = await describe_lost_source(metrics, by_end[end], incident.spec.target_ref, end)
    except MetricsUnavailable as error:
        return f"Prometheus could not be checked for a scrape gap: {error}"
    return gap and f"{by_end[end].name} resolved during a scrape gap: {gap}"
