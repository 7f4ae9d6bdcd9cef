"""Notification routing and scheduling, from the policies, the delivery state and the time. Pure."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from fnmatch import fnmatchcase
from typing import Any

from pydantic import ValidationError

from incident_commander._processes.notifier import pages
from incident_commander._processes.notifier.quiet_hours import next_delivery_time
from incident_commander._reporting.history.attention import find_waiting_page
from incident_commander._reporting.history.request import is_blocked_by_claim, is_prevention_request, is_unattended
from incident_commander._reporting.history.timeline import last_serial, list_entries_after
from incident_commander.api.attention import AttentionReason, AttentionState
from incident_commander.api.duration import parse_duration
from incident_commander.api.forwarding import list_own_alerts
from incident_commander.api.incident import AlertStatus, DestinationStatus, Incident, Outcome, Phase, TimelineEntry
from incident_commander.api.names import LABEL_MUTED
from incident_commander.api.notification_policy import (
    ACTIONABLE_EVENTS,
    Digest,
    NotificationMatch,
    NotificationPolicy,
    Notify,
    Unless,
    list_destinations,
)
from incident_commander.api.notification_policy import NotificationEvent as Event
from incident_commander.api.paging import PageState, Problem
from incident_commander.api.reasons import Reason

MAX_REMINDER_PERIOD = timedelta(days=1)
_MIN_REMINDER_INTERVAL = timedelta(minutes=1)
"""Enforced here as well, for policies that bypassed CRD validation."""
IMPACT_WAIT = timedelta(seconds=1)
"""How long a closing notification waits for the impact estimate, which is computed just afterwards."""
_DIAGNOSIS_WAIT = timedelta(minutes=2)
"""The longest that a page for a higher severity waits for the check that the diagnosis still applies."""
EXAMPLES: Mapping[Event, tuple[Phase | None, Outcome | None, Reason]] = {
    Event.OPENED: (Phase.DIAGNOSING, None, Reason.RECEIVED),
    Event.ACTING: (Phase.EXECUTING, None, Reason.APPROVED),
    Event.APPROVAL_REQUIRED: (Phase.AWAITING_APPROVAL, None, Reason.APPROVAL_REQUIRED),
    Event.ESCALATED: (Phase.ESCALATED, Outcome.ESCALATED, Reason.ESCALATED),
    Event.RECOMMENDED: (Phase.CLOSED, Outcome.RECOMMENDED, Reason.RECOMMENDED),
    Event.UNDONE: (None, None, Reason.UNDONE),
    Event.CLAIMED: (None, None, Reason.CLAIMED),
    Event.ENDED: (Phase.RESOLVED, Outcome.REMEDIATED, Reason.REMEDIATED),
}
"""The phase, outcome and reason of an example timeline entry for each event."""
_LONG_AGO = datetime.min.replace(tzinfo=UTC) + timedelta(days=366)


@dataclass(frozen=True, slots=True)
class ScheduledNotification:
    """A notification scheduled for a destination."""

    at: datetime
    """The earliest send time; the current time if it is overdue."""
    since: datetime
    """When it was originally due."""
    serial: int
    """Serial number of the timeline entry that it reports."""
    event: str
    policy: str
    """The NotificationPolicy that routed it, if any."""
    digest: Digest | None = None
    delayed: bool = False
    """True if quiet hours delayed it."""
    effect: PageState | None = None
    """The state that the message puts the page in; None if it is informational."""
    key_suffix: str = ""
    """Distinguishes the idempotency keys of several messages about one timeline entry."""


@dataclass(frozen=True, slots=True)
class Rules:
    """All NotificationPolicies, and the default for Incidents that match none."""

    policies: tuple[NotificationPolicy, ...]
    otherwise: NotificationPolicy

    def select_policies(self, incident: Incident) -> Sequence[NotificationPolicy]:
        """Return the policies that match the Incident, or else the default.

        A prediction needs a policy that asks for it, unless it has requested an approval or a preventive change went
        wrong.
        """
        if _is_quiet_prediction(incident):
            is_muted = LABEL_MUTED in (incident.metadata.labels or {})
            chosen = [] if is_muted else [p for p in self.policies if matches(p.spec.match, incident)]
            if chosen or not any(is_prevention_request(incident, entry) for entry in incident.status.timeline):
                return chosen
        ordinary = (p for p in self.policies if not p.spec.match.predicted)
        return [p for p in ordinary if _matches_subject(p.spec.match, incident)] or [self.otherwise]


def list_pending_notifications(
    rules: Rules, incident: Incident, destination: str, now: datetime
) -> list[ScheduledNotification]:
    """Return a destination's pending notifications in timeline order. Those with ``at <= now`` are due."""
    if destination not in incident.status.delivered:
        return []
    by_serial: dict[int, ScheduledNotification] = {}
    desired = pages.desired_page(incident)
    routed = [
        call for policy in rules.select_policies(incident) for call in _route_policy(policy, incident, destination, now)
    ]
    for call in (*_suppress_pages(routed, desired), *_update_page(rules, incident, destination, desired, now)):
        existing = by_serial.get(call.serial)
        if existing is None or call.at < existing.at:
            by_serial[call.serial] = call
    ordered = [by_serial[serial] for serial in sorted(by_serial)]
    # Of the notifications that quiet hours delayed, send only the latest.
    return [call for n, call in enumerate(ordered) if not call.delayed or not any(c.delayed for c in ordered[n + 1 :])]


