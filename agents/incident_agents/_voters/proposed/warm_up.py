"""Refuse to start pods while the service warms up, because their cold caches would prolong the slowness."""

from contextlib import suppress
from datetime import datetime
from itertools import pairwise

from incident_agents._diagnosis.attribution.caveats import is_recovering
from incident_commander._core.ports import Cluster, Metrics
from incident_commander._facts.kube.incidents import iter_incidents
from incident_commander._facts.metrics.symptoms.gather import measure_symptoms
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.metrics.symptoms.tenancy import Tenant
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.api.plan import Plan, Step
from incident_commander.errors import MetricsUnavailable, Refusal

_SLOWNESS = (Quantity.LATENCY, Quantity.SLOW_RATIO, Quantity.PER_REQUEST)
_MIN_FALLING_MINUTES, _MIN_FALL_PER_MINUTE = 3, 0.05


async def require_warmed_up(cluster: Cluster, metrics: Metrics, incident: Incident, plan: Plan, now: datetime) -> None:
    """Raise ``Refusal`` if the plan starts pods and every firing alert is about slowness that fades without a fix."""
    if not any(map(_starts_pods, plan.steps)):
        return
    incidents = [incident] if incident.spec.alerts else await _read_affected_incidents(cluster, incident, plan)
    alerts = [alert for affected in incidents for alert in affected.spec.alerts if alert.status is AlertStatus.FIRING]
    with suppress(MetricsUnavailable):
        tenant = Tenant.of(incident.metadata.namespace or "", [], [])
        symptoms, _ = await measure_symptoms(metrics, alerts, tenant, now, split=False)
        is_untouched = not any(affected.status.execution.attempts for affected in incidents)
        fading = {symptom.fingerprint for symptom in symptoms if is_warming_up(symptom, now, is_untouched=is_untouched)}
        if alerts and all(alert.fingerprint in fading for alert in alerts):
            raise Refusal(
                "WarmingUp",
                f"the latency behind {alerts[0].name} is already falling, as after a cold start, and new pods could "
                "start cold again. Propose the fix again if it stops falling",
            )


def _starts_pods(step: Step) -> bool:
    before = next((field.value for field in step.pre_image if field.path == "/spec/replicas"), None) or ""
    after = next((op.value for op in step.operations if op.path == "/spec/replicas"), None) or ""
    return step.changes_pod_template or (before.isdigit() and after.isdigit() and 0 < int(before) < int(after))


async def _read_affected_incidents(cluster: Cluster, incident: Incident, plan: Plan) -> list[Incident]:
    """List the namespace's Incidents about the target and its callers. A target without callers needs no read."""
    dependants = (plan.blast_radius.dependants if plan.blast_radius else None) or ()
    callers = {f"{d.kind}/{d.namespace}/{d.name}" for d in dependants if d.dependency is Dependency.CALLER}
    if not callers:
        return []
    others = iter_incidents(cluster, incident.metadata.namespace)
    return [other async for other in others if str(other.spec.target_ref) in (*callers, str(incident.spec.target_ref))]


def is_warming_up(symptom: Symptom, now: datetime, *, is_untouched: bool = False) -> bool:
    """Return True if slowness has fallen in each of the last minutes. One drop, as after an undo, is not enough.

    Slowness that is too recent for this test is judged as in a diagnosis, unless a fix may explain its fall.
    """
    times = (now.timestamp() - 60 * age for age in range(_MIN_FALLING_MINUTES + 1))
    levels = [next((value for at, value in reversed(symptom.points) if at <= time), 0.0) for time in times]
    is_falling = all(later < (1 - _MIN_FALL_PER_MINUTE) * earlier for later, earlier in pairwise(levels))
    if is_untouched and (step := symptom.step):
        is_recent = now.timestamp() - step.first_bad_at < symptom.window_seconds + 60 * (_MIN_FALLING_MINUTES + 1)
        is_falling = is_falling or (is_recent and is_recovering(symptom, step))
    return symptom.quantity in _SLOWNESS and symptom.sign > 0 and is_falling
