"""Read the changes around a fix, and separate the fix's own edits from the others."""

from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander._core.ports import ChangeHistory, Clock, Cluster, Object
from incident_commander._facts.changes.edits import ChangeKind, Interval, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change, list_all_changes
from incident_commander._facts.collect.gaps import JOURNAL, Gap
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import Scope
from incident_commander._facts.collect.situation import read_config_maps
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.authors import CREATION_WINDOW
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.approver_writes import is_delegated_write
from incident_commander._facts.workloads.calls import list_configured_hosts
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.graph.build import build_object_graph
from incident_commander._facts.workloads.graph.edges import STORES
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander._facts.workloads.graph.stores import LOCAL_HOSTS
from incident_commander._facts.workloads.health.crashing import MAX_RECORDING_DELAY
from incident_commander._facts.workloads.possible_calls import PossibleCalls
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS, Topology
from incident_commander._fixes.verification.credit.capacity import is_node_lost
from incident_commander._fixes.verification.credit.load import Load, acts_through_pods, assess_load, may_change_demand
from incident_commander._fixes.verification.credit.timeline import Timeline
from incident_commander._processes.coordinator.verification.capacity import find_capacity_doubts, read_suspect_nodes
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander.api import kinds
from incident_commander.api.gitops import Delivery
from incident_commander.api.incident import Attempt, Verification
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Plan
from incident_commander.api.statement import Citation, CitationKind

_SCOPE = Scope(
    (
        *LONG_RUNNING_KINDS,
        kinds.REPLICA_SET,
        kinds.CONTROLLER_REVISION,
        kinds.POD,
        kinds.SERVICE,
        kinds.SERVICE_PROFILE,
    ),
    logs=False,
    metrics=False,
)
_SYNC_NOTICE_DELAY = timedelta(minutes=1)
"""How long a merged fix may have been deployed before the executor notices."""
_DECLARED_STORES = replace(STORES, with_implied=False)
_MAX_TERMINATION = timedelta(minutes=2)
"""A StatefulSet replaces a pod only after it has terminated."""
_MAX_LEAD = timedelta(minutes=1)
"""A change that was written longer than this before the fix belongs to the state that the fix found."""


@dataclass(frozen=True, slots=True)
class Surroundings:
    """The timeline of a fix's namespace, with its workloads and pods."""

    timeline: Timeline
    topology: Topology
    lost_nodes: frozenset[str]

    def list_pods(self, workload: TargetRef) -> list[Object]:
        """Return a workload's pods, except those on lost nodes, which say nothing about the fix."""
        members = _list_pods(self.topology, str(workload))
        return [pod for pod in members if fields.text(pod, "spec", "nodeName") not in self.lost_nodes]


def get_write_time(attempt: Attempt, verification: Verification | None) -> datetime:
    """Return the earliest time at which the cluster may have had the fix."""
    if verification is None or verification.started_at is None:
        return attempt.started_at
    is_merged = attempt.delivery is Delivery.PULL_REQUEST or verification.is_after_merge
    return verification.started_at - _SYNC_NOTICE_DELAY if is_merged else attempt.started_at


async def read_surroundings(
    cluster: Cluster,
    history: ChangeHistory | None,
    clock: Clock,
    workload: TargetRef,
    plan: Plan,
    attempt: Attempt,
    verification: Verification,
) -> Surroundings:
    """Read the workload's namespace. Without a change journal, only rollouts and Services' edits are known."""
    evidence = await gather(
        workload,
        cluster=cluster,
        metrics=None,
        clock=clock,
        namespace=workload.namespace,
        scope=_SCOPE,
        history=history,
    )
    topology, load, now = Topology(evidence.objects), assess_load(plan), evidence.captured_at
    if plan.is_proposed_fix or load is not Load.NONE:  # Its neighbours are measured, so their addresses are needed.
        topology = await read_configured_topology(cluster, workload.namespace, evidence.objects)
    written_at = get_write_time(attempt, verification)
    written = Interval(written_at, verification.started_at or written_at)
    own, others = _split_changes(evidence, plan, workload, written)
    only_changes_pods = all(map(acts_through_pods, plan.steps))
    starts = _list_starts(_list_pods(topology, str(workload)), plan, written, now) if only_changes_pods else []
    fix = _describe_fix(plan, workload, written, own, starts)
    rolled_out = (str(step.target) for step in plan.steps if step.changes_pod_template)
    members = [pod for ref in rolled_out for pod in _list_pods(topology, ref) if not pods.is_terminating(pod)]
    are_older = ((fields.created(pod) or written_at) < written_at - CREATION_WINDOW for pod in members)
    has_older_pods = any(are_older) and all(map(pods.is_ready, members))
    timeline = Timeline(
        fix,
        others,
        _list_callees(topology),
        is_diagnosed=not plan.is_proposed_fix,
        has_older_pods=has_older_pods,
        is_complete=_has_all_changes(evidence),
        load=load,
        may_change_demand=may_change_demand(plan),
        acts_through_pods=only_changes_pods,
    )
    nodes = await read_suspect_nodes(cluster, topology.list_objects(kinds.POD), written_at - _MAX_LEAD)
    timeline = timeline.add_doubts(find_capacity_doubts(timeline, evidence, topology, nodes, plan, attempt))
    return Surroundings(timeline, topology, frozenset(name for name, node in nodes.items() if is_node_lost(node)))