def record_delivery(
    incident: Incident, status: DestinationStatus, call: ScheduledNotification, now: datetime
) -> DestinationStatus:
    """Return a destination's status with the delivery time and page state after a notification was sent."""
    page = status.page or (PageState.NOT_PAGED if status.at is None else PageState.TRIGGERED)
    severity = status.severity
    if call.effect is PageState.TRIGGERED:
        desired, severity = pages.desired_page(incident), incident.severity
        overrides = desired is not None and desired.state is PageState.ACKNOWLEDGED and call.since >= desired.since
        page = PageState.RETRIGGERED if overrides else PageState.TRIGGERED
    elif call.effect is PageState.RESOLVED or (call.effect is not None and page.is_open):
        page = call.effect
    return status.model_copy(
        update={"at": get_delivery_time(call, now), "missed": None, "page": page, "severity": severity}
    )


def wants_follow_up(rules: Rules, incident: Incident, destination: str) -> bool:
    """Return True unless the destination opted out of the messages that acknowledge or resolve its page.

    A destination that no policy routes to any more still gets them, so that its page is not left open.
    """
    routes = [
        n for policy in rules.select_policies(incident) for n in policy.spec.notify if n.destination == destination
    ]
    return not routes or any(route.follow_up or Event.ENDED in route.events for route in routes)


def digest_to_leave(incident: Incident, destination: str) -> str | None:
    """Return the ID of the batched notification that paged for this Incident, once the Incident needs no page."""
    desired = pages.desired_page(incident)
    resolved = desired is not None and desired.state is PageState.RESOLVED
    return incident.status.told.get(destination, DestinationStatus()).digest if resolved else None


def get_delivery_time(call: ScheduledNotification, now: datetime) -> datetime:
    """Return the delivery time to store: rounded up to a millisecond, and never before the notification was due.

    This prevents a resend loop if the clock steps backwards.
    """
    at = max(call.at, now)
    return at + timedelta(microseconds=-at.microsecond % 1000)


def find_idle_cursors(rules: Rules, incident: Incident, destinations: Collection[str], now: datetime) -> dict[str, int]:
    """Return the last timeline serial for each destination whose cursor lags although nothing is pending."""
    last = last_serial(incident.status.timeline)
    behind = [name for name in destinations if incident.status.delivered.get(name, last) < last]
    return {name: last for name in behind if not list_pending_notifications(rules, incident, name, now)}


