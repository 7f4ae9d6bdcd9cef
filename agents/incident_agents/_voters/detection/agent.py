"""The detection agent's reads and the timing of its statements."""

import asyncio
from dataclasses import replace
from datetime import datetime, timedelta

from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.detection.alerts import AlertView, summarise_alert
from incident_agents._voters.detection.assess import assess, summarize_symptom, vote
from incident_agents._voters.evidence_source import EvidenceSource
from incident_commander._core.ports import Metrics
from incident_commander._facts.collect.scope import Scope, build_polling_scope
from incident_commander._facts.promql.alert_history import Presence, query_history
from incident_commander._facts.promql.scraping import describe_lost_source
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander.api.detection import is_regression
from incident_commander.api.incident import Alert, AlertStatus, Incident, Phase
from incident_commander.api.plan import Plan
from incident_commander.api.role import Role
from incident_commander.api.statement import AlertState, Assessment
from incident_commander.errors import MetricsUnavailable

_MAX_ALERTS = 5
_RECENT_CRASH_WINDOW = timedelta(minutes=2)
"""A crash-looping container can be ready between crashes, so recent crashes also mean unhealthy."""
_LONG_DIAGNOSIS = timedelta(seconds=10)
_EMPTY_SCOPE = Scope((), logs=False, metrics=False)


class DetectionAgent:
    """The agent that confirms the symptom. Without ``metrics`` it uses only workload health and Alertmanager."""

    role = Role.DETECTION
    speaks_in = frozenset({Phase.DIAGNOSING, Phase.AWAITING_APPROVAL})

    def __init__(self, source: EvidenceSource, metrics: Metrics | None) -> None:
        self._source = source
        self._metrics = metrics

    async def speak(self, case: Case) -> Assessment | None:
        """Publish an Assessment once, and again if the symptom clears, so that no obsolete plan is approved.

        To save a write, an Assessment that only confirms the alert is published with the vote, unless diagnosis is
        slow.
        """
        previous = case.previous_statement.body if case.previous_statement is not None else None
        if not isinstance(previous, Assessment):
            assessment, _ = await self._assess(case)
            return assessment if assessment.state is not AlertState.FIRING or _is_assessment_due(case) else None
        if previous.state is AlertState.GONE:
            return None
        assessment, _ = await self._assess(case)
        return assessment if assessment.state is AlertState.GONE else None

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Vote on a fresh Assessment, and attach it if none has been published yet."""
        assessment, summary = await self._assess(case)
        ballot = vote(case.incident, assessment, summary)
        return ballot if case.previous_statement is not None else replace(ballot, extra_statement=assessment)

    async def _assess(self, case: Case) -> tuple[Assessment, str]:
        """Return the current Assessment and a short summary for the vote."""
        incident = case.incident
        evidence, views = await asyncio.gather(self._gather_evidence(incident), self._query_alerts(incident, case.now))
        target = incident.spec.target_ref
        since = case.now - _RECENT_CRASH_WINDOW
        health = assess_workload_health(target, evidence.objects, since=since) if target is not None else None
        return assess(incident, views, health, evidence), summarize_symptom(views, health)

    async def _gather_evidence(self, incident: Incident) -> Evidence:
        target = incident.spec.target_ref
        return await self._source.evidence(
            incident, build_polling_scope(target) if target is not None else _EMPTY_SCOPE
        )

    async def _query_alerts(self, incident: Incident, now: datetime) -> list[AlertView]:
        alerts = incident.spec.alerts[:_MAX_ALERTS]
        return list(await asyncio.gather(*(self._query_alert(incident, alert, now) for alert in alerts)))

    async def _query_alert(self, incident: Incident, alert: Alert, now: datetime) -> AlertView:
        """Query the alert's state in Prometheus. Without a reachable Prometheus, the presence is unknown (``UNHEARD``).

        For an inactive alert, also check whether its source metrics disappeared, which would look like recovery.
        """
        if self._metrics is None:
            return AlertView(alert, Presence.UNHEARD)
        target = incident.spec.target_ref
        try:
            is_reported = is_regression(alert) and alert.status is AlertStatus.FIRING
            if is_reported and await self._source.is_regression_ongoing(incident, alert):
                return AlertView(alert, Presence.ACTIVE, 1)
            history = await query_history(self._metrics, alert, target, now)
            view = summarise_alert(alert, history, now)
            if view.presence is Presence.ACTIVE:
                return view
            return replace(view, missing_source=await describe_lost_source(self._metrics, alert, target, now, history))
        except MetricsUnavailable as error:
            return AlertView(alert, Presence.UNHEARD, missing_source=str(error))


def _is_assessment_due(case: Case) -> bool:
    """Return True if diagnosis is slow or the Incident has already left that phase."""
    started_at = case.incident.status.started_at
    return (
        case.incident.status.phase is not Phase.DIAGNOSING
        or started_at is None
        or case.now - started_at >= _LONG_DIAGNOSIS
    )
