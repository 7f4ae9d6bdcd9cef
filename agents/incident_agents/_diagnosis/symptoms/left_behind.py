"""Detect state from an earlier container or pod that blocks startup: corrupt files, a stale lock or a full volume."""

import re

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.intake.target import suggested_owners
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.kube.storage import is_scratch
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander.api import kinds

_LOCK_ERROR = re.compile(
    r"\block(?:ed)?\b|already (?:running|in use|started|exists)|\bpid ?file\b|\.(?:pid|lock)\b|: file exists\b",
    re.IGNORECASE,
)
_DAMAGED = re.compile(
    r"corrupt|\bdamaged\b|\bmalformed\b|\bchecksum|\bcrc\b|\btruncated\b|unexpected (?:end of|EOF)|bad magic",
    re.IGNORECASE,
)
_FULL = get_phrases("DiskFull")
_PATH = re.compile(r"/[\w.@-]+(?:/[\w.@-]+)+")
_LOCK_FILE_SUFFIX = re.compile(r"(?:lock|pid)\.?$", re.IGNORECASE)
_PERSISTENT_LOCK = re.compile(r"\bexists?\b|already running|\bpid\b", re.IGNORECASE)
"""Errors about a lock file that outlives its process. A kernel lock (flock) does not, and reports "unavailable"."""
_POD = re.compile(r"(?<![\w.-])[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?(?![\w-])")


def find_resettable_dir(workload: Workload, pod: Object, container: pods.Container, line: str) -> str:
    """Return the emptyDir mount path that recreating the pod would clear of the fault, or an empty string.

    The fault is a lock, a full volume, or corrupt files that can be rebuilt. Files can be rebuilt if they are in a
    scratch directory or if other replicas are ready.
    """
    damaged, blocked = _DAMAGED.search(line), _LOCK_ERROR.search(line) or _FULL.search(line)
    if workload.kind == "Pod" or not (damaged or blocked):
        return ""
    is_disposable = blocked or (workload.kind == "Deployment" and workload.ready)
    mounts = (_find_mount(pod, container, path) for path in _PATH.findall(line))
    # An emptyDir without a sizeLimit is full only when the node's disk is.
    candidates = (pair for pair in mounts if not _FULL.search(line) or fields.text(pair[1], "emptyDir", "sizeLimit"))
    return next(
        (folder for folder, volume in candidates if "emptyDir" in volume and (is_disposable or is_scratch(folder))), ""
    )


def advise_on_stale_state(case: Case, workload: Workload, pod: Object, container: pods.Container, line: str) -> str:
    """Return advice for a stale lock or leftover files, or an empty string."""
    if folder := find_resettable_dir(workload, pod, container, line):
        others = ", as the healthy replicas did" if workload.ready and _DAMAGED.search(line) else ""
        return f"Delete pod {fields.name(pod)}: its replacement starts with an empty {folder}{others}"
    if _LOCK_ERROR.search(line) is None:
        return ""
    for path in _PATH.findall(line):
        claim = fields.text(_find_mount(pod, container, path)[1], "persistentVolumeClaim", "claimName")
        if (
            claim
            and _PERSISTENT_LOCK.search(line)
            and _LOCK_FILE_SUFFIX.search(path)
            and not _may_be_shared(case, pod, claim)
        ):
            why = f"only the crashing {fields.name(pod)} uses this PVC, so an earlier run left it"
            return f"Delete the stale lock file {path[:80]} from PVC {claim}: {why}"
    name, holder = _find_lock_holder(workload, pod, line)
    if name and holder is None and _has_all_pods(case, workload.namespace):
        return f"Pod {name} no longer exists: check how far its work got, then release its lock"
    return ""


def advise_on_held_lock(case: Case, workload: Workload, pod: Object, line: str) -> str:
    """Return advice if the pod that holds the lock is, or may be, still running. Otherwise return an empty string."""
    name, holder = _find_lock_holder(workload, pod, line) if _LOCK_ERROR.search(line) else ("", None)
    if holder is not None and any(container.running for container in pods.containers(holder)):
        return f"Pod {name} holds the lock and is still running: let it finish, and watch its log"
    if name and holder is None and not _has_all_pods(case, workload.namespace):
        return (
            f"Pod {name} holds the lock but is not in the input: do not release it while kubectl get pod finds that pod"
        )
    return ""


def _find_lock_holder(workload: Workload, pod: Object, line: str) -> tuple[str, Object | None]:
    """Return the name of a sibling pod that the line mentions, and that pod if it exists."""
    identity, by_name = (workload.kind, workload.name), {fields.name(sibling): sibling for sibling in workload.pods}
    for name in _POD.findall(line):
        if name != fields.name(pod) and identity in ((kind.kind, owner) for kind, owner in suggested_owners(name)):
            return name, by_name.get(name)
    return "", None


def _has_all_pods(case: Case, namespace: str) -> bool:
    """Return True if the pod list is treated as complete. Only pasted input is checked for omissions."""
    return not case.evidence.pasted or is_fully_listed(case.evidence, kinds.POD, namespace)


def _find_mount(pod: Object, container: pods.Container, path: str) -> tuple[str, Object]:
    """Return the mount path and volume that contain a file. Both are empty for a file in the image."""
    volumes = {fields.text(volume, "name"): volume for volume in fields.items(pod, "spec", "volumes")}
    mounts = {fields.text(m, "mountPath"): fields.text(m, "name") for m in fields.items(container.spec, "volumeMounts")}
    parents = (folder for folder in mounts if folder and f"{path}/".startswith(f"{folder.rstrip('/')}/"))
    nearest = max(parents, key=len, default="")
    return nearest, volumes.get(mounts.get(nearest, ""), {})


def _may_be_shared(case: Case, pod: Object, claim: str) -> bool:
    """Return True if another active pod mounts the PVC, or if the pod list is incomplete."""
    return not _has_all_pods(case, fields.namespace(pod)) or any(
        claim in list_claims(other)
        for other in case.evidence.objects.get(kinds.POD.resource, ())
        if fields.namespace(other) == fields.namespace(pod)
        and fields.name(other) != fields.name(pod)
        and fields.text(other, "status", "phase") not in ("Succeeded", "Failed")
    )
