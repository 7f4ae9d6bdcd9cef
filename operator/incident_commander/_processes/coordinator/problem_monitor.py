"""Keep ``status.problem`` current by polling Alertmanager, Prometheus and the target until it recovers."""

import asyncio
from collections.abc import Mapping
from datetime import datetime, timedelta

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Metrics
from incident_commander._core.ports.alert_states import AlertStates, Silences
from incident_commander._core.ports.status import write_incident_status
from incident_commander._facts.collect.gatherer import poll_target
from incident_commander._facts.collect.runway import read_runway
from incident_commander._facts.intake.known import summarise_incident
from incident_commander._facts.intake.revision import revision_digest
from incident_commander._facts.intake.silences import is_silenced
from incident_commander._facts.kube.owners import find
from incident_commander._facts.metrics.service.recovery import LOOKBACK
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander._fixes.verification.outage.recovery import judge_recovery
from incident_commander._fixes.verification.service.harm import ServiceReason, build_service_check
from incident_commander._processes.coordinator.alerts import check_alerts_resolved, check_successor_alerts
from incident_commander._processes.coordinator.attention.decision import add_attention
from incident_commander._processes.coordinator.attention.impact import measure_impact
from incident_commander._processes.coordinator.measurement import health_check
from incident_commander._processes.coordinator.paging.gather import try_read_service
from incident_commander._processes.coordinator.phases.execution import nothing_written
from incident_commander._processes.coordinator.phases.prediction import is_forecast_followed
from incident_commander._processes.coordinator.phases.recovery import may_heal
from incident_commander._processes.coordinator.problem import (
    Recovery,
    apply_recovery,
    apply_silences,
    is_still_firing,
    problem_interest,
    reset_on_recurrence,
)
from incident_commander._processes.coordinator.status_patch import status_patch
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.verification.queues import check_worker_failure
from incident_commander._processes.coordinator.view import CoordinatorSettings, View
from incident_commander._reporting.formatting.story import began_at
from incident_commander.api import kinds
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import AlertStatus, Check, Incident, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.paging import Problem
from incident_commander.errors import Conflict, NotFound, Unavailable

POLL_SECONDS, SLOW_POLL_SECONDS = 30.0, 120.0
SLOW_POLL_AFTER = timedelta(hours=1)
ALERT_STATES_TTL = timedelta(seconds=15)
ALERTMANAGER_GRACE_PERIOD = timedelta(minutes=5)
"""How long recorded silences stay in effect while Alertmanager is unreachable."""
_ALERTS_ONLY = Recovery("No alert is firing.")

_log = structlog.get_logger(__name__)