def build_watch_filter(destination: str, rules: Callable[[], Rules | None]) -> Callable[[Mapping[str, Any]], object]:
    """Return a watch filter that maps a raw Incident to a token for the destination's pending work, or to None."""

    def waiting(body: Mapping[str, Any]) -> object:
        """Return a token that changes with a raw Incident's pending notifications, or None if it has none."""
        status = body.get("status") or {}
        after = (status.get("delivered") or {}).get(destination)
        if after is None:
            return None
        timeline = [entry for entry in status.get("timeline") or [] if entry.get("serial")]
        new = [
            entry["serial"]
            for entry in timeline
            if entry["serial"] > after
            and _classify_entry(entry.get("phase"), entry.get("outcome"), entry.get("reason"))
        ]
        missed = [other.get("missed") for name, other in (status.get("told") or {}).items() if name != destination]
        last: Mapping[str, Any] = next((entry for entry in reversed(timeline) if entry.get("phase")), {})
        current_rules = rules()
        state = (status.get("told") or {}).get(destination) or {}
        paged = state.get("digest") or (state.get("at") and state.get("page") != PageState.RESOLVED)
        may_repeat = last.get("phase") in _AWAITING_USER_PHASES or last.get("outcome") in (
            Outcome.RECOMMENDED,
            *pages.USER_DECISIONS,
        )
        may_repeat |= not last.get("outcome") and any(e.get("reason") in pages.ATTENTION_REASONS for e in timeline)
        may_repeat |= (status.get("attention") or {}).get("state") == AttentionState.NEEDED
        if not new and not any(missed) and not may_repeat and not paged:
            return None
        if current_rules is None:
            return [new, missed, may_repeat]
        try:
            incident = Incident.model_validate(body)
        except ValidationError:
            return None
        pending = [
            [c.serial, c.event, str(c.since)]
            for c in list_pending_notifications(current_rules, incident, destination, _LONG_AGO)
        ]
        return pending or digest_to_leave(incident, destination)

    return waiting


def matches(match: NotificationMatch, incident: Incident) -> bool:
    """Return True if a policy selects the Incident. ``outcomes`` is evaluated separately for each notification."""
    return bool(match.predicted) == _is_quiet_prediction(incident) and _matches_subject(match, incident)


def _matches_subject(match: NotificationMatch, incident: Incident) -> bool:
    spec, namespace = incident.spec, incident.metadata.namespace or ""
    return (
        (not match.namespaces or any(fnmatchcase(namespace, pattern) for pattern in match.namespaces))
        and (not match.severities or incident.severity in match.severities)
        and (not match.kinds or (spec.target_ref is not None and spec.target_ref.kind in match.kinds))
        and (not match.labels or any(match.labels.items() <= a.labels.items() for a in list_own_alerts(spec.alerts)))
    )


def _is_quiet_prediction(incident: Incident) -> bool:
    """Return True for a forecast-only Incident, unless it was escalated after a preventive change began.

    Except for its requests, such an Incident is routed only by NotificationPolicies that set ``match.predicted``.
    """
    if not incident.spec.is_forecast_only:
        return False
    timeline = incident.status.timeline
    started = next((index for index, entry in enumerate(timeline) if entry.phase is Phase.EXECUTING), len(timeline))
    return not any(Event.ESCALATED in list_entry_events(entry) for entry in timeline[started:])


def _route_policy(
    policy: NotificationPolicy, incident: Incident, destination: str, now: datetime
) -> Iterator[ScheduledNotification]:
    """Yield the notifications that one policy schedules for a destination, deferred past quiet hours."""
    spec, severity = policy.spec, incident.severity
    state = incident.status.told.get(destination, DestinationStatus())
    routes = [notify for notify in spec.notify if notify.destination == destination]
    scheduled = [
        *(
            (entry.at, entry, event)
            for notify in routes
            for entry, event in _iter_new_events(notify, policy, incident, state)
        ),
        *((entry.at, entry, event) for entry, event in _iter_failovers(policy, incident, destination, state)),
    ]
    has_only_requests = _is_quiet_prediction(incident) and not spec.match.predicted
    is_early = has_only_requests and not pages.is_failure_near(incident)
    scheduled += () if is_early else _schedule_reminders(policy, incident, destination, state)
    rerouted = [] if is_early else [*_reroute(policy, incident, destination, state)]
    for index, (occurred_at, entry, event) in enumerate([*scheduled, *rerouted]):
        is_page = pages.page_effect(event, entry) is PageState.TRIGGERED
        if has_only_requests and is_page and not is_prevention_request(incident, entry):
            continue
        if pages.is_unpaged(incident, entry) or (is_early and is_page):
            if entry.outcome is Outcome.EXPIRED:
                continue  # The offer has said that it expires.
            event = pages.OFFERED
        at = _await_impact(incident, event, occurred_at)
        first = next_delivery_time(spec.quiet_hours, severity, at)
        due = next_delivery_time(spec.quiet_hours, severity, max(at, now))
        if first is None or due is None:
            continue
        suffix = f"/{first:%Y%m%dT%H%M%SZ}" if event == pages.REMINDER else ""
        if index >= len(scheduled):
            suffix = _key_suffix(severity, first)
        effect = pages.page_effect(event, entry)
        yield ScheduledNotification(
            due, first, entry.serial or 0, event, policy.metadata.name, spec.digest, first != at, effect, suffix
        )


