"""Suspend planning when unrelated workloads begin to fail together, and escalate once per audience. Pure.

Messages contain the Incident's own data and a count, never a name or log line from another Incident.
"""

from __future__ import annotations

import textwrap
from collections import Counter
from collections.abc import Sequence
from datetime import timedelta

from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType
from incident_commander.api.detection import are_all_detected
from incident_commander.api.incident import Phase
from incident_commander.api.onset import FailureMode
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE, Hypothesis
from incident_commander.coordinator.failures import MAX_ONSET_DIFFERENCE, Correlation, Failure, get_planning_reason
from incident_commander.coordinator.phases.again import reopen_incident
from incident_commander.coordinator.phases.outcome import escalate, escalate_as_planned, is_acceptable
from incident_commander.coordinator.suppression import can_wait_for
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.evidence._workloads.calls import parse_service_host
from incident_commander.intake.revision import ANNOTATION_TARGET_REVISION
from incident_commander.planning._approval.onset import is_revert

MIN_PEERS = 2
_MAX_SUSPECT_LENGTH = 300
CORRELATION_SECONDS = 60
"""How long an Incident waits for the other alerts of the same outage."""
_CORRELATION_POLL_SECONDS, _GROUP_POLL_SECONDS = 6.0, 30.0


def start_correlation(view: View, draft: Draft) -> Transition | None:
    """Publish the diagnosis and wait for related Incidents. Return None if planning can proceed immediately."""
    if view.correlation is None or _reverts_invalid_edit(view) or not _is_worth_waiting(view, view.correlation):
        return None
    # An alert that returns after a pause may be brief. It gets the full wait only if other Incidents are arriving.
    is_resumed = get_planning_reason(view.incident) == Reason.CORRELATING and not view.correlation.undiagnosed
    seconds = _CORRELATION_POLL_SECONDS if is_resumed else _get_correlation_seconds(view, view.correlation)
    message = "checking whether unrelated workloads began failing at the same time"
    draft.set(phase=Phase.PLANNING, deadline=view.after(seconds), message=message)
    draft.condition(ConditionType.PLANNED, None, Reason.CORRELATING, message)
    return draft.record(Reason.CORRELATING, message, event=False).build(_CORRELATION_POLL_SECONDS)


def _get_correlation_seconds(view: View, correlation: Correlation) -> float:
    """Return how long to wait for peers.

    No rule's alert arrives as early as a detection, and unready peers are read from the cluster when the wait ends. So
    it need only last while a peer could still begin to fail.
    """
    is_alone = not (correlation.undiagnosed or correlation.others)
    if not (is_alone and correlation.own.mode == FailureMode.UNREADY and are_all_detected(view.incident.spec.alerts)):
        return CORRELATION_SECONDS
    remaining = (correlation.own.started_at + MAX_ONSET_DIFFERENCE - view.now).total_seconds()
    return min(CORRELATION_SECONDS, max(_CORRELATION_POLL_SECONDS, remaining))


def continue_correlation(view: View) -> Transition | None:
    """Keep waiting, join a group or escalate for it. Return None if the failure is the workload's own."""
    correlation, draft = view.correlation, Draft(view.incident, view.now)
    if correlation is None:
        return None
    failure, peers = correlation.own, _find_peers(correlation)
    grouped = get_planning_reason(view.incident) == Reason.SHARED_CAUSE_GROUPED
    covering = [peer for peer in peers if _covers_diagnosis(peer, failure)]
    if not grouped:
        if view.incident.status.deadline is None:  # Paused between two crashes, so the diagnosis is outdated.
            return reopen_incident(view, draft)
        if not view.overdue and _is_worth_waiting(view, correlation):
            return draft.build(view.until_deadline(_CORRELATION_POLL_SECONDS))
        if not is_shared(failure, _exclude_explained(view, peers), reverts=_top_plan_is_revert(view)):
            return draft.build(_CORRELATION_POLL_SECONDS) if _is_peer_diagnosis_due(view, correlation) else None
        plan = next(iter(view.proposal.plans), None) if view.proposal is not None else None
        if not covering and plan is not None and plan.only_asks and is_acceptable(plan, view.incident):
            return escalate_as_planned(draft, plan, "")
        draft.set(root_uid=next((peer.incident_uid for peer in peers if peer.is_dependency), None) or None)
        if not failure.diagnosis:
            draft.set(cause=Cause.DEPENDENCY_DOWN.value, confidence=MIN_CONFIDENCE)
    has_later_release = _has_later_release_failed(view, failure)
    advice = _advise(failure, view.incident.status.hypotheses, has_later_release)
    cause = _describe_shared_cause(failure, peers)
    message = f"{cause} No fix was applied, and {advice}."
    if has_later_release or not any(can_wait_for(peer, failure, view.now) for peer in covering):
        if any(peer.escalated and peer.recovered_at is not None for peer in peers):
            note = "Still failing although another affected workload has recovered."
            cause, message = f"{note} {cause}", f"{note} {message}"
        cause += " Its latest release may have added a fault." if has_later_release else ""
        draft.condition(ConditionType.PLANNED, False, Reason.SHARED_CAUSE, cause)
        return escalate(draft, Reason.SHARED_CAUSE, message)
    if not grouped:
        message = f"{message} Another Incident is fixing it or notifies the same destinations."
        draft.set(deadline=None, message=message)
        draft.condition(ConditionType.PLANNED, None, Reason.SHARED_CAUSE_GROUPED, message)
        draft.record(Reason.SHARED_CAUSE_GROUPED, message, warning=True)
    return draft.build(_GROUP_POLL_SECONDS)


