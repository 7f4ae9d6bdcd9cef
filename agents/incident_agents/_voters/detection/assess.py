"""The Assessment and vote derived from alerts and workload health. Pure."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from incident_agents._voters.agent import Ballot
from incident_agents._voters.detection.alerts import AlertView, combine_alert_states
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.promql.alert_history import Presence
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref
from incident_commander._facts.workloads.health import WorkloadHealth
from incident_commander.api import kinds
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import AlertState, Assessment, Citation, CitationKind, Decision, Severity

STORM_ALERTS = 20
"""An Incident with this many alerts is a storm even if intake did not mark it as one."""


def assess(
    incident: Incident, views: Sequence[AlertView], health: WorkloadHealth | None, evidence: Evidence
) -> Assessment:
    """Assess the symptom's presence, severity and target.

    An unhealthy workload is a symptom even if its alert has resolved, because a rule's ``for`` timer restarts with each
    replaced pod. So is a firing alert on a healthy workload: not every symptom is a crash.
    """
    alerts = combine_alert_states(views)
    state = _combine_states(alerts, health)
    message = f"{_describe_alerts(views)}; {_describe_health(health)}"
    return Assessment(
        state=state,
        severity=_assess_severity(incident, health),
        storm=incident.spec.storm or len(incident.spec.alerts) + incident.spec.omitted_alerts >= STORM_ALERTS,
        target=_pin_target(incident, evidence),
        message=message[:1024],
        evidence=_build_citations(views, health, evidence),
    )


def vote(incident: Incident, assessment: Assessment, summary: str = "") -> Ballot:
    """Approve if the symptom is still present, reject if it is gone, and otherwise abstain.

    An approval carries ``summary``, if given, instead of repeating the full Assessment.
    """
    evidence = tuple(assessment.evidence)
    if incident.spec.predicted and assessment.state in (AlertState.GONE, AlertState.UNKNOWN):
        message = f"this Incident is a prediction and has no symptom yet: {assessment.message}"
        return Ballot(Decision.ABSTAIN, VoteReason.SYMPTOM_PREDICTED, message, evidence)
    decision, reason = {
        AlertState.FIRING: (Decision.APPROVE, VoteReason.SYMPTOM_PRESENT),
        AlertState.FLAPPING: (Decision.APPROVE, VoteReason.SYMPTOM_FLAPPING),
        AlertState.GONE: (Decision.REJECT, VoteReason.SYMPTOM_GONE),
        AlertState.UNKNOWN: (Decision.ABSTAIN, VoteReason.SYMPTOM_UNKNOWN),
    }[assessment.state]
    message = summary if summary and decision is Decision.APPROVE else assessment.message
    return Ballot(decision, reason, message, evidence)


def summarize_symptom(views: Sequence[AlertView], health: WorkloadHealth | None) -> str:
    """Describe the alerts and the first failing container, without the kubelet's error details."""
    if health is not None and health.healthy is False and health.problems:
        first = health.problems[0]
        health = replace(health, message=f"{first.pod}/{first.container}: {first.reason}")
    return f"{_describe_alerts(views)}; {_describe_health(health)}"


def _combine_states(alerts: AlertState, health: WorkloadHealth | None) -> AlertState:
    """Combine the alerts' state with the workload's health. Either one is enough to show a symptom.

    Resolved alerts mean recovery only if the target is healthy, is of a kind without a health check, or is not set.
    """
    healthy = health.healthy if health is not None else None
    if alerts in (AlertState.FIRING, AlertState.FLAPPING):
        return alerts
    if healthy is False:
        return AlertState.FIRING
    if alerts is AlertState.GONE and (healthy is True or health is None or health.reason == "KindNotJudged"):
        return AlertState.GONE
    return AlertState.UNKNOWN


def _assess_severity(incident: Incident, health: WorkloadHealth | None) -> Severity:
    """Return critical if no replica is ready, otherwise the Incident's severity."""
    is_outage = health is not None and health.healthy is False and (health.desired or 0) > 0 and health.ready == 0
    return Severity.CRITICAL if is_outage else incident.spec.severity


def _pin_target(incident: Incident, evidence: Evidence) -> TargetRef | None:
    """Return the Incident's target with its live UID. A deleted or recreated target keeps its original reference."""
    target = incident.spec.target_ref
    obj = _find_target(evidence)
    if target is None or obj is None or (target.uid and obj["metadata"].get("uid") != target.uid):
        return target
    return build_target_ref(obj)


def _find_target(evidence: Evidence) -> Object | None:
    target = evidence.target
    kind = kinds.find_kind(target.api_version, target.kind) if target is not None else None
    return evidence.find(kind, target.namespace, target.name) if target is not None and kind is not None else None


def _build_citations(views: Sequence[AlertView], health: WorkloadHealth | None, evidence: Evidence) -> list[Citation]:
    """Cite up to three alerts and the target's count of ready replicas."""
    alerts = (
        Citation(
            kind=CitationKind.ALERT,
            ref=view.alert.name or view.alert.fingerprint,
            path="ALERTS",
            value=f"{view.presence.value}, started {view.starts} times within 30 minutes",
        )
        for view in views
        if not is_detected(view.alert)
    )
    citations = list({(alert.ref, alert.value): alert for alert in alerts}.values())[:3]
    target = _find_target(evidence)
    if target is None or health is None or health.ready is None:
        return citations
    field = "numberReady" if health.target.kind == "DaemonSet" else "readyReplicas"
    has_field = fields.integer(target, "status", field) is not None
    return [*citations, citing.cite_object(target, f"status.{field}")] if has_field else citations


def _describe_alerts(views: Sequence[AlertView]) -> str:
    if not views:
        return "no alert"
    descriptions = {
        Presence.ACTIVE: "active",
        Presence.ABSENT: "no longer active",
        Presence.UNHEARD: "not known to Prometheus",
    }
    counts: Counter[str] = Counter()
    for view in views:
        if is_detected(view.alert):
            counts[f"{view.alert.name} is {view.alert.status.value}"] += 1
            continue
        starts = f" (started {view.starts} times within 30 minutes)" if view.starts > 1 else ""
        reported_status = f", {view.alert.status.value} by Alertmanager" if view.presence is Presence.UNHEARD else ""
        caveat = f", which is inconclusive: {view.missing_source}" if view.missing_source else ""
        counts[
            f"{view.alert.name or view.alert.fingerprint} is "
            f"{descriptions[view.presence]}{starts}{reported_status}{caveat}"
        ] += 1
    parts = [f"{text} ({count} alerts)" if count > 1 else text for text, count in counts.items()]
    return ", ".join(parts[:3]) + (f" and {len(parts) - 3} more" if len(parts) > 3 else "")


def _describe_health(health: WorkloadHealth | None) -> str:
    if health is None:
        return "no target object"
    state = {True: "healthy", False: "not healthy", None: "of unknown health"}[health.healthy]
    return f"{health.target} is {state}: {health.message}"
