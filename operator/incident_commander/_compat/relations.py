"""Released names that ``coordinator.relations`` replaced."""

from __future__ import annotations

from collections.abc import AsyncIterator, Collection, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime

from incident_commander._core.ports import Clock, Cluster, Metrics
from incident_commander._core.tables.hold.facts import Fix, Kind, Peer, Scope, Stage, Step
from incident_commander._core.tables.hold.table import Decision
from incident_commander._facts.intake.cascade import Effect
from incident_commander._facts.kube.incidents import iter_incidents
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY
from incident_commander._processes.coordinator.decide import decide
from incident_commander._processes.coordinator.gather import CoordinatorContext
from incident_commander._processes.coordinator.relations import roots
from incident_commander._processes.coordinator.relations.failure import (
    Audience,
    Failure,
    is_automatic,
    summarise_shareable_failure,
)
from incident_commander._processes.coordinator.relations.gather import Relations
from incident_commander._processes.coordinator.relations.hold import Hold, Link, SharedFix, decide_hold
from incident_commander._processes.coordinator.relations.index import PeerIndex
from incident_commander._processes.coordinator.relations.intent import PLANNING_PHASES, find_intent
from incident_commander._processes.coordinator.relations.links import classify_fix
from incident_commander._processes.coordinator.relations.peers import measure_breadth
from incident_commander._processes.coordinator.relations.topology import Topologies
from incident_commander._processes.coordinator.relations.transitions import apply_hold
from incident_commander._processes.coordinator.relations.workloads import read_unready_peers, read_workloads
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import CoordinatorSettings, View
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import CheckResult, Incident, IncidentStatus, Phase
from incident_commander.api.onset import FailureMode
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import ClusterError

_DIAGNOSIS_FIELDS = ("assessment", "hypotheses", "gaps", "forecast", "cause", "confidence")


@dataclass(frozen=True, slots=True)
class Correlation:
    """An Incident's failure, the failures of other workloads, and the number of Incidents still to be diagnosed."""

    own: Failure
    others: Sequence[Failure]
    undiagnosed: int
    has_unmeasured: bool = False
    """Whether a likely peer has no known request metrics, so that only its own Incident can show its failure."""
    has_unmeasured_alert: bool = False
    """Whether such a peer has an Incident that is still being diagnosed."""


class FailureIndex:
    """Finds the failures that began together with an Incident's."""

    def __init__(self, cluster: Cluster, clock: Clock, audience: Audience, metrics: Metrics | None = None) -> None:
        self._index, self._audience = PeerIndex(cluster, metrics, clock, audience), audience

    async def correlate(self, incident: Incident, hypotheses: Sequence[Hypothesis]) -> Correlation | None:
        """Return None if the top hypothesis rules out a shared cause. Raises ``ClusterError``."""
        status = incident.status.model_copy(update={"hypotheses": list(hypotheses)})
        if (own := summarise_shareable_failure(incident.model_copy(update={"status": status}), self._audience)) is None:
            return None
        peers = await self._index.add_diagnosed(await self._index.read_undiagnosed(own, is_grouped=False))
        return Correlation(own, peers.others, int(peers.awaits_diagnosis), peers.may_be_hidden, peers.awaits_diagnosis)


def start_correlation(view: View, draft: Draft) -> Transition | None:
    """Carry out the view's hold. Return None if planning can proceed."""
    return apply_hold(view, draft)


def continue_correlation(view: View) -> Transition | None:
    """Carry out the view's hold. Return None if the failure is the workload's own."""
    return apply_hold(view, Draft(view.incident, view.now))


def is_shared(failure: Failure, peers: Sequence[Failure], *, reverts: bool) -> bool:
    """Return True if a dependency or enough other workloads failed too. Fewer are needed to stop a revert."""
    is_down = any(p.is_dependency and not p.recovered_at and p.mode != FailureMode.ALERT_ONLY for p in peers)
    kind = Kind.DEPENDENCY if is_down else Kind.TIMING
    link = Link(kind, Scope.CLUSTER, Peer.NEITHER, breadth=measure_breadth(failure, peers))
    hold = decide_hold([link], Step.WRITE, Fix.REVERT if reverts else Fix.OTHER, Stage.NEW)
    return hold.decision is not Decision.PROCEED


async def read_failed_workloads(
    cluster: Cluster, own_namespace: str | None, excluded: Collection[str]
) -> AsyncIterator[tuple[str, FailureMode, datetime]]:
    """Yield each workload in another namespace that lost all ready pods, once per failure mode and possible onset."""
    workloads = await read_workloads(cluster)
    others = [w for w in workloads if w.ref.namespace != own_namespace and str(w.ref) not in excluded]
    async for peer in read_unready_peers(cluster, others):
        yield peer.workload, FailureMode(peer.mode), peer.started_at