def _await_impact(incident: Incident, event: str, at: datetime) -> datetime:
    """Return when a notification is due, delaying the final one while the impact estimate is pending."""
    unaccounted = incident.status.phase.terminal and incident.status.impact is None
    return at + IMPACT_WAIT if unaccounted and event == Event.ENDED else at


def _key_suffix(state: str, since: datetime) -> str:
    """Return the suffix that makes a notification's deduplication key unique to a state change."""
    return f"/{state}/{since:%Y%m%dT%H%M%SZ}"


def _suppress_pages(
    routed: Sequence[ScheduledNotification], desired: pages.DesiredPage | None
) -> Iterator[ScheduledNotification]:
    """Drop pending pages during a silence, or turn them into recovery notices if the target has recovered."""
    for call in routed:
        if desired is None or call.effect is not PageState.TRIGGERED:
            yield call
        elif desired.event == pages.RECOVERED:
            serial, suffix = desired.entry.serial or 0, _key_suffix(desired.event, desired.since)
            yield replace(call, serial=serial, event=desired.event, effect=desired.state, key_suffix=suffix)
        elif desired.event != pages.SILENCED:
            yield call


def _update_page(
    rules: Rules, incident: Incident, destination: str, desired: pages.DesiredPage | None, now: datetime
) -> Iterator[ScheduledNotification]:
    """Acknowledge or resolve an open page, whichever route triggered it. Quiet hours do not delay this."""
    if desired is None or desired.state is PageState.TRIGGERED or not wants_follow_up(rules, incident, destination):
        return
    state = incident.status.told.get(destination, DestinationStatus())
    page = pages.delivered_page(state, desired)
    overridden = page is PageState.RETRIGGERED and state.at is not None and state.at >= desired.since
    if not page.is_open or page is desired.state or (overridden and desired.state is PageState.ACKNOWLEDGED):
        return
    at, event = _await_impact(incident, desired.event, desired.since), desired.event
    suffix = _key_suffix(event, at) if event in (pages.RECOVERED, pages.SILENCED) else ""
    digest = next(
        (
            p.spec.digest
            for p in rules.select_policies(incident)
            if p.spec.digest and destination in list_destinations(p)
        ),
        None,
    )
    yield ScheduledNotification(
        max(at, now), at, desired.entry.serial or 0, event, "", digest, effect=desired.state, key_suffix=suffix
    )


def _reroute(
    policy: NotificationPolicy, incident: Incident, destination: str, state: DestinationStatus
) -> Iterator[tuple[datetime, TimelineEntry, str]]:
    """Trigger a page that is missing or outdated after a higher severity, a resume, a rejection or an offer."""
    entry, desired = pages.last_phase_entry(incident), pages.desired_page(incident)
    event = pages.paging_event(entry) if entry is not None else None
    if entry is None or desired is None or event is None or is_recovering(incident):
        return
    if pages.is_unpaged(incident, entry):
        return
    spec = policy.spec
    if spec.match.outcomes and entry.outcome is not None and entry.outcome not in spec.match.outcomes:
        return
    subscribed = any(n.destination == destination and {event, Event.OPENED} & {*n.events} for n in spec.notify)
    if not subscribed and not (state.severity is not None and destination in list_destinations(policy)):
        return
    raised, resumed = pages.severity_raised_at(incident), pages.resumed_at(incident)
    triggered = pages.delivered_page(state, desired) in (PageState.TRIGGERED, PageState.RETRIGGERED, PageState.DIGESTED)
    if raised is not None and pages.exceeds_page(incident, state):
        failure = incident.status.failure
        is_undiagnosed = failure is not None and failure.identity.severity is not incident.spec.severity
        is_undiagnosed |= bool(incident.status.severe_harm and failure and failure.suspected)
        yield raised + _DIAGNOSIS_WAIT if is_undiagnosed else raised, entry, event
    elif resumed is not None and desired.state is PageState.TRIGGERED and not triggered:
        yield max(resumed, entry.at), entry, event
    elif pages.delivered_page(state, desired) is PageState.NOT_PAGED and (
        pages.was_rejected_unannounced(incident) or _was_only_offered(incident, entry, state, desired)
    ):
        yield entry.at, entry, event


