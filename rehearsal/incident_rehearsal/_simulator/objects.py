"""Reading and copying Kubernetes objects as JSON."""

from collections.abc import Iterable
from datetime import UTC, datetime
from typing import Any

from incident_commander._core.ports import Object


def copy_json(value: Any) -> Any:
    """Return a deep copy of a JSON value, several times faster than ``copy.deepcopy``."""
    if isinstance(value, dict):
        copied = value.copy()
        for key, item in value.items():
            if item.__class__ is dict or item.__class__ is list:
                copied[key] = copy_json(item)
        return copied
    if value.__class__ is list:
        return [copy_json(item) if item.__class__ is dict or item.__class__ is list else item for item in value]
    return value


def dig(value: Any, *path: str | int) -> Any:
    """Return the value at a path, or None if any part of the path is missing."""
    for part in path:
        if isinstance(value, dict):
            value = value.get(part)
        elif isinstance(value, list) and isinstance(part, int) and -len(value) <= part < len(value):
            value = value[part]
        else:
            return None
    return value


def name_of(obj: Object) -> str:
    """Return ``metadata.name``."""
    return str(obj["metadata"]["name"])


def namespace_of(obj: Object) -> str | None:
    """Return ``metadata.namespace``, or None for a cluster-scoped object."""
    namespace = obj["metadata"].get("namespace")
    return None if namespace is None else str(namespace)


def uid_of(obj: Object) -> str:
    """Return ``metadata.uid``."""
    return str(obj["metadata"].get("uid", ""))


def labels_of(obj: Object) -> dict[str, str]:
    """Return ``metadata.labels``, or an empty dict."""
    return obj["metadata"].get("labels") or {}


def annotations_of(obj: Object) -> dict[str, str]:
    """Return ``metadata.annotations``, or an empty dict."""
    return obj["metadata"].get("annotations") or {}


def controller_of(obj: Object) -> dict[str, Any] | None:
    """Return the owner reference with ``controller: true``, or None."""
    return next((ref for ref in obj["metadata"].get("ownerReferences") or [] if ref.get("controller")), None)


def owner_reference(owner: Object) -> dict[str, Any]:
    """Build a controller reference to ``owner``."""
    return {
        "apiVersion": owner["apiVersion"],
        "kind": owner["kind"],
        "name": name_of(owner),
        "uid": uid_of(owner),
        "controller": True,
        "blockOwnerDeletion": True,
    }


def owned_by(objects: Iterable[Object], owner: Object) -> list[Object]:
    """Return the objects whose controller is ``owner``."""
    uid = uid_of(owner)
    return [obj for obj in objects if (controller_of(obj) or {}).get("uid") == uid]


def find_condition(obj: Object, type_: str) -> dict[str, Any] | None:
    """Return the status condition of the given type, or None."""
    conditions = dig(obj, "status", "conditions") or []
    return next((c for c in conditions if c.get("type") == type_), None)


def is_ready(pod: Object) -> bool:
    """Return True if the pod's Ready condition is True."""
    return (find_condition(pod, "Ready") or {}).get("status") == "True"


def kube_time(moment: datetime) -> str:
    """Format a time as ``metav1.Time``: RFC 3339 with whole seconds."""
    return moment.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def parse_kube_time(text: str) -> datetime:
    """Parse a ``metav1.Time``."""
    return datetime.fromisoformat(text.replace("Z", "+00:00"))
