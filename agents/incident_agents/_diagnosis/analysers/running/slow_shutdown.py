"""Detection of containers that ignore SIGTERM and delay pod deletion for the whole grace period.

The usual cause is a shell that does not forward the signal:
https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#pod-termination
"""

from collections.abc import Iterator
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_SHUTDOWN_TIMEOUT = timedelta(seconds=45)
"""Longer than most graceful shutdowns take."""


def check_slow_shutdown(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield at most one finding for a container that keeps running after others in its terminating pod have exited."""
    for pod in workload.pods if workload.kind != "Job" else ():
        if not pods.is_terminating(pod) or pods.is_stuck_terminating(pod, case.now):
            continue
        containers = [container for container in pods.containers(pod) if not container.init]
        exit_times = [at for container in containers if (at := _finished_at(container)) is not None]
        running = [container for container in containers if container.running]
        if not exit_times or not running or case.now - max(exit_times) < _SHUTDOWN_TIMEOUT:
            continue
        name, grace = running[0].name, fields.integer(pod, "metadata", "deletionGracePeriodSeconds") or 30
        yield build_workload_finding(
            Cause.ROLLOUT_STUCK,
            workload,
            [pod],
            name,
            confidence=estimate(Basis.OBSERVED, "other containers"),
            summary=(
                f"container {name} does not exit on SIGTERM: pod {fields.name(pod)}, whose other containers have "
                f"exited, blocks its replacement until its grace period of {grace} s expires"
            ),
            evidence=[
                citing.cite_object(pod, f"{running[0].path}.state.running.startedAt"),
                citing.cite_object(pod, "metadata.deletionTimestamp"),
            ],
            facts={
                "reason": "SignalIgnored",
                "remedy": (
                    f"Make container {name} exit on SIGTERM: start the application with exec rather than as a child "
                    "of a shell, or trap TERM in the shell. Until then, lower terminationGracePeriodSeconds."
                ),
                "avoid": "force-deleting pods: in-flight requests and unsaved files are lost",
            },
        )
        return


def _finished_at(container: pods.Container) -> datetime | None:
    return fields.moment(container.status, "state", "terminated", "finishedAt")
