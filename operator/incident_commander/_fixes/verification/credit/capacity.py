"""Find the events in pods and their nodes that can explain a failure or a recovery in place of the fix."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._core.tables.attribution.facts import Harm
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.changes.writes import find_scaling
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.revisions import Revision
from incident_commander._facts.metrics.service.comparison import Trend
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import may_have_served
from incident_commander._fixes.verification.credit.doubts import Doubt

_NOTICE_SECONDS = 60
"""How long a node's or pod's Ready condition may lag behind its state."""
_AFTERMATH = timedelta(minutes=3)
"""How long an overload may show in the series after the missing pod is back."""
_MAX_START, _MAX_EXTRA_START = timedelta(minutes=3), timedelta(seconds=90)
"""How long a pod may take to start if nothing shows the usual time, and how much longer than usual otherwise."""
_MAX_START_RESTARTS = 2
"""More restarts are a crash loop, rather than a race with a sidecar."""
_PLACEMENT_FIELDS = (
    "affinity",
    "nodeSelector",
    "tolerations",
    "topologySpreadConstraints",
    "priorityClassName",
    "runtimeClassName",
    "hostNetwork",
    "resources",
    "volumes",
)


def is_node_lost(node: Object) -> bool:
    """Return True if the node is unready or unreachable."""
    return fields.condition(node, "Ready").get("status") in ("False", "Unknown")


def find_node_changes(
    workload: str, members: Sequence[Object], nodes: Mapping[str, Object], written_at: datetime
) -> Iterator[Doubt]:
    """Yield a doubt for each of the workload's nodes that was lost or has returned since the write."""
    for pod in members:
        name = fields.text(pod, "spec", "nodeName")
        changed_at = fields.moment(fields.condition(nodes.get(name, {}), "Ready"), "lastTransitionTime")
        if changed_at is None or (at := changed_at.timestamp()) < written_at.timestamp() - _NOTICE_SECONDS:
            continue
        subject, time = f"node {name}, which has a pod of {workload},", f"{changed_at:%H:%M:%S} UTC"
        if is_node_lost(nodes[name]):
            yield Doubt(workload, Trend.WORSE, f"{subject} was lost at {time}", at - _NOTICE_SECONDS)
        elif (fields.moment(pod, "status", "startTime") or changed_at) < min(changed_at, written_at):
            yield Doubt(workload, Trend.BETTER, f"{subject} returned at {time}", at, at + _NOTICE_SECONDS)


def list_later_pods(workload: Object, members: Sequence[Object], since: datetime) -> list[Object]:
    """Return the pods created after ``since`` by no rollout, unless the workload's own failure may be the reason."""
    progress = fields.condition(workload, "Progressing")
    is_rolling = bool(progress) and progress.get("reason") != "NewReplicaSetAvailable"
    if is_rolling or any(pods.has_container_error(pod) or pods.phase(pod) == "Failed" for pod in members):
        return []
    since = max(since, fields.moment(progress, "lastUpdateTime") or since)
    return [pod for pod in members if (fields.created(pod) or since) > since and not pods.is_terminating(pod)]


def find_lost_pods(workload: str, replacements: Sequence[Object], now: datetime) -> Iterator[Doubt]:
    """Yield a doubt for each pod that was drained, preempted or deleted, while the service may still miss it."""
    for pod in replacements:
        if not pods.is_ready(pod) or now - (readiness_changed_at(pod) or now) < _AFTERMATH:
            at = fields.created(pod) or now
            message = f"{workload} has had to start another pod at {at:%H:%M:%S} UTC"
            yield Doubt(workload, Trend.WORSE, message, at.timestamp())


def find_loss_in_rollout(
    workload: str, deployment: Object, members: Sequence[Object], written_at: datetime
) -> Iterator[Doubt]:
    """Yield a doubt if more pods are missing than a rolling update removes, and none of the others has failed."""
    available = fields.condition(deployment, "Available")
    at = fields.moment(available, "lastTransitionTime") or written_at
    is_rolling = fields.text(deployment, "spec", "strategy", "type") != "Recreate"
    if is_rolling and available.get("status") == "False" and at > written_at and not any(map(_has_failed, members)):
        message = f"{workload} lost a pod during its rollout, at {at:%H:%M:%S} UTC"
        yield Doubt(workload, Trend.WORSE, message, at.timestamp())


def find_scale_downs(edits: Iterable[ObjectChange]) -> Iterator[Doubt]:
    """Yield a doubt for each lowered replica count. The timeline omits those of an autoscaler."""
    for edit in edits:
        if (scaled := find_scaling(edit)) and scaled.after < scaled.before:
            at = edit.version.at
            message = f"{edit.ref} was scaled down from {scaled.before} to {scaled.after} replicas at {at:%H:%M:%S} UTC"
            yield Doubt(edit.ref, Trend.WORSE, message, at.timestamp(), (at + _AFTERMATH).timestamp(), Harm.REQUESTS)


