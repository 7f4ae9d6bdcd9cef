"""A workload's revision history: pod templates, the pods of each revision, and whether it was healthy."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import Objects, find_controller, owns
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_RESTARTED_AT

REVISION_ANNOTATION = "deployment.kubernetes.io/revision"
_REVISION_ANNOTATIONS = (REVISION_ANNOTATION, "rollout.argoproj.io/revision")
_REVISION_HISTORY = "deployment.kubernetes.io/revision-history"
_DEFAULT_HISTORY_LIMIT, _DEFAULT_PROGRESS_DEADLINE_SECONDS = 10, 600
_HASHES = ("pod-template-hash", "rollouts-pod-template-hash")
_HASH = "controller-revision-hash"

CHART_VERSION_LABELS = ("helm.sh/chart", "chart", "app.kubernetes.io/version")
RESTART_ANNOTATIONS = frozenset({"kubectl.kubernetes.io/restartedAt", "cattle.io/timestamp", ANNOTATION_RESTARTED_AT})
"""Pod template annotations that kubectl, Rancher and this operator set to trigger a restart."""
CHECKSUM_ANNOTATION = re.compile(
    r"checksum|(?:^|[/.-])(?:hash|sha(?:1|256)?)(?:$|[/.-])|last-reloaded-from", re.IGNORECASE
)
"""Annotations that Helm charts, Kustomize and reloaders use to roll out ConfigMap or Secret changes."""

_RELOADER_VARIABLE = re.compile(r"STAKATER_(\w+)_(SECRET|CONFIGMAP)")
"""Reloader's default strategy puts an object's checksum into a variable that is named after it."""
_NAMES_SECRET = re.compile(r"secret|credential|password", re.IGNORECASE)
_NAMES_BUILD = re.compile(r"(?:^|[/._-])(?:git|commit|image|build)", re.IGNORECASE)

FIRST_ROLLOUT = timedelta(minutes=10)
"""A Deployment updated this soon after its creation may never have been available."""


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
    reactivated: bool = False
    """Whether this is an older revision that became current again, as after a rollback."""


def list_revisions(workload: Object, objects: Objects) -> list[Revision]:
    """Return the revisions of a Deployment, StatefulSet, DaemonSet or similar custom resource, newest first."""
    kind = fields.text(workload, "kind")
    if kind == "Deployment":
        return _list_replica_set_revisions(workload, objects)
    if kind in ("StatefulSet", "DaemonSet"):
        return _list_controller_revisions(workload, objects)
    if kinds.custom_kind(fields.text(workload, "apiVersion"), kind) is not None:
        return _list_replica_set_revisions(workload, objects) or _list_controller_revisions(workload, objects)
    return []


def normalise_template(template: dict[str, Any], *, content: bool = False) -> dict[str, Any]:
    """Return a pod template without restart annotations and hash labels, for comparing revisions.

    A rollback between equal templates only restarts the pods. ``content`` retains config checksum annotations, which
    mark a real change but not one that a rollback can revert.
    """

    def is_significant(key: str) -> bool:
        """Return True if this annotation is included when pod templates are compared."""
        return key not in RESTART_ANNOTATIONS and (content or not CHECKSUM_ANNOTATION.search(key))

    meta = {key: value for key, value in fields.mapping(template, "metadata").items() if value is not None}
    annotations = {key: value for key, value in fields.mapping(meta, "annotations").items() if is_significant(key)}
    labels = {key: value for key, value in fields.mapping(meta, "labels").items() if key not in _HASHES}
    spec = fields.mapping(template, "spec")
    if not content and _read_checksum_variables(template):
        spec = spec | {"containers": list(map(_drop_checksum_variables, spec["containers"]))}
    return {"spec": spec, "metadata": {**meta, "annotations": annotations, "labels": labels}}


def _read_checksum_variables(template: Object | None) -> dict[str, str]:
    variables = (variable for c in fields.items(template, "spec", "containers") for variable in fields.items(c, "env"))
    return {
        v["name"]: fields.text(v, "value") for v in variables if _RELOADER_VARIABLE.fullmatch(fields.text(v, "name"))
    }


def _drop_checksum_variables(container: Object) -> Object:
    env = [v for v in fields.items(container, "env") if not _RELOADER_VARIABLE.fullmatch(fields.text(v, "name"))]
    return {key: value for key, value in (container | {"env": env}).items() if key != "env" or env}


def has_same_template(first: Revision, other: Revision, *, content: bool = False) -> bool:
    """Return True if two revisions have equivalent pod templates; False if only their ages are known."""
    if first.since and other.since and not fields.mapping(first.template, "spec"):
        return False
    return normalise_template(first.template, content=content) == normalise_template(other.template, content=content)


def list_changed_checksums(old: Object | None, new: Object | None) -> list[str]:
    """Return the annotations and variables that show a changed ConfigMap or Secret between two pod templates."""
    before, after = (fields.strings(template, "metadata", "annotations") for template in (old, new))
    keys = (key for key in before | after if CHECKSUM_ANNOTATION.search(key) and not _NAMES_BUILD.search(key))
    was, now = map(_read_checksum_variables, (old, new))
    variables = [name for name in was | now if was.get(name) != now.get(name)]
    return [*(key for key in keys if before.get(key) != after.get(key)), *variables]


def names_secret(checksum: str) -> bool:
    """Return True if the name of a checksum's annotation or variable says that it covers a Secret."""
    variable = _RELOADER_VARIABLE.fullmatch(checksum)
    return variable[2] == "SECRET" if variable else bool(_NAMES_SECRET.search(checksum))


