"""Whose pods are that came without their owners: by what a pod says of them, and by its name.

A Deployment names its ReplicaSets after itself and the hash of their template
(https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#pod-template-hash-label).
"""

from __future__ import annotations

import re
from collections.abc import Container, Iterable, Iterator
from datetime import datetime
from typing import Any

from incident_commander.adapters.bundle.pasted.times import stamp
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.evidence import fields, pods
from incident_commander.evidence.owners import controller
from incident_commander.ports import Object

_HASH = "pod-template-hash"
_SAFE = "bcdfghjklmnpqrstvwxz2456789"
"""Characters of generated names (``SafeEncodeString`` in k8s.io/apimachinery)."""
_REPLICAS = rf"(?P<replicas>(?P<name>.+)-[{_SAFE}]{{8,10}})"
_OF_DEPLOYMENT = re.compile(rf"{_REPLICAS}-[{_SAFE}]{{5}}")
_EDITED = re.compile(rf"{_REPLICAS}-[a-z0-9]{{5}}")
"""People retype the last part. Only of a failed pod is it believed: one that runs may be a copy, as ``...-debug``."""


_MADE = (
    (kinds.STATEFUL_SET, re.compile(r"(?P<name>.+)-\d{1,6}")),
    (kinds.DAEMON_SET, re.compile(rf"(?P<name>.+)-[{_SAFE}]{{5}}")),
    (kinds.JOB, re.compile(rf"(?P<name>.+)-[{_SAFE}]{{5}}")),
)
"""How controllers call their pods."""
_TRIED = (
    (kinds.JOB, re.compile(r"(?P<name>.+)-[a-z0-9]{5}")),
    (kinds.JOB, re.compile(r"(?P<name>.+)-\d{1,6}-[a-z0-9]{5}")),
)
"""Of a pod that has ended also with a last part that was retyped, or with the index of an indexed Job."""


def adopt(all_pods: Iterable[Object], controllers: Container[tuple[Kind, str, str]]) -> None:
    """Pods without an owner get the one whose name theirs begins with. ``controllers``: all that are known."""
    for pod in all_pods:
        place, name = fields.namespace(pod), fields.name(pod)
        names = (*_MADE, *_TRIED) if pods.finished(pod) else _MADE
        for kind, made in names if not fields.items(pod, "metadata", "ownerReferences") else ():
            found = made.fullmatch(name)
            if found is not None and (kind, place, found["name"]) in controllers:
                pod["metadata"]["ownerReferences"] = [_reference(kind, found["name"])]
                break


_SUFFIXES = {
    kinds.DEPLOYMENT: r"-[a-z0-9]{6,10}-[a-z0-9]{5}",
    kinds.REPLICA_SET: r"-[a-z0-9]{5}",
    kinds.STATEFUL_SET: r"-\d+",
    kinds.DAEMON_SET: r"-[a-z0-9]{5}",
    kinds.JOB: r"(?:--?\d+)?-[a-z0-9]{5}",
}
WORKLOADS = frozenset(_SUFFIXES)
_CUT = 63
"""Characters of a generated name whose beginning was too long."""


def is_of(pod: str, kind: Kind, name: str) -> bool:
    """Whether a pod is called as those of a workload are: ``web-admin-0`` is none of ``web``."""
    cut = len(pod) == _CUT and f"{name}-".startswith(pod[:-5][: len(name) + 1])
    return cut or re.fullmatch(re.escape(name) + _SUFFIXES[kind], pod) is not None


def adopt_asked(all_pods: Iterable[Object], kind: Kind, namespace: str, name: str) -> None:
    """Pods of a workload that a command names; one whose name is not told has that of the workload."""
    for pod in all_pods:
        own = fields.name(pod)
        mine = own == name or (is_of(own, kind, name) and not deployment_of(own))
        if mine and fields.namespace(pod) == namespace and controller(pod) is None:
            pod["metadata"]["ownerReferences"] = [_reference(kind, name)]


def deployment_of(pod: str) -> str:
    """The name of a pod's Deployment; empty where its name tells of none."""
    found = _OF_DEPLOYMENT.fullmatch(pod)
    return found["name"] if found is not None else ""


def named_owners(all_pods: Iterable[Object]) -> Iterator[tuple[Kind, Object]]:
    """The owners' names, and how many of the pods are ready. Pods that name none get their ReplicaSet as owner."""
    found: dict[tuple[Kind, str, str], tuple[Object, list[Object]]] = {}
    for pod in all_pods:
        for kind, owner in _above(pod):
            found.setdefault((kind, fields.namespace(owner), fields.name(owner)), (owner, []))[1].append(pod)
    sets = [(owner, own) for (kind, _, _), (owner, own) in found.items() if kind is kinds.REPLICA_SET]
    _date_rollouts(sets)
    for (kind, _, _), (owner, own) in found.items():
        yield kind, owner | (_counted(own) if kind in _REPLICATED else {})


