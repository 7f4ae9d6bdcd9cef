"""All links of an Incident to others. Pure."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta

from incident_commander._core.tables.hold.facts import Kind, Peer, Scope, Step
from incident_commander._facts.intake.cascade import Effect
from incident_commander._facts.workloads import dependencies
from incident_commander._processes.coordinator.failure.identity import is_held
from incident_commander._processes.coordinator.relations.deployments import iter_deployment_links
from incident_commander._processes.coordinator.relations.failure import (
    Audience,
    find_specific_cause,
    get_onset,
    has_paged_request,
    notifies_for,
    summarise_failure,
)
from incident_commander._processes.coordinator.relations.hold import Link, SharedFix
from incident_commander._processes.coordinator.relations.intent import MAX_RELATED_GAP, Intent, lacks_explanation
from incident_commander._processes.coordinator.relations.messages import summarise_related
from incident_commander._processes.coordinator.relations.peers import CORRELATION_SECONDS, Peers, iter_peer_links
from incident_commander._processes.coordinator.relations.roots import (
    NamespaceTopology,
    build_member,
    drop_outdated_roots,
    is_ongoing,
    iter_root_links,
)
from incident_commander._processes.coordinator.relations.writes import (
    find_preceding_fix,
    find_shared_fix,
    includes_fix,
    includes_writes,
    loads_fix,
)
from incident_commander._processes.coordinator.results.hypotheses import has_next_suspect
from incident_commander.api.causes import Cause
from incident_commander.api.incident import MAX_ROUNDS, Incident, Phase
from incident_commander.api.plan import MAX_PLANNING_ROUNDS
from incident_commander.api.role import Role
from incident_commander.api.statement import Diagnosis

MAX_UNHEALTHY_WAIT = timedelta(minutes=8)
"""Counted from the fix: the kubelet's sync (1 min), its longest restart backoff (5 min), and 2 min without a crash."""
_MAX_WAIT = timedelta(minutes=15)
"""Counted from the fix, for a healthy workload whose alert has not resolved yet."""


@dataclass(frozen=True, slots=True)
class Surroundings:
    """The state of other Incidents and workloads. A part that the step does not need is empty."""

    neighbours: Sequence[Incident] = ()
    """The other Incidents of the namespace."""
    cluster_incidents: Sequence[Incident] = ()
    """The Incidents in the operator's namespace, such as those about nodes."""
    topology: NamespaceTopology | None = None
    is_healthy: bool = False
    """Whether the target's pods are healthy; read only if another Incident has fixed a dependency."""
    peers: Peers | None = None
    is_unread: bool = False
    """Whether the namespace could not be read, so that any of its Incidents could be linked."""


def find_links(intent: Intent, around: Surroundings, audience: Audience) -> list[Link]:
    """Return the Incident's links. Within each kind, the best comes first."""
    ongoing = list(filter(is_ongoing, around.neighbours))
    unknown = Link(Kind.UNKNOWN, Scope.NAMESPACE, Peer.NEITHER, detail=intent.view.after(CORRELATION_SECONDS))
    return [
        *_iter_applied_fixes(intent, around, audience),
        *_iter_pending_fixes(intent, ongoing),
        *_iter_paged_requests(intent, ongoing, audience),
        *iter_deployment_links(intent, ongoing, audience),
        *_iter_roots(intent, around, audience),
        *(iter_peer_links(intent, around.peers) if around.peers is not None else ()),
        *_iter_explained(intent, ongoing),
        *([unknown] if around.is_unread else []),
    ]


def find_applied_fix(intent: Intent, others: Sequence[Incident]) -> SharedFix | None:
    """Return another Incident's fix that may end, or has ended, this Incident's failure."""
    incident, diagnosis = intent.view.incident, intent.view.get_statement(Role.DIAGNOSIS, Diagnosis)
    # The status has no cause yet if the workload recovers before a plan is proposed.
    cause = intent.incident.status.cause or next((h.cause for h in (diagnosis.hypotheses if diagnosis else ())), "")
    fix = find_shared_fix(incident, cause, intent.dependencies, others)
    return fix or (find_preceding_fix(incident, others) if intent.step is Step.CLOSE else None)