def names_object(checksum: str, name: str) -> bool:
    """Return True if the name of a checksum's annotation or variable contains an object's."""
    variable = _RELOADER_VARIABLE.fullmatch(checksum)
    return variable[1] == re.sub(r"[^A-Z0-9]+", "_", name.upper()) if variable else name in checksum


def describe_checksum(checksum: str) -> str:
    """Return a noun phrase, such as ``annotation checksum/config``."""
    return f"{'variable' if _RELOADER_VARIABLE.fullmatch(checksum) else 'annotation'} {checksum}"


def ends_with_restart(known: Sequence[Revision]) -> bool:
    """Return True if the newest revision differs from the previous one only by a restart or a config checksum."""
    return len(known) > 1 and has_same_template(known[0], known[1])


def merge_restart_revisions(known: Sequence[Revision]) -> list[Revision]:
    """Merge consecutive revisions that differ only by a restart into the newest, dated as the oldest."""
    merged: list[Revision] = []
    for revision in known:
        if merged and has_same_template(merged[-1], revision, content=True):
            merged[-1] = replace(merged[-1], since=revision.since)
        else:
            merged.append(revision)
    return merged


def list_skipped_revisions(known: Sequence[Revision], restored: Revision) -> list[Revision]:
    """Return the revisions that a rollback discards besides the newest, ignoring restarts of either end."""
    between = (revision for revision in known[1:] if revision.number > restored.number)
    return [r for r in between if not has_same_template(known[0], r) and not has_same_template(r, restored)]


def list_skipped_upgrades(known: Sequence[Revision], restored: Revision) -> list[Revision]:
    """Return the skipped revisions with another image, command or environment, any of which can start a migration."""
    return [r for r in list_skipped_revisions(known, restored) if _list_programs(r) != _list_programs(restored)]


def _list_programs(revision: Revision) -> list[list[object]]:
    containers = pods.all_containers(fields.mapping(revision.template, "spec"))
    return [[c.get(key) or None for key in ("image", "command", "args", "env", "envFrom")] for c in containers]


def list_upgraded_containers(revision: Revision, restored: Revision) -> set[str]:
    """Return the names of the revision's containers that are new or have another image than in the restored one."""
    new, old = (pods.all_containers(fields.mapping(r.template, "spec")) for r in (revision, restored))
    old_images = {c.get("name"): c.get("image") for c in old}
    return {fields.text(c, "name") for c in new if c.get("image") != old_images.get(c.get("name"))}


