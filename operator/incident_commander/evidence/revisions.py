"""The revisions of a workload, newest first: which programs they are, which pods are theirs, and which have served."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any

from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_RESTARTED_AT
from incident_commander.evidence import fields, pods
from incident_commander.evidence.owners import Objects, controller, owns
from incident_commander.ports import Object

REVISION_ANNOTATION = "deployment.kubernetes.io/revision"
_REVISION_ANNOTATIONS = (REVISION_ANNOTATION, "rollout.argoproj.io/revision")
_REVISION_HISTORY = "deployment.kubernetes.io/revision-history"
_DEFAULT_HISTORY_LIMIT, _DEFAULT_PROGRESS_DEADLINE_SECONDS = 10, 600
_HASHES = ("pod-template-hash", "rollouts-pod-template-hash")
_HASH = "controller-revision-hash"

RESTARTED = frozenset({"kubectl.kubernetes.io/restartedAt", "cattle.io/timestamp", ANNOTATION_RESTARTED_AT})
"""Annotations of a pod template by which kubectl, Rancher and this operator replace all pods."""
OF_CONTENT = re.compile(r"checksum|(?:^|[/.-])(?:hash|sha(?:1|256)?)(?:$|[/.-])|last-reloaded-from", re.IGNORECASE)
"""Annotations by which Helm charts, Kustomize and reloaders roll out when a ConfigMap or a Secret changed."""

FIRST_ROLLOUT = timedelta(minutes=10)
"""A Deployment that got its newest revision this soon after it was made may never have been available."""


@dataclass(frozen=True, slots=True)
class Revision:
    """One version of a pod template.

    ``since`` is when it became the newest, as far as known. ``source`` is its ReplicaSet or
    ControllerRevision; ``template`` the pod template (``metadata`` and ``spec``).
    """

    number: int
    name: str
    since: datetime | None
    template: dict[str, Any]
    source: Object
    again: bool = False
    """Whether it is the newest once more: somebody has gone back to it."""


def revisions(workload: Object, objects: Objects) -> list[Revision]:
    """All known revisions of a Deployment, StatefulSet or DaemonSet, or of a custom resource alike; newest first."""
    kind = fields.text(workload, "kind")
    if kind == "Deployment":
        return _of_deployment(workload, objects)
    if kind in ("StatefulSet", "DaemonSet"):
        return _of_controller_revisions(workload, objects)
    if kinds.custom_kind(fields.text(workload, "apiVersion"), kind) is not None:
        return _of_deployment(workload, objects) or _of_controller_revisions(workload, objects)
    return []


def program(template: dict[str, Any], *, content: bool = False) -> dict[str, Any]:
    """The template without what only makes the controller replace the pods.

    Going back to another revision of the same program changes nothing but that. ``content``: what says that mounted
    content changed is kept, for that is a change, and yet none that a rollback could take back.
    """

    def kept(key: str) -> bool:
        return key not in RESTARTED and (content or not OF_CONTENT.search(key))

    meta = {key: value for key, value in fields.mapping(template, "metadata").items() if value is not None}
    annotations = {key: value for key, value in fields.mapping(meta, "annotations").items() if kept(key)}
    labels = {key: value for key, value in fields.mapping(meta, "labels").items() if key not in _HASHES}
    return {
        "spec": fields.mapping(template, "spec"),
        "metadata": {**meta, "annotations": annotations, "labels": labels},
    }


def same_program(one: Revision, other: Revision, *, content: bool = False) -> bool:
    """Of two whose ages alone are known it cannot be said."""
    if one.since and other.since and not fields.mapping(one.template, "spec"):
        return False
    return program(one.template, content=content) == program(other.template, content=content)


def releases(known: Sequence[Revision]) -> list[Revision]:
    """The revisions without mere restarts: of neighbours that are one release the newest, since when the oldest was."""
    found: list[Revision] = []
    for revision in known:
        if found and same_program(found[-1], revision, content=True):
            found[-1] = replace(found[-1], since=revision.since)
        else:
            found.append(revision)
    return found


def served(revision: Revision, workload: Object, known: Sequence[Revision], own: Sequence[Object]) -> bool | None:
    """Whether an earlier revision has served, by what objects show of itself; None: they do not tell.

    ``known`` are all revisions of the workload, ``own`` its pods. That the workload was available says so only of a
    revision that nothing else can have been: a release that never started leaves the pods of the one before in place.
    """
    alive = [pod for pod in pods_of_revision(revision, own) if not pods.terminating(pod)]
    if any(pods.ready(pod) and not pods.troubles(pod) for pod in alive):
        return True
    if alive:
        return False if all(pods.troubles(pod) for pod in alive) else None
    if fields.integer(revision.source, "status", "readyReplicas"):
        return True
    if fields.text(workload, "kind") == "StatefulSet":
        # Becomes the update revision once all pods are updated and ready (``completeRollingUpdate`` of its controller).
        complete, wanted = (fields.text(workload, "status", f"{name}Revision") for name in ("current", "update"))
        return True if complete == revision.name != wanted else None
    newest, *earlier = releases(known)
    alone = [old.name for old in earlier] == [revision.name] and min(old.number for old in known) == 1
    return True if alone and _available_before(workload, newest) else None


def _available_before(deployment: Object, newest: Revision) -> bool:
    """Whether a Deployment was available until its newest revision came, as its condition says.

    True for longer than that revision exists, or False only since after it came. The condition is made False with the
    Deployment itself, so a first release that failed at once does not count.
    """
    condition = fields.condition(deployment, "Available")
    turned, made = fields.moment(condition, "lastTransitionTime"), fields.created(deployment)
    if newest.since is None or turned is None or made is None:
        return False
    if condition.get("status") == "True":
        return turned < newest.since
    earliest = newest.since - _ending(deployment)
    return condition.get("status") == "False" and turned >= earliest and newest.since - made > FIRST_ROLLOUT


def _ending(deployment: Object) -> timedelta:
    """How long before a new revision the pods of the old one may have ended: by the strategy Recreate they go first."""
    if fields.text(deployment, "spec", "strategy", "type") != "Recreate":
        return timedelta(0)
    grace = fields.integer(deployment, "spec", "template", "spec", "terminationGracePeriodSeconds")
    return timedelta(seconds=30 if grace is None else grace) + _SLOW


_SLOW = timedelta(minutes=1)
"""A kubelet with much to do takes that long to report that a pod has ended."""


def in_newest(pod: Object, workload: Object, known: Sequence[Revision]) -> bool | None:
    """Whether the pod is of the newest of the workload's ``known`` revisions; None when that cannot be told."""
    kind = fields.text(workload, "kind")
    if kind not in ("Deployment", "StatefulSet", "DaemonSet") and not known:
        return True
    of_pod = fields.text(pod, "metadata", "labels", _HASH)
    if kind == "StatefulSet" and (update := fields.text(workload, "status", "updateRevision")):
        return of_pod == update if of_pod else None
    if not known:
        return None
    newest = known[0]
    if fields.text(newest.source, "kind") == "ReplicaSet":
        ref = controller(pod)
        return ref is not None and ref.name == newest.name
    hashed = fields.text(newest.source, "metadata", "labels", _HASH)
    return of_pod == hashed if of_pod and hashed else None


