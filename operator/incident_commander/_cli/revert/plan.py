"""Decide the writes that revert recorded changes. Pure."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Object, Version
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.kube import fields, mounts, pods
from incident_commander._facts.kube.managed_fields import owned_paths
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects, is_helm_manager, list_helm_managers
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander._fixes.actions.deployers.leftovers import describe_leftovers, describe_recreation
from incident_commander._fixes.actions.ownership import OwnershipKind, get_ownership
from incident_commander._fixes.actions.restore.combine import combine_changes
from incident_commander._fixes.actions.restore.compute import Restore, RestoreRefused
from incident_commander._fixes.actions.restore.table import Method
from incident_commander._fixes.actions.rollouts import require_rolling
from incident_commander._fixes.planning.blast_radius import StepImpact, find_data_folder
from incident_commander._fixes.planning.data import require_no_data_loss
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, FIELD_MANAGER_REVERT
from incident_commander.errors import Refusal

_FIRST = (kinds.NAMESPACE, kinds.ROLE, kinds.CLUSTER_ROLE, kinds.SERVICE_ACCOUNT, kinds.CONFIG_MAP)
"""Kinds that other objects refer to."""


@dataclass(frozen=True, slots=True)
class FollowUp:
    """A workload that the revert reaches only after a restart, or after its controller retries refused pods."""

    kind: Kind
    workload: Object
    is_restart: bool
    obstacle: str = ""
    """Why the restart is left to the user."""


def get_subject(restore: Restore) -> Object:
    """Return the written object as it is now or, if it does not exist, as it will be."""
    return restore.live or restore.result or {}


def find_blocking_ids(
    live: Object | None, requested: Sequence[ObjectChange], history: Sequence[ObjectChange], *, is_autoscaled: bool
) -> list[str]:
    """Return the IDs of the later changes that a refused revert must include. Empty if including them does not help."""
    newest = {change.id: change for change in reversed(history)}  # A repeated edit's ID means its last occurrence.
    candidates = [c for c in history if newest[c.id] is c and not c.unavailable]
    own = {change.id for change in requested}

    def can_revert(extra: set[str]) -> bool:
        try:
            combine_changes(live, [c for c in candidates if c.id in own | extra], is_autoscaled=is_autoscaled)
        except RestoreRefused:
            return False
        return True

    ids = [change.id for change in candidates]
    if not own.issubset(ids):
        return []
    needed = set(ids[: ids.index(requested[-1].id)]) - own
    if not can_revert(needed):
        return []
    for id_ in reversed(ids):
        if id_ in needed and can_revert(needed - {id_}):
            needed.remove(id_)
    return [id_ for id_ in ids if id_ in needed]


def sort_writes(restores: Sequence[Restore]) -> list[Restore]:
    """Order the writes so that an object exists, and is permitted, before another uses it."""
    return sorted(restores, key=lambda restore: (restore.kind in LONG_RUNNING_KINDS, restore.kind not in _FIRST))


def list_follow_ups(restores: Sequence[Restore], objects: Objects, changed_at: datetime) -> Iterator[FollowUp]:
    """Yield the workloads that started with a reverted ConfigMap or lack pods, unless the revert rolls them out."""
    rolled_out = {reference(get_subject(restore)) for restore in restores if _replaces_pods(restore)}
    may_admit_pods = any(restore.kind not in (*LONG_RUNNING_KINDS, kinds.CONFIG_MAP) for restore in restores)
    for kind in LONG_RUNNING_KINDS:
        for workload in objects.get(kind.resource, ()):
            if reference(workload) in rolled_out:
                continue
            running = [pod for pod in list_pods(workload, objects) if not pods.is_terminating(pod)]
            has_loaded = any((fields.created(pod) or changed_at) >= changed_at for pod in running) or any(
                pods.count_restarts_since(pod, changed_at) for pod in running
            )
            is_refused = len(running) < desired_pods(workload) or fields.condition(workload, "ReplicaFailure")
            if lost := [name for restore in restores for name in _list_lost_config(workload, restore)]:
                yield FollowUp(kind, workload, True, f"it requires {lost[0]}, so its new pods could not start")
            elif has_loaded and any(_reads_reverted_key(workload, restore) for restore in restores):
                yield FollowUp(kind, workload, True, _explain_unsafe_restart(workload))
            elif may_admit_pods and is_refused:
                yield FollowUp(kind, workload, False)


def list_warnings(restore: Restore, changes: Sequence[ObjectChange]) -> Iterator[str]:
    """Yield what the user should consider before confirming the write. ``changes`` are the reverted ones."""
    yield from restore.hazards
    subject = get_subject(restore)
    owner, authors = get_ownership(subject), {c.version.by for c in changes if c.ref == reference(subject)}
    if FIELD_MANAGER_EXECUTOR in authors:
        yield "the operator made this change during an Incident, so reverting it can bring the failure back"
    if owner.reverts:
        yield f"{owner} manages it and may reverse this write; revert the change at its source too"
    elif owner.kind is OwnershipKind.HELM and any(is_helm_manager(a, list_helm_managers(subject)) for a in authors):
        yield f"{owner} still contains the change; correct the release too"
    elif owner.kind is OwnershipKind.HELM and "" in authors:  # A deletion or a removed field has no recorded author.
        yield f"if a helm upgrade made this change, correct {owner} too"
    if restore.method is Method.PATCH and _list_images(subject) != _list_images(restore.result or {}):
        yield "the image changes; if the newer one migrated data, check that the older one can read it"
    if restore.kind in (kinds.NAMESPACE, kinds.MUTATING_WEBHOOK, kinds.LIMIT_RANGE):
        yield "existing pods keep any injected sidecars or defaults until you run `kubectl rollout restart`"
    if _replaces_pods(restore) and (obstacle := _explain_unsafe_restart(subject)):
        yield obstacle


def list_leftovers(
    restores: Sequence[Restore], history: Mapping[str, Sequence[Version]], *, is_undo: bool
) -> list[str]:
    """Describe what the next deployment keeps of each write. Undoing a reverted edit leaves nothing."""
    notes = []
    for restore in restores:
        if restore.live is None:
            notes.append(describe_recreation(history[reference(get_subject(restore))]))
        elif restore.result is not None and not (is_undo and restore.method is Method.PATCH):
            reverted = restore.values if restore.method is Method.PATCH else ()
            notes.append(describe_leftovers(restore.kind, restore.live, restore.result, reverted))
    return list(filter(None, notes))


def has_unreleased_fields(live: Object) -> bool:
    """Return True if an earlier revert still owns fields of the object."""
    entries = fields.items(live, "metadata", "managedFields")
    return any(fields.text(entry, "manager") == FIELD_MANAGER_REVERT and owned_paths(entry) for entry in entries)


def _list_images(obj: Object) -> list[str]:
    return [fields.text(container, "image") for container in pods.all_containers(mounts.pod_spec(obj))]


def _replaces_pods(restore: Restore) -> bool:
    is_edited = any(path.startswith("/spec/template/") for path in restore.values)
    is_stopped = restore.method in (Method.SCALE_TO_ZERO, Method.DELETE)
    return restore.kind in LONG_RUNNING_KINDS and (is_edited or is_stopped)


def _reads_reverted_key(workload: Object, restore: Restore) -> bool:
    if restore.method is not Method.PATCH or fields.namespace(restore.live) != fields.namespace(workload):
        return False
    old, new = _get_data(restore.live), _get_data(restore.result)
    changed = {key for key in old | new if old.get(key) != new.get(key)}
    keys = mounts.keys_read(mounts.pod_spec(workload), (restore.kind, fields.name(restore.live)))
    return bool(changed if keys is None else changed & keys)


def _list_lost_config(workload: Object, restore: Restore) -> Iterator[str]:
    """Yield the ConfigMap, or its keys, that the workload requires and the write removes."""
    source = (fields.namespace(restore.live), restore.kind, fields.name(restore.live))
    for use in mounts.list_uses(mounts.pod_spec(workload)):
        if (fields.namespace(workload), use.kind, use.name) != source or use.reference.get("optional"):
            continue
        if restore.result is None:
            yield f"ConfigMap/{use.name}"
        keys = (fields.text(item, "key") for item in fields.items(use.reference, "items") or [use.reference])
        removed = _get_data(restore.live).keys() - _get_data(restore.result).keys()
        yield from (f"key {key} of ConfigMap/{use.name}" for key in keys if key in removed)


def _get_data(config_map: Object | None) -> Object:
    return fields.mapping(config_map, "data") | fields.mapping(config_map, "binaryData")


def _explain_unsafe_restart(workload: Object) -> str:
    if folder := find_data_folder(workload, workload):
        return f"replacing its pods deletes the data in {folder}, an emptyDir"
    try:
        require_rolling(workload)
        require_no_data_loss(StepImpact(interrupted=[workload]))
    except Refusal as refusal:
        return str(refusal)
    return ""
