"""Relations between any custom resource and workloads, Services and other custom resources.

Relations come from owner references, references in the spec (``secretName``, ``serviceRef``, ``scaleTargetRef``),
labels set by the controller (``cnpg.io/cluster: db``) and the inventory of applied objects.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import list_claims, selects_template
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.incident import Alert

_BUILTIN_RESOURCES = frozenset(kind.resource for kind in kinds.ALL if kind is not kinds.API_SERVICE)
"""Kinds that have analysers of their own."""
_KINDS_BY_NAME = {kind.kind.lower(): kind for kind in kinds.ALL}
_HINTS = ("service", "secret", "configmap", "deployment", "ingress")
_HINT = re.compile(r"(?P<hint>\w*?)(KeyRef|Reference|Ref|Name)?")
_MAX_VALUES, _MAX_DEPTH = 2000, 10
"""Limits on the search for references in one object."""
_GENERIC_ALERT_LABELS = frozenset(
    {"alertname", "severity", "namespace", "exported_namespace", "prometheus", "job", "instance", "endpoint"}
    | {"container", "cluster", "region"}
)
RUN = re.compile(r"[-.](\d{6,}|[bcdfghjklmnpqrstvwxz2456789]{5})$")
"""The name suffix of a one-off run: a timestamp or a ``generateName`` suffix (``rand.SafeEncodeString``)."""
_OBJECT_LABELS = re.compile(r"(exported_|resource_|object_|customresource_)?name")
_MIN_MATCH_LENGTH = 4
"""Shorter alert label names and values are too ambiguous to match against a resource."""


@dataclass(frozen=True, slots=True)
class Relations:
    """The objects related to a custom resource.

    It manages the workloads in ``managed``; those in ``serves`` need it.
    """

    managed: tuple[Workload, ...]
    serves: tuple[Workload, ...]
    referenced: frozenset[str]
    """References to the objects named in the spec or the inventory."""
    claims: frozenset[str] = frozenset()
    """References to pending PersistentVolumeClaims that the resource should provision."""

    @property
    def workloads(self) -> tuple[Workload, ...]:
        """The managed and the dependent workloads."""
        return (*self.managed, *self.serves)


@cached_per_case
def get_resources(case: Case) -> dict[str, Object]:
    """Return all custom resources and APIServices, keyed by reference."""
    custom_objects = (
        o for resource, objects in case.evidence.objects.items() if resource not in _BUILTIN_RESOURCES for o in objects
    )
    return {reference(obj): obj for obj in custom_objects}


@cached_per_case
def find_owner(case: Case, obj: Object) -> Object | None:
    """Return the top-level custom resource in the object's owner chain, or None."""
    root: Object | None = None
    current = obj
    for _ in range(_MAX_DEPTH):
        refs = fields.items(current, "metadata", "ownerReferences")
        keys = ((fields.text(ref, "kind"), fields.namespace(current), fields.text(ref, "name")) for ref in refs)
        owners = (get_resources(case).get("/".join(filter(None, parts))) for parts in keys)
        parent = next((o for o in owners if o is not None), None)
        if parent is None or parent is root:
            break
        root = current = parent
    return root


@cached_per_case
def find_relations(case: Case, obj: Object) -> Relations:
    """Return the workloads, claims and other objects related to the custom resource."""
    self_ref, namespace = reference(obj), fields.namespace(obj)
    referenced = frozenset(_iter_spec_references(obj, namespace)) | frozenset(_iter_inventory(obj))
    if fields.text(obj, "kind").endswith(
        "Secret"
    ):  # ExternalSecret and SealedSecret create a Secret of the same name by default
        referenced |= {f"Secret/{namespace}/{fields.name(obj)}"}
    managed, dependents = {}, {}
    api_backend = _find_api_backend(case, obj)
    for workload in case.workloads:
        if workload is api_backend or workload.ref in referenced or _is_managed_by(case, workload, obj):
            managed[workload.ref] = workload
        elif workload.namespace == namespace and referenced & _find_used_objects(case, workload):
            dependents[workload.ref] = workload
    if provisions_nodes(obj):
        dependents |= {
            w.ref: w for w, pod in case.unhealthy_pods if pods.phase(pod) == "Pending" and not _is_scheduled(pod)
        }
    pending_claims = _find_pending_claims(case, obj)
    for pod in case.evidence.list_objects(kinds.POD) if pending_claims else ():
        mounted = {f"PersistentVolumeClaim/{fields.namespace(pod)}/{claim}" for claim in list_claims(pod)}
        if mounted & pending_claims and (user := case.workload_of(pod)) is not None:
            dependents[user.ref] = user
    return Relations(tuple(managed.values()), tuple(dependents.values()), referenced - {self_ref}, pending_claims)


