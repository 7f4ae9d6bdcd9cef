"""Record the evidence that an investigation can request and a diagnosis does not read."""

from collections.abc import Collection
from functools import partial

from incident_commander._core.ports import Clock, LogRef
from incident_commander._facts.bundles.recorder import RecordingCluster
from incident_commander._facts.collect.gaps import Gaps
from incident_commander._facts.collect.log_reader import live_logs
from incident_commander._facts.collect.request_budget import RequestBudget
from incident_commander._facts.collect.scope import CAPTURE_LIMITS
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.listing import SYSTEM
from incident_commander._facts.workloads.dependents import CLUSTER_DNS
from incident_commander.api import kinds

_MAX_LOGS = 100


async def record_replicas_and_dns(cluster: RecordingCluster, namespaces: Collection[str], clock: Clock) -> list[str]:
    """Record the cluster DNS's configuration and logs, and the logs of the remaining replicas. Return the gaps."""
    recorded, gaps = dict(cluster.iter_responses()), Gaps()
    calls, listed = RequestBudget(clock, CAPTURE_LIMITS, gaps), recorded.get(kinds.POD, [])
    dns = [
        pod
        for pod in listed
        if fields.namespace(pod) == SYSTEM
        and fields.text(pod, "metadata", "labels", "k8s-app") in ("kube-dns", "coredns")
    ]
    # If the namespace's own ConfigMaps are missing, these would look like the complete list.
    for kind, namespace, name in CLUSTER_DNS if dns and kinds.CONFIG_MAP in recorded else ():
        if (kind, namespace) == (kinds.CONFIG_MAP, SYSTEM):
            await calls.run("DNS configuration", partial(cluster.list, kind, SYSTEM, fields=f"metadata.name={name}"))
    refs = dict.fromkeys(
        LogRef(fields.namespace(pod), fields.name(pod), container.name)
        for pod in (*dns, *(pod for pod in listed if fields.namespace(pod) in namespaces))
        for container in pods.containers(pod)
        if container.running
    )
    unread = [ref for ref in refs if ref not in cluster.logs_read]
    if len(unread) > _MAX_LOGS:
        gaps.add(f"{len(unread) - _MAX_LOGS} running containers were not read", "logs")
    await live_logs(unread[:_MAX_LOGS], cluster=cluster, calls=calls, limits=CAPTURE_LIMITS, gaps=gaps)
    return list(gaps.format_messages(CAPTURE_LIMITS.gaps))
