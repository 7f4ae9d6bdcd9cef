"""Infer the edit of a Secret, which the operator cannot read, from the checksum that made the pods load it."""

from collections.abc import Sequence
from dataclasses import replace

from incident_agents._diagnosis.attribution.effects import list_differences
from incident_agents._diagnosis.case import Case
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.helm_upgrade import MAX_UPGRADE_DURATION
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube.authors import last_edit
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.revisions import (
    CHART_VERSION_LABELS,
    describe_checksum,
    list_changed_checksums,
    names_object,
    names_secret,
)
from incident_commander._facts.kube.versions import list_versions
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

_VERSION_LABELS = (*CHART_VERSION_LABELS, "pod-template-hash")
_MAX_OTHER_NAMES = 2


def split_secret_rollouts(case: Case, edits: Sequence[ObjectEdit]) -> list[list[ObjectEdit]]:
    """Return a change's edits in up to two parts. A rollout that only loads a Secret becomes its edit and a restart.

    The second part has the workloads in which nothing else changed, because no revert of the first can help them.
    """
    configured, rotated = (
        {ref for edit in edits if edit.kind is kind for ref in edit.workloads}
        for kind in (ChangeKind.CONFIG, ChangeKind.SECRET)
    )
    revertible: list[ObjectEdit] = []
    manual: list[ObjectEdit] = []
    for edit in edits:
        if str(edit.object) in rotated or (secret := _infer_secret(case, edit)) is None:
            revertible.append(edit)
        else:
            restart = replace(edit, kind=ChangeKind.RESTART, verb="restarted", detail="")
            (revertible if str(edit.object) in configured else manual).extend((secret, restart))
    return [part for part in (revertible, manual) if part]


def is_secret_rollout(change: Change) -> bool:
    """Return True if all that the change did was to edit Secrets, and to roll them out with a new checksum."""
    is_secret = all(edit.kind in (ChangeKind.SECRET, ChangeKind.RESTART) for edit in change.edits)
    return is_secret and change.kind is ChangeKind.SECRET and any(map(_list_checksums, change.edits))


def _infer_secret(case: Case, rollout: ObjectEdit) -> ObjectEdit | None:
    checksums = _list_checksums(rollout) if rollout.cause is None else []
    if rollout.revision is None or not checksums or not _only_loads(rollout, checksums):
        return None
    sources = get_sources(rollout.revision.template)
    has_config_write = any(_was_written(case, name, rollout) for kind, name in sources if kind == kinds.CONFIG_MAP)
    key = next((key for key in checksums if names_secret(key) or not has_config_write), None)
    names = [name for kind, name in sources if kind == kinds.SECRET]
    if key is None or not names:
        return None
    name, *others = sorted(
        names, key=lambda name: (not names_object(key, name), not name.startswith(rollout.object.name), name)
    )
    alternatives = f", or Secret {' or '.join(others[:_MAX_OTHER_NAMES])} was" if others else ""
    return replace(
        rollout,
        kind=ChangeKind.SECRET,
        object=TargetRef(api_version="v1", kind=kinds.SECRET.kind, namespace=rollout.object.namespace, name=name),
        verb="edited",
        detail=f"judging by {describe_checksum(key)}{alternatives}",
        revision=None,
        previous_revision=None,
        recorded=None,
    )


def _was_written(case: Case, name: str, rollout: ObjectEdit) -> bool:
    """Return True if a ConfigMap may have changed the checksum. A chart's checksum covers its labels too."""
    namespace = rollout.object.namespace or ""
    last = last_edit(case.evidence.find(kinds.CONFIG_MAP, namespace, name))
    times = [version.at for version in list_versions(case.evidence.versions, kinds.CONFIG_MAP, namespace, name)]
    return any(abs(at - rollout.at) <= MAX_UPGRADE_DURATION for at in (*times, *([last.at] if last else [])))


def _list_checksums(edit: ObjectEdit) -> list[str]:
    new, old = edit.revision, edit.previous_revision
    return list_changed_checksums(old.template, new.template) if new and old else []


def _only_loads(rollout: ObjectEdit, checksums: Sequence[str]) -> bool:
    """Return True if the template changed in nothing but checksums and the labels that state a chart's version."""
    stamps = (*(f".labels.{key}" for key in _VERSION_LABELS), *(f".annotations.{key}" for key in checksums))
    return rollout.kind is ChangeKind.RESTART or all(d.path.endswith(stamps) for d in list_differences(rollout))
