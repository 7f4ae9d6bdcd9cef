"""Identifies the rendered fields that hold a fault, and decides whether a newer revision still has it. Pure.

IDs reveal neither names nor values, because they are stored outside the workload's namespace.
"""

import hashlib
import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._facts.kube.mounts import get_sources, keys_read, pod_spec
from incident_commander._fixes.gitops.build import Rendering
from incident_commander._fixes.gitops.documents import Keys
from incident_commander._fixes.gitops.fix_forward import INPUTS_BY_CAUSE, POD_INPUTS, SETTINGS_BY_CAUSE
from incident_commander._fixes.gitops.manifests import Manifests
from incident_commander._fixes.gitops.objects import (
    Fields,
    Identity,
    has_value,
    identify,
    is_metadata,
    list_differences,
    strip_hash,
)
from incident_commander._fixes.gitops.scalars import FieldChange, flatten_object, list_field_changes
from incident_commander.api.incident import StepRecord
from incident_commander.api.plan import Step

RENDERED, PLANNED = "r:", "p:"
"""The prefixes of IDs from a rendered edit and from a plan alone. IDs of values that were matched by name have none."""
_MAX_FIELDS = 64
_CONFIG = "config"


def identify_faults(steps: Sequence[tuple[Step, Object]]) -> list[str]:
    """Return the IDs of the fields that the steps change, for a pause that has no repository change."""
    ids = {
        PLANNED + identify_field(identify(obj), change.keys)
        for step, obj in steps
        for change in _select_essential(list_field_changes(step, obj))
    }
    return sorted(ids)[:_MAX_FIELDS]


def has_faulty_value(step: StepRecord, live: Object) -> bool:
    """Return True if the object has any value that the step replaces. A new image stands for its whole release."""
    changes, values = _select_essential(list_field_changes(step, live)), flatten_object(live)
    images = [change for change in changes if change.keys[-1] == "image"]
    return any(has_value(values, change.keys, change.old) for change in images or changes)


def identify_field(target: Identity, keys: Keys) -> str:
    """Return a field's ID without a prefix."""
    return hashlib.sha256(repr((str(target), keys)).encode()).hexdigest()[:12]


def _select_essential(changes: list[FieldChange]) -> list[FieldChange]:
    """Leave out version labels and checksums, which only accompany the value that matters."""
    return [c for c in changes if not is_metadata(c.keys) and not _only_spells_default(c)] or changes


def _only_spells_default(change: FieldChange) -> bool:
    is_default = has_value({}, change.keys, change.old) and has_value({}, change.keys, change.new)
    return is_default and change.keys[-1] != "imagePullPolicy"


