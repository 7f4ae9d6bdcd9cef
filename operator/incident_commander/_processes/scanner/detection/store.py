"""The detector's copy of the watched objects, reduced to the fields that it reads."""

from collections.abc import Collection, Mapping
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import last_alteration
from incident_commander._facts.kube.mounts import read_by
from incident_commander._facts.kube.ownership import Objects
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_ROLLBACK

WORKLOAD_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT)
NAMESPACED_KINDS = (*WORKLOAD_KINDS, kinds.REPLICA_SET, kinds.CONTROLLER_REVISION, kinds.POD, kinds.SERVICE)
WATCHED_KINDS = (*NAMESPACED_KINDS, kinds.REMEDIATION_POLICY)
_METADATA = ("name", "namespace", "uid", "labels", "ownerReferences", "creationTimestamp", "deletionTimestamp")
_CONTAINER_STATUS = ("name", "ready", "started", "restartCount", "state", "lastState")


class ObjectStore:
    """Objects by namespace, kind and name. Cluster-scoped objects are in the namespace ``""``."""

    def __init__(self) -> None:
        self._objects: dict[str, dict[str, dict[str, Object]]] = {}

    @property
    def namespaces(self) -> list[str]:
        """The namespaces that contain an object."""
        return list(filter(None, self._objects))

    def read(self, namespace: str) -> Objects:
        """Return a namespace's objects."""
        return {resource: list(named.values()) for resource, named in self._objects.get(namespace, {}).items()}

    def put(self, kind: kinds.Kind, obj: Object) -> None:
        """Add or replace an object."""
        named = self._objects.setdefault(fields.namespace(obj), {}).setdefault(kind.resource, {})
        named[fields.name(obj)] = trim_object(kind, obj)

    def remove(self, kind: kinds.Kind, namespace: str, name: str) -> None:
        """Remove an object if it is stored."""
        by_kind = self._objects.get(namespace, {})
        by_kind.get(kind.resource, {}).pop(name, None)
        if not any(by_kind.values()):
            self._objects.pop(namespace, None)

    def retain(self, kind: kinds.Kind, listed: Collection[tuple[str, str]]) -> None:
        """Remove the objects of a kind whose namespace and name a complete list did not contain."""
        for namespace, by_kind in list(self._objects.items()):
            for name in [name for name in by_kind.get(kind.resource, ()) if (namespace, name) not in listed]:
                self.remove(kind, namespace, name)


def trim_object(kind: kinds.Kind, obj: Object) -> Object:
    """Return a copy without pod templates, container specs and most annotations, which are large and may be secret."""
    if kind == kinds.REMEDIATION_POLICY:
        return kind.body(**obj)
    metadata, spec, status = (fields.mapping(obj, part) for part in ("metadata", "spec", "status"))
    if kind == kinds.POD:
        return kind.body(metadata=_pick(metadata, *_METADATA), spec=_trim_pod_spec(spec), status=_trim_status(status))
    if kind == kinds.CONFIG_MAP:
        edit = last_alteration(kind.body(metadata=metadata))
        return {"metadata": _pick(metadata, "name", "resourceVersion"), "editedAt": edit and edit.at}
    if kind == kinds.JOB:
        return {"metadata": _pick(metadata, "name", "uid", "creationTimestamp", "ownerReferences")}
    annotations = fields.strings(metadata, "annotations")
    sources = read_by(fields.mapping(spec, "template", "spec")) if kind in WORKLOAD_KINDS else {}
    return kind.body(
        metadata={
            **_pick(metadata, *_METADATA, "generation"),
            "annotations": {
                key: text for key, text in annotations.items() if "/revision" in key or key == ANNOTATION_ROLLBACK
            },
            "managedFields": [_pick(entry, "time", "subresource") for entry in fields.items(metadata, "managedFields")],
        },
        spec={**spec, "template": {"metadata": _trim_template(fields.mapping(spec, "template", "metadata"))}},
        status=status,
        **({"configMaps": [name for source, name in sources if source == kinds.CONFIG_MAP]} if sources else {}),
        **_pick(obj, "revision"),
    )


def _trim_template(metadata: Object) -> Object:
    declaration = _pick(fields.mapping(metadata, "annotations"), ANNOTATION_ROLLBACK)
    return {**_pick(metadata, "labels"), **({"annotations": declaration} if declaration else {})}


def _trim_pod_spec(spec: Object) -> Object:
    init = [_pick(container, "name", "restartPolicy") for container in fields.items(spec, "initContainers")]
    return {**_pick(spec, "nodeName"), "initContainers": init}


def _trim_status(status: Object) -> Object:
    return {
        **_pick(status, "phase", "startTime"),
        "conditions": [entry for entry in fields.items(status, "conditions") if _is_relevant_condition(entry)],
        **{
            key: [_pick(container, *_CONTAINER_STATUS) for container in fields.items(status, key)]
            for key in ("initContainerStatuses", "containerStatuses")
        },
    }


def _is_relevant_condition(condition: Object) -> bool:
    return condition.get("type") == "Ready" or condition.get("reason") == "Unschedulable"


def _pick(source: Mapping[str, Any], *keys: str) -> Object:
    return {key: source[key] for key in keys if key in source}
