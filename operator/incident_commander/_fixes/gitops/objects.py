"""Compares rendered objects with one another and with a plan, field by field. Pure."""

import re
from collections.abc import Mapping
from typing import Any, NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.fields import pointer, same
from incident_commander._fixes.gitops.documents import Keys
from incident_commander._fixes.gitops.scalars import FieldChange

Fields = dict[Keys, Any]

_HASH_SUFFIX = re.compile(r"-[245-9bcdfghkmt]{10}$")
_API_DEFAULTS: dict[str | int, tuple[object, ...]] = {
    "apiVersion": ("v1",),
    "defaultMode": (0o644,),
    "divisor": ("0",),
    "dnsPolicy": ("ClusterFirst",),
    "expirationSeconds": (3600,),
    "failureThreshold": (3,),
    "imagePullPolicy": ("Always", "IfNotPresent"),
    "path": ("/",),
    "periodSeconds": (10,),
    "protocol": ("TCP",),
    "replicas": (1,),
    "scheme": ("HTTP",),
    "successThreshold": (1,),
    "terminationGracePeriodSeconds": (30,),
    "terminationMessagePath": ("/dev/termination-log",),
    "terminationMessagePolicy": ("File",),
    "timeoutSeconds": (1,),
}
_SPEC_DEFAULTS = {
    r"suspend": False,
    r"type": "ClusterIP",
    r"strategy/type": "RollingUpdate",
    r"strategy/rollingUpdate/max(Surge|Unavailable)": "25%",
    r"parentRefs/[^/]+/group": "gateway.networking.k8s.io",
    r"parentRefs/[^/]+/kind": "Gateway",
    r"rules/[^/]+/backendRefs/[^/]+/kind": "Service",
    r"rules/[^/]+/backendRefs/[^/]+/weight": 1,
    r"rules/[^/]+/matches/\d+/path/type": "PathPrefix",
    r"rules/[^/]+/matches/0/path/value": "/",
    r"rules/[^/]+/matches/\d+/(headers|queryParams)/[^/]+/type": "Exact",
}
"""Defaults of fields whose name alone is ambiguous, by their path below ``spec``."""
_CLUSTER_SCOPED = re.compile(
    r"Cluster(Role\w*|Issuer)|\w+(Class|WebhookConfiguration)|Namespace|CustomResourceDefinition"
)
_OMITTED_IF_ZERO = re.compile(r"readOnly|host[A-Z]\w+|initialDelaySeconds|stdin|tty")


class Identity(NamedTuple):
    """The kind, namespace and name of an object."""

    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return "/".join(filter(None, self))


def identify(obj: Object, namespace: str = "") -> Identity:
    """Return an object's identity. ``namespace`` applies if the object has none."""
    kind = fields.text(obj, "kind")
    return Identity(
        kind, "" if _CLUSTER_SCOPED.fullmatch(kind) else fields.namespace(obj) or namespace, fields.name(obj)
    )


def strip_hash(name: str) -> str:
    """Return a name without the suffix that a Kustomize generator adds."""
    return _HASH_SUFFIX.sub("", name)


def find_identity(objects: Mapping[Identity, object], wanted: Identity) -> Identity | None:
    """Find an object, or else its only successor with another generated suffix."""
    if wanted in objects:
        return wanted
    if wanted.kind not in ("ConfigMap", "Secret") or strip_hash(wanted.name) == wanted.name:
        return None
    matches = [key for key in objects if key[:2] == wanted[:2] and strip_hash(key.name) == strip_hash(wanted.name)]
    return matches[0] if len(matches) == 1 else None


def list_differences(old: Fields, new: Fields) -> list[FieldChange]:
    """Return the fields whose values differ in more than spelling."""
    changes = (FieldChange(keys, old.get(keys), new.get(keys)) for keys in old | new if old.get(keys) != new.get(keys))
    return [change for change in changes if not is_equal(change.keys, change.old, change.new)]


def is_equal(keys: Keys, first: object, second: object) -> bool:
    """Return True if the API server stores two values of a field alike."""
    is_quantity = "resources" in keys or keys[-1:] == ("sizeLimit",)
    if is_quantity:
        first, second = (str(value) if isinstance(value, int | float) else value for value in (first, second))
    return same(pointer("resources") if is_quantity else "", first, second)


def has_value(rendered: Fields, keys: Keys, stored: object) -> bool:
    """Return True if applying the rendered object gives a field its stored value. None stands for an absent field."""
    value = rendered.get(keys)
    if value is None and keys[-1] == "serviceAccount":
        value = rendered.get((*keys[:-1], "serviceAccountName"))
    if keys[0] == "spec" and value is None:
        path = "/".join(map(str, keys[1:]))
        defaults = [default for pattern, default in _SPEC_DEFAULTS.items() if re.fullmatch(pattern, path)]
        if keys[-1] == "targetPort":
            defaults.append(rendered.get((*keys[:-1], "port")))
        return stored in (None, "", *defaults, *_API_DEFAULTS.get(keys[-1], ()))
    if keys[0] == "spec" and stored is None:
        return value == "" or (not value and bool(_OMITTED_IF_ZERO.fullmatch(str(keys[-1]))))
    return is_equal(keys, value, stored)


def is_metadata(keys: Keys) -> bool:
    """Return True for a label or annotation."""
    return keys[-3:-1] in (("metadata", "labels"), ("metadata", "annotations"))


def merge_values(base: Any, override: Any) -> Any:
    """Merge like Helm: maps by key, while any other value replaces the earlier one."""
    if not isinstance(base, dict) or not isinstance(override, dict):
        return override
    return base | {key: merge_values(base.get(key), value) for key, value in override.items()}


def nest(keys: Keys, value: Any) -> Any:
    """Return the value inside one map per key."""
    return {keys[0]: nest(keys[1:], value)} if keys else value
