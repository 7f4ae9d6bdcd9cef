"""Whether users are affected now, by the measure of service and the alerts. Pure."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._core.tables.page.facts import Outage
from incident_commander._facts.metrics.service.comparison import Aspect, Trend, compare_service
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._facts.metrics.service.recovery import LOOKBACK
from incident_commander._facts.metrics.symptoms.rules import find_alert_rules
from incident_commander._facts.metrics.symptoms.signals import derive_signal, is_about_application, iter_conditions
from incident_commander._facts.promql.syntax import PromQLError
from incident_commander._fixes.verification.service.harm import measure_latest
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.phases.execution import find_running_job
from incident_commander.api.effect import ServiceMeasure
from incident_commander.api.incident import Alert, Incident
from incident_commander.api.statement import Severity

_BASELINE_WINDOW, _OUTAGE_WINDOW = timedelta(minutes=5), timedelta(minutes=1)
_LATEST_WINDOW = timedelta(seconds=30)


@dataclass(frozen=True, slots=True)
class Impact:
    """The comparison of the present with the time before the first alert."""

    harm: str = ""
    """How users are affected. Empty if they are not seen to be."""
    is_measured: bool = False
    """True if the pods and requests can show that they are not."""
    contained_since: datetime | None = None
    """The time of a release whose pods fail while the old ones provide all capacity."""


def measure_impact(history: ServiceHistory | None, alerted_at: datetime, *, has_capacity: bool = False) -> Impact:
    """Compare the present with the time before the first alert. With ``has_capacity``, only requests count."""
    if history is None:
        return Impact()
    pods = history.target.pods
    has_lost_pods = pods.serving < pods.desired and not has_capacity
    if has_lost_pods and (pods.failure or not pods.serving):
        return Impact(f"{pods.workload.short_ref} has {pods.serving} of {pods.desired} pods serving")
    present = measure_latest(history)
    earlier = iter_periods(history, alerted_at - LOOKBACK, alerted_at, _BASELINE_WINDOW)
    comparisons = [compare_service(before, present) for before in earlier]
    if worse := [comparison for comparison in comparisons if comparison.trend is Trend.WORSE]:
        return Impact(worse[-1].message)
    if has_lost_pods:
        return Impact()
    is_measured = any(comparison.trend is not Trend.UNKNOWN for comparison in comparisons)
    is_contained = has_capacity or (bool(pods.failure) and not pods.updated_serving)
    return Impact("", is_measured, (history.target.released_at or alerted_at) if is_contained else None)


def has_service_recovered(history: ServiceHistory, start: datetime) -> bool:
    """Return True if the target's requests were worse at some time after ``start``, and are now as good as before it.

    The measure must have shown the failure, because it says nothing about one that it cannot see. The end of
    chronic errors is no recovery from it.
    """
    pods, latest_at = history.target.pods, history.now - _LATEST_WINDOW
    if pods.failure or pods.serving < pods.desired:
        return False
    present = history.measure(latest_at, history.now)
    usual = list(iter_periods(history, start - LOOKBACK, start, _BASELINE_WINDOW))
    if not usual or any(compare_service(before, present).trend in (Trend.WORSE, Trend.UNKNOWN) for before in usual):
        return False
    return any(
        (difference.workload, difference.aspect is Aspect.PODS) == (history.target.name, False)
        for period in iter_periods(history, start, latest_at, _OUTAGE_WINDOW)
        if any(compare_service(before, period).trend is Trend.WORSE for before in usual)
        for difference in compare_service(present, period).select(Trend.WORSE)
    )


def assess_outage(incident: Incident, impact: Impact) -> Outage:
    """Return whether an outage is measured, or reported by a firing alert that the measure cannot dismiss.

    A Critical alert may report what no request metric shows. A Warning whose Job is running is being fixed as intended.
    """
    if impact.harm:
        return Outage.MEASURED
    since = impact.contained_since
    alerts = [a for a in list_firing(incident) if since is None or _shows_other_failure(a, incident, since)]
    job, severity = find_running_job(incident), incident.spec.severity
    is_unexplained = not impact.is_measured and (job is None or any(a.starts_at > job.started_at for a in alerts))
    qualifies = severity is Severity.CRITICAL or (severity is Severity.WARNING and is_unexplained)
    return Outage.ALERTED if alerts and qualifies else Outage.ABSENT


def iter_periods(
    history: ServiceHistory, start: datetime, end: datetime, length: timedelta
) -> Iterator[ServiceMeasure]:
    """Measure consecutive periods, newest first, skipping those without requests."""
    while end > start:
        measure = history.measure(end - length, end)
        if any(counts.requests for workload in measure.workloads for counts in workload.requests):
            yield measure
        end -= length


def _shows_other_failure(alert: Alert, incident: Incident, released_at: datetime) -> bool:
    """Return True if the alert neither comes from a release without traffic nor lingers after a fix."""
    is_fixed = any(alert.starts_at < attempt.started_at for attempt in incident.status.execution.attempts)
    return (alert.starts_at < released_at and not is_fixed) or _is_about_requests(alert)


def _is_about_requests(alert: Alert) -> bool:
    """Return True if the alert's expression reads errors or latency, which pods without traffic cannot cause."""
    with suppress(PromQLError):
        conditions = (c for rule in find_alert_rules(alert, (), "") for c in iter_conditions(rule.expression))
        return any(is_about_application(c.value) and derive_signal(c).quantity.is_service_level for c in conditions)
    return False