@dataclass(frozen=True, slots=True)
class Comparison:
    """An object in the faulty build and in a newer one. ``Manifests.compare`` must have seen both."""

    manifests: Manifests
    obj: Object
    faulty: Rendering
    newer: Rendering

    def list_changes(self) -> list[FieldChange]:
        """Return the changes to the object and to the configuration that its pods read."""
        old, new = self._describe(self.faulty), self._describe(self.newer)
        # Renaming a container or ConfigMap moves its values without changing them.
        scopes = {_find_scope(keys) for keys in new}
        moved = [(keys[len(_find_scope(keys)) :], new[keys]) for keys in new.keys() - old.keys()]
        return [
            change
            for change in list_differences(old, new)
            if (scope := _find_scope(change.keys)) in scopes or (change.keys[len(scope) :], change.old) not in moved
            if not _only_spells_default(change)
        ]

    def identify_fix(self, planned: Collection[Keys]) -> list[str]:
        """Return the IDs of the faulty fields, given that the newer build is the fix."""
        scopes = {keys[:2] for keys in planned}
        changes = [change for change in self.list_changes() if change.keys[:2] in scopes or change.keys[0] == _CONFIG]
        return [RENDERED + name for name in sorted(self._identify(_select_essential(changes)))][:_MAX_FIELDS]

    def list_fixed(self, faults: Collection[str], cause: str) -> set[str]:
        """Return the faults that the newer build no longer has. A new image stands for its whole release."""
        target, changes = identify(self.obj), self.list_changes()
        old, new = (flatten_object(build.find(target)) for build in (self.faulty, self.newer))
        images = [keys for keys in old if keys[-1] == "image" and self._is_fault(keys, faults)]
        has_new_images = images and {change.keys for change in changes}.issuperset(images)
        if has_new_images or self.changes_setting(faults, SETTINGS_BY_CAUSE.get(cause, "")):
            return set(faults)
        fixed = {RENDERED + name for name in self._identify(changes)}
        # The plan does not show which part of a file or of a hash's input is faulty, so these must match the patch.
        live = flatten_object(self.obj)
        simple = {c.keys for c in changes if not is_metadata(c.keys) and "\n" not in str(c.old)}
        for keys in old | new:
            if keys in simple or (has_value(new, keys, live.get(keys)) and not has_value(old, keys, live.get(keys))):
                fixed.add(PLANNED + identify_field(target, keys))
        return fixed.intersection(faults)

    def may_fix(self, faults: Collection[str], cause: str) -> bool:
        """Return True if the newer build changes a fault, or what the faulty container runs or reads."""
        return bool(self.list_fixed(faults, cause)) or self.changes_setting(
            faults, INPUTS_BY_CAUSE.get(cause, POD_INPUTS)
        )

    def changes_setting(self, faults: Collection[str], pattern: str) -> bool:
        """Return True if a setting with a matching name changed in the pod or in a faulty container."""
        keys = [keys for keys in self._describe(self.faulty) | flatten_object(self.obj) if len(_find_scope(keys)) > 3]
        scopes = {_find_scope(at) for at in keys if self._is_fault(at, faults)}
        scopes = scopes or {next((_find_scope(at) for at in keys if "containers" in at), ())}
        return bool(pattern) and any(
            re.fullmatch(pattern, str(key).lower())
            for at in (change.keys for change in self.list_changes())
            if (at[0] == _CONFIG or _find_scope(at) in (*scopes, ())) and not is_metadata(at) and "requests" not in at
            for key in (at[:1] if at[0] == _CONFIG else at[len(_find_scope(at)) :][: 1 if "env" in at else None])
        )

    def _is_fault(self, keys: Keys, faults: Collection[str]) -> bool:
        return any(prefix + identify_field(identify(self.obj), keys) in faults for prefix in (RENDERED, PLANNED))

    def _identify(self, changes: Sequence[FieldChange]) -> set[str]:
        """Return an ID per field, and per line that it lost, so that editing a file's other lines is no fix."""
        keys = [change.keys for change in changes]
        for change in (change for change in changes if "\n" in str(change.old)):
            before, after = ([line.strip() for line in str(text).splitlines()] for text in (change.old, change.new))
            keys += [(*change.keys, number) for number, line in enumerate(before) if line and line not in after]
        return {identify_field(identify(self.obj), at) for at in keys}

    def _describe(self, build: Rendering) -> Fields:
        """Return the object's fields, with configuration in place of its hashes, and each argument list as lines."""
        target = identify(self.obj)
        obj = build.find(target)
        described: Fields = {}
        for keys, value in flatten_object(obj).items():
            if self.manifests.is_random(target, keys):
                continue
            if keys[-2:-1] in (("args",), ("command",)):
                described[keys[:-1]] = f"{described.get(keys[:-1], '')}{value}\n"
            else:
                described[keys] = strip_hash(str(value)) if keys[-1] in ("name", "secretName") else value
        for kind, name in get_sources(obj):
            config, read = Identity(kind.kind, target.namespace, name), keys_read(pod_spec(obj), (kind, name))
            for keys, value in flatten_object(build.objects.get(config)).items():
                is_read = keys[0] in ("data", "stringData", "binaryData") and (read is None or keys[-1] in read)
                if is_read and not self.manifests.is_random(config, keys):
                    described[_CONFIG, kind.kind, strip_hash(name), keys[-1]] = value
        return described


def _find_scope(keys: Keys) -> Keys:
    """Return the keys of the container or configuration object that has the field, if any."""
    if keys[0] == _CONFIG:
        return keys[:3]
    return next((keys[: index + 2] for index, key in enumerate(keys) if key in ("containers", "initContainers")), ())
