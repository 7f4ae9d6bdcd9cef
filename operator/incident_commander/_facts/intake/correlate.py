"""Correlation of alerts with stored Incidents: join, update, count, create or ignore."""

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, timedelta
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.draft import Draft, build_incident, patch_of
from incident_commander._facts.intake.early_warning import parse_early_warning
from incident_commander._facts.intake.fingerprint import firing_key
from incident_commander._facts.intake.known import StoredIncident, find_primary_incident
from incident_commander._facts.intake.naming import STORM_PREFIX, incident_names, storm_hash
from incident_commander._facts.intake.severity import get_highest_severity, get_severity
from incident_commander._facts.intake.skew import sent_start
from incident_commander.api.incident import Alert, AlertStatus, Phase

AFTERMATH = timedelta(minutes=5)
"""How long a terminal Incident's cause is assumed to explain new alerts without another diagnosis."""

MAX_ALERT_SPREAD = timedelta(minutes=20)
"""How far apart the alerts of one fault start. KubeDeploymentRolloutStuck follows TargetDown by 15 minutes."""

RECURRENCE_WINDOW = timedelta(minutes=10)
"""An alert that returns within this time is the same fault. The kubelet's restart backoff reaches five minutes."""


class Fate(enum.StrEnum):
    """The outcome of correlating one alert."""

    CREATED = "Created"
    """Recorded in an Incident that was created for it."""
    JOINED = "Joined"
    """Recorded in an existing Incident."""
    UPDATED = "Updated"
    """A recorded alert fires again."""
    RESOLVED = "Resolved"
    """A recorded alert is marked as resolved."""
    COUNTED = "Counted"
    """The Incident's list is full: counted in ``spec.omittedAlerts``."""
    UNCHANGED = "Unchanged"
    """Recorded or counted before; nothing was written."""
    ALREADY_OVER = "AlreadyOver"
    """Arrived resolved and matches no Incident, or reports a pod that a verified fix has dealt with. Ignored."""


@dataclass(frozen=True, slots=True)
class Arrival:
    """An alert, the key of the group that it came in, and the address that sent it."""

    alert: Alert
    group_key: str
    client: str = ""


@dataclass(slots=True)
class Create:
    """An Incident to be created."""

    name: str
    body: Object
    outcomes: dict[int, Fate]


@dataclass(slots=True)
class Patch:
    """A change of a stored Incident."""

    incident: StoredIncident
    operations: list[dict[str, Any]]
    outcomes: dict[int, Fate]


@dataclass(slots=True)
class Decision:
    """The writes needed for a batch. Alerts are keyed by batch index; those in ``settled`` need no write."""

    settled: dict[int, tuple[Fate, str]] = field(default_factory=dict)
    """Fate and the Incident's ``namespace/name`` (empty for none)."""
    patches: list[Patch] = field(default_factory=list)
    create: Create | None = None
    joins: bool = False
    """Whether new alerts are added to an existing Incident."""
    extends_ended: bool = False
    """Whether an ended Incident takes a new firing. That is only right if ``Lane.revision`` is current."""


