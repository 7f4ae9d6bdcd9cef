"""Suggest the likely fix for a write error when pasted input does not show the pod's volumes."""

import re

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.known_errors import KnownErrorMatch
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import find_controller

_PATH = re.compile(r"(?<![\w.:/])/[\w@%+~./-]{1,200}")
_SCRATCH = re.compile(r"(?:/var)?/(?:tmp|run|cache|log)(?:/|$)|/dev/shm|.*/\.(?:cache|npm)(?:/|$)|.*\.pid$")
_DATA = re.compile(r"/var/lib/|/bitnami/|.*/(?:\w*data|wal|pg_wal|db|tsdb|chunks|storage)(?:/|$)")
_ORDINAL_NAME = re.compile(r".+-\d{1,3}")
"""The name pattern of StatefulSet pods."""
_EXPAND_REMEDY = (
    "The volume is probably full: expand its PVC (kubectl get pvc; spec.resources.requests.storage) or lower the "
    "data retention. If no volume is mounted at that path, free disk space on the node."
)
_AVOID_DELETING = "deleting database files manually, especially the write-ahead log"
_EMPTY_DIR_REMEDY = (
    "Mount an emptyDir at the directory being written: the container probably has readOnlyRootFilesystem. If not, a "
    "disk was remounted read-only after errors: check the node (dmesg) and its storage."
)


def likely_advice(case: Case, pod: Object, known_error: KnownErrorMatch | None) -> dict[str, str]:
    """Return ``remedy`` and ``avoid`` facts inferred from the path and the type of pod, or an empty dict."""
    mounts = any(fields.items(container, "volumeMounts") for container in fields.items(pod, "spec", "containers"))
    if known_error is None or not case.evidence.pasted or mounts or fields.items(pod, "spec", "volumes"):
        return {}
    paths = _PATH.findall(known_error.match.string[:2000])
    scratch = any(map(_SCRATCH.match, paths))
    is_persistent = not scratch and (_is_stateful(pod) or any(map(_DATA.match, paths)))
    if known_error.error.name == "DiskFull" and is_persistent:
        return {"remedy": _EXPAND_REMEDY, "avoid": _AVOID_DELETING}
    if known_error.error.name == "FileSystemReadOnly" and scratch:
        return {"remedy": _EMPTY_DIR_REMEDY}
    return {}


def _is_stateful(pod: Object) -> bool:
    owner = find_controller(pod)
    return owner.kind == "StatefulSet" if owner is not None else _ORDINAL_NAME.fullmatch(fields.name(pod)) is not None
