"""Detect a volume mount that hides files of the container image."""

import re
from datetime import timedelta
from typing import NamedTuple

from incident_agents._diagnosis.case import Case, find_claim
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander.api import kinds

_MISSING_EXECUTABLE = re.compile(r'exec: "(?P<path>/[^"\s]{1,200})": (?:stat [^:]{1,200}: )?no such file')
_NOT_FOUND = r"no such file|not found|cannot find|can't open|does not exist|missing"
_ERROR_THEN_PATH = re.compile(rf"(?:{_NOT_FOUND}).{{0,120}}?(?P<path>/[\w./-]{{2,200}})", re.IGNORECASE)
_PATH_THEN_ERROR = re.compile(rf"(?P<path>/[\w./-]{{2,200}})[^/]{{0,20}}(?:{_NOT_FOUND})", re.IGNORECASE)
_MAX_EMPTY_CLAIM_AGE = timedelta(days=1)
"""A PVC younger than this is assumed to have started empty."""


class ShadowingMount(NamedTuple):
    """A summary suffix and a remedy for a mount that hides files. Both are empty if nothing is hidden."""

    description: str = ""
    remedy: str = ""

    def advice(self, *, now: bool) -> dict[str, str]:
        """Return the advice as the ``remedy`` fact if ``now`` is set, otherwise as the permanent fix (``lasting``)."""
        return {"remedy" if now else "lasting": self.remedy} if self.remedy else {}


def find_shadowing_mount(
    case: Case, pod: Object, container: pods.Container, kubelet_message: str, log_line: str, *, new: bool
) -> ShadowingMount:
    """Find the volume mount that hides a file reported as missing.

    ``kubelet_message`` is the kubelet's message and ``log_line`` the container's last log line. Unless the mount is
    ``new`` or hides the executable, the volume must have started empty.
    """
    executable = _MISSING_EXECUTABLE.search(kubelet_message)
    match = executable or _ERROR_THEN_PATH.search(log_line) or (None if new else _PATH_THEN_ERROR.search(log_line))
    for mount in fields.items(container.spec, "volumeMounts") if match is not None else ():
        mount_path, volume = fields.text(mount, "mountPath").rstrip("/"), fields.text(mount, "name")
        if (
            match is None
            or not mount_path
            or not match["path"].startswith(f"{mount_path}/")
            or fields.text(mount, "subPath")
        ):
            continue
        if executable is not None or new:
            return ShadowingMount(
                f"; volume {volume} is mounted over {mount_path} and hides the application's files",
                f"Mount volume {volume} at another path, or mount a single file with subPath.",
            )
        if _is_initially_empty(case, pod, volume):
            return ShadowingMount(
                f"; the empty volume {volume} is mounted over {mount_path} and hides the image's files",
                f"Copy {mount_path} into volume {volume} with an initContainer that uses the same image, or mount "
                "the volume at another path.",
            )
    return ShadowingMount()


def _is_initially_empty(case: Case, pod: Object, volume: str) -> bool:
    """Return True if the volume is an emptyDir or a recently created PVC."""
    if any(entry.get("name") == volume and "emptyDir" in entry for entry in fields.items(pod, "spec", "volumes")):
        return True
    claim = case.find(kinds.PERSISTENT_VOLUME_CLAIM, fields.namespace(pod), find_claim(pod, volume))
    created_at = fields.created(claim) if claim is not None else None
    return created_at is not None and case.now - created_at < _MAX_EMPTY_CLAIM_AGE
