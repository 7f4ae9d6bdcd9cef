"""Compact summaries of stored Incidents, with just the fields needed for correlation."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.intake.bounds import estimate_size
from incident_commander._facts.intake.omitted import ANNOTATION_OMITTED, Omitted
from incident_commander._facts.intake.restored import is_restored
from incident_commander._facts.intake.revision import ANNOTATION_TARGET_REVISION
from incident_commander._facts.intake.skew import SENT_START, start_of
from incident_commander._facts.kube import fields
from incident_commander.api.causes import Cause
from incident_commander.api.failure import OutageMode
from incident_commander.api.incident import CheckResult, Outcome, Phase, StepOutcome
from incident_commander.api.names import LABEL_TARGET_HASH
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Certainty, Severity

_TERMINAL = frozenset(phase.value for phase in Phase if phase.terminal)
_MIN_CONFIDENCE = 50
"""The confidence, in percent, at which a cause is also assumed to explain further alerts."""
_UNRESOLVED_OUTCOMES = frozenset({Outcome.RECOMMENDED.value, Outcome.REJECTED.value, Outcome.ROLLED_BACK.value})
REOPENABLE_OUTCOMES = frozenset({Outcome.RECOMMENDED, Outcome.REJECTED})
"""Outcomes of Closed Incidents that a recurrence reopens, as it reopens Escalated ones."""
NOT_IN_EFFECT = frozenset({StepOutcome.UNDONE, StepOutcome.REFUSED, StepOutcome.NO_OP})
"""Outcomes of attempts that leave no change behind."""

_UNVERIFIED_RECOVERY_REASONS = frozenset({Reason.CHANGED_SINCE.value, Reason.VERIFICATION_INCONCLUSIVE.value})
"""Reasons for closing an Incident whose alerts resolved without a verified recovery."""
_RECOVERED_OUTCOMES = frozenset({Outcome.REMEDIATED.value, Outcome.PREVENTED.value, Outcome.SELF_HEALED.value})


@dataclass(frozen=True, slots=True)
class StoredAlert:
    """A recorded alert, with its index in ``spec.alerts`` and its start time as originally sent."""

    index: int
    starts_at: datetime
    firing: bool
    annotated: bool
    """Whether it has a map of annotations."""
    ends_at: datetime | None = None
    name: str = ""


@dataclass(frozen=True, slots=True)
class StoredIncident:
    """A summary of a stored Incident. ``phase`` is empty until the coordinator has seen it."""

    namespace: str
    name: str
    uid: str
    generation: int
    resource_version: str
    lane: str
    """Value of the label ``incidentcommander.io/target``."""
    phase: str
    open: bool
    """Alerts may join: not ended, and not being deleted."""
    escalated: bool
    """Escalated or closed unresolved, with an alert still firing or about to fire.

    The same fault should cause neither a second Incident nor a retry of a failed fix.
    """
    reopenable: bool
    """Ended unresolved with no fix in effect, so a recurrence reopens it."""
    recovered: bool
    """Ended as recovered, so a firing alert needs a new Incident."""
    explained_until: datetime | None
    """The end time, if the cause is known or the Incident is a storm. Otherwise None."""
    created: str
    alerts: Mapping[str, StoredAlert]
    """By fingerprint."""
    alert_count: int | None
    """Length of ``spec.alerts``; None when there is no such list."""
    weight: int
    """Roughly the bytes of ``spec.alerts``."""
    severity: Severity
    omitted: Omitted
    annotated: bool
    """Whether ``metadata.annotations`` exists."""
    finished_at: datetime | None = None
    revision: str = ""
    """Digest of the target revision that the Incident is about; empty if unknown."""
    is_forecast: bool = False
    """Diagnosed as a failure that has not happened yet."""
    tracks_alerts: bool = False
    """Whether ``status.handledAlerts`` is set, from which the coordinator detects alerts that joined later."""
    is_down: bool = False
    """Whether all pods fail, which explains any further alert. The coordinator resets it after a recovery."""

    def covers_revision(self, revision: str) -> bool:
        """Return False if the Incident has ended and its target is known to run another revision now."""
        return self.open or not (revision and self.revision) or revision == self.revision

    @property
    def accepts_repeats(self) -> bool:
        """Whether the Incident can still absorb repeats of its alerts, preventing a duplicate Incident."""
        return not self.recovered and (self.omitted.total > 0 or any(alert.firing for alert in self.alerts.values()))

    @property
    def key(self) -> str:
        """``namespace/name``."""
        return f"{self.namespace}/{self.name}"


def summarise_incident(obj: Object) -> StoredIncident:
    """Summarise an Incident object. Malformed fields are treated as absent."""
    meta, spec = fields.mapping(obj, "metadata"), fields.mapping(obj, "spec")
    restored = is_restored(obj)
    gone = bool(meta.get("deletionTimestamp")) or restored
    annotations, labels = fields.mapping(meta, "annotations"), fields.mapping(meta, "labels")
    phase = str(fields.mapping(obj, "status").get("phase") or "")
    listed = spec.get("alerts")
    alerts = listed if isinstance(listed, list) else None
    return StoredIncident(
        namespace=str(meta.get("namespace") or ""),
        name=str(meta.get("name") or ""),
        uid=str(meta.get("uid") or ""),
        generation=int(meta.get("generation") or 0),
        resource_version=str(meta.get("resourceVersion") or ""),
        lane=str(labels.get(LABEL_TARGET_HASH) or ""),
        phase=phase,
        open=not gone and phase not in _TERMINAL,
        escalated=not gone and _is_escalated_and_firing(obj, alerts or ()),
        reopenable=not gone and _is_reopenable(obj),
        recovered=restored or phase == Phase.RESOLVED.value or _has_recovered(obj),
        explained_until=_get_explained_end(obj) if phase in _TERMINAL else None,
        created=str(meta.get("creationTimestamp") or ""),
        alerts=_parse_alerts(alerts or ()),
        alert_count=None if alerts is None else len(alerts),
        weight=sum(_estimate_bytes(item) for item in alerts or ()),
        severity=_parse_severity(spec.get("severity")),
        omitted=Omitted.from_text(
            str(annotations.get(ANNOTATION_OMITTED, "{}")), _parse_count(spec.get("omittedAlerts"))
        ),
        annotated=isinstance(meta.get("annotations"), dict),
        is_forecast=fields.text(obj, "status", "cause") == Cause.EXHAUSTION_PREDICTED,
        tracks_alerts="handledAlerts" in fields.mapping(obj, "status"),
        finished_at=fields.moment(obj, "status", "finishedAt"),
        revision=_get_revision(obj),
        is_down=fields.text(obj, "status", "failure", "identity", "mode") == OutageMode.DOWN,
    )


def _get_revision(obj: Object) -> str:
    """Return the digest of the revision that the Incident last diagnosed or produced; empty if unknown."""
    if failure := fields.mapping(obj, "status", "failure"):
        return fields.text(failure, "fixRevision") or fields.text(failure, "identity", "revision")
    return "" if _has_template_fix(obj) else fields.text(obj, "metadata", "annotations", ANNOTATION_TARGET_REVISION)


def _has_template_fix(obj: Object) -> bool:
    """Return True if a fix changed the pod template and is still applied, which outdates the recorded revision."""
    return any(
        "/spec/template" in fields.text(operation, "path")
        for attempt in fields.items(obj, "status", "execution", "attempts")
        for step in fields.items(attempt, "steps")
        if step.get("outcome") == StepOutcome.APPLIED
        for operation in fields.items(step, "operations")
    )


def _has_recovered(obj: Object) -> bool:
    """Return True if the Incident ended as recovered.

    False alarms are excluded: their alerts keep firing and should not open another Incident.
    """
    status = fields.mapping(obj, "status")
    reasons = {condition.get("reason") for condition in fields.items(status, "conditions")}
    inconclusive = status.get("phase") == Phase.CLOSED.value and status.get("outcome") == Outcome.INCONCLUSIVE.value
    if inconclusive:
        return not reasons.isdisjoint(_UNVERIFIED_RECOVERY_REASONS)
    return status.get("outcome") in _RECOVERED_OUTCOMES and Reason.HEALTHY.value not in reasons


def _is_reopenable(obj: Object) -> bool:
    """Return True if a recurrence would reopen the Incident, matching the coordinator's rule. Storms never reopen."""
    status = fields.mapping(obj, "status")
    ended = status.get("phase") == Phase.ESCALATED.value or status.get("outcome") in REOPENABLE_OUTCOMES
    if fields.text(status, "problem", "recoveredAt"):
        return False  # Its pages are resolved, so another failure is a new outage.
    acted = any(
        attempt.get("outcome") not in NOT_IN_EFFECT for attempt in fields.items(status, "execution", "attempts")
    )
    return ended and not acted and fields.mapping(obj, "spec").get("storm") is not True and _has_same_target(status)