def decide(
    lane: Lane,
    incidents: Sequence[StoredIncident],
    arrivals: Mapping[int, Arrival],
    truncated: Mapping[str, int],
    *,
    accept_new: bool = True,
) -> Decision:
    """Return the Incident writes that record or count each alert once, for one correlation key (``lane``).

    ``incidents`` are the lane's Incidents and the namespace's storm Incidents, open or terminal. ``truncated`` counts
    the alerts that Alertmanager omitted, by group key. If ``accept_new`` is False, previously unseen alerts are left
    out.

    New alerts join the open Incident. A terminal Incident accepts repeats and resolutions of its own alerts (same
    fingerprint and ``startsAt``), but no firing alert once it has recovered. While it is escalated and
    still firing, it accepts every alert that the coordinator would diagnose again. With a fix in effect there is no new
    diagnosis, so the alert must be no more severe and start within 20 minutes of the end, unless all pods fail. A
    recurrence within ``RECURRENCE_WINDOW`` reopens an Incident with no fix in effect. A terminal Incident
    accepts no new firing once its target runs another revision.

    Any other firing alert opens a new Incident. An ongoing storm therefore opens one every five minutes.
    """
    incidents = [_exclude_from_outage(known, arrivals) for known in incidents]
    stored = [Draft.of(known, lane) for known in incidents]
    home = find_primary_incident(incidents, lane.hash)
    fresh = Draft.of(None, lane)
    counting = next((draft for draft in stored if draft.base is home and home is not None), fresh)
    receiving = counting if home is not None and home.open else fresh
    drafts = [receiving, *(draft for draft in stored if draft is not receiving)]
    escalated = [known for known in incidents if (known.escalated or known.reopenable) and known.lane == lane.hash]
    ended = [draft for draft in stored if draft is not receiving and draft.base in escalated]
    if not accept_new:
        arrivals = {index: arrival for index, arrival in arrivals.items() if _is_known(arrival.alert, drafts)}
        truncated = {}
    for group_key, count in truncated.items():
        if not any(_has_counted_truncated(draft, group_key, count) for draft in drafts):
            counting.omitted = counting.omitted.with_truncated(group_key, count)
    fates = {
        index: _assign_alert(arrival.alert, receiving, drafts, ended, lane.revision)
        for index, arrival in arrivals.items()
    }
    if receiving.changed:
        # Record already resolved alerts alongside the firing ones, regardless of arrival order.
        resolved = [index for index, (fate, _) in fates.items() if fate is Fate.ALREADY_OVER]
        fates |= {
            index: _assign_alert(arrivals[index].alert, receiving, drafts, ended, lane.revision) for index in resolved
        }
    decision = Decision()
    for draft in drafts:
        draft_fates = {index: fate for index, (fate, owner) in fates.items() if owner is draft}
        if draft.base is None:
            if draft.changed:
                decision.create = _build_create(lane, incidents, arrivals, truncated, draft, draft_fates)
        elif draft.changed:
            decision.patches.append(Patch(draft.base, patch_of(draft, draft.base), draft_fates))
            decision.joins |= bool(draft.added) or draft.omitted != draft.base.omitted
            takes_firing = any(fate in (Fate.JOINED, Fate.UPDATED, Fate.COUNTED) for fate in draft_fates.values())
            decision.extends_ended |= takes_firing and not draft.base.open
        else:
            decision.settled.update({index: (fate, draft.base.key) for index, fate in draft_fates.items()})
    decision.settled.update({index: (fate, "") for index, (fate, owner) in fates.items() if owner is None})
    return decision


def _exclude_from_outage(known: StoredIncident, arrivals: Mapping[int, Arrival]) -> StoredIncident:
    """Stop an early warning's Incident from taking new alerts if one of them reports an actual failure."""
    firing = (arrival.alert for arrival in arrivals.values() if arrival.alert.status is AlertStatus.FIRING)
    if known.is_forecast and any(parse_early_warning(alert, known.namespace) is None for alert in firing):
        return replace(known, open=False, escalated=False, reopenable=False)
    return known


def _is_known(alert: Alert, drafts: Sequence[Draft]) -> bool:
    """Return True if the alert is already recorded or counted, or is in the open Incident with another start time."""
    key = _compute_firing_key(alert, drafts)
    for index, draft in enumerate(drafts):
        if _fires_after_recovery(draft, alert):
            continue
        state = draft.state_of(alert.fingerprint)
        if draft.omitted.contains(key) or (state is not None and (index == 0 or state.starts_at == sent_start(alert))):
            return True
    return False


def _fires_after_recovery(draft: Draft, alert: Alert) -> bool:
    """Return True if the alert fires although the Incident ended as recovered, which needs a new Incident.

    ``startsAt`` is ignored: Alertmanager keeps the old value if an alert returns before it is marked resolved.
    """
    return alert.status is AlertStatus.FIRING and draft.base is not None and draft.base.recovered


def _is_same_fault(alert: Alert, known: StoredIncident) -> bool:
    """Return True if the terminal Incident's cause also explains this new alert."""
    is_storm = known.lane == storm_hash(known.namespace)
    window = AFTERMATH if is_storm or known.reopenable else MAX_ALERT_SPREAD
    if known.explained_until is None or (alert.starts_at - known.explained_until > window and not known.is_down):
        return False
    return not _is_more_severe(alert, known)


def _is_more_severe(alert: Alert, known: StoredIncident) -> bool:
    return get_highest_severity((known.severity, get_severity(alert.labels))) is not known.severity