def has_served_traffic(
    revision: Revision, workload: Object, known: Sequence[Revision], workload_pods: Sequence[Object]
) -> bool | None:
    """Return whether an earlier revision was healthy, or None if the objects do not show it.

    ``known`` is the workload's revision history and ``workload_pods`` its pods. Past availability is attributed to a
    revision only if it was the sole candidate, because a failed rollout leaves the previous pods running.
    """
    alive = [pod for pod in pods_of_revision(revision, workload_pods) if not pods.is_terminating(pod)]
    if any(pods.is_ready(pod) and not pods.find_container_problems(pod) for pod in alive):
        return True
    if alive:
        return False if all(pods.find_container_problems(pod) for pod in alive) else None
    if fields.integer(revision.source, "status", "readyReplicas"):
        return True
    if fields.text(workload, "kind") == "StatefulSet":
        # currentRevision advances only once all pods are updated and ready (`completeRollingUpdate`).
        complete, wanted = (fields.text(workload, "status", f"{name}Revision") for name in ("current", "update"))
        return True if complete == revision.name != wanted else None
    newest, *earlier = merge_restart_revisions(known)
    is_only_predecessor = [old.name for old in earlier] == [revision.name] and min(old.number for old in known) == 1
    return True if is_only_predecessor and _was_available_before(workload, newest) else None


def _was_available_before(deployment: Object, newest: Revision) -> bool:
    """Return True if the Deployment was Available until its newest revision.

    The condition must have been True since before that revision, or become False after it. Since it starts as False, a
    Deployment updated shortly after its creation does not qualify.
    """
    condition = fields.condition(deployment, "Available")
    transitioned, created = fields.moment(condition, "lastTransitionTime"), fields.created(deployment)
    if newest.since is None or transitioned is None or created is None:
        return False
    if condition.get("status") == "True":
        return transitioned < newest.since
    earliest = newest.since - _shutdown_lead_time(deployment)
    return condition.get("status") == "False" and transitioned >= earliest and newest.since - created > FIRST_ROLLOUT


def _shutdown_lead_time(deployment: Object) -> timedelta:
    """Return how long before a new revision the old pods may stop; non-zero only for the Recreate strategy."""
    if fields.text(deployment, "spec", "strategy", "type") != "Recreate":
        return timedelta(0)
    grace = fields.integer(deployment, "spec", "template", "spec", "terminationGracePeriodSeconds")
    return timedelta(seconds=30 if grace is None else grace) + _MAX_KUBELET_LAG


_MAX_KUBELET_LAG = timedelta(minutes=1)
"""Time that a busy kubelet may take to report a pod's termination."""


def is_in_newest_revision(pod: Object, workload: Object, known: Sequence[Revision]) -> bool | None:
    """Return whether the pod belongs to the workload's newest revision, or None if unknown."""
    kind = fields.text(workload, "kind")
    if kind not in ("Deployment", "StatefulSet", "DaemonSet") and not known:
        return True
    pod_hash = fields.text(pod, "metadata", "labels", _HASH)
    if kind == "StatefulSet" and (update := fields.text(workload, "status", "updateRevision")):
        return pod_hash == update if pod_hash else None
    if not known:
        return None
    newest = known[0]
    if fields.text(newest.source, "kind") == "ReplicaSet":
        ref = find_controller(pod)
        return ref is not None and ref.name == newest.name
    hashed = fields.text(newest.source, "metadata", "labels", _HASH)
    return pod_hash == hashed if pod_hash and hashed else None


def pods_of_revision(revision: Revision, workload_pods: Sequence[Object]) -> list[Object]:
    """Return the pods in ``workload_pods`` that belong to the revision."""
    if fields.text(revision.source, "kind") == "ReplicaSet":
        return [p for p in workload_pods if (ref := find_controller(p)) is not None and ref.name == revision.name]
    # A DaemonSet labels its pods with the revision's hash, and a StatefulSet with the revision's name.
    labels = {fields.text(revision.source, "metadata", "labels", _HASH), revision.name} - {""}
    return [p for p in workload_pods if fields.text(p, "metadata", "labels", _HASH) in labels]


