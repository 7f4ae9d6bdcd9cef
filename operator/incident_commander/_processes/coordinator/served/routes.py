"""Detect a fix that keeps requests from reaching Ready pods, without relying on known request metrics."""

import json
from collections.abc import Sequence

from incident_commander._core.ports import Cluster
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._fixes.actions.withholding import has_withheld_values
from incident_commander._fixes.verification.service.harm import Change
from incident_commander.api import kinds
from incident_commander.api.plan import Plan, Step

_MIN_SILENT_SECONDS, _MIN_MISSING_REQUESTS = 60, 20
_BASELINE_SECONDS = 300
_SELECTOR = "/spec/selector"


async def find_lost_route(cluster: Cluster, plan: Plan, symptoms: Sequence[Symptom], change: Change) -> str:
    """Describe how a Service or a NetworkPolicy drops all requests since the fix, or return an empty string."""
    for step in plan.steps if change.delivered_at else ():
        name, paths = step.target.short_ref, [op.path for op in step.operations if op.path.startswith("/spec")]
        if step.target.kind == "Service" and _SELECTOR in paths:
            if not has_withheld_values(step) and await _has_lost_endpoints(cluster, step):
                return f"{name} selects no Ready pod since the fix, although its previous selector does"
        elif step.target.kind in ("Service", "NetworkPolicy") and paths:
            counted = [symptom for symptom in symptoms if symptom.traffic]
            if counted and all(has_traffic_stopped(symptom, change.began_at.timestamp()) for symptom in counted):
                return f"{counted[0].metric} has counted no request since the change to {name}"
    return ""


def has_traffic_stopped(symptom: Symptom, written_at: float) -> bool:
    """Return True if steady traffic fell to zero with the write. Missing samples are not zero."""
    traffic, visible_at = symptom.traffic or (), written_at + symptom.window_seconds + symptom.scrape_seconds
    usual = min((rate for at, rate in traffic if 0 <= written_at - at <= _BASELINE_SECONDS), default=0.0)
    after = [(at, rate) for at, rate in traffic if at >= visible_at]
    if not after or any(rate for _, rate in after):
        return False
    seconds = after[-1][0] - written_at
    return seconds >= _MIN_SILENT_SECONDS and usual * seconds >= _MIN_MISSING_REQUESTS


async def _has_lost_endpoints(cluster: Cluster, step: Step) -> bool:
    old, new = (
        json.loads(next((op.value for op in operations if op.path == _SELECTOR and op.value), "{}"))
        for operations in (step.undo.operations, step.operations)
    )
    ready = filter(pods.is_ready, await cluster.list(kinds.POD, step.target.namespace))
    labels = [fields.strings(pod, "metadata", "labels") for pod in ready]
    had_pods, has_pods = (any(selects(selector, entry) for entry in labels) for selector in (old, new))
    return bool(new) and had_pods and not has_pods  # Without a selector, another client manages the endpoints.
