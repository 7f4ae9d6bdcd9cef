"""Find ConfigMap and Secret edits that preceded a workload's failure."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import pairwise

from incident_agents._diagnosis.workload import RECENT_ROLLOUT, Workload
from incident_commander._core.ports import Object
from incident_commander._facts.changes.helm_upgrade import find_upgraded_release
from incident_commander._facts.changes.writes import MAX_JOURNAL_DELAY, list_writes
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.authors import Edit, get_tool_name, last_alteration
from incident_commander._facts.kube.mounts import read_by
from incident_commander._facts.kube.revisions import ends_with_restart, has_same_template
from incident_commander._facts.kube.versions import list_versions
from incident_commander._facts.redaction.trim import applied_data
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR

_APPLY_MANAGER = "kubectl-client-side-apply"
_MAX_CLOCK_SKEW = timedelta(minutes=1)


@dataclass(frozen=True, slots=True)
class ConfigEdit:
    """A ConfigMap edit.

    ``entry_index`` is its index in ``managedFields``; ``keys`` differ from the last applied data.
    """

    config_map: Object
    author: str
    at: datetime
    entry_index: int
    keys: tuple[str, ...]
    read_at_startup: bool
    """Whether pods read it only when they start."""

    @property
    def facts(self) -> dict[str, str]:
        """The author and the changed keys, as facts for a finding."""
        return {"changedBy": get_tool_name(self.author), "changedKeys": ", ".join(self.keys)}


def find_config_edit(workload: Workload) -> ConfigEdit | None:
    """Return the last recent ConfigMap edit, unless a release followed it or no pod can have loaded it."""
    released = workload.history.releases
    # A rollout that only changes a checksum annotation delivers the edit; it is not a separate release.
    since = next((new.since for new, old in pairwise(released) if not has_same_template(new, old)), None)
    began = workload.symptom_at or workload.now
    edits = [
        edit
        for edit in _iter_edits(workload)
        if (since is None or since < edit.at)
        and -_MAX_CLOCK_SKEW <= began - edit.at <= RECENT_ROLLOUT
        and (not edit.read_at_startup or any(_has_start_attempt_since(pod, edit.at) for pod in workload.active_pods))
    ]
    return max(edits, key=lambda edit: edit.at, default=None)


def was_restarted_for_edit(workload: Workload) -> bool:
    """Return True if the newest revision only restarted the pods after a ConfigMap edit."""
    history = workload.revisions
    return ends_with_restart(history) and find_config_edit(workload) is not None


def describe_helm_upgrade(workload: Workload) -> dict[str, str]:
    """Return facts about the ConfigMap that a recent Helm upgrade changed together with the pod template."""
    for edit in _iter_edits(workload) if workload.recent_release else ():
        if release := find_upgraded_release(edit.config_map, workload.object, workload.revisions):
            return {"changedConfigMap": fields.name(edit.config_map), "upgradedRelease": release}
    return {}


def find_secret_edit(workload: Workload) -> tuple[Object, Edit] | None:
    """Return the most recently edited Secret that the workload's pods have loaded, with the edit."""
    if not workload.evidence.list_objects(kinds.SECRET):
        return None
    names = {
        name
        for pod in workload.active_pods
        for kind, name in read_by(fields.mapping(pod, "spec"))
        if kind == kinds.SECRET
    }
    edits = [
        (secret, edit)
        for name in sorted(names)
        if (secret := workload.evidence.find(kinds.SECRET, workload.namespace, name)) is not None
        and (edit := last_alteration(secret)) is not None
        and (workload.symptom_at or workload.now) - edit.at <= RECENT_ROLLOUT
        and any(_has_start_attempt_since(pod, edit.at) for pod in workload.active_pods)
    ]
    return max(edits, key=lambda pair: pair[1].at, default=None)


