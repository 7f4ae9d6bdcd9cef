"""Inference of missing pod owners from owner references and pod names.

A Deployment names its ReplicaSets after itself and the hash of their template
(https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#pod-template-hash-label).
"""

import re
from collections.abc import Container, Iterable, Iterator
from datetime import datetime
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.times import format_timestamp
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import find_controller
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

_HASH = "pod-template-hash"
_SAFE = "bcdfghjklmnpqrstvwxz2456789"
"""Characters of generated names (``SafeEncodeString`` in k8s.io/apimachinery)."""
_REPLICAS = rf"(?P<replicas>(?P<name>.+)-[{_SAFE}]{{8,10}})"
_DEPLOYMENT_POD = re.compile(rf"{_REPLICAS}-[{_SAFE}]{{5}}")
_EDITED = re.compile(rf"{_REPLICAS}-[a-z0-9]{{5}}")
"""A name with a retyped suffix. Applies only to failed pods, since a running one may be a ``...-debug`` copy."""


_POD_NAME_PATTERNS = (
    (kinds.STATEFUL_SET, re.compile(r"(?P<name>.+)-\d{1,6}")),
    (kinds.DAEMON_SET, re.compile(rf"(?P<name>.+)-[{_SAFE}]{{5}}")),
    (kinds.JOB, re.compile(rf"(?P<name>.+)-[{_SAFE}]{{5}}")),
)
"""Pod name patterns by controller kind."""
_FINISHED_POD_PATTERNS = (
    (kinds.JOB, re.compile(r"(?P<name>.+)-[a-z0-9]{5}")),
    (kinds.JOB, re.compile(r"(?P<name>.+)-\d{1,6}-[a-z0-9]{5}")),
)
"""Additional patterns for finished pods: retyped suffixes and Indexed Jobs."""


def adopt(all_pods: Iterable[Object], controllers: Container[tuple[Kind, str, str]]) -> None:
    """Assign each ownerless pod to the known controller that matches its name."""
    for pod in all_pods:
        namespace, name = fields.namespace(pod), fields.name(pod)
        patterns = (*_POD_NAME_PATTERNS, *_FINISHED_POD_PATTERNS) if pods.is_finished(pod) else _POD_NAME_PATTERNS
        for kind, pattern in patterns if not fields.items(pod, "metadata", "ownerReferences") else ():
            match = pattern.fullmatch(name)
            if match is not None and (kind, namespace, match["name"]) in controllers:
                pod["metadata"]["ownerReferences"] = [_reference(kind, match["name"])]
                break


_SUFFIXES = {
    kinds.DEPLOYMENT: r"-[a-z0-9]{6,10}-[a-z0-9]{5}",
    kinds.REPLICA_SET: r"-[a-z0-9]{5}",
    kinds.STATEFUL_SET: r"-\d+",
    kinds.DAEMON_SET: r"-[a-z0-9]{5}",
    kinds.JOB: r"(?:--?\d+)?-[a-z0-9]{5}",
}
WORKLOADS = frozenset(_SUFFIXES)
_MAX_NAME_LENGTH = 63
"""Longer generated names have their prefix truncated."""


def is_of(pod: str, kind: Kind, name: str) -> bool:
    """Return True if a pod's name matches the workload. ``web-admin-0`` does not match ``web``."""
    cut = len(pod) == _MAX_NAME_LENGTH and f"{name}-".startswith(pod[:-5][: len(name) + 1])
    return cut or re.fullmatch(re.escape(name) + _SUFFIXES[kind], pod) is not None


def assign_to_requested_workload(all_pods: Iterable[Object], kind: Kind, namespace: str, name: str) -> None:
    """Assign matching ownerless pods to the workload in a command. An unnamed pod has the workload's name."""
    for pod in all_pods:
        pod_name = fields.name(pod)
        matches = pod_name == name or (is_of(pod_name, kind, name) and not infer_deployment_name(pod_name))
        if matches and fields.namespace(pod) == namespace and find_controller(pod) is None:
            pod["metadata"]["ownerReferences"] = [_reference(kind, name)]


def infer_deployment_name(pod: str) -> str:
    """Return the Deployment name implied by a pod name, or an empty string."""
    match = _DEPLOYMENT_POD.fullmatch(pod)
    return match["name"] if match is not None else ""


def infer_owners(all_pods: Iterable[Object]) -> Iterator[tuple[Kind, Object]]:
    """Yield the pods' inferred owners with replica counts. Ownerless pods are linked to their ReplicaSet."""
    by_owner: dict[tuple[Kind, str, str], tuple[Object, list[Object]]] = {}
    for pod in all_pods:
        for kind, owner in _infer_owners(pod):
            by_owner.setdefault((kind, fields.namespace(owner), fields.name(owner)), (owner, []))[1].append(pod)
    sets = [(owner, members) for (kind, _, _), (owner, members) in by_owner.items() if kind is kinds.REPLICA_SET]
    _date_rollouts(sets)
    for (kind, _, _), (owner, members) in by_owner.items():
        yield kind, owner | (_count_replicas(members) if kind in _REPLICATED else {})


