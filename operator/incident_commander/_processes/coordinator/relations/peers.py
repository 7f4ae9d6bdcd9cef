"""Link a failure to the workloads that began failing at the same time, in any namespace. Pure."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander._core.tables.hold.facts import Breadth, Fix, Kind, Peer, Scope, Step
from incident_commander._facts.workloads.calls import parse_service_host
from incident_commander._fixes.planning.change_steps import FAILURE_LINK, SUSPECTED_CHANGE, decode_failing
from incident_commander._processes.coordinator.relations.failure import (
    Failure,
    find_current_entry,
    get_planning_reason,
    has_later_release_failed,
    list_shared_hosts,
    shares_error,
)
from incident_commander._processes.coordinator.relations.hold import Link
from incident_commander._processes.coordinator.relations.intent import Intent
from incident_commander._processes.coordinator.relations.roots import classify_peer
from incident_commander.api.causes import Cause
from incident_commander.api.forwarding import REMOTE_SERVICE_FACT
from incident_commander.api.incident import Incident
from incident_commander.api.onset import FailureMode
from incident_commander.api.reasons import Reason

MAX_ONSET_DIFFERENCE = timedelta(seconds=90)
MIN_PEERS = 2
"""The number of other workloads that make an outage wide."""
CORRELATION_SECONDS = 60
"""The longest wait for a peer's failure or alert."""


@dataclass(frozen=True, slots=True)
class Peers:
    """A failure, and the others that began at about the same time. The target's callers are omitted."""

    own: Failure
    others: Sequence[Failure] = ()
    may_be_hidden: bool = False
    """Whether a likely peer could not be measured, so that only its alert can show its failure."""
    awaits_diagnosis: bool = False
    """Whether a workload that could not be measured has an Incident that is still being diagnosed."""
    is_usual: bool = False
    """Whether chance explains the others, at the cluster's usual rate of failures."""
    being_diagnosed: Collection[str] = ()
    """The workloads whose Incidents have no diagnosis yet."""


def is_proven_local(intent: Intent) -> bool:
    """Return True if the plan reverts an edit that is invalid, or that more than timing ties to the failure."""
    if (plan := intent.plan) is None:
        return False
    if plan.cause is not Cause.HARMFUL_CHANGE:
        return bool(plan.reverts_invalid_edit)
    return any(FAILURE_LINK in hypothesis.facts for hypothesis in intent.incident.status.hypotheses)


def iter_peer_links(intent: Intent, peers: Peers) -> Iterator[Link]:
    """Yield a link for each peer, and one more while further peers could still show."""
    own, view, plan = peers.own, intent.view, intent.plan
    # The change that is to be reverted may explain the failures of the workloads that it changed.
    written = {str(step.target) for step in plan.steps} if plan and plan.cause is Cause.HARMFUL_CHANGE else set()
    if written and intent.step is Step.OFFER:  # So may its deployment for the rest of the application.
        written.update(*map(decode_failing, intent.incident.status.hypotheses))
    others = [other for other in peers.others if other.workload not in written and may_share_cause(own, other)]
    peers, others = _await_suspects(intent, peers, others)
    # The workloads without an Incident are not read again for a member of a group.
    is_grouped = get_planning_reason(view.incident) == Reason.SHARED_CAUSE_GROUPED
    if peers.is_usual and _may_log_same_error(own, others):
        # An automatic fix waits for the peer's diagnosis. Without one, the peer is not put down to chance.
        waiting = replace(peers, awaits_diagnosis=True)
        can_wait = intent.step is Step.WRITE and view.now < _find_wait_end(intent, waiting)
        peers = waiting if can_wait else replace(peers, is_usual=False)
    breadth = Breadth.WIDE if is_grouped else Breadth.USUAL if peers.is_usual else measure_breadth(own, others)
    has_new_fault = has_later_release_failed(view.incident, own)
    for other in others:
        # A peer that waits may be waiting, through others, for this Incident.
        has_paged = (other.escalated or other.is_offering) and other.waiting_since is None
        failure = replace(
            other, fixing=other.fixing and other.is_dependency, escalated=has_paged and _conveys(other, own)
        )
        peer = Peer.NEITHER if has_new_fault else classify_peer(failure, own, view.now)
        if (
            peer is Peer.NEITHER
            and other.is_dependency
            and other.namespace == _find_suspected_namespace(intent.incident)
        ):
            continue  # The diagnosis names that dependency's change, which is more than a shared cause says.
        yield Link(_classify(own, other, peer, breadth, intent.fix), Scope.CLUSTER, peer, failure, breadth=breadth)
    if view.now < (until := _find_wait_end(intent, peers)):
        yield Link(Kind.UNKNOWN, Scope.CLUSTER, Peer.NEITHER, detail=until)


