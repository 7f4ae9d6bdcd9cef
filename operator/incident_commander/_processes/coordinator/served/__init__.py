"""Read the signals of the UsersServed check."""

import re
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime

from incident_commander._core.ports import Cluster, Metrics, Object
from incident_commander._facts.collect.service import read_service
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import list_revisions
from incident_commander._facts.metrics.service.comparison import MIN_ERROR_INCREASE
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander._facts.metrics.symptoms.gather import measure_symptoms
from incident_commander._facts.metrics.symptoms.recovery import is_improving
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.metrics.symptoms.tenancy import Tenant
from incident_commander._facts.promql import queries
from incident_commander._facts.promql.scraping import find_vanished_input, is_scraping
from incident_commander._fixes.verification.service.baseline import UndonePeriods, is_left_by_undone_fix, measure_usual
from incident_commander._fixes.verification.service.harm import LOOKBACK, Change, describe_new_harm, measure_latest
from incident_commander._fixes.verification.service.served import Signals
from incident_commander._processes.coordinator.served.routes import find_lost_route
from incident_commander.api import kinds
from incident_commander.api.effect import ServiceMeasure
from incident_commander.api.incident import Alert, AlertStatus, Attempt, Incident
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.errors import NotFound

_ROUTING_KINDS = ("Service", "Ingress", "HTTPRoute", "NetworkPolicy")
_MAX_ALERTS = 4


async def read_undone_periods(cluster: Cluster, incident: Incident, attempt: Attempt) -> UndonePeriods:
    """Find the fixes that were undone before a proposed one, also on other Incidents. Raises ``ClusterError``."""
    return _find_undone_periods(incident, attempt, await _read_proposed_attempts(cluster, incident, attempt))


async def _read_proposed_attempts(cluster: Cluster, incident: Incident, attempt: Attempt) -> list[Attempt]:
    """List the attempts of the namespace's FixProposals, if this attempt is one of them."""
    if attempt.fix_proposal is None:
        return []
    return [
        Attempt.model_validate(entry)
        for obj in await cluster.list(kinds.INCIDENT, incident.metadata.namespace)
        for entry in fields.items(obj, "status", "execution", "attempts")
        if entry.get("fixProposal")
    ]


def _find_undone_periods(incident: Incident, attempt: Attempt, others: Sequence[Attempt]) -> UndonePeriods:
    if attempt.fix_proposal is None:
        return UndonePeriods()
    alerts = list_firing_alerts(incident, attempt)
    written = {str(step.target) for step in attempt.steps}
    if onset := min((alert.starts_at for alert in alerts), default=None):  # The onset must stay in the history.
        related = [other for other in others if other.started_at >= onset]
    else:
        related = [other for other in others if any(str(step.target) in written for step in other.steps)]
    return UndonePeriods.before(attempt.started_at, [*incident.status.execution.attempts, *related])


async def read_signals(
    cluster: Cluster,
    metrics: Metrics,
    tenant: Tenant,
    incident: Incident,
    plan: Plan,
    history: ServiceHistory,
    change: Change,
) -> Signals:
    """Read what the alerts and the pods can still show. Raises ``ClusterError`` or ``MetricsUnavailable``."""
    attempt, now = incident.status.execution.attempts[-1], history.now
    alerts, at = list_firing_alerts(incident, attempt)[:_MAX_ALERTS], attempt.started_at
    symptoms, _ = await measure_symptoms(metrics, alerts, tenant, now, split=False)
    lost = [await find_vanished_input(metrics, alert, incident.spec.target_ref, at, now) for alert in alerts]
    others = await _read_proposed_attempts(cluster, incident, attempt)
    undone = _find_undone_periods(incident, attempt, others)
    doubts = [await _find_readiness_doubt(cluster, step, incident, at, bool(alerts)) for step in plan.steps]
    was_alerting = any(
        not is_left_by_undone_fix(alert, attempt, others) for alert in list_firing_alerts(incident, attempt)
    )
    uncounted = [] if was_alerting else await list_uncounted_alerts(metrics, tenant, history)
    new_symptoms, _ = await measure_symptoms(metrics, uncounted, tenant, now, split=False)
    return Signals(
        subjects={plan.object.short_ref},
        was_alerting=was_alerting,
        is_alert_improving=any(_is_draining(undone.cut_symptom(symptom), at) for symptom in symptoms),
        lost_series=next(filter(None, lost), ""),
        readiness_doubt=next(filter(None, doubts), ""),
        unmeasured_alert=next(
            (f"alert {a.name} is active for a workload whose requests are not counted" for a in uncounted), ""
        )
        or await _describe_repaired_caller(cluster, incident, plan, history, at),
        new_harm=describe_new_harm(new_symptoms, change, now),
        reroutes=any(map(_is_rerouting, plan.steps)),
        is_scraping=await is_scraping(metrics, now),
        lost_route=await find_lost_route(cluster, plan, symptoms, change),
        usual=await _read_usual(cluster, metrics, history, alerts, change.began_at),
    )


