"""Measure the requests before a plan, because an alert both lags and outlasts its failure."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.consensus.autonomy.record import format_name
from incident_commander._core.ports import Cluster, Metrics
from incident_commander._core.tables.autonomy.facts import Harm
from incident_commander._core.tables.autonomy.proofs import SERVING_PROOFS
from incident_commander._facts.collect.service import read_service
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander._facts.metrics.service.recovery import LOOKBACK, have_requests_recovered, may_requests_fail
from incident_commander._fixes.planning.change_steps import REQUEST_HARM
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.api.plan import Plan
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Forbidden, MetricsUnavailable


async def mark_ended_harm(
    cluster: Cluster, metrics: Metrics | None, incident: Incident, hypotheses: Sequence[Hypothesis], now: datetime
) -> list[Hypothesis]:
    """Return the hypotheses, with their harm set to ended if the target serves normally. Raises ``ClusterError``."""
    target, alerts = incident.spec.target_ref, incident.spec.alerts
    is_measured = metrics is not None and any(REQUEST_HARM in hypothesis.facts for hypothesis in hypotheses)
    if not (is_measured and alerts and incident.status.current_rounds and target and target.kind in MEASURED_KINDS):
        return list(hypotheses)
    alerted_at = min(alert.starts_at for alert in [a for a in alerts if a.status is AlertStatus.FIRING] or alerts)
    try:
        history = await read_service(cluster, metrics, target, alerted_at - LOOKBACK, now, with_callers=False)
    except Forbidden, MetricsUnavailable:
        return list(hypotheses)  # The alert's own series, which the diagnosis has just read, still shows the harm.
    if history is None or not have_requests_recovered(history, alerted_at):
        return list(hypotheses)
    ended = {REQUEST_HARM: format_name(Harm.ENDED)}
    return [h.model_copy(update={"facts": h.facts | ended}) if REQUEST_HARM in h.facts else h for h in hypotheses]


async def doubts_previous_pods(
    cluster: Cluster, metrics: Metrics | None, incident: Incident, plans: Sequence[Plan], now: datetime
) -> bool:
    """Return True if a proof claims that the previous pods serve, and their requests fail or cannot be read.

    Raises ``ClusterError``.
    """
    claims = set(map(format_name, SERVING_PROOFS))
    proven = (plan for plan in plans if metrics and plan.autonomy and plan.autonomy.proof in claims)
    refs = {str(ref): ref for plan in proven for ref in (plan.object, incident.spec.target_ref) if ref}
    for ref in (ref for ref in refs.values() if ref.kind in MEASURED_KINDS):
        try:
            history = await read_service(cluster, metrics, ref, now - LOOKBACK, now)
        except Forbidden, MetricsUnavailable:
            return True
        if history and may_requests_fail(history):
            return True
    return False