def select_root(
    incident: Incident,
    others: Sequence[Incident],
    topology: roots.NamespaceTopology,
    audience: Audience,
    now: datetime,
    fix: Plan | None,
) -> Effect | None:
    """Return the Incident to wait for, or None. ``fix`` is the plan that would otherwise run without approval."""
    links = roots.iter_root_links(incident, others, topology, audience, now, fix)
    effects = (link.detail for link in links if link.peer is not Peer.NEITHER)
    return next((effect for effect in effects if isinstance(effect, Effect)), None)


async def read_effect(
    cluster: Cluster,
    topologies: Topologies,
    incident: Incident,
    operator_namespace: str,
    audience: Audience = lambda incident: frozenset(),
    fix: Plan | None = None,
) -> Effect | None:
    """Find the Incident that this one may wait for. Return None if there is none or a read fails."""
    namespace = incident.metadata.namespace or ""
    try:
        scopes = dict.fromkeys((namespace, operator_namespace))
        listed = [o for scope in scopes async for o in iter_incidents(cluster, scope) if o.key != incident.key]
        if not (others := list(filter(roots.is_ongoing, roots.drop_outdated_roots(incident, listed)))):
            return None
        return select_root(incident, others, await topologies.get(namespace), audience, topologies.now(), fix)
    except ClusterError:
        return None


async def read_unresolved(cluster: Cluster, namespace: str) -> list[Incident]:
    """List the namespace's Incidents whose failure is ongoing or under verification. Raises ``ClusterError``."""
    return [incident async for incident in iter_incidents(cluster, namespace) if roots.is_ongoing(incident)]


def find_automatic_fix(view: View) -> Plan | None:
    """Return the top proposed plan if it would change the cluster without approval."""
    return next((p for p in (view.proposal.plans[:1] if view.proposal else ()) if is_automatic(view.mode, p)), None)


def may_have_late_root(incident: Incident, transition: Transition) -> bool:
    """Return True if the transition leads from a diagnosis towards the Incident's first vote or page."""
    intent = find_intent(_build_view(incident), transition) if incident.status.phase in PLANNING_PHASES else None
    return intent is not None and intent.stage is Stage.NEW and intent.step not in Step.CLOSE | Step.FOLLOW_UP


def may_share_fix(incident: Incident, transition: Transition) -> bool:
    """Return True if another Incident's fix for the same cause would alter the transition."""
    intent = find_intent(_build_view(incident), transition)
    return intent is not None and intent.stage is not Stage.HANDLED and intent.step is not Step.FOLLOW_UP


def start_waiting(view: View, replaced: Transition, effect: Effect) -> Transition:
    """Record the diagnosis of the replaced transition, and return to Pending instead of acting or paging."""
    link = Link(Kind.DEPENDENCY, Scope.NAMESPACE, Peer.FIXING, detail=effect)
    held = replace(view, hold=decide_hold([link], Step.PAGE, Fix.NONE, Stage.NEW))
    return apply_hold(held, keep_diagnosis(Draft(view.incident, view.now), replaced.status)) or replaced


def share_fix(view: View, transition: Transition, fix: SharedFix) -> Transition:
    """Decide again in view of another Incident's fix."""
    if (intent := find_intent(view, transition)) is None:
        return transition
    is_healthy = view.observation is not None and view.observation.result(WORKLOAD_HEALTHY) is CheckResult.PASS
    link = Link(Kind.SAME_WRITE, Scope.NAMESPACE, classify_fix(intent, fix, is_healthy=is_healthy), detail=fix)
    return _decide_with_fix(view, transition, decide_hold([link], intent.step, intent.fix, intent.stage))


async def apply_shared_fix(context: CoordinatorContext, view: View, transition: Transition) -> Transition:
    """Return the transition, or another one if another Incident is fixing the same cause."""
    async with Relations(context).read_hold(view, transition) as hold:
        return _decide_with_fix(view, transition, hold)


def keep_diagnosis(draft: Draft, replaced: IncidentStatus) -> Draft:
    """Copy the diagnosis from the status of a transition that a wait replaces."""
    diagnosed = find_condition(replaced.conditions, ConditionType.DIAGNOSED)
    if draft.incident.status.phase is Phase.DIAGNOSING and diagnosed is not None:
        has_cause = diagnosed.reason == Reason.DIAGNOSED
        draft.set(**{name: getattr(replaced, name) for name in _DIAGNOSIS_FIELDS})
        draft.condition(ConditionType.DIAGNOSED, has_cause or None, Reason(diagnosed.reason), diagnosed.message)
        if has_cause:
            draft.record(Reason.DIAGNOSED, diagnosed.message)
    return draft


def _decide_with_fix(view: View, transition: Transition, hold: Hold | None) -> Transition:
    has_fix = hold is not None and any(isinstance(link.detail, SharedFix) for link in hold.matches)
    return decide(replace(view, hold=hold)) if has_fix else transition


def _build_view(incident: Incident) -> View:
    return View(incident.status.started_at or datetime.min.replace(tzinfo=UTC), incident, CoordinatorSettings())
