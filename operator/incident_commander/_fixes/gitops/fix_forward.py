"""Decides whether a newer definition of a paused object can fix its fault. Pure.

A wrong yes deploys the fault again, while a wrong no only pages. A change with an unknown effect is therefore no fix.
"""

import hashlib
import re
from collections.abc import Collection, Mapping, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import keys_read, pod_spec, read_by
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.gitops.documents import Keys
from incident_commander._fixes.gitops.effective import (
    GENERATED,
    MANIFEST,
    OPAQUE,
    VALUES,
    Field,
    flatten,
    is_chart_version,
    list_changes,
)
from incident_commander._fixes.gitops.layers import Layer, Role, list_chart_keys, normalise_key
from incident_commander._fixes.gitops.scalars import GENERIC_KEYS
from incident_commander._fixes.gitops.templates import Chart
from incident_commander.api.causes import Cause

_MAX_FIELDS = 64
_METADATA = re.compile(r"(?i)metadata|(?!match).*labels|.*annotations")
POD_INPUTS = r"image(tag)?|command|(extra)?(args|env|envvars|envfrom|volumes|volumemounts)|config"
SETTINGS_BY_CAUSE: dict[str, str] = {
    Cause.IMAGE_PULL_UNAUTHORIZED: "imagepullsecrets|serviceaccountname",
    Cause.MEMORY_LIMIT_TOO_LOW: "memory",
    Cause.CPU_THROTTLED: "cpu",
    Cause.PROBE_MISCONFIGURED: ".*probe",
}
"""The setting that a diagnosis found to be wrong, which a rollback may not change."""
INPUTS_BY_CAUSE: dict[str, str] = {
    Cause.IMAGE_NOT_FOUND: "imagepullsecrets",
    Cause.IMAGE_PULL_UNAUTHORIZED: "imagepullsecrets|serviceaccountname",
    Cause.PROBE_MISCONFIGURED: f"{POD_INPUTS}|ports|.*probe",
    Cause.MEMORY_LIMIT_TOO_LOW: f"{POD_INPUTS}|resources",
    Cause.CPU_THROTTLED: f"{POD_INPUTS}|resources",
}
"""The pod settings that can fix a cause even though the faulty value stays."""


def identify_fixed_fields(obj: Object, faulty: Sequence[Layer], fixed: Sequence[Layer]) -> list[str]:
    """Return an ID for each field that a fix changes. IDs reveal no names, because they leave the namespace."""
    changed = list_changes(obj, faulty, fixed)
    # A version label, or the text of an inline patch, only accompanies the value that matters.
    essential = [field for field in changed if not _is_metadata(field) and not is_chart_version(field)]
    known = [field for field in essential if field[0] != OPAQUE]
    faults = known or essential or changed
    lines = _identify_removed_lines(obj, faults, flatten(obj, faulty), flatten(obj, fixed))
    return [*sorted({_identify(obj, field) for field in faults}), *sorted(lines)][:_MAX_FIELDS]


def _identify_removed_lines(
    obj: Object, changed: Sequence[Field], old: Mapping[Field, object], new: Mapping[Field, object]
) -> set[str]:
    """Return an ID for each line that a multi-line value has lost, so that editing its other lines is no fix."""
    removed: set[str] = set()
    for field in changed:
        before, after = _list_lines(old.get(field)), set(_list_lines(new.get(field)))
        numbers = (number for number, line in enumerate(before) if len(before) > 1 and line and line not in after)
        removed |= {_identify(obj, (field[0], (*field[1], number))) for number in numbers}
    return removed


def _list_lines(value: object) -> list[str]:
    text = value[-1] if isinstance(value, tuple) else value  # A generator's value follows its earlier inputs.
    return [line.strip() for line in text.splitlines()] if isinstance(text, str) else []


def changes_fault(obj: Object, faulty: Sequence[Layer], newer: Sequence[Layer], fixed: Collection[str]) -> bool:
    """Return True if the newer definition changes a faulty field, other than by renaming its Helm key."""
    return bool(list_changed_faults(obj, faulty, newer, fixed))


def list_changed_faults(
    obj: Object, faulty: Sequence[Layer], newer: Sequence[Layer], fixed: Collection[str]
) -> set[str]:
    """Return the IDs of the faulty fields that the newer definition changes. A new build stands for its release."""
    changed, old, new = list_known_changes(obj, faulty, newer), flatten(obj, faulty), flatten(obj, newer)
    faults = [field for field in changed if _identify(obj, field) in fixed]
    added = [new[field] for field in changed if field[0] == VALUES and field not in old and field not in faults]
    faults = [field for field in faults if field in new or old[field] not in added]
    identified = {_identify(obj, field) for field in faults} | _identify_removed_lines(obj, faults, old, new)
    images = {_identify(obj, field) for field in old if "image" in field[1][-2:]}.intersection(fixed)
    return set(fixed) if images and images <= identified else identified


def changes_diagnosed_setting(
    obj: Object, faulty: Sequence[Layer], newer: Sequence[Layer], fixed: Collection[str], cause: str
) -> bool:
    """Return True if the newer definition changes the faulty container's setting that the cause names."""
    setting = SETTINGS_BY_CAUSE.get(cause)
    changed = [
        field
        for field in list_known_changes(obj, faulty, newer)
        if setting and "requests" not in field[1] and any(re.fullmatch(setting, str(key).lower()) for key in field[1])
    ]
    return can_fix(obj, faulty, changed, fixed, cause)