async def read_configured_topology(cluster: Cluster, namespace: str | None, objects: Objects) -> Topology:
    """Add the ConfigMaps that the workloads read. The coordinator may get ConfigMaps, but not list them."""
    sources = dict.fromkeys(source for workload in Topology(objects).workloads for source in get_sources(workload))
    config_maps = await read_config_maps(cluster, namespace, list(sources))
    return Topology({**objects, kinds.CONFIG_MAP.resource: list(filter(None, config_maps.values()))})


def _list_callees(topology: Topology) -> dict[str, set[str]]:
    """Return each workload's possible callees, with the hosts and declared stores that it may share with others."""
    callees, stores = PossibleCalls(topology).callees, build_object_graph(Inventory(topology)).select(_DECLARED_STORES)
    for workload in topology.workloads:
        hosts = list_configured_hosts(fields.mapping(workload, "spec", "template"))
        callees[reference(workload)] |= {host for host in hosts if "." in host and not host.startswith(LOCAL_HOSTS)}
        callees[reference(workload)].update(stores.list_callees(reference(workload)))
    return callees


def _list_starts(members: list[Object], plan: Plan, written: Interval, now: datetime) -> list[Interval]:
    """Return the start-ups of a fix's added or replaced pods. An autoscaler or operator may add them at any time."""
    is_autoscaled = any(
        step.sets_field or step.target.kind == kinds.HORIZONTAL_POD_AUTOSCALER.kind for step in plan.steps
    )
    latest = now if is_autoscaled else written.end + _MAX_TERMINATION
    return [
        Interval(max(created, written.start), (readiness_changed_at(pod) if pods.is_ready(pod) else None) or now)
        for pod in members
        if (created := fields.created(pod)) and written.start - CREATION_WINDOW <= created <= latest
    ]


def _has_all_changes(evidence: Evidence) -> bool:
    """Return False if a list or the journal could not be read. A forbidden journal is the same as none."""
    gaps = () if evidence.versions else map(Gap.of, evidence.gaps)
    lacks_journal = any(JOURNAL in gap.sources and not gap.is_forbidden for gap in gaps)
    return not lacks_journal and all(kind.resource in evidence.objects for kind in _SCOPE.kinds)


def _split_changes(
    evidence: Evidence, plan: Plan, workload: TargetRef, written: Interval
) -> tuple[list[ObjectEdit], list[Change]]:
    """Return the fix's edits and the other changes. Earlier edits of the fix's objects are what it replaced.

    The fix includes what its write or its commit created, such as a NetworkPolicy or a pruned ConfigMap.
    """
    start, targets = written.start - CREATION_WINDOW, {str(get_written_object(step)) for step in plan.steps}
    end = written.end + MAX_RECORDING_DELAY
    if any(step.sets_field or step.job for step in plan.steps):  # These reach the workload through another client.
        targets, end = {*targets, str(workload)}, end + timedelta(seconds=plan.verification.settle_seconds)
    own, others = [], []
    for change in list_all_changes(evidence, evidence.captured_at - start + _MAX_LEAD):
        foreign = []
        is_same_write = change.is_own or any(str(e.object) in targets and start <= e.at <= end for e in change.edits)
        for edit in change.edits:
            is_created = is_same_write and edit.verb in ("created", "re-created") and edit.at >= start
            is_approvers = edit.at >= start and is_delegated_write(plan.steps, edit)
            is_effect = edit.cause is not None and edit.cause[0] in targets and start <= edit.cause[1] <= end
            if is_effect or ((str(edit.object) in targets or is_created or is_approvers) and edit.at <= end):
                own += [edit] if edit.at >= start else []
            else:  # A setting that only the fix's rollout has loaded is an effect of the fix.
                loads = (load for load in edit.effective if edit.at >= start or not start <= load.start <= end)
                foreign.append(replace(edit, effective=tuple(loads)))
        others += [Change(tuple(foreign))] if foreign else []
    return own, others


def _describe_fix(
    plan: Plan, workload: TargetRef, written: Interval, own: list[ObjectEdit], starts: list[Interval]
) -> Change:
    """Describe the fix as one edit. The timeline has none for a deleted pod, a Job or a node."""
    loads = [load for edit in own for load in edit.effective]
    settled_at = written.end + timedelta(seconds=plan.verification.settle_seconds)
    is_loaded = any(step.changes_pod_template for step in plan.steps)
    edit = ObjectEdit(
        kind=ChangeKind.RELEASE if is_loaded else ChangeKind.SERVICE,
        object=workload,
        at=written.start,
        author="",
        verb="edited",
        detail="",
        citation=Citation(kind=CitationKind.OBJECT, ref=str(workload)),
        workloads=frozenset({str(workload)}.union(*(edit.workloads for edit in own))),
        effective=(written if loads else Interval(written.start, settled_at), *loads, *starts),
        is_current=True,
    )
    return Change((edit,))


def _list_pods(topology: Topology, workload: str) -> list[Object]:
    return [pod for pod in topology.list_objects(kinds.POD) if reference(topology.top(pod)) == workload]