async def _describe_repaired_caller(
    cluster: Cluster, incident: Incident, plan: Plan, history: ServiceHistory, written_at: datetime
) -> str:
    """Name a caller that got an Incident and a release since the write. That release may hide the fix's harm."""
    released = {c.name for c in history.callers if (c.released_at or written_at) > written_at}
    released -= {step.target.short_ref for step in plan.steps}
    for other in await cluster.list(kinds.INCIDENT, incident.metadata.namespace) if released else ():
        target = fields.text(other, "status", "target")
        if target in released and (fields.created(other) or written_at) > written_at:
            return f"{target} began to fail after the fix, and has been changed since"
    return ""


async def _read_usual(
    cluster: Cluster, metrics: Metrics, history: ServiceHistory, alerts: Sequence[Alert], written_at: datetime
) -> ServiceMeasure | None:
    """Measure the service before the first alert, or else before the write. Only errors make that read necessary."""
    if not alerts:
        return measure_usual(history, written_at)
    if all(c.error_ratio < MIN_ERROR_INCREASE for w in measure_latest(history).workloads for c in w.requests):
        return None
    onset = min(alert.starts_at for alert in alerts)
    target, callers = history.target.pods.workload, [caller.pods.workload for caller in history.callers]
    earlier = await read_service(cluster, metrics, target, onset - LOOKBACK, onset, dependants=callers)
    return measure_usual(earlier, onset) if earlier else None


async def list_uncounted_alerts(metrics: Metrics, tenant: Tenant, history: ServiceHistory) -> list[Alert]:
    """List the active alerts about workloads without request counts, for which they are the only sign of harm."""
    names = {workload.pods.workload.name for workload in (history.target, *history.callers) if not workload.series}
    selector = f'ALERTS{{{queries.equals("namespace", tenant.namespace)},severity!~"info|none"}}'
    active = await metrics.query(queries.expression("active_alerts", selector), history.now) if names else ()
    labels = ({k: v for k, v in series.labels.items() if k not in ("__name__", "alertstate")} for series in active)
    return [
        Alert.model_construct(fingerprint="", status=AlertStatus.FIRING, labels=own, starts_at=history.now)
        for own in labels
        if names & {value for label, value in own.items() if label != "namespace"}
    ][:_MAX_ALERTS]


def list_firing_alerts(incident: Incident, attempt: Attempt) -> list[Alert]:
    """Return the alerts that were firing at the write."""
    at = attempt.started_at
    started = (alert for alert in incident.spec.alerts if alert.starts_at <= at)
    return [alert for alert in started if alert.status is AlertStatus.FIRING or (alert.ends_at or at) >= at]


def _is_rerouting(step: Step) -> bool:
    return step.target.kind in _ROUTING_KINDS and not all(op.path.startswith("/metadata") for op in step.operations)


def _is_draining(symptom: Symptom, since: datetime) -> bool:
    """Return True if a series is improving, even if its failure began too long ago to show a baseline."""
    before = [point for point in symptom.points if point[0] <= since.timestamp()]
    after = symptom.points[len(before) :]
    is_backlog = not symptom.quantity.is_service_level
    return is_improving(before, after[len(after) // 2 :], symptom.sign, is_backlog=is_backlog)


async def _find_readiness_doubt(
    cluster: Cluster, step: Step, incident: Incident, written_at: datetime, was_alerting: bool
) -> str:
    """Return how the step lets pods be Ready without serving. A revision from before the Incident is trusted."""
    name, paths = step.target.short_ref, [operation.path for operation in step.operations]
    opened_at = incident.metadata.creation_timestamp or written_at
    relabels = any(path.startswith("/spec/template/metadata/labels") for path in paths)
    is_patch = step.action is ActionName.PATCH_OBJECT
    if step.action is ActionName.LIMIT_TRAFFIC or (is_patch and relabels) or (_is_rerouting(step) and not was_alerting):
        return f"the fix may change which requests reach {name}"
    if is_patch and step.changes_pod_template and step.target.kind in MEASURED_KINDS:
        with suppress(NotFound):
            situation = await read_situation(cluster, step.target, with_callers=False)
            current = _list_readiness_inputs(fields.mapping(situation.target, "spec", "template"))
            for revision in list_revisions(situation.target, situation.related):
                created = fields.created(revision.source) or written_at
                is_earlier = created <= opened_at and created < written_at.replace(microsecond=0)
                if is_earlier and _list_readiness_inputs(revision.template) == current:
                    return ""
        return f"the fix changes the probe or the process that makes the pods of {name} Ready"
    return ""


def _list_readiness_inputs(template: Object) -> list[object]:
    """Return each container's readiness probe. Without one, a container is Ready as long as any process runs."""
    return [
        container.get("readinessProbe")
        or [
            re.sub(r"[:@][^/]*$", "", fields.text(container, "image")),
            *map(container.get, ("command", "args", "livenessProbe", "startupProbe")),
        ]
        for container in fields.items(template, "spec", "containers")
    ]
