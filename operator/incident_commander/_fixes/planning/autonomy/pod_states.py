"""Measure what the pods with a change have done, and whether the others serve. Pure."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.way_back_facts import Effect, NewPods, OtherPods
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import is_updated_in_place, pod_spec
from incident_commander._facts.kube.owners import find_owner
from incident_commander._facts.kube.revisions import pods_of_revision
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.workloads.config_state import has_started_since
from incident_commander._facts.workloads.pod_history import (
    has_crashed_recently,
    has_only_crashed,
    has_run,
    may_have_served,
)
from incident_commander._fixes.planning.approval.writes import Write, read_template
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.onset import MIN_HEALTHY_RUN
from incident_commander.api.plan import ActionName

_MISSING = frozenset(
    {
        Cause.IMAGE_NOT_FOUND,
        Cause.IMAGE_PULL_UNAUTHORIZED,  # A private registry gives this answer for a repository that does not exist.
        Cause.CONFIG_MISSING,
        Cause.SERVICE_ACCOUNT_MISSING,
        Cause.BAD_COMMAND,
    }
)


def measure_new_pods(write: Write, *, is_setting_named: bool) -> NewPods:
    """Return how far the pods with the change got. ``is_setting_named`` is what their error says."""
    members, cause = list_new_pods(write), write.plan.cause
    if not _were_never_ready(write, members):
        return NewPods.OTHER
    started = [pod for pod in members if _has_run_change(write, pod)]
    if is_setting_named and started and all(map(_has_exited, started)):
        return NewPods.REFUSING
    if _may_have_reloaded(write):
        return NewPods.OTHER
    if not started and (cause in _MISSING or any(_lacks_image(pod) or is_unschedulable(pod) for pod in members)):
        return NewPods.NOT_STARTED
    is_overdue = fields.condition(write.situation.target, "Progressing").get("reason") == "ProgressDeadlineExceeded"
    are_stuck = bool(members) and all(pods.has_container_error(pod) or is_unschedulable(pod) for pod in members)
    return NewPods.NEVER_READY if cause.record.startup_only or is_overdue or are_stuck else NewPods.OTHER


def measure_other_pods(write: Write, effect: Effect, *, are_requests_failing: bool) -> OtherPods:
    """Return whether the pods that the write leaves or returns to serve. Being ready does not show that."""
    if effect is Effect.REPLACES_POD:
        return OtherPods.SERVING if _are_peers_ready(write) else OtherPods.OTHER
    counts = _count_old_pods(write)
    if are_requests_failing or not counts or not all(steady for steady, _ in counts):
        return OtherPods.OTHER
    return OtherPods.SERVING if keeps_old_pods(write) else OtherPods.SOME


def keeps_old_pods(write: Write) -> bool:
    """Return True if a revert starts no pod, because the pods from before the change provide every replica."""
    counts = _count_old_pods(write)
    restarts = any(step.action is ActionName.RESTART_ROLLOUT for step in write.plan.steps)
    return bool(counts) and all(0 < desired <= steady for steady, desired in counts) and not restarts


def _count_old_pods(write: Write) -> list[tuple[int, int]]:
    """Return each affected workload's number of steady pods from before the change, and its desired number."""
    if _is_config(write):
        new = set(map(fields.name, list_new_pods(write)))
        readers = write.impact.direct_dependants
        groups = [(d.workload, [pod for pod in d.pods if fields.name(pod) not in new]) for d in readers]
    else:
        old = pods_of_revision(write.revision, list_active_pods(write.situation)) if write.revision else []
        groups = [(write.situation.target, old)]
    return [(sum(is_steady(pod, write.now) for pod in old), desired_pods(owner)) for owner, old in groups]


def list_new_pods(write: Write) -> list[Object]:
    """Return the pods that have the change which the write takes back."""
    if not _is_config(write):
        members = write.situation.revision_history.all_pods
        old = {fields.name(pod) for pod in pods_of_revision(write.revision, members)} if write.revision else set()
        return [pod for pod in members if fields.name(pod) not in old]
    readers, at = _list_readers(write), write.changed_at
    return [pod for pod in readers if at is None or has_started_since(pod, at) or (fields.created(pod) or at) >= at]


def is_unschedulable(pod: Object) -> bool:
    """Return True if the scheduler found no node for the pod."""
    return fields.condition(pod, "PodScheduled").get("reason") == "Unschedulable"


def _were_never_ready(write: Write, members: Sequence[Object]) -> bool:
    """Return True if no pod was ready with the change, including any that is gone."""
    if not _is_config(write) and write.situation.revision_history.is_unused_at(write.now):
        return True
    at = write.changed_at
    first = min(filter(None, map(fields.created, members)), default=None)
    has_first_pod = _is_config(write) or (at is not None and first is not None and first - at < MIN_HEALTHY_RUN)
    return bool(members) and has_first_pod and not any(_may_have_worked(pod, write.now) for pod in members)


def _may_have_worked(pod: Object, now: datetime) -> bool:
    """Return False if the pod was never ready, or has no probe and was ready only for the moment before each exit."""
    return may_have_served(pod) and not any(has_only_crashed(pod, c, now, "Error") for c in pods.containers(pod))


def _may_have_reloaded(write: Write) -> bool:
    """Return True if the kubelet has put the edited ConfigMap into a pod that serves."""
    source = kinds.CONFIG_MAP, write.step.target.name
    readers = _list_readers(write) if _is_config(write) else ()
    return any(pods.is_ready(pod) and is_updated_in_place(pod_spec(pod), source) for pod in readers)


def _has_run_change(write: Write, pod: Object) -> bool:
    """Return True if a container has run, other than a sidecar or init container that the change left alone."""
    if _is_config(write):
        return any(map(has_run, pods.containers(pod)))
    old, new = (pod_spec(read_template(obj)) for obj in write.edit)
    changed = {fields.text(spec, "name") for spec in pods.all_containers(new) if spec not in pods.all_containers(old)}
    changed.add(fields.text(new, "containers", 0, "name"))
    return any(has_run(container) for container in pods.containers(pod) if container.name in changed)


def _has_exited(pod: Object) -> bool:
    exits = (last[1] for container in pods.containers(pod) if (last := container.termination()))
    return any(fields.text(state, "reason") == "Error" for state in exits)


def _lacks_image(pod: Object) -> bool:
    problems = pods.find_container_problems(pod)
    return any(p.reason == "InvalidImageName" or "code = NotFound" in p.message for p in problems)


def _are_peers_ready(write: Write) -> bool:
    """Return True if all other pods of the revision that the pod's replacement gets are ready, and there is one."""
    pod, situation = write.situation.target, write.situation
    wanted = fields.text(find_owner(pod, situation.related), "status", "updateRevision") or pods.get_revision_hash(pod)
    others = (other for other in list_active_pods(situation) if fields.name(other) != fields.name(pod))
    peers = [other for other in others if pods.get_revision_hash(other) == wanted]
    return bool(peers) and all(is_steady(peer, write.now) for peer in peers)


def is_steady(pod: Object, now: datetime) -> bool:
    """Return True if the pod is ready, and not only between two crashes."""
    return pods.is_ready(pod) and not pods.is_terminating(pod) and not has_crashed_recently(pod, now)


def _is_config(write: Write) -> bool:
    return write.step.target.kind == kinds.CONFIG_MAP.kind


def _list_readers(write: Write) -> list[Object]:
    return [pod for reader in write.impact.direct_dependants for pod in reader.pods if not pods.is_terminating(pod)]
