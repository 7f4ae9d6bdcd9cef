"""The ConfigMap or Secret that the pods of a workload read, and that somebody edited right before they got ill."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import pairwise

from incident_agents.diagnosis.workload import RECENT_ROLLOUT, Workload
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.evidence import fields, pods
from incident_commander.evidence.authors import BORN, Edit, last_alteration, last_edit, tool
from incident_commander.evidence.config_state import has_same_data
from incident_commander.evidence.helm_upgrade import find_upgraded_release
from incident_commander.evidence.mounts import read_by
from incident_commander.evidence.revisions import releases, same_program
from incident_commander.evidence.trim import applied_data
from incident_commander.evidence.versions import versions_of
from incident_commander.ports import Object

_APPLIES = "kubectl-client-side-apply"
_CLOCKS = timedelta(minutes=1)


@dataclass(frozen=True, slots=True)
class ConfigEdit:
    """``place`` is that of its author among the ``managedFields``; ``keys`` differ from what was applied last."""

    config_map: Object
    by: str
    at: datetime
    place: int
    keys: tuple[str, ...]
    at_start: bool
    """Whether pods read it only when they start."""

    @property
    def facts(self) -> dict[str, str]:
        """Who changed what, as a finding tells it."""
        return {"changedBy": tool(self.by), "changedKeys": ", ".join(self.keys)}


def edited(workload: Workload) -> ConfigEdit | None:
    """The last such edit; none where a release came after it, or where no pod can have felt it."""
    released = releases(workload.revisions)
    # A rollout that only changes a checksum annotation delivers the edit; it is not a separate release.
    since = next((new.since for new, old in pairwise(released) if not same_program(new, old)), None)
    began = workload.symptom_at or workload.now
    found = [
        edit
        for edit in _edits(workload)
        if (since is None or since < edit.at)
        and -_CLOCKS <= began - edit.at <= RECENT_ROLLOUT
        and (not edit.at_start or any(_tried_after(pod, edit.at) for pod in workload.living))
    ]
    return max(found, key=lambda edit: edit.at, default=None)


def was_restarted_for_edit(workload: Workload) -> bool:
    """Return True if the newest revision only restarted the pods after a ConfigMap edit."""
    known = workload.revisions
    return len(known) > 1 and same_program(known[0], known[1]) and edited(workload) is not None


def describe_helm_upgrade(workload: Workload) -> dict[str, str]:
    """Return facts about the ConfigMap that a recent Helm upgrade changed together with the pod template."""
    for edit in _edits(workload) if workload.recent_release else ():
        if release := find_upgraded_release(edit.config_map, workload.object, workload.revisions):
            return {"changedConfigMap": fields.name(edit.config_map), "upgradedRelease": release}
    return {}


def rekeyed(workload: Workload) -> tuple[Object, Edit] | None:
    """The Secret that was changed last, lately, and with which pods of it have started since."""
    read = {
        name for pod in workload.living for kind, name in read_by(fields.mapping(pod, "spec")) if kind == kinds.SECRET
    }
    found = [
        (secret, edit)
        for name in sorted(read)
        if (secret := workload.evidence.find(kinds.SECRET, workload.namespace, name)) is not None
        and (edit := last_alteration(secret)) is not None
        and (workload.symptom_at or workload.now) - edit.at <= RECENT_ROLLOUT
        and any(_tried_after(pod, edit.at) for pod in workload.living)
    ]
    return max(found, key=lambda one: one[1].at, default=None)


def needs_start(workload: Workload, edit: ConfigEdit) -> bool:
    """Whether pods go on with it until they are replaced: they cannot but, or were replaced to get it, and run on."""
    made = [fields.created(pod) for pod in workload.living if all(c.running and not c.restarts for c in _own(pod))]
    return edit.at_start or any(at is not None and at >= edit.at for at in made)


def _own(pod: Object) -> Iterator[pods.Container]:
    return (container for container in pods.containers(pod) if not container.init)


def _edits(workload: Workload) -> Iterator[ConfigEdit]:
    template = ("spec",) if workload.kind == "Pod" else ("spec", "template", "spec")
    for (kind, name), at_start in read_by(fields.mapping(workload.object, *template)).items():
        found = workload.evidence.find(kind, workload.namespace, name) if kind == kinds.CONFIG_MAP else None
        born = fields.created(found) if found is not None else None
        if found is None or born is None:
            continue
        now, before = fields.strings(found, "data"), applied_data(found)
        keys = tuple(sorted(key for key, value in before.items() if now.get(key) != value))
        for place, entry in enumerate(fields.items(found, "metadata", "managedFields")):
            at, by = fields.moment(entry, "time"), fields.text(entry, "manager")
            if at is None or by == FIELD_MANAGER_EXECUTOR:
                continue
            if at - born > BORN or (keys and by != _APPLIES):
                yield ConfigEdit(found, by, at, place, keys, at_start)


def outdated(workload: Workload) -> str:
    """The ConfigMap or Secret, as ``Kind/name``, that was changed after all of its pods had read it; else empty.

    Environments are read when a container starts, and so are certificates by nearly every program.
    """
    containers = [container for pod in workload.living for container in _own(pod)]
    starts = [fields.moment(container.status, "state", "running", "startedAt") for container in containers]
    latest = max((start for start in starts if start is not None), default=None)
    if latest is None or None in starts:
        return ""
    sources = {source for pod in workload.living for source in read_by(fields.mapping(pod, "spec")).items()}
    changed = [
        (at, f"{kind.kind}/{name}")
        for (kind, name), at_start in sources
        if (at_start or kind == kinds.SECRET) and (at := _changed_at(workload, kind, name)) is not None and at > latest
    ]
    return max(changed, default=(latest, ""))[1]


def _changed_at(workload: Workload, kind: Kind, name: str) -> datetime | None:
    """By the object itself, or, where nobody may read it, by the journal of changes."""
    source = workload.evidence.find(kind, workload.namespace, name)
    versions = versions_of(workload.evidence.versions, kind, workload.namespace, name)
    edit = last_edit(source)
    if kind == kinds.CONFIG_MAP and len(versions) > 1 and (edit is None or edit.at <= versions[0].at):
        return next((new.at for new, old in pairwise(versions) if not has_same_data(new, old)), versions[-1].at)
    times = [edit.at] if edit is not None else []
    times += [version.at for version in versions if version.digest]
    return max(times, default=None)


def _tried_after(pod: Object, at: datetime) -> bool:
    """Whether a container of the pod started, ended or was to start after that time."""
    for container in pods.containers(pod):
        times = [fields.moment(container.status, "state", "running", "startedAt")]
        times += [
            fields.moment(container.status, state, "terminated", "finishedAt") for state in ("state", "lastState")
        ]
        if container.waiting or any(time is not None and time >= at for time in times):
            return True
    return False