def _has_later_release_failed(view: View, failure: Failure) -> bool:
    """Return True if requests fail with a release made during the outage, which no peer's page mentions."""
    current, first = view.incident.status.failure, view.incident.metadata.annotations.get(ANNOTATION_TARGET_REVISION)
    if current is None or current.changed_at is None or failure.mode != FailureMode.ALERT_ONLY:
        return False
    return first not in (None, current.identity.revision)


def _is_peer_diagnosis_due(view: View, correlation: Correlation) -> bool:
    """Return True if a revert must wait longer, because an Incident without a cause uses its whole timeout."""
    extension = timedelta(seconds=view.settings.diagnosis_seconds + 2 * _CORRELATION_POLL_SECONDS)
    has_time = view.now < (view.incident.status.deadline or view.now) + extension
    return correlation.own.follows_change and correlation.has_unmeasured_alert and has_time


def is_shared(failure: Failure, peers: Sequence[Failure], *, reverts: bool) -> bool:
    """Return True if a dependency or enough other workloads failed too. Fewer are needed to stop a revert."""
    if any(peer.is_dependency and not peer.recovered_at and peer.mode != FailureMode.ALERT_ONLY for peer in peers):
        return True
    alike = {peer.workload for peer in peers if peer.mode == failure.mode}
    if reverts:
        return bool(alike) or len({peer.workload for peer in peers}) >= MIN_PEERS
    return len(alike) >= MIN_PEERS


def _exclude_explained(view: View, peers: Sequence[Failure]) -> Sequence[Failure]:
    """Drop the peers whose failure the change that is to be reverted may explain too."""
    plan = next(iter(view.proposal.plans), None) if view.proposal is not None else None
    if plan is None or plan.cause is not Cause.HARMFUL_CHANGE:
        return peers
    if any("failureLink" in hypothesis.facts for hypothesis in view.incident.status.hypotheses):
        return []
    written = {str(step.target) for step in plan.steps}
    return [peer for peer in peers if peer.workload not in written]


def _covers_diagnosis(peer: Failure, failure: Failure) -> bool:
    """Return True unless the failure has a specific diagnosis or a suspected change that the peer's page omits."""
    if failure.revert_commands not in ((), peer.revert_commands):
        return peer.is_dependency or any("." in host for host in peer.endpoints & failure.endpoints)
    return failure.diagnosis in ("", peer.diagnosis) or peer.is_dependency or bool(peer.endpoints & failure.endpoints)


def _find_peers(correlation: Correlation) -> list[Failure]:
    """Return the failures of other Incidents that began at about the same time as this one."""
    return [
        other
        for other in correlation.others
        if abs(other.started_at - correlation.own.started_at) <= MAX_ONSET_DIFFERENCE
    ]


def _is_worth_waiting(view: View, correlation: Correlation) -> bool:
    """Return True if planning should wait for other Incidents that may reveal a shared cause."""
    if correlation.own.follows_change and correlation.own.mode == FailureMode.ALERT_ONLY:
        # The alerts of measured workloads need not be awaited.
        may_be_hidden = correlation.has_unmeasured and any("." in host for host in correlation.own.endpoints)
        return bool(_find_peers(correlation)) or correlation.has_unmeasured_alert or may_be_hidden
    plans = view.proposal.plans[:1] if view.proposal is not None else []
    # Failing probes without a known reason look the same whether the process hangs or a dependency is down.
    is_unexplained = any(plan.cause is Cause.APP_NOT_ANSWERING and not plan.only_asks for plan in plans)
    return _top_plan_is_revert(view) or is_unexplained or bool(correlation.undiagnosed or _find_peers(correlation))


def _top_plan_is_revert(view: View) -> bool:
    return view.proposal is not None and any(map(is_revert, view.proposal.plans[:1]))


def _reverts_invalid_edit(view: View) -> bool:
    """Return True if the top proposed plan reverts an edit that is known to be invalid."""
    if view.proposal is None:
        return False
    return any(plan.reverts_invalid_edit and plan.cause is not Cause.HARMFUL_CHANGE for plan in view.proposal.plans[:1])


def _describe_shared_cause(failure: Failure, peers: Sequence[Failure]) -> str:
    common = Counter(host for peer in peers for host in sorted(peer.endpoints & failure.endpoints))
    called = {peer.namespace for peer in peers if peer.is_dependency} - {failure.namespace}
    common.update(host for host in sorted(failure.endpoints) if parse_service_host(host, "")[0] in called)
    suspect = common.most_common(1)[0][0][:253] if common else "a common dependency, DNS or the network"
    count = max(1, len({peer.workload for peer in peers}))
    return (
        f"Suspected shared cause: {suspect}. This workload and at least {count} more were healthy and began failing "
        f"together at about {failure.started_at:%H:%M} UTC."
    )


def _advise(failure: Failure, hypotheses: Sequence[Hypothesis], has_later_release: bool) -> str:
    if has_later_release:
        return "its latest release may have added a fault: check both that release and the shared dependency"
    suspect = next((h for h in hypotheses if h.facts.get("revertCommand") in failure.revert_commands), None)
    if suspect is None:
        return "a rollback is unlikely to help: check the shared dependency first"
    return (
        "its own change may be a coincidence: check the shared dependency first. If that is healthy, run "
        f"{'; '.join(failure.revert_commands)} ({textwrap.shorten(suspect.summary, _MAX_SUSPECT_LENGTH)})"
    )
