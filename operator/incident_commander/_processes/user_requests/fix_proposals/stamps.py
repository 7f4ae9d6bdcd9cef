"""Keep the labels and annotations that every release rewrites out of a proposed fix. Pure.

A version label changes no behaviour. A checksum annotation only starts a rollout, and cannot be stored: it may be the
digest of a Secret, against which every reader of the fix could test guesses.
"""

import re
from collections.abc import Callable

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import CHECKSUM_ANNOTATION
from incident_commander._facts.redaction.settings import find_opaque_tokens

_Path = tuple[str, ...]
_CHART = "helm.sh/chart"
_VERSION_KEYS = (_CHART, "chart", "app.kubernetes.io/version", "controller-gen.kubebuilder.io/version")
_DIGEST = re.compile("[0-9a-f]{32,}")


def is_version(path: _Path, value: str) -> bool:
    """Return True for a record of a release's version. Selectors may use a pod template's other version labels."""
    is_own = len(path) == 3 and path[0] == "metadata" and (path[2] in _VERSION_KEYS or value.startswith("kustomize-v"))
    return is_own or path[-3:] == ("metadata", "labels", _CHART)


def is_checksum(path: _Path, value: str) -> bool:
    """Return True for a digest among a pod template's annotations."""
    if path[-4:-1] != ("template", "metadata", "annotations"):
        return False
    return bool(_DIGEST.fullmatch(value) or (CHECKSUM_ANNOTATION.search(path[-1]) and find_opaque_tokens(value)))


def keep_live_stamps(
    document: Object, live: Object, is_stamp: Callable[[_Path, str], bool], path: _Path = ()
) -> tuple[Object, list[str]]:
    """Return a manifest or patch with the live value, or none, for each changed stamp, and those stamps' keys."""
    result, keys = dict(document), []
    for key, value in document.items():
        if isinstance(value, dict):
            result[key], nested = keep_live_stamps(value, fields.mapping(live, key), is_stamp, (*path, key))
            keys += nested
        elif isinstance(value, str) and value != live.get(key) and is_stamp((*path, key), value):
            keys.append(key)
            del result[key]
            result |= {key: live[key]} if key in live else {}
    return result, keys