class ProblemMonitor:
    """Reconciles one Incident at a time, and writes only when the problem's state changes."""

    def __init__(
        self,
        cluster: Cluster,
        metrics: Metrics | None,
        clock: Clock,
        alert_states: AlertStates | None = None,
        operator_namespace: str = OPERATOR_NAMESPACE,
        silences: Silences | None = None,
    ) -> None:
        self._silences = silences
        self._operator_namespace = operator_namespace
        self._cluster = cluster
        self._metrics = metrics
        self._clock = clock
        self._alert_states = alert_states
        self._lock = asyncio.Lock()
        self._states: Mapping[str, bool] | None = None
        self._fetched_at: datetime | None = None
        self._unreachable_since: datetime | None = None

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Check one Incident and return the seconds until the next check. Raises ``ClusterError``."""
        try:
            body = await self._cluster.get(kinds.INCIDENT, namespace, name)
            if problem_interest(body) is None:
                return None
            incident = Incident.model_validate(body)
            problem = await self._observe(incident)
            await self._store(incident, problem)
        except NotFound, ValidationError:
            return None
        except Conflict:
            return 1.0
        if problem.recovered_at is not None or (not incident.status.phase.terminal and self._alert_states is None):
            return None
        now = self._clock.now()
        return SLOW_POLL_SECONDS if now - (incident.status.finished_at or now) > SLOW_POLL_AFTER else POLL_SECONDS

    async def _observe(self, incident: Incident) -> Problem:
        """Return the updated ``status.problem``: whether the alerts are silenced and the target has recovered."""
        now = self._clock.now()
        problem = reset_on_recurrence(incident.status.problem or Problem(), incident, now)
        if problem.recovered_at is not None:
            return problem
        states = await self._fetch_states()
        if self._unreachable_since is None or now - self._unreachable_since > ALERTMANAGER_GRACE_PERIOD:
            problem = apply_silences(problem, incident, await self._match_unlisted(states, incident), now)
        if not incident.status.phase.terminal:
            return problem
        if is_still_firing(problem, incident, states, now):
            return apply_recovery(problem, None, now)
        return apply_recovery(problem, await self._find_recovery(incident, problem, states), now)

    async def _fetch_states(self) -> Mapping[str, bool] | None:
        """Query Alertmanager once for all Incidents. Returns None if it is not configured or unreachable."""
        async with self._lock:
            now = self._clock.now()
            if self._alert_states is None or (self._fetched_at and now - self._fetched_at < ALERT_STATES_TTL):
                return self._states
            try:
                self._states, self._unreachable_since = await self._alert_states(), None
            except Unavailable as error:
                if self._unreachable_since is None:
                    _log.warning("Cannot read silences from Alertmanager; check its URL", problem=str(error))
                self._states, self._unreachable_since = None, self._unreachable_since or now
            self._fetched_at = self._clock.now()
            return self._states

    async def _match_unlisted(self, states: Mapping[str, bool] | None, incident: Incident) -> Mapping[str, bool] | None:
        """Add the detector's alerts, which Alertmanager does not list, to ``states``."""
        firing = [alert for alert in incident.spec.alerts if alert.status is AlertStatus.FIRING]
        if states is None or self._silences is None or not any(map(is_detected, firing)):
            return states
        try:
            silences = await self._silences()
        except Unavailable:
            return None
        # A rule's alert that started later reports the same failure, and decides whether paging pauses for both.
        ruled_at = max((alert.starts_at for alert in firing if alert.fingerprint in states), default=None)
        matched = dict(states)
        for alert in filter(is_detected, firing):
            is_muted = is_silenced(alert, silences, strict=True)
            if is_muted or ruled_at is None or alert.starts_at > ruled_at:
                matched[alert.fingerprint] = is_muted
        return matched

    async def _find_recovery(
        self, incident: Incident, problem: Problem, states: Mapping[str, bool] | None
    ) -> Recovery | None:
        """Return the evidence that the problem is gone, or None."""
        is_closed = incident.status.phase is Phase.CLOSED
        if incident.spec.is_forecast_only and (is_closed or not is_forecast_followed(incident)):
            runway = await read_runway(self._cluster, self._metrics, self._clock, incident, self._operator_namespace)
            if runway is not None and runway.has_passed:
                return Recovery("The resource is no longer expected to run out.", may_flap=False)
        # The health check covers the detector's alerts, so a page resolves even if the detector was removed.
        alerts, target = [a for a in incident.spec.alerts if not is_detected(a)], incident.spec.target_ref
        alerts = alerts if target is not None else incident.spec.alerts
        if problem.silenced_since is not None and states is not None:
            # A silenced alert resolves without a webhook: it only disappears from Alertmanager.
            resolved = {"status": AlertStatus.RESOLVED}
            alerts = [alert if alert.fingerprint in states else alert.model_copy(update=resolved) for alert in alerts]
        checks = [await check_alerts_resolved(self._metrics, alerts, target, self._clock.now())] if alerts else []
        are_resolved = judge_recovery(checks)
        if are_resolved is False or (are_resolved is None and any(a.status is AlertStatus.FIRING for a in alerts)):
            return None
        if target is None:
            return _ALERTS_ONLY if checks and are_resolved else None
        return await self._check_target(incident, target, checks, problem.healthy_since)

    async def _check_target(
        self, incident: Incident, target: TargetRef, alerts: list[Check], since: datetime | None
    ) -> Recovery | None:
        """Return evidence of recovery if the target is healthy or deleted, otherwise None.

        ``alerts`` has the AlertResolved check, if any. The UID is ignored, because recreating the target is a
        valid fix.
        """
        target = TargetRef.model_validate({key: value for key, value in target.to_json().items() if key != "uid"})
        namespace = target.namespace or incident.metadata.namespace or ""
        evidence = await poll_target(self._cluster, self._clock, target, namespace)
        if target.kind == kinds.CRON_JOB.kind:
            # Jobs rarely finish between two polls, so any Job scheduled since the Incident began is evidence.
            since = incident.status.started_at
        health = assess_workload_health(target, evidence.objects, since=since)
        if health.reason == "KindNotJudged":
            return _ALERTS_ONLY if alerts and judge_recovery(alerts) else None
        if health.reason == "NotFound":
            return Recovery(f"{target.short_ref} no longer exists and no alert is firing.", may_flap=False)
        if not judge_recovery([*alerts, health_check(health)]) or (incident.spec.predicted and not alerts):
            return None
        queues = await check_worker_failure(self._cluster, self._metrics, incident, self._clock.now())
        pending = await check_successor_alerts(self._metrics, incident, self._clock.now()) if may_heal(incident) else []
        if not judge_recovery([*queues, *pending, *await self._check_service(incident, target)]):
            return None
        kind = kinds.find_kind(target.api_version, target.kind)
        workload = find(evidence.objects, kind, target.namespace, target.name) if kind is not None else None
        may_flap = summarise_incident(incident.to_json()).covers_revision(revision_digest(workload or {}))
        return Recovery(f"{target.short_ref} is healthy and no alert is firing.", may_flap)

    async def _check_service(self, incident: Incident, target: TargetRef) -> list[Check]:
        """Return a failed check if a fix has ended the alerts, but left the service worse than before them.

        An hour after the Incident, the new level counts as normal, so that the page can resolve.
        """
        now, began = self._clock.now(), began_at(incident)
        if began is None or nothing_written(incident) or now - (incident.status.finished_at or now) > SLOW_POLL_AFTER:
            return []
        history = await try_read_service(self._cluster, self._metrics, target, began - LOOKBACK, now, with_callers=True)
        harm = measure_impact(history, began).harm
        return [build_service_check(ServiceReason.WORSE, harm)] if harm else []

    async def _store(self, incident: Incident, problem: Problem) -> None:
        """Patch the Incident's ``status.problem`` if it has changed, with the page decision that follows from it."""
        status = incident.status
        if problem == (status.problem or Problem()):
            return
        view = View(self._clock.now(), incident, CoordinatorSettings())
        decided = add_attention(view, Transition(status.model_copy(update={"problem": problem})))
        patch = status_patch(status, decided.status)
        await write_incident_status(self._cluster, incident, patch or {}, if_unchanged=True)