def _list_replica_set_revisions(deployment: Object, objects: Objects) -> list[Revision]:
    owned = [r for r in objects.get(kinds.REPLICA_SET.resource, ()) if owns(deployment, r)]
    # kubectl tables have no revision numbers, so fall back to age.
    owned.sort(key=lambda r: (fields.text(r, "metadata", "creationTimestamp"), fields.name(r)), reverse=True)
    numbered = sorted(((get_revision_number(r), r) for r in owned), key=lambda pair: -pair[0])
    history: list[Revision] = []
    for index, (number, replica_set) in enumerate(numbered):
        since = fields.created(replica_set)
        reused = index == 0 and _is_older(replica_set, owned)
        template = fields.mapping(replica_set, "spec", "template")
        history.append(Revision(number, fields.name(replica_set), since, template, replica_set, reused))
    if history:
        history[0] = replace(history[0], since=_date_rollout(deployment, history, objects))
    return history


def _date_rollout(deployment: Object, known: Sequence[Revision], objects: Objects) -> datetime | None:
    """Return when the newest ReplicaSet was rolled out. Applying a former template reuses its ReplicaSet."""
    newest = known[0]
    annotated = _REVISION_HISTORY in fields.strings(newest.source, "metadata", "annotations")
    if not (newest.reactivated or annotated or _has_renumbered_revision(deployment, known)):
        return newest.since
    progressing = fields.condition(deployment, "Progressing")
    progressed, first_pod = fields.moment(progressing, "lastUpdateTime"), _date_first_pod(newest, objects)
    seconds = fields.integer(deployment, "spec", "progressDeadlineSeconds") or _DEFAULT_PROGRESS_DEADLINE_SECONDS
    if progressed is None:
        return None if newest.reactivated else newest.since
    # The condition is updated by each step of the rollout and by its timeout; the first pod marks the start.
    lag = (progressed - first_pod + _MAX_KUBELET_LAG).total_seconds() if first_pod is not None else -1
    started = min(first_pod, progressed) if first_pod is not None and 0 <= lag <= 2 * seconds else None
    if newest.reactivated or annotated:
        superseded = max((old.since for old in known[1:] if old.since is not None), default=None)
        return started if started is not None and (superseded is None or started > superseded) else progressed
    reused = started is not None and newest.since is not None and started - newest.since > _MAX_KUBELET_LAG
    return started if reused else newest.since


def _has_renumbered_revision(workload: Object, known: Sequence[Revision]) -> bool:
    """Return True if revision numbers are missing although the history was not pruned: a revision was reused."""
    limit = fields.integer(workload, "spec", "revisionHistoryLimit") or _DEFAULT_HISTORY_LIMIT
    return 1 < len(known) <= limit and len(known) < known[0].number


def _date_first_pod(revision: Revision, objects: Objects) -> datetime | None:
    """Return the creation time of the revision's oldest pod, or None if it has no pods."""
    members = pods_of_revision(revision, objects.get(kinds.POD.resource, ()))
    created = (fields.created(pod) for pod in members if fields.namespace(pod) == fields.namespace(revision.source))
    return min(filter(None, created), default=None)


def _date_controller_revision(source: Object) -> datetime | None:
    """Return when the controller last wrote a ControllerRevision, which it renumbers on reuse."""
    entries = fields.items(source, "metadata", "managedFields")
    written = (fields.moment(entry, "time") for entry in entries if entry.get("manager") == "kube-controller-manager")
    return max(filter(None, (fields.created(source), *written)), default=None)


def _list_controller_revisions(workload: Object, objects: Objects) -> list[Revision]:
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
    """Return True if any of ``others`` was created after ``source``."""
    created = fields.created(source)
    return created is not None and any((fields.created(other) or created) > created for other in others)


def get_revision_number(replica_set: Object) -> int:
    """Return a ReplicaSet's revision, or 0 if the annotation is missing or invalid."""
    annotations = fields.strings(replica_set, "metadata", "annotations")
    text = next((annotations[key] for key in _REVISION_ANNOTATIONS if key in annotations), "")
    return int(text) if text.isascii() and text.isdigit() and len(text) < 10 else 0
