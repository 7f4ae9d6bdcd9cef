"""Find workloads that stopped serving, whether or not their alerts have arrived."""

from __future__ import annotations

from collections.abc import AsyncIterator, Collection, Sequence
from datetime import datetime

from incident_commander.api import kinds
from incident_commander.api.onset import MIN_HEALTHY_RUN, FailureMode
from incident_commander.evidence._workloads.rollouts import desired_pods, ready_pods
from incident_commander.evidence.collect.listing import format_selector
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.healthy_runs import crashes_at_fixed_age, estimate_healthy_run
from incident_commander.ports import Cluster, Object
from incident_commander.ports.cluster import iter_pages

_MAX_POD_LISTS = 50


async def read_failed_workloads(
    cluster: Cluster, own_namespace: str | None, excluded: Collection[str]
) -> AsyncIterator[tuple[str, FailureMode, datetime]]:
    """Yield each workload that lost all its ready pods, once per failure mode and possible onset.

    ``own_namespace`` is skipped, because workloads there may merely be callers of the Incident's target.
    Raises ``ClusterError``.
    """
    candidates = [
        workload
        for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET)
        async for page in iter_pages(cluster, kind)
        for workload in page
        if desired_pods(workload) and not ready_pods(workload)
        if fields.namespace(workload) != own_namespace and reference(workload) not in excluded
    ]
    for workload in candidates[:_MAX_POD_LISTS]:
        if selector := format_selector(workload):
            members = await cluster.list(kinds.POD, fields.namespace(workload), labels=selector)
            if (lost_at := _find_readiness_loss(members)) is not None:
                yield reference(workload), FailureMode.UNREADY, lost_at
            for began in _estimate_crash_onsets(members):
                yield reference(workload), FailureMode.EXITING, began


def _find_readiness_loss(members: Sequence[Object]) -> datetime | None:
    """Return when the first pod became unready, ignoring pods that never served or that crash."""
    times = []
    for pod in members:
        created, changed = fields.created(pod), fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime")
        if created is None or changed is None or pods.is_ready(pod) or pods.is_finished(pod):
            continue
        if changed - created >= MIN_HEALTHY_RUN and not pods.count_restarts_since(pod, changed - MIN_HEALTHY_RUN):
            times.append(changed)
    return min(times, default=None)


def _estimate_crash_onsets(members: Sequence[Object]) -> list[datetime]:
    """Return the early and late estimate of when healthy pods began to crash.

    Return nothing if the cause is the workload's own: pods that never worked, OOM kills, or exits at a fixed age.
    """
    crashing = [
        pod
        for pod in members
        if not (pods.is_finished(pod) or pods.was_oom_killed(pod))
        if (run := estimate_healthy_run(pod)) and pods.count_restarts_since(pod, run.end - MIN_HEALTHY_RUN)
    ]
    if not crashing or crashes_at_fixed_age(crashing):
        return []
    return [
        max(run.end for pod in crashing if (run := estimate_healthy_run(pod, immediate_restart=immediate)))
        for immediate in (False, True)
    ]
