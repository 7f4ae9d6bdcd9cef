"""Link an Incident to those that may deal with its cause, from diagnoses and topology. Pure."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

from incident_commander._core.tables.hold.facts import Kind, Peer, Scope
from incident_commander._facts.intake.cascade import Effect, Member, find_root_cause
from incident_commander._facts.intake.early_warning import parse_early_warning
from incident_commander._facts.intake.known import REOPENABLE_OUTCOMES
from incident_commander._facts.intake.severity import get_highest_severity
from incident_commander._facts.workloads.applications import Application
from incident_commander._facts.workloads.dependencies import Link, Relation
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander._fixes.planning.approval.onset import is_revert
from incident_commander._processes.coordinator.relations import hold
from incident_commander._processes.coordinator.relations.failure import (
    NO_SPECIFIC_CAUSE,
    Audience,
    Failure,
    can_wait_for,
    summarise_failure,
)
from incident_commander.api.causes import Cause
from incident_commander.api.incident import AlertStatus, Incident, Phase, StepOutcome
from incident_commander.api.onset import SHAREABLE_CAUSES
from incident_commander.api.plan import Plan
from incident_commander.api.statement import MIN_CONFIDENCE

MAX_ROOT_WAIT = timedelta(minutes=30)
"""After this time a waiting Incident is diagnosed again, and topology alone no longer ties it to an escalated root."""
_MIN_LEAD_CONFIDENCE = 30
"""Without a likely cause, a hypothesis above this confidence still links two Incidents that began together."""
_MAX_LEAD_GAP = timedelta(minutes=3)
_PHASES_WITH_FIX = frozenset({Phase.VOTING, Phase.AWAITING_APPROVAL, Phase.EXECUTING, Phase.VERIFYING})


@dataclass(frozen=True, slots=True)
class NamespaceTopology:
    """A namespace's dependency links, its workloads that have a ready pod, and what is deployed together."""

    links: tuple[Link, ...]
    serving: frozenset[str]
    applications: Mapping[str, Application] = field(default_factory=dict)


def iter_root_links(
    incident: Incident,
    others: Sequence[Incident],
    topology: NamespaceTopology,
    audience: Audience,
    now: datetime,
    fix: Plan | None,
) -> Iterator[hold.Link]:
    """Yield the possible roots, best first. ``fix`` is the plan that would otherwise run without approval."""
    by_key, failure = {other.key: other for other in others}, summarise_failure(incident, audience)
    effects = [
        *((Kind.SAME_SUSPECT, effect) for effect in _match_diagnoses(incident, others, topology, fix)),
        *((Kind.DEPENDENCY, effect) for effect in _match_topology(incident, others, topology, now, fix)),
    ]
    for kind, effect in effects:
        root = by_key[effect.root.key]
        if root.status.phase is Phase.PENDING and root.status.cascade is not None:
            root = by_key.get(root.status.cascade.incident, root)
        peer, detail = summarise_failure(root, audience), replace(effect, root=build_member(root) or effect.root)
        yield hold.Link(kind, Scope.NAMESPACE, classify_peer(peer, failure, now), peer, detail)
    for effect in _match_urgent_callers(incident, others, topology):
        caller = summarise_failure(by_key[effect.root.key], audience)
        yield hold.Link(Kind.SAME_SUSPECT, Scope.NAMESPACE, Peer.COVERING, caller, effect)


def classify_peer(peer: Failure, failure: Failure, now: datetime) -> Peer:
    """Return whether the peer fixes the failure's cause, pages for it, or does neither."""
    if not can_wait_for(peer, failure, now):
        return Peer.NEITHER
    return Peer.FIXING if peer.fixing else Peer.COVERING


def is_ongoing(incident: Incident) -> bool:
    """Return True if the Incident's failure continues or is under verification."""
    status = incident.status
    is_unfixed = status.phase is Phase.ESCALATED or status.outcome in REOPENABLE_OUTCOMES
    has_ended = status.phase.terminal and not (is_unfixed and status.finished_at)
    if has_ended or incident.metadata.deletion_timestamp is not None or has_only_early_warnings(incident):
        return False
    return build_member(incident) is not None


