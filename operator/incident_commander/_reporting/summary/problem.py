"""The problem of an Incident: its symptom and its impact on users. Pure."""

from incident_commander._facts.intake.subjects.backlogs import read_backlog
from incident_commander._facts.intake.subjects.record import RESOLVED_BY
from incident_commander._reporting.reports.verdicts import (
    get_applied_attempt,
    get_outage_end,
    has_changes,
    is_mitigated,
)
from incident_commander._reporting.summary.subject import Subject
from incident_commander.api.attention import FinalCheckResult
from incident_commander.api.certainty import find_suspect, read_brief
from incident_commander.api.detection import DetectedFailure, is_detected
from incident_commander.api.failure import OutageMode
from incident_commander.api.incident import Alert, AlertStatus, Incident, Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hypothesis

_ROUTING_KINDS = frozenset({"Service", "Ingress"})
WORKLOAD_KINDS = frozenset({"Deployment", "StatefulSet", "DaemonSet", "Rollout", "Pod"})
_FINAL_CHECKS = {
    FinalCheckResult.READY: "its pods are ready ({pods}), but the alert is still firing",
    FinalCheckResult.HEALTHY: "it may have recovered, because it was healthy just before this escalation ({pods})",
}
_OUTAGES = {
    OutageMode.DOWN: "it is down: all of its pods fail",
    OutageMode.DEGRADED: "it runs at reduced capacity: some of its pods fail",
}


def describe_problem(subject: Subject) -> list[str]:
    """State the symptom, what users get now, and what the failing requests or pods have in common."""
    sentences = _describe_symptom(subject)
    scope = subject.lead.explanation.scope if subject.lead and subject.lead.explanation else ""
    sentences = sentences if scope in sentences[0] else [sentences[0], scope, *sentences[1:]]
    if (harm := subject.incident.status.severe_harm) is None:
        return sentences
    # This comes second, because a long problem is shortened from its end.
    return [sentences[0], f"it is Critical because {harm.message} at {harm.at:%H:%M}Z", *sentences[1:]]


def _describe_symptom(subject: Subject) -> list[str]:
    """State the measured symptom, or else the alert, and what users get now."""
    incident, status = subject.incident, subject.incident.status
    if subject.reason == Reason.PAUSE_NEEDS_ATTENTION and any(a.active_pause for a in status.execution.attempts):
        return ["GitOps reconciliation is paused for a fix, so new commits are not deployed"]
    measured = next(filter(None, (read_brief(hypothesis).symptom for hypothesis in status.hypotheses)), "")
    symptom = measured or _name_target(incident, _describe_alert(incident))
    if outage := subject.overdue[0]:
        is_stated = not measured and _reports_no_ready_pod(incident)
        return [outage] if status.execution.attempts else [symptom, "" if is_stated else outage]
    # After a fix that failed or is not yet verified, a resolved alert may only be the pause before a relapse.
    is_settled = status.phase in (Phase.RESOLVED, Phase.CLOSED) or is_mitigated(incident) or not has_changes(incident)
    if end := (status.problem and status.problem.recovered_at) or (is_settled and get_outage_end(incident)):
        return [symptom, f"the symptom had ended by {end:%H:%M}Z" if measured or incident.spec.alerts else ""]
    if subject.reason == Reason.TARGET_DELETED:
        return [symptom]
    if subject.has_unverified_recovery:
        return [symptom, "after the fix, the workload became ready and the original alert resolved"]
    if (check := status.final_check) is not None and status.phase is Phase.ESCALATED:
        return [symptom, _FINAL_CHECKS[check.result].format(pods=check.pods)]
    return [symptom, _describe_impact(incident, is_measured=bool(measured))]


def _name_target(incident: Incident, symptom: str) -> str:
    """Open an alert's text with the target, unless the alert's author has named it."""
    if (target := incident.spec.target_ref) is None:
        return symptom
    is_named = any(name in symptom for name in (str(target), target.short_ref, f"{target.kind} {target.name}"))
    return symptom if is_named else f"{target.short_ref}: {symptom}"


def _select_alert(incident: Incident) -> Alert | None:
    return min(incident.spec.alerts, key=lambda alert: alert.status is not AlertStatus.FIRING, default=None)


