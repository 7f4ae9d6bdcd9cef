"""Hypothetical outages: a workload's objects as they would be, and the diagnosis. Pure.

A new entry in ``OUTAGES`` becomes a column of the report.
"""

from collections.abc import Callable
from copy import deepcopy
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import partial

from incident_commander._core.ports import Object
from incident_commander._core.ports.job_runs import JobHistory
from incident_commander._core.ports.revision_records import Observed
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.image_tags import split_image
from incident_commander._facts.kube.revisions_order import identify_template
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.rollouts import max_unavailable
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName

Staged = tuple[Situation, dict[str, str]]
"""The objects during an outage, and the facts of its diagnosis."""
_NEXT = "next"


@dataclass(frozen=True, slots=True)
class Outage:
    """A failure and its usual fix. ``stage`` returns None if it does not apply to a workload."""

    name: str
    title: str
    cause: Cause
    action: ActionName
    stage: Callable[[Situation, datetime], Staged | None]


def _stage_release(situation: Situation, now: datetime, *, has_served: bool) -> Staged | None:
    """Release an image that crashes, either after it has replaced all pods or so early that its rollout stops."""
    target, revisions = deepcopy(situation.target), situation.revision_history.revisions
    if not revisions or target["kind"] == kinds.ROLLOUT.kind:
        return None
    template, number = target["spec"]["template"], revisions[0].number + 1
    container = template["spec"]["containers"][0]
    container["image"] = f"{split_image(fields.text(container, 'image'))[0]}:{_NEXT}-{number}"
    name, release = f"{fields.name(target)}-{_NEXT}", deepcopy(revisions[0].source)
    labels = {"pod-template-hash": _NEXT, "controller-revision-hash": name}
    release["metadata"] |= {"name": name, "uid": _NEXT, "creationTimestamp": now.isoformat(), "labels": labels}
    release["metadata"]["annotations"] = {"deployment.kubernetes.io/revision": str(number)}
    pods = sorted(list_active_pods(situation), key=lambda pod: (len(fields.name(pod)), fields.name(pod)))
    retained = [] if has_served else pods[: max(0, desired_pods(target) - max_unavailable(target))]
    surged = [pod | {"metadata": pod["metadata"] | {"name": name, "uid": name}} for pod in pods[:1]]
    failing = [
        _crash(pod, now, "Error") | {"spec": pod["spec"] | {"containers": template["spec"]["containers"]}}
        for pod in pods[len(retained) :] or surged
    ]
    for pod in failing:
        pod["metadata"]["labels"] = fields.strings(pod, "metadata", "labels") | labels
        pod["metadata"]["creationTimestamp"] = pod["status"]["startTime"] = now.isoformat()
    target["status"] = fields.mapping(target, "status") | {"conditions": []}
    if target["kind"] == kinds.DEPLOYMENT.kind:
        history = kinds.REPLICA_SET.resource
        release["spec"]["template"], release["status"] = template, {"replicas": len(failing)}
        for pod in failing:
            pod["metadata"]["ownerReferences"] = [kinds.REPLICA_SET.body(name=name, uid=_NEXT, controller=True)]
    else:
        history = kinds.CONTROLLER_REVISION.resource
        release |= {"revision": number, "data": {"spec": {"template": template}}}
        target["status"]["updateRevision"] = name
    # Revisions are pruned when a rollout completes, and a StatefulSet retains its current one.
    is_pruned = (
        has_served and target["spec"].get("revisionHistoryLimit") == 0 and target["kind"] != kinds.STATEFUL_SET.kind
    )
    earlier = () if is_pruned else situation.related[history]
    related = {**situation.related, history: [release, *earlier], kinds.POD.resource: retained + failing}
    facts = {"recentRollout": "true", "servedRevision": str(revisions[0].number)}
    without_hooks = JobHistory(complete_since=now - timedelta(days=1))
    served = {identify_template(template).digest: Observed.SERVED} if has_served else {}
    staged = replace(situation, target=target, related=related, job_history=without_hooks, job_runs=())
    return replace(staged, revision_records={**situation.revision_records, **served}), facts


def _stage_oom_kill(situation: Situation, now: datetime) -> Staged | None:
    """Kill every pod at the largest memory limit, and request half as much again."""
    containers = fields.items(situation.target, "spec", "template", "spec", "containers")
    limits = [(fields.quantity(c, "resources", "limits", "memory") or 0, fields.text(c, "name")) for c in containers]
    limit, name = max(limits, default=(0, ""))
    if not limit:
        return None
    pods = [_crash(pod, now, "OOMKilled", name) for pod in list_active_pods(situation)]
    facts = {"container": name, "suggestedMemoryLimit": f"{int(limit) * 3 // 2**21}Mi"}
    return replace(situation, related={**situation.related, kinds.POD.resource: pods}), facts


def _stage_leak(situation: Situation, now: datetime) -> Staged:
    """Leave the pods as they are: a leak is fixed by restarting pods that still serve."""
    name = fields.text(situation.target, "spec", "template", "spec", "containers", 0, "name")
    return situation, {"container": name, "growthPerHour": "unknown"}


def _crash(pod: Object, now: datetime, reason: str, container: str = "") -> Object:
    """Return a copy of the pod in which a container, by default the first, is in a crash loop."""
    name = container or fields.text(pod, "spec", "containers", 0, "name")
    times = {"startedAt": (now - timedelta(seconds=1)).isoformat(), "finishedAt": now.isoformat()}
    crashed = {
        "name": name,
        "ready": False,
        "restartCount": 5,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"reason": reason, "exitCode": 1, **times}},
    }
    others = [entry for entry in fields.items(pod, "status", "containerStatuses") if entry.get("name") != name]
    unready = {"type": "Ready", "status": "False", "lastTransitionTime": now.isoformat()}
    status = fields.mapping(pod, "status") | {"conditions": [unready], "containerStatuses": [crashed, *others]}
    return deepcopy(pod) | {"status": status}


_ROLLBACK = Cause.CRASH_AFTER_ROLLOUT, ActionName.ROLLBACK_ROLLOUT
OUTAGES = (
    Outage("failedStart", "failed start", *_ROLLBACK, partial(_stage_release, has_served=False)),
    Outage("badRelease", "bad release", *_ROLLBACK, partial(_stage_release, has_served=True)),
    Outage("oomKill", "OOM kill", Cause.MEMORY_LIMIT_TOO_LOW, ActionName.SET_RESOURCES, _stage_oom_kill),
    Outage("memoryLeak", "leak", Cause.MEMORY_LEAK, ActionName.RESTART_ROLLOUT, _stage_leak),
)