def pods_of_revision(revision: Revision, own: Sequence[Object]) -> list[Object]:
    """Those of the pods that belong to the revision."""
    if fields.text(revision.source, "kind") == "ReplicaSet":
        return [p for p in own if (ref := controller(p)) is not None and ref.name == revision.name]
    hashed = fields.text(revision.source, "metadata", "labels", _HASH)
    return [p for p in own if hashed and fields.text(p, "metadata", "labels", _HASH) == hashed]


def _of_deployment(deployment: Object, objects: Objects) -> list[Revision]:
    owned = [r for r in objects.get(kinds.REPLICA_SET.resource, ()) if owns(deployment, r)]
    # A table has no numbers, only ages.
    owned.sort(key=lambda r: (fields.text(r, "metadata", "creationTimestamp"), fields.name(r)), reverse=True)
    numbered = sorted(((_number(r), r) for r in owned), key=lambda pair: -pair[0])
    found: list[Revision] = []
    for place, (number, replica_set) in enumerate(numbered):
        since = fields.created(replica_set)
        again = place == 0 and _is_older(replica_set, owned)
        template = fields.mapping(replica_set, "spec", "template")
        found.append(Revision(number, fields.name(replica_set), since, template, replica_set, again))
    if found:
        found[0] = replace(found[0], since=_date_rollout(deployment, found, objects))
    return found