def _is_refiring(alert: Alert, known: StoredIncident) -> bool:
    """Return True if one of the Incident's alerts fires again within ``RECURRENCE_WINDOW``, which reopens the Incident.

    If other alerts are still firing, this applies only after ``AFTERMATH`` has passed.
    """
    entry = known.alerts.get(alert.fingerprint)
    if not known.reopenable or entry is None or sent_start(alert) <= entry.starts_at:
        return False
    others = any(other.firing for other in known.alerts.values() if other is not entry)
    if others and (known.explained_until is None or alert.starts_at - known.explained_until <= AFTERMATH):
        return False
    is_recent = alert.starts_at - (entry.ends_at or entry.starts_at) <= RECURRENCE_WINDOW
    return is_recent and not _is_more_severe(alert, known)


def _is_recurrence(alert: Alert, known: StoredIncident) -> bool:
    """Return True if an alert with a new fingerprint may be the ended Incident's fault recurring.

    Replacement pods have new fingerprints. The coordinator diagnoses again to check that the cause is the same.
    """
    if not known.reopenable or not known.alerts or known.finished_at is None:
        return False
    # Alertmanager's grouping can delay an alert until after the end.
    is_delayed = alert.starts_at <= known.finished_at
    if (is_delayed or _is_more_severe(alert, known)) and not known.tracks_alerts:
        return False  # The coordinator would not notice the alert.
    entries = known.alerts.values()
    recovered = not any(entry.firing for entry in entries)
    another_pod = "pod" in alert.labels and any(entry.name == alert.name for entry in entries)
    last_activity = max(known.finished_at, *(entry.ends_at or entry.starts_at for entry in entries))
    # The coordinator keeps an escalation open beyond the window only while a slower rule is pending.
    is_slower = recovered and known.phase == Phase.ESCALATED and all(entry.name != alert.name for entry in entries)
    window = MAX_ALERT_SPREAD if is_slower else RECURRENCE_WINDOW
    return (recovered or another_pod) and alert.starts_at - last_activity <= window


def _assign_to_terminal(alert: Alert, draft: Draft, known: StoredIncident, revision: str) -> Fate | None:
    """Apply a new or changed alert to an escalated Incident. Return None if the alert does not belong to it."""
    firing = alert.status is AlertStatus.FIRING
    state = draft.state_of(alert.fingerprint)
    if firing and not known.covers_revision(revision):
        return Fate.UNCHANGED if state is not None and sent_start(alert) < state.starts_at else None
    # An alert that is only counted would not trigger a new diagnosis.
    if firing and state is None and _is_recurrence(alert, known) and draft.has_capacity(alert):
        draft.record(alert)
        return Fate.JOINED
    if firing and _is_refiring(alert, known):
        draft.update(alert)
        return Fate.UPDATED
    if not known.escalated:
        return None
    if state is not None and sent_start(alert) < state.starts_at:
        return Fate.UNCHANGED
    if state is not None and state.firing and not firing:
        # Keep the recorded start time, because a later firing is not the one that was diagnosed.
        draft.resolve(alert.model_copy(update={"starts_at": state.starts_at}))
        return Fate.RESOLVED
    is_late = known.finished_at is not None and alert.starts_at - known.finished_at > AFTERMATH
    is_noticed = known.reopenable and (known.tracks_alerts or is_late)
    is_diagnosed_again = is_noticed and (state is not None or draft.has_capacity(alert))
    if not firing or not (is_diagnosed_again or _is_same_fault(alert, known)):
        return None
    if state is None:
        return Fate.JOINED if draft.record(alert) else Fate.COUNTED
    if not state.firing:
        draft.update(alert)
        return Fate.UPDATED
    return None