def _has_same_target(status: Mapping[str, Any]) -> bool:
    """Return True unless the Incident's target was missing or replaced."""
    if status.get("cause") == Cause.TARGET_GONE.value:
        return False  # a later alert may concern a newly created object
    return all(
        condition.get("reason") != Reason.TARGET_REPLACED.value for condition in fields.items(status, "conditions")
    )


def _is_escalated_and_firing(obj: Object, alerts: Sequence[Any]) -> bool:
    """Return True if the Incident was escalated or closed unfixed, and an alert fires or is due for the same object."""
    status = fields.mapping(obj, "status")
    phase, outcome = status.get("phase"), status.get("outcome")
    if not _has_same_target(status):
        return False
    escalated = phase == Phase.ESCALATED.value or (phase == Phase.CLOSED.value and outcome in _UNRESOLVED_OUTCOMES)
    escalated = escalated and not fields.text(status, "problem", "recoveredAt")
    entries = _parse_alerts(alerts).values() if escalated else ()
    return escalated and (any(alert.firing for alert in entries) or _is_alert_due(status, entries))


def _is_alert_due(status: Mapping[str, Any], alerts: Iterable[StoredAlert]) -> bool:
    """Return True if a verification escalated a failure that no alert has reported yet.

    A fix resolves the alerts of the pods that it replaces, and verification can fail before a rule's ``for`` elapses.
    """
    finished_at = fields.moment(status, "finishedAt")
    if finished_at is None or status.get("phase") != Phase.ESCALATED or fields.text(status, "problem", "healthySince"):
        return False
    changed_at, mode = fields.moment(status, "failure", "changedAt"), fields.text(status, "failure", "identity", "mode")
    fixed_at = fields.moment(status, "verification", "startedAt")
    if changed_at and fixed_at and changed_at > fixed_at and mode != OutageMode.ALERT_ONLY:
        return all(alert.starts_at <= finished_at for alert in alerts)  # The pods showed a new failure first.
    has_failed = any(
        check.get("result") == CheckResult.FAIL for check in fields.items(status, "verification", "checks")
    )
    return has_failed and all((alert.ends_at or alert.starts_at) <= finished_at for alert in alerts)