def _await_suspects(intent: Intent, peers: Peers, others: list[Failure]) -> tuple[Peers, list[Failure]]:
    """Let an automatic revert wait for the diagnoses that are under way, which may find a peer's own suspect."""
    own, waiting = peers.own, replace(peers, awaits_diagnosis=True)
    if intent.step is not Step.WRITE or not own.follows_change or intent.view.now >= _find_wait_end(intent, waiting):
        return peers, others
    settled = [
        other
        for other in others
        if other.workload not in peers.being_diagnosed or may_share_cause(own, replace(other, has_own_suspect=True))
    ]
    return (waiting, settled) if len(settled) < len(others) else (peers, others)


def _find_suspected_namespace(incident: Incident) -> str:
    """Return the namespace of a dependency whose change is the only suspect, or an empty string."""
    for top in incident.status.hypotheses[:1]:
        if top.cause is Cause.HARMFUL_CHANGE and SUSPECTED_CHANGE not in top.facts:
            return top.facts.get(REMOTE_SERVICE_FACT, "").partition("/")[0]
    return ""


def _may_log_same_error(own: Failure, others: Sequence[Failure]) -> bool:
    """Return True if the target logs an error, and the errors of a peer that fails alike are unknown."""
    return bool(own.errors) and any(other.mode == own.mode and not other.incident for other in others)


def measure_breadth(own: Failure, others: Sequence[Failure]) -> Breadth:
    """Classify how many other workloads fail, and how similarly."""
    alike = [other for other in others if other.mode == own.mode]
    if _are_several([other for other in alike if not _has_other_error(own, other)]):
        return Breadth.WIDE
    if _are_several(alike):
        return Breadth.SEVERAL
    is_pair = alike or _are_several(others) or any(other.is_dependency for other in others)
    return Breadth.PAIR if is_pair else Breadth.ISOLATED


def _are_several(failures: Collection[Failure]) -> bool:
    return len({failure.workload for failure in failures}) >= MIN_PEERS


def _classify(own: Failure, other: Failure, peer: Peer, breadth: Breadth, fix: Fix) -> Kind:
    # A dependency that still serves can explain failed requests, but not failing pods.
    can_explain = other.mode != FailureMode.ALERT_ONLY or own.mode == FailureMode.ALERT_ONLY
    if other.is_dependency and can_explain and (other.recovered_at is None or peer is not Peer.NEITHER):
        return Kind.DEPENDENCY
    # Errors about a remote host explain why several undiagnosed workloads fail in the same way.
    # That is a guess from timing, so it does not remove a revert.
    is_presumed = breadth is Breadth.WIDE and not other.incident and own.names_remote_host and fix is not Fix.REVERT
    return Kind.SHARED_ERROR if is_presumed or shares_error(own, other) else Kind.TIMING


def _has_other_error(own: Failure, other: Failure) -> bool:
    """Return True if errors set two failures apart. An undiagnosed workload may share an error about a remote host."""
    if not other.incident:
        return bool(own.errors or own.diagnosis) and not own.names_remote_host
    return any(failure.errors or failure.diagnosis for failure in (own, other)) and not shares_error(own, other)


def _conveys(peer: Failure, own: Failure) -> bool:
    """Return True if the peer's page reports the same cause, and omits no change that this Incident suspects."""
    if peer.is_dependency or list_shared_hosts(own, peer):
        return True
    is_same = shares_error(own, peer) or (peer.has_shared_cause and not _has_other_error(own, peer))
    return is_same and own.revert_commands in ((), peer.revert_commands)


def may_share_cause(own: Failure, other: Failure) -> bool:
    """Return False for a caller that names the workload's namespace, and for a workload with a cause of its own.

    A suspect is no proof, so it sets a peer apart only from a failure that follows a change too.
    """
    if other.namespace == own.namespace:
        return not (own.follows_change or other.follows_change)  # The diagnosis has compared these.
    if other.is_dependency or list_shared_hosts(own, other):
        return True
    is_caller = any(parse_service_host(host, other.namespace)[0] == own.namespace for host in other.endpoints)
    is_explained = other.has_own_cause or (other.has_own_suspect and bool(own.follows_change or own.revert_commands))
    return not (is_caller or (is_explained and not shares_error(own, other)))


def _find_wait_end(intent: Intent, peers: Peers) -> datetime:
    """Return until when a peer could still show. Requests and pods are read directly, so no alert is awaited."""
    view, own = intent.view, peers.own
    wait = find_current_entry(view.incident, Reason.CORRELATING)
    since, limit = wait.at if wait else view.now, timedelta(seconds=CORRELATION_SECONDS)
    if peers.awaits_diagnosis:
        return since + limit + timedelta(seconds=view.settings.diagnosis_seconds)
    if peers.may_be_hidden:
        return since + limit
    # Probes differ in how long they take to notice an outage.
    return since if own.mode == FailureMode.ALERT_ONLY else min(since + limit, own.started_at + MAX_ONSET_DIFFERENCE)
