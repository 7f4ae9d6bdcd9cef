"""The operator's verdict on a deployment, from its Incidents and Events. Pure."""

from collections.abc import Collection, Iterable, Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.releases.release import MAX_ANALYSIS, Release
from incident_commander._facts.releases.verdict import Analysis, Reason, Verdict
from incident_commander._fixes.actions.write import RESTORING_ACTIONS
from incident_commander._fixes.planning.failed_reverts import CHANGE_CAUSES, is_refuted
from incident_commander._reporting.summary import summarise
from incident_commander.api.detection import DOUBT_LABEL, DetectedFailure, is_detected
from incident_commander.api.incident import AlertStatus, Incident, StepOutcome
from incident_commander.api.statement import MIN_CONFIDENCE

_MAX_EVENT_DELAY = timedelta(minutes=11)
"""The detector decides within ten minutes of a rollout's end."""
_EVENT_VERDICTS = {f"Release{verdict}": verdict for verdict in (Verdict.GOOD, Verdict.REGRESSED, Verdict.NOT_JUDGED)}


def judge_by_incidents(incidents: Sequence[Incident], members: Collection[str], since: datetime) -> Analysis | None:
    """Return the verdict if an object, given as ``Kind/name``, was reverted or found harmful since its deployment."""
    for test, verdict in ((_has_reverted, Verdict.REVERTED), (_shows_harm, Verdict.REGRESSED)):
        if incident := next((incident for incident in incidents if test(incident, members, since)), None):
            cause = summarise(incident).cause or incident.status.message
            return Analysis(verdict, Reason.INCIDENT, cause, incident=incident.metadata.name)
    return None


def judge_by_events(events: Iterable[Object], release: Release, now: datetime) -> Analysis:
    """Return the verdict that the detector has recorded for a workload's release."""
    uid = fields.text(release.workload, "metadata", "uid")
    for event in sorted(events, key=lambda event: fields.created(event) or now, reverse=True):
        is_own = fields.text(event, "involvedObject", "uid") == uid and (fields.created(event) or now) > release.at
        verdict = _EVENT_VERDICTS.get(fields.text(event, "reason"))
        if verdict and is_own and f" at {release.at:%H:%M}Z: " in (message := fields.text(event, "message")):
            return Analysis(verdict, Reason.RECORDED, message)
    if release.completed_at is None:
        verdict = Verdict.PENDING if now < release.at + MAX_ANALYSIS else Verdict.NOT_JUDGED
        return Analysis(verdict, Reason.ROLLOUT_INCOMPLETE, "the rollout is incomplete")
    if now < release.completed_at + _MAX_EVENT_DELAY:
        return Analysis(Verdict.PENDING, Reason.OBSERVING, "the rollout is complete, and the operator is measuring it")
    return Analysis(Verdict.NOT_JUDGED, Reason.NO_METRICS, "the rollout is complete, but the operator has no verdict")


def _has_reverted(incident: Incident, members: Collection[str], since: datetime) -> bool:
    return any(
        step.outcome is StepOutcome.APPLIED and (step.finished_at or since) >= since
        for attempt in incident.status.execution.attempts
        for step in attempt.steps
        if (step.action in RESTORING_ACTIONS or step.delegation) and step.target.short_ref in members
    )


def _shows_harm(incident: Incident, members: Collection[str], since: datetime) -> bool:
    """Return True for a diagnosed failure that the detector or the diagnosis ties to one of the objects."""
    alerts = [a for a in incident.spec.alerts if a.status is AlertStatus.FIRING and a.starts_at >= since]
    alerts = [a for a in alerts if DOUBT_LABEL not in a.labels and a.name != DetectedFailure.STALLED_START]
    top, target = next(iter(incident.status.hypotheses), None), incident.spec.target_ref
    if not alerts or top is None:
        return False
    is_likely = top.confidence >= MIN_CONFIDENCE and not is_refuted(top)
    suspect = top.object.short_ref if top.object and is_likely else ""
    is_own_failure = target is not None and target.short_ref in members and any(map(is_detected, alerts))
    return is_own_failure or (suspect in members and top.cause in CHANGE_CAUSES)
