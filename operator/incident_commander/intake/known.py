"""What is kept of a stored Incident: enough to correlate by, small enough to keep many."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome, Phase, StepOutcome
from incident_commander.api.names import LABEL_RESTORED, LABEL_TARGET_HASH
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Severity
from incident_commander.evidence import fields
from incident_commander.intake.bounds import weight
from incident_commander.intake.omitted import ANNOTATION_OMITTED, Omitted
from incident_commander.intake.revision import ANNOTATION_TARGET_REVISION
from incident_commander.intake.skew import SENT_START, start_of
from incident_commander.ports import Object

_TERMINAL = frozenset(phase.value for phase in Phase if phase.terminal)
_SURE = 50
"""Confidence, in percent, from which on a cause explains more than the alert that it was found for."""
_HANDED_OVER = frozenset({Outcome.RECOMMENDED.value, Outcome.REJECTED.value, Outcome.ROLLED_BACK.value})
REOPENABLE_OUTCOMES = frozenset({Outcome.RECOMMENDED, Outcome.REJECTED})
"""Outcomes of Closed Incidents that a recurrence reopens, as it reopens Escalated ones."""
NOT_IN_EFFECT = frozenset({StepOutcome.UNDONE, StepOutcome.REFUSED, StepOutcome.NO_OP})
"""Outcomes of attempts that leave no change behind."""

_OVER_UNPROVEN = frozenset({Reason.CHANGED_SINCE.value, Reason.VERIFICATION_INCONCLUSIVE.value})
"""Why an Incident was closed whose alerts were over, though nobody calls it healed."""
_HEALED = frozenset({Outcome.REMEDIATED.value, Outcome.PREVENTED.value, Outcome.SELF_HEALED.value})


@dataclass(frozen=True, slots=True)
class KnownAlert:
    """A recorded alert; ``index`` is its place in ``spec.alerts``, ``starts_at`` what it was sent with."""

    index: int
    starts_at: datetime
    firing: bool
    annotated: bool
    """Whether it has a map of annotations."""
    ends_at: datetime | None = None
    name: str = ""


@dataclass(frozen=True, slots=True)
class Known:
    """A stored Incident as it was read. ``phase`` is empty before the coordinator has seen it."""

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
    handed_over: bool
    """Ended with people while one of its alerts still fires.

    The same trouble needs no second Incident on their desk, and no second try of what did not help.
    """
    goes_on: bool
    """Ended unresolved with no fix in effect, so a recurrence reopens it."""
    healed: bool
    """Ended because the trouble was over: an alert that still fires is looked into by nobody."""
    explained_until: datetime | None
    """When it ended, if with a cause that is known, or as a storm, which needs none; None otherwise."""
    created: str
    alerts: Mapping[str, KnownAlert]
    """By fingerprint."""
    places: int | None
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

    def covers_revision(self, revision: str) -> bool:
        """Return False if the Incident has ended and its target is known to run another revision now."""
        return self.open or not (revision and self.revision) or revision == self.revision

    @property
    def listens(self) -> bool:
        """Whether an alert that is told again may be one of its own, and then opens no other Incident."""
        return not self.healed and (self.omitted.total > 0 or any(alert.firing for alert in self.alerts.values()))

    @property
    def key(self) -> str:
        """``namespace/name``."""
        return f"{self.namespace}/{self.name}"


def known_incident(obj: Object) -> Known:
    """From the object as the API server sends it. What others made unreadable in it reads as absent."""
    meta, spec = fields.mapping(obj, "metadata"), fields.mapping(obj, "spec")
    gone = bool(meta.get("deletionTimestamp")) or LABEL_RESTORED in fields.mapping(meta, "labels")
    annotations, labels = fields.mapping(meta, "annotations"), fields.mapping(meta, "labels")
    phase = str(fields.mapping(obj, "status").get("phase") or "")
    listed = spec.get("alerts")
    alerts = listed if isinstance(listed, list) else None
    return Known(
        namespace=str(meta.get("namespace") or ""),
        name=str(meta.get("name") or ""),
        uid=str(meta.get("uid") or ""),
        generation=int(meta.get("generation") or 0),
        resource_version=str(meta.get("resourceVersion") or ""),
        lane=str(labels.get(LABEL_TARGET_HASH) or ""),
        phase=phase,
        open=not gone and phase not in _TERMINAL,
        handed_over=not gone and _handed_over(obj, alerts or ()),
        goes_on=not gone and _goes_on(obj),
        healed=LABEL_RESTORED in fields.mapping(meta, "labels") or phase == Phase.RESOLVED.value or _healed(obj),
        explained_until=_explained_until(obj) if phase in _TERMINAL else None,
        created=str(meta.get("creationTimestamp") or ""),
        alerts=_alerts(alerts or ()),
        places=None if alerts is None else len(alerts),
        weight=sum(_weight(item) for item in alerts or ()),
        severity=_severity(spec.get("severity")),
        omitted=Omitted.from_text(str(annotations.get(ANNOTATION_OMITTED, "{}")), _count(spec.get("omittedAlerts"))),
        annotated=isinstance(meta.get("annotations"), dict),
        finished_at=fields.moment(obj, "status", "finishedAt"),
        revision="" if _has_template_fix(obj) else fields.text(annotations, ANNOTATION_TARGET_REVISION),
    )


def _has_template_fix(obj: Object) -> bool:
    """Return True if a fix changed the pod template and is still applied, which outdates the recorded revision."""
    return any(
        "/spec/template" in fields.text(operation, "path")
        for attempt in fields.items(obj, "status", "execution", "attempts")
        for step in fields.items(attempt, "steps")
        if step.get("outcome") == StepOutcome.APPLIED
        for operation in fields.items(step, "operations")
    )


def _healed(obj: Object) -> bool:
    """Not one whose alerts fire for a harmless reason: they go on, and the same ones need no second look."""
    status = fields.mapping(obj, "status")
    reasons = {one.get("reason") for one in fields.items(status, "conditions")}
    unproven = status.get("phase") == Phase.CLOSED.value and status.get("outcome") == Outcome.INCONCLUSIVE.value
    if unproven:
        return not reasons.isdisjoint(_OVER_UNPROVEN)
    return status.get("outcome") in _HEALED and Reason.HEALTHY.value not in reasons


def _goes_on(obj: Object) -> bool:
    """As ``coordinator.phases.again`` sees it. A storm is not diagnosed."""
    status = fields.mapping(obj, "status")
    ended = status.get("phase") == Phase.ESCALATED.value or status.get("outcome") in REOPENABLE_OUTCOMES
    if fields.text(status, "problem", "recoveredAt"):
        return False  # Its pages are resolved, so another failure is a new outage.
    acted = any(one.get("outcome") not in NOT_IN_EFFECT for one in fields.items(status, "execution", "attempts"))
    return ended and not acted and fields.mapping(obj, "spec").get("storm") is not True and _about_it_still(status)


def _about_it_still(status: Mapping[str, Any]) -> bool:
    """Whether what comes later is about the same object."""
    if status.get("cause") == Cause.TARGET_GONE.value:
        return False  # there was nothing to look at: what comes later is about something that exists
    return all(one.get("reason") != Reason.TARGET_REPLACED.value for one in fields.items(status, "conditions"))


def _handed_over(obj: Object, alerts: Sequence[Any]) -> bool:
    status = fields.mapping(obj, "status")
    phase, outcome = status.get("phase"), status.get("outcome")
    if not _about_it_still(status):
        return False
    held = phase == Phase.ESCALATED.value or (phase == Phase.CLOSED.value and outcome in _HANDED_OVER)
    held = held and not fields.text(status, "problem", "recoveredAt")
    return held and any(alert.firing for alert in _alerts(alerts).values())


def _explained_until(obj: Object) -> datetime | None:
    status = fields.mapping(obj, "status")
    if fields.mapping(obj, "spec").get("storm") is True:
        return fields.moment(status, "finishedAt")
    cause, confidence = status.get("cause"), status.get("confidence")
    vague = not cause or cause == Cause.UNKNOWN.value or (isinstance(confidence, int) and confidence < _SURE)
    return None if vague else fields.moment(status, "finishedAt")


def home_of(knowns: Sequence[Known], lane: str) -> Known | None:
    """Where untold alerts of the lane are counted: the oldest open Incident, else the oldest with people."""
    mine = [known for known in knowns if (known.open or known.handed_over) and known.lane == lane]
    return min(mine, key=lambda known: (not known.open, known.created, known.name), default=None)


def _alerts(listed: Sequence[Any]) -> dict[str, KnownAlert]:
    found: dict[str, KnownAlert] = {}
    for index, item in enumerate(listed):
        entry = fields.mapping(item)
        sent = fields.mapping(entry, "annotations").get(SENT_START)
        fingerprint, starts_at = entry.get("fingerprint"), fields.moment(entry, "startsAt")
        if isinstance(fingerprint, str) and starts_at is not None:
            found[fingerprint] = KnownAlert(
                index,
                start_of(sent if isinstance(sent, str) else None, starts_at),
                entry.get("status") != "resolved",
                isinstance(entry.get("annotations"), dict),
                fields.moment(entry, "endsAt"),
                fields.text(entry, "labels", "alertname"),
            )
    return found


def _weight(item: Any) -> int:
    entry = fields.mapping(item)
    texts = ({str(k): str(v) for k, v in fields.mapping(entry, name).items()} for name in ("labels", "annotations"))
    return weight(*texts) + len(str(entry.get("generatorURL") or ""))


def _count(value: Any) -> int:
    return value if isinstance(value, int) and not isinstance(value, bool) and value >= 0 else 0


def _severity(value: Any) -> Severity:
    return Severity(value) if value in set(Severity) else Severity.INFO