def has_only_early_warnings(incident: Incident) -> bool:
    """Return True if every alert predicts a failure and none reports one."""
    return all(parse_early_warning(alert, incident.metadata.namespace or "") for alert in incident.spec.alerts)


def drop_outdated_roots(incident: Incident, others: Sequence[Incident]) -> list[Incident]:
    """Drop the Incidents that ended before a proposed fix of this target was undone and its alerts began.

    Their pages cannot report a failure that the undo brought back.
    """
    member = build_member(incident)
    undo_times = [
        attempt.finished_at
        for other in others
        for attempt in other.status.execution.attempts
        if attempt.fix_proposal and attempt.outcome is StepOutcome.UNDONE
        if member and attempt.finished_at and attempt.finished_at <= member.started_at
        if any(str(step.target) == member.target for step in attempt.steps)
    ]
    return [other for other in others if all((other.status.finished_at or at) >= at for at in undo_times)]


def build_member(incident: Incident) -> Member | None:
    """Extract the target, start time and alert names. Return None for an alert storm or without a firing alert.

    While the Incident is Verifying, its resolved alerts are included.
    """
    verifying = incident.status.phase is Phase.VERIFYING
    firing = [alert for alert in incident.spec.alerts if verifying or alert.status is AlertStatus.FIRING]
    if not firing or incident.spec.storm:
        return None
    target = str(incident.spec.target_ref or f"Incident/{incident.key}")
    return Member(incident.key, target, min(a.starts_at for a in firing), frozenset(alert.name for alert in firing))


def is_workload_ref(ref: str) -> bool:
    """Return True if ``Kind/namespace/name`` names a long-running workload."""
    return any(ref.startswith(f"{kind.kind}/") for kind in LONG_RUNNING_KINDS)


def _match_diagnoses(
    incident: Incident, others: Sequence[Incident], topology: NamespaceTopology, fix: Plan | None
) -> Iterator[Effect]:
    """Yield the Incidents of other targets that deal with the object that this Incident's diagnosis names.

    This links the callers of a database that has no alert of its own, and alerts that name no workload.
    """
    member, (cause, subject) = build_member(incident), _get_diagnosis(incident, topology)
    if member is None:
        return
    leads = [ref for _, ref in _list_leads(incident)] if cause is Cause.UNKNOWN else []
    began_at = (incident.status.failure and incident.status.failure.changed_at) or member.started_at
    for other in sorted(others, key=lambda other: (str(other.spec.target_ref) != subject, other.key)):
        root, (other_cause, other_subject) = build_member(other), _get_diagnosis(other, topology)
        if root is None or root.target == member.target:
            continue
        suspects = [subject]
        if abs(root.started_at - began_at) <= _MAX_LEAD_GAP:
            suspects += [*leads, root.target] if _is_caller_with_same_lead(incident, other) else leads
        related = (root.target, other_subject, _resolve_backend(root.target, topology))
        if not (shared := next((ref for ref in suspects if ref in related), "")):
            continue
        # Readers of a shared ConfigMap must each restart their own pods, so only a workload's fix covers the others.
        is_workload = is_workload_ref(shared)
        if not other.status.hypotheses or (shared == root.target and _may_find_cause(other, other_cause)):
            covers = shared == root.target and (fix is None or is_workload)
        elif is_workload and shared == other_subject and other.status.phase in _PHASES_WITH_FIX:
            covers = fix is None or shared != member.target or cause is other_cause
        else:
            covers = fix is None and (cause is other_cause or cause in NO_SPECIFIC_CAUSE)
        if covers:
            affected = root.target if shared == member.target else member.target
            yield Effect(member, root, (Link(affected, shared, Relation.FAILS_WITH, f"diagnosis: {cause}"),))


def _may_find_cause(incident: Incident, cause: Cause) -> bool:
    """Return True if an Incident without a cause is being diagnosed again, and may then offer the fix itself."""
    status = incident.status
    is_checking = status.failure is not None and status.failure.suspected is not None
    return cause is Cause.UNKNOWN and (is_checking or status.phase is Phase.DIAGNOSING)