def _find_api_backend(case: Case, obj: Object) -> Workload | None:
    """Return the workload that serves an APIService, or None for other kinds."""
    service = fields.mapping(obj, "spec", "service")
    if fields.text(obj, "kind") != kinds.API_SERVICE.kind or not service:
        return None
    service_key = (fields.text(service, key) for key in ("namespace", "name"))
    return find_service_backend(case, case.find(kinds.SERVICE, *service_key))


def provisions_nodes(obj: Object) -> bool:
    """Return True for Karpenter resources, which control node provisioning."""
    return "karpenter" in fields.text(obj, "apiVersion")


def _is_scheduled(pod: Object) -> bool:
    return bool(fields.text(pod, "spec", "nodeName"))


def _find_pending_claims(case: Case, obj: Object) -> frozenset[str]:
    """Return pending claims whose StorageClass parameters name the resource, as Rook's ``clusterID`` does."""
    classes = {
        fields.name(storage_class)
        for storage_class in case.evidence.list_objects(kinds.STORAGE_CLASS)
        if {fields.name(obj), fields.namespace(obj)} & {*fields.strings(storage_class, "parameters").values()}
    }
    pending = (
        c
        for c in case.evidence.list_objects(kinds.PERSISTENT_VOLUME_CLAIM)
        if fields.text(c, "status", "phase") == "Pending"
    )
    return frozenset(reference(c) for c in pending if fields.text(c, "spec", "storageClassName") in classes)


def find_alert_for(case: Case, obj: Object) -> Alert | None:
    """Return an alert that names the object, the series it is a run of, or a distinctive value in its spec."""
    spec = {text for _, text in _iter_strings(fields.mapping(obj, "spec"))}
    namespace, kind, name = fields.namespace(obj), fields.text(obj, "kind").lower(), fields.name(obj)
    series_name = RUN.sub("", name)
    mention = re.compile(
        rf"\b{re.escape(kind)}[ /](?:{re.escape(namespace)}/)?{re.escape(name)}(?![.-]?\w)", re.IGNORECASE
    )
    for alert in case.alerts:
        alert_namespace = alert.labels.get("exported_namespace") or alert.labels.get("namespace")
        if alert_namespace not in (None, "", namespace) and namespace:
            continue
        if any(map(mention.search, alert.annotations.values())):
            return alert
        for label, value in alert.labels.items():
            short = label.removeprefix("exported_").removesuffix("_name")
            names_kind = len(short) >= _MIN_MATCH_LENGTH and (short in kind or kind in short)
            if value == name and (names_kind or _OBJECT_LABELS.fullmatch(label)):
                return alert
            is_distinctive = (
                label not in _GENERIC_ALERT_LABELS and short not in _KINDS_BY_NAME and len(value) >= _MIN_MATCH_LENGTH
            )
            if is_distinctive and (value in spec or value == series_name != name):
                return alert
    return None


def _iter_strings(value: Any) -> Iterator[tuple[str, str]]:
    """Yield the key and value of each nested string, up to the size and depth limits."""
    stack: list[tuple[str, Any, int]] = [("", value, 0)]
    for _ in range(_MAX_VALUES):
        if not stack:
            return
        key, item, depth = stack.pop()
        if isinstance(item, str):
            yield key, item
        elif depth < _MAX_DEPTH and isinstance(item, dict):
            stack += [(str(k), v, depth + 1) for k, v in item.items()]
        elif depth < _MAX_DEPTH and isinstance(item, list):
            stack += [(key, v, depth + 1) for v in item]


def _iter_spec_references(obj: Object, namespace: str) -> Iterator[str]:
    """Yield references from nested spec fields such as ``secretName``, ``stableService`` and ``issuerRef``."""
    stack: list[tuple[str, Any, int]] = [("", fields.mapping(obj, "spec"), 0)]
    for _ in range(_MAX_VALUES):
        if not stack:
            return
        key, value, depth = stack.pop()
        hint = match["hint"] if (match := _HINT.fullmatch(key)) is not None else ""
        if key == "dependsOn":  # Flux dependencies are of the same kind
            hint = fields.text(obj, "kind")
        if isinstance(value, str) and key and key != "name":
            yield from _resolve_reference(hint, value, namespace)
        elif isinstance(value, dict) and depth < _MAX_DEPTH:
            if (name := fields.text(value, "name")) and key:
                explicit_kind = fields.text(value, "kind")
                for kind in (
                    (explicit_kind,)
                    if explicit_kind
                    else ("Deployment", "Secret")
                    if hint.endswith("arget")
                    else (hint,)
                ):
                    yield from _resolve_reference(kind, name, fields.text(value, "namespace") or namespace)
            stack += [(str(k), v, depth + 1) for k, v in value.items()]
        elif isinstance(value, list) and depth < _MAX_DEPTH:
            stack += [(key, v, depth + 1) for v in value]