def _was_only_offered(
    incident: Incident, entry: TimelineEntry, state: DestinationStatus, desired: pages.DesiredPage
) -> bool:
    """Return True if the destination got a plan without a page, and the page table now wants one."""
    is_mild = incident.status.plan is not None and incident.status.plan.is_only_reported
    was_offered = is_mild and state.at is not None and state.at >= entry.at
    return desired.state is PageState.TRIGGERED and (was_offered or pages.is_failure_near(incident))


def _routed_at(policy: NotificationPolicy, incident: Incident, entry: TimelineEntry) -> datetime:
    """Return when the policy's escalation timers start."""
    problem, severities = incident.status.problem or Problem(), policy.spec.match.severities
    raised = pages.severity_raised_at(incident) if severities and problem.initial_severity not in severities else None
    return max(at for at in (incident.status.get_page_time(entry), raised, problem.resumed_at) if at is not None)


def _schedule_reminders(
    policy: NotificationPolicy, incident: Incident, destination: str, state: DestinationStatus
) -> Iterator[tuple[datetime, TimelineEntry, str]]:
    """Yield the escalation steps and reminders for an Incident that awaits a response."""
    entry, spec = _get_unresolved_entry(incident), policy.spec
    if entry is None:
        return
    first = next_delivery_time(spec.quiet_hours, incident.severity, _routed_at(policy, incident, entry))
    if first is None:
        return
    was_notified = state.at is not None and state.at >= entry.at
    event = pages.REMINDER if was_notified else pages.paging_event(entry) or Event.ESCALATED
    not_before = incident.current_snooze.until if incident.current_snooze is not None else first
    for step in spec.escalation:
        due = first + parse_duration(step.after)
        applies = step.unless is Unless.ENDED or not _has_response(incident, entry)
        if destination in step.destinations and applies and (state.at is None or state.at < due):
            yield max(due, not_before), entry, event
    for notify in spec.notify:
        if (
            notify.destination == destination
            and notify.remind_every
            and was_notified
            and not _has_response(incident, entry)
        ):
            due = (state.at or first) + max(parse_duration(notify.remind_every), _MIN_REMINDER_INTERVAL)
            if due - first <= MAX_REMINDER_PERIOD:
                yield max(due, not_before), entry, pages.REMINDER


def _iter_new_events(
    notify: Notify, policy: NotificationPolicy, incident: Incident, state: DestinationStatus
) -> Iterator[tuple[TimelineEntry, str]]:
    """Yield the undelivered timeline entries that the route subscribes to."""
    outcomes = policy.spec.match.outcomes
    was_notified = state.at is not None
    for entry in list_entries_after(incident.status.timeline, incident.status.delivered[notify.destination]):
        events = list_entry_events(entry)
        if outcomes and entry.outcome is not None and entry.outcome not in outcomes:
            continue
        if Event.ACTING in events and is_blocked_by_claim(incident):
            continue
        event = next((event for event in events if event in notify.events), None)
        if Event.ACTING in events and {*ACTIONABLE_EVENTS} <= {*notify.events} and is_unattended(incident):
            event = Event.ACTING  # Nothing else tells the owners that their workload was changed.
        if {*ACTIONABLE_EVENTS} <= {*notify.events} and notify.follow_up and _leaves_unverified_fix(incident, entry):
            event = Event.ENDED  # Nothing else reports the outage, whose cause may return.
        redundant = state.page is PageState.RESOLVED and entry.outcome is Outcome.SELF_HEALED
        if event is None and notify.follow_up and was_notified and Event.ENDED in events and not redundant:
            event = Event.ENDED
        if event is not None:
            was_notified = True
            yield entry, event


def _leaves_unverified_fix(incident: Incident, entry: TimelineEntry) -> bool:
    """Return True if the entry closes the Incident with a fix that stays applied without credit."""
    is_unverified = entry.phase is Phase.CLOSED and entry.reason == Reason.VERIFICATION_INCONCLUSIVE
    return is_unverified and incident.status.verification is not None


