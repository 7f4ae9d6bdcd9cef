"""Attribute a full or saturated node disk to a recently changed workload that writes to a hostPath volume."""

from collections.abc import Iterator
from typing import NamedTuple

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.changes import last_change
from incident_agents._diagnosis.reasons.reason import Reason
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology.nodes import workloads_by_node
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_SYSTEM_PATHS = (
    "/proc",
    "/sys",
    "/dev",
    "/run",
    "/var/run",
    "/etc",
    "/lib",
    "/usr",
    "/boot",
    "/opt/cni",
    "/var/lib/kubelet",
)
"""Host paths that hold little workload data."""
_LOG_PATHS = ("/var/log", "/var/log/pods", "/var/log/containers", "/var/lib/docker", "/var/lib/containerd")
"""Host paths that log collectors only read."""
_DIRECTORY_TYPES = ("", "Directory", "DirectoryOrCreate")


class _Writer(NamedTuple):
    workload: Workload
    path: str
    citation: Citation


def explain_disk_writer(case: Case, finding: Finding) -> Reason | None:
    """Return a reason if exactly one hostPath writer on the node changed recently."""
    full = finding.cause is Cause.NODE_PRESSURE and finding.facts.get("condition") == "DiskPressure"
    if not (full or finding.cause is Cause.DISK_SATURATED) or _has_known_consumer(finding):
        return None
    node = next((ref for ref in sorted(finding.affected) if ref.startswith("Node/")), "")
    recent = [candidate for candidate in _iter_writers(case, node) if last_change(case, candidate.workload) is not None]
    if len(recent) != 1:
        return None
    writer = recent[0]
    name = node.removeprefix("Node/")
    return Reason(
        f"{writer.workload.ref} writes to the disk of {name} ({writer.path})",
        (writer.citation,),
        Remedy(
            f"Reduce what {writer.workload.short_ref} writes to {writer.path} on {name}, or move it to another node "
            "or a "
            "dedicated disk.",
            target=writer.workload.short_ref,
        ),
        writer.workload,
        confirmed=False,
    )


def _has_known_consumer(finding: Finding) -> bool:
    """Return True if the finding already identifies the pod or container with the highest usage."""
    remedy = Remedy.of(finding.facts.get("remedy", ""))
    return bool(remedy.target) or remedy.names_consumer


def _iter_writers(case: Case, node: str) -> Iterator[_Writer]:
    """Yield the workloads that mount a writable hostPath directory on the node."""
    for ref in sorted(workloads_by_node(case).get(node, ())):
        workload = case.by_ref[ref]
        pod = next(
            (p for p in workload.active_pods if fields.text(p, "spec", "nodeName") == node.removeprefix("Node/")), None
        )
        if pod is None:
            continue
        mounts = [m for c in fields.items(pod, "spec", "containers") for m in fields.items(c, "volumeMounts")]
        read_only = {fields.text(m, "name") for m in mounts if fields.flag(m, "readOnly")}
        for n, volume in enumerate(fields.items(pod, "spec", "volumes")):
            path, kind = (fields.text(volume, "hostPath", part) for part in ("path", "type"))
            if path in ("", "/") or kind not in _DIRECTORY_TYPES or fields.text(volume, "name") in read_only:
                continue
            if not path.startswith(_SYSTEM_PATHS) and path.rstrip("/") not in _LOG_PATHS:
                yield _Writer(workload, path, citing.cite_object(pod, f"spec.volumes[{n}].hostPath.path"))
                break