def needs_start(workload: Workload, edit: ConfigEdit) -> bool:
    """Return True if pods must restart to reload the ConfigMap.

    That is so if they read it only at startup, or if they were replaced after the edit and have kept running.
    """
    creation_times = [
        fields.created(pod)
        for pod in workload.active_pods
        if all(c.running and not c.restarts for c in _iter_app_containers(pod))
    ]
    return edit.read_at_startup or any(at is not None and at >= edit.at for at in creation_times)


def _iter_app_containers(pod: Object) -> Iterator[pods.Container]:
    return (container for container in pods.containers(pod) if not container.init)


def _iter_edits(workload: Workload) -> Iterator[ConfigEdit]:
    """Yield each field manager's last edit of the workload's ConfigMaps, except this operator's own.

    A creation is an edit only if it replaced other data, or if another field manager departed from the last
    ``kubectl apply``. The journal clears a write only once it is confirmed and has had time to store any other
    write of the same second.
    """
    template = ("spec",) if workload.kind == "Pod" else ("spec", "template", "spec")
    for (kind, name), at_start in read_by(fields.mapping(workload.object, *template)).items():
        config_map = workload.evidence.find(kind, workload.namespace, name) if kind == kinds.CONFIG_MAP else None
        created_at = fields.created(config_map) if config_map is not None else None
        if config_map is None or created_at is None:
            continue
        current, applied = fields.strings(config_map, "data"), applied_data(config_map)
        keys = tuple(sorted(key for key, value in applied.items() if current.get(key) != value))
        versions = list_versions(workload.evidence.versions, kind, workload.namespace, name)
        is_complete = all(v.confirmed and workload.evidence.captured_at - v.at >= MAX_JOURNAL_DELAY for v in versions)
        writes = list_writes(config_map, versions if is_complete else ())
        latest = {
            write.entry_index: write
            for write in reversed(writes)
            if write.entry_index is not None and write.alters_behaviour is not False and write.at >= created_at
        }
        for index, write in sorted(latest.items()):
            is_edit = write.verb in ("edited", "re-created") or (keys and write.author != _APPLY_MANAGER)
            if is_edit and write.author != FIELD_MANAGER_EXECUTOR:
                yield ConfigEdit(config_map, write.author, write.at, index, keys, at_start)


def find_stale_config(workload: Workload) -> str:
    """Return the ConfigMap or Secret (``Kind/name``) that changed after all pods loaded it, or an empty string.

    Environment variables are read only at container start. Most applications treat certificates the same way.
    """
    containers = [container for pod in workload.active_pods for container in _iter_app_containers(pod)]
    starts = [fields.moment(container.status, "state", "running", "startedAt") for container in containers]
    latest = max((start for start in starts if start is not None), default=None)
    if latest is None or None in starts:
        return ""
    sources = {source for pod in workload.active_pods for source in read_by(fields.mapping(pod, "spec")).items()}
    changed = [
        (at, f"{kind.kind}/{name}")
        for (kind, name), at_start in sources
        if (at_start or kind == kinds.SECRET)
        and (at := _get_change_time(workload, kind, name)) is not None
        and at > latest
    ]
    return max(changed, default=(latest, ""))[1]


def _get_change_time(workload: Workload, kind: Kind, name: str) -> datetime | None:
    """Return the time of the last change, from the object or, if it is not readable, from the change journal."""
    source = workload.evidence.find(kind, workload.namespace, name)
    versions = list_versions(workload.evidence.versions, kind, workload.namespace, name)
    writes = (write for write in list_writes(source, versions) if write.alters_behaviour is not False)
    return next((write.at for write in writes if write.verb != "deleted" or kind == kinds.CONFIG_MAP), None)


def _has_start_attempt_since(pod: Object, at: datetime) -> bool:
    """Return True if one of the pod's containers started or exited after ``at``, or is waiting to start."""
    for container in pods.containers(pod):
        times = [fields.moment(container.status, "state", "running", "startedAt")]
        times += [
            fields.moment(container.status, state, "terminated", "finishedAt") for state in ("state", "lastState")
        ]
        if container.waiting or any(time is not None and time >= at for time in times):
            return True
    return False