def _date_rollouts(sets: Iterable[tuple[Object, list[Object]]]) -> None:
    """Date each ReplicaSet by its oldest pod if its Deployment has several active ones, as during a rollout."""
    dated: dict[tuple[str, str], list[tuple[Object, datetime]]] = {}
    for replicas, members in sets:
        created = [at for pod in members if not pods.is_finished(pod) and (at := fields.created(pod)) is not None]
        if created and (deployment := find_controller(replicas)) is not None:
            dated.setdefault((fields.namespace(replicas), deployment.name), []).append((replicas, min(created)))
    for siblings in dated.values():
        for replicas, at in siblings if len(siblings) > 1 else ():
            replicas["metadata"]["creationTimestamp"] = format_timestamp(at)


def _infer_owners(pod: Object) -> Iterator[tuple[Kind, Object]]:
    """Yield placeholders for a pod's controllers, inferred from its owner reference or its name.

    An ownerless pod that is named like a Deployment's pod also gets a reference to its ReplicaSet.
    """
    owner = find_controller(pod)
    pattern = _EDITED if pods.phase(pod) == "Failed" else _DEPLOYMENT_POD
    if owner is None and (match := pattern.fullmatch(fields.name(pod))) is not None:
        pod["metadata"]["ownerReferences"] = [_reference(kinds.REPLICA_SET, match["replicas"])]
        yield from _build_owner_chain(pod, match["replicas"], match["name"])
    elif owner is not None and owner.kind == kinds.REPLICA_SET.kind:
        yield from _build_owner_chain(pod, owner.name, _infer_deployment_name(pod, owner.name))
    elif owner is not None and (kind := kinds.find_kind(owner.api_version, owner.kind)) is not None:
        yield kind, _build_placeholder(kind, pod, owner.name)


def _infer_deployment_name(pod: Object, replicas: str) -> str:
    """Return a ReplicaSet's Deployment name by removing the pod template hash.

    Without the hash label, the name's suffix is used, unless it appears in another controller's label.
    """
    labels = fields.strings(pod, "metadata", "labels")
    if hashed := labels.get(_HASH):
        return replicas.removesuffix(f"-{hashed}")
    match = re.fullmatch(_REPLICAS, replicas)
    return match["name"] if match is not None and replicas.rpartition("-")[2] not in labels.values() else ""


_REPLICATED = (kinds.DEPLOYMENT, kinds.REPLICA_SET, kinds.STATEFUL_SET)


def _count_replicas(members: list[Object]) -> Object:
    """Infer a workload's spec and status from its pods. Pods of unknown readiness are treated as ready."""
    active = [pod for pod in members if not pods.is_finished(pod)]
    active = [pod for pod in active if not pods.is_terminating(pod)] or active
    ready = sum(fields.condition(pod, "Ready").get("status", "True") == "True" for pod in active)
    youngest = max(active, key=lambda pod: fields.text(pod, "metadata", "creationTimestamp"), default={})
    updated = sum(find_controller(pod) == find_controller(youngest) for pod in active)
    counts = {"replicas": len(active), "updatedReplicas": updated}
    pod_labels = fields.strings(members[0], "metadata", "labels")
    labels = {key: value for key, value in pod_labels.items() if key != _HASH}
    return {
        "spec": {"replicas": len(active) or 1, **({"template": {"metadata": {"labels": labels}}} if labels else {})},
        "status": {**counts, "readyReplicas": ready, "availableReplicas": ready},
    }


def infer_owners_from_events(events: Iterable[Object]) -> Iterator[tuple[Kind, Object]]:
    """Yield ReplicaSets and Deployments from FailedCreate events, since they have no pods to infer them from."""
    for event in events:
        involved = fields.mapping(event, "involvedObject")
        match = re.fullmatch(_REPLICAS, fields.text(involved, "name"))
        if fields.text(event, "reason") == "FailedCreate" and involved["kind"] == "ReplicaSet" and match is not None:
            yield from _build_owner_chain({"metadata": involved}, match["replicas"], match["name"])


def _build_owner_chain(pod: Object, replicas: str, deployment: str) -> Iterator[tuple[Kind, Object]]:
    """Yield placeholders for the ReplicaSet named ``replicas`` and, if known, its Deployment."""
    owner = _reference(kinds.DEPLOYMENT, deployment) if deployment and deployment != replicas else None
    yield kinds.REPLICA_SET, _build_placeholder(kinds.REPLICA_SET, pod, replicas, *([owner] if owner else []))
    if owner:
        yield kinds.DEPLOYMENT, _build_placeholder(kinds.DEPLOYMENT, pod, deployment)


def _build_placeholder(kind: Kind, pod: Object, name: str, *owners: Any) -> Object:
    """Build an owner object with no spec or status in the pod's namespace."""
    metadata = {"name": name, "namespace": fields.namespace(pod), "ownerReferences": list(owners)}
    return {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata}


def _reference(kind: Kind, name: str) -> Object:
    return {"apiVersion": kind.api_version, "kind": kind.kind, "name": name, "controller": True}