def find_node_shortage(
    workload: str, members: Sequence[Object], written_at: datetime, now: datetime
) -> Iterator[Doubt]:
    """Yield a doubt if a new pod has yet to start for lack of a node, and no new pod has failed."""
    new = [pod for pod in members if (fields.created(pod) or written_at) >= written_at.replace(microsecond=0)]
    delayed = [pod for pod in members if _is_delayed_by_scheduling(pod, now)]
    if delayed and all(pod in new for pod in delayed) and not any(map(_has_failed, new)):
        # New pods that already serve can be blamed for failed requests.
        harms = Harm.PODS | Harm.INDIRECT if any(map(pods.is_ready, new)) else ~Harm.NONE
        yield Doubt(workload, Trend.WORSE, f"pod {fields.name(delayed[0])} has had to wait for a node", harms=harms)


def has_same_placement(revisions: Sequence[Revision]) -> bool:
    """Return True if the pods of the two newest revisions fit on the same nodes."""
    needs = [
        [*map(spec.get, _PLACEMENT_FIELDS), *((c.get("resources"), c.get("ports")) for c in pods.all_containers(spec))]
        for spec in (fields.mapping(revision.template, "spec") for revision in revisions[:2])
    ]
    return len(needs) == 2 and needs[0] == needs[1]


def find_added_pods(workload: str, added: Sequence[Object]) -> Iterator[Doubt]:
    """Yield a doubt for each serving pod that another client has added."""
    for ready_at in filter(None, map(readiness_changed_at, filter(pods.is_ready, added))):
        at, message = ready_at.timestamp(), f"{workload} also got another Ready pod at {ready_at:%H:%M:%S} UTC"
        yield Doubt(workload, Trend.BETTER, message, at, at + _NOTICE_SECONDS, Harm.REQUESTS)


def find_failed_start(workload: str, members: Sequence[Object], written_at: datetime) -> Iterator[Doubt]:
    """Yield a doubt if the first pod that ran the fix kept failing, so that something else let it recover."""
    starts = [(pod, *times) for pod in members if (times := _date_start(pod))]
    new = [start for start in starts if (fields.created(start[0]) or written_at) >= written_at.replace(microsecond=0)]
    if not new:
        return
    pod, started_at, ready_at = min(new, key=lambda start: start[1])
    if any((ready_at - other).total_seconds() > _NOTICE_SECONDS for *_, other in new):
        return
    # Pods that waited at the same time do not show the usual start, and older ones may have become Ready again.
    peers = [end - start for _, start, end in starts if end < started_at or start >= ready_at]
    restarts = max(container.restarts for container in pods.containers(pod))
    allowed = max(_MAX_START, timedelta() if restarts else _get_declared_start(pod))
    if peers:
        allowed = 2 * min(peers) + _MAX_EXTRA_START
    if (waited := ready_at - started_at) > allowed or restarts > _MAX_START_RESTARTS:
        message = f"pod {fields.name(pod)} ran the fix for {waited.total_seconds():.0f} s before it became Ready"
        yield Doubt(workload, Trend.BETTER, message, ready_at.timestamp() - _NOTICE_SECONDS)


def _has_failed(pod: Object) -> bool:
    """Return True if a pod has crashed, cannot start or has lost its readiness, unless it is being deleted."""
    is_unready = not pods.is_ready(pod) and may_have_served(pod)
    has_restarted = any(container.restarts for container in pods.containers(pod))
    return not pods.is_terminating(pod) and (is_unready or has_restarted or pods.has_container_error(pod))


def _is_delayed_by_scheduling(pod: Object, now: datetime) -> bool:
    """Return True if the pod has no node, or got one late and may still be starting."""
    scheduled = fields.condition(pod, "PodScheduled")
    at = fields.moment(scheduled, "lastTransitionTime")
    is_late = at and (at - (fields.created(pod) or at)).total_seconds() > _NOTICE_SECONDS and now - at < _MAX_START
    return scheduled.get("reason") == "Unschedulable" or bool(is_late and not pods.is_ready(pod))


def _date_start(pod: Object) -> tuple[datetime, datetime] | None:
    """Return when a Ready pod first ran and when it became Ready. Waiting for a node or an image is no failure."""
    runs = (
        fields.moment(pod, "status", "startTime")
        if container.restarts
        else fields.moment(container.status, "state", "running", "startedAt")
        for container in pods.containers(pod)
        if not container.init
    )
    started_at, ready_at = min(filter(None, runs), default=None), readiness_changed_at(pod)
    return (started_at, ready_at) if started_at and ready_at and pods.is_ready(pod) else None


def _get_declared_start(pod: Object) -> timedelta:
    """Return the longest start that the pod's probes expect."""
    seconds = [0]
    for container in pods.containers(pod):
        for name in ("startupProbe", "readinessProbe", "livenessProbe"):
            probe = fields.mapping(container.spec, name)
            tries = (fields.integer(probe, "failureThreshold") or 3) * (fields.integer(probe, "periodSeconds") or 10)
            seconds.append((fields.integer(probe, "initialDelaySeconds") or 0) + tries)
    return timedelta(seconds=max(seconds))
