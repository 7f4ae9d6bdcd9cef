"""Decide whether an object that is missing from the evidence really does not exist."""

from collections.abc import Iterator
from typing import Any

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import iter_env_references, iter_volume_references
from incident_commander._facts.kube.pods import all_containers
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.kinds import Kind

BUILT_IN_CONFIG_MAPS = frozenset({"kube-root-ca.crt", "openshift-service-ca.crt"})
"""Created in every namespace, but often omitted from recorded evidence."""


def is_fully_listed(evidence: Evidence, kind: Kind, namespace: str | None = None) -> bool:
    """Return True if the evidence contains every object of the kind in the namespace.

    ``Evidence.was_collected`` is weaker: it is also true for a single pasted object or a truncated list.
    """
    if (
        not evidence.was_collected(kind)
        or kind.resource in evidence.partial
        or evidence.is_outside_dump(kind, namespace)
    ):
        return False
    if not kind.namespaced or namespace is None:
        return True
    if evidence.pasted and (
        objects := evidence.list_objects(kind)
    ):  # each pasted command may cover a different namespace
        return any(fields.namespace(obj) == namespace for obj in objects)
    return evidence.namespace in (None, namespace)


def is_known_absent(evidence: Evidence, kind: Kind, namespace: str, name: str) -> bool:
    """Return True if the object is known not to exist."""
    return is_fully_listed(evidence, kind, namespace) and evidence.find(kind, namespace, name) is None


def iter_missing_sources(evidence: Evidence, namespace: str, spec: dict[str, Any]) -> Iterator[tuple[Kind, str]]:
    """Yield the ConfigMaps and Secrets that the pod spec requires and that are known not to exist."""
    uses = [use for volume in fields.items(spec, "volumes") for use in iter_volume_references(volume)]
    for container in all_containers(spec):
        uses += iter_env_references(container)
    for kind, name in dict.fromkeys((use.kind, use.name) for use in uses if use.needed):
        if name not in BUILT_IN_CONFIG_MAPS and is_known_absent(evidence, kind, namespace, name):
            yield kind, name