def _describe_alert(incident: Incident) -> str:
    spec = incident.spec
    if (alert := _select_alert(incident)) is None:
        forecast = spec.prediction and f"{spec.prediction.resource} exhaustion was forecast"
        return spec.description.partition("\n")[0] or forecast or "this Incident was opened without an alert"
    annotations = alert.annotations
    text = annotations.get("summary") or annotations.get("description") or f"{alert.name or 'an alert'} fired"
    return f"{text.strip().rstrip('.')} (alert at {alert.starts_at:%H:%M}Z)"


def _describe_impact(incident: Incident, *, is_measured: bool) -> str:
    """Describe the impact at the time of diagnosis. If the symptom ``is_measured``, omit that the pods are ready."""
    status, target = incident.status, incident.spec.target_ref
    if target is None:  # The resolution of a backlog alert names the workloads that may consume the queue.
        backlogs = (alert for alert in incident.spec.alerts if read_backlog(alert))
        return next((alert.annotations.get(RESOLVED_BY, "") for alert in backlogs), "")
    suspect, is_workload = find_suspect(status.hypotheses), target.kind in WORKLOAD_KINDS
    if suspect and target.kind in ("Job", "CronJob") and get_applied_attempt(incident) is None:
        return "the job does not complete, so its results may be missing or out of date"
    own = (h for h in status.hypotheses if h.object is None or h.object.namespace == target.namespace)
    source = next((h for h in own if h.facts.get("controller") == target.short_ref), None if is_workload else suspect)
    facts = source.facts if source else {}
    ready, desired = facts.get("readyReplicas", ""), facts.get("desiredReplicas", "")
    is_counted, subject = (
        ready.isdecimal() and desired.isdecimal(),
        "it" if is_workload else facts.get("controller", "it"),
    )
    if status.execution.attempts:
        return f"before the fix, {subject} was down: no pod was ready" if ready == "0" else ""
    if ready == "0":
        is_stated = is_workload and not is_measured and _reports_no_ready_pod(incident)
        return "" if is_stated else f"{subject} is down: no pod is ready"
    if is_counted and int(ready) < int(desired):
        return f"{subject} runs at reduced capacity: {ready} of {desired} pods are ready"
    if not is_measured and suspect and suspect.cause.record.effect == "slowdown":
        return "users get slow responses or timeouts"
    if is_measured or target.kind in _ROUTING_KINDS:
        return ""
    if suspect and suspect.cause.record.effect == "failed_writes":
        return "users cannot save data once no space is left"
    is_flapping = status.failure is not None and status.failure.identity.mode is OutageMode.DOWN
    if source and is_counted and not is_flapping:
        return _describe_ready_workload(source, f"{ready} of {desired} ready")
    if is_workload:  # A forecast that opened during a rollout has recorded its starting pods as a failure.
        failure = None if incident.spec.is_forecast_only else status.failure
        return _OUTAGES.get(failure.identity.mode, "") if failure else ""
    if target.kind == "Node":
        return "workloads with pods on this node may lose capacity, or be down if they have no other replica"
    return "the effect on users is not known"


def _reports_no_ready_pod(incident: Incident) -> bool:
    """Return True if the alert that is shown as the symptom is the detector's report that no pod is ready."""
    alert = _select_alert(incident)
    return alert is not None and is_detected(alert) and alert.name == DetectedFailure.NO_ENDPOINTS


def _describe_ready_workload(hypothesis: Hypothesis, count: str) -> str:
    cause, facts = hypothesis.cause, hypothesis.facts
    if cause.record.effect == "restarts":
        return f"its pods serve users ({count}), but a pod that restarts drops its requests"
    if cause.record.startup_only or (cause.record.effect == "stall" and facts.get("recentRollout") == "true"):
        return f"the existing pods still serve users ({count}), but new pods do not become ready"
    if dependent := facts.get("dependent"):
        calls = "its calls to a dependency" if dependent == facts.get("controller") else f"calls from {dependent}"
        return f"{calls} fail or are slow, although its pods are up ({count})"
    return f"its pods are up ({count}), but requests may fail or be slow"
