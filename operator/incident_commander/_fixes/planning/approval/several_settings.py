"""Find a revert that takes back several of an application's settings, of which one may be wanted. Pure."""

import re
from collections.abc import Iterator
from itertools import dropwhile

from incident_commander._core.ports import Object
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._facts.kube.pods import all_containers
from incident_commander._facts.workloads.job_runs import list_images
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.sensitive_edits import iter_edited_settings
from incident_commander._fixes.planning.approval.writes import Write, list_writes, read_template
from incident_commander._fixes.planning.config_values import ValueChange

_ROLLOUT_MARKER = re.compile(r"(?:^|_)(?:checksum|hash|revision|sha)$", re.IGNORECASE)
"""A variable that only makes the pods restart, or names the commit."""
_MAX_NAMES = 3


def explain_several_settings(derivation: Derivation) -> str | None:
    """Name the reverted settings. A new image's settings belong to it, and pods that all still serve lose nothing."""
    reverts = [w for w in list_writes(derivation.plan, derivation.situations) if w.source and w.before and w.after]
    if any(list_images(write.after or {}) != list_images(write.before or {}) for write in reverts):
        return None
    if derivation.has_all_old_pods():
        return None
    names = sorted({change.key for write in reverts for change in _iter_settings(write)})
    if len(names) < 2:
        return None
    return (
        f"the plan reverts {format_names(names, _MAX_NAMES)} together, "
        "although one of these settings may be needed and unrelated to the failure"
    )


def _iter_settings(write: Write) -> Iterator[ValueChange]:
    changes = iter_edited_settings(_read_settings(write.after), _read_settings(write.before))
    return (change for change in changes if not _ROLLOUT_MARKER.search(change.key))


def _read_settings(obj: Object | None) -> Object:
    """Return a ConfigMap's data, or each container's variables and options. A reference counts as one value."""
    containers = {
        fields.text(container, "name"): {
            "env": {
                fields.text(variable, "name"): str(variable.get("valueFrom") or variable.get("value", ""))
                for variable in fields.items(container, "env")
            },
            "args": _list_options(container),
        }
        for container in all_containers(pod_spec(read_template(obj)))
    }
    return {"data": fields.mapping(obj, "data"), "pod": containers}


def _list_options(container: Object) -> list[str]:
    """Return the command line from its first option."""
    words = [*fields.get_strings(container, "command"), *fields.get_strings(container, "args")]
    return list(dropwhile(lambda word: not word.startswith("-"), words))
