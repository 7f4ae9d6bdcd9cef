"""Find where a release could have run migrations: in its own containers, or in a Job."""

from collections.abc import Collection
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.log_matches import find_last_match
from incident_agents._diagnosis.workload import Workload, list_containers
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.image_tags import has_floating_tag, split_image
from incident_commander._facts.kube.migrators import runs_migration_tool
from incident_commander._facts.kube.mounts import get_sources, pod_spec
from incident_commander._facts.kube.revisions import (
    Revision,
    list_skipped_upgrades,
    pods_of_revision,
)
from incident_commander._facts.logs.addresses import parse_hosts
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot.evidence import RunRecords
from incident_commander._facts.workloads.first_starts import FirstStart, Upgrade, find_upgrade
from incident_commander._facts.workloads.pod_history import has_run

_TOOL_OUTPUT = get_phrases("MigrationTool")
_APPLICATION_LABELS = ("app", "app.kubernetes.io/name")
_RELEASE_LABELS = ("release", "app.kubernetes.io/instance")
_GENERIC_WORDS = frozenset({"db", "database", "data", "schema", "sql", "postgres", "mysql", "job", "upgrade", "update"})
"""Words in a Job's label that do not name an application."""
_MAX_POD_CREATION_DELAY = timedelta(minutes=1)
"""If a release's oldest pod was created later than this, its first pods are assumed to be deleted."""


def get_release_time(workload: Workload) -> datetime:
    """Return when the first release that a rollback would discard was rolled out, ignoring later restarts."""
    discarded = [workload.history.releases[0], *list_skipped_releases(workload)]
    return discarded[-1].since or workload.now


def list_skipped_releases(workload: Workload) -> list[Revision]:
    """Return the revisions between the last healthy one and the newest that may have run a migration."""
    return list_skipped_upgrades(workload.revisions, workload.served) if workload.served is not None else []


def list_release_pods(workload: Workload) -> list[Object]:
    """Return the pods that are not known to run an earlier release."""
    old = {fields.name(pod) for revision in workload.earlier for pod in pods_of_revision(revision, workload.pods)}
    return [pod for pod in workload.pods if fields.name(pod) not in old]


def find_lost_migration_log(case: Case, workload: Workload, records: RunRecords) -> str:
    """Return a container that may have run new migrations at a start whose log is gone, or an empty string.

    The kubelet keeps the log of one terminated container, and later starts report that nothing is pending.
    """
    released = list_release_pods(workload)
    first_created = min(filter(None, map(fields.created, released)), default=case.now)
    was_recreated = first_created - get_release_time(workload) > _MAX_POD_CREATION_DELAY
    reads_logs = any(case.logs(pod) for pod in workload.pods)
    for name in _list_changed_containers(workload):
        logged = {fields.name(pod) for pod in workload.pods if find_last_match(case, pod, name, _TOOL_OUTPUT)}
        for pod in released if logged or runs_migration_tool(workload.template_of(name)) else ():
            container = pods.container(pod, name)
            if container is None or not has_run(container):
                continue
            is_unread = reads_logs and fields.name(pod) not in logged
            runs = FirstStart(pod, container).list_unrecorded(records)
            if was_recreated or is_unread or any(container.restarts - r.run > int(container.running) for r in runs):
                return name
    return ""


def find_release_upgrade(case: Case, workload: Workload, containers: Collection[str] = ()) -> Upgrade | None:
    """Describe the images that a rollback would replace. ``containers`` have a new one according to the journal."""
    restored = workload.served or next(iter(workload.earlier), None)
    upgrade = find_upgrade(workload.history, restored, case.evidence.objects) if restored else None
    return upgrade or find_upgrade(workload.history, None, case.evidence.objects, containers)


def belongs_to_release(case: Case, job_pod: Object, workload: Workload, *, is_hook: bool = False) -> bool | None:
    """Return whether a Job's pod ran for the workload's newest release, or None if that is unknown.

    A hook belongs to the release that follows it, unless it is another application's.
    """
    if _ran_for_previous_release(job_pod, workload, is_hook=is_hook):
        return False
    template = fields.mapping(workload.object, "spec", "template")
    if _is_part_of(job_pod, workload) or _shares_label(job_pod, workload, _RELEASE_LABELS):
        return True
    labels = fields.strings(job_pod, "metadata", "labels")
    words = {word for key in _APPLICATION_LABELS for word in labels.get(key, "").split("-")} - _GENERIC_WORDS
    names_other_application = any(word.isalpha() and not runs_migration_tool({"name": word}) for word in words)
    others = (w for w in case.workloads if w.kind == "Deployment" and w.namespace == workload.namespace)
    is_foreign = names_other_application or any(
        _list_repositories(job_pod) & _list_repositories(w.object) for w in others
    )
    if _list_connections(job_pod) & _list_connections(template):
        return is_hook or not is_foreign or None
    return False if is_foreign else is_hook or None


def _list_changed_containers(workload: Workload) -> list[str]:
    """Return the containers that can hold migrations that the revision to be restored has not run."""
    restored = workload.served or next(iter(workload.earlier), None)
    if restored is None:
        return []
    old = {fields.text(spec, "name"): spec for spec in list_containers(restored.template)}
    new = {fields.text(spec, "name"): spec for spec in list_containers(workload.revisions[0].template)}
    return [
        name
        for name, spec in new.items()
        if spec.get("image") != old.get(name, {}).get("image")
        or has_floating_tag(spec)
        or (
            runs_migration_tool(spec)
            and (not runs_migration_tool(old.get(name, {})) or "volumes" in workload.changed(name))
        )
    ]


def _is_part_of(pod: Object, workload: Workload) -> bool:
    return (
        f"-{workload.name}-" in f"-{fields.name(pod)}"
        or split_image(workload.image)[0] in _list_repositories(pod)
        or _shares_label(pod, workload, _APPLICATION_LABELS)
    )


def _ran_for_previous_release(pod: Object, workload: Workload, *, is_hook: bool) -> bool:
    """Return True if the pod ran an image of the last healthy release, nearer to that rollout than to this one.

    A hook that was created before that rollout belongs to it, whatever its image.
    """
    served, created = workload.served, fields.created(pod)
    if served is None or served.since is None or created is None:
        return False
    is_nearer = abs(created - served.since) < abs(created - get_release_time(workload))
    return (is_hook and created <= served.since) or (is_nearer and _list_images(pod) <= _list_images(served.template))


def _shares_label(pod: Object, workload: Workload, keys: tuple[str, ...]) -> bool:
    labels = fields.strings(pod, "metadata", "labels")
    return any(key in labels and labels[key] == workload.labels.get(key) for key in keys)


def _list_images(obj: Object) -> set[str]:
    return {fields.text(spec, "image") for spec in fields.items(pod_spec(obj), "containers")}


def _list_repositories(obj: Object) -> set[str]:
    return {split_image(image)[0] for image in _list_images(obj)}


def _list_connections(pod: Object) -> set[object]:
    """Return the ConfigMaps, Secrets and hosts through which a pod or template may reach a database."""
    values = (fields.text(entry, "value") for spec in list_containers(pod) for entry in fields.items(spec, "env"))
    return {*get_sources(pod), *(address.host for value in values for address in parse_hosts(value))}