def _match_urgent_callers(
    incident: Incident, others: Sequence[Incident], topology: NamespaceTopology
) -> Iterator[Effect]:
    """Yield the more severe Incidents that are about to page for a failure that this one can only escalate.

    They are callers that are still being diagnosed, or that wait for this Incident with the same diagnosis. They could
    not wait behind its less severe page, so paging first would page twice.
    """
    status, severity = incident.status, incident.severity
    member, (cause, subject) = build_member(incident), _get_diagnosis(incident, topology)
    if member is None or not status.hypotheses or status.phase not in (Phase.ESCALATED, Phase.PENDING):
        return
    callers = {link.effect for link in topology.links if link.cause == subject and link.relation is Relation.CALLS}
    if dependent := status.hypotheses[0].facts.get("dependent"):
        callers.add(dependent.replace("/", f"/{incident.metadata.namespace}/", 1))
    for other in others:
        caller, diagnosis = build_member(other), _get_diagnosis(other, topology)
        if caller is None or get_highest_severity((severity, other.severity)) is severity:
            continue
        if other.status.cascade is not None:
            is_held = other.status.phase is Phase.PENDING and other.status.cascade.incident == incident.key
            pages_next = is_held and (diagnosis == (cause, subject) or _is_caller_with_same_lead(incident, other))
        else:
            pages_next = other.status.phase in (Phase.PENDING, Phase.DIAGNOSING) and diagnosis[1] in callers
        if pages_next:
            yield Effect(member, caller, (Link(caller.target, subject, Relation.FAILS_WITH, "more severe alert"),))


def _match_topology(
    incident: Incident, others: Sequence[Incident], topology: NamespaceTopology, now: datetime, fix: Plan | None
) -> Iterator[Effect]:
    """Yield the Incident of a failing dependency, unless the diagnosis shows that the caller has its own fault."""
    member, (cause, subject) = build_member(incident), _get_diagnosis(incident, topology)
    recent = (other for other in others if now - (other.status.finished_at or now) < MAX_ROOT_WAIT)
    effect = find_root_cause(member, filter(None, map(build_member, recent)), topology.links) if member else None
    if effect is None:
        return
    called = next((link.cause for link in effect.chain if link.relation is Relation.CALLS), None)
    is_local = subject == effect.member.target and cause not in SHAREABLE_CAUSES
    is_bad_change = fix is not None and is_revert(fix) and {called, effect.root.target} <= topology.serving
    if called is None or not (is_local or is_bad_change):
        yield effect


def _list_leads(incident: Incident) -> list[tuple[Cause, str]]:
    hypotheses = incident.status.hypotheses
    return [(h.cause, str(h.object)) for h in hypotheses if h.object and h.confidence > _MIN_LEAD_CONFIDENCE]


def _is_caller_with_same_lead(incident: Incident, other: Incident) -> bool:
    """Return True if an unexplained Incident's failing caller is the other's target, and both suspect one cause.

    A common suspect is not enough: unrelated workloads suspect any change that coincides with their failure.
    """
    callers = [h.facts.get("dependent") for h in incident.status.hypotheses[:1] if h.cause is Cause.UNKNOWN]
    is_caller = other.spec.target_ref is not None and other.spec.target_ref.short_ref in callers
    return is_caller and not set(_list_leads(incident)).isdisjoint(_list_leads(other))


def _get_diagnosis(incident: Incident, topology: NamespaceTopology) -> tuple[Cause, str]:
    """Return the likely cause and its object. A Service with one backend is replaced by that workload."""
    top = next(
        (h for h in incident.status.hypotheses[:1] if h.confidence >= MIN_CONFIDENCE and h.cause is not Cause.UNKNOWN),
        None,
    )
    subject = str((top.object if top else None) or incident.spec.target_ref or "")
    return top.cause if top else Cause.UNKNOWN, _resolve_backend(subject, topology)


def _resolve_backend(ref: str, topology: NamespaceTopology) -> str:
    backends = [link.cause for link in topology.links if link.effect == ref and link.relation is Relation.SELECTS]
    return backends[0] if len(backends) == 1 else ref
