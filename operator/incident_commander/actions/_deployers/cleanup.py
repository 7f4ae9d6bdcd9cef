"""Compute the patch that removes the fields which a client-side deployment would keep after a write. Pure.

Helm 3 and ``kubectl apply`` delete only what their previous manifest had. They therefore keep a field that a write
added, and a changed field that the manifest leaves to its default.
"""

from __future__ import annotations

import enum
from dataclasses import dataclass, field
from typing import Any

from incident_commander.actions._patch.defaults import apply_defaults
from incident_commander.actions._patch.merge import find_merge_key
from incident_commander.actions.fields import same
from incident_commander.actions.handover import OPERATIONAL_KEYS
from incident_commander.actions.withheld import is_reference
from incident_commander.evidence.redaction.settings import mask_field
from incident_commander.ports import Object

_MAPS = ("/annotations", "/labels", "/data", "/nodeSelector", "/resources", "/limits", "/requests")
"""Maps that are valid without any member."""
_HANDLERS = ("Probe", "/postStart", "/preStop")
_ALTERNATIVES = (*_HANDLERS, "/env", "/valueFrom", "/volumes", "/strategy", "/updateStrategy")
"""Structures in which an added member replaces a removed one, such as a probe's handler."""


class Manifest(enum.Enum):
    """Stands in for a manifest that cannot be read. Helm stores its manifests in Secrets."""

    UNKNOWN = enum.auto()
    """Assumed to declare every value that differs from the API server's default."""


@dataclass(slots=True)
class Cleanup:
    """Builds a patch, and collects the labels of the leftover fields in ``labels``."""

    is_strategic: bool
    labels: list[str] = field(default_factory=list)
    _removed_volumes: set[object] = field(default_factory=set)

    def build_patch(self, old: Object, new: Object, declared: Any, path: str, label: str = "") -> Object:
        """Return the patch for one structure. ``declared`` is its part of the manifest; the root path is ``/KIND``."""
        patch: Object = {}
        keys = (key for key in new if not key.startswith(OPERATIONAL_KEYS))
        for key in sorted(keys, key=lambda key: (key != "volumes", key)):  # Mounts depend on the volumes' result.
            below, name, was, now = f"{path}/{key}", f"{label}.{key}" if label else key, old.get(key), new[key]
            wanted = declared.get(key) if isinstance(declared, dict) else declared
            if same(below, was, now):
                continue
            if self.is_strategic and isinstance(now, list) and (merge_key := find_merge_key(below)):
                if items := self._build_items(was or [], now, wanted, below, name, merge_key):
                    patch[key] = items
            elif isinstance(now, dict) and not is_reference(now) and (was is not None or below.endswith(_MAPS)):
                if members := self.build_patch(was or {}, now, wanted, below, name):
                    # A probe is invalid without a handler, so it is removed whole if the old one may not be shown.
                    has_lost_handler = below.endswith(_HANDLERS) and not _list_handlers(now | members)
                    patch[key] = None if has_lost_handler else members
            elif self._is_kept(old, new, key, wanted, path):
                self.labels.append(name)
                patch[key] = None if _has_default(old, key, path) else was
        if path.endswith(_ALTERNATIVES) and any(key not in old for key in patch):
            patch |= {key: value for key, value in old.items() if key not in new and _may_show(old, key, path)}
        if path.endswith("/volumeMounts") and new.get("name") in self._removed_volumes:
            patch["name"] = old.get("name")
        return patch

    def _is_kept(self, old: Object, new: Object, key: str, declared: Any, path: str) -> bool:
        """Return True if the manifest does not set a changed value, and the value is not simply the default."""
        is_omitted = _has_default(old, key, path) if declared is Manifest.UNKNOWN else declared is None
        return is_omitted and not _has_default(new, key, path)

    def _build_items(
        self, old: list[Object], new: list[Object], declared: Any, path: str, label: str, key: str
    ) -> list[Object]:
        """Return the strategic merge patch for a list whose items are identified by ``key``."""
        before, after = ({item.get(key): item for item in side} for side in (old, new))
        wanted = {item.get(key): item for item in declared} if isinstance(declared, list) else {}
        # A declared mount cannot outlive its volume, so it is removed too.
        orphans = [name for name in after if key == "mountPath" and after[name].get("name") in self._removed_volumes]
        added = [name for name in after if name not in before and (name not in wanted or name in orphans)]
        self._removed_volumes.update(added if path.endswith("/volumes") else ())
        self.labels += [f"{label}[{name}]" for name in added]
        if len(before) < len(old) or len(after) < len(new):  # A port for TCP and UDP has the same key twice.
            return [*old, {"$patch": "replace"}] if added else []
        patch = [{key: name, "$patch": "delete"} for name in added]
        if added and path.endswith(("/ports", "/volumes")):  # Other fields refer to the items that were replaced.
            patch += [item for name, item in before.items() if name not in after]
        for name in (name for name in after if name in before):
            item = declared if declared is Manifest.UNKNOWN else wanted.get(name)
            if members := self.build_patch(before[name], after[name], item, path, f"{label}[{name}]"):
                patch.append({key: name, **members})
        return patch


def _list_handlers(probe: Object) -> list[str]:
    return [key for key in ("exec", "grpc", "httpGet", "sleep", "tcpSocket") if probe.get(key) is not None]


def _may_show(parent: Object, key: str, path: str) -> bool:
    """Return False for a value that plans withhold. The path gets a last element, as an item of a list has."""
    return bool(mask_field([*path.split("/")[2:], ""], parent)[key] == parent[key])


def _has_default(parent: Object, key: str, path: str) -> bool:
    """Return True if omitting a member gives the same object."""
    defaulted = apply_defaults({name: value for name, value in parent.items() if name != key}, path)
    return same(f"{path}/{key}", parent.get(key), defaulted.get(key))
