"""Carry out a hold. The phase handlers ask here before they plan, page or request approval. Pure."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.consensus.autonomy.record import add_evidence
from incident_commander._core.tables.autonomy.rules import LateRule
from incident_commander._core.tables.hold.facts import Breadth, Kind, Step
from incident_commander._core.tables.hold.table import Decision
from incident_commander._facts.intake.cascade import Effect
from incident_commander._processes.coordinator.phases.again import list_new_alerts
from incident_commander._processes.coordinator.relations.failure import (
    Failure,
    find_current_entry,
    get_planning_reason,
    has_later_release_failed,
    is_waiting,
    shares_error,
)
from incident_commander._processes.coordinator.relations.hold import Hold, SharedFix
from incident_commander._processes.coordinator.relations.messages import (
    advise_on_shared_cause,
    describe_coincidence,
    describe_shared_cause,
)
from incident_commander._processes.coordinator.relations.roots import MAX_ROOT_WAIT
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Cascade, Outcome, Phase
from incident_commander.api.paging import RelatedIncident
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE

_WRITE_POLL_SECONDS, _PEER_POLL_SECONDS, _WAIT_POLL_SECONDS, _SLOW_POLL_SECONDS = 1.0, 3.0, 15.0, 30.0
_COVERED = "Another Incident is fixing it or notifies the same destinations."


def apply_hold(view: View, draft: Draft) -> Transition | None:
    """Return the transition that the hold calls for, or None to take the step. A mention is added to the draft."""
    if (hold := view.hold) is None:
        return None
    match hold.decision, hold.matches[0].detail if hold.matches else None:
        case Decision.SHARE_FIX, SharedFix() as fix:
            return _wait_for_shared_fix(view, draft, fix)
        case Decision.AWAIT_WRITE, _:
            return Draft(view.incident, view.now).build(_WRITE_POLL_SECONDS)
        case Decision.SHARE_APPROVAL, RelatedIncident() as first:
            return _share_approval(draft, first)
        case Decision.WAIT, Effect() as effect:
            draft.set(handled_alerts=len(view.incident.spec.alerts))
            draft.condition(ConditionType.PLANNED, None, Reason.EFFECT, f"waiting for Incident {effect.root.key}")
            return _record_wait(draft, effect, view.now).build(_WAIT_POLL_SECONDS)
        case Decision.GROUP | Decision.REPORT, _ if hold.failure is not None:
            return _join_group(draft, hold, hold.failure)
        case Decision.AWAIT_PEERS, datetime() as until:
            return _wait_for_peers(view, draft, until)
        case Decision.MENTION, SharedFix() as fix:
            draft.preface = f"The alert has not resolved since {fix}."
        case Decision.MENTION, RelatedIncident() as related:
            _mention(draft, related)
    return draft.build(_SLOW_POLL_SECONDS) if hold.step is Step.FOLLOW_UP else None


def close_after_shared_fix(view: View, draft: Draft) -> Transition | None:
    """Close a recovered Incident with the name of the fix that repaired it. Return None if there is no such fix."""
    if not isinstance(fix := _get_detail(view, Decision.CREDIT), SharedFix):
        return None
    message = f"the alert is resolved and the workload is healthy after {fix}; this Incident changed nothing"
    root = draft.incident.status.cascade
    if root is None or root.incident != fix.incident_key:
        root = Cascade(incident=fix.incident_key[:256], since=fix.started_at, message=f"recovered after {fix}"[:1024])
    draft.set(cascade=root)
    return draft.end(Phase.CLOSED, Outcome.SELF_HEALED, Reason.SHARED_FIX, message, resolved=True).build()


def turn_into_offer(view: View, draft: Draft, plan: Plan) -> Plan:
    """Return the plan to pursue. If other workloads failed too, it needs approval and gives that as a reason."""
    hold = view.hold
    if hold is None or hold.decision is not Decision.OFFER or hold.failure is None:
        return plan
    is_wide = hold.matches[0].breadth is Breadth.WIDE
    is_linked = _has_known_link(hold.failure, hold.peers)
    note = (describe_shared_cause if is_wide and is_linked else describe_coincidence)(hold.failure, hold.peers)
    if is_wide and find_current_entry(view.incident, Reason.SHARED_CAUSE) is None:
        draft.record(Reason.SHARED_CAUSE, note, event=False)  # The request then pages for the others too.
    if plan.proposal_only:
        return plan.model_copy(update={"summary": f"{plan.summary.rstrip('.')}. {note}"})
    return add_evidence(plan, LateRule.COMMON_CAUSE, note.rstrip("."))


def wait_for_root(view: View) -> Transition | None:
    """Keep the Incident Pending while its root is being fixed or pages for it. Return None to diagnose again."""
    incident, effect = view.incident, _get_detail(view, Decision.WAIT)
    waiting = incident.status.cascade
    since = waiting.since if waiting is not None else view.now
    if not isinstance(effect, Effect) or view.now - since >= MAX_ROOT_WAIT or list_new_alerts(incident):
        return None
    draft = Draft(incident, view.now)
    if waiting is None or waiting.incident != effect.root.key:
        _record_wait(draft, effect, since)
    return draft.build(_WAIT_POLL_SECONDS)


def stop_waiting(view: View, draft: Draft) -> None:
    """Add a timeline entry if the Incident stops waiting for the Incident that was thought to cause it."""
    waiting = view.incident.status.cascade
    if waiting is not None:
        reason = "the wait timed out" if _get_detail(view, Decision.WAIT) else "it no longer covers this failure"
        reason = "a new alert needs a diagnosis" if list_new_alerts(view.incident) else reason
        draft.record(Reason.EFFECT, f"no longer waiting for Incident {waiting.incident}: {reason}", event=False)


def _get_detail(view: View, decision: Decision) -> object:
    """Return the detail of the deciding link, if the hold has this decision."""
    return view.hold.matches[0].detail if view.hold is not None and view.hold.decision is decision else None


def _record_wait(draft: Draft, effect: Effect, since: datetime) -> Draft:
    description, target = effect.describe()[:1024], draft.incident.spec.target_ref
    draft.set(
        phase=Phase.PENDING,
        deadline=None,
        target=target.short_ref[:256] if target is not None else "",
        cascade=Cascade(incident=effect.root.key[:256], since=since, message=description),
        message=f"waiting for Incident {effect.root.key}, the likely cause of this failure"[:1024],
    )
    return draft.condition(ConditionType.RESOLVED, False, Reason.EFFECT, description).record(Reason.EFFECT, description)


def _wait_for_shared_fix(view: View, draft: Draft, fix: SharedFix) -> Transition:
    status, message = view.incident.status, f"waiting for {fix} to take effect"[:1024]
    if status.message != message:
        deadline = view.after(view.settings.planning_seconds)
        draft.set(phase=Phase.PLANNING, planning_serial=status.planning_serial + 1, deadline=deadline, message=message)
        draft.condition(ConditionType.PLANNED, False, Reason.AWAITING_SHARED_FIX, message)
        draft.record(Reason.AWAITING_SHARED_FIX, message)
    return draft.build(_WAIT_POLL_SECONDS)


def _share_approval(draft: Draft, first: RelatedIncident) -> Transition:
    command = f"kubectl incident approve {first.name} -n {draft.incident.metadata.namespace}"
    message = f"another Incident already asks for approval of this fix: {command}"
    draft.set(related=first).condition(ConditionType.APPROVED, False, Reason.SHARED_APPROVAL, message)
    return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.SHARED_APPROVAL, message, resolved=False).build()


def _wait_for_peers(view: View, draft: Draft, until: datetime) -> Transition:
    if not is_waiting(view.incident):
        message = "checking whether unrelated workloads began failing at the same time"
        draft.set(phase=Phase.PLANNING, deadline=until, message=message)
        draft.condition(ConditionType.PLANNED, None, Reason.CORRELATING, message)
        if find_current_entry(view.incident, Reason.CORRELATING) is None:  # The wait is counted from this entry.
            draft.record(Reason.CORRELATING, message, event=False)
    return draft.build(max(0.1, min(_PEER_POLL_SECONDS, (until - view.now).total_seconds())))


def _join_group(draft: Draft, hold: Hold, failure: Failure) -> Transition:
    """Wait behind a peer that fixes the shared cause or pages for it, or else page for the group."""
    incident, peers = draft.incident, hold.peers
    is_grouped = is_waiting(incident) and get_planning_reason(incident) == Reason.SHARED_CAUSE_GROUPED
    if is_grouped and hold.decision is Decision.GROUP:
        return draft.build(_SLOW_POLL_SECONDS)
    draft.set(root_uid=next((peer.incident_uid for peer in peers if peer.is_dependency), None) or None)
    if hold.matches[0].kind is not Kind.TIMING and not failure.diagnosis:
        draft.set(cause=Cause.DEPENDENCY_DOWN.value, confidence=MIN_CONFIDENCE)
    has_own_evidence = not _has_known_link(failure, peers) and (failure.errors or failure.diagnosis)
    draft.set(coincidence=describe_coincidence(failure, peers) if has_own_evidence else None)
    has_later_release = has_later_release_failed(incident, failure)
    hypotheses = draft.fields.get("hypotheses", incident.status.hypotheses)
    cause = describe_shared_cause(failure, peers)
    advice = advise_on_shared_cause(failure, hypotheses, has_later_release=has_later_release)
    if hold.decision is Decision.GROUP:
        message = f"{cause} No fix was applied, and {advice}. {_COVERED}"
        draft.set(phase=Phase.PLANNING, deadline=None, message=message[:1024])
        draft.condition(ConditionType.PLANNED, None, Reason.SHARED_CAUSE_GROUPED, message)
        return draft.record(Reason.SHARED_CAUSE_GROUPED, message, warning=True).build(_SLOW_POLL_SECONDS)
    if any(peer.escalated and peer.recovered_at is not None for peer in peers):
        cause = f"Still failing although another affected workload has recovered. {cause}"
    note = " Its latest release may have added a fault." if has_later_release else ""
    draft.condition(ConditionType.PLANNED, False, Reason.SHARED_CAUSE, cause + note)
    message = f"{cause} No fix was applied, and {advice}."
    return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.SHARED_CAUSE, message, resolved=False).build()


def _has_known_link(failure: Failure, peers: Sequence[Failure]) -> bool:
    """Return True if more than timing links the failure to one of its peers."""
    return any(peer.is_dependency or shares_error(failure, peer) for peer in peers)


def _mention(draft: Draft, related: RelatedIncident) -> None:
    """Name the related Incident, and update a page that was sent without it and is not acknowledged."""
    incident, snooze = draft.incident, draft.incident.current_snooze
    is_acknowledged = incident.current_claim or (snooze and snooze.until > draft.now)
    if incident.status.phase is Phase.ESCALATED and incident.status.related is None and not is_acknowledged:
        draft.record(Reason.RELATED, related.message)
    draft.set(related=related)