def classify_fix(intent: Intent, fix: SharedFix, *, is_healthy: bool) -> Peer:
    """Return FIXING while time and voting rounds remain to wait for another Incident's fix."""
    view = intent.view
    if intent.step is Step.CLOSE:
        return Peer.FIXED if fix.applied else Peer.FIXING
    if loads_fix(intent.plan, fix) or (intent.incident.status.cause in ("", Cause.UNKNOWN) and not is_healthy):
        return Peer.FIXED  # The fix needs this restart, or nothing links this failure to it.
    # Waiting returns to Planning, which may open another round.
    max_rounds = MAX_PLANNING_ROUNDS if view.policy else MAX_ROUNDS
    in_time = view.now - fix.started_at < (_MAX_WAIT if is_healthy else MAX_UNHEALTHY_WAIT)
    return Peer.FIXING if in_time and view.incident.status.consensus.round < max_rounds else Peer.FIXED


def _iter_applied_fixes(intent: Intent, around: Surroundings, audience: Audience) -> Iterator[Link]:
    if (fix := find_applied_fix(intent, around.neighbours)) is not None:
        fixer = next(summarise_failure(other, audience) for other in around.neighbours if other.key == fix.incident_key)
        yield Link(
            Kind.SAME_WRITE, Scope.NAMESPACE, classify_fix(intent, fix, is_healthy=around.is_healthy), fixer, fix
        )


def _iter_pending_fixes(intent: Intent, others: Sequence[Incident]) -> Iterator[Link]:
    """Yield the Incidents whose plan would make every write of this one's. An execution is awaited for one round."""
    states = {Phase.AWAITING_APPROVAL: Peer.ASKING} | ({} if intent.view.overdue else {Phase.EXECUTING: Peer.STARTING})
    for other in others:
        if (peer := states.get(other.status.phase)) and includes_writes(other.status.plan, intent.plan):
            yield Link(Kind.SAME_WRITE, Scope.NAMESPACE, peer, detail=summarise_related(other, intent.view.now))


def _iter_paged_requests(intent: Intent, others: Sequence[Incident], audience: Audience) -> Iterator[Link]:
    """Yield the Incidents that have paged this one's audience for an approval of its fix, until that is applied."""
    incident, member = intent.view.incident, build_member(intent.incident)
    awaited = incident.status.cascade.incident if incident.status.cascade and is_held(incident) else ""
    for other in others:
        root = build_member(other)
        if not (member and root and has_paged_request(other)):
            continue
        peer = replace(summarise_failure(other, audience), escalated=True)
        is_same = other.key == awaited or includes_fix(other.status.plan, intent.plan)
        if is_same and notifies_for(peer, summarise_failure(incident, audience), intent.view.now):
            step = dependencies.Link(member.target, root.target, dependencies.Relation.FAILS_WITH, "one fix for both")
            yield Link(Kind.SAME_WRITE, Scope.NAMESPACE, Peer.COVERING, peer, Effect(member, root, (step,)))


def _iter_roots(intent: Intent, around: Surroundings, audience: Audience) -> Iterator[Link]:
    if around.topology is not None:
        others = drop_outdated_roots(intent.incident, [*around.neighbours, *around.cluster_incidents])
        fix = intent.plan if intent.step is Step.WRITE else None
        ongoing = [other for other in others if is_ongoing(other) and not _has_outlasted_fix(intent, other)]
        yield from iter_root_links(intent.incident, ongoing, around.topology, audience, intent.view.now, fix)


def _has_outlasted_fix(intent: Intent, other: Incident) -> bool:
    """Return True if requests still fail with the other Incident's fix, and this one has another change to revert."""
    verification = other.status.verification if other.status.phase is Phase.VERIFYING else None
    is_outlasted = verification is not None and verification.outlasted_at is not None
    return is_outlasted and has_next_suspect(other, intent.incident.status.hypotheses)


def _iter_explained(intent: Intent, others: Sequence[Incident]) -> Iterator[Link]:
    """Yield the Incidents with a cause that began at a similar time, if this one has no cause to report."""
    incident, now = intent.incident, intent.view.now
    if not lacks_explanation(intent.view, incident):
        return
    onset = get_onset(incident) or now
    gaps = {other.key: abs((get_onset(other) or now) - onset) for other in others}
    explained = (other for other in others if find_specific_cause(other) and gaps[other.key] <= MAX_RELATED_GAP)
    for other in sorted(explained, key=lambda o: (o.status.cause == Cause.APPLICATION_ERROR, gaps[o.key], o.key)):
        if not other.status.cause == incident.status.cause == Cause.APPLICATION_ERROR:
            yield Link(Kind.TIMING, Scope.NAMESPACE, Peer.NEITHER, detail=summarise_related(other, now))
