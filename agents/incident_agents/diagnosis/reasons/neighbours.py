"""The disk of a node is full or busy: which of the pods that keep their files on it came, or was changed, last."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.reasons.changes import last_change
from incident_agents.diagnosis.reasons.reason import Reason
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.nodes import placed
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields

_OF_SYSTEM = (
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
"""Where nobody keeps much."""
_OF_LOGS = ("/var/log", "/var/log/pods", "/var/log/containers", "/var/lib/docker", "/var/lib/containerd")
"""What agents read."""
_FOLDERS = ("", "Directory", "DirectoryOrCreate")


class _Writer(NamedTuple):
    workload: Workload
    path: str
    cited: Citation


def filler(case: Case, finding: Finding) -> Reason | None:
    """None where several were changed, or nobody was."""
    full = finding.cause is Cause.NODE_PRESSURE and finding.facts.get("condition") == "DiskPressure"
    if not (full or finding.cause is Cause.DISK_SATURATED) or _is_known(finding):
        return None
    node = next((ref for ref in sorted(finding.about) if ref.startswith("Node/")), "")
    new = [one for one in _writers(case, node) if last_change(case, one.workload) is not None]
    if len(new) != 1:
        return None
    writer = new[0]
    name = node.removeprefix("Node/")
    return Reason(
        f"{writer.workload.ref} keeps its files on the disk of {name} ({writer.path})",
        (writer.cited,),
        Remedy(
            f"Have {writer.workload.short} write less, or move it away from {name}, to another node "
            f"or a disk of its own: it fills {writer.path} there.",
            target=writer.workload.short,
        ),
        writer.workload,
        sure=False,
    )


def _is_known(finding: Finding) -> bool:
    """Whether it says itself which pod or container uses most."""
    named = finding.facts.get("remedy", "")
    users = (ref.rpartition("/")[2] for ref in finding.about if ref.startswith("Pod/"))
    return bool(Remedy.of(named).target) or any(name in named for name in users)


def _writers(case: Case, node: str) -> Iterator[_Writer]:
    """Who has a folder of the node, and may write to it."""
    for ref in sorted(placed(case).get(node, ())):
        workload = case.by_ref[ref]
        pod = next(
            (p for p in workload.living if fields.text(p, "spec", "nodeName") == node.removeprefix("Node/")), None
        )
        if pod is None:
            continue
        mounts = [m for c in fields.items(pod, "spec", "containers") for m in fields.items(c, "volumeMounts")]
        read_only = {fields.text(m, "name") for m in mounts if fields.flag(m, "readOnly")}
        for n, volume in enumerate(fields.items(pod, "spec", "volumes")):
            path, kind = (fields.text(volume, "hostPath", part) for part in ("path", "type"))
            if path in ("", "/") or kind not in _FOLDERS or fields.text(volume, "name") in read_only:
                continue
            if not path.startswith(_OF_SYSTEM) and path.rstrip("/") not in _OF_LOGS:
                yield _Writer(workload, path, citing.of_object(pod, f"spec.volumes[{n}].hostPath.path"))
                break
