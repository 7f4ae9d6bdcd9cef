"""Which ConfigMaps and Secrets a pod reads, and whether it notices a change of theirs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.evidence import fields
from incident_commander.evidence.owners import Objects
from incident_commander.evidence.pods import all_containers
from incident_commander.ports import Object

Source = tuple[Kind, str]
"""ConfigMap or Secret, and its name."""


_FIELDS = (("secret", kinds.SECRET), ("configMap", kinds.CONFIG_MAP))


@dataclass(frozen=True, slots=True)
class Use:
    """One place at which a pod names a ConfigMap or a Secret."""

    kind: Kind
    name: str
    path: str
    """Of the name, from the container or the volume."""
    reference: Object
    """Where the name stands, with ``key``, ``items`` and ``optional``."""
    variable: str = ""
    """The name of the variable, or what those of ``envFrom`` begin with."""

    @property
    def needed(self) -> bool:
        """Whether the pod does not start without it."""
        return not fields.flag(self.reference, "optional")


def of_environment(container: Mapping[str, Any]) -> Iterator[Use]:
    """In the order in which they are read: ``envFrom``, then ``env``."""
    for n, source in enumerate(fields.items(container, "envFrom")):
        yield from _uses(source, f"envFrom[{n}].", "Ref", fields.text(source, "prefix"))
    for n, one in enumerate(fields.items(container, "env")):
        if taken := fields.mapping(one, "valueFrom"):
            yield from _uses(taken, f"env[{n}].valueFrom.", "KeyRef", fields.text(one, "name"))


def of_volume(volume: Mapping[str, Any]) -> Iterator[Use]:
    """What its files are made of."""
    yield from _uses(volume, "")
    for n, source in enumerate(fields.items(volume, "projected", "sources")):
        yield from _uses(source, f"projected.sources[{n}].")


def _uses(holder: Mapping[str, Any], path: str, ending: str = "", variable: str = "") -> Iterator[Use]:
    for field, kind in _FIELDS:
        reference = fields.mapping(holder, field + ending)
        key = "secretName" if "secretName" in reference else "name"
        if name := fields.text(reference, key):
            yield Use(kind, name, f"{path}{field}{ending}.{key}", reference, variable)


def read_by(spec: Mapping[str, Any]) -> dict[Source, bool]:
    """By a pod's spec; True for what is read only when a container starts: as environment, or as ``subPath``.

    Source: https://kubernetes.io/docs/concepts/configuration/configmap/#mounted-configmaps-are-updated-automatically
    """
    containers = all_containers(spec)
    parts = {fields.text(m, "name") for c in containers for m in fields.items(c, "volumeMounts") if _is_sub_path(m)}
    found: dict[Source, bool] = {}
    for volume in fields.items(spec, "volumes"):
        for use in of_volume(volume):
            found[use.kind, use.name] = found.get((use.kind, use.name), False) or fields.text(volume, "name") in parts
    return found | {(use.kind, use.name): True for container in containers for use in of_environment(container)}


def pod_spec(obj: Object) -> dict[str, Any]:
    """Return the pod spec of a pod, a workload or a CronJob."""
    holder = fields.mapping(obj, "spec", "jobTemplate") or obj
    return fields.mapping(fields.mapping(holder, "spec", "template") or holder, "spec")


def keys_read(spec: Mapping[str, Any], source: Source) -> set[str] | None:
    """Return the keys of the source that a pod spec reads, or None if it reads all of them."""
    uses = [use for volume in fields.items(spec, "volumes") for use in of_volume(volume)]
    uses += [use for container in all_containers(spec) for use in of_environment(container)]
    references = [use.reference for use in uses if (use.kind, use.name) == source]
    keys = {fields.text(item, "key") for ref in references for item in fields.items(ref, "items") or [ref]}
    return None if "" in keys else keys


def is_updated_in_place(spec: Mapping[str, Any], source: Source) -> bool:
    """Return True if the kubelet updates the source's files in a running pod: it is mounted without ``subPath``."""
    mounts = (mount for container in all_containers(spec) for mount in fields.items(container, "volumeMounts"))
    whole = {fields.text(mount, "name") for mount in mounts if not _is_sub_path(mount)}
    volumes = (volume for volume in fields.items(spec, "volumes") if fields.text(volume, "name") in whole)
    return any((use.kind, use.name) == source for volume in volumes for use in of_volume(volume))


def _is_sub_path(mount: Mapping[str, Any]) -> bool:
    return bool(mount.get("subPath") or mount.get("subPathExpr"))


def readers(config_map: Object, objects: Objects) -> list[Object]:
    """The workloads among the given objects whose pods read the ConfigMap."""
    source = (kinds.CONFIG_MAP, fields.name(config_map))
    return [
        kind.body(**workload)
        for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET)
        for workload in objects.get(kind.resource, ())
        if fields.namespace(workload) == fields.namespace(config_map)
        and source in read_by(fields.mapping(workload, "spec", "template", "spec"))
    ]
