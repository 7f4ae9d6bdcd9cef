"""Create the objects that workloads refer to but that the manifests omit."""

from collections.abc import Iterator, Sequence
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_rehearsal._campaign.inputs.secrets import PLACEHOLDER
from incident_rehearsal._simulator.objects import copy_json

DEFAULT_STORAGE_CLASS = "simulated"

_REFERENCE_FIELDS = {
    **dict.fromkeys(("configMap", "configMapRef", "configMapKeyRef"), kinds.CONFIG_MAP),
    **dict.fromkeys(("secret", "secretRef", "secretKeyRef", "imagePullSecrets"), kinds.SECRET),
    "persistentVolumeClaim": kinds.PERSISTENT_VOLUME_CLAIM,
}
_NAME_FIELDS = {"serviceAccountName": kinds.SERVICE_ACCOUNT, "storageClassName": kinds.STORAGE_CLASS}
_CONTENT: dict[Kind, Object] = {
    kinds.STORAGE_CLASS: {"provisioner": "simulated.example", "allowVolumeExpansion": True},
    kinds.PERSISTENT_VOLUME_CLAIM: {
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "storageClassName": DEFAULT_STORAGE_CLASS,
            "resources": {"requests": {"storage": "10Gi"}},
        }
    },
}


def add_placeholders(objects: list[Object]) -> list[tuple[Object, str]]:
    """Add every absent object and data key, in place. Return each addition as (object, key or empty string)."""
    index = {(obj["kind"], fields.namespace(obj), fields.name(obj)): obj for obj in objects}
    provided = set(index)
    additions = []
    # The loop also visits the placeholders that it appends, because a claim needs a StorageClass.
    for obj in objects:
        namespace = fields.namespace(obj)
        for kind, name, keys in [(kinds.NAMESPACE, namespace, ()), *_find_references(obj.get("spec"))]:
            if not name or (kind, name) == (kinds.SERVICE_ACCOUNT, "default"):
                continue
            identity = (kind.kind, namespace if kind.namespaced else "", name)
            if identity not in index:
                metadata = {"name": name} | ({"namespace": namespace} if kind.namespaced else {})
                index[identity] = kind.body(metadata=metadata, **copy_json(_CONTENT.get(kind, {})))
                objects.append(index[identity])
                additions.append((index[identity], ""))
            source = index[identity]
            for key in keys:
                if key not in fields.mapping(source, "data") | fields.mapping(source, "binaryData"):
                    source.setdefault("data", {})[key] = PLACEHOLDER if kind == kinds.SECRET else "simulated"
                    additions += [(source, key)] if identity in provided else []
    return additions


def _find_references(value: Any, field: str = "") -> Iterator[tuple[Kind, str, Sequence[str]]]:
    """Yield the kind, name and required keys of each mandatory reference below a field."""
    if isinstance(value, list):
        for item in value:
            yield from _find_references(item, field)
    elif isinstance(value, str) and field in _NAME_FIELDS:
        yield _NAME_FIELDS[field], value, ()
    elif isinstance(value, dict) and field not in _REFERENCE_FIELDS:
        for key, item in value.items():
            yield from _find_references(item, key)
    elif isinstance(value, dict) and not value.get("optional"):
        name = fields.text(value, "secretName") or fields.text(value, "claimName") or fields.text(value, "name")
        keys = [key for entry in (value, *fields.items(value, "items")) if (key := fields.text(entry, "key"))]
        yield _REFERENCE_FIELDS[field], name, keys
