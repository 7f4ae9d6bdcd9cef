"""Read the changes in capacity on a fix's path that the fix did not make."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.revisions import list_revisions
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.metrics.service.pods import NOT_STARTED
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.health.crashing import MAX_RECORDING_DELAY
from incident_commander._facts.workloads.topology import Topology
from incident_commander._fixes.verification.credit import capacity
from incident_commander._fixes.verification.credit.doubts import Doubt
from incident_commander._fixes.verification.credit.load import Load, may_change_replicas
from incident_commander._fixes.verification.credit.timeline import Timeline
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt
from incident_commander.api.plan import Plan
from incident_commander.errors import Forbidden, NotFound

_MAX_NODES = 10
_MIN_ABSENCE = timedelta(seconds=40)
"""A node is marked unreachable only after this long, so a pod that became Ready sooner has merely started."""


async def read_suspect_nodes(cluster: Cluster, members: Iterable[Object], since: datetime) -> dict[str, Object]:
    """Read the nodes of the pods that are unready, or may be Ready again, since a time. Raises ``ClusterError``."""
    suspects = (
        pod
        for pod in members
        if (at := readiness_changed_at(pod) or since) > since and pods.phase(pod) in ("Running", "Unknown")
        if not pods.is_ready(pod) or at - (fields.created(pod) or at) > _MIN_ABSENCE
    )
    # A lost kubelet leaves its containers' last status, so pods with a reported problem come last.
    ranked = sorted(suspects, key=lambda pod: (pods.is_ready(pod), bool(pods.find_container_problems(pod))))
    names = dict.fromkeys(filter(None, (fields.text(pod, "spec", "nodeName") for pod in ranked)))
    nodes = {}
    for name in list(names)[:_MAX_NODES]:
        with suppress(NotFound, Forbidden):
            nodes[name] = await cluster.get(kinds.NODE, None, name)
    return nodes


def find_capacity_doubts(
    timeline: Timeline,
    evidence: Evidence,
    topology: Topology,
    nodes: Mapping[str, Object],
    plan: Plan,
    attempt: Attempt,
) -> Iterator[Doubt]:
    """Yield the doubts that the pods and replica counts of the namespace's workloads raise."""
    written_at, now, dependencies = timeline.fix.at, evidence.captured_at, timeline.dependencies
    resized = timeline.fix.workloads if may_change_replicas(plan) else ()
    yield from capacity.find_scale_downs(e for e in list_edits(evidence.versions, written_at) if e.ref not in resized)
    for workload in topology.workloads:
        ref, members = reference(workload), topology.list_owned(workload, kinds.POD)
        yield from capacity.find_node_changes(ref, members, nodes, written_at)
        if ref in timeline.fix.workloads:
            yield from capacity.find_failed_start(ref, members, written_at)
            yield from _find_own_changes(timeline, workload, members, plan, attempt, now)
            yield from _find_rollout_obstacles(timeline, workload, members, evidence, plan, attempt)
        else:
            later = capacity.list_later_pods(workload, members, written_at)
            yield from capacity.find_lost_pods(ref, later, now)
            yield from capacity.find_added_pods(ref, later if ref in dependencies else ())


def _find_rollout_obstacles(
    timeline: Timeline, workload: Object, members: list[Object], evidence: Evidence, plan: Plan, attempt: Attempt
) -> Iterator[Doubt]:
    """Yield the doubts that a drain or a full cluster raises while the fix replaces pods."""
    ref, before, written_at = reference(workload), attempt.before, timeline.fix.at
    is_rollout = any(step.changes_pod_template for step in plan.steps)
    if not is_rollout or before is None or str(before.workload) != ref or may_change_replicas(plan):
        return
    if workload["kind"] == kinds.DEPLOYMENT.kind and desired_pods(workload) == before.desired:
        yield from capacity.find_loss_in_rollout(ref, workload, members, written_at)
    # Untested code or settings must not stay, and then reach the pods when no verification is running.
    may_stay = timeline.is_diagnosed or timeline.load <= Load.RESTORED
    if (
        may_stay
        and before.failure != NOT_STARTED
        and capacity.has_same_placement(list_revisions(workload, evidence.objects))
    ):
        yield from capacity.find_node_shortage(ref, members, written_at, evidence.captured_at)


def _find_own_changes(
    timeline: Timeline, workload: Object, members: list[Object], plan: Plan, attempt: Attempt, now: datetime
) -> Iterator[Doubt]:
    """Separate the pods that the fix has started from those that an autoscaler has added or a drain has replaced."""
    ref, before = reference(workload), attempt.before
    # A later pod is the fix's own if its autoscaler or operator acts on it, or if it is the first to load a ConfigMap.
    if any(step.sets_field or step.target.kind in ("HorizontalPodAutoscaler", "ConfigMap") for step in plan.steps):
        return
    # Only a Deployment creates its pods at once and records the end of its rollout.
    is_direct = workload["kind"] == kinds.DEPLOYMENT.kind and not attempt.is_in_git
    since = (attempt.finished_at if is_direct else None) or timeline.fix.effective[-1].end
    later = capacity.list_later_pods(workload, members, since + MAX_RECORDING_DELAY)
    has_grown = before is not None and str(before.workload) == ref and desired_pods(workload) > before.desired
    if not has_grown or (is_direct and timeline.load is Load.ADDED):
        yield from capacity.find_lost_pods(ref, later, now)
    elif timeline.load is not Load.ADDED:
        yield from capacity.find_added_pods(ref, later)
