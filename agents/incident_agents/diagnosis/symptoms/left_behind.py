"""What an earlier container or pod left behind, and its successor stumbles over: damaged files, a lock, or no room."""

from __future__ import annotations

import re

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.evidence import fields, pods
from incident_commander.evidence.owners import claims_of
from incident_commander.evidence.storage import is_scratch
from incident_commander.intake.target import suggested_owners
from incident_commander.ports import Object

_TAKEN = re.compile(
    r"\block(?:ed)?\b|already (?:running|in use|started|exists)|\bpid ?file\b|\.(?:pid|lock)\b|: file exists\b",
    re.IGNORECASE,
)
_DAMAGED = re.compile(
    r"corrupt|\bdamaged\b|\bmalformed\b|\bchecksum|\bcrc\b|\btruncated\b|unexpected (?:end of|EOF)|bad magic",
    re.IGNORECASE,
)
_FULL = re.compile(r"no space left on device|\bENOSPC\b", re.IGNORECASE)
_PATH = re.compile(r"/[\w.@-]+(?:/[\w.@-]+)+")
_MARK = re.compile(r"(?:lock|pid)\.?$", re.IGNORECASE)
_STAYS = re.compile(r"\bexists?\b|already running|\bpid\b", re.IGNORECASE)
"""Of a file whose presence is the lock. One that the kernel holds (flock) ends with its process: "unavailable"."""
_POD = re.compile(r"(?<![\w.-])[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?(?![\w-])")


def emptied(workload: Workload, pod: Object, container: pods.Container, line: str) -> str:
    """The folder that a new pod has empty: with a lock, without room, or with damaged files that can be made anew.

    They can in a scratch folder, and where other pods have done so.
    """
    damaged, stumbles = _DAMAGED.search(line), _TAKEN.search(line) or _FULL.search(line)
    if workload.kind == "Pod" or not (damaged or stumbles):
        return ""
    anyhow = stumbles or (workload.kind == "Deployment" and workload.ready)
    places = (_volume(pod, container, path) for path in _PATH.findall(line))
    # An emptyDir without a limit of its own is full when its node is.
    own = (pair for pair in places if not _FULL.search(line) or fields.text(pair[1], "emptyDir", "sizeLimit"))
    return next((folder for folder, volume in own if "emptyDir" in volume and (anyhow or is_scratch(folder))), "")


def left_behind(case: Case, workload: Workload, pod: Object, container: pods.Container, line: str) -> str:
    """What to do where something is "taken", and nobody can have it any more; or the empty string."""
    if folder := emptied(workload, pod, container, line):
        others = ", as the others had that are well" if workload.ready and _DAMAGED.search(line) else ""
        return f"Delete pod {fields.name(pod)}: a new one has an empty {folder}{others}"
    if _TAKEN.search(line) is None:
        return ""
    for path in _PATH.findall(line):
        claim = fields.text(_volume(pod, container, path)[1], "persistentVolumeClaim", "claimName")
        if claim and _STAYS.search(line) and _MARK.search(path) and not _shared(case, pod, claim):
            return (
                f"Delete the lock file {path[:80]} from claim {claim}: no other pod uses it, so an earlier run left it"
            )
    name, there = _holder(workload, pod, line)
    if name and there is None and _all_pods(case, workload.namespace):
        return f"Pod {name} no longer exists: release what it held, after a look at how far it came"
    return ""


def still_held(case: Case, workload: Workload, pod: Object, line: str) -> str:
    """What to do where the pod that has "taken" something is at work, or may be; or the empty string."""
    name, there = _holder(workload, pod, line) if _TAKEN.search(line) else ("", None)
    if there is not None and any(one.running for one in pods.containers(there)):
        return f"Pod {name} holds it and still runs: let it finish, and watch its log"
    if name and there is None and not _all_pods(case, workload.namespace):
        return f"Pod {name} holds it and is not shown: release nothing while kubectl get pod finds it"
    return ""


def _holder(workload: Workload, pod: Object, line: str) -> tuple[str, Object | None]:
    """The name of another pod of the workload that stands in the line, and that pod if it is there."""
    own, there = (workload.kind, workload.name), {fields.name(one): one for one in workload.pods}
    for name in _POD.findall(line):
        if name != fields.name(pod) and own in ((kind.kind, above) for kind, above in suggested_owners(name)):
            return name, there.get(name)
    return "", None


def _all_pods(case: Case, namespace: str) -> bool:
    return not case.evidence.pasted or all_read(case.evidence, kinds.POD, namespace)


def _volume(pod: Object, container: pods.Container, path: str) -> tuple[str, Object]:
    """Where a file is: the folder that is mounted, and its volume; both are empty for one of the image."""
    volumes = {fields.text(volume, "name"): volume for volume in fields.items(pod, "spec", "volumes")}
    mounts = {fields.text(m, "mountPath"): fields.text(m, "name") for m in fields.items(container.spec, "volumeMounts")}
    holding = (folder for folder in mounts if folder and f"{path}/".startswith(f"{folder.rstrip('/')}/"))
    nearest = max(holding, key=len, default="")
    return nearest, volumes.get(mounts.get(nearest, ""), {})


def _shared(case: Case, pod: Object, claim: str) -> bool:
    """Whether another pod that has not ended mounts the claim, or may."""
    return not _all_pods(case, fields.namespace(pod)) or any(
        claim in claims_of(other)
        for other in case.evidence.objects.get(kinds.POD.resource, ())
        if fields.namespace(other) == fields.namespace(pod)
        and fields.name(other) != fields.name(pod)
        and fields.text(other, "status", "phase") not in ("Succeeded", "Failed")
    )
