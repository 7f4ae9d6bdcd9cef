"""Choose the Incident that a diagnosed Incident waits for, from diagnoses and topology. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander.api.causes import Cause
from incident_commander.api.incident import AlertStatus, Incident, Phase
from incident_commander.api.onset import SHAREABLE_CAUSES
from incident_commander.api.plan import Plan
from incident_commander.api.statement import MIN_CONFIDENCE
from incident_commander.coordinator.failures import Audience, summarise_failure
from incident_commander.coordinator.suppression import can_wait_for
from incident_commander.evidence.dependencies import Link, Relation
from incident_commander.intake.cascade import Effect, Member, find_root_cause
from incident_commander.planning.onset import is_revert

MAX_ROOT_WAIT = timedelta(minutes=30)
"""After this time a waiting Incident is diagnosed again, and topology alone no longer ties it to an escalated root."""
_UNSPECIFIC_CAUSES = frozenset({Cause.UNKNOWN, Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_SLOW})


@dataclass(frozen=True, slots=True)
class NamespaceTopology:
    """A namespace's dependency links, and its workloads that have a ready pod."""

    links: tuple[Link, ...]
    serving: frozenset[str]


def select_root(
    incident: Incident,
    others: Sequence[Incident],
    topology: NamespaceTopology,
    audience: Audience,
    now: datetime,
    fix: Plan | None,
) -> Effect | None:
    """Return the Incident to wait for, or None. ``fix`` is the plan that would otherwise run without approval."""
    by_key, failure = {other.key: other for other in others}, summarise_failure(incident, audience)
    effects = [
        *(_match_diagnoses(incident, others, topology) if fix is None else ()),
        *_match_topology(incident, others, topology, now, fix),
    ]
    for effect in effects:
        root = by_key[effect.root.key]
        if root.status.phase is Phase.PENDING and root.status.cascade is not None:
            root = by_key.get(root.status.cascade.incident, root)
        if can_wait_for(summarise_failure(root, audience), failure, now):
            return Effect(effect.member, build_member(root) or effect.root, effect.chain)
    return None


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


def _match_diagnoses(incident: Incident, others: Sequence[Incident], topology: NamespaceTopology) -> Iterator[Effect]:
    """Yield the Incidents of other targets that deal with the object that this Incident's diagnosis names.

    This links the callers of a database that has no alert of its own, and alerts that name no workload.
    """
    member, (cause, subject) = build_member(incident), _get_diagnosis(incident, topology)
    if member is None or not subject:
        return
    for other in sorted(others, key=lambda other: (str(other.spec.target_ref) != subject, other.key)):
        root, (other_cause, other_subject) = build_member(other), _get_diagnosis(other, topology)
        if root is None or root.target == member.target or subject not in (root.target, other_subject):
            continue
        is_undiagnosed = not other.status.hypotheses
        if (subject == root.target) if is_undiagnosed else (cause is other_cause or cause in _UNSPECIFIC_CAUSES):
            yield Effect(member, root, (Link(member.target, subject, Relation.FAILS_WITH, f"diagnosis: {cause}"),))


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


def _get_diagnosis(incident: Incident, topology: NamespaceTopology) -> tuple[Cause, str]:
    """Return the likely cause and its object. A Service with one backend is replaced by that workload."""
    top = next((h for h in incident.status.hypotheses[:1] if h.confidence >= MIN_CONFIDENCE), None)
    subject = str((top.object if top else None) or incident.spec.target_ref or "")
    backends = [link.cause for link in topology.links if link.effect == subject and link.relation is Relation.SELECTS]
    return top.cause if top else Cause.UNKNOWN, backends[0] if len(backends) == 1 else subject
