"""Trace a container's environment variables and files to their Secret and ConfigMap keys.

https://kubernetes.io/docs/concepts/configuration/configmap/#configmaps-and-pods
https://kubernetes.io/docs/concepts/storage/projected-volumes/
"""

import posixpath
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import Use, iter_env_references, iter_volume_references
from incident_commander.api.kinds import Kind


@dataclass(frozen=True, slots=True)
class Input:
    """A Secret or ConfigMap key that a container reads. ``read_as`` is the variable name or file path.

    If the keys are unknown, ``key`` is empty and ``read_as`` is the mount directory or empty.
    """

    kind: Kind
    name: str
    key: str
    read_as: str

    def is_called(self, word: str) -> bool:
        """Return True if a token from a log names this input. Plain words such as ``DEBUG`` never match."""
        if not self.read_as.startswith("/"):
            return word == self.read_as and "_" in word
        inside = not self.key and word.startswith(f"{self.read_as}/")
        return inside or word == self.read_as or ("." in word and word == posixpath.basename(self.read_as))


def list_inputs(case: Case, pod: Object, container: Object) -> list[Input]:
    """Return a container's inputs. For duplicate variables the last wins, and ``env`` overrides ``envFrom``."""
    namespace = fields.namespace(pod)
    variables: dict[str, Input] = {}
    unknown: list[Input] = []
    for use in iter_env_references(container):
        if key := fields.text(use.reference, "key"):
            keys = {use.variable: key}
        else:
            keys = {use.variable + key: key for key in _list_keys(case, use, namespace)}
        variables |= {variable: Input(use.kind, use.name, key, variable) for variable, key in keys.items()}
        unknown += [] if keys else [Input(use.kind, use.name, "", "")]
    literals = {fields.text(entry, "name") for entry in fields.items(container, "env") if "valueFrom" not in entry}
    volumes = {fields.text(volume, "name"): volume for volume in fields.items(pod, "spec", "volumes")}
    mounts = ((mount, volumes.get(fields.text(mount, "name"), {})) for mount in fields.items(container, "volumeMounts"))
    files = [file for mount, volume in mounts for file in _list_mounted_files(case, namespace, mount, volume)]
    return [*(entry for variable, entry in variables.items() if variable not in literals), *unknown, *files]


def _list_mounted_files(case: Case, namespace: str, mount: Object, volume: Object) -> Iterator[Input]:
    """Yield the Secret and ConfigMap keys that a volume mount exposes, honouring ``items`` and ``subPath``.

    If the keys are unknown, one entry represents the whole mount.
    """
    mount_path, sub_path = fields.text(mount, "mountPath").rstrip("/"), fields.text(mount, "subPath")
    for use in iter_volume_references(volume):
        paths = {fields.text(item, "path"): fields.text(item, "key") for item in fields.items(use.reference, "items")}
        paths = paths or {key: key for key in _list_keys(case, use, namespace)}
        if not paths:
            yield Input(use.kind, use.name, sub_path, mount_path)
        elif not sub_path:
            yield from (Input(use.kind, use.name, key, posixpath.join(mount_path, path)) for path, key in paths.items())
        elif sub_path in paths:
            yield Input(use.kind, use.name, paths[sub_path], mount_path)


def _list_keys(case: Case, use: Use, namespace: str) -> list[str]:
    source = case.find(use.kind, namespace, use.name)
    return [*fields.mapping(source, "data"), *fields.mapping(source, "binaryData")]