def _iter_failovers(
    policy: NotificationPolicy, incident: Incident, destination: str, state: DestinationStatus
) -> Iterator[tuple[TimelineEntry, str]]:
    """Yield notifications that failed at another destination, if this one is the first working fallback."""
    status, spec = incident.status, policy.spec
    desired = pages.desired_page(incident)
    handled = desired is not None and desired.state is not PageState.TRIGGERED
    missing = {name: other.missed for name, other in status.told.items() if other.missed is not None}
    for notify in spec.notify:
        serial = missing.get(notify.destination)
        entry = next((e for e in status.timeline if e.serial == serial), None) if serial is not None else None
        if entry is None or (state.at is not None and state.at >= entry.at):
            continue
        events = list_entry_events(entry)
        event = next((event for event in events if event in notify.events), None)
        working = [name for name in list_destinations(policy) if name not in missing and name in status.delivered]
        if event is None or any(n.destination in working and event in n.events for n in spec.notify):
            continue
        if working[:1] == [destination] and not (handled and pages.page_effect(event, entry) is PageState.TRIGGERED):
            yield entry, event


_AWAITING_USER_PHASES = (Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE, Phase.ESCALATED)


def _get_unresolved_entry(incident: Incident) -> TimelineEntry | None:
    """Return the timeline entry that reminders and escalation steps refer to, if they apply."""
    last = pages.last_phase_entry(incident)
    if last is None or is_recovering(incident) or pages.is_unpaged(incident, last):
        return None
    declined = last.outcome in pages.USER_DECISIONS and not pages.predates_page_tracking(incident)
    is_blocked = (attention := incident.status.attention) and attention.reason == AttentionReason.FIX_BLOCKED
    if last.phase in _AWAITING_USER_PHASES or declined or is_blocked or find_waiting_page(incident):
        return last
    # A proposed fix that no user approved is no response to the page that it interrupted.
    status = incident.status
    entry = status.fix_run.interrupted if status.fix_run and status.fix_proposal else None
    is_unanswered = status.approval is None and not status.recovery
    return entry if entry is not None and entry.phase in _AWAITING_USER_PHASES and is_unanswered else None


def is_recovering(incident: Incident) -> bool:
    """Return True if the Incident has ended and its alerts have stopped firing, by webhook or by measurement."""
    last, alerts = pages.last_phase_entry(incident), incident.spec.alerts
    problem = incident.status.problem or Problem()
    if problem.recovered_at is not None:
        return True
    if last is None or last.phase in (Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE) or not alerts:
        return False
    return problem.healthy_since is not None or all(alert.status is AlertStatus.RESOLVED for alert in alerts)


def _has_response(incident: Incident, entry: TimelineEntry) -> bool:
    """Return True if a user has responded to this entry. An approval does not answer a later escalation."""
    if incident.current_claim is not None or entry.phase is Phase.CLOSED:
        return True
    plan, approval = incident.status.plan, incident.spec.approval
    decided = plan is not None and approval is not None and approval.plan_digest == plan.digest
    return decided and (entry.phase is Phase.AWAITING_APPROVAL or pages.predates_page_tracking(incident))


def list_entry_events(entry: TimelineEntry) -> tuple[Event, ...]:
    """Return the notification events of a timeline entry, most specific first."""
    return _classify_entry(entry.phase, entry.outcome, entry.reason)


def _classify_entry(phase: str | None, outcome: str | None, reason: str | None) -> tuple[Event, ...]:
    """Return the notification events for a timeline entry's phase, outcome and reason, most specific first."""
    if reason == Reason.CLAIMED:
        return (Event.CLAIMED,)
    if phase == Phase.AWAITING_APPROVAL:
        return (Event.APPROVAL_REQUIRED,)
    if reason in (*pages.ATTENTION_REASONS, Reason.RELATED):
        return (Event.ESCALATED,)
    if phase == Phase.AWAITING_MERGE:
        return Event.APPROVAL_REQUIRED, Event.RECOMMENDED  # Whichever a route uses for a fix that needs a user.
    if phase == Phase.ESCALATED:
        return Event.ESCALATED, Event.ENDED
    if phase == Phase.ROLLING_BACK and reason == Reason.UNDO_FAILED:
        return (Event.ESCALATED,)
    if phase == Phase.CLOSED and outcome == Outcome.RECOMMENDED:
        return Event.RECOMMENDED, Event.ENDED
    if phase in (Phase.CLOSED, Phase.RESOLVED):
        return (Event.ENDED,)
    if phase == Phase.EXECUTING:
        return (Event.ACTING,)
    if reason == Reason.UNDONE:
        return (Event.UNDONE,)
    if phase == Phase.DIAGNOSING and reason == Reason.RECEIVED:
        return (Event.OPENED,)
    return ()
