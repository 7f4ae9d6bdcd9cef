"""Finds what a restored definition would change beyond the plan. Pure."""

import re
from collections import Counter
from collections.abc import Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.effective import (
    GENERATED,
    MANIFEST,
    OPAQUE,
    Field,
    flatten,
    is_chart_version,
    list_changes,
)
from incident_commander._fixes.gitops.layers import Layer
from incident_commander._fixes.gitops.scalars import FieldChange

PIN_WARNING = "This restores an earlier chart or artifact version, which can also change or remove its other objects."

_PIN = re.compile(r"(.*/)?(targetRevision|chart/spec/version|ref/\w+|Chart\.yaml/dependencies/[^/]+/version)")
_PATCH_ENTRY = re.compile(r"(.*/)?patches\w*(/path|/patch|/target/\w+)?")
_RELEASE_METADATA = re.compile(r"metadata/(labels/.*(version|chart)|annotations/kubernetes\.io/change-cause)")
_HASHED_NAME = re.compile(r".*-[a-z0-9]{10}")


def exceeds_plan(
    obj: Object, current: Sequence[Layer], restored: Sequence[Layer], changes: Sequence[FieldChange]
) -> bool:
    """Return True unless the step's changes account for every difference, and there is one."""
    old, new = flatten(obj, current), flatten(obj, restored)
    differences = [field for field in list_changes(obj, current, restored) if not _is_incidental(field)]
    if differences and all(map(is_version_pin, differences)):
        return _was_edited_directly(obj)  # A version hides its values, so only drift can rule it out.
    return not differences or not all(
        any(_explains(change, field, old.get(field), new.get(field)) for change in changes) for field in differences
    )


def is_version_pin(field: Field) -> bool:
    """Return True for the version of a chart or artifact that is not in the repository."""
    return field[0] == OPAQUE and bool(_PIN.fullmatch(_join(field)))


def _is_incidental(field: Field) -> bool:
    """Return True for a release's label, or the entry of a patch whose own fields are compared."""
    pattern = {MANIFEST: _RELEASE_METADATA, OPAQUE: _PATCH_ENTRY}.get(field[0])
    return is_chart_version(field) or bool(pattern and pattern.fullmatch(_join(field)))


def _explains(change: FieldChange, field: Field, old: object, new: object) -> bool:
    kind, keys = field
    if kind == MANIFEST:
        return keys[:2] == change.keys[:2]
    if kind == GENERATED:
        return change.keys[-1] == "name" and bool(_HASHED_NAME.fullmatch(str(change.old or change.new)))
    if isinstance(change.old, dict) or isinstance(change.new, dict):  # The plan withholds the value.
        return change.keys[-2 if change.keys[-1] == "value" else -1] in keys
    # Without rendering, the evidence is that the input loses and gains the same words as the live field.
    before, after, live, planned = map(_count_words, (old, new, change.old, change.new))
    return before != after and before - after <= live - planned and after - before <= planned - live


def _count_words(value: object) -> Counter[str]:
    if isinstance(value, tuple):
        return sum(map(_count_words, value), Counter())
    return Counter(re.findall(r"v?([\w.]+)", "" if value is None else str(value).lower()))


def _was_edited_directly(obj: Object) -> bool:
    return any(
        fields.text(entry, "manager").startswith("kubectl")
        and any(fields.mapping(entry, "fieldsV1", *at) for at in (("f:spec", "f:template", "f:spec"), ("f:data",)))
        for entry in fields.items(obj, "metadata", "managedFields")
    )


def _join(field: Field) -> str:
    return "/".join(map(str, field[1]))
