"""Decide whether a workload's failing pods have run with a fix, and so are evidence against it. Pure."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import keys_read, pod_spec
from incident_commander._facts.kube.owners import find, list_pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.revisions import is_in_newest_revision, list_revisions
from incident_commander._facts.workloads.config_state import has_started_since, readiness_changed_at
from incident_commander._facts.workloads.dependants import Dependant, find_key_readers
from incident_commander._facts.workloads.pod_history import may_have_served
from incident_commander._facts.workloads.situation import Situation
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, StepRecord
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Step, VerificationPlan

_MAX_NAMED_READERS = 5
_VOLUME_SYNC_DELAY = timedelta(seconds=90)
"""The kubelet's sync period with jitter. A container that restarts sooner may still read the old file."""


def is_fix_untested(attempt: Attempt, plan: VerificationPlan, target: TargetRef, objects: Objects) -> bool:
    """Return True if the target has failing pods, and none of them has started with the attempt's change."""
    kind = kinds.find_kind(target.api_version, target.kind)
    if kind is None or target.kind not in ("Deployment", "StatefulSet", "DaemonSet"):
        return False
    workload = find(objects, kind, target.namespace, target.name)
    if workload is None or fields.condition(workload, "ReplicaFailure").get("status") == "True":
        return False
    live = (pod for pod in list_pods(workload, objects) if not pods.is_terminating(pod) and not pods.is_finished(pod))
    failing = [pod for pod in live if not pods.is_ready(pod) or pods.count_restarts_since(pod, attempt.started_at)]
    paths = (op.path for step in attempt.steps if str(step.target) == str(target) for op in step.operations)
    candidates = failing
    if any(path.startswith("/spec/template") for path in paths):
        history = list_revisions(workload, objects)
        candidates = [pod for pod in failing if is_in_newest_revision(pod, workload, history) is not False]
    return bool(failing) and not any(_has_failed_with_change(pod, attempt, plan) for pod in candidates)


def estimate_delivery(attempt: Attempt, rollouts: Sequence[Situation], settled_at: datetime) -> datetime | None:
    """Return since when most serving pods have run with the change, or None while the rollout has yet to serve."""
    if any(step.target.kind == "ConfigMap" for step in attempt.steps):
        settled_at = max(settled_at, (attempt.finished_at or attempt.started_at) + _VOLUME_SYNC_DELAY)
    return estimate_rollout(rollouts, settled_at)


def estimate_rollout(rollouts: Sequence[Situation], earliest: datetime) -> datetime | None:
    """Return since when most pods of the rollouts have served, or None while one has yet to serve."""
    times = [earliest]
    for rollout in rollouts:
        history = list_revisions(rollout.target, rollout.related)
        members = list_pods(rollout.target, rollout.related)
        if is_awaiting_first_pod(members):
            return None
        ready = list(filter(pods.is_ready, members))
        if any(is_in_newest_revision(pod, rollout.target, history) is False for pod in ready):
            return None
        ready_since = sorted(readiness_changed_at(pod) or earliest for pod in ready)
        times += ready_since[len(ready) // 2 :][:1]
    return max(times)


def list_stale_readers(attempt: Attempt, step: StepRecord, candidates: Sequence[Object]) -> list[Object]:
    """Return the pods that started with an undone ConfigMap step's data, and that no undone rollout replaces."""
    since, source = attempt.started_at.replace(microsecond=0), (kinds.CONFIG_MAP, step.target.name)
    changed = {op.path.split("/")[-1] for op in step.operations}
    rollouts = (s for s in attempt.steps if any(op.path.startswith("/spec/template") for op in s.operations))
    prefixes = tuple(f"{rollout.target.name}-" for rollout in rollouts)

    def is_stale(pod: Object) -> bool:
        starts = (fields.moment(c.status, "state", "running", "startedAt") for c in pods.containers(pod))
        is_replaced = fields.name(pod).startswith(prefixes) and (fields.created(pod) or since) >= since
        is_service = fields.text(pod, "spec", "restartPolicy") in ("", "Always") and not pods.is_terminating(pod)
        keys = keys_read(pod_spec(pod), source)
        has_loaded = any(start and since <= start < (step.finished_at or since) for start in starts)
        return is_service and has_loaded and not is_replaced and (keys is None or bool(keys & changed))

    return list(filter(is_stale, candidates))


def list_untested_readers(step: Step, objects: Objects, since: datetime) -> list[Dependant]:
    """Return the readers of a ConfigMap step's keys that have started no pod successfully since its write."""

    def is_tested(pod: Object) -> bool:
        return (pods.is_ready(pod) or pods.phase(pod) == "Succeeded") and has_started_since(pod, since)

    return [reader for reader in find_key_readers(step, objects) if not any(map(is_tested, reader.pods))]


def describe_untested_readers(readers: Sequence[Dependant]) -> str:
    """Name the readers and the restarts that would test them. Return an empty string if there are none."""
    has_pods = {f"{reader.workload['kind']}/{fields.name(reader.workload)}": bool(reader.pods) for reader in readers}
    names = list(has_pods)[:_MAX_NAMED_READERS]
    more = f" and {len(has_pods) - len(names)} more" if len(has_pods) > len(names) else ""
    restartable = (n for n in names if has_pods[n] and n.startswith(("Deployment/", "StatefulSet/", "DaemonSet/")))
    flags = " ".join(f"--restart {name.lower()}" for name in restartable)
    advice = f"test it with RestartRollout ({flags})" if flags else "check that pod when it starts"
    message = f"the new ConfigMap data is untested in {', '.join(names)}{more}, whose next pod may fail; {advice}"
    return message if names else ""


def is_awaiting_first_pod(members: Sequence[Object]) -> bool:
    """Return True if no pod is Ready yet, but one is starting normally or the old ones are still terminating."""
    live = [pod for pod in members if not (pods.is_terminating(pod) or pods.is_finished(pod))]
    if not live:
        return any(map(pods.is_terminating, members))
    return not any(map(pods.is_ready, live)) and any(map(_is_starting, live))


def _is_starting(pod: Object) -> bool:
    has_failed = any(p.reason != "NotReady" or p.exit_code is not None for p in pods.find_container_problems(pod))
    return bool(fields.text(pod, "spec", "nodeName")) and not (has_failed or may_have_served(pod))


def _has_failed_with_change(pod: Object, attempt: Attempt, plan: VerificationPlan) -> bool:
    """Return False for a pod that is still being created, is in back-off, or has not loaded a reverted ConfigMap."""
    problems, written_at = pods.find_container_problems(pod), attempt.finished_at or attempt.started_at
    if (fields.created(pod) or written_at) >= attempt.started_at.replace(microsecond=0):
        return bool(problems) or pods.phase(pod) != "Pending" or not fields.text(pod, "spec", "nodeName")
    if any(step.target.kind == "ConfigMap" for step in attempt.steps):
        return has_started_since(pod, written_at + _VOLUME_SYNC_DELAY)
    is_in_back_off = any(problem.exit_code is not None and problem.reason != "NotReady" for problem in problems)
    return not is_in_back_off or has_started_since(pod, written_at + timedelta(seconds=plan.settle_seconds))