def _get_explained_end(obj: Object) -> datetime | None:
    """Return the Incident's finish time if it is an alert storm or has a confident diagnosis, otherwise None."""
    status = fields.mapping(obj, "status")
    if fields.mapping(obj, "spec").get("storm") is True:
        return fields.moment(status, "finishedAt")
    cause, confidence = status.get("cause"), status.get("confidence")
    vague = not cause or cause == Cause.UNKNOWN.value or (isinstance(confidence, int) and confidence < _MIN_CONFIDENCE)
    is_tested = any(map(_was_tested, fields.items(status, "hypotheses")))
    return None if vague and not is_tested else fields.moment(status, "finishedAt")


def _was_tested(hypothesis: Object) -> bool:
    """Return True for a confirmed cause, or a likely one whose revert failed. Its new pods raise the same alerts."""
    certainty = fields.text(hypothesis, "explanation", "certainty")
    was_likely = (fields.integer(hypothesis, "confidence") or 0) >= _MIN_CONFIDENCE
    return certainty == Certainty.CONFIRMED or (certainty == Certainty.REFUTED and was_likely)


def find_primary_incident(incidents: Sequence[StoredIncident], lane: str) -> StoredIncident | None:
    """Return the oldest open Incident with this correlation key, else the oldest escalated one, or None.

    That Incident counts the alerts that Alertmanager truncated from a notification.
    """
    candidates = [known for known in incidents if (known.open or known.escalated) and known.lane == lane]
    return min(candidates, key=lambda known: (not known.open, known.created, known.name), default=None)


def _parse_alerts(listed: Sequence[Any]) -> dict[str, StoredAlert]:
    """Index the entries of ``spec.alerts`` by fingerprint, skipping malformed ones."""
    alerts: dict[str, StoredAlert] = {}
    for index, item in enumerate(listed):
        entry = fields.mapping(item)
        sent = fields.mapping(entry, "annotations").get(SENT_START)
        fingerprint, starts_at = entry.get("fingerprint"), fields.moment(entry, "startsAt")
        if isinstance(fingerprint, str) and starts_at is not None:
            alerts[fingerprint] = StoredAlert(
                index,
                start_of(sent if isinstance(sent, str) else None, starts_at),
                entry.get("status") != "resolved",
                isinstance(entry.get("annotations"), dict),
                fields.moment(entry, "endsAt"),
                fields.text(entry, "labels", "alertname"),
            )
    return alerts


def _estimate_bytes(item: Any) -> int:
    entry = fields.mapping(item)
    texts = ({str(k): str(v) for k, v in fields.mapping(entry, name).items()} for name in ("labels", "annotations"))
    return estimate_size(*texts) + len(str(entry.get("generatorURL") or ""))


def _parse_count(value: Any) -> int:
    return value if isinstance(value, int) and not isinstance(value, bool) and value >= 0 else 0


def _parse_severity(value: Any) -> Severity:
    return Severity(value) if value in set(Severity) else Severity.INFO
