"""Find the ConfigMaps and Secrets that a pod reads, and whether updates reach it without a restart."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.cache import cached_per_version
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.pods import all_containers
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

Source = tuple[Kind, str]
"""ConfigMap or Secret, and its name."""


_FIELDS = (("secret", kinds.SECRET), ("configMap", kinds.CONFIG_MAP))


@dataclass(frozen=True, slots=True)
class Use:
    """A reference from a pod to a ConfigMap or Secret."""

    kind: Kind
    name: str
    path: str
    """Field path of the name, relative to the container or volume."""
    reference: Object
    """The reference object, including ``key``, ``items`` and ``optional``."""
    variable: str = ""
    """The environment variable's name, or the ``envFrom`` prefix."""

    @property
    def needed(self) -> bool:
        """Whether the reference is required for the pod to start."""
        return not fields.flag(self.reference, "optional")


def iter_env_references(container: Mapping[str, Any]) -> Iterator[Use]:
    """Yield a container's ConfigMap and Secret references in evaluation order: ``envFrom``, then ``env``."""
    for n, source in enumerate(fields.items(container, "envFrom")):
        yield from _find_references(source, f"envFrom[{n}].", "Ref", fields.text(source, "prefix"))
    for n, variable in enumerate(fields.items(container, "env")):
        if value_from := fields.mapping(variable, "valueFrom"):
            yield from _find_references(value_from, f"env[{n}].valueFrom.", "KeyRef", fields.text(variable, "name"))


def iter_volume_references(volume: Mapping[str, Any]) -> Iterator[Use]:
    """Yield a volume's ConfigMap and Secret references, including projected sources."""
    yield from _find_references(volume, "")
    for n, source in enumerate(fields.items(volume, "projected", "sources")):
        yield from _find_references(source, f"projected.sources[{n}].")


def _find_references(holder: Mapping[str, Any], path: str, ending: str = "", variable: str = "") -> Iterator[Use]:
    """Yield the ConfigMap and Secret references in one env source or volume source."""
    for field, kind in _FIELDS:
        if field + ending not in holder:
            continue
        reference = fields.mapping(holder, field + ending)
        key = "secretName" if "secretName" in reference else "name"
        if name := fields.text(reference, key):
            yield Use(kind, name, f"{path}{field}{ending}.{key}", reference, variable)


def read_by(spec: Mapping[str, Any]) -> dict[Source, bool]:
    """Map each ConfigMap and Secret in a pod spec to whether it is read only at startup (env or ``subPath``).

    Source: https://kubernetes.io/docs/concepts/configuration/configmap/#mounted-configmaps-are-updated-automatically
    """
    containers = all_containers(spec)
    sub_paths = {fields.text(m, "name") for c in containers for m in fields.items(c, "volumeMounts") if _is_sub_path(m)}
    sources: dict[Source, bool] = {}
    for volume in fields.items(spec, "volumes"):
        for use in iter_volume_references(volume):
            sources[use.kind, use.name] = (
                sources.get((use.kind, use.name), False) or fields.text(volume, "name") in sub_paths
            )
    return sources | {(use.kind, use.name): True for container in containers for use in iter_env_references(container)}


@cached_per_version
def get_sources(workload: Object) -> Mapping[Source, bool]:
    """Return the result of ``read_by`` for a pod, a workload or a CronJob."""
    return read_by(pod_spec(workload))


def skip_identical_replicas(pods: Iterable[Object], get_owner: Callable[[Object], object]) -> Iterator[Object]:
    """Yield the pods, except those with the same owner, settings and ConfigMaps as the pod before them."""
    previous = None
    for pod in pods:
        current = get_owner(pod), _list_settings(pod)
        if not current[0] or current != previous:
            yield pod
        previous = current


@cached_per_version
def _list_settings(pod: Object) -> list[object]:
    """Return the parts of a pod spec that can hold an address or load a ConfigMap.

    The token volume has a different name in each pod, so names are compared only for ``subPath`` mounts.
    """
    settings: list[object] = []
    spec, sub_paths = fields.mapping(pod, "spec"), []
    for container in all_containers(spec):
        settings += map(container.get, ("env", "envFrom", "command", "args"))
        sub_paths += [mount.get("name") for mount in fields.items(container, "volumeMounts") if _is_sub_path(mount)]
    for volume in fields.items(spec, "volumes"):
        settings.append(volume if volume.get("name") in sub_paths else volume.get("configMap"))
    return settings


def pod_spec(obj: Object) -> dict[str, Any]:
    """Return the pod spec of a pod, a workload or a CronJob."""
    holder = fields.mapping(obj, "spec", "jobTemplate") or obj
    return fields.mapping(fields.mapping(holder, "spec", "template") or holder, "spec")


def list_uses(spec: Mapping[str, Any]) -> list[Use]:
    """Return every reference of a pod spec to a ConfigMap or Secret."""
    uses = [use for volume in fields.items(spec, "volumes") for use in iter_volume_references(volume)]
    return uses + [use for container in all_containers(spec) for use in iter_env_references(container)]


def keys_read(spec: Mapping[str, Any], source: Source) -> set[str] | None:
    """Return the keys of the source that a pod spec reads, or None if it reads all of them."""
    references = [use.reference for use in list_uses(spec) if (use.kind, use.name) == source]
    keys = {fields.text(item, "key") for ref in references for item in fields.items(ref, "items") or [ref]}
    return None if "" in keys else keys


def is_updated_in_place(spec: Mapping[str, Any], source: Source) -> bool:
    """Return True if the kubelet updates the source's files in a running pod: it is mounted without ``subPath``."""
    mounts = (mount for container in all_containers(spec) for mount in fields.items(container, "volumeMounts"))
    whole = {fields.text(mount, "name") for mount in mounts if not _is_sub_path(mount)}
    volumes = (volume for volume in fields.items(spec, "volumes") if fields.text(volume, "name") in whole)
    return any((use.kind, use.name) == source for volume in volumes for use in iter_volume_references(volume))


def _is_sub_path(mount: Mapping[str, Any]) -> bool:
    return bool(mount.get("subPath") or mount.get("subPathExpr"))


def list_readers(config_map: Object, objects: Objects) -> list[Object]:
    """Return the workloads whose pods read the ConfigMap."""
    source = (kinds.CONFIG_MAP, fields.name(config_map))
    return [
        kind.body(**workload)
        for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET)
        for workload in objects.get(kind.resource, ())
        if fields.namespace(workload) == fields.namespace(config_map)
        and source in read_by(fields.mapping(workload, "spec", "template", "spec"))
    ]