def _date_rollout(deployment: Object, known: Sequence[Revision], objects: Objects) -> datetime | None:
    """Return when the newest ReplicaSet was rolled out. Applying a former template reuses its ReplicaSet."""
    newest = known[0]
    annotated = _REVISION_HISTORY in fields.strings(newest.source, "metadata", "annotations")
    if not (newest.again or annotated or _has_renumbered_revision(deployment, known)):
        return newest.since
    progressing = fields.condition(deployment, "Progressing")
    progressed, first_pod = fields.moment(progressing, "lastUpdateTime"), _date_first_pod(newest, objects)
    seconds = fields.integer(deployment, "spec", "progressDeadlineSeconds") or _DEFAULT_PROGRESS_DEADLINE_SECONDS
    if progressed is None:
        return None if newest.again else newest.since
    # The condition is updated by each step of the rollout and by its timeout; the first pod marks the start.
    lag = (progressed - first_pod + _SLOW).total_seconds() if first_pod is not None else -1
    started = min(first_pod, progressed) if first_pod is not None and 0 <= lag <= 2 * seconds else None
    if newest.again or annotated:
        superseded = max((old.since for old in known[1:] if old.since is not None), default=None)
        return started if started is not None and (superseded is None or started > superseded) else progressed
    reused = started is not None and newest.since is not None and started - newest.since > _SLOW
    return started if reused else newest.since


def _has_renumbered_revision(workload: Object, known: Sequence[Revision]) -> bool:
    """Return True if revision numbers are missing although the history was not pruned: a revision was reused."""
    limit = fields.integer(workload, "spec", "revisionHistoryLimit") or _DEFAULT_HISTORY_LIMIT
    return 1 < len(known) <= limit and len(known) < known[0].number


def _date_first_pod(revision: Revision, objects: Objects) -> datetime | None:
    own = pods_of_revision(revision, objects.get(kinds.POD.resource, ()))
    created = (fields.created(pod) for pod in own if fields.namespace(pod) == fields.namespace(revision.source))
    return min(filter(None, created), default=None)


def _date_controller_revision(source: Object) -> datetime | None:
    """Return when the controller last wrote a ControllerRevision, which it renumbers on reuse."""
    entries = fields.items(source, "metadata", "managedFields")
    written = (fields.moment(entry, "time") for entry in entries if entry.get("manager") == "kube-controller-manager")
    return max(filter(None, (fields.created(source), *written)), default=None)


def _of_controller_revisions(workload: Object, objects: Objects) -> list[Revision]:
    owned = [r for r in objects.get(kinds.CONTROLLER_REVISION.resource, ()) if owns(workload, r)]
    numbered = sorted(owned, key=lambda r: -(fields.integer(r, "revision") or 0))
    return [
        Revision(
            fields.integer(r, "revision") or 0,
            fields.name(r),
            _date_controller_revision(r),
            fields.mapping(r, "data", "spec", "template"),
            r,
            r is numbered[0] and _is_older(r, numbered),
        )
        for r in numbered
    ]


def _is_older(source: Object, others: Sequence[Object]) -> bool:
    """Whether one of the others was made after it."""
    made = fields.created(source)
    return made is not None and any((fields.created(other) or made) > made for other in others)


def _number(replica_set: Object) -> int:
    annotations = fields.strings(replica_set, "metadata", "annotations")
    written = next((annotations[key] for key in _REVISION_ANNOTATIONS if key in annotations), "")
    return int(written) if written.isascii() and written.isdigit() and len(written) < 10 else 0