def list_known_changes(
    obj: Object, faulty: Sequence[Layer], newer: Sequence[Layer], charts: tuple[Chart, Chart] | None = None
) -> list[Field]:
    """Return the changed fields. Given the chart's two revisions, leave out the values that only moved within it."""
    if {layer.subchart for layer in faulty} != {layer.subchart for layer in newer}:
        return []  # Values that became unreadable, as in a packed subchart, may be unchanged.
    changed = list_changes(obj, faulty, newer)
    if charts is None:
        return changed
    (old, new), before, after = charts, flatten(obj, faulty), flatten(obj, newer)
    # A new switch usually defaults to what the template did before.
    changed = [f for f in changed if f in before or not isinstance(after[f], bool)]
    return [f for f in changed if new.has_more(after.get(f, ""), old) or old.has_more(before.get(f, ""), new)]


def can_fix(obj: Object, faulty: Sequence[Layer], changed: Sequence[Field], fixed: Collection[str], cause: str) -> bool:
    """Return True if the changed fields include what the faulty container runs or reads."""
    if not fields.items(pod_spec(obj), "containers"):
        return False
    scopes = _list_faulty_scopes(obj, faulty, fixed)
    main = set() if scopes else _list_main_keys(obj, faulty)  # A fault such as a chart version names no container.
    for field in changed:
        scope = _find_scope(field, INPUTS_BY_CAUSE.get(cause, POD_INPUTS))
        if scope is not None and (scope in scopes or main.issuperset(map(normalise_key, scope))):
            return True
    return _reads_config(cause) and any(kind == GENERATED for kind, _ in changed)


def can_template_fix(
    obj: Object, faulty: Sequence[Layer], edits: Sequence[Keys], fixed: Collection[str], cause: str
) -> bool:
    """Return True if the first container has the fault, and the edited template fields can fix it."""
    if not edits or not (containers := fields.items(pod_spec(obj), "containers")):
        return False
    name = fields.text(containers[0], "name")
    if len(containers) > 1 and name not in fields.name(obj) and name not in GENERIC_KEYS:
        return False  # A proxy is often listed first, so that it starts before the application.
    main = _list_main_keys(obj, faulty)
    if not all(main.issuperset(map(normalise_key, scope)) for scope in _list_faulty_scopes(obj, faulty, fixed)):
        return False
    scopes = (_find_scope((MANIFEST, keys), INPUTS_BY_CAUSE.get(cause, POD_INPUTS)) for keys in edits)
    return any(scope in ((), ("containers", name)) for scope in scopes)


def list_configs(workload: Object, layers: Sequence[Layer], cause: str) -> list[tuple[Object, set[str] | None]]:
    """Return the ConfigMaps and Secrets that can fix the cause, with the keys that the pods read (None for all)."""
    specs = [pod_spec(x.node.value) for x in layers if x.role is Role.FIELDS and isinstance(x.node.value, dict)]
    return [
        (kind.body(metadata={"namespace": fields.namespace(workload), "name": name}), keys_read(spec, (kind, name)))
        for spec in (specs if _reads_config(cause) else ())
        for kind, name in read_by(spec)
    ]


def changes_data(config: Object, faulty: Sequence[Layer], newer: Sequence[Layer], read: set[str] | None) -> bool:
    """Return True if a ConfigMap or Secret has a new value for a key that the pods read."""
    return any(
        kind == MANIFEST and keys[0] in ("data", "stringData", "binaryData") and (read is None or keys[1] in read)
        for kind, keys in (list_changes(config, faulty, newer) if newer else ())
        if len(keys) > 1
    )


def _list_faulty_scopes(obj: Object, faulty: Sequence[Layer], fixed: Collection[str]) -> set[Keys]:
    """Return the containers or Helm sections that hold the faulty fields."""
    faults = (field for field in flatten(obj, faulty) if _identify(obj, field) in fixed)
    scopes = (_find_scope(field, f"{POD_INPUTS}|resources|.*probe") for field in faults)
    return {scope for scope in scopes if scope is not None}


def _list_main_keys(obj: Object, layers: Sequence[Layer]) -> set[str]:
    """Return the normalised keys under which a manifest or chart configures a workload's first container."""
    first, *sidecars = (normalise_key(fields.text(item, "name")) for item in fields.items(pod_spec(obj), "containers"))
    sections = (normalise_key(layer.subchart[0]) for layer in layers if layer.subchart)
    return {first, *sections, *list_chart_keys(fields.name(obj)), *GENERIC_KEYS}.difference(sidecars)


def _reads_config(cause: str) -> bool:
    return POD_INPUTS in INPUTS_BY_CAUSE.get(cause, POD_INPUTS)


def _is_metadata(field: Field) -> bool:
    return any(_METADATA.fullmatch(str(key)) for key in field[1][:-1])


def _find_scope(field: Field, settings: str) -> Keys | None:
    """Return the container or Helm section of a field (empty for the pod), or None unless it is one of the settings."""
    kind, keys = field
    if kind == MANIFEST and "spec" in keys[1:]:
        keys = keys[len(keys) - keys[::-1].index("spec") :]
        positions = [2 if keys[:1] in (("containers",), ("initContainers",)) else 0]
    elif kind == VALUES and not _is_metadata(field):
        positions = list(range(len(keys)))
    else:
        return None
    matches = (at for at, key in enumerate(keys) if at in positions and re.fullmatch(settings, str(key).lower()))
    return next((keys[:at] for at in matches if keys[-1] != "pullPolicy"), None)


def _identify(obj: Object, field: Field) -> str:
    kind, keys = field
    if keys[-2:-1] == ("image",) and keys[-1] in ("registry", "repository", "tag", "digest"):
        keys = keys[:-1]
    return hashlib.sha256(repr((reference(obj), kind, keys)).encode()).hexdigest()[:12]