def _assign_alert(
    alert: Alert, into: Draft, drafts: Sequence[Draft], ended: Sequence[Draft], revision: str
) -> tuple[Fate, Draft | None]:
    """Apply an alert to the Incident that it belongs to, and return the outcome and that Incident's pending changes.

    ``drafts`` starts with ``into``, which receives new alerts. ``ended`` are the finished Incidents that may still
    accept it. ``revision`` is the digest of the target's current pod template.
    """
    if (repeat := _assign_repeat(alert, drafts, revision)) is not None:
        return repeat
    firing = alert.status is AlertStatus.FIRING
    recorded = into.state_of(alert.fingerprint)
    if recorded is not None:
        if sent_start(alert) < recorded.starts_at:
            return Fate.UNCHANGED, into
        into.update(alert)
        return (Fate.UPDATED if firing else Fate.RESOLVED), into
    if into.base is None:
        for draft in ended:
            if draft.base is not None and (fate := _assign_to_terminal(alert, draft, draft.base, revision)) is not None:
                return fate, draft
        if not firing and not into.changed:
            return Fate.ALREADY_OVER, None
    if into.record(alert):
        return (Fate.CREATED if into.base is None else Fate.JOINED), into
    return Fate.COUNTED, into


def _assign_repeat(alert: Alert, drafts: Sequence[Draft], revision: str) -> tuple[Fate, Draft] | None:
    """Apply an alert already seen with the same start time. Return None for any other alert."""
    firing = alert.status is AlertStatus.FIRING
    key = _compute_firing_key(alert, drafts)
    for draft in drafts:
        if _fires_after_recovery(draft, alert):
            continue
        state = draft.state_of(alert.fingerprint)
        if state is not None and state.starts_at == sent_start(alert):
            if state.firing == firing:
                return Fate.UNCHANGED, draft
            if not firing:
                draft.resolve(alert)
                return Fate.RESOLVED, draft
            if draft.base is None or draft.base.open or (draft.base.escalated and draft.base.covers_revision(revision)):
                draft.update(alert)
                return Fate.UPDATED, draft
        elif draft.omitted.contains(key):
            return Fate.UNCHANGED, draft
    return None


def _compute_firing_key(alert: Alert, drafts: Sequence[Draft]) -> bytes:
    """Return the alert's deduplication key, or empty bytes if no draft has omitted alerts."""
    counting = any(draft.omitted.firings for draft in drafts)
    return firing_key(alert.fingerprint, sent_start(alert)) if counting else b""


def _has_counted_truncated(draft: Draft, group_key: str, count: int) -> bool:
    """Return True if the draft already includes this ``truncatedAlerts`` count for the Alertmanager group."""
    return draft.omitted.with_truncated(group_key, count) is draft.omitted


def _build_create(
    lane: Lane,
    incidents: Sequence[StoredIncident],
    arrivals: Mapping[int, Arrival],
    truncated: Mapping[str, int],
    draft: Draft,
    outcomes: dict[int, Fate],
) -> Create:
    """Build a new Incident, named after its target.

    Replicas that receive different alerts of one outage choose the same name, so the API server admits only one. The
    name therefore depends on the alert's day, but not on its rule, group or exact time.
    """
    firing = [a for p, a in arrivals.items() if p in outcomes and a.alert.status is AlertStatus.FIRING]
    candidates = firing or list(arrivals.values())
    lead = min(candidates, key=lambda arrival: (sent_start(arrival.alert), arrival.alert.fingerprint))
    taken = {known.name for known in incidents}
    prefix = STORM_PREFIX if lane.storm else lane.target.name if lane.target else lead.alert.name
    day = sent_start(lead.alert).astimezone(UTC).replace(hour=0, minute=0, second=0, microsecond=0)
    names = incident_names(prefix, lane.hash, "", day, "")
    name = next(name for name in names if name not in taken)
    group_key = lead.group_key or next(iter(truncated), "")
    return Create(name, build_incident(draft, lane, name, group_key), outcomes)


def belongs_to_backend(
    alert: Alert, own: Sequence[StoredIncident], backend: Sequence[StoredIncident], *, failing: bool
) -> bool:
    """Return True if an alert about a Service or PodDisruptionBudget belongs to the workload behind it.

    A recorded alert stays in its Incident. A new one goes to the workload if that is ``failing`` or has an ongoing
    Incident. Otherwise the fault may be in the Service itself. The Service's open Incident takes precedence over
    ``failing``, because its fix may be replacing the pods.
    """
    for incidents, is_backend in ((own, False), (backend, True)):
        for known in incidents:
            entry = known.alerts.get(alert.fingerprint)
            if entry is not None and (known.open or (entry.starts_at == sent_start(alert) and entry.firing)):
                return is_backend
    if any((known.open or known.escalated) and not known.is_forecast for known in backend):
        return True
    return failing and not any(known.open and not known.is_forecast for known in own)
