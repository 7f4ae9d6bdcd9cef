"""Read the signals of the UsersServed check."""

from __future__ import annotations

import re
from contextlib import suppress
from datetime import datetime

from incident_commander.api.incident import Alert, AlertStatus, Attempt, Check, CheckResult, Incident
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.errors import NotFound
from incident_commander.evidence._service.pods import MEASURED_KINDS
from incident_commander.evidence._symptoms.gather import measure_symptoms
from incident_commander.evidence._symptoms.recovery import is_improving
from incident_commander.evidence._symptoms.symptom import Symptom
from incident_commander.evidence._symptoms.tenancy import Tenant
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.revisions import list_revisions
from incident_commander.evidence.scraping import find_vanished_input, is_scraping
from incident_commander.evidence.situation import read_situation
from incident_commander.ports import Cluster, Metrics, Object
from incident_commander.verification._service.served import (
    ServedReason,
    Signals,
    build_served_check,
    build_unknown_check,
)

_ROUTING_KINDS = ("Service", "Ingress", "HTTPRoute", "NetworkPolicy")
_MAY_STOP_WORK = (ActionName.PATCH_OBJECT, ActionName.SET_ENV, ActionName.SUSPEND_CRON_JOB, ActionName.SUSPEND_JOB)
_MAX_ALERTS = 4


async def read_signals(
    cluster: Cluster, metrics: Metrics, tenant: Tenant, incident: Incident, plan: Plan, attempt: Attempt, now: datetime
) -> Signals:
    """Read what the alerts and the pods can still show. Raises ``ClusterError`` or ``MetricsUnavailable``."""
    alerts, at = _list_firing_alerts(incident, attempt)[:_MAX_ALERTS], attempt.started_at
    symptoms, _ = await measure_symptoms(metrics, alerts, tenant, now, split=False)
    lost = [await find_vanished_input(metrics, alert, incident.spec.target_ref, at, now) for alert in alerts]
    opened_at = incident.metadata.creation_timestamp or at
    doubts = [await _find_readiness_doubt(cluster, step, opened_at, at, bool(alerts)) for step in plan.steps]
    return Signals(
        subjects={plan.object.short_ref},
        was_alerting=bool(alerts),
        is_alert_improving=any(_is_draining(symptom, at) for symptom in symptoms),
        lost_series=next(filter(None, lost), ""),
        readiness_doubt=next(filter(None, doubts), ""),
        reroutes=any(map(_is_rerouting, plan.steps)),
        is_scraping=await is_scraping(metrics, now),
    )


def check_without_workload(incident: Incident, plan: Plan, attempt: Attempt) -> Check:
    """Build the check for an object that serves no requests, such as a Job."""
    if any(step.action in _MAY_STOP_WORK for step in plan.steps):
        return build_unknown_check(f"no measurement shows that {plan.object.short_ref} still does its work")
    reason = ServedReason.SERVED if _list_firing_alerts(incident, attempt) else ServedReason.NOTHING_FAILED
    return build_served_check(CheckResult.PASS, reason, f"{plan.object.short_ref} serves no requests")


def _list_firing_alerts(incident: Incident, attempt: Attempt) -> list[Alert]:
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
    cluster: Cluster, step: Step, opened_at: datetime, written_at: datetime, was_alerting: bool
) -> str:
    """Return how the step lets pods be Ready without serving. A revision from before the Incident is trusted."""
    name, paths = step.target.short_ref, [operation.path for operation in step.operations]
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
