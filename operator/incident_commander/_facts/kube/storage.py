"""Determine whether a pod or workload stores data on PVCs or in emptyDir volumes."""

import re
from collections.abc import Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects, list_claims, selects
from incident_commander._facts.kube.pods import all_containers
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_DISPOSABLE_VOLUMES

_SCRATCH = re.compile(r"(?:^|/)\.?(?:tmp|temp|run|pids?|locks?|cache|scratch)(?:/|$)")
"""Directories with disposable content: https://refspecs.linuxfoundation.org/FHS_3.0/fhs/ch05.html."""
_DERIVED = re.compile(r"(?:^|/)(?:www|html|htdocs|static|public|etc|conf|conf\.d|config|shm)(?:/|$)")
"""Static content and configuration directories, which a replacement pod populates again."""
_DATA_DIRECTORY = re.compile(r"^/var/lib/|(?:^|[/_-])(?:data|db|storage)(?:/|$)")
_IN_FLIGHT_DIRECTORY = re.compile(r"(?:^|[/_-])(?:spool|queues?|outbox|wal|journal|uploads)(?:/|$)")
DISPOSABLE_ADVICE = f"if the data is disposable, list the volume in the pod annotation {ANNOTATION_DISPOSABLE_VOLUMES}"


def is_scratch(folder: str) -> bool:
    """Return True if the path names a temporary or cache directory."""
    return _SCRATCH.search(folder) is not None


def has_claims(obj: Object) -> bool:
    """Return True if the pod or workload mounts a PVC or has ``volumeClaimTemplates``."""
    return bool(list_claims(_pod(obj)) or fields.items(obj, "spec", "volumeClaimTemplates"))


def list_stateful_services(objects: Objects) -> set[str]:
    """Name the Services that select pods with a claim. A ReplicaSet stands for pods that were not read."""
    running = (o for o in objects.get(kinds.REPLICA_SET.resource, ()) if fields.integer(o, "status", "replicas"))
    members = filter(has_claims, (*objects.get(kinds.POD.resource, ()), *running))
    labels = [fields.strings(_pod(member), "metadata", "labels") for member in members]
    return {
        fields.name(service)
        for service in objects.get(kinds.SERVICE.resource, ())
        if any(selects(fields.strings(service, "spec", "selector"), own) for own in labels)
    }


def list_claim_writers(workload: Object) -> set[str]:
    """Return the names of the containers that can write to one of the workload's PVCs."""
    return {container for container, _ in iter_claim_mounts(workload)}


def iter_claim_mounts(workload: Object) -> Iterator[tuple[str, Object]]:
    """Yield each writable mount or device of a PVC, with the name of its container."""
    spec = fields.mapping(_pod(workload), "spec")
    claims = {fields.name(template) for template in fields.items(workload, "spec", "volumeClaimTemplates")} | {
        fields.text(volume, "name")
        for volume in fields.items(spec, "volumes")
        if "persistentVolumeClaim" in volume and not fields.flag(volume, "persistentVolumeClaim", "readOnly")
    }
    for container in all_containers(spec):
        for mount in (*fields.items(container, "volumeMounts"), *fields.items(container, "volumeDevices")):
            if fields.text(mount, "name") in claims and not fields.flag(mount, "readOnly"):
                yield fields.text(container, "name"), mount


def local_data(obj: Object) -> str:
    """Return an emptyDir mount path whose name suggests that it holds data, or an empty string."""
    return find_irreplaceable_mount(obj, single_replica=True) or next(
        (path for path in _empty_dir_paths(obj) if not _DERIVED.search(path)), ""
    )


def find_irreplaceable_mount(obj: Object, *, single_replica: bool) -> str:
    """Return an emptyDir mount path that appears to hold irreplaceable data, or an empty string.

    Queues and journals always qualify. Data directories qualify if the pod is the only replica (``single_replica``).
    """
    return next(
        (
            path
            for path in _empty_dir_paths(obj)
            if _IN_FLIGHT_DIRECTORY.search(path) or (single_replica and _DATA_DIRECTORY.search(path))
        ),
        "",
    )


def find_lost_folder(pod: Object, workload: Object) -> str:
    """Return a writable folder whose files go with the pod, unless it is temporary, a cache or declared disposable.

    A volume that a webhook injected, and that the workload's template therefore lacks, is not the application's.
    """
    spec, template = fields.mapping(pod, "spec"), fields.mapping(workload, "spec", "template", "spec")
    own = {fields.text(volume, "name") for volume in fields.items(template or spec, "volumes")}
    local = own.intersection(_list_volumes(pod, "emptyDir", "ephemeral"))
    sidecars = (c for c in fields.items(spec, "initContainers") if c.get("restartPolicy") == "Always")
    mounts = (m for c in (*fields.items(spec, "containers"), *sidecars) for m in fields.items(c, "volumeMounts"))
    folders = (fields.text(m, "mountPath") for m in mounts if m.get("name") in local and not m.get("readOnly"))
    return next((folder for folder in folders if not is_scratch(folder) and folder != "/dev/shm"), "")  # noqa: S108 a mount


def list_empty_dirs(obj: Object) -> list[str]:
    """Return the names of the emptyDir volumes, except those that the owner has declared disposable."""
    return _list_volumes(obj, "emptyDir")


def _list_volumes(obj: Object, *types: str) -> list[str]:
    pod = _pod(obj)
    disposable = fields.text(pod, "metadata", "annotations", ANNOTATION_DISPOSABLE_VOLUMES).replace(",", " ").split()
    names = (fields.text(volume, "name") for volume in fields.items(pod, "spec", "volumes") if volume.keys() & {*types})
    return [name for name in names if name not in disposable]


def _empty_dir_paths(obj: Object) -> Iterator[str]:
    """Yield the mount paths of emptyDir volumes, except temporary and cache directories."""
    spec = fields.mapping(_pod(obj), "spec")
    empty_dirs = list_empty_dirs(obj)
    mounts = (
        mount for container in fields.items(spec, "containers") for mount in fields.items(container, "volumeMounts")
    )
    folders = (fields.text(mount, "mountPath") for mount in mounts if fields.text(mount, "name") in empty_dirs)
    return (folder for folder in folders if not is_scratch(folder))


def _pod(obj: Object) -> Object:
    """Return a workload's pod template, or the object itself if it has none."""
    return fields.mapping(obj, "spec", "template") or obj
