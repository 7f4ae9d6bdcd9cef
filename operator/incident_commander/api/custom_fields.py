"""The fields and annotations of custom resources that an administrator allows SetField to write."""

import json
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

PATCH_RESULT_UNKNOWN = "PatchResultUnknown"
"""The reason of an attempt whose SetField patch may or may not have arrived."""
_ANNOTATION = r"(?!incidentcommander\.io/)([a-z0-9][a-z0-9.-]*/)?[A-Za-z0-9][A-Za-z0-9_.-]*"
KEY_PATTERNS = {"field": r"/spec(/[A-Za-z_][A-Za-z0-9_.-]*){1,8}", "annotation": _ANNOTATION, "trigger": _ANNOTATION}
"""The parameters that select what SetField writes. The chart has a list for each."""
_RESOURCE = r"[a-z0-9]+(\.[a-z0-9-]+){2,}"
_RESERVED = (
    r".*\.(k8s\.io|kubernetes\.io|incidentcommander\.io|toolkit\.fluxcd\.io|authorization\.openshift\.io)"
    r"|(applications|applicationsets|appprojects|rollouts)\.argoproj\.io"
)


@dataclass(frozen=True, slots=True)
class CustomFields:
    """The chart value ``customResourceFields``."""

    entries: frozenset[tuple[str, str, str]] = frozenset()
    """Each entry is a resource (``plural.group``), a parameter of ``KEY_PATTERNS`` and a path or annotation name."""

    def has_kind(self, ref: TargetRef) -> bool:
        """Return True if any entry is for the object's kind."""
        return any(resource == name_resource(ref) for resource, _, _ in self.entries)

    def explain_unlisted(self, ref: TargetRef, parameters: Mapping[str, str]) -> str:
        """Return why a SetField step is not allowed, or an empty string."""
        resource = name_resource(ref)
        for selector in KEY_PATTERNS:
            if selector in parameters and (resource, selector, parameters[selector]) not in self.entries:
                return (
                    f"{parameters[selector]} of {ref} may not be set: an administrator must list it under "
                    f"{selector}s of {resource} in the chart value customResourceFields"
                )
        return ""


def name_resource(ref: TargetRef) -> str:
    """Return ``plural.group`` for an object of a kind that can be listed, otherwise an empty string."""
    kind = kinds.custom_kind(ref.api_version, ref.kind)
    return kind.resource if kind is not None and _is_listable(kind.resource) else ""


def assume_listed(steps: Iterable[tuple[TargetRef, Mapping[str, str]]]) -> CustomFields:
    """Return a list that allows these targets and parameters, for a preview by a client without the chart's values."""
    entries = ((name_resource(ref), name, key) for ref, parameters in steps for name, key in parameters.items())
    return CustomFields(frozenset(entry for entry in entries if entry[0] and entry[1] in KEY_PATTERNS))


def parse_custom_fields(text: str) -> CustomFields:
    """Parse the chart value from JSON. Raises ``ValueError``."""
    resources, entries = json.loads(text or "{}"), set()
    if not isinstance(resources, dict) or not all(isinstance(lists, dict) for lists in resources.values()):
        raise ValueError('expected JSON such as {"clusters.postgresql.cnpg.io": {"fields": ["/spec/instances"]}}')
    for resource, lists in resources.items():
        if not _is_listable(resource):
            raise ValueError(f"{resource} cannot be listed; name a third-party custom resource as plural.group")
        for name, keys in lists.items():
            selector = name.removesuffix("s")
            if selector not in KEY_PATTERNS or not isinstance(keys, list):
                raise ValueError(f"{resource}: {name}: expected a list named fields, annotations or triggers")
            for key in keys:
                if not isinstance(key, str) or not re.fullmatch(KEY_PATTERNS[selector], key):
                    raise ValueError(f"{resource}: {name}: {key!r} must match {KEY_PATTERNS[selector]}")
                entries.add((resource, selector, key))
    return CustomFields(frozenset(entries))


def _is_listable(resource: str) -> bool:
    return bool(re.fullmatch(_RESOURCE, resource)) and not re.fullmatch(_RESERVED, resource)


NO_CUSTOM_FIELDS = CustomFields()
