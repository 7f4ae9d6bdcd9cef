"""Check that no other workload in a plan's blast radius has degraded since the write. Pure."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.text.phrases import format_count
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_commander.api.blast_radius import AffectedWorkload, Dependency
from incident_commander.api.incident import Check, CheckResult

BYSTANDERS_HEALTHY = "BystandersHealthy"
NEW_PODS_START = "NewPodsStart"
_MIN_UNREADY = timedelta(minutes=1)
"""A pod that has been unready for less time may be starting, or may have missed a probe."""
_CALLER_GRACE = timedelta(minutes=2)
"""How long a caller gets to reconnect. A failure after twice this time is not attributed to the write."""
_RECENT_EXIT = timedelta(minutes=2)


def check_bystanders(
    bystanders: Sequence[AffectedWorkload],
    objects: Objects,
    since: datetime,
    now: datetime,
    *,
    omitted: int = 0,
    intended_at: datetime | None = None,
    was_serving: bool = False,
) -> Check:
    """Check that other workloads affected by the fix (bystanders) have not degraded since its write at ``since``.

    Fail triggers an undo, which brings the original outage back. It is therefore reserved for a previously healthy
    reader of a written ConfigMap that has no new release of its own. If the target's pods served before the fix
    (``was_serving``), it also applies to a caller that loses most of its pods with the write. Any other degradation is
    Inconclusive.

    An interrupted executor records its write late, so a degradation since its intent (``intended_at``) also prevents
    a Pass.
    """
    topology, degraded, result = Topology(objects), [], CheckResult.INCONCLUSIVE
    for bystander in bystanders:
        kind = kinds.find_kind_by_name(bystander.kind)
        # A custom resource is not read; its pods are found by their owner references.
        custom = {"kind": bystander.kind, "metadata": {"namespace": bystander.namespace, "name": bystander.name}}
        workload = topology.find(kind, bystander.namespace, bystander.name) if kind is not None else custom
        if workload is None:
            continue  # deleted by its owner
        own_pods = topology.pods_of(workload)
        after_write = _find_newly_failing(own_pods, bystander, since, now)
        failing = after_write or _find_newly_failing(own_pods, bystander, intended_at or since, now)
        if not failing:
            continue
        # The owners of a drained node's pods belong to other teams.
        name = "the owner of a replaced pod" if bystander.dependency is Dependency.OWNER else str(bystander)
        degraded.append(f"{name} has {format_count(len(failing), 'pod')} failing since the change")
        released = any(r.since and r.since >= since for r in RevisionHistory(workload, objects).releases)
        is_caller = was_serving and bystander.dependency in (Dependency.CALLER, Dependency.CLIENT)
        is_broken = (
            is_caller and _CALLER_GRACE <= now - since <= 2 * _CALLER_GRACE and 2 * len(after_write) > len(own_pods)
        )
        attributable = (is_broken or bystander.dependency is Dependency.READER) and bystander.healthy and not released
        if attributable and any(_is_persistently_failing(pod, since, now) for pod in after_write):
            result = CheckResult.FAIL
    if omitted:
        degraded.append(f"{omitted} more dependants were not checked")
    if degraded:
        return Check(name=BYSTANDERS_HEALTHY, result=result, message="; ".join(degraded)[:1024])
    message = f"no dependant has degraded ({len(bystanders)} checked)"
    return Check(name=BYSTANDERS_HEALTHY, result=CheckResult.PASS, message=message)


def check_new_pods_start(untested_config: Sequence[str], has_new_ready_pod: bool) -> Check:
    """Fail if only pods that predate a ConfigMap edit are serving, and every pod started after the edit failed."""
    names = ", ".join(untested_config)
    if has_new_ready_pod:
        return Check(
            name=NEW_PODS_START, result=CheckResult.PASS, message=f"a pod started with ConfigMap {names}"[:1024]
        )
    message = (
        f"No pod has started successfully since ConfigMap {names} was edited, so the next restart may fail."
        " Review that edit, then replace one pod to confirm"
    )
    return Check(name=NEW_PODS_START, result=CheckResult.FAIL, message=message[:1024])


def _find_newly_failing(
    own_pods: Sequence[Object], bystander: AffectedWorkload, since: datetime, now: datetime
) -> list[Object]:
    """Return a dependent workload's pods that became unready or recently restarted after the fix at ``since``."""
    # Restarts in the first half of the window may still be effects of the original outage.
    recently = now - min(_RECENT_EXIT, (now - since) / 2)
    last_success = max(
        (fields.created(pod) or since for pod in own_pods if pods.phase(pod) == "Succeeded"), default=None
    )
    failing = []
    for pod in own_pods:
        created = fields.created(pod) or since
        superseded = last_success is not None and created <= last_success
        if pods.is_terminating(pod) or superseded or fields.text(pod, "status", "reason") == "Evicted":
            continue
        # In a workload that was already failing, only the loss of a previously stable pod is new.
        if not bystander.healthy and (created >= since or any(c.restarts for c in pods.containers(pod))):
            continue
        became_unready = not pods.is_ready(pod) and (readiness_changed_at(pod) or since) >= since.replace(microsecond=0)
        if became_unready or pods.count_restarts_since(pod, recently):
            failing.append(pod)
    return failing


def _is_persistently_failing(pod: Object, since: datetime, now: datetime) -> bool:
    """Return True for a crash loop, or for a pod that was running before the write and has stayed unready."""
    if any(container.waiting == "CrashLoopBackOff" for container in pods.containers(pod)):
        return True
    was_running = (fields.created(pod) or since) < since and pods.phase(pod) == "Running"
    return was_running and not pods.is_ready(pod) and now - (readiness_changed_at(pod) or now) >= _MIN_UNREADY