def _resolve_reference(hint: str, name: str, namespace: str) -> Iterator[str]:
    """Yield the references that a field may denote, inferring the kind from ``hint``.

    For example, ``stableService`` denotes a Service. An unrecognised hint is treated as a custom resource kind.
    """
    if not hint or not name or "/" in name:
        return
    kind = _KINDS_BY_NAME.get(hint.lower())
    if kind is None and hint[0].islower():
        kind = next((_KINDS_BY_NAME[word] for word in _HINTS if word in hint.lower()), None)
    if kind is not None:
        yield "/".join(filter(None, (kind.kind, namespace if kind.namespaced else "", name)))
    else:
        yield f"{hint[0].upper()}{hint[1:]}/{namespace}/{name}"
        yield f"{hint[0].upper()}{hint[1:]}/{name}"


def _iter_inventory(obj: Object) -> Iterator[str]:
    """Yield references to the objects that a Flux or Argo CD resource has applied.

    Flux inventory IDs have the form NAMESPACE_NAME_GROUP_KIND (fluxcd/pkg ssa).
    """
    for entry in fields.items(obj, "status", "inventory", "entries")[:_MAX_VALUES]:
        namespace, name, _, kind = (*fields.text(entry, "id").split("_"), "", "", "", "")[:4]
        yield "/".join(filter(None, (kind, namespace, name)))
    for entry in fields.items(obj, "status", "resources")[:_MAX_VALUES]:
        yield "/".join(filter(None, (fields.text(entry, key) for key in ("kind", "namespace", "name"))))


def _is_managed_by(case: Case, workload: Workload, obj: Object) -> bool:
    root = find_owner(case, workload.object)
    if root is not None and (root is obj or reference(root) == reference(obj)):
        return True
    group = fields.text(obj, "apiVersion").partition("/")[0]
    labels = {**fields.strings(workload.object, "metadata", "labels"), **workload.labels}
    for pod in workload.pods[:1]:
        labels |= fields.strings(pod, "metadata", "labels")
    return any(value == fields.name(obj) and _is_in_group(key, group) for key, value in labels.items()) and (
        workload.namespace == fields.namespace(obj) or not fields.namespace(obj)
    )


def find_managing_resources(case: Case, obj: Object) -> list[Object]:
    """Return the custom resources that manage the object, by ownership or a label such as ``cnpg.io/cluster``."""
    root = find_owner(case, obj)
    labels = [(key, value) for key, value in fields.strings(obj, "metadata", "labels").items() if "/" in key]
    candidates = (
        (
            resource
            for resource in get_resources(case).values()
            if fields.namespace(resource) in ("", fields.namespace(obj))
        )
        if labels
        else ()
    )
    return [
        resource
        for resource in candidates
        if resource is not root
        and any(
            v == fields.name(resource) and _is_in_group(k, fields.text(resource, "apiVersion").partition("/")[0])
            for k, v in labels
        )
    ] + ([root] if root is not None else [])


def find_managers_and_services(case: Case, obj: Object) -> list[Object]:
    """Return the custom resources that manage the object, and the Services that they also manage."""
    managers = find_managing_resources(case, obj)
    services = case.services(fields.namespace(obj)) if managers else ()
    return [
        *managers,
        *(s for s in services if any(manager in find_managing_resources(case, s) for manager in managers)),
    ]


def _is_in_group(key: str, group: str) -> bool:
    """Return True if a label or annotation key shares the API group's domain, such as ``cnpg.io``."""
    domain = key.rpartition("/")[0]
    return bool(domain) and domain.split(".")[-2:] == group.split(".")[-2:]


def get_controller_annotations(obj: Object) -> dict[str, str]:
    """Return the annotations addressed to the resource's own controller."""
    group = fields.text(obj, "apiVersion").partition("/")[0]
    return {k: v for k, v in fields.strings(obj, "metadata", "annotations").items() if _is_in_group(k, group)}


@cached_per_case
def _find_used_objects(case: Case, workload: Workload) -> frozenset[str]:
    """Return references to the workload's Services and to the Secrets, ConfigMaps and claims of its pods."""
    template = fields.mapping(workload.object, "spec", "template") or workload.object
    refs = set(_iter_spec_references({"spec": template}, workload.namespace))
    refs.update(reference(s) for s in case.services(workload.namespace) if selects_template(s, workload.object))
    return frozenset(refs)