def _date_rollouts(sets: Iterable[tuple[Object, list[Object]]]) -> None:
    """Two ReplicaSets of a Deployment have pods only amid a rollout: each is taken to be as old as its oldest pod."""
    dated: dict[tuple[str, str], list[tuple[Object, datetime]]] = {}
    for replicas, own in sets:
        born = [at for pod in own if not pods.finished(pod) and (at := fields.created(pod)) is not None]
        if born and (above := controller(replicas)) is not None:
            dated.setdefault((fields.namespace(replicas), above.name), []).append((replicas, min(born)))
    for together in dated.values():
        for replicas, at in together if len(together) > 1 else ():
            replicas["metadata"]["creationTimestamp"] = stamp(at)


def _above(pod: Object) -> Iterator[tuple[Kind, Object]]:
    owner = controller(pod)
    called = _EDITED if pods.phase(pod) == "Failed" else _OF_DEPLOYMENT
    if owner is None and (found := called.fullmatch(fields.name(pod))) is not None:
        pod["metadata"]["ownerReferences"] = [_reference(kinds.REPLICA_SET, found["replicas"])]
        yield from _deployed(pod, found["replicas"], found["name"])
    elif owner is not None and owner.kind == kinds.REPLICA_SET.kind:
        yield from _deployed(pod, owner.name, _deployment_above(pod, owner.name))
    elif owner is not None and (kind := kinds.kind_of(owner.api_version, owner.kind)) is not None:
        yield kind, _bare(kind, pod, owner.name)


def _deployment_above(pod: Object, replicas: str) -> str:
    """By the label with the hash; where that was left out, by the name, unless another controller's label has it."""
    labels = fields.strings(pod, "metadata", "labels")
    if hashed := labels.get(_HASH):
        return replicas.removesuffix(f"-{hashed}")
    found = re.fullmatch(_REPLICAS, replicas)
    return found["name"] if found is not None and replicas.rpartition("-")[2] not in labels.values() else ""


_REPLICATED = (kinds.DEPLOYMENT, kinds.REPLICA_SET, kinds.STATEFUL_SET)


def _counted(own: list[Object]) -> Object:
    """A pod of which only a log is known is not called sick."""
    living = [pod for pod in own if not pods.finished(pod)]
    living = [pod for pod in living if not pods.terminating(pod)] or living
    ready = sum(fields.condition(pod, "Ready").get("status", "True") == "True" for pod in living)
    youngest = max(living, key=lambda pod: fields.text(pod, "metadata", "creationTimestamp"), default={})
    updated = sum(controller(pod) == controller(youngest) for pod in living)
    counts = {"replicas": len(living), "updatedReplicas": updated}
    told = fields.strings(own[0], "metadata", "labels")
    labels = {key: value for key, value in told.items() if key != _HASH}
    return {
        "spec": {"replicas": len(living) or 1, **({"template": {"metadata": {"labels": labels}}} if labels else {})},
        "status": {**counts, "readyReplicas": ready, "availableReplicas": ready},
    }


def refused_owners(events: Iterable[Object]) -> Iterator[tuple[Kind, Object]]:
    """ReplicaSets that may not create any pod, so that none names them."""
    for event in events:
        involved = fields.mapping(event, "involvedObject")
        found = re.fullmatch(_REPLICAS, fields.text(involved, "name"))
        if fields.text(event, "reason") == "FailedCreate" and involved["kind"] == "ReplicaSet" and found is not None:
            yield from _deployed({"metadata": involved}, found["replicas"], found["name"])


def _deployed(pod: Object, replicas: str, deployment: str) -> Iterator[tuple[Kind, Object]]:
    above = _reference(kinds.DEPLOYMENT, deployment) if deployment and deployment != replicas else None
    yield kinds.REPLICA_SET, _bare(kinds.REPLICA_SET, pod, replicas, *([above] if above else []))
    if above:
        yield kinds.DEPLOYMENT, _bare(kinds.DEPLOYMENT, pod, deployment)


def _bare(kind: Kind, pod: Object, name: str, *owners: Any) -> Object:
    metadata = {"name": name, "namespace": fields.namespace(pod), "ownerReferences": list(owners)}
    return {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata}


def _reference(kind: Kind, name: str) -> Object:
    return {"apiVersion": kind.api_version, "kind": kind.kind, "name": name, "controller": True}
